// Where this member's peers are found. Pure.
//
// The configuration in force says who is in the group and where. It may lack somebody who matters:
// a member that is to join has none, and one that was away while others were replaced has an old
// one. Whoever leads then could reach such a member but never hear an answer, as a member answers
// on connections that it dialled itself. So everybody says on each connection where it is found
// itself (wire::Group), and is kept a link to for as long as it is heard of.
#pragma once

#include <map>
#include <string>

#include "common/env/clock.h"
#include "common/wire/messages.h"
#include "storage-node/raft/types.h"

namespace borealis::replica {

class PeerBook {
 public:
  using Addresses = std::map<MemberId, std::string>;
  using Contacts = std::map<MemberId, env::MonotonicTime>;

  // `flags`: for members whose address the configuration does not know.
  PeerBook(MemberId self, Addresses flags) : self_(self), flags_(std::move(flags)) {}

  // The configuration in force, as it changes.
  void SetConfig(const raft::Config& config, env::MonotonicTime now);
  // What `from` said on its connection.
  void OnGroup(MemberId from, const wire::Group& group, env::MonotonicTime now);
  // Keeps the address of a member that is known only by its greeting. A new member gets no Raft
  // message from the follower that it fetches the rows from.
  void OnHeard(MemberId from, env::MonotonicTime now) {
    if (const auto told = told_.find(from); told != told_.end()) told->second.at = now;
  }

  // Whom to keep links to: all of the configuration, those that left it lately (they are told so),
  // and those that said where they are and were heard of lately.
  Addresses Wanted(env::MonotonicTime now, const Contacts& last_contact);

  std::string AddressOf(const raft::Config& config, MemberId member) const;

 private:
  struct Known {
    std::string address;
    env::MonotonicTime at;
  };

  const MemberId self_;
  const Addresses flags_;
  Addresses in_force_;              // without this member
  std::map<MemberId, Known> left_;  // since then
  std::map<MemberId, Known> told_;  // by themselves, then
};

// As frames carry it. The addresses borrow from `config` and `book`'s flags: encoded at once.
Bytes EncodeGroup(const raft::ConfigState& state, const PeerBook& book);

}  // namespace borealis::replica
