#include "writer-node/main/flags.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <set>

#include "common/env/cpu_limit.h"
#include "common/env/net.h"
#include "common/tls/flags.h"
#include "writer-node/session/server_defaults.h"

namespace borealis::writer_main {
namespace {

constexpr size_t kPasswordBytesMax = 1024;
constexpr size_t kRulesBytesMax = 1 << 20;
constexpr int64_t kLoopsMax = 64;
constexpr const char* kDefaultTempDirectory = "/tmp";

config::Spec Named(std::string name, std::string description) {
  config::Spec spec;
  spec.name = std::move(name);
  spec.description = std::move(description);
  return spec;
}

config::Spec Needed(std::string name, std::string description) {
  config::Spec spec = Named(std::move(name), std::move(description));
  spec.required = true;
  return spec;
}

[[noreturn]] void Refuse(const std::string& message) {
  std::fprintf(stderr, "borealis-writer: %s\ntry --help\n", message.c_str());
  std::exit(2);
}

// Takes the repeated --member flags out of the command line; the rest goes to the registry.
std::vector<std::string> TakeMembers(int argc, char** argv, std::vector<char*>* rest) {
  std::vector<std::string> members;
  for (int i = 0; i < argc; ++i) {
    const std::string arg = argv[i];
    if (i > 0 && arg.starts_with("--member=")) {
      members.push_back(arg.substr(9));
    } else if (i > 0 && arg == "--member") {
      if (i + 1 == argc) Refuse("--member needs a value: id=host:port@zone");
      members.push_back(argv[++i]);
    } else {
      rest->push_back(argv[i]);
    }
  }
  return members;
}

void AddMembers(const std::vector<std::string>& texts, storage_client::StorageClientOptions* out) {
  for (const std::string& text : texts) {
    Result<storage_client::MemberAddress> member = ParseMember(text);
    if (!member.ok()) Refuse(member.status().message());
    for (const auto& other : out->members) {
      if (other.id == member->id)
        Refuse("member " + std::to_string(member->id.value()) + " is given twice");
    }
    out->members.push_back(*std::move(member));
  }
}

std::vector<std::string> SplitList(const std::string& text) {
  std::vector<std::string> parts;
  for (size_t start = 0; start < text.size();) {
    const size_t comma = std::min(text.find(',', start), text.size());
    if (comma > start) parts.push_back(text.substr(start, comma - start));
    start = comma + 1;
  }
  return parts;
}

// The certificate must be this writer's: a wrong one would be refused by every member.
void UseTls(const tls::Flags& tls_flags, Flags* flags) {
  auto credentials = tls::LoadFromFlags(tls_flags, tls::Purpose::kCluster);
  if (!credentials.ok()) Refuse(credentials.status().message());
  flags->tls.cluster = *credentials;
  flags->tls.reload_interval = *tls_flags.reload;
  if (*credentials == nullptr) return;
  const Status mine = tls::CheckIsFor(*(*credentials)->current(), flags->storage.cluster, "writer",
                                      flags->storage.writer_name);
  if (!mine.ok()) Refuse((*credentials)->files().certificate + ": " + mine.message());
}

void UseClientTls(const tls::Flags& tls_flags, bool required, Flags* flags) {
  auto credentials = tls::LoadFromFlags(tls_flags, tls::Purpose::kClients);
  if (!credentials.ok()) Refuse(credentials.status().message());
  if (required && *credentials == nullptr) {
    Refuse("--client-tls=require needs a certificate: --client-tls-dir");
  }
  flags->tls.clients = *credentials;
  flags->tls.reload_interval = *tls_flags.reload;
  flags->client_tls_required = required;
}

// Release 0.1 ran without the default one, so its absence only means that nothing spills.
std::string CheckedTempDirectory(const std::string& path) {
  const Result<uint64_t> free_bytes = env::PosixFileSystem().FreeBytes(path);
  if (free_bytes.ok()) return path;
  if (path != kDefaultTempDirectory) Refuse("--temp-dir: " + free_bytes.status().message());
  return "";
}

config::Param<int64_t> RegisterLoopsFlag(config::Registry& registry) {
  return registry.Int(
      Named(
          "loops",
          "Threads that run sessions; 0: as many as the cgroup's CPU limit has cores, or else 1."),
      0, 0, kLoopsMax);
}

// Without a limit, nothing says that the machine's cores are this writer's.
size_t LoopCount(int64_t given) {
  if (given > 0) return static_cast<size_t>(given);
  const auto most = std::min(static_cast<int64_t>(env::SchedulableCpus()), kLoopsMax);
  return static_cast<size_t>(
      std::clamp<int64_t>(std::llround(env::CgroupCpuLimit().value_or(1)), 1, most));
}

struct PoolFlags {
  config::Param<int64_t> size;
  config::Param<std::string> test_mode;

