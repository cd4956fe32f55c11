// Finds what depends on an object. Dependencies are not stored: they follow from the descriptors.
#pragma once

#include <compare>
#include <string>
#include <vector>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

// Anything that can be dropped.
struct Object {
  enum class Kind : uint8_t {
    kRelation,
    kSequence,
    kType,
    kCollation,
    kSchema,
    kRoutine,
    kExtension,
    kPublication,
    // Parts of the relation `oid`.
    kColumn,
    kDefault,
    kIndex,
    kConstraint,
    kTrigger,
    kPolicy,
    kPublicationMember,
    // A part of the type `oid`.
    kDomainCheck,
  };

  Kind kind = Kind::kRelation;
  Oid oid = 0;
  uint32_t part = 0;  // the id of a column, or the OID of any other part
  // NOLINTNEXTLINE(modernize-use-nullptr): it mistakes the generated comparison with 0.
  friend auto operator<=>(const Object&, const Object&) = default;
};

struct Dependent {
  Object object;
  bool automatic = false;  // goes with what it depends on, without CASCADE and without a notice
};

// Returns the objects that depend on `object` directly, in the order in which to report them. The
// parts of a relation or type are left out when `object` is the whole.
std::vector<Dependent> DependentsOf(const catalog::CatalogSnapshot& catalog, const Object& object);

// Returns "column a of table t" and so on.
std::string Describe(const Context& c, const Object& object);

// Returns whether `view` is a view or materialized view that reads the relation, or that column.
bool ViewReads(const TableDescriptor& view, Oid relation, ColumnId column = ColumnId());

// Return null if there is none.
const IndexDescriptor* IndexByOid(const TableDescriptor& table, Oid oid);
const ConstraintDescriptor* ConstraintByOid(const TableDescriptor& table, Oid oid);

}  // namespace borealis::ddl
