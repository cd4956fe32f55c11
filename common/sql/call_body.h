// Calls the body of a function so that it cannot hold up its loop. Internal to this module.
#pragma once

#include <algorithm>
#include <span>

#include "common/sql/functions.h"
#include "common/sql/long_work.h"
#include "common/sql/session_context.h"

namespace borealis::sql {

// Returns whether the function's time does not grow with its arguments, but at most with its
// result.
bool IgnoresArgumentSize(const Function& function);

// Runs a step of an evaluation as RunLong() does. Many short steps add up too, so now and then it
// lets the others run and checks for cancellation.
template <typename Work>
SqlStatus RunStep(EvalContext& context, size_t weight, const Work& work) {
  const Datum* const case_value = context.case_value;  // unwinding does not put it back
  SqlStatus status = RunLong(weight, [&] {
    context.case_value = case_value;
    return work();
  });
  context.case_value = case_value;
  constexpr size_t kCostOfStep = 16;
  work_context.unchecked_cost += weight + kCostOfStep;
  if (work_context.unchecked_cost < WorkWatch::kCostPerCheck || context.session == nullptr ||
      !status.ok()) {
    return status;
  }
  work_context.unchecked_cost = 0;
  return context.session->CheckCancel();
}

// Runs `body`, which calls the function with `args`.
template <typename Body>
SqlStatus CallBody(const Function& function, EvalContext& context, std::span<const Datum> args,
                   const Body& body) {
  const auto call = [&]() -> SqlStatus {
    if (function.has_user_code) return body();
    if (function.volatility == Volatility::kVolatile) {
      SQL_RETURN_IF_ERROR(body());
      return RunStep(context, std::min(WeightOf(args), kLongWeight - 1),
                     [] { return SqlStatus(); });
    }
    // Weighing an array takes time too.
    constexpr size_t kElementsWeighedMax = 64;
    const bool long_array = !args.empty() && args[0].kind() == DatumKind::kArray &&
                            args[0].array_value().elements.size() > kElementsWeighedMax;
    size_t weight = long_array && IgnoresArgumentSize(function) ? 0 : WeightOf(args);
    if (weight >= WorkWatch::kCostPerCheck && IgnoresArgumentSize(function)) weight = 0;
    return RunStep(context, weight, body);
  };
  if (work_context.watch == nullptr) return call();
  // This is part of other watched work, as a domain's check is part of reading an array.
  if (function.volatility == Volatility::kImmutable && !function.has_user_code) return body();
  SqlStatus status;
  RunShared([&] { status = call(); });
  return status;
}

}  // namespace borealis::sql
