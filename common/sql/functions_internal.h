// Internal to sql: how the function files fill the registry.
#pragma once

#include <initializer_list>
#include <vector>

#include "common/sql/functions.h"
#include "common/sql/io.h"
#include "common/sql/numeric.h"
#include "common/sql/registry.h"
#include "common/sql/result_size.h"
#include "common/sql/session_context.h"

namespace borealis::sql {

// Function::fast: bodies that EvalInto() runs without a call. Both arguments are kInt.
enum FastOp : uint8_t {
  kFastNone = 0,
  kFastIntEq,
  kFastIntNe,
  kFastIntLt,
  kFastIntLe,
  kFastIntGt,
  kFastIntGe,
  kFastInt4Add,
  kFastInt4Sub,
  kFastInt8Add,
  kFastInt8Sub,
  kFastInt4Mul,
  kFastInt8Mul,
  kFastIntDiv,
  kFastIntMod
};

inline SqlStatus TooLong() {
  return SqlStatus("54000", "requested length too large");
}
// 54000 instead of a longer text than a call may make.
inline SqlStatus AppendText(std::string_view more, std::string* text) {
  if (text->size() + more.size() > ResultBytesMax()) return TooLong();
  text->append(more);
  return {};
}

inline SqlStatus NoSession(const CallInfo& call) {
  return FeatureNotSupported("function " + std::string(call.function.name) + " here");
}
#define SQL_SESSION_OR_RETURN(session)            \
  SessionContext* session = call.context.session; \
  if (session == nullptr) return NoSession(call)

inline IoContext IoOf(const EvalContext& context) {
  IoContext io;
  io.session = context.session;
  io.now_micros = context.session != nullptr ? context.session->TransactionTimestamp() : 0;
  io.extra_float_digits = context.extra_float_digits;
  return io;
}

}  // namespace borealis::sql
