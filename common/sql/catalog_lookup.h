// Catalog look-ups for SQL functions and for the input and output of the reg* types.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::sql {

// A kind of object. The value is the OID of the pg_catalog table that lists such objects.
enum class ObjectClass : uint32_t {
  kTablespace = 1213,
  kType = 1247,
  kFunction = 1255,
  kRelation = 1259,
  kRole = 1260,
  kDatabase = 1262,
  kDefault = 2604,
  kConstraint = 2606,
  kLanguage = 2612,
  kSchema = 2615,
  kOperatorClass = 2616,
  kOperator = 2617,
  kRule = 2618,
  kTrigger = 2620,
  kExtension = 3079,
  kPolicy = 3256,
  kCollation = 3456,
  kPublication = 6104,
  kPublicationTable = 6106,
  kPublicationSchema = 6237,
};

struct ObjectName {
  std::string schema;  // empty for objects that belong to no schema
  std::string name;
  bool visible = true;  // the bare name finds this object on the search path
};

struct ObjectAddress {
  ObjectClass kind = ObjectClass::kRelation;
  uint32_t oid = 0;
  int column = 0;  // the attnum, for a column of a relation
  // NOLINTNEXTLINE(modernize-use-nullptr): it mistakes the generated comparison with 0.
  friend auto operator<=>(const ObjectAddress&, const ObjectAddress&) = default;
};

enum class DefinitionKind : uint8_t {
  kIndex,
  kConstraint,
  kView,
  kViewTree,  // pg_rewrite.ev_action
  kRule,
  kOwnedSequence,
  kPartitionKey,
  kPartitionConstraint,
  kTrigger,

  kFunction,
  kFunctionArguments,
  kFunctionIdentity,
  kFunctionResult,
  kFunctionBody,
  kFunctionDefault,  // of the parameter that `column` counts from 1
};

// Reads the catalog of the running statement. SessionContext::Catalog() returns one. A result is
// empty when the object does not exist.
class CatalogLookup {
 public:
  virtual ~CatalogLookup() = default;

  // Returns "schema." if the extension is in a schema that is not on the search path, else "".
  virtual std::string QualifierOfExtension(std::string_view extension) { return ""; }

  // Returns the user-defined routines that a name can mean. `args` may be null.
  virtual std::vector<uint32_t> FindRoutines(const std::vector<std::string>& name,
                                             const std::vector<uint32_t>* args) {
    return {};
  }
  // Returns a user-defined routine as a regproc or, `with_types`, as a regprocedure.
  virtual std::optional<std::string> RoutineText(uint32_t oid, bool with_types) {
    return std::nullopt;
  }
  virtual bool IsSubjectToPolicies(uint32_t role, uint32_t table) { return false; }

  virtual std::optional<ObjectName> NameOf(ObjectClass kind, uint32_t oid) = 0;
  // Resolves a name that is already split and folded, such as {"t"} or {"s", "t"}.
  virtual std::optional<uint32_t> Find(ObjectClass kind, const std::vector<std::string>& name) = 0;

  // Returns the text of pg_get_indexdef, pg_get_constraintdef, pg_get_viewdef or pg_get_ruledef.
  // A `column` above 0 selects one column of an index. kOwnedSequence gives the qualified name of
  // the sequence that a column of the table `oid` owns.
  virtual SqlResult<std::optional<std::string>> Definition(DefinitionKind kind, uint32_t oid,
                                                           int column, bool pretty) = 0;
  // Prints a pg_node_tree value whose columns belong to `relation`, as pg_get_expr does.
  virtual SqlResult<std::optional<std::string>> Expression(std::string_view tree, uint32_t relation,
                                                           bool pretty) = 0;

  // Returns the columns, relations and user-defined types that such a value names.
  virtual SqlResult<std::vector<ObjectAddress>> References(std::string_view tree,
                                                           uint32_t relation) = 0;

  // Returns whether `role` (0 for PUBLIC) holds a privilege, given by its letter in an aclitem. A
  // `column` above 0 also counts grants on that column, and -1 those on any column. For kRole the
  // letters are 'U' (has the privileges of) and 'm' (is a member of).
  virtual std::optional<bool> HasPrivilege(uint32_t role, ObjectClass kind, uint32_t oid,
                                           int column, char privilege, bool grant_option) = 0;

  // Returns the attnums of the columns that can be assigned. The result is empty, rather than an
  // empty list, if not even DELETE works on the relation.
  virtual std::optional<std::vector<int>> WritableColumns(uint32_t relation) = 0;

  // Returns the estimated size of a database's tables.
  virtual std::optional<int64_t> DatabaseBytes(uint32_t oid) = 0;

  // Returns the rows of a pg_catalog table whose `key_column` equals `key`, each reduced to the
  // text of `columns`. Requires that the table and the columns exist.
  using TextRow = std::vector<std::optional<std::string>>;
  virtual SqlResult<std::vector<TextRow>> Select(std::string_view table,
                                                 std::string_view key_column, uint32_t key,
                                                 const std::vector<std::string_view>& columns) = 0;
};

}  // namespace borealis::sql
