#include "operator/nodes/credentials.h"

namespace borealis::nodes {

void CredentialsByAddress::Set(const std::string& group, Pointer credentials) {
  const std::lock_guard lock(mu_);
  if (credentials == nullptr) {
    of_group_.erase(group);
  } else {
    of_group_[group] = std::move(credentials);
  }
}

void CredentialsByAddress::SetTargets(const std::string& group,
                                      const std::map<std::string, Target>& targets) {
  const std::lock_guard lock(mu_);
  std::erase_if(group_of_, [&group](const auto& entry) { return entry.second == group; });
  for (const auto& [name, target] : targets) {
    if (target.tls) {
      group_of_[target.address] = group;
    } else {
      group_of_.erase(target.address);  // it may have been the address of another cluster's pod
    }
  }
}

CredentialsByAddress::Pointer CredentialsByAddress::For(const std::string& address) const {
  const std::lock_guard lock(mu_);
  const auto group = group_of_.find(address);
  if (group == group_of_.end()) return fallback_;
  const auto found = of_group_.find(group->second);
  return found == of_group_.end() ? fallback_ : found->second;
}

CredentialsByAddress::Pointer CredentialsByAddress::OfGroup(const std::string& group) const {
  const std::lock_guard lock(mu_);
  const auto found = of_group_.find(group);
  return found == of_group_.end() ? nullptr : found->second;
}

}  // namespace borealis::nodes
