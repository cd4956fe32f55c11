// The replica's part in becoming and ceasing to be log-only (docs/design/log-only-members.md).
#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/mutant.h"
#include "storage-node/mvcc/rowless_store.h"
#include "storage-node/replica/replica.h"
#include "storage-node/replica/snapshot_install.h"

namespace borealis::replica {
namespace {

// A member announces its restart for the first time, and waits for others for at most the second.
constexpr env::Duration kReopenNotice = 3 * Health::kInterval;
constexpr env::Duration kReopenWaitMax = std::chrono::seconds(30);
constexpr env::Duration kBridgeWaitMax = std::chrono::seconds(3);
constexpr env::Duration kLeaderWaitMax = std::chrono::seconds(3);
constexpr env::Duration kDropOverdue = std::chrono::minutes(1);

// The mark is durable before the first row goes, so a crash never leaves part of a store in use.
Status RemoveRows(env::FileSystem* files, const std::string& data_dir,
                  mvcc::ReplaceableStore* store) {
  RETURN_IF_ERROR(MarkLogOnly(files, data_dir));
  RETURN_IF_ERROR(
      store->Convert([](const mvcc::Store& full) -> Result<std::unique_ptr<mvcc::Store>> {
        const mvcc::ApplyState applied = full.applied();
        ASSIGN_OR_RETURN(auto verdicts, full.VerdictsBetween(LogIndex(1), applied.index.Next()));
        return mvcc::MakeRowlessStore(applied, std::move(verdicts));
      }));
  return files->RemoveTree(env::JoinPath(data_dir, "store"));
}

}  // namespace

Result<std::unique_ptr<mvcc::Store>> Replica::OpenStoreOfKind() {
  ASSIGN_OR_RETURN(const bool log_only, IsLogOnly(env_.files, options_.data_dir));
  if (log_only) {
    has_rows_ = false;
    RETURN_IF_ERROR(env_.files->RemoveTree(StoreOptions().directory));
    return mvcc::MakeRowlessStore();
  }
  ASSIGN_OR_RETURN(auto store, env_.open_store(StoreOptions()));
  has_rows_ = true;
  return store;
}

Status Replica::LoadRowlessMachine() {
  ASSIGN_OR_RETURN(machine_, saved_state_->Rebuild(std::nullopt, /*recording=*/false));
  mvcc::ApplyBatch position;
  position.applied_index = machine_->index();
  position.applied_version = machine_->version();
  position.horizon = machine_->horizon();
  position.verdict_hash = machine_->verdict_hash();
  return store_->Apply(position);
}

wire::Holdings Replica::holdings() const {
  return {.has_rows = has_rows_,
          .wants_rows = !options_.log_only,
          .reopening = refilled_at_.has_value(),
          .flushed = has_rows_ ? store_->flushed_index() : LogIndex(),
          .decided = machine_->index(),
          .log_first = log_->FirstIndex(),
          .log_last = log_->LastIndex()};
}

void Replica::OnHoldingsFrame(MemberId from, ByteView payload) {
  peers_.OnHeard(from, env_.clock->Monotonic());
  const Result<wire::Holdings> report = wire::DecodeHoldings(payload);
  if (report.ok()) return holders_.OnReport(from, *report, env_.clock->Monotonic());
  env_.logger.Warning("bad message from a peer", {{"peer", from}, {"why", report.status()}});
}

void Replica::TickRows() {
  const env::MonotonicTime now = env_.clock->Monotonic();
  const wire::Holdings own = holdings();
  holders_.OnReport(options_.id, own, now);
  if (in_group_ && (machine_->level() >= wire::kLevel3 || !has_rows_ || holders_.heard_others())) {
    for (const MemberId peer : links_->peers()) {
      links_->SendFrame(peer, wire::FrameType::kHoldings, 0, wire::EncodeHoldings(own));
    }
  }
  leader_zones_.Prefer(holders_.Rowless());
  if (has_rows_ && options_.log_only && !switch_to_) {
    // A new member has nothing to lose, and its volume may be too small for a copy of the rows.
    const bool is_new = !in_group_ && !own.log_last && holders_.heard_others();
    if (is_new || holders_.MayDropRows(own.log_first, now)) return DropRows();
    if (now - opened_at_ > kDropOverdue) {
      env_.logger.Warning(
          "this member keeps its rows despite --log-only",
          {{"needs",
            "level 3, and in each of three zones a voter with rows and without the flag"}});
    }
  }
  if (!refilled_at_ || now - *refilled_at_ < kReopenNotice || reopen_asked_) return;
  reopen_asked_ = holders_.MayReopen(now) || now - *refilled_at_ > kReopenWaitMax;
  if (reopen_asked_) env_.on_reopen();
}

// Reads are refused from now on, before the first batch bypasses the store and the column cache.
void Replica::DropRows() {
  has_rows_ = false;
  dropping_rows_ = true;
  fetch_->Cancel();
  if (group_sink_) group_sink_();
  post_background_([this, alive = alive_] {
    const Status removed = RemoveRows(env_.files, options_.data_dir, store_.get());
    if (!removed.ok()) return env_.on_fatal(removed);
    env_.logger.Info("this member is log-only now");
    env_.loop->Post([alive] {
      if (*alive != nullptr) (*alive)->dropping_rows_ = false;
    });
  });
}

// Returns the first entry that fewer than `copies` stores have.
LogIndex Replica::UnstoredFrom(size_t copies) const {
  const bool all_full = has_rows_ && holders_.Rowless().empty();
  if (all_full || MutantIs(Mutant::kLogTrimmedPastStores)) return LogIndex(UINT64_MAX);
  return holders_.FlushedBy(copies).Next();
}

// Returns the first entry that stays even if the disk fills up: a log-only member stops rather than
// leave one copy. Once fetched rows are committed to, the log must continue from them.
LogIndex Replica::LogRequiredFrom() const {
  if (refilled_at_) return log_->FirstIndex();
  return has_rows_ ? LogIndex(UINT64_MAX) : UnstoredFrom(2);
}

void Replica::ChooseSnapshot() {
  const env::MonotonicTime now = env_.clock->Monotonic();
  const auto& wanted = raft_->snapshot_wanted();
  if (!wanted) followed_at_ = now;
  const bool refills = !has_rows_ && !options_.log_only;
  if (!wanted && !refills) {
    if (fetch_->active()) fetch_->Cancel();  // another leader's log still reached
    return;
  }
  const LogIndex at_least =
      wanted ? wanted->at_least : std::max(log_->FirstIndex().Prev(), LogIndex(1));
  if (!has_rows_ && !refills) {
    // The snapshot would replace entries that a full member may lack: see HandOverToLongerLog().
    const bool bridged = !holders_.Bridges(options_.id, at_least.Next(), now).empty();
    if (!bridged || now - followed_at_ > kBridgeWaitMax) fetch_->Want(wanted->leader, at_least);
    return;
  }
  // The leader is asked first even if it has no rows, as only it can tell that this member runs on
  // an old copy of its disk (OnSnapshotRequest). Without a quorum there is nobody to ask.
  if (wanted) return fetch_->Want(wanted->leader, at_least);
  if (!leader() && now - opened_at_ < kLeaderWaitMax) return;
  if (!holders_.RowSources(at_least, now).empty()) {
    fetch_->Want(is_leader() ? MemberId() : leader(), at_least);
  } else if (now - opened_at_ >= kLeaderWaitMax) {
    env_.logger.Warning("no full member is up whose rows reach this member's log",
                        {{"entry", at_least}});
  }
}

// The log reaches past the fetched rows, and its entries may count towards a majority. So it is
// kept, as for a repair: the next start installs the rows and applies the log from there.
void Replica::CommitRefill(const wire::SnapshotManifest& manifest) {
  const Status committed = CommitInstall(env_.files, options_.data_dir, manifest);
  if (!committed.ok()) return Fatal(committed);
  refilled_at_ = env_.clock->Monotonic();
  env_.logger.Info("the rows are fetched, and this member restarts on them",
                   {{"entry", manifest.index}});
}

// A leader that began from a snapshot lacks entries which the others keep for an absent full
// member. If that member has the last copy of the rows, only one of those logs can bring it back.
// Each transfer goes to a log that begins earlier, so they come to an end.
bool Replica::HandOverToLongerLog(const raft::RaftStatus& status,
                                  const std::vector<MemberId>& ready) {
  if (holders_.Rowless().empty()) return false;
  for (const raft::PeerStatus& peer : status.peers) {
    if (peer.state != raft::PeerState::kNeedsSnapshot ||
        std::ranges::count(status.refused_peers, peer.id) > 0)
      continue;
    for (const MemberId bridge :
         holders_.Bridges(peer.id, log_->FirstIndex(), env_.clock->Monotonic())) {
      if (std::ranges::count(ready, bridge) == 0 || !TransferLeadership(bridge).ok()) continue;
      env_.logger.Info("leadership goes to a longer log", {{"to", bridge}, {"for", peer.id}});
      return true;
    }
  }
  return false;
}

}  // namespace borealis::replica
