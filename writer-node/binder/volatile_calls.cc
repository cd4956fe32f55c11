#include "writer-node/binder/volatile_calls.h"

#include <algorithm>
#include <string_view>

namespace borealis::binder {
namespace {

// These give another result each time, but leave no trace of a call. Any function that is not
// listed is assumed to leave one.
constexpr std::string_view kWithoutEffect[] = {
    "clock_timestamp",    "current_query",   "currval", "gen_random_bytes", "gen_random_uuid",
    "gen_salt",           "lastval",         "random",  "timeofday",        "uuid_generate_v1",
    "uuid_generate_v1mc", "uuid_generate_v4"};

}  // namespace

void NoteVolatileCall(Binder& binder, const sql::Function& function) {
  if (function.volatility != sql::Volatility::kVolatile) return;
  ++binder.volatile_calls_;
  CodeUse& code = binder.out_->code;
  if (function.name == kNextValName) {
    code.draws = true;
  } else if (std::ranges::count(kWithoutEffect, function.name) == 0) {
    code.has_effects = true;
  }
}

}  // namespace borealis::binder
