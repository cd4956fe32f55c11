// The joins of a fragment: the rows of a small table travel with it, and each scanned row is joined
// with them before it is aggregated.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "common/sql/batch/batch_eval.h"
#include "common/sql/batch/key_table.h"

namespace borealis::fragment {

inline constexpr size_t kJoinsMax = 8;
inline constexpr size_t kJoinBytesMax = 1u << 20;  // of the rows of all joins in one request

// A join's right side, by key. Once it is filled, several threads may read it.
class JoinRows {
 public:
  static constexpr uint32_t kNone = sql::KeyTable::kAbsent;

  JoinRows(std::vector<sql::Type> key_types, std::vector<sql::Type> value_types);

  const std::vector<sql::Type>& key_types() const { return key_types_; }
  const std::vector<sql::Type>& value_types() const { return value_types_; }
  size_t size() const { return values_.size(); }
  bool has_unique_keys() const { return size() == keys_.size(); }

  // Copies a key without NULLs, and the values that follow it in `row`.
  void Add(const sql::Datum* row);
  const sql::KeyTable& keys() const { return keys_; }
  // These list the rows of a key of keys(), or of kNone, in the order in which they were added.
  uint32_t First(uint32_t key) const { return key == kNone ? kNone : first_[key]; }
  uint32_t Next(uint32_t row) const { return next_[row]; }
  const sql::Datum* values(uint32_t row) const { return values_[row]; }

 private:
  const std::vector<sql::Type> key_types_, value_types_;
  sql::KeyTable keys_;
  sql::RowArena values_;
  std::vector<uint32_t> first_, last_;  // by key
  std::vector<uint32_t> next_;          // by row
};

enum class JoinKind : uint8_t { kInner, kLeft, kSemi, kAnti };

// Appends the values of a right row to the row so far, or NULLs where it has no partner.
struct Join {
  JoinKind kind = JoinKind::kInner;
  std::vector<sql::ExprPtr> keys;  // over the row so far
  sql::ExprPtr condition;          // over the longer row; may be null
  std::unique_ptr<JoinRows> rows;

  bool stops_at_match() const { return kind == JoinKind::kSemi || kind == JoinKind::kAnti; }
};

// Runs the joins of one request on one thread. Borrows them and the context.
class Joiner {
 public:
  using Sink = std::function<sql::SqlStatus(sql::RowBatch)>;

  // `width` is that of the scanned rows.
  Joiner(std::span<const Join> joins, size_t width, sql::EvalContext* context,
         const sql::PaceCheck& pace);

  // Passes the joined rows to the sink, in the order of a hash join on the writer.
  sql::SqlStatus Apply(sql::RowBatch rows, const Sink& sink) { return ApplyFrom(0, rows, sink); }

 private:
  struct Step {
    const Join& join;
    size_t left_width;
    sql::BatchProjection keys;
    sql::BatchBuffer output;
    size_t filled = 0;  // rows of `output`
  };

  sql::SqlStatus ApplyFrom(size_t position, sql::RowBatch rows, const Sink& sink);
  sql::SqlStatus JoinRow(size_t position, const sql::Datum* left, uint32_t key, const Sink& sink);
  sql::SqlStatus Flush(size_t position, const Sink& sink);

  sql::EvalContext& context_;
  const sql::PaceCheck pace_;
  std::vector<Step> steps_;
  size_t pairs_ = 0;
};

}  // namespace borealis::fragment
