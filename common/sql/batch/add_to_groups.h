// Feeds a batch of rows to the states of one aggregate call.
#pragma once

#include <cstdint>

#include "common/sql/aggregates.h"
#include "common/sql/batch/key_table.h"

namespace borealis::sql {

// Where a call finds its values in a row, and its state among those of a group.
struct CallLayout {
  const Aggregate* aggregate = nullptr;  // must have add_rows
  int filter = -1;                       // the column of FILTER's result, or -1
  size_t arguments = 0;                  // the first column of the arguments
};

// Adds rows[i] to states[groups[i] * stride], unless the group is kAbsent or the row fails FILTER.
inline SqlStatus AddToGroups(const CallLayout& call, RowBatch rows, const uint32_t* groups,
                             AggregateState* const* states, size_t stride) {
  AggregateState* targets[kBatchRowsMax];
  const Datum* values[kBatchRowsMax];
  size_t count = 0;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (groups[i] == KeyTable::kAbsent) continue;
    if (call.filter >= 0 && !rows[i][call.filter].is_true()) continue;
    targets[count] = states[groups[i] * stride];
    values[count++] = rows[i];
  }
  return count == 0 ? SqlStatus()
                    : call.aggregate->add_rows(targets, values, call.arguments, count);
}

}  // namespace borealis::sql
