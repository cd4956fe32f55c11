// Records one statement's changes of a published table in an order that a subscriber can apply.
// Internal to the executor.
//
// Uniqueness is checked for all rows of a statement together, so `SET id = id + 1` succeeds in any
// order. A subscriber checks each row as it comes. So a row that gives up a unique key which an
// earlier row has taken is recorded as a DELETE before that row, and an INSERT in its own place.
#pragma once

#include <optional>
#include <span>

#include "writer-node/catalog/table_feed.h"
#include "writer-node/executor/change_list.h"
#include "writer-node/executor/spilling_sets.h"

namespace borealis::executor {

// Lives for one call of TableWriter::Apply() or ApplyAll().
class PublishedChanges {
 public:
  // `may_pass_keys` is false if no change can take a key that another gives up.
  PublishedChanges(ExecState* state, const catalog::TableFeed& feed, bool may_pass_keys);

  bool tracks_keys() const { return taken_.has_value(); }
  // Call it for each change in order, and before Record() for it or any earlier change that takes
  // a key. `row_key` is the primary key before the change. Requires tracks_keys().
  SqlStatus NoteKeys(const RowChange& change, ByteView row_key, std::span<const ByteView> given_up,
                     std::span<const ByteView> taken);
  SqlStatus Record(const RowChange& change, ByteView row_key);
  SqlStatus Flush() { return state_->TxnError(recorder_.Flush()); }

 private:
  SqlStatus CheckAllowed(const RowChange& change) const;

  ExecState* const state_;
  const catalog::TableFeed& feed_;
  catalog::ChangeRecorder recorder_;
  std::optional<KeySet> taken_;
  std::optional<KeySet> deleted_early_;  // primary keys; none while there is no such row
};

}  // namespace borealis::executor
