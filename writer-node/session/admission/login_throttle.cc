#include "writer-node/session/admission/login_throttle.h"

#include <algorithm>

#include "common/base/checksum.h"

namespace borealis::session {
namespace {

constexpr int kSourcePrefixBits = 64;  // one IPv6 host can choose all the bits after these
constexpr int kDelayDoublingsMax = 16;

connection_rules::IpAddress SourceOfPeer(std::string_view peer) {
  return connection_rules::HostOfPeer(peer)
      .value_or(connection_rules::IpAddress())
      .Masked(kSourcePrefixBits);
}

}  // namespace

env::Duration LoginThrottle::Wait(std::string_view peer, std::string_view role,
                                  env::MonotonicTime now) const {
  const auto found = by_address_.find(SourceOfPeer(peer));
  if (found == by_address_.end()) return {};
  const Source& source = *found->second;
  const auto named = source.by_name.find(Hash64(role));
  const Failures& failures = named != source.by_name.end() ? named->second : source.others;
  if (failures.count < kFreeFailures) return {};
  const env::Duration delay =
      std::min<env::Duration>(kFirstDelay * (1 << (failures.count - kFreeFailures)), kDelayMax);
  return std::max<env::Duration>(failures.last + delay - now, {});
}

// A right password clears nothing: an application's logins would give a guesser at its address a
// fresh start each time.
void LoginThrottle::NoteFailure(std::string_view peer, std::string_view role,
                                env::MonotonicTime now) {
  Source& source = Touch(SourceOfPeer(peer));
  const auto is_old = [now](const Failures& failures) {
    return now - failures.last > kForgetAfter;
  };
  std::erase_if(source.by_name, [&](const auto& entry) { return is_old(entry.second); });
  if (is_old(source.others)) source.others = {};
  const uint64_t name = Hash64(role);
  const bool has_own = source.by_name.contains(name) || source.by_name.size() < kNamesPerSourceMax;
  Failures& failures = has_own ? source.by_name[name] : source.others;
  failures.count = std::min(failures.count + 1, kFreeFailures + kDelayDoublingsMax);
  failures.last = now;
}

LoginThrottle::Source& LoginThrottle::Touch(const connection_rules::IpAddress& address) {
  if (const auto found = by_address_.find(address); found != by_address_.end()) {
    sources_.splice(sources_.begin(), sources_, found->second);
    return sources_.front();
  }
  if (sources_.size() == kSourcesMax) {
    by_address_.erase(sources_.back().address);
    sources_.pop_back();
  }
  sources_.push_front({address});
  by_address_[address] = sources_.begin();
  return sources_.front();
}

}  // namespace borealis::session
