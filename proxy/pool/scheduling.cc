// Gives sessions to the clients that need one, and takes them from those that do not.
#include <algorithm>

#include "proxy/pool/pool.h"

namespace borealis::proxy {
namespace {

// Idle sessions leave a tenth of a writer's slots free, for direct clients and other proxies.
constexpr uint32_t kHeadroomDivisor = 10;
// While logins wait, one that has taken this long gives way.
constexpr env::Duration kSlowLogin = std::chrono::seconds(10);

}  // namespace

Pool::Queue& Pool::QueueOf(const Client& client) {
  return queues_[(client.conversation().logged_in() ? 0 : 2) + (client.read_only() ? 1 : 0)];
}

size_t Pool::waiting() const {
  size_t count = 0;
  for (const Queue& queue : queues_) count += queue.size();
  return count;
}

void Pool::Acquire(Client* client) {
  client->place().since = Now();
  Queue& queue = QueueOf(*client);
  if (queue.empty() && TryPlace(client)) return;
  if (waiting() < options_.waiting_max) return List(client, &queue);
  metrics_.rejected_queue_full.Add();
  client->OnRejected({"53300", "too many requests are waiting for a writer",
                      "The proxy queues " + std::to_string(options_.waiting_max) + "."});
}

void Pool::Requeue(Client* client) {
  List(client, &QueueOf(*client), /*in_front=*/true);
}

// The queues may compete for the same writers, so the longest wait goes first.
void Pool::Dispatch() {
  std::array<bool, std::tuple_size_v<decltype(queues_)>> blocked = {};
  while (true) {
    std::optional<size_t> oldest;
    const auto since = [this](size_t queue) { return queues_[queue].front()->place().since; };
    for (size_t i = 0; i < queues_.size(); ++i) {
      if (!blocked[i] && !queues_[i].empty() && (!oldest || since(i) < since(*oldest))) oldest = i;
    }
    if (!oldest) return;
    const env::Duration waited = Now() - since(*oldest);
    blocked[*oldest] = !TryPlace(queues_[*oldest].front());
    if (!blocked[*oldest]) metrics_.wait_micros.Record(static_cast<uint64_t>(waited.count()));
  }
}

std::vector<WriterLink*> Pool::ServingLinks(bool readers) const {
  std::vector<WriterLink*> links;
  for (const auto& link : writers_.links()) {
    if (link->serving() && link->load.read_only == readers) links.push_back(link.get());
  }
  return links;
}

// A login needs no free slot, only a writer that is not busy with too many others.
std::vector<Candidate> Pool::Candidates(const std::vector<WriterLink*>& links,
                                        bool for_login) const {
  std::vector<Candidate> candidates;
  candidates.reserve(links.size());
  for (const WriterLink* link : links) {
    const pooling::WriterLoad& load = link->load;
    candidates.push_back(
        {.local = options_.zone.empty() || load.zone == options_.zone,
         .sessions = load.other_sessions + link->clients.size(),
         .own = link->sessions(),
         .has_room =
             for_login ? link->logins.size() < load.logins_max : link->sessions() < load.allowance,
         .can_swap = !for_login && !link->idle.empty() && link->sessions() <= load.allowance});
  }
  return candidates;
}

std::vector<WriterLink*> Pool::LinksFor(const Client& client) const {
  std::vector<WriterLink*> links = ServingLinks(/*readers=*/client.read_only());
  return links.empty() ? ServingLinks(/*readers=*/false) : links;
}

std::optional<size_t> Pool::HomeOf(const Client& client,
                                   const std::vector<WriterLink*>& links) const {
  if (client.affinity().empty() || links.empty()) return std::nullopt;
  const auto home = std::ranges::max_element(links, {}, [&](const WriterLink* link) {
    return AffinityWeight(client.affinity(), link->channel->peer().name);
  });
  const Candidate candidate = Candidates({*home}, !client.conversation().logged_in()).front();
  if (!candidate.has_room && !candidate.can_swap) return std::nullopt;
  return static_cast<size_t>(home - links.begin());
}

bool Pool::ShouldGoHome(Client* client) const {
  if (client->affinity().empty()) return false;
  const std::vector<WriterLink*> links = LinksFor(*client);
  const std::optional<size_t> home = HomeOf(*client, links);
  return home && links[*home] != client->place().link;
}

bool Pool::TryPlace(Client* client) {
  const bool login = !client->conversation().logged_in();
  const std::vector<WriterLink*> links = LinksFor(*client);
  const std::vector<Candidate> candidates = Candidates(links, login);
  std::optional<size_t> chosen = HomeOf(*client, links);
  if (!chosen) chosen = ChooseWriter(candidates);
  if (!chosen) return false;
  WriterLink& link = *links[*chosen];
  if (!candidates[*chosen].has_room) Release(link.idle.front());
  Client::Place& place = client->place();
  Unlist(client);
  place.link = &link;
  place.stream = ++last_id_;
  link.clients.emplace(place.stream, client);
  if (login) {
    place.since = Now();
    List(client, &link.logins);
  }
  client->Open();
  return true;
}

void Pool::Release(Client* client) {
  Detach(client);
  client->OnReleased();
}

// A writer that has lost its members still serves local reads, so it is left only for a better one.
bool Pool::ShouldEmpty(const WriterLink& link) const {
  return !link.serving() && (link.load.state == pooling::WriterState::kDraining ||
                             !ServingLinks(/*readers=*/false).empty());
}

void Pool::OnIdle(Client* client) {
  WriterLink& link = *client->place().link;
  const Conversation& conversation = client->conversation();
  const bool prefers_reader =
      client->read_only() && !link.load.read_only && !ServingLinks(/*readers=*/true).empty();
  if (conversation.pinned()) {
    if (link.load.state == pooling::WriterState::kDraining) Release(client);
  } else if (conversation.must_leave() || prefers_reader || ShouldEmpty(link) ||
             ShouldGoHome(client) || (link.to_shed > 0 && client->affinity().empty()) ||
             link.sessions() > link.load.allowance) {
    if (link.to_shed > 0) --link.to_shed;
    Release(client);
  } else {
    List(client, &link.idle);
  }
  Dispatch();
}

void Pool::OnLoad(WriterLink& link) {
  if (link.load.state == pooling::WriterState::kDraining) {
    std::vector<Client*> leaving;
    for (const auto& [stream, client] : link.clients) {
      if (client->holds_idle_session()) leaving.push_back(client);
    }
    for (Client* client : leaving) Release(client);
  }
  const uint32_t allowance = link.load.allowance;
  const uint32_t headroom = std::min(allowance, std::max(allowance / kHeadroomDivisor, 1u));
  const size_t keep = ShouldEmpty(link) ? 0 : allowance - headroom;
  while (link.sessions() > keep && !link.idle.empty()) Release(link.idle.front());
  Dispatch();
}

// A session that leaves is placed again with its client's next request.
void Pool::Balance(bool readers) {
  const std::vector<WriterLink*> links = ServingLinks(readers);
  for (WriterLink* link : links) link->to_shed = 0;
  std::vector<Candidate> candidates = Candidates(links, /*for_login=*/false);
  const auto may_move = [](const auto& client) { return client.second->affinity().empty(); };
  for (size_t i = 0; i < links.size(); ++i) {
    if (std::ranges::none_of(links[i]->clients, may_move)) candidates[i].own = 0;
  }
  const std::optional<Shedding> shedding = Rebalance(candidates);
  if (!shedding) return;
  WriterLink& link = *links[shedding->from];
  // The most recently used are the likeliest to bring load elsewhere.
  std::vector<Client*> leaving;
  for (auto idle = link.idle.rbegin();
       idle != link.idle.rend() && leaving.size() < shedding->sessions; ++idle) {
    if ((*idle)->affinity().empty()) leaving.push_back(*idle);
  }
  link.to_shed = shedding->sessions - leaving.size();
  for (Client* client : leaving) Release(client);
}

void Pool::ExpireWaiters() {
  const env::MonotonicTime limit = Now() - options_.wait_timeout;
  for (Queue& queue : queues_) {
    while (!queue.empty() && queue.front()->place().since < limit) {
      Client* client = queue.front();
      Unlist(client);
      metrics_.rejected_timeout.Add();
      client->OnRejected({"53300", "timed out waiting for a writer",
                          serving_writers() == 0
                              ? "No writer is available."
                              : "All connection slots of the writers are in use."});
    }
  }
}

void Pool::EndSlowLogins() {
  if (queues_[2].empty() && queues_[3].empty()) return;
  const env::MonotonicTime limit = Now() - kSlowLogin;
  for (const auto& link : writers_.links()) {
    while (!link->logins.empty() && link->logins.front()->place().since < limit) {
      link->logins.front()->Close(ClientError{"57014", "canceling authentication due to timeout"});
    }
  }
}

}  // namespace borealis::proxy
