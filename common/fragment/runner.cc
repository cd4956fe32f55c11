#include "common/fragment/runner.h"

#include <algorithm>
#include <utility>

#include "common/fragment/portable.h"
#include "common/sql/regex/regex.h"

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

}  // namespace

// FoldConstants() also sorts long IN lists.
std::shared_ptr<const Fragment> PrepareFragment(Fragment fragment) {
  if (fragment.filter != nullptr) sql::FoldConstants(&fragment.filter);
  return std::make_shared<const Fragment>(std::move(fragment));
}

Status RefusalOf(const sql::SqlStatus& status) {
  if (status.ok()) return Status::Ok();
  if (status.sqlstate() == "57014") return DeadlineExceeded("the fragment took too long");
  return InvalidArgument("the fragment cannot be run on these rows");
}

Runner::Runner(Fragment fragment, std::function<bool()> expired)
    : Runner(PrepareFragment(std::move(fragment)), RowTypes::kClaimed, std::move(expired)) {}

Runner::Runner(std::shared_ptr<const Fragment> prepared, RowTypes types,
               std::function<bool()> expired)
    : prepared_(std::move(prepared)),
      types_(types),
      expired_(std::move(expired)),
      decoder_(fragment_.columns),
      decoded_(fragment_.columns.size()),
      filter_(fragment_.filter.get(), &context_, [this] { return CheckCancel(); }),
      joiner_(fragment_.joins, fragment_.columns.size(), &context_,
              [this] { return CheckCancel(); }) {
  context_.session = this;
  if (fragment_.aggregates || fragment_.reduction != Reduction::kNone) PrepareKeysAndCalls();
  if (fragment_.reduction == Reduction::kTop) top_.emplace(fragment_);
}

// Automata that were kept for later requests would be outside every bound of a member's memory.
Runner::~Runner() {
  sql::regex::DropIdleEngines();
}

sql::SqlStatus Runner::CheckCancel() {
  return expired_() ? sql::SqlStatus("57014", "out of time") : sql::SqlStatus();
}

void Runner::PrepareKeysAndCalls() {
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

bool Runner::full(size_t factor) const {
  const size_t held_bytes = top_ ? top_->memory_bytes() : group_bytes_;
  return records_.size() >= kResultBytesGoal * factor || held_bytes >= kGroupBytesGoal * factor;
}

Status Runner::Add(std::span<const ByteView> rows) {
  return RefusalOf(AddStored(rows));
}

sql::SqlStatus Runner::AddStored(std::span<const ByteView> rows) {
  while (!rows.empty()) {
    const size_t count = std::min(rows.size(), decoded_.rows_max());
    SQL_RETURN_IF_ERROR(AddBatch(rows.first(count)));
    rows = rows.subspan(count);
  }
  return {};
}

sql::SqlStatus Runner::AddBatch(std::span<const ByteView> stored) {
  SQL_RETURN_IF_ERROR(CheckCancel());
  decoded_.Reserve(stored.size());
  if (std::ranges::any_of(stored, [](ByteView row) { return row.size() > kStoredRowBytesMax; }))
    return TooLarge();
  for (size_t i = 0; i < stored.size(); i += sql::RowDecoder::kRowsTogether) {
    const size_t count = std::min(stored.size() - i, sql::RowDecoder::kRowsTogether);
    SQL_RETURN_IF_BASE_ERROR(decoder_.BorrowRows(
        stored.subspan(i, count), stored.subspan(i + count), decoded_.row(i), decoded_.width()));
  }
  for (size_t i = 0; types_ == RowTypes::kClaimed && i < stored.size(); ++i) {
    const sql::Datum* const row = decoded_.row(i);
    for (size_t column = 0; column < decoded_.width(); ++column) {
      if (!IsPortableValue(fragment_.columns[column].type.oid, row[column])) return TooLarge();
    }
  }
  SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, filter_.Apply(decoded_.First(stored.size())));
  return AddPassed(fragment_.key_filters.empty() ? rows : KeepMatching(rows));
}

sql::RowBatch Runner::KeepMatching(sql::RowBatch rows) {
  matching_.clear();
  for (const sql::Datum* row : rows) {
    const auto matches = [row](const KeyFilter& filter) {
      return filter.keys.MayMatch(row[filter.slot]);
    };
    if (std::ranges::all_of(fragment_.key_filters, matches)) matching_.push_back(row);
  }
  return matching_;
}

