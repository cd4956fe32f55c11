#include "chaos/workload/application.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <mutex>
#include <set>

#include "common/env/file.h"

namespace borealis::chaos {
namespace {

std::string ExampleFolder(std::string type) {
  for (char& c : type) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return type;
}

std::string SchemaName(const WorkloadOptions& options) {
  return options.prefix + "_" +
         (options.application_dir.empty() ? ExampleFolder(options.type) : "application");
}

Result<SqlFile> LoadSqlFile(const WorkloadOptions& options, const std::string& file) {
  if (options.application_dir.empty()) {
    const auto found = ExampleFiles().find(ExampleFolder(options.type) + "/" + file);
    if (found == ExampleFiles().end()) return InvalidArgument("unknown workload " + options.type);
    return ParseSqlFile(found->second);
  }
  const std::string path = env::JoinPath(options.application_dir, file);
  ASSIGN_OR_RETURN(const Bytes text, env::PosixFileSystem().ReadFile(path));
  Result<SqlFile> parsed = ParseSqlFile(text);
  if (!parsed.ok()) return parsed.status().WithContext(path);
  return parsed;
}

class ApplicationWorkload : public CheckedWorkload {
 public:
  ApplicationWorkload(WorkloadRun& run, Application application)
      : run_(run), application_(std::move(application)) {}

  std::vector<Table> Tables() const override { return {}; }

  std::vector<std::string> SetUp() const override {
    std::vector<std::string> statements = {"CREATE SCHEMA IF NOT EXISTS " + schema_};
    for (const SqlFile::Statement& statement : application_.schema.statements) {
      statements.push_back(statement.sql);
    }
    return statements;
  }

  std::vector<std::string> TearDown() const override {
    return {"DROP SCHEMA IF EXISTS " + schema_ + " CASCADE"};
  }

  std::vector<std::string> FinalQueries() const override {
    std::vector<std::string> queries = {"SELECT id FROM " + application_.load.journal};
    for (const SqlFile::Statement& query : application_.invariant.statements) {
      queries.push_back(query.sql);
    }
    return queries;
  }

  void Step(RovingSession& session, env::Random& random, int64_t id) override {
    Variables variables = {{"id", std::to_string(id)}};
    for (const SqlFile::Draw& draw : application_.load.draws) {
      const uint64_t offset = random.Uniform(static_cast<uint64_t>(draw.high - draw.low) + 1);
      variables[draw.name] = std::to_string(draw.low + static_cast<int64_t>(offset));
    }
    Transact(run_, session, id, "BEGIN ISOLATION LEVEL READ COMMITTED",
             [&](Connection& connection) { return RunLoadFile(connection, variables); });
  }

  Answer Observe(Connection& connection, const std::string& writer, env::Random& random) override {
    // Chosen before the statement is sent, so it must be visible to it, on whichever writer.
    const int64_t id = run_.history.AnyAcknowledged(random.U64());
    if (id == 0) return {};
    Answer found =
        connection.Execute("SELECT count(*) FROM " + application_.load.journal + " WHERE id = $1",
                           {std::to_string(id)}, run_.options.statement_timeout);
    if (!found.ok) return found;
    if (FirstNumber(found) == 0) {
      run_.Anomaly("transaction " + std::to_string(id) +
                   " was acknowledged, and a later statement on " + writer + " did not find it");
    }
    return InvariantIsDue(writer) ? CheckInvariant(connection, writer) : found;
  }

  void Check(const std::vector<FinalTables>& states, WorkloadReport* report) override {
    for (const FinalTables& state : states) {
      for (size_t i = 1; i < state.tables.size(); i++)
        ReportViolations(state.tables[i], state.writer);
    }
    // The caller reports writers whose tables differ, so one journal stands for all.
    const auto told = run_.history.transfers();
    std::set<int64_t> present;
    for (const auto& row : states[0].tables[0]) {
      const int64_t id = std::strtoll(row[0].c_str(), nullptr, 10);
      const auto known = told.find(id);
      if (!present.insert(id).second) {
        report->duplicated++;
        run_.Finding("transaction " + row[0] + " was applied twice");
      } else if (known == told.end() || known->second == Told::kRefused) {
        run_.Anomaly("transaction " + row[0] + " took effect, but its client was told otherwise");
      } else if (known->second == Told::kInDoubt) {
        report->in_doubt_committed++;
      }
    }
    for (const auto& [id, word] : told) {
      if (word != Told::kAcknowledged || present.contains(id)) continue;
      report->lost++;
      run_.Finding("transaction " + std::to_string(id) + " was acknowledged and is lost");
    }
  }

