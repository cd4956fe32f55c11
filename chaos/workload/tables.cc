#include "chaos/workload/tables.h"

#include <algorithm>

#include "common/env/thread.h"

namespace borealis::chaos {
namespace {

constexpr env::Duration kTablesRetryPause = std::chrono::milliseconds(200);

// Returns whether the statement itself is at fault, so that trying again would not help.
bool IsWrongStatement(const Answer& answer) {
  return answer.sqlstate.starts_with("42") || answer.sqlstate.starts_with("22") ||
         answer.sqlstate == "0A000";
}

// Runs each statement on any writer that takes it.
Status RunStatements(const WorkloadOptions& options, const std::vector<std::string>& statements) {
  const auto deadline = env::SystemClock().Monotonic() + options.check_timeout;
  RovingSession session(options, 0);
  for (const std::string& statement : statements) {
    for (;;) {
      Connection* connection = session.Get();
      Answer answer;
      answer.message = "no writer takes connections";
      if (connection != nullptr) {
        answer = connection->Execute(statement, {}, options.check_timeout / 4);
      }
      // An attempt whose answer was lost may have worked: then the next one says so.
      if (answer.ok || answer.sqlstate == "42P07" || answer.sqlstate == "23505") break;
      if (IsWrongStatement(answer)) return InvalidArgument(answer.sqlstate + " " + answer.message);
      if (env::SystemClock().Monotonic() >= deadline) {
        return Unavailable(answer.sqlstate + " " + answer.message);
      }
      session.MoveOn();
      env::BlockThreadFor(kTablesRetryPause);
    }
  }
  return Status::Ok();
}

Result<FinalTables> ReadTablesOnce(const WorkloadOptions& options, const Target& target,
                                   const CheckedWorkload& workload) {
  ASSIGN_OR_RETURN(auto connection,
                   Connection::Open(target, options.credentials, options.connect_timeout));
  const auto execute = [&](const std::string& sql) -> Result<FinalTables::Rows> {
    Answer answer = connection->Execute(sql, {}, options.check_timeout / 4);
    if (answer.ok) return std::move(answer.rows);
    if (IsWrongStatement(answer)) return InvalidArgument(answer.sqlstate + " " + answer.message);
    return Unavailable("writer " + target.name + ": " + answer.sqlstate + " " + answer.message);
  };
  RETURN_IF_ERROR(execute("BEGIN ISOLATION LEVEL REPEATABLE READ").status());
  FinalTables state{target.name, {}};
  std::vector<std::string> queries;
  for (const Table& table : workload.Tables()) queries.push_back("SELECT * FROM " + table.name);
  for (std::string& query : workload.FinalQueries()) queries.push_back(std::move(query));
  for (const std::string& query : queries) {
    ASSIGN_OR_RETURN(FinalTables::Rows rows, execute(query));
    std::sort(rows.begin(), rows.end());
    state.tables.push_back(std::move(rows));
  }
  RETURN_IF_ERROR(execute("COMMIT").status());
  return state;
}

}  // namespace

Status DropTables(const WorkloadOptions& options, const CheckedWorkload& workload) {
  std::vector<std::string> statements = workload.TearDown();
  for (const Table& table : workload.Tables()) {
    statements.push_back("DROP TABLE IF EXISTS " + table.name);
  }
  return RunStatements(options, statements).WithContext("cannot drop the workload's tables");
}

Status MakeTables(const WorkloadOptions& options, const CheckedWorkload& workload) {
  RETURN_IF_ERROR(DropTables(options, workload));
  std::vector<std::string> statements;
  for (const Table& table : workload.Tables()) {
    statements.push_back("CREATE TABLE " + table.name + " (" + table.columns + ")");
  }
  for (std::string& statement : workload.SetUp()) statements.push_back(std::move(statement));
  return RunStatements(options, statements).WithContext("cannot make the workload's tables");
}

Result<std::vector<FinalTables>> ReadFinalTables(const WorkloadOptions& options,
                                                 const CheckedWorkload& workload) {
  std::vector<FinalTables> states;
  for (const Target& target : options.targets) {
    const auto deadline = env::SystemClock().Monotonic() + options.check_timeout;
    Result<FinalTables> state = ReadTablesOnce(options, target, workload);
    while (!state.ok() && state.code() != Code::kInvalidArgument &&
           env::SystemClock().Monotonic() < deadline) {
      env::BlockThreadFor(kTablesRetryPause);
      state = ReadTablesOnce(options, target, workload);
    }
    RETURN_IF_ERROR(state.status());
    states.push_back(std::move(*state));
  }
  return states;
}

}  // namespace borealis::chaos
