// The live cluster that a backup or a clone reads from. Blocking and thread-safe.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "backup/archive/envelope.h"
#include "backup/jobs/member_link.h"
#include "common/wire/history.h"
#include "common/wire/snapshot.h"

namespace borealis::backup {

class Source {
 public:
  // `addresses` lead to at least one member, which names the others. The pointers are borrowed.
  Source(env::Loop* loop, env::Network* network, const ClusterId& cluster,
         std::vector<std::string> addresses);

  struct Member {
    std::shared_ptr<MemberLink> link;
    wire::LogMark position;
    bool is_leader = false;
  };
  // Returns the members that answer, the best to read from first: followers that are up to date
  // (`preferred` before others), then the leader, then the rest. kUnavailable if none answers.
  Result<std::vector<Member>> Members(MemberId preferred = {});
  // Does the same, but leaves out log-only members.
  Result<std::vector<Member>> MembersWithRows(MemberId preferred = {});

  // These two ask the leader, and wait some seconds for an election.
  Result<wire::HistoryReply> Newest();
  Status Hold(const wire::Hold& hold);

  const ClusterId& cluster() const { return cluster_; }

 private:
  Result<std::shared_ptr<MemberLink>> LinkTo(const std::string& address);
  Result<Member> Probe(const std::string& address);
  Result<Bytes> CallLeader(wire::FrameType type, const Bytes& payload);

  env::Loop* const loop_;
  env::Network* const network_;
  const ClusterId cluster_;
  const std::vector<std::string> given_;
  std::mutex mu_;
  std::vector<std::string> learned_;                          // guarded by mu_
  std::map<std::string, std::shared_ptr<MemberLink>> links_;  // guarded by mu_; by address
  std::shared_ptr<MemberLink> leader_;                        // guarded by mu_; may be null
};

// A snapshot that a member serves. It is gone (kNotFound) once the member makes a newer one.
struct RemoteSnapshot {
  std::shared_ptr<MemberLink> member;
  wire::SnapshotManifest manifest;

  // Sends file number `file` to the sink, and checks it against the manifest.
  Status Fetch(size_t file, const ByteSink& sink) const;
};

// Runs `use` on a snapshot that has every commit acknowledged before this call, from a follower if
// there is one. Tries again a few times, with another member if one fails or does not answer.
Status WithSnapshot(Source* source, MemberId preferred,
                    const std::function<Status(const RemoteSnapshot&)>& use);

}  // namespace borealis::backup
