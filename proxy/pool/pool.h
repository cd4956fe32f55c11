// Decides which client has a session on which writer, and queues those for which there is none.
// Loop thread only. docs/design/pooler.md.
//
// A client keeps its session while it is idle, until the slot is needed or the session should be
// elsewhere. So without such pressure it sees one backend, as on a direct connection.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "common/env/random.h"
#include "proxy/pool/client.h"
#include "proxy/pool/metrics.h"
#include "proxy/pool/placement.h"
#include "proxy/pool/writer_set.h"

namespace borealis::proxy {

struct PoolOptions {
  WriterSet::Options writers;
  std::string zone;  // empty: all writers are equally near
  size_t clients_max = 0;
  size_t waiting_max = 0;
  env::Duration wait_timeout{};
  bool requires_rules = false;  // writers without connection rules get no sessions
};

class Pool final : private WriterSet::Observer {
 public:
  // Writers are reached over `network`. `random` must be fit for secrets. All is borrowed.
  Pool(env::Network& network, env::Random& random, PoolOptions options, obs::Registry& registry,
       const obs::Logger& logger);
  ~Pool() override;
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  // ---- pool.cc
  void Start() { Tick(); }
  void Admit(Arrival arrival);
  // Handles a CancelRequest, also one for a client of another proxy.
  void Cancel(uint64_t key);
  // Closes all clients, and those that still arrive: now, or when they are between transactions.
  void Shutdown(bool now);
  size_t clients() const { return clients_.size(); }
  size_t serving_writers() const;
  Metrics& metrics() { return metrics_; }

  // ---- for clients
  void OnLoggedIn(Client* client);
  // The writer has closed the client's stream, and the session can go on elsewhere.
  void OnStreamEnded(Client* client, bool refused);
  void OnClosed(Client* client);
  // Ends in Client::OnResolved.
  void Resolve(Client* client, const TxnId& txn);

  // ---- for clients: scheduling.cc
  // Both end in Client::Open or Client::OnRejected. The second keeps the client's turn.
  void Acquire(Client* client);
  void Requeue(Client* client);
  void OnBusy(Client* client) { Unlist(client); }
  void OnIdle(Client* client);

 private:
  using Queue = std::list<Client*>;
  struct Question {
    Client* client = nullptr;
    TxnId txn;
    env::MonotonicTime ask_at;
  };

  // ---- pool.cc
  void OnLinkFrame(WriterLink& link, pooling::LinkFrame type, uint64_t id,
                   ByteView payload) override;
  void OnLinkLost(WriterLink& link) override;
  void TakeLoad(WriterLink& link, ByteView payload);
  Bytes Census(ByteView question) const;
  void Tick();
  void Ask(uint64_t id, Question* question);
  void AskQuestions();
  void Answer(uint64_t question, pooling::Fate fate);
  WriterLink* AnyServingLink();
  static void List(Client* client, std::list<Client*>* list, bool in_front = false);
  static void Unlist(Client* client);
  // Takes the client off its link, if it has one. The writer ends the session.
  static void Detach(Client* client);
  env::MonotonicTime Now() const { return loop_.clock().Monotonic(); }

  // ---- scheduling.cc
  Queue& QueueOf(const Client& client);
  size_t waiting() const;
  void Dispatch();
  bool TryPlace(Client* client);
  // Returns the serving writers, or the serving readers.
  std::vector<WriterLink*> ServingLinks(bool readers) const;
  std::vector<Candidate> Candidates(const std::vector<WriterLink*>& links, bool for_login) const;
  std::vector<WriterLink*> LinksFor(const Client& client) const;
  // Returns the index of the link that the client's affinity key names, if it can go there now.
  std::optional<size_t> HomeOf(const Client& client, const std::vector<WriterLink*>& links) const;
  bool ShouldGoHome(Client* client) const;
  bool ShouldEmpty(const WriterLink& link) const;
  static void Release(Client* client);
  void OnLoad(WriterLink& link);
  void Balance(bool readers);
  void ExpireWaiters();
  void EndSlowLogins();

  env::Loop& loop_;
  env::Random& random_;
  const PoolOptions options_;
  const obs::Logger logger_;
  obs::Registry& registry_;
  Metrics metrics_;
  std::vector<uint64_t> gauges_;
  SharedValues shared_values_;
  WriterSet writers_;
  std::unordered_map<Client*, std::shared_ptr<Client>> clients_;
  std::unordered_map<uint64_t, Client*> by_cancel_key_;
  std::array<Queue, 4> queues_;  // requests and logins, each read-write and read-only
  std::map<uint64_t, Question> questions_;
  uint64_t last_id_ = 0;  // of streams and questions
  size_t next_link_ = 0;
  bool shutting_down_ = false;
  env::TimerId timer_ = env::TimerId::kNone;
};

}  // namespace borealis::proxy
