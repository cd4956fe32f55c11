#include "storage-node/main/flags.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "common/config/config.h"
#include "common/env/memory.h"
#include "common/env/net.h"
#include "common/tls/flags.h"
#include "storage-node/columns/builder.h"

namespace borealis::storage_main {
namespace {

constexpr size_t kMembersMax = 9;

config::Spec Named(std::string name, std::string description, std::string unit = "") {
  config::Spec spec;
  spec.name = std::move(name);
  spec.description = std::move(description);
  spec.unit = std::move(unit);
  return spec;
}

[[noreturn]] void Refuse(const std::string& message) {
  std::fprintf(stderr, "borealis-storage: %s\ntry --help\n", message.c_str());
  std::exit(2);
}

// Takes the repeated --peer (or --member) flags out of the command line; the rest goes to the
// registry.
std::vector<std::string> TakePeers(int argc, char** argv, std::vector<char*>* rest) {
  std::vector<std::string> peers;
  for (int i = 0; i < argc; ++i) {
    const std::string arg = argv[i];
    if (i > 0 && (arg.rfind("--peer=", 0) == 0 || arg.rfind("--member=", 0) == 0)) {
      peers.push_back(arg.substr(arg.find('=') + 1));
    } else if (i > 0 && (arg == "--peer" || arg == "--member")) {
      if (i + 1 == argc) Refuse(arg + " needs a value: id=host:port");
      peers.push_back(argv[++i]);
    } else {
      rest->push_back(argv[i]);
    }
  }
  return peers;
}

void AddPeers(const std::vector<std::string>& texts, replica::Options* options) {
  for (const std::string& text : texts) {
    const auto peer = ParsePeer(text);
    if (!peer.ok()) Refuse(peer.status().message());
    if (!options->members.emplace(peer->id, peer->address).second) {
      Refuse("member " + std::to_string(peer->id.value()) + " is given twice");
    }
    if (!peer->zone.empty()) options->zones[peer->id] = peer->zone;
  }
}

void CheckGroup(const replica::Options& options) {
  if (options.join) {
    if (!options.members.empty()) Refuse("--join: who is in the group is learned; give no --peer");
    return;
  }
  if (!options.members.contains(options.id)) {
    Refuse("--peer: member " + std::to_string(options.id.value()) +
           " itself is not among the peers");
  }
  if (options.members.size() > kMembersMax) Refuse("--peer: more than 9 members");
}

std::vector<std::string> SplitList(const std::string& text) {
  std::vector<std::string> parts;
  for (size_t start = 0; start < text.size();) {
    const size_t comma = std::min(text.find(',', start), text.size());
    const size_t first = text.find_first_not_of(" \t", start);
    if (first < comma) {
      parts.push_back(text.substr(first, text.find_last_not_of(" \t", comma - 1) + 1 - first));
    }
    start = comma + 1;
  }
  return parts;
}

// Returns the flag's value if it was given, and else a share of the memory limit, if there is one.
// The shares leave room for the certifier's second copy during a save (docs/design/memory.md).
uint64_t SizeByLimit(const config::Param<int64_t>& flag, uint64_t limit, uint64_t divisor,
                     uint64_t most) {
  if (limit == 0 || flag.parameter().source != "default") return static_cast<uint64_t>(*flag);
  return std::min(limit / divisor, most);
}

// The certificate must be this member's: a wrong one would be refused by every peer.
void UseTls(const tls::Flags& tls_flags, Flags* flags) {
  auto credentials = tls::LoadFromFlags(tls_flags, tls::Purpose::kCluster);
  if (!credentials.ok()) Refuse(credentials.status().message());
  flags->tls.cluster = *credentials;
  flags->tls.reload_interval = *tls_flags.reload;
  if (*credentials == nullptr) return;
  const Status mine = tls::CheckIsFor(*(*credentials)->current(), flags->replica.cluster, "member",
                                      std::to_string(flags->replica.id.value()));
  if (!mine.ok()) Refuse((*credentials)->files().certificate + ": " + mine.message());
}

Status CheckTunedFlags(const tuning::FlagValues& flags) {
  if (flags.at("heartbeat-ticks") < flags.at("election-ticks")) return Status::Ok();
  return InvalidArgument("storage.heartbeat-ticks must be below storage.election-ticks");
}

// The flags for reading the past, for backups, and for recovery from a lost quorum.
class HistoryFlags {
 public:
  explicit HistoryFlags(config::Registry& registry)
      : history_(registry.Time(
            Named("history", "How long old versions are kept for borealis.as_of and backtrack."),
            std::chrono::hours(1), env::Duration(0), std::chrono::hours(7 * 24))),
        archive_log_(registry.Size(
            Named("archive-log-bytes-max", "Up to which size the log keeps what is not archived."),
            int64_t{16} << 30, 0, int64_t{1} << 44)),
        bootstrap_from_(registry.String(
            Named("force-bootstrap-from",
                  "UUID of a cluster that lost its quorum for good. This member of it goes on as "
                  "the only voter of the new cluster --cluster-id; commits it lacks are lost."),
            "")) {}

