#include "common/locks/recent_commits.h"

#include "common/base/checksum.h"

namespace borealis::locks {

RecentCommits::Answer RecentCommits::Find(const wire::LockItem& item) const {
  const auto found = keys_.find(Hash64(item.key));
  if (found == keys_.end()) return {{}, forgotten_};
  Answer answer{{}, std::max(forgotten_, found->second[0])};
  for (size_t kind = 1; kind < found->second.size(); ++kind) {
    if ((wire::ConflictingKinds(item.kind) >> (kind - 1) & 1) == 0) continue;
    answer.last = std::max(answer.last, found->second[kind]);
  }
  return answer;
}

void RecentCommits::Note(ByteView key, size_t slot, Version version) {
  constexpr size_t kNotesMax = 1 << 15;  // about 3 MiB
  const uint64_t hash = Hash64(key);
  Version& newest = keys_[hash][slot];
  newest = std::max(newest, version);
  noted_.emplace_back(version, hash);
  if (noted_.size() <= kNotesMax) return;
  const auto [noted_at, oldest] = noted_.front();
  noted_.pop_front();
  const auto found = keys_.find(oldest);
  if (found == keys_.end() || std::ranges::max(found->second) > noted_at) return;
  keys_.erase(found);
  NoteUnknown(noted_at);
}

}  // namespace borealis::locks
