// Declares a uniform view of the catalog's objects that have an owner.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "writer-node/catalog/object_kinds.h"
#include "writer-node/catalog/privileges.h"

namespace borealis::session {

// A copy of a descriptor, to be changed and stored with CatalogChange::Put().
struct CatalogObject {
  catalog::KindsWithOwner::Value descriptor;

  // Returns null for an object of another kind.
  template <typename Descriptor>
  Descriptor* As() {
    return std::get_if<Descriptor>(&descriptor);
  }
  catalog::Oid oid() const;
  const std::string& name() const;
  // Returns the schema that holds the object; 0 for a schema or a database.
  catalog::Oid schema() const;
  // Returns the word for it in messages: "table", "schema".
  std::string_view kind_name() const;
  catalog::AclKind acl_kind() const;
  catalog::Oid& owner();
  std::string& comment();
  // Returns its own ACL, followed by those of its columns. A collation has none.
  std::vector<catalog::Acl*> acls();
};

// Calls `visit` for each object in the snapshot's database, until one fails.
sql::SqlStatus ForEachCatalogObject(const catalog::CatalogSnapshot& snapshot,
                                    const std::function<sql::SqlStatus(CatalogObject&)>& visit);

}  // namespace borealis::session
