#include "chaos/workload/append.h"

#include <algorithm>
#include <mutex>
#include <sstream>

#include "chaos/workload/checked_workload.h"

namespace borealis::chaos {
namespace {

class AppendWorkload : public CheckedWorkload {
 public:
  explicit AppendWorkload(WorkloadRun& run) : run_(run) {}

  std::vector<Table> Tables() const override {
    return {{table_, "id bigint PRIMARY KEY, items text NOT NULL"}};
  }

  // Each attempt is a transaction of its own, so that a refused one that is seen can be told.
  void Step(RovingSession& session, env::Random& random, int64_t id) override {
    const std::vector<int64_t> keys = DrawKeys(random);
    AppendTxn txn{id};
    txn.began = ++tick_;
    const auto body = [&](Connection& connection) {
      Answer answer;
      for (const int64_t key : keys) {
        const bool append = key == keys.back() || random.Uniform(3) == 0;
        answer = append ? Append(connection, key, &txn) : Read(connection, key, &txn);
        if (!answer.ok) break;
      }
      return answer;
    };
    txn.told = TransactOnce(run_, session, id, "BEGIN ISOLATION LEVEL SERIALIZABLE", body);
    txn.ended = ++tick_;
    const std::lock_guard lock(mu_);
    if (txn.told == Told::kAcknowledged) last_append_ = {keys.back(), id};
    if (txn.told != Told::kRefused) txns_.push_back(std::move(txn));
  }

  Answer Observe(Connection& connection, const std::string& writer, env::Random&) override {
    std::unique_lock lock(mu_);
    const auto [key, id] = last_append_;
    lock.unlock();
    Answer answer = Select(connection, key);
    const List list = ListIn(answer);
    if (answer.ok && id != 0 && std::find(list.begin(), list.end(), id) == list.end()) {
      run_.Anomaly("transaction " + std::to_string(id) +
                   " was acknowledged, and a later statement on " + writer + " did not see it");
    }
    return answer;
  }

  void Check(const std::vector<FinalTables>& states, WorkloadReport* report) override {
    std::map<int64_t, List> lists;
    for (const auto& row : states[0].tables[0]) lists[std::stoll(row[0])] = ParseList(row[1]);
    CheckAppends(run_, txns_, lists, report);
  }

 private:
  // The keys in use are a window that moves on, so that lists stay short.
  static constexpr uint64_t kKeysInUse = 64;
  static constexpr uint64_t kTxnsPerKey = 32;

  static List ListIn(const Answer& answer) {
    return answer.rows.empty() ? List() : ParseList(answer.rows[0][0]);
  }

  // Returns one to four different keys.
  std::vector<int64_t> DrawKeys(env::Random& random) const {
    const uint64_t first = run_.history.acknowledged() / kTxnsPerKey;
    std::vector<int64_t> keys;
    for (uint64_t left = 1 + random.Uniform(4); left > 0; left--) {
      const auto key = static_cast<int64_t>(first + random.Uniform(kKeysInUse));
      if (std::find(keys.begin(), keys.end(), key) == keys.end()) keys.push_back(key);
    }
    return keys;
  }

  Answer Select(Connection& connection, int64_t key) const {
    return connection.Execute("SELECT items FROM " + table_ + " WHERE id = $1::bigint",
                              {std::to_string(key)}, run_.options.statement_timeout);
  }

  Answer Read(Connection& connection, int64_t key, AppendTxn* txn) const {
    Answer answer = Select(connection, key);
    txn->reads.push_back(ReadOf(key, ListIn(answer)));
    return answer;
  }

  Answer Append(Connection& connection, int64_t key, AppendTxn* txn) const {
    txn->appended_to.push_back(key);
    return connection.Execute("INSERT INTO " + table_ +
                                  " AS l VALUES ($1::bigint, $2::text) ON CONFLICT (id) "
                                  "DO UPDATE SET items = l.items || ' ' || excluded.items",
                              {std::to_string(key), std::to_string(txn->id)},
                              run_.options.statement_timeout);
  }

  WorkloadRun& run_;
  const std::string table_ = run_.options.prefix + "_lists";
  std::atomic<uint64_t> tick_{0};
  std::mutex mu_;
  std::vector<AppendTxn> txns_;              // Guarded by mu_.
  std::pair<int64_t, int64_t> last_append_;  // Guarded by mu_: the key and the transaction.
};

}  // namespace

List ParseList(std::string_view text) {
  List list;
  std::istringstream words{std::string(text)};
  for (int64_t id = 0; words >> id;) list.push_back(id);
  return list;
}

std::unique_ptr<CheckedWorkload> MakeAppend(WorkloadRun& run) {
  return std::make_unique<AppendWorkload>(run);
}

}  // namespace borealis::chaos
