// Finds the certificate with which the operator calls an address. Each cluster has its own CA, and
// while one switches TLS on or off only some of its pods use it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "operator/nodes/nodes.h"

namespace borealis::nodes {

// Thread-safe.
class CredentialsByAddress {
 public:
  using Pointer = std::shared_ptr<const tls::Credentials>;

  // `fallback` is used for every address that is not a target with `tls`; it may be null.
  explicit CredentialsByAddress(Pointer fallback) : fallback_(std::move(fallback)) {}

  // Null forgets the group's credentials.
  void Set(const std::string& group, Pointer credentials);
  void SetTargets(const std::string& group, const std::map<std::string, Target>& targets);
  Pointer For(const std::string& address) const;
  // Returns null if the group has none.
  Pointer OfGroup(const std::string& group) const;

 private:
  const Pointer fallback_;
  mutable std::mutex mu_;
  std::map<std::string, Pointer> of_group_;      // guarded by mu_
  std::map<std::string, std::string> group_of_;  // by address of a TLS target; guarded by mu_
};

}  // namespace borealis::nodes