  void Use(Flags* flags) const {
    flags->buffer_pool_size = *size;
    flags->verify_buffer_pool = *test_mode != "off";
    flags->plant_buffer_pool_bug = *test_mode == "verify-planted-bug";
  }
};

PoolFlags RegisterPoolFlags(config::Registry& registry) {
  return {
      registry.Size(Named("buffer-pool-size",
                          "Memory for cached rows, at most 5/8 of the memory budget; -1: 3/8 of "
                          "it; 0: no buffer pool."),
                    -1, -1, int64_t{1} << 46),
      registry.Enum(Named("buffer-pool-test-mode",
                          "Repeats every read on a member, and fails it if the answers differ; "
                          "the planted bug makes them differ. For tests only."),
                    "off", {"off", "verify", "verify-planted-bug"})};
}

struct SlotFlags {
  config::Param<int64_t> count, keep_size;
};

SlotFlags RegisterSlotFlags(config::Registry& registry) {
  const replication::SlotOptions defaults;
  return {registry.Int(Named("max-replication-slots", "Replication slots of the whole cluster."),
                       static_cast<int64_t>(defaults.slots_max), 0, 1000),
          registry.Size(Named("max-slot-wal-keep-size",
                              "A replication slot that falls further behind than this is lost."),
                        static_cast<int64_t>(defaults.keep_bytes_max), 1 << 20, int64_t{1} << 40)};
}

struct RuleFlags {
  config::Param<std::string> text, file;
};

RuleFlags RegisterRuleFlags(config::Registry& registry) {
  return {
      registry.String(
          Named("connection-rules",
                "Lines of a pg_hba.conf; empty: every role may log in with its password."),
          "", kRulesBytesMax),
      registry.String(Named("connection-rules-file", "File with them, read at the start."), "")};
}

// Requires that the flags for TLS have been read.
void UseConnectionRules(const RuleFlags& given, Flags* flags) {
  const std::string file = *given.file;
  Result<std::string> text = *given.text;
  if (file.empty() && text->empty()) return;
  if (!file.empty()) {
    if (!text->empty()) Refuse("give --connection-rules or --connection-rules-file, not both");
    text = env::PosixFileSystem().ReadFile(file, kRulesBytesMax);
    if (!text.ok()) Refuse("--connection-rules-file: " + text.status().message());
  }
  const std::string source = (file.empty() ? "--connection-rules" : file) + ": ";
  Result<connection_rules::Rules> rules = connection_rules::ParseRules(*text);
  if (!rules.ok()) Refuse(source + rules.status().message());
  const connection_rules::Rule* rule = connection_rules::FindCertificateRule(*rules);
  if (rule != nullptr &&
      (flags->tls.clients == nullptr || flags->tls.clients->files().ca.empty())) {
    Refuse(source + "line " + std::to_string(rule->line) +
           ": checking a client's certificate needs --client-tls-ca");
  }
  flags->connection_rules = *std::move(rules);
}

struct InitialFlags {
  config::Param<std::string> database, owner, password_file;
};

InitialFlags RegisterInitialFlags(config::Registry& registry) {
  return {
      registry.String(Named("initial-database", "Database to create with a new cluster."), "", 63),
      registry.String(Named("initial-owner", "Login role to create as the owner of that database."),
                      "", 63),
      registry.String(
          Named("initial-owner-password-file", "File with the first password of that role."), "")};
}

void UseInitialDatabase(const std::string& database, const std::string& owner,
                        const std::string& password_file, Flags* flags) {
  if (database.empty() && !owner.empty()) Refuse("--initial-owner needs --initial-database");
  if (owner.empty() && !password_file.empty())
    Refuse("--initial-owner-password-file needs --initial-owner");
  if (database == "postgres" || database == "template0" || database == "template1") {
    Refuse("--initial-database: every cluster already has a database " + database);
  }
  if (owner == flags->superuser || owner == "public" || owner == "none" ||
      owner.starts_with("pg_")) {
    Refuse("--initial-owner: the role name " + owner + " is taken or reserved");
  }
  flags->initial_database = database;
  flags->initial_owner = owner;
  if (password_file.empty()) return;
  Result<std::string> read = ReadPassword(password_file);
  if (!read.ok()) Refuse("--initial-owner-password-file: " + read.status().message());
  flags->initial_owner_password = *std::move(read);
}

}  // namespace

Result<std::string> ReadPassword(const std::string& path) {
  ASSIGN_OR_RETURN(std::string password, env::PosixFileSystem().ReadFile(path, kPasswordBytesMax));
  while (!password.empty() && (password.back() == '\n' || password.back() == '\r'))
    password.pop_back();
  if (password.empty()) return InvalidArgument(path + " is empty");
  return password;
}

Result<storage_client::MemberAddress> ParseMember(const std::string& text) {
  const Status wrong =
      InvalidArgument("member \"" + text + "\" is not id=host:port or id=host:port@zone");
  const size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0 || equals > 18) return wrong;
  const std::string id = text.substr(0, equals);
  if (id.find_first_not_of("0123456789") != std::string::npos) return wrong;
  storage_client::MemberAddress member;
  member.id = MemberId(std::stoull(id));
  const size_t at = text.find('@', equals);
  member.address = text.substr(equals + 1, at == std::string::npos ? at : at - equals - 1);
  if (at != std::string::npos) member.zone = text.substr(at + 1);
  const Result<env::HostPort> parsed = env::ParseHostPort(member.address);
  if (!member.id || !parsed.ok() || parsed->host.empty() || parsed->port == 0) return wrong;
  return member;
}

