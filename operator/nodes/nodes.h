// Heartbeats and admin calls to members and writers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/env/clock.h"
#include "common/tls/credentials.h"

namespace borealis::nodes {

enum class Role { kStorage, kWriter };

struct Target {
  Role role = Role::kStorage;
  std::string address;       // "10.0.0.7:7001"
  std::string pod_uid = {};  // so that a new pod at an old one's address is another target
  // Who has to answer there: a member's id, a writer's name. A pod's address may be another's, also
  // another cluster's, before this one's end is known.
  std::string cluster_id = {}, node = {};
  bool tls = false;  // is called with the credentials of its group
  friend bool operator==(const Target&, const Target&) = default;
};

// Who is in the group, as a member's log says (proto/admin.proto, Membership).
struct GroupMember {
  std::string role;  // "voter", "leaving", "learner"
  std::string zone = {};
  bool refused = false;      // an old or empty disk under its id: does not count
  bool silent = false;       // the leader does not hear from it
  uint64_t lag = 0;          // entries that it lacks
  std::string address = {};  // host:port of its frames
};
struct Group {
  bool settled = false;  // committed, and no change of the voters under way
  uint64_t highest_id = 0;
  std::map<uint64_t, GroupMember> members;
};

// Members that a change adds (as learner; 0: none), promotes and removes.
struct MemberChange {
  uint64_t add = 0;
  std::string address, zone;  // of the one that is added
  std::vector<uint64_t> promote, remove;
};

// How far a member is with reading and checking all its data (proto/admin.proto, ScrubState).
struct ScrubState {
  uint64_t pass = 0, finished_pass = 0, repaired_pass = 0;
  uint64_t read_bytes = 0, left_bytes = 0;
  std::string log_damage;  // where; the member is to be replaced
};

// The parameters and certificates that a node runs with (proto/admin.proto, NodeSettings).
struct Settings {
  std::string parameters_revision;
  std::vector<std::string> restart_required;
  std::string certificates_digest;
  friend bool operator==(const Settings&, const Settings&) = default;
};

// Describes the load of a writer (proto/admin.proto, WriterLoad).
struct Load {
  uint32_t cpu_millicores = 0, sessions_max = 0;
  uint64_t commit_p99_us = 0;
  uint64_t statements = 0, statement_us = 0, errors = 0;  // since the process started
};

// Holds values of a node's metrics (proto/admin.proto, Vitals).
struct Vitals {
  double cpu_seconds = 0, memory_bytes = 0, memory_limit_bytes = 0, certificate_expiry = 0;
  double commits = 0, conflicts = 0, client_statements = 0, slot_retention = 0;
};

struct ParameterSet {
  std::string revision;
  std::map<std::string, std::string> values;
};

// The last answer of a node, and how old it is.
struct Beat {
  std::string cluster_id, node;  // as in Target: who it is from
  bool answered = false;         // ever, at this address
  env::Duration silence{};       // since the last answer, or since the target became known
  bool ready = false;
  bool draining = false;
  std::string member_role;  // "leader", "follower", ...
  uint64_t member_id = 0, term = 0, leader_id = 0, durable_index = 0, applied_version = 0;
  uint32_t sessions = 0;
  // A member's. What has to be free on its volume for the copy of the data that it needs, and is
  // not; 0: nothing of that kind.
  uint64_t room_wanted = 0;
  // A member's. What it has in its log and not yet in its store: committed entries that are not
  // certified, and versions that are not applied.
  uint64_t backlog = 0;
  Group group;  // a member's
  ScrubState scrub;
  uint64_t durable_term = 0;                     // of the entry at durable_index
  uint32_t level = 0, level_max = 0;             // in force, and known to the member's program
  uint64_t disk_bytes = 0, disk_free_bytes = 0;  // a member's
  Settings settings;
  Load load;  // a writer's
  Vitals vitals;
  bool log_only = false;  // a member that has no rows at present
};

// Whether a learner can take a voter's work. The leader looks at its log alone; but commits wait
// for voters and writers read from them, which must not be while they work through all they have
// copied.
inline bool MayVote(const Beat& learner) {
  constexpr uint64_t kBacklogMax = 4096;
  return learner.ready && learner.backlog <= kBacklogMax;
}

// A fault inside a node (proto/fault.proto, whose numbers the types have).
struct Fault {
  enum class Type { kCutLink = 1, kSlowLink, kSlowDisk, kFailDisk, kFullDisk, kPowerLoss };
  Type type = Type::kCutLink;
  uint32_t duration_ms = 0;
  uint32_t delay_ms = 0;
  std::vector<std::string> peers = {};  // IP addresses
  std::string cluster_id = {};
};

// Thread-safe.
class Nodes {
 public:
  virtual ~Nodes() = default;
  // Replaces the targets of `group` (a cluster's key), by pod name; empty forgets it.
  virtual void SetTargets(const std::string& group, std::map<std::string, Target> targets) = 0;
  virtual Beat Get(const std::string& group, const std::string& name) const = 0;
  // These block the caller, for kCallTimeout at most (Crash twice that). Drain returns the sessions
  // that are left.
  virtual Result<uint32_t> Drain(const std::string& address, uint32_t drain_ms) = 0;
  virtual Status Pause(Role role, const std::string& address, uint32_t duration_ms) = 0;
  // Asks the leader at `address` to hand over to the member, 0: to the closest. kNotLeader when it
  // does not lead (any more). Raft gives up by itself after an election timeout: look, ask again.
  virtual Status TransferLeadership(const std::string& address, uint64_t member_id) = 0;
  // Asks the leader at `address` to begin the change. kUnavailable: not now, the message says why.
  virtual Status ChangeMembers(const std::string& address, const MemberChange& change) = 0;
  // Has the member at `address` read and check all its data from now on: the pass that does.
  virtual Result<uint64_t> Scrub(const std::string& address) = 0;
  // Ends the process as by SIGKILL. kOk: it had answered, and its connection has ended.
  virtual Status Crash(Role role, const std::string& address) = 0;
  // Asks the leader at `address` to raise the level, for good. kUnavailable: not now.
  virtual Status RaiseLevel(const std::string& /*address*/, uint32_t /*level*/) {
    return Unsupported("these nodes have no levels");
  }
  virtual Status Inject(const std::string& /*address*/, const Fault&) {
    return Unsupported("these nodes take no faults");
  }
  // Sets the certificate with which the group's targets are called, if they have `tls`.
  virtual void SetCredentials(const std::string& /*group*/,
                              std::shared_ptr<const tls::Credentials> /*credentials*/) {}
  // Checks a parameter set at the node, and applies it unless `dry_run`. Returns the parameters
  // that need a restart there; kInvalidArgument names a wrong one.
  virtual Result<std::vector<std::string>> Configure(const std::string& /*address*/,
                                                     const ParameterSet& /*set*/,
                                                     bool /*dry_run*/) {
    return Unsupported("these nodes take no parameters");
  }
  // Returns a replicator's report, as JSON.
  virtual Result<std::string> AskReplicator(const std::string& /*address*/, std::string /*token*/) {
    return Unsupported("these nodes have no replicators");
  }
  // Calls a method of BackupAdmin, whose messages are JSON, at a backup pod. It uses the
  // credentials of `tls_group`, or no TLS if that is empty.
  virtual Result<std::string> CallBackup(const std::string& /*tls_group*/,
                                         const std::string& /*address*/,
                                         const std::string& /*method*/, std::string /*request*/) {
    return Unsupported("these nodes take no backups");
  }
};

constexpr env::Duration kBeatEvery{500'000};
constexpr env::Duration kBeatTimeout{700'000};
constexpr env::Duration kTickEvery{100'000};
constexpr env::Duration kCallTimeout{2'000'000};
constexpr env::Duration kSuspectAfter{1'500'000};                           // leaves the endpoints
static_assert(kBeatEvery + kBeatTimeout + 2 * kTickEvery < kSuspectAfter);  // one lost answer

// gRPC, a call to each target every kBeatEvery. `on_change` (one of gRPC's threads or its own) is
// called with the group when a node's readiness, leadership or liveness turns. `credentials` are
// used for nodes without Target::tls; null means no TLS for them.
std::unique_ptr<Nodes> MakeNodes(std::function<void(const std::string& group)> on_change,
                                 std::shared_ptr<const tls::Credentials> credentials = nullptr);

}  // namespace borealis::nodes
