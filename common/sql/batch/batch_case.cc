#include "common/sql/batch/batch_case.h"

#include <algorithm>

namespace borealis::sql {

BatchCase::BatchCase(const Expr& expr, EvalContext* context, const PaceCheck& pace) {
  branches_.reserve((expr.args.size() + 1) / 2);
  for (size_t i = 0; i < expr.args.size(); i += 2) {
    const bool is_else = i + 1 == expr.args.size();
    branches_.push_back({BatchFilter(is_else ? nullptr : expr.args[i].get(), context, pace),
                         BatchProjection({{expr.args[is_else ? i : i + 1].get()}}, context, pace)});
  }
}

SqlStatus BatchCase::Apply(RowBatch rows, Datum* out, size_t stride) {
  // The rows that no branch has taken yet, and their positions.
  const Datum* rest[kBatchRowsMax];
  uint16_t positions[kBatchRowsMax];
  size_t count = rows.size();
  for (size_t i = 0; i < count; ++i) {
    rest[i] = rows[i];
    positions[i] = static_cast<uint16_t>(i);
  }
  for (Branch& branch : branches_) {
    if (count == 0) break;
    SQL_ASSIGN_OR_RETURN(RowBatch taken, branch.condition.Apply({rest, count}));
    size_t at = 0, kept = 0;
    const auto keep = [&] {
      rest[kept] = rest[at];
      positions[kept++] = positions[at++];
    };
    while (!taken.empty()) {
      const RowBatch sources = taken;
      SQL_ASSIGN_OR_RETURN(const RowBatch values, branch.result.Apply(&taken));
      for (size_t i = 0; i < values.size(); ++i) {
        while (rest[at] != sources[i]) keep();
        out[positions[at++] * stride].Alias(*values[i]);
      }
    }
    while (at < count) keep();
    count = kept;
  }
  for (size_t i = 0; i < count; ++i) out[positions[i] * stride].SetNull();
  return {};
}

}  // namespace borealis::sql
