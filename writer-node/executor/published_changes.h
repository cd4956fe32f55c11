// Records one statement's changes of a published table in an order that a subscriber can apply.
// Internal to the executor.
//
// Uniqueness is checked for all rows of a statement together, so `SET id = id + 1` succeeds in any
// order. A subscriber checks each row as it comes. So a change that takes a unique key is put off
// until the change that gives the key up has been recorded. Every statement that PostgreSQL accepts
// has such an order, and is recorded as the same changes as there.
//
// Rows that exchange their keys have no such order. One of them then steps aside: it gives up its
// keys by a change of its own before the others, and gets its new values after them.
#pragma once

#include <optional>
#include <vector>

#include "writer-node/catalog/table_feed.h"
#include "writer-node/executor/change_list.h"
#include "writer-node/executor/spilling_sets.h"

namespace borealis::executor {

class TableWriter;

// The unique keys that one change gives up and takes.
struct PassedKeys {
  std::vector<Bytes> given_up;
  std::vector<Bytes> taken;
};

// Lives for one call of TableWriter::Apply() or ApplyAll().
class PublishedChanges {
 public:
  // `may_pass_keys` is false if no change can take a key that another gives up.
  PublishedChanges(ExecState* state, TableWriter* writer, const catalog::TableFeed& feed,
                   bool may_pass_keys);

  bool tracks_keys() const { return order_.has_value(); }
  // Call it for each change in order, and for all of them before Record() for any that takes a key.
  // Requires tracks_keys().
  SqlStatus NoteKeys(const PassedKeys& keys);
  // Changes that take a key must come in the order in which they were noted.
  SqlStatus Record(const RowChange& change, PassedKeys keys);
  // Follows each batch. After the last one it also records the changes that are still put off.
  SqlStatus Flush();

 private:
  struct PutOff {
    RowChange change;
    PassedKeys keys;
  };
  struct Order {
    explicit Order(const ExecState& state);
    KeySet taken;
    // The keys that a change may have to wait for, to the number of the change that does, if any.
    spill::SpillMap held;
    spill::SpillMap put_off;  // by number
    uint64_t put_off_count = 0;
    uint64_t to_come = 0;         // changes that were noted, but not yet given to Record()
    std::vector<uint64_t> woken;  // changes that are put off, and whose key has become free
  };

  SqlStatus CheckAllowed(const RowChange& change) const;
  SqlStatus Add(const Row& before, const Row& after);
  // Makes the change with that number wait for the first of the keys that is held, if one is.
  SqlResult<bool> WaitsForKey(uint64_t number, const PassedKeys& keys);
  SqlStatus Store(uint64_t number, const PutOff& entry);
  SqlResult<std::optional<PutOff>> Load(uint64_t number) const;
  SqlStatus Release(const std::vector<Bytes>& keys);
  SqlStatus RecordWoken();
  SqlStatus StepAside(uint64_t number, PutOff entry);
  // Returns a valid row between the old and the new one that has none of the keys; empty if none.
  SqlResult<Row> RowWithoutKeys(const PutOff& entry) const;

  ExecState* const state_;
  TableWriter* const writer_;
  const catalog::TableFeed& feed_;
  catalog::ChangeRecorder recorder_;
  std::optional<Order> order_;
};

}  // namespace borealis::executor
