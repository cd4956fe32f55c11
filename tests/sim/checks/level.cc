#include "tests/sim/checks/level.h"

#include "common/wire/log_entry.h"
#include "storage-node/raft/message_codec.h"

namespace borealis::sim {

Level::Level(Findings& findings, int founders) : findings_(findings) {
  for (int i = 1; i <= founders; ++i) voters_.emplace_back(static_cast<uint64_t>(i));
}

void Level::OnDecided(MemberId member, const raft::Entry& entry, const apply::Decided& decided) {
  if (entry.index > last_) OnNewEntry(entry);
  const uint32_t level = std::prev(since_.upper_bound(entry.index))->second;
  if (decided.entry->level == level) return;
  findings_.Fail("level", "after entry ", entry.index, " member ", member, " is at level ",
                 decided.entry->level, ", the log at ", level);
}

void Level::OnNewEntry(const raft::Entry& entry) {
  last_ = entry.index;
  if (entry.type == raft::EntryType::kConfig) {
    voters_ = raft::DecodeConfig(entry.payload.view())->voters;
  } else if (const auto view = wire::ParseEntry(entry.payload.view());
             view.ok() && view->type == wire::EntryType::kLevel) {
    since_.emplace(entry.index, std::max(in_force(), *wire::DecodeLevel(view->body)));
  } else {
    return;
  }
  for (const MemberId voter : voters_) {
    if (programs_[voter] >= in_force()) continue;
    findings_.Fail("level", "entry ", entry.index, " is of level ", in_force(), ", and voter ",
                   voter, " knows only ", programs_[voter]);
  }
}

}  // namespace borealis::sim
