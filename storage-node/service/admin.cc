#include "storage-node/service/admin.h"

#include <algorithm>
#include <filesystem>
#include <future>

#include "common/env/net.h"
#include "common/env/process.h"
#include "common/env/thread.h"
#include "proto/admin.pb.h"
#include "storage-node/raft/quorum.h"

namespace borealis::service {
namespace {

constexpr char kPrefix[] = "/borealis.v1.StorageAdmin/";
constexpr env::Duration kSilentAfter = std::chrono::seconds(3);
constexpr env::Duration kRaiseLevelWait = std::chrono::seconds(2);

std::string Hex(uint64_t value) {
  Bytes bytes;
  PutU64BE(&bytes, value);
  return ToHex(bytes);
}

bool Contains(const std::vector<MemberId>& members, MemberId member) {
  return std::find(members.begin(), members.end(), member) != members.end();
}

std::string RoleOf(const raft::RaftStatus& raft) {
  const raft::Config& config = raft.config.config;
  if (config.voters.empty()) return "joining";
  if (!Contains(raft::AllMembers(config), raft.id)) return "removed";
  if (Contains(config.learners, raft.id)) return "learner";
  return std::string(replica::RoleText(raft.role));
}

uint64_t LagOf(const raft::RaftStatus& raft, MemberId member) {
  if (raft.role != raft::Role::kLeader) return 0;
  LogIndex has = member == raft.id ? raft.durable : LogIndex();
  for (const raft::PeerStatus& peer : raft.peers) {
    if (peer.id == member) has = peer.match;
  }
  return raft.commit > has ? raft.commit.value() - has.value() : 0;
}

void DescribeGroup(const replica::ReplicaStatus& status, v1::Membership* out) {
  const raft::RaftStatus& raft = status.raft;
  const raft::Config& config = raft.config.config;
  out->set_config_index(raft.config.index.value());
  out->set_committed(raft.config_committed);
  out->set_joint(!config.outgoing.empty());
  out->set_highest_member_id(raft::HighestId(config).value());
  for (const MemberId id : raft::AllMembers(config)) {
    v1::GroupMember* member = out->add_members();
    member->set_member_id(id.value());
    member->set_role(Contains(config.voters, id)     ? "voter"
                     : Contains(config.learners, id) ? "learner"
                                                     : "leaving");
    member->set_lag_entries(LagOf(raft, id));
    member->set_refused(Contains(raft.refused_peers, id));
    const auto contact = status.since_contact.find(id);
    member->set_silent(raft.role == raft::Role::kLeader && id != raft.id &&
                       (contact == status.since_contact.end() || contact->second > kSilentAfter));
    for (const raft::MemberInfo& info : config.info) {
      if (info.id != id) continue;
      member->set_address(info.address);
      member->set_zone(info.zone);
    }
  }
}

v1::StorageStatusResponse Describe(const replica::Replica& replica, const AdminOptions& options) {
  const replica::ReplicaStatus status = replica.status();
  v1::StorageStatusResponse out;
  out.set_cluster_id(options.cluster.ToString());
  out.set_member_id(options.id.value());
  out.set_zone(options.zone);
  out.set_role(RoleOf(status.raft));
  DescribeGroup(status, out.mutable_membership());
  out.set_term(status.raft.term.value());
  out.set_leader_id(status.raft.leader.value());
  out.set_durable_index(status.raft.durable.value());
  if (const auto term = replica.log().TermOf(status.raft.durable); term.ok()) {
    out.set_durable_term(term->value());
  }
  out.set_commit_index(status.raft.commit.value());
  out.set_certified_version(status.certified.value());
  out.set_applied_version(status.applied.value());
  out.set_serving(status.serving);
  out.set_room_wanted_bytes(status.room_wanted);
  out.set_log_only(!replica.has_rows());
  out.set_level(status.level);
  out.set_level_max(apply::kLevelMax);
  out.set_software_version(options.software_version);
  out.set_boot_number(status.boot_number);
  out.set_verdict_hash(Hex(status.verdict_hash));
  out.set_verdict_hash_index(status.certified_index.value());
  for (const raft::PeerStatus& peer : status.raft.peers) {
    v1::PeerProgress* progress = out.add_peers();
    progress->set_member_id(peer.id.value());
    progress->set_match_index(peer.match.value());
    const auto contact = status.since_contact.find(peer.id);
    if (contact != status.since_contact.end()) {
      progress->set_last_contact_ms(static_cast<uint64_t>(contact->second.count() / 1000));
    }
  }
  return out;
}

void DescribeScrub(const replica::Scrubber& scrubber, v1::ScrubState* out) {
  const replica::ScrubStatus status = scrubber.status();
  out->set_pass(status.progress.pass);
  out->set_finished_pass(status.progress.finished_pass);
  out->set_repaired_pass(status.progress.repaired_pass);
  out->set_read_bytes(status.progress.bytes);
  out->set_left_bytes(status.bytes_left);
  out->set_finished_unix_ms(
      static_cast<uint64_t>(status.progress.finished.time_since_epoch().count() / 1000));
  out->set_log_damage(status.log_damage);
}

void DescribeDisk(const std::string& data_dir, v1::StorageStatusResponse* out) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(data_dir, error);
  if (error) return;
  out->set_disk_bytes(space.capacity);
  out->set_disk_free_bytes(space.available);
}

Result<v1::RaiseLevelResponse> RaiseLevel(env::Loop& loop, replica::Replica& replica,
                                          const v1::RaiseLevelRequest& request) {
  const uint32_t level = request.level() == 0 ? apply::kLevelMax : request.level();
  // Shared with the callback, which may outlive this call.
  const auto raised = std::make_shared<std::promise<Status>>();
  std::future<Status> outcome = raised->get_future();
  env::RunOnLoop(loop, [&] {
    replica.RaiseLevel(level, [raised](const Status& status) { raised->set_value(status); });
  });
  if (outcome.wait_for(kRaiseLevelWait) != std::future_status::ready) {
    return Unavailable("the level entry is not committed yet: ask again");
  }
  RETURN_IF_ERROR(outcome.get());
  v1::RaiseLevelResponse response;
  env::RunOnLoop(loop, [&] { response.set_level(replica.level()); });
  return response;
}

}  // namespace

