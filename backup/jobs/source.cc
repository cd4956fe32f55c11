#include "backup/jobs/source.h"

#include <algorithm>
#include <set>

#include "common/base/checksum.h"
#include "common/env/thread.h"
#include "common/wire/holdings.h"

namespace borealis::backup {
namespace {

using wire::FrameType;

constexpr env::Duration kLeaderWait = std::chrono::seconds(10);
constexpr env::Duration kSnapshotWait = std::chrono::minutes(5);
constexpr env::Duration kAskAgainAfter = std::chrono::milliseconds(50);
// A follower whose log time is further behind than this is not read from while another can be.
constexpr uint64_t kStaleAfterUs = 3'000'000;
constexpr uint32_t kSnapshotPieceBytes = 1u << 20;
constexpr int kSnapshotAttempts = 4;

Result<RemoteSnapshot> OpenSnapshot(const std::shared_ptr<MemberLink>& member, LogIndex least) {
  const env::MonotonicTime deadline = env::SystemClock().Monotonic() + kSnapshotWait;
  while (true) {
    const Result<Bytes> reply =
        member->Call(FrameType::kSnapshotOpen, wire::EncodeSnapshotOpen(least));
    if (reply.ok()) {
      ASSIGN_OR_RETURN(wire::SnapshotManifest manifest, wire::DecodeSnapshotManifest(*reply));
      if (!manifest.has_rows()) return Unavailable("the member has become log-only");
      return RemoteSnapshot{member, std::move(manifest)};
    }
    const bool being_made = reply.code() == Code::kUnavailable && !member->closed();
    if (!being_made || env::SystemClock().Monotonic() > deadline) return reply.status();
    env::BlockThreadFor(kAskAgainAfter);
  }
}

}  // namespace

Source::Source(env::Loop* loop, env::Network* network, const ClusterId& cluster,
               std::vector<std::string> addresses)
    : loop_(loop), network_(network), cluster_(cluster), given_(std::move(addresses)) {}

Result<std::shared_ptr<MemberLink>> Source::LinkTo(const std::string& address) {
  {
    const std::lock_guard lock(mu_);
    const auto known = links_.find(address);
    if (known != links_.end() && !known->second->closed()) return known->second;
  }
  ASSIGN_OR_RETURN(auto link, MemberLink::Dial(loop_, network_, address, cluster_));
  const std::lock_guard lock(mu_);
  return links_[address] = std::move(link);
}

Result<Source::Member> Source::Probe(const std::string& address) {
  ASSIGN_OR_RETURN(auto link, LinkTo(address));
  ASSIGN_OR_RETURN(const Bytes reply, link->Call(FrameType::kLogRead, wire::EncodeLogRead({})));
  ASSIGN_OR_RETURN(const wire::LogData data, wire::DecodeLogData(reply));
  return Member{std::move(link), data.newest, data.is_leader};
}

Result<std::vector<Source::Member>> Source::Members(MemberId preferred) {
  std::vector<Member> members;
  std::set<std::string> tried;
  Status failure = Unavailable("no address is known");
  const auto probe_all = [&](const std::vector<std::string>& addresses) {
    for (const std::string& address : addresses) {
      if (!tried.insert(address).second) continue;
      Result<Member> member = Probe(address);
      if (!member.ok()) failure = member.status();
      if (member.ok() && member->position.index) members.push_back(std::move(*member));
    }
  };
  const auto learned = [this] {
    const std::lock_guard lock(mu_);
    return learned_;
  };
  probe_all(learned());
  if (members.empty()) probe_all(given_);
  if (members.empty()) return failure.WithContext("no member of the cluster can be read");

  const Member newest =
      std::ranges::max(members, {}, [](const Member& member) { return member.position.index; });
  // If it has stopped answering since, the members that were learned before still serve.
  if (const Result<Bytes> reply = newest.link->Call(FrameType::kWatchGroup, {}); reply.ok()) {
    ASSIGN_OR_RETURN(const wire::Group group, wire::DecodeGroup(*reply));
    const std::lock_guard lock(mu_);
    learned_.clear();
    for (const wire::GroupMember& member : group.members) learned_.emplace_back(member.address);
  }
  probe_all(learned());

  std::ranges::sort(members, {}, [&](const Member& member) {
    const bool stale = member.position.time.Plus(kStaleAfterUs) < newest.position.time;
    return std::tuple(stale, member.is_leader, member.link->id() != preferred, member.link->id());
  });
  return members;
}

Result<std::vector<Source::Member>> Source::MembersWithRows(MemberId preferred) {
  ASSIGN_OR_RETURN(std::vector<Member> members, Members(preferred));
  std::erase_if(members, [](const Member& member) {
    const Result<Bytes> reply = member.link->Call(FrameType::kHoldings, {});
    if (!reply.ok()) return false;  // release 0.2 does not know the request
    const Result<wire::Holdings> holdings = wire::DecodeHoldings(*reply);
    return holdings.ok() && !holdings->has_rows;
  });
  if (members.empty()) return Unavailable("only log-only members can be reached");
  return members;
}

Result<Bytes> Source::CallLeader(FrameType type, const Bytes& payload) {
  const env::MonotonicTime deadline = env::SystemClock().Monotonic() + kLeaderWait;
  std::unique_lock lock(mu_);
  std::shared_ptr<MemberLink> leader = leader_;
  lock.unlock();
  while (true) {
    Result<Bytes> reply = Unavailable("the cluster has no leader");
    if (leader != nullptr) reply = leader->Call(type, payload);
    const bool again = reply.code() == Code::kUnavailable || reply.code() == Code::kNotLeader ||
                       reply.code() == Code::kOutcomeUnknown;
    if (!again) {
      lock.lock();
      leader_ = leader;
      return reply;
    }
    const bool late = env::SystemClock().Monotonic() > deadline;
    const Result<std::vector<Member>> members = Members();
    if (!members.ok() && (late || members.code() != Code::kUnavailable)) return members.status();
    if (late) return Unavailable(reply.status().message());
    const std::shared_ptr<MemberLink> before = std::exchange(leader, nullptr);
    for (size_t i = 0; members.ok() && i < members->size(); ++i) {
      if ((*members)[i].is_leader) leader = (*members)[i].link;
    }
    if (leader == nullptr || leader == before) env::BlockThreadFor(kAskAgainAfter);
  }
}

Result<wire::HistoryReply> Source::Newest() {
  ASSIGN_OR_RETURN(const Bytes reply, CallLeader(FrameType::kHistory, wire::EncodeHistory({})));
  return wire::DecodeHistoryReply(reply);
}

Status Source::Hold(const wire::Hold& hold) {
  return CallLeader(FrameType::kHold, wire::EncodeHold(hold)).status();
}

Status RemoteSnapshot::Fetch(size_t file, const ByteSink& sink) const {
  const wire::SnapshotFile& wanted = manifest.files[file];
  uint32_t crc = 0;
  for (uint64_t offset = 0; offset < wanted.bytes; offset += kSnapshotPieceBytes) {
    const auto length =
        static_cast<uint32_t>(std::min<uint64_t>(kSnapshotPieceBytes, wanted.bytes - offset));
    const wire::SnapshotRead read{manifest.index, static_cast<uint32_t>(file), offset, length};
    ASSIGN_OR_RETURN(const Bytes piece,
                     member->Call(FrameType::kSnapshotRead, wire::EncodeSnapshotRead(read)));
    crc = Crc32cExtend(crc, piece);
    RETURN_IF_ERROR(sink(piece));
  }
  if (crc == wanted.crc) return Status::Ok();
  return Corruption("file " + wanted.name + " of member " + std::to_string(member->id().value()) +
                    " is damaged");
}

Status WithSnapshot(Source* source, MemberId preferred,
                    const std::function<Status(const RemoteSnapshot&)>& use) {
  ASSIGN_OR_RETURN(const wire::HistoryReply newest, source->Newest());
  std::set<MemberId> failed;
  Status status;
  for (int attempt = 0; attempt < kSnapshotAttempts; ++attempt) {
    ASSIGN_OR_RETURN(const std::vector<Source::Member> members, source->MembersWithRows(preferred));
    const auto untried = std::ranges::find_if(
        members, [&](const Source::Member& member) { return !failed.contains(member.link->id()); });
    const std::shared_ptr<MemberLink>& member =
        (untried != members.end() ? *untried : members.front()).link;
    const Result<RemoteSnapshot> snapshot = OpenSnapshot(member, newest.newest.index);
    status = snapshot.ok() ? use(*snapshot) : snapshot.status();
    if (status.ok()) break;
    if (!snapshot.ok() || member->closed() || status.code() == Code::kCorruption) {
      failed.insert(member->id());
    } else if (status.code() != Code::kNotFound) {
      break;  // the store has failed, which another member does not change
    }
  }
  return status;
}

}  // namespace borealis::backup
