// What a leader knows of one peer: where its log stands and what is in flight to it. Internal.
#pragma once

#include <deque>

#include "storage-node/raft/raft.h"

namespace borealis::raft {

struct Progress {
  PeerState state = PeerState::kProbe;
  LogIndex match;              // highest index known to be durable there and equal to ours
  uint64_t match_boot = 0;     // the life of the peer that acknowledged it
  bool lost_match = false;     // it has less on disk now: it counts for no commit
  LogIndex next;               // the next to send; > match
  LogIndex sent_commit;        // highest commit index that was sent along
  uint64_t acked_round = 0;    // highest read round it has answered
  bool recent_active = false;  // answered since the last check of the quorum
  int silent_ticks = 0;        // since the last answer
  bool leaving = false;        // no member any more
  int leaving_ticks = 0;       // since that was committed
  bool probe_sent = false;     // kProbe: waiting for the answer
  bool probe_again = false;    // kProbe: the entries at `next` are on their way already, or lost
  bool stalled =
      false;  // nothing was acknowledged since the last heartbeat though some is in flight
  bool heartbeat_wanted = false;  // a tick asks for one
  bool append_wanted = false;     // an (empty) append is to be sent to find out what arrived

  // pacing.cc
  bool prompt = true;      // gets appends at once
  bool feeds = false;      // has readers that wait for its commit index
  bool overtaken = false;  // by a deferred peer, since the last release
  bool late = false;
  int lateness = 0;

  struct Inflight {
    LogIndex last;
    size_t bytes;
  };
  std::deque<Inflight> inflight;  // appends with entries, oldest first
  size_t inflight_bytes = 0;

  bool WindowFull(int messages_max, size_t bytes_max) const {
    return static_cast<int>(inflight.size()) >= messages_max || inflight_bytes >= bytes_max;
  }

  void AddInflight(LogIndex last, size_t bytes) {
    inflight.push_back({last, bytes});
    inflight_bytes += bytes;
  }

  void ClearInflight() {
    inflight.clear();
    inflight_bytes = 0;
  }

  void Heard() {
    recent_active = true;
    silent_ticks = 0;
  }

  void BecomeProbe() {
    state = PeerState::kProbe;
    next = match.Next();
    probe_sent = probe_again = false;
    stalled = false;
    append_wanted = false;
    sent_commit = LogIndex(0);
    ClearInflight();
  }

  // `index` was acknowledged, by the peer in that life of it. Returns true when that was news.
  bool Acknowledge(LogIndex index, uint64_t boot) {
    while (!inflight.empty() && inflight.front().last <= index) {
      inflight_bytes -= inflight.front().bytes;
      inflight.pop_front();
    }
    bool news = index > match;
    if (news) {
      match = index;
      match_boot = boot;
      stalled = false;
    }
    if (next <= match) next = match.Next();
    // Any acknowledgement proves where the logs meet, also one that brings no news.
    if (state != PeerState::kReplicate && index >= match) {
      state = PeerState::kReplicate;
      probe_sent = probe_again = false;
      next = match.Next();
      return true;
    }
    return news;
  }

  // The peer refused an append after `rejected` and suggests to go on after `hint`. Returns false
  // for a late answer to something that has been settled since, and for a peer that refuses what it
  // has acknowledged: it is asked again when it answers a heartbeat, not at once and for ever.
  bool Reject(LogIndex rejected, LogIndex hint) {
    if (state == PeerState::kReplicate) {
      if (rejected <= match) return false;
      BecomeProbe();
      return true;
    }
    if (next.Prev() != rejected || rejected <= match) return false;
    next = std::max(std::min(rejected, hint.Next()), match.Next());
    probe_sent = probe_again = false;
    return true;
  }
};

}  // namespace borealis::raft
