#include "operator/nodes/nodes.h"

#include <condition_variable>
#include <mutex>

#include "common/env/thread.h"
#include "common/rpc/admin_client.h"
#include "operator/nodes/credentials.h"
#include "operator/nodes/heartbeats.h"
#include "operator/nodes/poller.h"
#include "proto/admin.pb.h"
#include "proto/fault.pb.h"

namespace borealis::nodes {
namespace {

std::string Method(Role role, const char* name) {
  const std::string service = role == Role::kStorage ? "StorageAdmin" : "WriterAdmin";
  return "/borealis.v1." + service + "/" + name;
}

Group GroupOf(const v1::StorageStatusResponse& status) {
  Group group;
  group.settled = status.membership().committed() && !status.membership().joint();
  group.highest_id = status.membership().highest_member_id();
  for (const v1::GroupMember& m : status.membership().members()) {
    group.members[m.member_id()] = {m.role(),   m.zone(),        m.refused(),
                                    m.silent(), m.lag_entries(), m.address()};
  }
  return group;
}

ScrubState ScrubOf(const v1::ScrubState& scrub) {
  return {scrub.pass(),       scrub.finished_pass(), scrub.repaired_pass(),
          scrub.read_bytes(), scrub.left_bytes(),    scrub.log_damage()};
}

uint64_t BacklogOf(const v1::StorageStatusResponse& status) {
  const auto ahead = [](uint64_t a, uint64_t b) { return a > b ? a - b : 0; };
  return ahead(status.commit_index(), status.verdict_hash_index()) +
         ahead(status.certified_version(), status.applied_version());
}

Settings SettingsOf(const v1::NodeSettings& settings) {
  return {settings.parameters_revision(),
          {settings.restart_required().begin(), settings.restart_required().end()},
          settings.certificates_digest()};
}

Load LoadOf(const v1::WriterLoad& load) {
  return {load.cpu_millicores(), load.sessions_max(), load.commit_p99_us(),
          load.statements(),     load.statement_us(), load.errors()};
}

Vitals VitalsOf(const v1::Vitals& vitals) {
  return {vitals.cpu_seconds(),        vitals.memory_bytes(),  vitals.memory_limit_bytes(),
          vitals.certificate_expiry(), vitals.commits(),       vitals.conflicts(),
          vitals.client_statements(),  vitals.slot_retention()};
}

class GrpcNodes final : public Nodes {
 public:
  GrpcNodes(std::function<void(const std::string&)> on_change,
            std::shared_ptr<const tls::Credentials> credentials)
      : credentials_(std::move(credentials)),
        client_(rpc::AdminClient::ForTargets(
            [this](const std::string& address) { return credentials_.For(address); })),
        beats_(
            env::SystemClock(),
            [this](const Target& target, Heartbeats::Answer answer) {
              Ask(target, std::move(answer));
            },
            std::move(on_change)) {
    thread_ = env::Thread("heartbeats", [this] { Run(); });
  }
  ~GrpcNodes() override {
    {
      std::lock_guard lock(mu_);
      stopping_ = true;
    }
    wake_.notify_all();
    thread_.Join();
    poller_.reset();  // its calls use beats_
  }

  void SetTargets(const std::string& group, std::map<std::string, Target> targets) override {
    credentials_.SetTargets(group, targets);
    beats_.SetTargets(group, std::move(targets));
  }
  void SetCredentials(const std::string& group,
                      std::shared_ptr<const tls::Credentials> credentials) override {
    credentials_.Set(group, std::move(credentials));
  }
  Beat Get(const std::string& group, const std::string& name) const override {
    return beats_.Get(group, name);
  }

  Result<uint32_t> Drain(const std::string& address, uint32_t drain_ms) override {
    v1::DrainRequest request;
    request.set_drain_ms(drain_ms);
    ASSIGN_OR_RETURN(const v1::DrainResponse response,
                     (client_->Call<v1::DrainRequest, v1::DrainResponse>(
                         address, "/borealis.v1.WriterAdmin/Drain", request, kCallTimeout)));
    return response.sessions_left();
  }

