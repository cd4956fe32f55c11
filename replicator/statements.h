// PURE: the SQL that the target runs.
#pragma once

#include <string>
#include <vector>

#include "replicator/messages.h"

namespace borealis::replicator {

// A table with the columns that the stream sends for it at present.
struct Relation {
  const Table* table = nullptr;
  std::vector<Column> columns = {};
};

// Returns the quoted names, separated by commas.
std::string ColumnList(const std::vector<Column>& columns);
// Returns whether the target's table has every column that is sent, and the same key.
bool Fits(const Relation& relation);

// Returns what gives the target's table the columns of `wanted`. `present` is what it had, and
// `key_name` the name of its primary key, if any.
std::string ReshapeStatements(const Table& present, const Table& wanted,
                              const std::string& key_name);

// Collects changes as a script.
class Script {
 public:
  // Adds an insert, update or delete. Requires Fits(relation).
  Status AddChange(const Relation& relation, const Message& change);
  void Add(const std::string& statement);
  size_t size() const { return text_.size(); }
  std::string Take();

 private:
  std::string text_;
  std::string open_insert_;  // how the last statement starts, if it can take more rows
};

}  // namespace borealis::replicator
