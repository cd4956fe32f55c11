// PURE: the SQL files of an application (examples/README.md). The syntax is a part of pgbench's:
//   a statement ends with the line that ends in `;`, or in `\gset`, which stores the columns of its
//   one row in variables of their names;
//   `\set name random(low, high)` draws a whole number;
//   `:name` in a statement is sent as a parameter.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace borealis::chaos {

struct SqlFile {
  struct Draw {
    std::string name;
    int64_t low = 0, high = 0;
  };
  struct Statement {
    std::string sql;
    bool stores_row = false;
  };
  std::vector<Draw> draws;
  std::vector<Statement> statements;
  std::string journal;  // the table that a line `-- journal: name` names
};

// Fails with kInvalidArgument, naming the line.
Result<SqlFile> ParseSqlFile(const std::string& text);

using Variables = std::map<std::string, std::string>;

struct BoundStatement {
  std::string sql;
  std::vector<std::string> parameters;
};
// Replaces each `:name` that is a variable by a parameter, except in quotes and comments.
BoundStatement BindVariables(const std::string& sql, const Variables& variables);

}  // namespace borealis::chaos