void RegisterAdmin(rpc::AdminServer& server, env::Loop& loop, replica::Replica& replica,
                   AdminOptions options) {
  server.Handle<v1::StorageStatusRequest, v1::StorageStatusResponse>(
      std::string(kPrefix) + "Status",
      [&loop, &replica, options](const v1::StorageStatusRequest&) {
        v1::StorageStatusResponse response;
        env::RunOnLoop(loop, [&] { response = Describe(replica, options); });
        if (options.scrubber != nullptr) DescribeScrub(*options.scrubber, response.mutable_scrub());
        DescribeDisk(options.data_dir, &response);
        if (options.describe_settings) options.describe_settings(response.mutable_settings());
        if (options.describe_vitals) options.describe_vitals(response.mutable_vitals());
        return Result<v1::StorageStatusResponse>(std::move(response));
      },
      rpc::Access::kReads);
  server.Handle<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>(
      std::string(kPrefix) + "TransferLeadership",
      [&loop, &replica](
          const v1::TransferLeadershipRequest& request) -> Result<v1::TransferLeadershipResponse> {
        Status status;
        env::RunOnLoop(loop, [&] {
          status = replica.TransferLeadership(MemberId(request.target_member_id()));
        });
        if (!status.ok()) return status;
        return v1::TransferLeadershipResponse();
      });
  server.Handle<v1::ChangeMembersRequest, v1::ChangeMembersResponse>(
      std::string(kPrefix) + "ChangeMembers",
      [&loop,
       &replica](const v1::ChangeMembersRequest& request) -> Result<v1::ChangeMembersResponse> {
        raft::ConfigChange change;
        for (const v1::NewMember& member : request.add_learners()) {
          if (!env::ParseHostPort(member.address()).ok()) {
            return InvalidArgument("the address of a new member must be host:port");
          }
          change.add_learners.push_back(
              {MemberId(member.member_id()), member.address(), member.zone()});
        }
        for (const uint64_t id : request.promote()) change.promote.push_back(MemberId(id));
        for (const uint64_t id : request.remove()) change.remove.push_back(MemberId(id));
        Result<LogIndex> index = LogIndex();
        env::RunOnLoop(loop, [&] { index = replica.ChangeMembers(change); });
        if (!index.ok()) return index.status();
        v1::ChangeMembersResponse response;
        response.set_config_index(index->value());
        return response;
      });
  server.Handle<v1::RaiseLevelRequest, v1::RaiseLevelResponse>(
      std::string(kPrefix) + "RaiseLevel", [&loop, &replica](const v1::RaiseLevelRequest& request) {
        return RaiseLevel(loop, replica, request);
      });
  server.Handle<v1::ScrubRequest, v1::ScrubResponse>(
      std::string(kPrefix) + "Scrub",
      [options](const v1::ScrubRequest&) -> Result<v1::ScrubResponse> {
        if (options.scrubber == nullptr) return Unsupported("this member does not scrub");
        v1::ScrubResponse response;
        response.set_pass(options.scrubber->Request());
        return response;
      });
  server.Handle<v1::PauseRequest, v1::PauseResponse>(
      std::string(kPrefix) + "Pause",
      [&server, &loop, options](const v1::PauseRequest& request) -> Result<v1::PauseResponse> {
        if (!options.chaos_enabled) return Unsupported("pause needs --chaos-enabled");
        if (request.duration_ms() < 1 || request.duration_ms() > 600'000) {
          return InvalidArgument("duration_ms must be from 1 to 600000");
        }
        const env::Duration duration = std::chrono::milliseconds(request.duration_ms());
        server.PauseFor(duration);
        loop.Post([duration] { env::BlockThreadFor(duration); });
        return v1::PauseResponse();
      });
  server.Handle<v1::SlowDiskRequest, v1::SlowDiskResponse>(
      std::string(kPrefix) + "SlowDisk",
      [options](const v1::SlowDiskRequest& request) -> Result<v1::SlowDiskResponse> {
        if (!options.slow_disk) return Unsupported("a slow disk needs --chaos-enabled");
        if (request.sync_delay_ms() > 60'000 || request.duration_ms() < 1 ||
            request.duration_ms() > 600'000) {
          return InvalidArgument("sync_delay_ms must be up to 60000, duration_ms from 1 to 600000");
        }
        options.slow_disk(std::chrono::milliseconds(request.sync_delay_ms()),
                          std::chrono::milliseconds(request.duration_ms()));
        return v1::SlowDiskResponse();
      });
  server.Handle<v1::CrashRequest, v1::CrashResponse>(
      std::string(kPrefix) + "Crash",
      [options](const v1::CrashRequest&) -> Result<v1::CrashResponse> {
        if (!options.chaos_enabled) return Unsupported("crash needs --chaos-enabled");
        env::CrashProcess();
      });
}

