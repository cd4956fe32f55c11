// Enums, domains, ranges and row types. The catalog makes their definitions from its descriptors;
// the binder makes those of anonymous records. A definition is immutable: ALTER TYPE makes a new
// one, and new ones for the types that contain it.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/types.h"

namespace borealis::sql {

struct Expr;

struct UserTypeName {
  TypeOid oid = 0;
  TypeOid array_oid = 0;  // 0: it has no array type
  std::string schema;
  std::string name;
};

// A value of an enum is its label's `key`, in rows and index keys too. Keys sort bytewise in the
// order of the labels and never change, so adding and renaming labels rewrites no data.
struct EnumLabel {
  std::string name;
  std::string key;
  uint32_t oid = 0;
};
// Returns the key for label number `position` (from 0) of a new enum.
std::string InitialEnumKey(size_t position);
// Returns a key between two neighbors. An empty one stands for the start or the end.
std::string EnumKeyBetween(std::string_view before, std::string_view after);

struct DomainCheck {
  std::string name;
  std::string sql;  // a condition on VALUE
};
// The conditions of a domain over a row whose one column is the value, parallel to
// TypeDefinition::checks.
using BoundDomainChecks = std::vector<std::shared_ptr<const Expr>>;

struct RecordField {
  std::string name;
  Type type;
};

struct TypeDefinition : TypeInfo {
  TypeDefinition() = default;
  TypeDefinition(const TypeDefinition&) = delete;
  TypeDefinition& operator=(const TypeDefinition&) = delete;
  ~TypeDefinition() { delete bound_checks.load(); }

  std::string schema;
  std::string name_storage, sql_name_storage;  // what TypeInfo's names point to
  // The array type of this one, or the element type if this is an array. Both are one allocation.
  const TypeDefinition* sibling = nullptr;

  std::vector<EnumLabel> labels;    // of an enum, in order
  std::vector<RecordField> fields;  // of a row type

  // Of a range or multirange type. The partner is the other of the two, in the same allocation.
  Type subtype;
  const TypeDefinition* partner = nullptr;

  // Of a domain.
  Type base;
  bool not_null = false;
  std::vector<DomainCheck> checks;  // by name
  std::string default_sql;
  // This module cannot parse SQL, so the first binder that meets the domain sets this, once.
  mutable std::atomic<const BoundDomainChecks*> bound_checks{nullptr};

  bool is_domain() const { return type_type == 'd'; }
  bool is_enum() const { return type_type == 'e'; }
};

// Each returns the new type; ArrayType() of it gives its array type.
Type MakeEnumType(UserTypeName name, std::vector<EnumLabel> labels);
// The domain has the collation of `base`.
Type MakeDomainType(UserTypeName name, Type base, bool not_null, std::vector<DomainCheck> checks,
                    std::string default_sql);
// Returns the range type. Requires a subtype that can be a key column.
Type MakeRangeType(UserTypeName range, UserTypeName multirange, const Type& subtype);
// Makes a composite type or the row type of a table.
Type MakeCompositeType(UserTypeName name, std::vector<RecordField> fields);
// Makes the type record with known fields.
Type MakeRecordType(std::vector<RecordField> fields);

// Returns the fields of a row type or of a domain over one; null if they are not known.
const std::vector<RecordField>* FieldsOf(const Type& type);
// Returns a definition whose `fields` describe a record value of static type `type`, one for each
// of the value's fields. It is never null.
TypeDefinitionPtr RecordFields(const Type& type, const Datum& record);

// Returns the label of an enum value; null if the definition does not have it.
const EnumLabel* FindEnumLabel(const TypeDefinition& type, const Datum& value);

// Checks a value, which may be null, against a domain and the domains under it: 23502, 23514. Does
// nothing for other types.
SqlStatus CheckDomain(const Type& type, const Datum& value, const IoContext& io);

}  // namespace borealis::sql
