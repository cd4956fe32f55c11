// Parses a client's text beside the other sessions of the writer.
#pragma once

#include <string_view>
#include <vector>

#include "common/base/work_context.h"
#include "common/env/loop_lock.h"
#include "writer-node/parser/parse_size.h"
#include "writer-node/parser/parser.h"

namespace borealis::session {

// As parser::Parse(), but without the loop lock. The tree of a short text may go into the plan
// cache, so it is not charged to the connection.
inline sql::SqlResult<std::vector<parser::ParsedStatement>> ParseClientText(std::string_view text) {
  if (text.size() >= parser::kLongTextBytes) return parser::Parse(text);
  const AccountScope shared;
  const env::ParallelScope scope;
  env::ReleaseLoopLock();
  return parser::Parse(text);
}

}  // namespace borealis::session
