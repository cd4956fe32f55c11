// Lets the size functions measure relations. A session that can do so derives from this class too.
#pragma once

#include <cstdint>
#include <optional>

#include "common/sql/error.h"

namespace borealis::sql {

class RelationSizes {
 public:
  virtual ~RelationSizes() = default;

  // Returns the bytes of one table, index or sequence, in whole pages; none if there is none.
  virtual SqlResult<std::optional<int64_t>> RelationBytes(uint32_t oid) = 0;
  // Returns the sum over the session's database.
  virtual SqlResult<int64_t> OwnDatabaseBytes() = 0;
};

}  // namespace borealis::sql
