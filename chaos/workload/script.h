// The workload SQL: the user's own transactions, on the user's tables.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace borealis::chaos {

struct Script {
  struct Transaction {
    uint64_t weight = 1;
    std::vector<std::string> statements;
  };
  struct Range {
    int64_t min = 0, max = 0;
  };
  std::vector<Transaction> transactions;
  std::map<std::string, Range> variables;
};

// Parses {"transactions": [{"weight": 1, "statements": ["..."]}], "variables": {"id": {"min": 1,
// "max": 9}}}. Fails with kInvalidArgument.
Result<Script> ParseScript(const std::string& json);

// Replaces each :name that has a value, as pgbench does: also within quotes, but not in a ::cast.
std::string SubstituteVariables(const std::string& statement,
                                const std::map<std::string, int64_t>& values);

}  // namespace borealis::chaos
