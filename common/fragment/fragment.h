// A fragment is the part of a query that a member runs over a range of one table's rows: a filter,
// and then either a choice of columns or a partial aggregation. docs/design/parallel-query.md has
// the protocol, and docs/formats/fragments.md the bytes.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/sql/aggregates.h"
#include "common/sql/expr.h"
#include "common/sql/row.h"

namespace borealis::fragment {

// Raise it when the format, a saved state or the result of a portable function changes. A member
// refuses every other version, and the writer then scans for itself.
inline constexpr uint8_t kFragmentVersion = 1;

struct Call {
  const sql::Aggregate* aggregate = nullptr;
  std::vector<sql::ExprPtr> args = {};
  sql::ExprPtr filter = {};  // may be null
};

// All expressions are portable (portable.h), and their slots are positions in `columns`.
struct Fragment {
  std::vector<sql::RowColumn> columns;  // by rising id
  sql::ExprPtr filter;                  // may be null
  bool aggregates = false;
  std::vector<sql::ExprPtr> keys;
  std::vector<Call> calls;
  bool unicode = false;  // SessionContext::UnicodeAware()
};
Bytes EncodeFragment(const Fragment& fragment);
// Checks all that the evaluator takes for granted. kUnsupported for another version, else
// kInvalidArgument.
Result<Fragment> DecodeFragment(ByteView bytes);

// The payload of kFragment. Decoding borrows from it.
struct Request {
  Version version;
  ByteView start;
  ByteView end;           // exclusive
  uint32_t rows_max = 0;  // to read before the member stops and says where to go on
  ByteView fragment;      // encoded
};
Bytes EncodeFragmentRequest(const Request& request);
Result<Request> DecodeFragmentRequest(ByteView payload);

// The payload of kFragmentReply. Decoding borrows from it.
struct Reply {
  uint64_t bytes_read = 0;
  // Empty if the range was read to its end. Else the first key that was not read, followed by
  // ascending keys at which the rest can be cut into pieces.
  std::vector<ByteView> rest = {};
  // In key order, each a varint length and then either a row in the stored format, or a group: its
  // keys and the saved state of each call, as EncodeDatum() writes them.
  ByteView records = {};
};
Bytes EncodeFragmentReply(const Reply& reply);
Result<Reply> DecodeFragmentReply(ByteView payload);

}  // namespace borealis::fragment