 private:
  Answer RunLoadFile(Connection& connection, Variables variables) {
    Answer answer;
    for (const SqlFile::Statement& statement : application_.load.statements) {
      const BoundStatement bound = BindVariables(statement.sql, variables);
      answer = connection.Execute(bound.sql, bound.parameters, run_.options.statement_timeout);
      if (answer.ok && statement.stores_row && answer.rows.size() != 1) {
        answer.ok = false;
        answer.sqlstate = "21000";
        answer.message = "a statement with \\gset did not return one row";
      }
      // These would fail at every attempt: a cardinality or data error, a constraint, bad syntax.
      for (const char* error_class : {"21", "22", "23", "42"}) {
        if (!answer.sqlstate.starts_with(error_class)) continue;
        run_.Anomaly("the load failed: " + answer.sqlstate + " " + answer.message);
      }
      if (!answer.ok) break;
      for (size_t i = 0; statement.stores_row && i < answer.columns.size(); i++) {
        variables[answer.columns[i]] = answer.rows[0][i];
      }
    }
    return answer;
  }

  bool InvariantIsDue(const std::string& writer) {
    if (!run_.options.check_during_load) return false;
    const std::lock_guard lock(mu_);
    return env::SystemClock().Monotonic() >= next_invariant_[writer];
  }

  // The invariant reads whole tables, so it gets a tenth of a writer's time at most.
  Answer CheckInvariant(Connection& connection, const std::string& writer) {
    const env::MonotonicTime began = env::SystemClock().Monotonic();
    Answer answer;
    for (const SqlFile::Statement& query : application_.invariant.statements) {
      answer = connection.Execute(query.sql, {}, run_.options.check_timeout / 4);
      if (!answer.ok) return answer;
      ReportViolations(answer.rows, writer);
    }
    const env::Duration took = env::SystemClock().Monotonic() - began;
    const std::lock_guard lock(mu_);
    next_invariant_[writer] = began + std::max<env::Duration>(10 * took, std::chrono::seconds(1));
    return answer;
  }

  void ReportViolations(const FinalTables::Rows& rows, const std::string& writer) {
    for (const auto& row : rows) {
      run_.Anomaly("on " + writer + ", " + (row.empty() ? "the invariant is violated" : row[0]));
    }
  }

  WorkloadRun& run_;
  const Application application_;
  const std::string schema_ = SchemaName(run_.options);
  std::mutex mu_;
  std::map<std::string, env::MonotonicTime> next_invariant_;  // By writer. Guarded by mu_.
};

}  // namespace

std::vector<std::string> ExampleTypes() {
  std::vector<std::string> types;
  for (const auto& [path, text] : ExampleFiles()) {
    if (!path.ends_with("/load.sql")) continue;
    std::string& type = types.emplace_back(path.substr(0, path.find('/')));
    type[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(type[0])));
  }
  return types;
}

Result<Application> LoadApplication(const WorkloadOptions& options) {
  Application application;
  ASSIGN_OR_RETURN(application.schema, LoadSqlFile(options, "schema.sql"));
  ASSIGN_OR_RETURN(application.load, LoadSqlFile(options, "load.sql"));
  ASSIGN_OR_RETURN(application.invariant, LoadSqlFile(options, "invariant.sql"));
  if (application.load.journal.empty()) {
    return InvalidArgument("load.sql lacks a line `-- journal: <table>`");
  }
  return application;
}

// The database `postgres` has optimistic row locks by default; a new one has these.
std::string ApplicationSettings(const WorkloadOptions& options) {
  return "-c search_path=" + SchemaName(options) + " -c borealis.locks=wait";
}

std::unique_ptr<CheckedWorkload> MakeApplication(WorkloadRun& run, Application application) {
  return std::make_unique<ApplicationWorkload>(run, std::move(application));
}

}  // namespace borealis::chaos
