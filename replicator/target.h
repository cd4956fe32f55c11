// The warehouse. Its schema borealis_replication records what has been replicated, in the same
// transactions as the rows, so every change is applied exactly once.
#pragma once

#include <memory>
#include <string>

#include "replicator/statements.h"

namespace borealis::replicator {

// Nothing takes effect before Commit.
class Target {
 public:
  // Takes over from any other process that replicates under that name: its next commit fails.
  static Result<Target> Open(std::unique_ptr<sql_client::Stream> stream, const std::string& name);

  // Everything below this position is committed. 0 if nothing is.
  Lsn position() const { return position_; }
  const Tables& tables() const { return tables_; }

  // Records that the rows of a table are no longer followed.
  void MarkOutOfDate(const std::string& name);
  // Requires CanFollow.
  Status AddColumns(const Table& published);
  // Creates or empties the table, and fills it in the source's snapshot at `snapshot`. Returns the
  // number of rows. A table that holds rows of somebody else is refused.
  Result<uint64_t> Copy(const Table& published, sql_client::Stream& source, Lsn snapshot);

  Script& script() { return script_; }
  // Runs the script and empties it.
  Status Send();
  Status Commit(Lsn position);

 private:
  Target(std::unique_ptr<sql_client::Stream> stream, const std::string& name);
  Result<sql_client::Stream::Rows> Run(const std::string& sql);
  Status Reshape(const Table& published, Lsn copied_at);
  Status Empty(const Table& published);

  std::unique_ptr<sql_client::Stream> stream_;
  std::string quoted_name_;
  std::string mine_;  // condition for this replication's rows
  std::string epoch_;
  Lsn position_ = 0;
  bool in_transaction_ = false;
  Tables tables_;
  Script script_;
};

}  // namespace borealis::replicator
