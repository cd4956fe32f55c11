#include "common/pki/identity.h"

#include <algorithm>

namespace borealis::pki {
namespace {

constexpr std::string_view kRoles[] = {"member", "writer", "operator", "admin",
                                       "chaos",  "backup", "proxy"};
constexpr size_t kIdBytesMax = 63;
constexpr size_t kMemberDigitsMax = 18;  // fits a signed 64-bit number

bool IsIdCharacter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '_' || c == '.';
}

bool IsMemberNumber(std::string_view id) {
  return id.size() <= kMemberDigitsMax && id[0] != '0' &&
         id.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

std::string ToUri(const Identity& identity) {
  return std::string(kUriScheme) + identity.cluster.ToString() + "/" + identity.role + "/" +
         identity.id;
}

std::string ToText(const Identity& identity) {
  return identity.role + " " + identity.id;
}

Result<Identity> ParseIdentity(std::string_view uri) {
  const Status wrong = InvalidArgument(
      "\"" + std::string(uri.substr(0, 200)) +
      "\" is not borealis://<cluster-uuid>/<member|writer|operator|admin|chaos|backup|proxy>/<id>");
  if (!uri.starts_with(kUriScheme)) return wrong;
  uri.remove_prefix(kUriScheme.size());
  const size_t first = uri.find('/');
  if (first == std::string_view::npos) return wrong;
  const size_t second = uri.find('/', first + 1);
  if (second == std::string_view::npos) return wrong;
  const auto cluster = ClusterId::Parse(uri.substr(0, first));
  if (!cluster.ok()) return wrong;
  Identity identity;
  identity.cluster = *cluster;
  identity.role = uri.substr(first + 1, second - first - 1);
  identity.id = uri.substr(second + 1);
  const bool known =
      std::find(std::begin(kRoles), std::end(kRoles), identity.role) != std::end(kRoles);
  const bool good_id = !identity.id.empty() && identity.id.size() <= kIdBytesMax &&
                       std::all_of(identity.id.begin(), identity.id.end(), IsIdCharacter);
  if (!known || !good_id) return wrong;
  if (identity.role == "member" && !IsMemberNumber(identity.id)) return wrong;
  return identity;
}

}  // namespace borealis::pki
