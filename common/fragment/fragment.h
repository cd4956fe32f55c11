// A fragment is the part of a query that a member runs over a range of one table's rows: a filter,
// and then either a choice of columns or joins and a partial aggregation.
// docs/design/parallel-query.md has the protocol, and docs/formats/fragments.md the bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/fragment/join.h"
#include "common/sql/aggregates.h"
#include "common/sql/batch/join_filter.h"
#include "common/sql/expr.h"
#include "common/sql/row.h"

namespace borealis::fragment {

// Raise it when the format, a saved state or the result of a portable function changes. A member
// refuses a newer version, and the writer then sends the oldest one.
inline constexpr uint8_t kFragmentVersion = 2;
inline constexpr uint8_t kOldestFragmentVersion = 1;

// What a member does about column segments (docs/design/columns.md).
enum class ColumnUse : uint8_t {
  kIgnore,
  kRead,      // reads those that it has
  kBuild,     // also builds the missing ones in the background
  kBuildNow,  // builds the missing ones before it reads
};

// Which of the rows that pass the filter are needed. A member may return others too.
enum class Reduction : uint8_t {
  kNone,
  kDistinct,  // the first of those with equal keys
  kTop,       // the first `limit` in the order of the keys
};
inline constexpr uint32_t kTopRowsMax = 10000;

struct KeyOrder {
  bool descending = false;
  bool nulls_first = false;
};

struct Call {
  const sql::Aggregate* aggregate = nullptr;
  std::vector<sql::ExprPtr> args = {};
  sql::ExprPtr filter = {};  // may be null
};

// Says that a join above has no use for rows whose value at `slot` does not match `keys`.
struct KeyFilter {
  uint32_t slot = 0;
  sql::JoinFilter keys;
};
inline constexpr size_t kKeyFiltersMax = 8;
inline constexpr size_t kKeyFilterBytesMax = 1u << 20;  // of all together

// All expressions are portable (portable.h), and their slots are positions in `columns`, followed
// by the values of each earlier join.
struct Fragment {
  std::vector<sql::RowColumn> columns;  // by rising id
  sql::ExprPtr filter;                  // may be null
  bool aggregates = false;
  std::vector<Join> joins;         // requires `aggregates`, and version 2
  std::vector<sql::ExprPtr> keys;  // of the groups, or of the reduction
  std::vector<Call> calls;
  bool unicode = false;  // SessionContext::UnicodeAware()

  // The fields below only save work, and version 1 leaves them out.
  uint8_t version = kFragmentVersion;
  ColumnUse column_use = ColumnUse::kRead;
  std::vector<KeyFilter> key_filters;
  Reduction reduction = Reduction::kNone;  // requires !aggregates
  std::vector<KeyOrder> order;             // of kTop, parallel to `keys`
  uint32_t limit = 0;                      // of kTop, from 1 to kTopRowsMax
};
Bytes EncodeFragment(const Fragment& fragment);
// Checks all that the evaluator takes for granted. kUnsupported for an unknown version, else
// kInvalidArgument.
Result<Fragment> DecodeFragment(ByteView bytes);

// The payload of kFragment. Decoding borrows from it.
struct Request {
  Version version;
  ByteView start;
  ByteView end;  // exclusive
  // How many rows the member reads before it stops and says where to go on. With 0 and a fragment
  // of version 2 the request is a probe: the member reads nothing, and says what its segments
  // cover.
  uint32_t rows_max = 0;
  ByteView fragment;  // encoded
};
Bytes EncodeFragmentRequest(const Request& request);
Result<Request> DecodeFragmentRequest(ByteView payload);

// What a member has read; in the reply to a probe, what it could read.
struct RowCounts {
  uint64_t rows = 0;
  uint64_t column_rows = 0;       // those of `rows` that are from column segments
  uint64_t skipped_segments = 0;  // that their minima and maxima have ruled out
  bool covered = false;           // of a probe: segments cover the whole range
};

// The payload of kFragmentReply. Decoding borrows from it.
struct Reply {
  uint64_t bytes_read = 0;
  // Empty if the range was read to its end. Else the first key that was not read, followed by
  // ascending keys at which the rest can be cut into pieces.
  std::vector<ByteView> rest = {};
  // In key order, each a varint length and then either a row in the stored format, or a group: its
  // keys and the saved state of each call, as EncodeDatum() writes them.
  ByteView records = {};
  std::optional<RowCounts> counts = {};  // only for a fragment of version 2
};
Bytes EncodeFragmentReply(const Reply& reply);
Result<Reply> DecodeFragmentReply(ByteView payload);

}  // namespace borealis::fragment
