// Reads the rows that a search of inverted indexes finds. Internal to the executor.
#pragma once

#include <memory>
#include <optional>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// A set of rows, each named by the encoded columns of its primary key, read in ascending order.
class Postings {
 public:
  virtual ~Postings() = default;
  // Returns the first row that is not below `from`. Requires that `from` never decreases.
  virtual SqlResult<std::optional<Bytes>> Seek(const Bytes& from) = 0;
};

// Evaluates the search's arguments. Returns null if they rule out no row, as with a pattern of
// wildcards alone, or so few that reading the whole table is better.
SqlResult<std::unique_ptr<Postings>> OpenPostings(ExecState* state,
                                                  const catalog::TableCodec& codec,
                                                  const planner::IndexSearch& search);

}  // namespace borealis::executor