Flags ParseFlagsOrExit(int argc, char** argv) {
  using std::chrono::milliseconds;
  std::vector<char*> rest;
  const std::vector<std::string> member_flags = TakeMembers(argc, argv, &rest);
  config::Registry registry(
      "borealis-writer",
      "A writer: speaks PostgreSQL's protocol. Beside the parameters below:\n"
      "  --member id=host:port@zone   a storage member; repeatable; the zone may be left out");
  auto name = registry.String(Needed("name", "Name of this writer, e.g. shop-w-1."), "", 63);
  auto cluster = registry.String(Needed("cluster-id", "UUID of the cluster."), "");
  auto rank = registry.Int(
      Named("rank",
            "Of several processes with this name the one of the highest rank has it; the others "
            "wait until it is gone."),
      0, 0, INT64_MAX);
  auto zone = registry.String(Named("zone", "Zone this writer runs in."), "");
  auto members = registry.String(Named("members", "All members in one list; as --member."), "");
  auto listen = registry.String(Named("listen", "Address for clients."), "127.0.0.1:5432");
  auto admin = registry.String(Named("admin-listen", "Address of gRPC."), "127.0.0.1:7201");
  auto http = registry.String(Named("http-listen", "Address of /metrics, /healthz and /readyz."),
                              "127.0.0.1:7202");
  auto superuser =
      registry.String(Named("superuser", "Name of the superuser's role."), "postgres", 63);
  auto password =
      registry.String(Named("superuser-password-file",
                            "File with the superuser's password; made so at each start, and when "
                            "the file changes."),
                      "");
  const InitialFlags initial = RegisterInitialFlags(registry);
  const SlotFlags slots = RegisterSlotFlags(registry);
  auto temp = registry.String(
      Named("temp-dir", "Directory for rows that exceed work_mem, and for large transactions."),
      kDefaultTempDirectory);
  auto memory = registry.Size(
      Named("memory-limit",
            "Memory budget; 0: the limit of the cgroup, or else half of the machine's memory."),
      0, 0, int64_t{1} << 46);
  const PoolFlags pool = RegisterPoolFlags(registry);
  const auto loops = RegisterLoopsFlag(registry);
  auto connections = registry.Int(Named("max-connections", "Sessions at once."), 1000, 1, 100000);
  auto snapshot_age = registry.Time(
      Named("snapshot-age-max",
            "Reads at a snapshot that is held for longer fail with 72000, so that old versions of "
            "rows can go; 0: never."),
      std::chrono::hours(1), milliseconds(0), std::chrono::hours(24 * 365));
  auto snapshot_versions =
      registry.Int(Named("snapshot-versions-max",
                         "The same for one that so many commits have come after; 0: never."),
                   100'000'000, 0, INT64_MAX);
  const auto read_leases = registry.Bool(
      Named("read-leases",
            "Serves strong reads under a lease instead of asking the leader. Their freshness then "
            "rests on clock rates, and a writer that dies holds up commits for 250 ms."),
      false);
  auto drain = registry.Time(Named("drain-timeout", "Time for running transactions at SIGTERM."),
                             milliseconds(10000), milliseconds(0), std::chrono::hours(24));
  auto chaos = registry.Bool(Named("chaos-enabled", "Answers fault hooks. For tests only."), false);
  auto level = registry.Enum(Named("log-level", "Least level that is logged."), "info",
                             {"debug", "info", "warning", "error"});
  const tls::Flags tls_flags = tls::RegisterFlags(registry);
  const tls::Flags client_tls_flags = tls::RegisterClientFlags(registry, tls_flags);
  auto client_tls = registry.Enum(
      Named("client-tls",
            "Whether SQL clients may come without TLS, where there is a certificate."),
      "allow", {"allow", "require"});
  const RuleFlags rules = RegisterRuleFlags(registry);
  const auto tls_mode = tls::RegisterModeFlag(registry);
  const auto read_only =
      registry.Bool(Named("read-only", "Makes all sessions read-only, as on a standby."), false);
  const auto read_only_listen = registry.String(
      Named("read-only-listen", "Second address for clients, whose sessions are read-only."), "");
  const auto proxy_listen =
      registry.String(Named("proxy-listen", "Address for borealis-proxy; empty: none."), "");
  const auto parameters = tuning::RegisterDirectoryFlag(registry);
  config::ParseCommandLineOrExit(registry, static_cast<int>(rest.size()), rest.data());

  Flags flags;
  flags.parameters = std::make_shared<tuning::Parameters>(
      registry, tuning::Rules{.program = "writer", .check_settings = session::CheckServerDefaults},
      *parameters, *name);
  flags.tls.mode = tls::ModeOf(tls_mode);
  flags.read_only = *read_only;
  flags.read_only_listen = *read_only_listen;
  flags.proxy_listen = *proxy_listen;
  flags.storage.writer_name = *name;
  if (flags.storage.writer_name.empty()) Refuse("--name must not be empty");
  Result<ClusterId> id = ClusterId::Parse(*cluster);
  if (!id.ok()) Refuse("--cluster-id: " + id.status().message());
  flags.storage.cluster = *id;
  flags.slots = {*id, static_cast<uint64_t>(*slots.keep_size), static_cast<size_t>(*slots.count)};
  flags.storage.rank = static_cast<uint64_t>(*rank);
  flags.storage.zone = *zone;
  flags.storage.read_leases = *read_leases;
  AddMembers(member_flags, &flags.storage);
  AddMembers(SplitList(*members), &flags.storage);
  if (flags.storage.members.empty()) Refuse("--member: at least one member is needed");
  flags.listen = *listen;
  flags.admin_listen = *admin;
  flags.http_listen = *http;
  flags.superuser = *superuser;
  if (flags.superuser.empty()) Refuse("--superuser must not be empty");
  flags.superuser_password_file = *password;
  if (!flags.superuser_password_file.empty()) {
    Result<std::string> read = ReadPassword(flags.superuser_password_file);
    if (!read.ok()) Refuse("--superuser-password-file: " + read.status().message());
    flags.superuser_password = *std::move(read);
  }
  UseInitialDatabase(*initial.database, *initial.owner, *initial.password_file, &flags);
  flags.temp_directory = CheckedTempDirectory(*temp);
  flags.memory_limit = static_cast<uint64_t>(*memory);
  if (*memory != 0 && *memory < 64 << 20) Refuse("--memory-limit must be 0 or at least 64MiB");
  pool.Use(&flags);
  flags.loops = LoopCount(*loops);
  flags.connections_max = static_cast<size_t>(*connections);
  flags.snapshots.age_max = std::chrono::duration_cast<milliseconds>(*snapshot_age);
  flags.snapshots.versions_max = static_cast<uint64_t>(*snapshot_versions);
  flags.drain_timeout = *drain;
  flags.chaos_enabled = *chaos;
  flags.log_level = *level;
  UseTls(tls_flags, &flags);
  UseClientTls(client_tls_flags, *client_tls == "require", &flags);
  UseConnectionRules(rules, &flags);
  return flags;
}

}  // namespace borealis::writer_main
