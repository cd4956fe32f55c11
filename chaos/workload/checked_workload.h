// What a workload defines: its tables, its transaction, and its checks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "chaos/workload/client.h"

namespace borealis::chaos {

struct Table {
  std::string name;
  std::string columns;  // As in CREATE TABLE.
};

// The workload's tables as one writer shows them after the load, all in one snapshot.
struct FinalTables {
  using Rows = std::vector<std::vector<std::string>>;
  std::string writer;
  std::vector<Rows> tables;  // Those of Tables(), then of FinalQueries(), each sorted as text.
};

// Step and Observe run on many threads at once; Check runs after they have ended.
class CheckedWorkload {
 public:
  virtual ~CheckedWorkload() = default;

  virtual std::vector<Table> Tables() const = 0;
  // Returns the statements that follow CREATE TABLE. Repeating one must fail or change nothing.
  virtual std::vector<std::string> SetUp() const { return {}; }
  // Returns the statements that drop what SetUp made beside the tables.
  virtual std::vector<std::string> TearDown() const { return {}; }
  // Returns the queries whose rows Check gets after those of the tables.
  virtual std::vector<std::string> FinalQueries() const { return {}; }
  // Runs one transaction by Transact. No other transaction has the same `id`.
  virtual void Step(RovingSession& session, env::Random& random, int64_t id) = 0;
  // Checks that a new snapshot on `writer` holds what was acknowledged before. Returns the answer
  // that ended the check, which is not ok if nothing could be checked.
  virtual Answer Observe(Connection& connection, const std::string& writer,
                         env::Random& random) = 0;
  // Compares the tables with what the clients were told. There is at least one state.
  virtual void Check(const std::vector<FinalTables>& states, WorkloadReport* report) = 0;
};

// Each borrows `run`.
std::unique_ptr<CheckedWorkload> MakeBank(WorkloadRun& run);
std::unique_ptr<CheckedWorkload> MakeAppend(WorkloadRun& run);
std::unique_ptr<CheckedWorkload> MakeCounter(WorkloadRun& run);
std::unique_ptr<CheckedWorkload> MakeQueue(WorkloadRun& run);
std::unique_ptr<CheckedWorkload> MakeScript(WorkloadRun& run);

}  // namespace borealis::chaos
