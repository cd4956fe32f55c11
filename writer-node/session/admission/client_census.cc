#include "writer-node/session/admission/client_census.h"

#include <algorithm>
#include <vector>

#include "writer-node/session/cluster_view.h"

namespace borealis::session {
namespace {

// Precedes a writer's keys. Release 0.2 does not know the topic, and answers with nothing.
constexpr char kCensusFormat = 1;

}  // namespace

ClientCensus::ClientCensus(ClusterView* cluster, storage_client::Peers* peers)
    : cluster_(*cluster), peers_(peers) {
  if (peers_ == nullptr) return;
  peers_->Handle(storage_client::PeerTopic::kClients,
                 [this](ByteView question) { return Answer(question); });
}

ClientCensus::~ClientCensus() {
  if (peers_ != nullptr) peers_->Handle(storage_client::PeerTopic::kClients, nullptr);
}

Bytes ClientCensus::Answer(ByteView question) const {
  const pooling::CensusQuestion asked = pooling::DecodeCensusQuestion(question);
  Bytes answer(1, kCensusFormat);
  for (const auto& [pid, entry] : local_) {
    if (asked.Covers(entry.admission)) PutU64(&answer, entry.cancel_key);
  }
  return answer;
}

// The writers are asked first: a proxy knows of a client before that client's first session ends.
Result<size_t> ClientCensus::Count(const pooling::CensusQuestion& question) {
  const Bytes asked = pooling::EncodeCensusQuestion(question);
  std::vector<Bytes> answers;
  if (peers_ == nullptr) {
    answers.push_back(Answer(asked));
  } else {
    ASSIGN_OR_RETURN(answers, peers_->Ask(storage_client::PeerTopic::kClients, asked));
  }
  std::set<uint64_t> keys;
  bool complete = true;
  for (const ByteView answer : answers) {
    complete = complete && !answer.empty();
    if (!answer.empty()) pooling::AddCensusAnswer(answer.substr(1), &keys);
  }
  if (ask_proxies_) ask_proxies_(question, &keys);
  if (complete) return keys.size();
  ASSIGN_OR_RETURN(const size_t sessions, CountSessions(question));
  return std::max(sessions, keys.size());
}

Result<size_t> ClientCensus::CountSessions(const pooling::CensusQuestion& question) {
  ASSIGN_OR_RETURN(const auto sessions, cluster_.Sessions());
  return static_cast<size_t>(std::ranges::count_if(sessions, [&](const catalog::ActivityRow& row) {
    return question.Covers({row.role, row.database_oid});
  }));
}

}  // namespace borealis::session
