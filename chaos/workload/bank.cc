#include "chaos/workload/bank.h"

#include <algorithm>
#include <set>

#include "chaos/workload/checked_workload.h"

namespace borealis::chaos {

namespace {

constexpr int64_t kInitialBalance = 1000;
constexpr int kRowsPerInsert = 500;

struct Transfer {
  int64_t id = 0;
  int source = 0;
  int destination = 0;
  int amount = 0;
};

Transfer Draw(const WorkloadOptions& options, env::Random& random, int64_t id) {
  Transfer transfer;
  transfer.id = id;
  transfer.source = static_cast<int>(random.Uniform(options.accounts));
  transfer.destination = static_cast<int>(random.Uniform(options.accounts - 1));
  if (transfer.destination >= transfer.source) transfer.destination++;
  transfer.amount = 1 + static_cast<int>(random.Uniform(100));
  return transfer;
}

class BankWorkload : public CheckedWorkload {
 public:
  explicit BankWorkload(WorkloadRun& run) : run_(run) {}

  std::vector<Table> Tables() const override {
    return {{accounts_, "id integer PRIMARY KEY, balance bigint NOT NULL"},
            {transfers_,
             "id bigint PRIMARY KEY, source integer NOT NULL, destination integer NOT NULL, "
             "amount bigint NOT NULL"}};
  }

  std::vector<std::string> SetUp() const override {
    std::vector<std::string> statements;
    for (int from = 0; from < run_.options.accounts; from += kRowsPerInsert) {
      const int last = std::min(run_.options.accounts, from + kRowsPerInsert) - 1;
      std::string insert = "INSERT INTO " + accounts_ + " (id, balance) VALUES ";
      for (int id = from; id <= last; id++) {
        insert += "(" + std::to_string(id) + ", " + std::to_string(kInitialBalance) + ")";
        if (id < last) insert += ", ";
      }
      statements.push_back(std::move(insert));
    }
    return statements;
  }

  void Step(RovingSession& session, env::Random& random, int64_t id) override {
    const Transfer transfer = Draw(run_.options, random, id);
    const std::string source = std::to_string(transfer.source);
    const std::string destination = std::to_string(transfer.destination);
    const std::string amount = std::to_string(transfer.amount);
    const std::string update = "UPDATE " + accounts_ + " SET balance = balance ";
    const env::Duration timeout = run_.options.statement_timeout;
    Transact(run_, session, id, "BEGIN", [&](Connection& connection) {
      Answer answer =
          connection.Execute(update + "- $2::bigint WHERE id = $1::int", {source, amount}, timeout);
      if (!answer.ok) return answer;
      answer = connection.Execute(update + "+ $2::bigint WHERE id = $1::int", {destination, amount},
                                  timeout);
      if (!answer.ok) return answer;
      return connection.Execute("INSERT INTO " + transfers_ +
                                    " (id, source, destination, amount) VALUES ($1::bigint, "
                                    "$2::int, $3::int, $4::bigint)",
                                {std::to_string(id), source, destination, amount}, timeout);
    });
  }

  Answer Observe(Connection& connection, const std::string& writer, env::Random& random) override {
    const env::Duration timeout = run_.options.statement_timeout;
    // Chosen before the statement is sent, so it must be visible to it, on whichever writer.
    const int64_t id = run_.history.AnyAcknowledged(random.U64());
    if (id == 0) return {};
    Answer found =
        connection.Execute("SELECT count(*) FROM " + transfers_ + " WHERE id = $1::bigint",
                           {std::to_string(id)}, timeout);
    if (!found.ok) return found;
    if (FirstNumber(found) != 1) {
      run_.Anomaly("transfer " + std::to_string(id) +
                   " was acknowledged, and a statement that began later on " + writer + " found " +
                   found.rows[0][0]);
    }
    Answer sum = connection.Execute("SELECT sum(balance), count(*) FROM " + accounts_, {}, timeout);
    const std::vector<std::string> right = {std::to_string(kInitialBalance * run_.options.accounts),
                                            std::to_string(run_.options.accounts)};
    if (sum.ok && sum.rows[0] != right) {
      run_.Anomaly("a snapshot on " + writer + " has the total " + sum.rows[0][0] + " over " +
                   sum.rows[0][1] + " accounts, not " + right[0]);
    }
    return sum;
  }