void RegisterMemberMetrics(obs::Registry& metrics, const replica::Replica& replica,
                           const std::string& data_dir) {
  const auto disk = [data_dir] {
    v1::StorageStatusResponse status;
    DescribeDisk(data_dir, &status);
    return status;
  };
  metrics.AddCallback("borealis_storage_disk_bytes", "Size of the data folder's file system.", {},
                      [disk] { return static_cast<double>(disk().disk_bytes()); });
  metrics.AddCallback("borealis_storage_disk_free_bytes", "Free space on that file system.", {},
                      [disk] { return static_cast<double>(disk().disk_free_bytes()); });
  metrics.AddCallback(
      "borealis_storage_voting", "1 while this member votes and serves.", {}, [&replica] {
        const replica::ReplicaStatus status = replica.status();
        const bool votes = Contains(status.raft.config.config.voters, status.raft.id);
        return votes && status.serving ? 1.0 : 0.0;
      });
}

void RegisterHealth(obs::HttpServer& server, const obs::Registry& metrics,
                    const replica::Replica& replica) {
  obs::ServeMetrics(server, metrics);
  obs::ServeHealth(server, "/healthz", [] { return Status::Ok(); });
  obs::ServeHealth(server, "/readyz", [&replica] {
    return replica.status().serving
               ? Status::Ok()
               : Unavailable("not in contact with a leader, or not in the group");
  });
}

}  // namespace borealis::service