  Status Pause(Role role, const std::string& address, uint32_t duration_ms) override {
    v1::PauseRequest request;
    request.set_duration_ms(duration_ms);
    return client_
        ->Call<v1::PauseRequest, v1::PauseResponse>(address, Method(role, "Pause"), request,
                                                    kCallTimeout)
        .status();
  }

  Status Inject(const std::string& address, const Fault& fault) override {
    v1::InjectRequest request;
    request.set_type(static_cast<v1::InjectRequest::Type>(fault.type));
    request.set_duration_ms(fault.duration_ms);
    request.set_delay_ms(fault.delay_ms);
    request.set_cluster_id(fault.cluster_id);
    for (const std::string& peer : fault.peers) request.add_peers(peer);
    return client_
        ->Call<v1::InjectRequest, v1::InjectResponse>(address, "/borealis.v1.Faults/Inject",
                                                      request, kCallTimeout)
        .status();
  }

  Status TransferLeadership(const std::string& address, uint64_t member_id) override {
    v1::TransferLeadershipRequest request;
    request.set_target_member_id(member_id);
    return client_
        ->Call<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>(
            address, "/borealis.v1.StorageAdmin/TransferLeadership", request, kCallTimeout)
        .status();
  }

  Status RaiseLevel(const std::string& address, uint32_t level) override {
    v1::RaiseLevelRequest request;
    request.set_level(level);
    return client_
        ->Call<v1::RaiseLevelRequest, v1::RaiseLevelResponse>(
            address, Method(Role::kStorage, "RaiseLevel"), request, kCallTimeout)
        .status();
  }

  Status ChangeMembers(const std::string& address, const MemberChange& change) override {
    v1::ChangeMembersRequest request;
    if (change.add != 0) {
      v1::NewMember* member = request.add_add_learners();
      member->set_member_id(change.add);
      member->set_address(change.address);
      member->set_zone(change.zone);
    }
    for (const uint64_t id : change.promote) request.add_promote(id);
    for (const uint64_t id : change.remove) request.add_remove(id);
    return client_
        ->Call<v1::ChangeMembersRequest, v1::ChangeMembersResponse>(
            address, "/borealis.v1.StorageAdmin/ChangeMembers", request, kCallTimeout)
        .status();
  }

  Result<std::string> AskReplicator(const std::string& address, std::string token) override {
    return rpc::AdminClient().CallRaw(address, "/borealis.v1.ReplicatorAdmin/Status",
                                      std::move(token), kCallTimeout);
  }

  Result<std::string> CallBackup(const std::string& tls_group, const std::string& address,
                                 const std::string& method, std::string request) override {
    // These calls are rare, so no connection is kept for them.
    return rpc::AdminClient(credentials_.OfGroup(tls_group))
        .CallRaw(address, "/borealis.v1.BackupAdmin/" + method, std::move(request), kCallTimeout);
  }

  Result<uint64_t> Scrub(const std::string& address) override {
    ASSIGN_OR_RETURN(const v1::ScrubResponse response,
                     (client_->Call<v1::ScrubRequest, v1::ScrubResponse>(
                         address, "/borealis.v1.StorageAdmin/Scrub", {}, kCallTimeout)));
    return response.pass();
  }

  Status Crash(Role role, const std::string& address) override {
    // Asked for its status first: so it was there and connected, and "unavailable" below means that
    // it died. Both requests are empty messages.
    RETURN_IF_ERROR(client_->CallRaw(address, Method(role, "Status"), "", kCallTimeout).status());
    const Status status =
        client_->CallRaw(address, Method(role, "Crash"), "", kCallTimeout).status();
    if (status.code() == Code::kUnavailable) return Status::Ok();
    return status.ok() ? Internal("answered the crash, and still runs") : status;
  }

