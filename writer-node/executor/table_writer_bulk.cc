// Writes a batch of new rows through txn::BulkInserter.
#include <algorithm>

#include "writer-node/executor/code_host.h"
#include "writer-node/executor/table_writer.h"

namespace borealis::executor {
namespace {

// For fewer rows a look at a key range is no cheaper than one at their keys.
constexpr size_t kBulkRowsMin = 32;

}  // namespace

bool TableWriter::MayInsertInBulk(std::span<const RowChange> changes) const {
  const CodeHost* const code = state_->context.code;
  const auto checks_later = [](const catalog::IndexDescriptor& index) {
    return index.deferrable || index.is_exclusion();
  };
  return changes.size() >= kBulkRowsMin && !changes_.holds_back() &&
         (code == nullptr || code->readers.empty()) &&
         std::ranges::none_of(table().secondary, checks_later) &&
         std::ranges::all_of(changes, [](const RowChange& c) { return c.before.empty(); });
}

SqlResult<bool> TableWriter::TryInsertInBulk(std::span<const RowChange> changes,
                                             const std::vector<Step>& steps) {
  if (!MayInsertInBulk(changes)) return false;
  if (bulk_ == nullptr) bulk_ = std::make_unique<txn::BulkInserter>(&state_->txn());
  const bool has_row_ids = table().columns.back().hidden;
  if (!bulk_->MayTake(has_row_ids ? ByteView() : steps.back().new_key)) return false;

  const auto columns = catalog::RowColumnsOf(table());
  Bytes values;
  std::vector<size_t> ends;
  ends.reserve(changes.size());
  for (const RowChange& change : changes) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    sql::EncodeRow(table().schema_version, columns, change.after.data(), &values,
                   state_->txn().RowStamp());
    ends.push_back(values.size());
  }
  txn::BulkInserter::Batch batch;
  auto& rows = has_row_ids ? batch.row_ids : batch.unique;
  rows.reserve(steps.size());
  for (size_t i = 0, begin = 0; i < steps.size(); begin = ends[i++]) {
    rows.push_back({steps[i].new_key, ByteView(values).substr(begin, ends[i] - begin)});
  }
  for (const Step& step : steps) {
    for (const EntryChange& entry : step.entries) {
      (entry.after->exclusive ? batch.unique : batch.unchecked)
          .push_back({entry.after->key, entry.after->value});
    }
  }
  current_ = 0;
  const Result<bool> inserted = bulk_->TryInsert(&batch);
  if (!inserted.ok()) return state_->TxnError(inserted.status());
  return *inserted;
}

}  // namespace borealis::executor
