#include "storage-node/apply/verdict_table.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/mutant.h"

namespace borealis::apply {
namespace {

constexpr size_t kSpareNodesMax = 1024;
// Verdicts that one entry's watermark frees: a transaction that was open for long lets go of a
// million at once, and the log waits meanwhile.
constexpr size_t kFreedAtOnce = 256;

}  // namespace

std::optional<wire::Verdict> VerdictTable::Lookup(const TxnId& txn) const {
  wire::Verdict refused;
  refused.txn = txn;
  const auto it = writers_.find(txn.incarnation);
  if (it == writers_.end()) {
    // Never allocated; or fenced so long ago that it is forgotten: then nobody knows any more
    // whether it was accepted, and kFenced would say that it was not.
    const bool forgotten = txn.incarnation && txn.incarnation < next_;
    refused.kind = forgotten ? wire::VerdictKind::kStale : wire::VerdictKind::kFenced;
    return refused;
  }
  const Writer& writer = it->second;
  if (txn.sequence <= writer.watermark) {
    refused.kind = wire::VerdictKind::kStale;
    return refused;
  }
  // Most requests are newer than all that are kept, which spares the search.
  if (!writer.verdicts.empty() && txn.sequence <= writer.verdicts.rbegin()->first) {
    const auto verdict = writer.verdicts.find(txn.sequence);
    if (verdict != writer.verdicts.end()) return verdict->second;
  }
  if (!writer.fenced || MutantIs(Mutant::kFencedWriterCommits)) return std::nullopt;
  refused.kind = wire::VerdictKind::kFenced;
  return refused;
}

void VerdictTable::Keep(const wire::Verdict& verdict) {
  const auto it = writers_.find(verdict.txn.incarnation);
  BOREALIS_CHECK(it != writers_.end() && verdict.txn.sequence > it->second.watermark);
  Verdicts& verdicts = it->second.verdicts;
  const size_t before = verdicts.size();
  if (spare_.empty()) {
    verdicts.emplace_hint(verdicts.end(), verdict.txn.sequence, verdict);
  } else {
    Verdicts::node_type node = std::move(spare_.back());
    spare_.pop_back();
    node.key() = verdict.txn.sequence;
    node.mapped() = verdict;
    verdicts.insert(verdicts.end(), std::move(node));
  }
  BOREALIS_CHECK(verdicts.size() == before + 1);
  ++kept_;
}

void VerdictTable::RaiseWatermark(Incarnation incarnation, uint64_t sequence) {
  const auto it = writers_.find(incarnation);
  if (it == writers_.end()) return;
  Writer& writer = it->second;
  writer.watermark = std::max(writer.watermark, sequence);
  // What is left has no effect: Lookup looks at the watermark first, and Save leaves it out. The
  // writer's next requests free it.
  for (size_t freed = 0; freed < kFreedAtOnce && !writer.verdicts.empty() &&
                         writer.verdicts.begin()->first <= writer.watermark;
       ++freed) {
    auto node = writer.verdicts.extract(writer.verdicts.begin());
    if (spare_.size() < kSpareNodesMax) spare_.push_back(std::move(node));
    --kept_;
  }
}

Incarnation VerdictTable::Allocate(const std::string& writer_name, uint64_t nonce, uint64_t rank) {
  Named& named = by_name_[writer_name];
  if (named.incarnation && !IsFenced(named.incarnation)) {
    if (named.nonce == nonce) return named.incarnation;
    if (named.rank > rank) return Incarnation();
  }
  named = {nonce, next_, rank};
  writers_.emplace(next_, Writer{});
  next_ = next_.Next();
  return named.incarnation;
}

Incarnation VerdictTable::LatestOf(const std::string& writer_name) const {
  const auto named = by_name_.find(writer_name);
  return named == by_name_.end() ? Incarnation() : named->second.incarnation;
}

bool VerdictTable::Fence(Incarnation incarnation, LogIndex index) {
  if (!incarnation || incarnation >= next_) return false;
  const auto it = writers_.find(incarnation);
  if (it == writers_.end() || it->second.fenced) return true;
  it->second.fenced = true;
  fenced_.emplace_back(index, incarnation);
  return true;
}

bool VerdictTable::IsFenced(Incarnation incarnation) const {
  const auto it = writers_.find(incarnation);
  return it == writers_.end() || it->second.fenced;
}

// Whatever was seen above the watermark has a verdict that is kept.
uint64_t VerdictTable::HighestSeen(Incarnation incarnation) const {
  const auto it = writers_.find(incarnation);
  if (it == writers_.end()) return 0;
  const auto& verdicts = it->second.verdicts;
  return std::max(it->second.watermark, verdicts.empty() ? 0 : verdicts.rbegin()->first);
}

std::vector<Incarnation> VerdictTable::Live() const {
  std::vector<Incarnation> out;
  for (const auto& [incarnation, writer] : writers_) {
    if (!writer.fenced) out.push_back(incarnation);
  }
  return out;
}

void VerdictTable::OnEntry(LogIndex index) {
  while (!fenced_.empty() && fenced_.front().first.value() + fenced_entries_max_ < index.value()) {
    const auto it = writers_.find(fenced_.front().second);
    kept_ -= it->second.verdicts.size();
    writers_.erase(it);
    fenced_.pop_front();
  }
}

}  // namespace borealis::apply
