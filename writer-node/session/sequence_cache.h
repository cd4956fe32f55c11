// Holds the sequence values that a session has drawn and not used yet. docs/design/sequences.md.
#pragma once

#include <cstdint>
#include <map>

#include "common/wire/sequences.h"
#include "writer-node/catalog/catalog.h"

namespace borealis::session {

// With CACHE 1, values are held only within a statement that draws many. With a larger CACHE they
// are held for the session's life, as in PostgreSQL.
class SequenceCache {
 public:
  SequenceCache(catalog::Catalog* catalog, const env::Clock* clock)
      : catalog_(catalog), clock_(clock) {}

  // Fails as Catalog::DrawValues does.
  Result<int64_t> Next(txn::Txn* txn, const catalog::SequenceDescriptor& sequence);
  // Gives back what the statement has drawn of sequences with CACHE 1 and not used.
  void EndStatement();
  void Forget(TableId sequence);
  void Clear();

 private:
  struct Held {
    wire::SequenceRun run;
    uint64_t epoch = 0;  // of the descriptor; ALTER SEQUENCE makes the run void
    env::MonotonicTime drawn;
    uint64_t used_of_run = 0;
    uint64_t used = 0;
  };

  catalog::Catalog* const catalog_;
  const env::Clock* const clock_;
  std::map<TableId, Held> of_statement_;
  std::map<TableId, Held> of_session_;
};

}  // namespace borealis::session
