#include "chaos/workload/script.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <utility>

#include "chaos/workload/checked_workload.h"
#include "common/env/thread.h"

namespace borealis::chaos {
namespace {

bool IsVariableCharacter(char c) {
  return c == '_' || std::isalnum(static_cast<unsigned char>(c)) != 0;
}

// Throws where a field is missing or has the wrong type.
Result<Script> ScriptOf(const nlohmann::json& json) {
  constexpr int64_t kWeightMax = 1'000'000;
  Script script;
  for (const nlohmann::json& given : json.at("transactions")) {
    const int64_t weight = given.value("weight", int64_t{1});
    auto statements = given.at("statements").get<std::vector<std::string>>();
    if (weight < 1 || weight > kWeightMax || statements.empty()) {
      return InvalidArgument("a transaction needs statements, and a weight from 1 to 1000000");
    }
    script.transactions.push_back({static_cast<uint64_t>(weight), std::move(statements)});
  }
  if (script.transactions.empty()) return InvalidArgument("there is no transaction");
  const nlohmann::json variables = json.value("variables", nlohmann::json::object());
  for (const auto& [name, given] : variables.items()) {
    const Script::Range range{given.at("min").get<int64_t>(), given.at("max").get<int64_t>()};
    if (name.empty() || std::isdigit(static_cast<unsigned char>(name[0])) != 0 ||
        !std::ranges::all_of(name, IsVariableCharacter)) {
      return InvalidArgument("the variable \"" + name + "\" is not named like an identifier");
    }
    if (range.min > range.max) return InvalidArgument("the variable " + name + " has min > max");
    script.variables[name] = range;
  }
  return script;
}

class ScriptWorkload : public CheckedWorkload {
 public:
  explicit ScriptWorkload(WorkloadRun& run) : run_(run), script_(run.options.script) {
    for (const Script::Transaction& transaction : script_.transactions) {
      weights_ += transaction.weight;
    }
  }

  std::vector<Table> Tables() const override { return {}; }

  // A transaction that fails is counted and not repeated.
  void Step(RovingSession& session, env::Random& random, int64_t) override {
    Connection* const connection = session.Get();
    const env::MonotonicTime began = env::SystemClock().Monotonic();
    Answer answer;
    answer.message = "no writer takes connections";
    if (connection != nullptr) answer = Run(*connection, random);
    const env::MonotonicTime ended = env::SystemClock().Monotonic();
    if (answer.ok) {
      run_.history.Count();
      run_.gaps.Acknowledged(ended);
      return run_.meter.Succeeded(began, ended);
    }
    run_.history.Error(answer);
    run_.meter.Failed(answer, ended);
    if (connection != nullptr &&
        (answer.lost || !connection->Execute("ROLLBACK", {}, run_.options.statement_timeout).ok)) {
      session.MoveOn();
    }
    env::BlockThreadFor(kRetryPause);
  }

  // Nothing is known of the user's tables, so nothing is checked.
  Answer Observe(Connection&, const std::string&, env::Random&) override { return {}; }
  void Check(const std::vector<FinalTables>&, WorkloadReport*) override {}

 private:
  Answer Run(Connection& connection, env::Random& random) const {
    std::map<std::string, int64_t> values;
    for (const auto& [name, range] : script_.variables) {
      const auto first = static_cast<uint64_t>(range.min);
      const uint64_t span = std::min(static_cast<uint64_t>(range.max) - first, UINT64_MAX - 1);
      values[name] = static_cast<int64_t>(first + random.Uniform(span + 1));
    }
    auto picked = script_.transactions.begin();
    for (uint64_t left = random.Uniform(weights_); left >= picked->weight; ++picked) {
      left -= picked->weight;
    }
    // A slow statement is no fault here, so it may take as long as the run.
    const env::Duration timeout = std::max(run_.options.statement_timeout, run_.options.duration);
    Answer answer;
    for (const std::string& statement : picked->statements) {
      answer = connection.Execute(SubstituteVariables(statement, values), {}, timeout);
      if (!answer.ok) break;
    }
    return answer;
  }

  WorkloadRun& run_;
  const Script& script_;
  uint64_t weights_ = 0;
};

}  // namespace

Result<Script> ParseScript(const std::string& json) {
  try {
    return ScriptOf(nlohmann::json::parse(json));
  } catch (const nlohmann::json::exception& e) {
    return InvalidArgument(e.what());
  }
}

std::string SubstituteVariables(const std::string& statement,
                                const std::map<std::string, int64_t>& values) {
  std::string out;
  for (auto at = statement.begin(); at != statement.end();) {
    const bool begins = *at == ':' && (at == statement.begin() || at[-1] != ':');
    const auto end =
        begins ? std::find_if_not(at + 1, statement.end(), IsVariableCharacter) : at + 1;
    const auto value = begins ? values.find(std::string(at + 1, end)) : values.end();
    if (value == values.end()) {
      out.append(at, end);
    } else {
      // "1-:n" must not become a comment.
      if (value->second < 0 && out.ends_with('-')) out += ' ';
      out += std::to_string(value->second);
    }
    at = end;
  }
  return out;
}

std::unique_ptr<CheckedWorkload> MakeScript(WorkloadRun& run) {
  return std::make_unique<ScriptWorkload>(run);
}

}  // namespace borealis::chaos
