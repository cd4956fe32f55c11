#include "common/fragment/runner.h"

#include <algorithm>
#include <utility>

#include "common/fragment/portable.h"

namespace borealis::fragment {
namespace {

constexpr size_t kResultBytesGoal = 512u << 10;
constexpr size_t kGroupBytesGoal = 2u << 20;  // in memory, which is several times their records
constexpr size_t kHeldBytesMax = 16u << 20;
constexpr size_t kStoredRowBytesMax = 1u << 20;
constexpr size_t kStateBytes = 128;

sql::SqlStatus TooLarge() {
  return {"54000", "the fragment needs too much memory"};
}

Status RefusalOf(const sql::SqlStatus& status) {
  if (status.ok()) return Status::Ok();
  if (status.sqlstate() == "57014") return DeadlineExceeded("the fragment took too long");
  return InvalidArgument("the fragment cannot be run on these rows");
}

// FoldConstants() also sorts long IN lists.
Fragment WithFoldedFilter(Fragment fragment) {
  if (fragment.filter != nullptr) sql::FoldConstants(&fragment.filter);
  return fragment;
}

}  // namespace

Runner::Runner(Fragment fragment, std::function<bool()> expired)
    : fragment_(WithFoldedFilter(std::move(fragment))),
      expired_(std::move(expired)),
      decoder_(fragment_.columns),
      decoded_(fragment_.columns.size()),
      filter_(fragment_.filter.get(), &context_, [this] { return CheckCancel(); }) {
  context_.session = this;
  if (fragment_.aggregates) PrepareAggregation();
}

sql::SqlStatus Runner::CheckCancel() {
  return expired_() ? sql::SqlStatus("57014", "out of time") : sql::SqlStatus();
}

void Runner::PrepareAggregation() {
  auto columns = sql::BatchProjection::ColumnsOf(fragment_.keys);
  std::vector<sql::Type> key_types;
  key_types.reserve(fragment_.keys.size());
  for (const sql::ExprPtr& key : fragment_.keys) key_types.push_back(key->type);
  for (const Call& call : fragment_.calls) {
    const int filter = call.filter == nullptr ? -1 : static_cast<int>(columns.size());
    if (filter >= 0) columns.push_back({call.filter.get()});
    layouts_.push_back({call.aggregate, filter, columns.size()});
    std::vector<sql::Type>& types = argument_types_.emplace_back();
    for (const sql::ExprPtr& arg : call.args) {
      columns.push_back({arg.get(), filter});
      types.push_back(arg->type);
    }
  }
  values_.emplace(std::move(columns), &context_, [this] { return CheckCancel(); });
  groups_.emplace(key_types);
}

bool Runner::full() const {
  return records_.size() >= kResultBytesGoal || group_bytes_ >= kGroupBytesGoal;
}

Status Runner::Add(std::span<const ByteView> rows) {
  while (!rows.empty()) {
    const size_t count = std::min(rows.size(), decoded_.rows_max());
    RETURN_IF_ERROR(RefusalOf(AddBatch(rows.first(count))));
    rows = rows.subspan(count);
  }
  return Status::Ok();
}

sql::SqlStatus Runner::AddBatch(std::span<const ByteView> stored) {
  SQL_RETURN_IF_ERROR(CheckCancel());
  decoded_.Reserve(stored.size());
  for (size_t i = 0; i < stored.size(); ++i) {
    if (stored[i].size() > kStoredRowBytesMax) return TooLarge();
    sql::Datum* const row = decoded_.row(i);
    SQL_RETURN_IF_BASE_ERROR(decoder_.BorrowValues(stored[i], row));
    // The types are the request's word, which the rows need not bear out.
    for (size_t column = 0; column < decoded_.width(); ++column) {
      if (!IsPortableValue(fragment_.columns[column].type.oid, row[column])) return TooLarge();
    }
  }
  SQL_ASSIGN_OR_RETURN(sql::RowBatch rows, filter_.Apply(decoded_.First(stored.size())));
  if (!fragment_.aggregates) return AddRows(rows);
  while (!rows.empty()) {
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch values, values_->Apply(&rows));
    SQL_RETURN_IF_ERROR(AddToStates(values));
  }
  return {};
}

sql::SqlStatus Runner::AddRows(sql::RowBatch rows) {
  Bytes record;
  for (const sql::Datum* row : rows) {
    record.clear();
    // The defaults of added columns are filled in, so the row is of the newest schema version.
    sql::EncodeRow(UINT32_MAX, fragment_.columns, row, &record);
    SQL_RETURN_IF_ERROR(AppendRecord(record));
  }
  return {};
}

sql::SqlStatus Runner::AddToStates(sql::RowBatch values) {
  uint32_t groups[sql::kBatchRowsMax] = {};
  for (size_t i = 0; i < values.size(); ++i) {
    const sql::KeyTable::Hash hash = groups_->HashOf(values[i]);
    groups[i] = groups_->Find(values[i], hash);
    if (groups[i] != sql::KeyTable::kAbsent) continue;
    groups[i] = groups_->Add(values[i], hash);
    group_bytes_ += sql::BytesOfValues(values[i], groups_->width()) + sql::KeyTable::kEntryBytes +
                    kStateBytes * layouts_.size();
    for (size_t call = 0; call < layouts_.size(); ++call) {
      owned_states_.push_back(
          sql::MakeAggregateState(*layouts_[call].aggregate, {.args = argument_types_[call]}));
      states_.push_back(owned_states_.back().get());
    }
    if (group_bytes_ > kHeldBytesMax) return TooLarge();
  }
  for (size_t call = 0; call < layouts_.size(); ++call) {
    const sql::CallLayout& layout = layouts_[call];
    // min and max may keep any of their values. Counting all long ones is a safe bound.
    for (size_t i = 0; layout.aggregate->keeps_values && i < values.size(); ++i) {
      const size_t bytes = values[i][layout.arguments].memory_bytes();
      if (bytes > 2 * kStateBytes) group_bytes_ += bytes;
    }
    if (group_bytes_ > kHeldBytesMax) return TooLarge();
    SQL_RETURN_IF_ERROR(
        sql::AddToGroups(layout, values, groups, states_.data() + call, layouts_.size()));
  }
  return {};
}

sql::SqlStatus Runner::AppendRecord(ByteView record) {
  PutVarint(&records_, record.size());
  records_ += record;
  return records_.size() > kHeldBytesMax ? TooLarge() : sql::SqlStatus();
}

sql::SqlStatus Runner::SaveGroups() {
  Bytes record;
  for (uint32_t group = 0; group < groups_->size(); ++group) {
    record.clear();
    for (size_t i = 0; i < groups_->width(); ++i) sql::EncodeDatum(groups_->key(group)[i], &record);
    for (size_t call = 0; call < layouts_.size(); ++call) {
      SQL_ASSIGN_OR_RETURN(const sql::Datum saved, states_[group * layouts_.size() + call]->Save());
      sql::EncodeDatum(saved, &record);
    }
    SQL_RETURN_IF_ERROR(AppendRecord(record));
  }
  return {};
}

Result<Bytes> Runner::Finish() {
  if (fragment_.aggregates) RETURN_IF_ERROR(RefusalOf(SaveGroups()));
  return std::move(records_);
}

}  // namespace borealis::fragment
