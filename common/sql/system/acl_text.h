// The text of an aclitem: "grantee=privileges/grantor". Values of that type are held as this text.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "common/sql/error.h"

namespace borealis::sql {

struct PrivilegeName {
  char letter;
  std::string_view name;
};

// Returns all privileges in the order in which an aclitem lists them. The position of one is the
// number of its bit in a privilege mask.
std::span<const PrivilegeName> PrivilegeNames();
// Returns the mask of the privileges with these letters.
uint32_t PrivilegeMask(std::string_view letters);

struct AclText {
  std::string grantee;  // empty for PUBLIC
  std::string grantor;
  uint32_t privileges = 0;
  uint32_t grantable = 0;
};

std::string FormatAclText(const AclText& item);
// Fails with 22P02.
SqlResult<AclText> ParseAclText(std::string_view text);

}  // namespace borealis::sql
