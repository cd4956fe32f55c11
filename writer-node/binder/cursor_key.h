// Describes how the rows of a cursor identify rows of tables, for WHERE CURRENT OF.
#pragma once

#include <cstddef>
#include <cstdint>

namespace borealis::binder {

// The primary key of one table in the cursor's FROM. Its columns follow the visible outputs.
struct CursorKey {
  uint32_t table = 0;  // the OID
  uint32_t index = 0;  // the id of the primary index, which changes if the table is rewritten
  size_t first_output = 0;
};

}  // namespace borealis::binder
