// What a replica tells of itself: docs/operations/metrics.md.
#include "common/wire/log_entry.h"
#include "storage-node/replica/replica.h"

namespace borealis::replica {
namespace {

constexpr size_t kConflictTables = 100;

}  // namespace

void Replica::RegisterMetrics() {
  obs::Registry& m = *env_.metrics;
  metrics_.accepted = &m.AddCounter("borealis_storage_commits_total", "Requests by verdict.",
                                    {{"verdict", "accepted"}});
  metrics_.conflicts = &m.AddCounter("borealis_storage_commits_total", "Requests by verdict.",
                                     {{"verdict", "conflict"}});
  metrics_.staged = &m.AddCounter("borealis_storage_commits_total", "Requests by verdict.",
                                  {{"verdict", "staged"}});
  metrics_.refused = &m.AddCounter("borealis_storage_commits_total", "Requests by verdict.",
                                   {{"verdict", "refused"}});
  metrics_.entries = &m.AddCounter("borealis_storage_entries_total", "Log entries certified.");
  metrics_.messages_sent =
      &m.AddCounter("borealis_storage_raft_messages_sent_total", "Messages to peers.");
  metrics_.messages_received =
      &m.AddCounter("borealis_storage_raft_messages_received_total", "Messages from peers.");
  metrics_.elections =
      &m.AddCounter("borealis_storage_leader_changes_total", "Changes of the known leader.");
  metrics_.lease_expiries =
      &m.AddCounter("borealis_storage_lease_expiries_total",
                    "Read leases that ran out while commits waited for their holder.");
  metrics_.batch_requests =
      &m.AddHistogram("borealis_storage_batch_requests", "Requests in a commit entry.", 1);
  metrics_.certify_us =
      &m.AddHistogram("borealis_storage_certify_seconds", "Time to decide an entry.", 1e-6);
  metrics_.commit_us =
      &m.AddHistogram("borealis_storage_commit_seconds",
                      "From a batch's arrival at the leader to its verdicts.", 1e-6);
  const auto callback = [&](const char* name, const char* help, std::function<double()> read) {
    callbacks_.push_back(m.AddCallback(name, help, {}, std::move(read)));
  };
  callback("borealis_storage_log_only", "1 while this member has no rows.",
           [this] { return has_rows_ ? 0.0 : 1.0; });
  const log::Counters& c = log_->counters();
  callback("borealis_storage_log_syncs", "fdatasyncs of the log.",
           [&c] { return static_cast<double>(c.syncs.load()); });
  callback("borealis_storage_log_written_bytes", "Bytes written to the log.",
           [&c] { return static_cast<double>(c.bytes.load()); });
  callback("borealis_storage_log_disk_bytes", "Size of the log on disk.",
           [this] { return static_cast<double>(log_->DiskBytes()); });
  callback("borealis_storage_log_first_index", "The log's oldest entry.",
           [this] { return static_cast<double>(log_->FirstIndex().value()); });
  callback("borealis_storage_window_keys_max", "Size of the certifier's window, by the log.",
           [this] { return static_cast<double>(machine_->certifier().window_keys_max()); });
  callback("borealis_storage_level", "Level of the state machine, by the log.",
           [this] { return static_cast<double>(machine_->level()); });
  callback("borealis_storage_level_max", "Highest level that this program knows.",
           [this] { return static_cast<double>(options_.level_max); });
  callback("borealis_storage_horizon", "Version below which nobody reads.",
           [this] { return static_cast<double>(store_->applied().horizon.value()); });
  callback("borealis_storage_garbage_versions", "Old versions of rows that compactions dropped.",
           [this] { return static_cast<double>(store_->stats().garbage_versions); });
  callback("borealis_storage_applied_version", "Version that reads can use.",
           [this] { return static_cast<double>(store_->applied().version.value()); });
  callback("borealis_storage_apply_queue_bytes", "Certified and not yet applied.",
           [this] { return static_cast<double>(applier_->queued_bytes()); });
  callback("borealis_storage_ingested_bytes", "Rows that were written as table files directly.",
           [this] { return static_cast<double>(store_->stats().ingested_bytes); });
  callback("borealis_storage_propose_queue_bytes", "Commits that wait for room in the log.",
           [this] { return static_cast<double>(proposals_.queued_bytes()); });
  callback("borealis_storage_propose_queue_batches", "The same in batches and other calls.",
           [this] { return static_cast<double>(proposals_.queued()); });
  callback("borealis_storage_outstanding_bytes", "Proposed here and not yet decided.",
           [this] { return static_cast<double>(proposals_.outstanding_bytes()); });
  callback("borealis_storage_read_index_waiting", "Strong reads that wait for their version.",
           [this] { return static_cast<double>(reads_.size()); });
  callback("borealis_storage_persist_queue", "Writes of Raft that wait for the end of a turn.",
           [this] { return static_cast<double>(deferred_.size()); });
  callback("borealis_storage_commit_index", "Last committed entry.",
           [this] { return static_cast<double>(raft_->commit().value()); });
  callback("borealis_storage_certified_version", "Version after the last entry certified.",
           [this] { return static_cast<double>(machine_->version().value()); });
  callback("borealis_storage_leader", "1 while this member leads.",
           [this] { return is_leader() ? 1.0 : 0.0; });
  callback("borealis_storage_term", "Raft's term, which each election raises.",
           [this] { return static_cast<double>(raft_->term().value()); });
  RegisterSyncLatency();
}

// The log counts its syncs in powers of two of 16 us, shared with nobody's registry.
void Replica::RegisterSyncLatency() {
  const log::Counters& c = log_->counters();
  const size_t buckets = c.sync_latency.size();
  for (size_t i = 0; i < buckets; ++i) {
    const std::string bound =
        i + 1 == buckets ? "+Inf" : std::to_string(16e-6 * static_cast<double>(uint64_t{1} << i));
    callbacks_.push_back(env_.metrics->AddCallback("borealis_storage_log_sync_seconds_bucket",
                                                   "fdatasyncs that took less, cumulative.",
                                                   {{"le", bound}}, [&c, i] {
                                                     uint64_t sum = 0;
                                                     for (size_t k = 0; k <= i; ++k)
                                                       sum += c.sync_latency[k].load();
                                                     return static_cast<double>(sum);
                                                   }));
  }
}

double Replica::LagOf(MemberId member) const {
  if (!is_leader()) return 0;
  const raft::RaftStatus status = raft_->status();
  for (const raft::PeerStatus& peer : status.peers) {
    if (peer.id == member) return static_cast<double>(status.last.value() - peer.match.value());
  }
  return 0;
}

void Replica::CountVerdicts(const raft::Entry& entry, const apply::Decided& decided) {
  for (size_t i = 0; i < decided.verdicts.size(); ++i) {
    const wire::Verdict& verdict = decided.verdicts[i];
    if (verdict.kind == wire::VerdictKind::kAccepted) {
      metrics_.accepted->Add();
    } else if (verdict.kind == wire::VerdictKind::kConflict) {
      metrics_.conflicts->Add();
      CountConflict(entry, i, verdict);
    } else if (verdict.kind == wire::VerdictKind::kStaged) {
      metrics_.staged->Add();
    } else {
      metrics_.refused->Add();
    }
  }
}

// By the table of the access that lost. A series a table would grow without bound: the first
// kConflictTables that lose get one of their own, all others share one.
void Replica::CountConflict(const raft::Entry& entry, size_t request,
                            const wire::Verdict& verdict) {
  const auto parsed = wire::ParseEntry(entry.payload.view());
  if (!parsed.ok() || parsed->type != wire::EntryType::kCommit) return;
  const auto requests = wire::ParseCommitBody(parsed->body);
  if (!requests.ok() || request >= requests->size()) return;
  const auto view = wire::RequestView::Parse((*requests)[request]);
  if (!view.ok()) return;
  const auto access =
      view->At(verdict.access_index - static_cast<uint32_t>(view->part().accesses_before));
  if (!access.ok()) return;
  const auto prefix = wire::ParseKeyPrefix(access->key);
  if (!prefix) return;
  const bool system = prefix->keyspace == wire::Keyspace::kSystem;
  std::string table = (system ? "system/" : "") + std::to_string(prefix->table.value());
  auto found = conflicts_by_table_.find(table);
  if (found == conflicts_by_table_.end()) {
    if (conflicts_by_table_.size() >= kConflictTables) table = "other";
    obs::Counter& counter = env_.metrics->AddCounter(
        "borealis_storage_conflicts_total", "Lost certifications by table id.", {{"table", table}});
    found = conflicts_by_table_.emplace(table, &counter).first;
  }
  found->second->Add();
}

}  // namespace borealis::replica
