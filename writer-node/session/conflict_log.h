// Remembers this writer's recent conflicts and long lock waits, for borealis.conflicts.
//
// A conflict is recorded at once with what the losing session knows. The other side's session and
// statement are on another writer, and are fetched in the background soon afterwards.
#pragma once

#include <deque>
#include <string>
#include <tuple>
#include <vector>

#include "common/env/fiber.h"
#include "writer-node/txn/txn.h"

namespace borealis::session {

class SessionManager;

// A session, and the commit by which it won, if it did.
struct ConflictParty {
  uint64_t incarnation = 0;
  uint64_t sequence = 0;
  uint64_t version = 0;
  int32_t pid = 0;  // 0: not known
  uint32_t role = 0;
  std::string writer = {};
  std::string query = {};
  static auto Fields(auto& r) {
    return std::tie(r.incarnation, r.sequence, r.version, r.pid, r.role, r.writer, r.query);
  }
};

struct ConflictRecord {
  int64_t time = 0;  // microseconds since 1970
  std::string kind;
  uint32_t database = 0;
  uint32_t table = 0;  // a TableId; 0 for the catalog
  uint32_t index = 0;
  std::string key;  // empty unless it is about one row
  int64_t waited_ms = 0;
  ConflictParty own;
  ConflictParty other;
  uint64_t owner = 0;  // of a wait: the transaction's number. Not sent, like the next
  bool looked_up = false;
  static auto Fields(auto& r) {
    return std::tuple_cat(
        std::tie(r.time, r.kind, r.database, r.table, r.index, r.key, r.waited_ms),
        ConflictParty::Fields(r.own), ConflictParty::Fields(r.other));
  }
};

// Owned by the session manager. Loop thread only.
class ConflictLog final : private txn::TxnObserver {
 public:
  explicit ConflictLog(SessionManager* sessions);
  ~ConflictLog() override;  // requires that Stop() has returned
  void Stop();

  // Returns the records of all writers, oldest first. Blocks.
  Result<std::vector<ConflictRecord>> Collect();

 private:
  void OnCommit(uint64_t session, const txn::CommitResult& result) override;
  void OnConflict(uint64_t session, txn::FailureKind kind,
                  const txn::ConflictInfo& conflict) override;
  // Returns null if the session is gone.
  ConflictRecord* Add(int32_t pid, std::string kind, ByteView key);
  ConflictRecord* FindWait(int32_t pid, uint64_t owner);
  void Tick();
  void SampleWaits();
  template <typename Records>
  Status LookUpOthers(Records* records);
  Bytes AnswerLookUp(ByteView question) const;

  SessionManager* const sessions_;
  std::deque<ConflictRecord> records_;
  std::deque<ConflictParty> commits_;
  env::TimerId timer_ = env::TimerId::kNone;
  env::FiberGroup fibers_;
};

}  // namespace borealis::session
