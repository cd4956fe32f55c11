// Nothing is trimmed too early. Slots only move forward, so an old view of them errs on the safe
// side, and a slot that is created meanwhile conflicts with the write of the trim state.
#include "writer-node/replication/feed_trimmer.h"

#include <algorithm>

#include "common/wire/keys.h"

namespace borealis::replication {
namespace {

constexpr size_t kTrimKeysMax = 1000;
constexpr size_t kTrimBytesMax = 8u << 20;

class TrimRound {
 public:
  TrimRound(txn::Txn* txn, TrimState state) : txn_(txn), state_(std::move(state)) {}

  // Returns whether it stopped before `floor`.
  Result<bool> Run(Lsn floor) {
    while (state_.position < floor) {
      txn::ScanSpec spec = HeadsAfter(state_.position);
      spec.end = wire::FeedHeadKey(floor.Next());
      spec.rows_max = kTrimKeysMax;
      ASSIGN_OR_RETURN(const txn::ScanPage heads, ScanSome(txn_, spec));
      for (const txn::KeyValue& row : heads.rows) {
        ASSIGN_OR_RETURN(const wire::FeedHead head, wire::DecodeFeedHead(row.key, row.value));
        ASSIGN_OR_RETURN(const bool emptied, DeletePages(head));
        if (!emptied) return true;
        // The head before this one is no longer needed to tell where the feed ends.
        if (state_.position) RETURN_IF_ERROR(Delete(wire::FeedHeadKey(state_.position), 0));
        state_ = {head.end};
        bytes_ += row.value.size();
        changed_ = true;
        if (full()) return true;
      }
      if (!heads.more) break;
    }
    return false;
  }

  Status Commit() {
    if (!changed_) return Status::Ok();
    RETURN_IF_ERROR(txn_->Put(TrimStateKey(), EncodeTrimState(state_), txn::AccessKind::kUpdate));
    return txn_->Commit().status();
  }

 private:
  bool full() const { return keys_ >= kTrimKeysMax || bytes_ >= kTrimBytesMax; }

  Status Delete(ByteView key, size_t bytes) {
    ++keys_;
    bytes_ += bytes;
    changed_ = true;
    return txn_->Delete(key, txn::AccessKind::kWriteUnchecked);
  }

  // Returns whether none is left.
  Result<bool> DeletePages(const wire::FeedHead& head) {
    if (!head.pages) return true;
    const Bytes prefix = wire::FeedPagePrefix(head.pages);
    while (!full()) {
      txn::ScanSpec spec{std::max(prefix, state_.next_page), wire::PrefixEnd(prefix)};
      spec.rows_max = kTrimKeysMax;
      ASSIGN_OR_RETURN(const txn::ScanPage pages, ScanSome(txn_, spec));
      for (const txn::KeyValue& page : pages.rows) {
        RETURN_IF_ERROR(Delete(page.key, page.value.size()));
      }
      if (!pages.more) return true;
      state_.next_page = pages.resume;
    }
    return false;
  }

  txn::Txn* const txn_;
  TrimState state_;
  size_t keys_ = 0;
  size_t bytes_ = 0;
  bool changed_ = false;
};

}  // namespace

Result<bool> TrimFeedOnce(const Slots& slots) {
  const auto txn = slots.txns()->Begin({});
  txn->BeginStatement();
  ASSIGN_OR_RETURN(Lsn floor, FeedEnd(txn.get()));
  if (floor == wire::kFirstLsn) return false;
  ASSIGN_OR_RETURN(const std::vector<Slot> all, slots.ReadAll(txn.get()));
  for (const Slot& slot : all) {
    if (!slot.lost) floor = std::min(floor, slot.confirmed);
  }
  ASSIGN_OR_RETURN(const std::optional<Bytes> stored, txn->Get(TrimStateKey()));
  TrimState state;
  if (stored) {
    ASSIGN_OR_RETURN(state, DecodeTrimState(*stored));
  }
  TrimRound round(txn.get(), std::move(state));
  ASSIGN_OR_RETURN(const bool more, round.Run(floor));
  RETURN_IF_ERROR(round.Commit());
  return more;
}

}  // namespace borealis::replication
