#include "writer-node/txn/key_runs.h"

#include <algorithm>

#include "common/locks/ranges.h"

namespace borealis::txn {
namespace {

// The leader looks at each range of a table for each row lock in it.
constexpr size_t kRunsMax = 64;
constexpr size_t kRunKeysMin = 16;
constexpr wire::LockKind kRunMode = wire::LockKind::kNoKeyUpdate;

// Returns whether `next` is `key` plus one, both read as big-endian numbers of one length.
bool IsSuccessor(ByteView key, ByteView next) {
  if (key.size() != next.size()) return false;
  size_t last = key.size() - 1;
  while (last > 0 && key[last] == '\xff' && next[last] == '\0') --last;
  return static_cast<uint8_t>(next[last]) == static_cast<uint8_t>(key[last]) + 1 &&
         key.substr(0, last) == next.substr(0, last);
}

}  // namespace

void KeyRuns::Add(ByteView key, Savepoint position) {
  const ByteView index = wire::IndexPrefixOf(key);
  const auto open = std::find_if(runs_.rbegin(), runs_.rend(),
                                 [index](const Run& run) { return run.last.starts_with(index); });
  if (open != runs_.rend() && IsSuccessor(open->last, key)) {
    open->last = key;
    ++open->keys;
  } else if (open != runs_.rend() && open->keys < kRunKeysMin) {
    open->first = open->last = key;
    open->keys = 1;
    open->position = position;
  } else if (runs_.size() < kRunsMax) {
    runs_.push_back({Bytes(key), Bytes(key), 1, position});
  }
}

void KeyRuns::Release(const Run& run) {
  if (!run.published.empty()) client_->Release(owner_, {{run.published, kRunMode}});
}

void KeyRuns::Publish() {
  for (Run& run : runs_) {
    if (run.keys < kRunKeysMin || run.keys == run.published_keys) continue;
    run.published_keys = run.keys;
    Bytes range = locks::RangeKey(run.first, run.last);
    if (range == run.published) continue;
    client_->HoldRange(owner_, {range, kRunMode});
    Release(run);
    run.published = std::move(range);
  }
}

void KeyRuns::ReleaseFrom(Savepoint position) {
  std::erase_if(runs_, [&](const Run& run) {
    if (!run.position || *run.position < position) return false;
    Release(run);
    return true;
  });
}

void KeyRuns::KeepAll() {
  for (Run& run : runs_) run.position.reset();
}

}  // namespace borealis::txn