  void Apply(Flags* flags) const {
    replica::Options& options = flags->replica;
    options.history = *history_;
    options.idle_stamp_interval = std::chrono::seconds(1);
    options.archive_log_bytes_max = static_cast<uint64_t>(*archive_log_);
    if (bootstrap_from_.get().empty()) return;
    const auto source = ClusterId::Parse(*bootstrap_from_);
    if (!source.ok()) Refuse("--force-bootstrap-from: " + source.status().message());
    if (*source == options.cluster || options.members.size() != 1) {
      Refuse("--force-bootstrap-from needs a new --cluster-id and this member as the only --peer");
    }
    flags->force_bootstrap_from = *source;
  }

 private:
  const config::Param<env::Duration> history_;
  const config::Param<int64_t> archive_log_;
  const config::Param<std::string> bootstrap_from_;
};

// The flags for column segments (docs/design/columns.md).
class ColumnFlags {
 public:
  explicit ColumnFlags(config::Registry& registry)
      : cache_(registry.Size(
            Named("column-cache",
                  "Memory for the column segments of Parallel Query; 0: none are kept. Under a "
                  "memory limit the default is an eighth of it."),
            int64_t{1} << 30, 0, int64_t{1} << 44)),
        segment_rows_(
            registry.Int(Named("column-segment-rows", "Size of a column segment.", "rows"),
                         columns::kSegmentRowsMax, 16, columns::kSegmentRowsMax)) {}

  void Apply(uint64_t memory_limit, Flags* flags) const {
    flags->column_cache_bytes = SizeByLimit(cache_, memory_limit, 8, UINT64_MAX);
    flags->column_segment_rows = static_cast<uint32_t>(*segment_rows_);
  }

 private:
  const config::Param<int64_t> cache_;
  const config::Param<int64_t> segment_rows_;
};

}  // namespace

Result<raft::MemberInfo> ParsePeer(const std::string& text) {
  const std::string wanted = "peer \"" + text + "\" is not id=host:port with an id of at least 1";
  const size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0 || equals > 18) return InvalidArgument(wanted);
  const std::string id = text.substr(0, equals);
  if (id.find_first_not_of("0123456789") != std::string::npos) return InvalidArgument(wanted);
  const MemberId member(std::stoull(id));
  const size_t at = std::min(text.find('@'), text.size());
  const std::string address = text.substr(equals + 1, at - equals - 1);
  const auto parsed = env::ParseHostPort(address);
  if (!member || !parsed.ok() || parsed->host.empty() || parsed->port == 0) {
    return InvalidArgument(wanted);
  }
  return raft::MemberInfo{member, address, at < text.size() ? text.substr(at + 1) : ""};
}

