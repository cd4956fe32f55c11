// The life of clients and links, and the resolution of commits whose writer was lost.
#include "proxy/pool/pool.h"

#include <algorithm>
#include <utility>

#include "common/pooling/census.h"

namespace borealis::proxy {
namespace {

constexpr env::Duration kTickPeriod = std::chrono::milliseconds(250);
constexpr env::Duration kAskAgainAfter = std::chrono::seconds(1);
constexpr size_t kClientIdBytes = 16;

}  // namespace

Pool::Pool(env::Network& network, env::Random& random, PoolOptions options, obs::Registry& registry,
           const obs::Logger& logger)
    : loop_(network.loop()),
      random_(random),
      options_(std::move(options)),
      logger_(logger),
      registry_(registry),
      metrics_(registry),
      writers_(network, options_.writers, this, logger) {
  const auto gauge = [this](const char* name, const char* help, auto read) {
    gauges_.push_back(
        registry_.AddCallback(name, help, {}, [read] { return static_cast<double>(read()); }));
  };
  gauge("borealis_proxy_clients", "Open client connections.", [this] { return clients(); });
  gauge("borealis_proxy_clients_max", "The limit on client connections.",
        [this] { return options_.clients_max; });
  gauge("borealis_proxy_waiting", "Requests and logins that wait for a writer.",
        [this] { return waiting(); });
  gauge("borealis_proxy_writers", "Writers and readers that take sessions.",
        [this] { return serving_writers(); });
  gauge("borealis_proxy_sessions", "Clients that have a session on a writer or reader.", [this] {
    size_t sessions = 0;
    for (const auto& link : writers_.links()) sessions += link->sessions();
    return sessions;
  });
}

Pool::~Pool() {
  for (const uint64_t gauge : gauges_) registry_.RemoveCallback(gauge);
  if (timer_ != env::TimerId::kNone) loop_.Cancel(timer_);
}

void Pool::Tick() {
  timer_ = loop_.RunAfter(kTickPeriod, [this] { Tick(); });
  writers_.Tick(kTickPeriod);
  AskQuestions();
  ExpireWaiters();
  EndSlowLogins();
  Balance(/*readers=*/false);
  Balance(/*readers=*/true);
  Dispatch();
  const bool demand = !queues_[0].empty() || !queues_[1].empty();
  for (const auto& link : writers_.links()) {
    if (std::exchange(link->told_demand, demand) == demand) continue;
    link->Send(pooling::LinkFrame::kDemand, 0, Bytes(1, demand ? 1 : 0));
  }
}

size_t Pool::serving_writers() const {
  return static_cast<size_t>(
      std::ranges::count_if(writers_.links(), [](const auto& link) { return link->serving(); }));
}

WriterLink* Pool::AnyServingLink() {
  const auto& links = writers_.links();
  for (size_t tries = 0; tries < links.size(); ++tries) {
    WriterLink* link = links[next_link_++ % links.size()].get();
    if (link->serving()) return link;
  }
  return nullptr;
}

void Pool::List(Client* client, std::list<Client*>* list, bool in_front) {
  Unlist(client);
  client->place().list = list;
  client->place().position = list->insert(in_front ? list->begin() : list->end(), client);
}

void Pool::Unlist(Client* client) {
  Client::Place& place = client->place();
  if (place.list != nullptr) std::exchange(place.list, nullptr)->erase(place.position);
}

// From here on the session gets nothing more, in particular no receipt.
void Pool::Detach(Client* client) {
  Unlist(client);
  Client::Place& place = client->place();
  if (place.link == nullptr) return;
  place.link->Send(pooling::LinkFrame::kClose, place.stream);
  std::exchange(place.link, nullptr)->clients.erase(place.stream);
}

// ------------------------------------------------------------------------------------------
// clients

void Pool::Admit(Arrival arrival) {
  const auto client = std::make_shared<Client>(this, std::move(arrival),
                                               random_.FillBytes(kClientIdBytes), &shared_values_);
  clients_.emplace(client.get(), client);
  metrics_.connections.Add();
  if (shutting_down_) return client->Close(ClientError{"57P03", "the proxy is shutting down"});
  if (clients_.size() <= options_.clients_max) return client->Start();
  metrics_.rejected_clients.Add();
  client->Close(ClientError{"53300", "sorry, too many clients already",
                            "The proxy takes " + std::to_string(options_.clients_max) + "."});
}

void Pool::OnLoggedIn(Client* client) {
  Unlist(client);
  by_cancel_key_[client->conversation().cancel_key()] = client;
}

void Pool::OnStreamEnded(Client* client, bool refused) {
  WriterLink& link = *client->place().link;
  Detach(client);
  // Until its next report, the writer is taken to have no room for more than it has.
  if (refused && client->conversation().logged_in()) {
    link.load.allowance = std::min(link.load.allowance, static_cast<uint32_t>(link.sessions()));
  } else if (refused) {
    link.load.logins_max = static_cast<uint32_t>(link.logins.size());
  }
  client->OnLost();
  Dispatch();
}

void Pool::OnClosed(Client* client) {
  const bool had_session = client->place().link != nullptr;
  Detach(client);
  questions_.erase(client->place().stream);
  const auto keyed = by_cancel_key_.find(client->conversation().cancel_key());
  if (keyed != by_cancel_key_.end() && keyed->second == client) by_cancel_key_.erase(keyed);
  // The client is on the call stack, so a task holds it until that has unwound.
  loop_.Post([this, had_session, last = std::move(clients_.extract(client).mapped())] {
    if (had_session) Dispatch();
  });
}

void Pool::Cancel(uint64_t key) {
  const auto found = by_cancel_key_.find(key);
  if (found == by_cancel_key_.end()) {
    Bytes payload;
    PutU64(&payload, key);
    if (const WriterLink* link = AnyServingLink()) {
      link->Send(pooling::LinkFrame::kCancelByKey, 0, std::move(payload));
    }
    return;
  }
  Client* client = found->second;
  if (client->awaits_session()) {
    Detach(client);
    client->OnRejected({"57014", "canceling statement due to user request"});
  } else if (client->place().link != nullptr) {
    client->place().link->Send(pooling::LinkFrame::kCancel, client->place().stream);
  }
}

void Pool::Shutdown(bool now) {
  shutting_down_ = true;
  std::vector<std::shared_ptr<Client>> all;
  all.reserve(clients_.size());
  for (const auto& [pointer, client] : clients_) all.push_back(client);
  for (const auto& client : all) client->Shutdown(now);
}

// --------------------------------------------------------------------------------------------
// links

void Pool::OnLinkFrame(WriterLink& link, pooling::LinkFrame type, uint64_t id, ByteView payload) {
  if (type == pooling::LinkFrame::kResolved) {
    return Answer(id, static_cast<pooling::Fate>(ByteReader(payload).U8()));
  }
  if (type == pooling::LinkFrame::kLoad) return TakeLoad(link, payload);
  if (type == pooling::LinkFrame::kCensus) {
    return link.Send(pooling::LinkFrame::kCensusAnswer, id, Census(payload));
  }
  const auto found = link.clients.find(id);
  if (found != link.clients.end()) found->second->OnFrame(type, payload);
}

void Pool::TakeLoad(WriterLink& link, ByteView payload) {
  if (!std::exchange(link.told_census, true)) link.Send(pooling::LinkFrame::kTakesCensus, 0);
  Result<pooling::WriterLoad> load = pooling::DecodeWriterLoad(payload);
  link.load = load.ok() ? *std::move(load) : pooling::WriterLoad();
  if (options_.requires_rules && link.serving() && !link.load.has_rules) {
    logger_.Warning("a writer is not used, as it has no connection rules",
                    {{"writer", link.channel->peer().name}});
    link.load.state = pooling::WriterState::kUnready;
  }
  OnLoad(link);
}

Bytes Pool::Census(ByteView question) const {
  const pooling::CensusQuestion asked = pooling::DecodeCensusQuestion(question);
  Bytes answer;
  for (const auto& [key, client] : by_cancel_key_) {
    if (asked.Covers(client->conversation().admission())) PutU64(&answer, key);
  }
  return answer;
}

void Pool::OnLinkLost(WriterLink& link) {
  while (!link.clients.empty()) {
    Client* client = link.clients.begin()->second;
    Detach(client);
    client->OnLost();
  }
  Dispatch();
}

// ------------------------------------------------------------------------------------------
// commits

void Pool::Resolve(Client* client, const TxnId& txn) {
  client->place().stream = ++last_id_;
  client->place().since = Now();
  Ask(last_id_, &(questions_[last_id_] = {client, txn, {}}));
}

// Asking again, or another writer, is safe: a transaction has one verdict.
void Pool::Ask(uint64_t id, Question* question) {
  const WriterLink* link = AnyServingLink();
  if (link == nullptr) return;
  Bytes payload;
  pooling::PutTxnId(&payload, question->txn);
  link->Send(pooling::LinkFrame::kResolve, id, std::move(payload));
  question->ask_at = Now() + kAskAgainAfter;
}

void Pool::AskQuestions() {
  const env::MonotonicTime now = Now();
  for (auto it = questions_.begin(); it != questions_.end();) {
    auto& [id, question] = *it++;
    if (now - question.client->place().since > options_.wait_timeout) {
      Answer(id, pooling::Fate::kForgotten);
    } else if (now >= question.ask_at) {
      Ask(id, &question);
    }
  }
}

void Pool::Answer(uint64_t question, pooling::Fate fate) {
  const auto found = questions_.find(question);
  if (found == questions_.end() || fate == pooling::Fate::kAskAgain) return;
  Client* client = found->second.client;
  questions_.erase(found);
  if (fate == pooling::Fate::kCommitted) metrics_.resolved_committed.Add();
  if (fate == pooling::Fate::kAborted) metrics_.resolved_aborted.Add();
  client->OnResolved(fate);
}

}  // namespace borealis::proxy
