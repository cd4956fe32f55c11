// Measures relations for a session's size functions.
#pragma once

#include "common/sql/relation_sizes.h"

namespace borealis::session {

class StatementContext;

// A size is that of the live rows or entries, before compression and replication. Small relations
// are read whole; of a large one, the first rows are scaled to the count of the last ANALYZE.
class MeasuredSizes : public sql::RelationSizes {
 public:
  // Borrows the context, which is not used before the first call.
  explicit MeasuredSizes(StatementContext* context) : sizes_context_(context) {}

  sql::SqlResult<std::optional<int64_t>> RelationBytes(uint32_t oid) override;
  sql::SqlResult<int64_t> OwnDatabaseBytes() override;

 private:
  StatementContext* const sizes_context_;
};

}  // namespace borealis::session