Flags ParseFlagsOrExit(int argc, char** argv) {
  using std::chrono::milliseconds;
  std::vector<char*> rest;
  const std::vector<std::string> peer_flags = TakePeers(argc, argv, &rest);

  config::Registry registry(
      "borealis-storage",
      "A member of the replicated log and store. Beside the parameters below:\n"
      "  --peer id=host:port[@zone]   a member that begins the group, this one included;\n"
      "                               repeatable; also --member. Counts at the first start only");
  const auto needed = [](std::string name, std::string description) {
    config::Spec spec = Named(std::move(name), std::move(description));
    spec.required = true;
    return spec;
  };
  auto member =
      registry.Int(needed("member-id", "Id of this member, never reused."), 1, 1, INT64_MAX);
  auto cluster = registry.String(needed("cluster-id", "UUID of the cluster."), "");
  auto zone = registry.String(Named("zone", "Zone this member runs in."), "");
  auto leader_zones = registry.String(
      Named("leader-zones",
            "Zones where the leader should be, the best first: a,b. Equal on all members."),
      "");
  auto data_dir = registry.String(needed("data-dir", "Folder of log and store."), "");
  auto listen = registry.String(Named("listen", "Address of the frames."), ":7100");
  auto admin = registry.String(Named("admin-listen", "Address of gRPC."), ":7101");
  auto http =
      registry.String(Named("http-listen", "Address of /metrics, /healthz and /readyz."), ":7102");
  auto peers =
      registry.String(Named("peers", "All members as id=host:port,id=host:port; as --peer."), "");
  auto join =
      registry.Bool(Named("join",
                          "A new member with a new id: waits until the leader adds it to the group "
                          "(borealis-ctl members). Counts at the first start only."),
                    false);
  auto log_only = registry.Bool(
      Named("log-only",
            "Votes and keeps the log, but drops its rows once three voters "
            "without the flag have them. A member that loses the flag fetches them again."),
      false);
  auto hold_level = registry.Bool(
      Named("hold-level",
            "Keeps an upgrade reversible: the level of an existing cluster rises only by "
            "borealis-ctl raise-level."),
      false);
  auto chaos = registry.Bool(Named("chaos-enabled", "Answers fault hooks. For tests only."), false);
  auto tick = registry.Time(Named("tick", "Unit of Raft's time."), milliseconds(50),
                            milliseconds(5), milliseconds(1000));
  auto election = registry.Int(
      Named("election-ticks", "Elections after n to 2n ticks of silence.", "ticks"), 8, 2, 1000);
  auto heartbeat =
      registry.Int(Named("heartbeat-ticks", "Between heartbeats.", "ticks"), 2, 1, 500);
  auto inflight = registry.Int(
      Named("inflight-appends", "Unacknowledged batches to a peer.", "messages"), 1, 1, 1024);
  auto append_delay = registry.Time(
      Named("append-delay",
            "How long a leader holds entries back from the members that a commit does not need. "
            "0: all get them at once."),
      milliseconds(5), milliseconds(0), milliseconds(100));
  auto window = registry.Int(
      Named("window-keys", "Certifier's window. A new leader's value is in force.", "keys"),
      1 << 20, 1, int64_t{1} << 32);
  auto horizon = registry.Time(
      Named("horizon-interval", "How often the leader looks whether old versions may go."),
      milliseconds(1000), milliseconds(10), milliseconds(60000));
  auto silence = registry.Time(
      Named("promise-silence-max",
            "A writer from which the leader hears nothing for so long is fenced: it may hold old "
            "versions for ever."),
      milliseconds(60000), milliseconds(2000), std::chrono::hours(24));
  auto cache = registry.Size(Named("block-cache", "Cache of the store's blocks."), 128 << 20,
                             1 << 20, int64_t{1} << 40);
  auto buffer = registry.Size(Named("write-buffer", "Memtable of the store, at most."), 32 << 20,
                              1 << 20, int64_t{1} << 33);
  auto memory = registry.Size(Named("memory-limit",
                                    "Memory from which block-cache, write-buffer and window-keys "
                                    "are sized unless they are given; 0: the limit of the cgroup."),
                              0, 0, int64_t{1} << 46);
  auto log_bytes = registry.Size(Named("log-bytes-max", "What the log may take on disk."),
                                 512 << 20, 1 << 20, int64_t{1} << 40);
  auto snapshot_rate = registry.Size(
      Named("snapshot-bytes-per-second", "At which snapshots are served to other members."),
      100 << 20, 64 << 10, int64_t{1} << 40);
  auto scrub_interval = registry.Time(
      Named("scrub-interval",
            "How often all data is read and compared with its checksums. 0: only when asked."),
      std::chrono::hours(7 * 24), milliseconds(0), std::chrono::hours(366 * 24));
  auto scrub_rate = registry.Size(Named("scrub-bytes-per-second", "At which that is done."),
                                  10 << 20, 64 << 10, int64_t{1} << 40);
  auto readers = registry.Int(Named("reader-threads", "Threads that run reads."), 2, 1, 256);
  auto fragments = registry.Int(
      Named("parallel-query-threads", "Low-priority threads for Parallel Query; 0 refuses it."), 2,
      0, 256);
  auto level = registry.Enum(Named("log-level", "Least level that is logged."), "info",
                             {"debug", "info", "warning", "error"});
  const ColumnFlags column_flags(registry);
  const HistoryFlags history(registry);
  const tls::Flags tls_flags = tls::RegisterFlags(registry);
  const auto tls_mode = tls::RegisterModeFlag(registry);
  const auto parameters = tuning::RegisterDirectoryFlag(registry);
  config::ParseCommandLineOrExit(registry, static_cast<int>(rest.size()), rest.data());

  Flags flags;
  flags.parameters = std::make_shared<tuning::Parameters>(
      registry, tuning::Rules{.program = "storage", .check_flags = CheckTunedFlags}, *parameters,
      "member-" + std::to_string(*member));
  flags.tls.mode = tls::ModeOf(tls_mode);
  replica::Options& options = flags.replica;
  options.id = MemberId(static_cast<uint64_t>(*member));
  const auto cluster_id = ClusterId::Parse(*cluster);
  if (!cluster_id.ok()) Refuse("--cluster-id: " + cluster_id.status().message());
  options.cluster = *cluster_id;
  AddPeers(peer_flags, &options);
  AddPeers(SplitList(*peers), &options);
  options.join = *join;
  options.log_only = *log_only;
  options.level_base = wire::kLevelMax;
  options.hold_level = *hold_level;
  options.leader_zones = SplitList(*leader_zones);
  CheckGroup(options);
  if (*heartbeat >= *election) Refuse("--heartbeat-ticks must be below --election-ticks");
  options.data_dir = *data_dir;
  if (options.data_dir.empty()) Refuse("--data-dir must not be empty");
  options.tick = *tick;
  options.election_ticks = static_cast<int>(*election);
  options.heartbeat_ticks = static_cast<int>(*heartbeat);
  options.inflight_appends = static_cast<int>(*inflight);
  options.append_delay = *append_delay;
  if (*memory != 0 && *memory < 512 << 20) Refuse("--memory-limit must be 0 or at least 512MiB");
  const uint64_t limit =
      *memory != 0 ? static_cast<uint64_t>(*memory) : env::CgroupMemoryLimit().value_or(0);
  options.window_keys = SizeByLimit(window, limit, 2048, 1 << 20);
  options.horizon_interval = *horizon;
  options.promise_silence_max = *silence;
  options.block_cache_bytes = SizeByLimit(cache, limit, 16, UINT64_MAX);
  options.write_buffer_bytes = SizeByLimit(buffer, limit, 64, 32 << 20);
  options.log_bytes_max = static_cast<uint64_t>(*log_bytes);
  options.snapshot_bytes_per_second = static_cast<uint64_t>(*snapshot_rate);
  column_flags.Apply(limit, &flags);
  history.Apply(&flags);
  flags.zone = *zone;
  flags.listen = *listen;
  flags.admin_listen = *admin;
  flags.http_listen = *http;
  flags.reader_threads = static_cast<int>(*readers);
  flags.parallel_query_threads = static_cast<int>(*fragments);
  flags.chaos_enabled = *chaos;
  flags.scrub_interval = *scrub_interval;
  flags.scrub_bytes_per_second = static_cast<uint64_t>(*scrub_rate);
  flags.log_level = *level;
  UseTls(tls_flags, &flags);
  return flags;
}

}  // namespace borealis::storage_main
