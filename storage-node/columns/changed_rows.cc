#include "storage-node/columns/changed_rows.h"

#include <utility>

#include "common/base/test_build.h"

namespace borealis::columns {

ChangedRows::ChangedRows(const KeyList& keys, const std::vector<Change>& changes,
                         fragment::Runner* runner)
    : runner_(runner) {
  Bytes key;
  for (const Change& change : changes) {
    if (kTestBuild && planted_missed_deletes && change.is_delete) continue;
    size_t row = keys.LowerBound(change.key);
    if (row < keys.size()) keys.Read(row, &key);
    if (row < keys.size() && key == change.key) hidden_.push_back(row++);
    if (change.is_delete) continue;
    rows_.push_back(change.value);
    precedes_.push_back(row);
  }
}

void ChangedRows::Hide(size_t first_row, std::span<uint8_t> mask) {
  const size_t end = first_row + mask.size();
  for (; hidden_passed_ < hidden_.size() && hidden_[hidden_passed_] < end; ++hidden_passed_) {
    if (hidden_[hidden_passed_] >= first_row) mask[hidden_[hidden_passed_] - first_row] = 0;
  }
}

sql::SqlStatus ChangedRows::AddBefore(size_t row) {
  const size_t first = added_;
  while (added_ < rows_.size() && precedes_[added_] <= row) ++added_;
  return runner_->AddStored(std::span(rows_).subspan(first, added_ - first));
}

}  // namespace borealis::columns