  Result<std::vector<std::string>> Configure(const std::string& address, const ParameterSet& set,
                                             bool dry_run) override {
    v1::ConfigureRequest request;
    request.set_dry_run(dry_run);
    request.mutable_set()->set_revision(set.revision);
    for (const auto& [name, value] : set.values) {
      v1::Parameter* parameter = request.mutable_set()->add_parameters();
      parameter->set_name(name);
      parameter->set_value(value);
    }
    ASSIGN_OR_RETURN(const v1::ConfigureResponse response,
                     (client_->Call<v1::ConfigureRequest, v1::ConfigureResponse>(
                         address, "/borealis.v1.NodeAdmin/Configure", request, kCallTimeout)));
    return std::vector<std::string>(response.restart_required().begin(),
                                    response.restart_required().end());
  }

 private:
  void Run() {
    std::unique_lock lock(mu_);
    while (!stopping_) {
      lock.unlock();
      beats_.Tick();
      client_->DropUnused();
      lock.lock();
      wake_.wait_for(lock, kTickEvery, [this] { return stopping_; });
    }
  }

  template <typename Response, typename Done>
  void Poll(const Target& target, Done done) {
    const CredentialsByAddress::Pointer credentials = credentials_.For(target.address);
    poller_->Call(target.address, credentials == nullptr ? nullptr : credentials->current(),
                  Method(target.role, "Status"), kBeatTimeout,
                  [done = std::move(done)](const std::optional<Bytes>& bytes) {
                    Response response;
                    done(bytes && response.ParseFromString(*bytes) ? &response : nullptr);
                  });
  }

  void Ask(const Target& target, Heartbeats::Answer done) {
    if (target.role == Role::kStorage) {
      Poll<v1::StorageStatusResponse>(
          target, [done = std::move(done)](const v1::StorageStatusResponse* answer) {
            if (answer == nullptr) return done(std::nullopt);
            Beat beat;
            beat.cluster_id = answer->cluster_id();
            beat.node = std::to_string(answer->member_id());
            beat.ready = answer->serving();
            beat.member_role = answer->role();
            beat.member_id = answer->member_id();
            beat.term = answer->term();
            beat.leader_id = answer->leader_id();
            beat.durable_index = answer->durable_index();
            beat.applied_version = answer->applied_version();
            beat.durable_term = answer->durable_term();
            beat.level = answer->level();
            beat.level_max = answer->level_max();
            beat.disk_bytes = answer->disk_bytes();
            beat.disk_free_bytes = answer->disk_free_bytes();
            beat.room_wanted = answer->room_wanted_bytes();
            beat.log_only = answer->log_only();
            beat.backlog = BacklogOf(*answer);
            beat.group = GroupOf(*answer);
            beat.scrub = ScrubOf(answer->scrub());
            beat.vitals = VitalsOf(answer->vitals());
            beat.settings = SettingsOf(answer->settings());
            done(beat);
          });
      return;
    }
    Poll<v1::WriterStatusResponse>(
        target, [done = std::move(done)](const v1::WriterStatusResponse* answer) {
          if (answer == nullptr) return done(std::nullopt);
          Beat beat;
          beat.cluster_id = answer->cluster_id();
          beat.node = answer->name();
          beat.ready = answer->ready() && !answer->draining();
          beat.draining = answer->draining();
          beat.sessions = answer->sessions();
          beat.settings = SettingsOf(answer->settings());
          beat.load = LoadOf(answer->load());
          beat.vitals = VitalsOf(answer->vitals());
          beat.leader_id = answer->leader_id();
          beat.applied_version = answer->applied_version();
          done(beat);
        });
  }

  CredentialsByAddress credentials_;
  std::unique_ptr<rpc::AdminClient> client_;
  Heartbeats beats_;
  std::unique_ptr<Poller> poller_ = std::make_unique<Poller>();
  std::mutex mu_;
  std::condition_variable wake_;
  bool stopping_ = false;  // guarded by mu_
  env::Thread thread_;
};

}  // namespace

std::unique_ptr<Nodes> MakeNodes(std::function<void(const std::string& group)> on_change,
                                 std::shared_ptr<const tls::Credentials> credentials) {
  return std::make_unique<GrpcNodes>(std::move(on_change), std::move(credentials));
}

}  // namespace borealis::nodes
