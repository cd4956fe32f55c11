// Answers questions about the values of one column from its statistics. Private to this module.
#pragma once

#include <optional>

#include "common/sql/expr.h"
#include "writer-node/catalog/statistics.h"

namespace borealis::planner {

// These return a share of all rows. `key` is as catalog::StatisticsKeyOf() makes it.
double ShareEqualTo(const catalog::ColumnStatistics& column, ByteView key);
double ShareBelow(const catalog::ColumnStatistics& column, ByteView key, bool inclusive);
// Returns the share of the rows whose text starts with `prefix`.
double ShareWithPrefix(const catalog::ColumnStatistics& column, const sql::Type& type,
                       std::string_view prefix);

// Tests a condition on the common values and the histogram's bounds, which are a sample of the
// column. `condition` reads that column as slot 0. Returns none unless all of its functions are
// built in and of bounded cost. `rare` is the share to assume where no bound passes.
std::optional<double> ShareBySample(const catalog::ColumnStatistics& column, const sql::Type& type,
                                    const sql::Expr& condition, double rare);

}  // namespace borealis::planner
