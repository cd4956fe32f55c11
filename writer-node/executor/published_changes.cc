#include "writer-node/executor/published_changes.h"

#include "writer-node/catalog/publication_descriptors.h"

namespace borealis::executor {

PublishedChanges::PublishedChanges(ExecState* state, const catalog::TableFeed& feed,
                                   bool may_pass_keys)
    : state_(state), feed_(feed), recorder_(&state->txn()) {
  if (may_pass_keys) taken_.emplace(*state);
}

SqlStatus PublishedChanges::CheckAllowed(const RowChange& change) const {
  if (change.before.empty()) return {};
  return feed_.CheckAllowed(change.after.empty() ? catalog::kPublishDelete
                                                 : catalog::kPublishUpdate);
}

SqlStatus PublishedChanges::NoteKeys(const RowChange& change, ByteView row_key,
                                     std::span<const ByteView> given_up,
                                     std::span<const ByteView> taken) {
  for (const ByteView key : given_up) {
    SQL_ASSIGN_OR_RETURN(const bool passed_on, taken_->Contains(key));
    if (!passed_on) continue;
    if (!deleted_early_) deleted_early_.emplace(*state_);
    SQL_RETURN_IF_ERROR(deleted_early_->Insert(row_key).status());
    SQL_RETURN_IF_ERROR(feed_.CheckAllowed(catalog::kPublishDelete));
    SQL_RETURN_IF_ERROR(state_->TxnError(recorder_.Add(feed_, change.before, {})));
    break;
  }
  for (const ByteView key : taken) SQL_RETURN_IF_ERROR(taken_->Insert(key).status());
  return {};
}

SqlStatus PublishedChanges::Record(const RowChange& change, ByteView row_key) {
  SQL_RETURN_IF_ERROR(CheckAllowed(change));
  bool deleted = false;
  if (deleted_early_ && !change.before.empty()) {
    SQL_ASSIGN_OR_RETURN(deleted, deleted_early_->Contains(row_key));
  }
  if (!deleted) return state_->TxnError(recorder_.Add(feed_, change.before, change.after));
  if (change.after.empty()) return {};
  return state_->TxnError(recorder_.Add(feed_, {}, change.after));
}

}  // namespace borealis::executor