sql::SqlStatus Runner::AddPassed(sql::RowBatch rows) {
  return joiner_.Apply(rows, [this](sql::RowBatch joined) { return AddJoined(joined); });
}

sql::SqlStatus Runner::AddJoined(sql::RowBatch rows) {
  if (!values_) {
    for (const sql::Datum* row : rows) SQL_RETURN_IF_ERROR(AppendRecord(RecordOf(row)));
    return {};
  }
  while (!rows.empty()) {
    const sql::RowBatch sources = rows;
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch values, values_->Apply(&rows));
    SQL_RETURN_IF_ERROR(fragment_.aggregates ? AddToStates(values) : Reduce(sources, values));
  }
  return {};
}

ByteView Runner::RecordOf(const sql::Datum* row) {
  record_.clear();
  // The defaults of added columns are filled in, so the row is of the newest schema version.
  sql::EncodeRow(UINT32_MAX, fragment_.columns, row, &record_);
  return record_;
}

sql::SqlStatus Runner::Reduce(sql::RowBatch rows, sql::RowBatch keys) {
  for (size_t i = 0; i < keys.size(); ++i) {
    if (top_) {
      if (top_->Admits(keys[i])) top_->Add(keys[i], RecordOf(rows[i]));
      if (top_->memory_bytes() > kHeldBytesMax) return TooLarge();
      continue;
    }
    const size_t known = groups_->size();
    SQL_ASSIGN_OR_RETURN(const uint32_t group, FindOrAddGroup(keys[i]));
    if (group == known) SQL_RETURN_IF_ERROR(AppendRecord(RecordOf(rows[i])));
  }
  return {};
}

sql::SqlResult<uint32_t> Runner::GroupOf(const sql::Datum* row) {
  key_.resize(fragment_.keys.size());
  uint32_t group = sql::KeyTable::kAbsent;
  SQL_RETURN_IF_ERROR(joiner_.Apply({&row, 1}, [&](sql::RowBatch joined) -> sql::SqlStatus {
    for (size_t i = 0; i < key_.size(); ++i) {
      SQL_RETURN_IF_ERROR(sql::EvalInto(*fragment_.keys[i], context_, joined[0], &key_[i]));
    }
    SQL_ASSIGN_OR_RETURN(group, FindOrAddGroup(key_.data()));
    return {};
  }));
  return group;
}

sql::SqlStatus Runner::MergeSaved(uint32_t group, size_t call, const sql::Datum& saved) {
  return states_[group * layouts_.size() + call]->MergeSaved(saved);
}

sql::SqlResult<uint32_t> Runner::FindOrAddGroup(const sql::Datum* key) {
  const sql::KeyTable::Hash hash = groups_->HashOf(key);
  const uint32_t known = groups_->Find(key, hash);
  if (known != sql::KeyTable::kAbsent) return known;
  group_bytes_ += sql::BytesOfValues(key, groups_->width()) + sql::KeyTable::kEntryBytes +
                  kStateBytes * layouts_.size();
  if (group_bytes_ > kHeldBytesMax) return TooLarge();
  for (size_t call = 0; call < layouts_.size(); ++call) {
    owned_states_.push_back(
        sql::MakeAggregateState(*layouts_[call].aggregate, {.args = argument_types_[call]}));
    states_.push_back(owned_states_.back().get());
  }
  return groups_->Add(key, hash);
}

sql::SqlStatus Runner::AddToStates(sql::RowBatch values) {
  uint32_t groups[sql::kBatchRowsMax];
  sql::KeyTable::Hash hashes[sql::kBatchRowsMax];
  groups_->FindAll(values, hashes, groups);
  for (size_t i = 0; i < values.size(); ++i) {
    if (groups[i] != sql::KeyTable::kAbsent) continue;
    SQL_ASSIGN_OR_RETURN(groups[i], FindOrAddGroup(values[i]));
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
  for (const Bytes& record : top_ ? top_->TakeRecords() : std::vector<Bytes>()) {
    RETURN_IF_ERROR(RefusalOf(AppendRecord(record)));
  }
  return std::move(records_);
}

}  // namespace borealis::fragment
