// Remembers a writer's last commits to the keys that are delegated to it, and so answers for them
// what the certifier answers for others: whether a row has changed since a snapshot.
//
// Pure and not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <unordered_map>
#include <utility>

#include "common/wire/lock_messages.h"

namespace borealis::locks {

class RecentCommits {
 public:
  struct Answer {
    Version last;     // the newest known commit under a conflicting lock
    Version unknown;  // commits up to this version may be missing
  };
  Answer Find(const wire::LockItem& item) const;

  void NoteCommit(ByteView key, wire::LockKind kind, Version committed) {
    Note(key, static_cast<size_t>(kind), committed);
  }
  // Records that the key, or any key, may have had commits up to that version that were not noted.
  void NoteUnknown(ByteView key, Version version) { Note(key, 0, version); }
  void NoteUnknown(Version version) { forgotten_ = std::max(forgotten_, version); }

 private:
  void Note(ByteView key, size_t slot, Version version);

  // By the key's hash: the version of NoteUnknown(), and the newest commit in each row lock mode.
  std::unordered_map<uint64_t, std::array<Version, 5>> keys_;
  std::deque<std::pair<Version, uint64_t>> noted_;
  Version forgotten_;
};

}  // namespace borealis::locks
