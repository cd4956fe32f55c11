#include "writer-node/executor/spilling_sets.h"

#include <utility>

namespace borealis::executor {

SqlResult<bool> KeySet::Contains(ByteView key) const {
  const auto found = keys_.Find(key);
  SQL_RETURN_IF_ERROR(SpillError(found.status()));
  return found->has_value();
}

SqlResult<bool> KeySet::Insert(ByteView key) {
  SQL_ASSIGN_OR_RETURN(const bool known, Contains(key));
  if (known) return false;
  keys_.Put(key, {});
  SQL_RETURN_IF_ERROR(SpillError(keys_.Spill()));
  return true;
}

SpillingRowSet::SpillingRowSet(ExecState* state, const std::vector<sql::Type>& types)
    : state_(state), hash_(types), equal_(types), first_(MakeRowSet(types)), memory_(state) {}

Bytes SpillingRowSet::HashOf(const Row& row) const {
  Bytes hash;
  PutU64(&hash, hash_(row));
  return hash;
}

SqlResult<ByteView> SpillingRowSet::Bucket(const Bytes& hash) const {
  const auto found = overflow_->Find(hash);
  SQL_RETURN_IF_ERROR(SpillError(found.status()));
  return found->value_or(ByteView());
}

SqlResult<bool> SpillingRowSet::BucketContains(ByteView bucket, const Row& row) const {
  Row other;
  for (ByteReader in(bucket); in.left() > 0;) {
    SQL_RETURN_IF_ERROR(DeserializeRow(&in, &other));
    if (equal_(row, other)) return true;
  }
  return false;
}

SqlResult<bool> SpillingRowSet::Contains(const Row& row) const {
  if (first_.contains(row)) return true;
  if (overflow_ == nullptr) return false;
  SQL_ASSIGN_OR_RETURN(const ByteView bucket, Bucket(HashOf(row)));
  return BucketContains(bucket, row);
}

SqlResult<bool> SpillingRowSet::Insert(const Row& row) {
  if (overflow_ == nullptr) {
    if (!first_.insert(row).second) return false;
    SQL_RETURN_IF_ERROR(memory_.Charge(MemoryOf(row) + kHashEntryBytes));
    // Look-ups on disk are slow, so the table gets more than an operator that can work in batches.
    constexpr size_t kWorkMemories = 4;
    if (state_->ShouldSpill(memory_.bytes(), kWorkMemories * state_->work_memory())) {
      overflow_ = std::make_unique<spill::SpillMap>(state_->context.space, state_->work_memory());
    }
    return true;
  }
  if (first_.contains(row)) return false;
  const Bytes hash = HashOf(row);
  SQL_ASSIGN_OR_RETURN(const ByteView bucket, Bucket(hash));
  SQL_ASSIGN_OR_RETURN(const bool known, BucketContains(bucket, row));
  if (known) return false;
  Bytes rows(bucket);
  SQL_RETURN_IF_ERROR(SerializeWithinBudget(row, &rows));
  overflow_->Put(hash, rows);
  SQL_RETURN_IF_ERROR(SpillError(overflow_->Spill()));
  return true;
}

SqlStatus SpillingRowSet::ForEach(const std::function<SqlResult<bool>(const Row&)>& visit) const {
  for (const Row& row : first_) {
    SQL_ASSIGN_OR_RETURN(const bool go_on, visit(row));
    if (!go_on) return {};
  }
  if (overflow_ == nullptr) return {};
  spill::SpillMap::Cursor buckets(*overflow_, {}, {}, /*reverse=*/false);
  for (Row row;;) {
    const Result<bool> more = buckets.Next();
    if (!more.ok() || !*more) return SpillError(more.status());
    for (ByteReader in(buckets.value()); in.left() > 0;) {
      SQL_RETURN_IF_ERROR(DeserializeRow(&in, &row));
      SQL_ASSIGN_OR_RETURN(const bool go_on, visit(row));
      if (!go_on) return {};
    }
  }
}

void SpillingRowSet::Clear() {
  first_.clear();
  memory_.ReleaseAll();
  overflow_.reset();
}

}  // namespace borealis::executor
