// What the state machine does with large transactions: docs/design/large-transactions.md.
//
// Each request is first judged, then taken up. Only the first half is left out in a replay, which
// has the verdicts; what follows from a verdict follows from it there as well.
#include <algorithm>

#include "storage-node/apply/state_machine.h"
#include "storage-node/apply/verdict_of.h"

namespace borealis::apply {
namespace {

using wire::Part;
using wire::Verdict;
using wire::VerdictKind;

TxnId LargeOf(const wire::RequestView& chunk) {
  return {chunk.txn_id().incarnation, chunk.part().large_sequence};
}

// Of two refusals: the one of the earlier access, or by the later winner.
const certifier::Decision& First(const certifier::Decision& a, const certifier::Decision& b) {
  if (b.outcome == certifier::Outcome::kAccepted) return a;
  if (b.outcome == certifier::Outcome::kInvalid) return b;
  if (a.access_index != b.access_index) return a.access_index < b.access_index ? a : b;
  return a.winner_version > b.winner_version ? a : b;
}

}  // namespace

// A whole request, or the final part of a large one, whose chunks must all be there.
certifier::Decision StateMachine::JudgeRequest(const wire::RequestView& view) {
  if (view.part().part == Part::kFinal &&
      large_.Staged(view.txn_id()) != view.part().accesses_before) {
    return {};
  }
  if (!large_.unused()) {
    const certifier::Decision decision = large_.CheckCommitted(accesses_);
    if (decision.outcome == certifier::Outcome::kConflict) {
      return First(decision, certifier_.Check(accesses_));
    }
  }
  return certifier_.Certify(view.txn_id(), accesses_);
}

Verdict StateMachine::JudgeChunk(const wire::RequestView& view) {
  const TxnId large = LargeOf(view);
  if (const auto over = table_.Lookup(large)) {
    // Doomed, for the reason that the first verdict names, or given up.
    Verdict verdict;
    if (over->kind == VerdictKind::kConflict) verdict = *over;
    if (over->kind != VerdictKind::kConflict) verdict.kind = VerdictKind::kAborted;
    verdict.txn = view.txn_id();
    return verdict;
  }
  certifier::Decision decision;
  if (large_.Staged(large).value_or(0) == view.part().accesses_before) {
    decision = certifier_.Check(accesses_);
  }
  if (decision.outcome == certifier::Outcome::kAccepted) {
    decision = large_.CheckCommitted(accesses_);
  }
  if (decision.outcome == certifier::Outcome::kAccepted) {
    decision = large_.CheckOpen(large, accesses_);
  }
  return VerdictOf(view, decision, VerdictKind::kStaged);
}

void StateMachine::AfterChunk(const wire::RequestView& view, const Verdict& verdict,
                              CertifiedEntry* entry) {
  const TxnId large = LargeOf(view);
  if (verdict.kind == VerdictKind::kStaged) {
    const LargeRecord record = large_.Stage(large, accesses_);
    entry->staged.push_back({record, version().Next(), view});
  } else if (!table_.Lookup(large)) {
    // It lost here: that is the verdict of the whole.
    Verdict whole = verdict;
    whole.txn = large;
    table_.Keep(whole);
    EndLarge(large, entry);
  }
}

void StateMachine::AfterRequest(const wire::RequestView& view, const Verdict& verdict,
                                CertifiedEntry* entry) {
  if (large_.unused()) return;
  const TxnId txn = view.txn_id();
  const bool final_part = view.part().part == Part::kFinal;
  if (verdict.kind != VerdictKind::kAccepted) {
    if (final_part) EndLarge(txn, entry);
    return;
  }
  if (final_part) {
    entry->ended.push_back({large_.Commit(txn, verdict.version), verdict.version});
  }
  for (const certifier::LargeTxns::Doomed& doomed : large_.Doom(txn, accesses_)) {
    entry->ended.push_back({doomed.record, Version()});
    if (table_.Lookup(doomed.txn)) continue;
    Verdict lost;
    lost.txn = doomed.txn;
    lost.kind = VerdictKind::kConflict;
    lost.access_index = static_cast<uint32_t>(doomed.access_index);
    lost.winner_kind = static_cast<wire::AccessKind>(doomed.kind);
    lost.winner = txn;
    table_.Keep(lost);
  }
  // From level 2 on they are kept for as long as a transaction may have a base below them.
  const Version floor = certifier_.floor();
  large_.DropTo(level_ >= wire::kLevel2 ? std::min(floor, horizon_) : floor);
}

// In a replay: whether a request of this part can have got that verdict.
bool StateMachine::FitsItsPart(const wire::RequestView& view, VerdictKind stored) const {
  const uint64_t before = view.part().accesses_before;
  switch (view.part().part) {
    case Part::kWhole:
      return stored != VerdictKind::kStaged;
    case Part::kChunk:
      return stored != VerdictKind::kAccepted &&
             (stored != VerdictKind::kStaged || large_.Staged(LargeOf(view)).value_or(0) == before);
    case Part::kFinal:
      return stored != VerdictKind::kStaged &&
             (stored != VerdictKind::kAccepted || large_.Staged(view.txn_id()) == before);
  }
  return false;
}

void StateMachine::EndLarge(const TxnId& txn, CertifiedEntry* entry) {
  if (const LargeRecord record = large_.Abort(txn)) entry->ended.push_back({record, Version()});
}

}  // namespace borealis::apply