  void Check(const std::vector<FinalTables>& states, WorkloadReport* report) override {
    std::vector<FinalState> parsed(states.size());
    for (size_t i = 0; i < states.size(); i++) {
      parsed[i].writer = states[i].writer;
      for (const auto& row : states[i].tables[0]) {
        parsed[i].balances[std::stoll(row[0])] = std::stoll(row[1]);
      }
      for (const auto& row : states[i].tables[1]) {
        parsed[i].transfers.push_back(
            {std::stoll(row[0]), std::stoll(row[1]), std::stoll(row[2]), std::stoll(row[3])});
      }
    }
    Verify(run_, parsed, report);
  }

 private:
  WorkloadRun& run_;
  const std::string accounts_ = run_.options.prefix + "_accounts";
  const std::string transfers_ = run_.options.prefix + "_transfers";
};

// Every account must hold what the transfers that are there make of it.
void CheckLedger(WorkloadRun& run, const FinalState& state) {
  std::map<int64_t, int64_t> expected;
  for (int id = 0; id < run.options.accounts; id++) expected[id] = kInitialBalance;
  for (const auto& row : state.transfers) {
    expected[row.source] -= row.amount;
    expected[row.destination] += row.amount;
  }
  for (const auto& [id, balance] : expected) {
    auto found = state.balances.find(id);
    if (found == state.balances.end()) {
      run.Anomaly("account " + std::to_string(id) + " is missing on " + state.writer);
    } else if (found->second != balance) {
      run.Anomaly("account " + std::to_string(id) + " holds " + std::to_string(found->second) +
                  " on " + state.writer + ", but its transfers make it " + std::to_string(balance));
    }
  }
}

}  // namespace

std::unique_ptr<CheckedWorkload> MakeBank(WorkloadRun& run) {
  return std::make_unique<BankWorkload>(run);
}

void Verify(WorkloadRun& run, const std::vector<FinalState>& states, WorkloadReport* report) {
  auto told = run.history.transfers();
  std::set<int64_t> lost;
  std::set<int64_t> duplicated;
  for (const FinalState& state : states) {
    std::set<int64_t> present;
    for (const auto& row : state.transfers) {
      if (!present.insert(row.id).second) duplicated.insert(row.id);
      auto known = told.find(row.id);
      if (known == told.end() || known->second == Told::kRefused) {
        run.Anomaly("transfer " + std::to_string(row.id) + " is there on " + state.writer +
                    ", but its client was told that it was not done");
      }
    }
    for (const auto& [id, word] : told) {
      if (word == Told::kAcknowledged && present.count(id) == 0) lost.insert(id);
    }
    CheckLedger(run, state);
  }
  report->lost = lost.size();
  report->duplicated = duplicated.size();
  std::lock_guard<std::mutex> lock(run.mu);
  // What is lost comes first: a state that lost transfers brings enough other findings to hide
  // them.
  std::vector<std::string> findings;
  for (int64_t id : lost) {
    if (findings.size() >= kFindingsMax / 2) break;
    findings.push_back("transfer " + std::to_string(id) + " was acknowledged and is lost");
  }
  run.findings.insert(run.findings.begin(), findings.begin(), findings.end());
  run.findings.resize(std::min(run.findings.size(), kFindingsMax));
  for (const auto& row : states.empty() ? std::vector<FinalState::Row>{} : states[0].transfers) {
    auto known = told.find(row.id);
    if (known != told.end() && known->second == Told::kInDoubt) report->in_doubt_committed++;
  }
}

}  // namespace borealis::chaos
