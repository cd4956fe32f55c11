#include "common/fragment/join.h"

#include <algorithm>
#include <utility>

namespace borealis::fragment {
namespace {

// `right` is null for a row without a partner. Its strings are borrowed, since threads would
// contend for their reference counts.
void AssembleJoined(std::span<const sql::Datum> left, const sql::Datum* right, size_t width,
                    sql::Datum* out) {
  for (const sql::Datum& value : left) out++->Alias(value);
  for (size_t i = 0; i < width - left.size(); ++i) {
    if (right == nullptr) {
      out[i].SetNull();
    } else if (right[i].kind() == sql::DatumKind::kString) {
      out[i].Borrow(sql::DatumKind::kString, right[i].string_value());
    } else {
      out[i].Alias(right[i]);
    }
  }
}

}  // namespace

JoinRows::JoinRows(std::vector<sql::Type> key_types, std::vector<sql::Type> value_types)
    : key_types_(std::move(key_types)),
      value_types_(std::move(value_types)),
      keys_(key_types_),
      values_(value_types_.size()) {}

void JoinRows::Add(const sql::Datum* row) {
  const auto id = static_cast<uint32_t>(size());
  std::copy_n(row + key_types_.size(), value_types_.size(), values_.Add());
  next_.push_back(kNone);
  const sql::KeyTable::Hash hash = keys_.HashOf(row);
  if (const uint32_t key = keys_.Find(row, hash); key != kNone) {
    next_[std::exchange(last_[key], id)] = id;
    return;
  }
  keys_.Add(row, hash);
  first_.push_back(id);
  last_.push_back(id);
}

Joiner::Joiner(std::span<const Join> joins, size_t width, sql::EvalContext* context,
               const sql::PaceCheck& pace)
    : context_(*context), pace_(pace) {
  steps_.reserve(joins.size());
  for (const Join& join : joins) {
    const size_t left_width = std::exchange(width, width + join.rows->value_types().size());
    steps_.push_back({join,
                      left_width,
                      {sql::BatchProjection::ColumnsOf(join.keys), context, pace},
                      sql::BatchBuffer(width)});
    steps_.back().output.Reserve(steps_.back().output.rows_max());
  }
}

sql::SqlStatus Joiner::ApplyFrom(size_t position, sql::RowBatch rows, const Sink& sink) {
  if (position == steps_.size()) return sink(rows);
  Step& step = steps_[position];
  while (!rows.empty()) {
    const sql::RowBatch left = rows;
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch keys, step.keys.Apply(&rows));
    sql::KeyTable::Hash hashes[sql::kBatchRowsMax];
    uint32_t found[sql::kBatchRowsMax];
    step.join.rows->keys().FindAll(keys, hashes, found);
    for (size_t i = 0; i < keys.size(); ++i) {
      SQL_RETURN_IF_ERROR(JoinRow(position, left[i], found[i], sink));
    }
  }
  return Flush(position, sink);
}

sql::SqlStatus Joiner::JoinRow(size_t position, const sql::Datum* left, uint32_t key,
                               const Sink& sink) {
  Step& step = steps_[position];
  const Join& join = step.join;
  const auto assemble = [&](const sql::Datum* right) {
    sql::Datum* const row = step.output.row(step.filled);
    AssembleJoined({left, step.left_width}, right, step.output.width(), row);
    return row;
  };
  const auto keep = [&] {
    return ++step.filled == step.output.rows_max() ? Flush(position, sink) : sql::SqlStatus();
  };
  bool matched = false;
  for (uint32_t id = join.rows->First(key); id != JoinRows::kNone; id = join.rows->Next(id)) {
    // A condition may take any time.
    if (join.condition != nullptr || ++pairs_ % sql::kBatchRowsMax == 0)
      SQL_RETURN_IF_ERROR(pace_());
    const sql::Datum* const row = assemble(join.rows->values(id));
    bool passes = true;
    if (join.condition != nullptr) {
      SQL_RETURN_IF_ERROR(sql::EvalPredicate(*join.condition, context_, row, &passes));
    }
    if (!passes) continue;
    matched = true;
    if (join.kind != JoinKind::kAnti) SQL_RETURN_IF_ERROR(keep());
    if (join.stops_at_match()) break;
  }
  if (matched || join.kind == JoinKind::kInner || join.kind == JoinKind::kSemi) return {};
  assemble(nullptr);
  return keep();
}

sql::SqlStatus Joiner::Flush(size_t position, const Sink& sink) {
  Step& step = steps_[position];
  if (step.filled == 0) return {};
  return ApplyFrom(position + 1, step.output.First(std::exchange(step.filled, 0)), sink);
}

}  // namespace borealis::fragment
