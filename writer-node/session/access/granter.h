// Applies one GRANT or REVOKE of privileges to one object after another. Private to this folder.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "writer-node/session/access/acl_editor.h"
#include "writer-node/session/access/catalog_change.h"

namespace borealis::session {

// Returns the privileges that the statement names for whole objects. `noun` is their kind.
sql::SqlResult<uint32_t> ObjectPrivileges(const parser::PrivilegeChange& request, uint32_t allowed,
                                          std::string_view noun);
bool NamesColumns(const parser::PrivilegeChange& request);
sql::SqlStatus EditAcl(AclEditor editor, const parser::PrivilegeChange& request,
                       const std::vector<catalog::Oid>& grantees, catalog::Oid grantor,
                       uint32_t privileges);

// Borrows the change and the request.
class Granter {
 public:
  Granter(CatalogChange& change, const parser::PrivilegeChange& request,
          std::vector<catalog::Oid> grantees)
      : change_(change), request_(request), grantees_(std::move(grantees)) {}

  // Changes the object's privileges, and stores it.
  sql::SqlStatus Apply(CatalogObject object);
  // Changes those on a built-in function or a language, in the descriptor of a database.
  sql::SqlStatus Apply(const catalog::SystemObject& object, catalog::DatabaseDescriptor* database);
  // Does the same for a system catalog.
  sql::SqlStatus Apply(const catalog::TableDescriptor& table,
                       catalog::DatabaseDescriptor* database);
  // Returns whether the statement takes USAGE from PUBLIC, if the role may do that.
  bool RevokesUsageOfPublic() const;

 private:
  // An ACL to change, and what the messages about it say.
  struct Target {
    catalog::AclKind kind;
    catalog::Oid owner;
    std::vector<catalog::AclItem> rights;  // decides what the current role may grant
    std::string denied;                    // table t
    std::string described;                 // "t"
    bool shared = false;                   // see CatalogChange::IsShared()
  };
  // Returns the role in whose name the privileges change, with its grant options among them.
  std::pair<catalog::Oid, uint32_t> ChooseGrantor(const Target& target, uint32_t privileges) const;
  sql::SqlStatus Change(const Target& target, uint32_t privileges,
                        std::vector<catalog::AclItem>* acl);
  sql::SqlStatus ApplyToColumns(catalog::TableDescriptor* table, uint32_t table_privileges,
                                bool shared);
  sql::SqlStatus Edit(CatalogObject& object, bool shared);

  CatalogChange& change_;
  const parser::PrivilegeChange& request_;
  const std::vector<catalog::Oid> grantees_;
};

}  // namespace borealis::session
