// Moves a computation that is, or turns out to be, long from its loop to a side thread, where it
// can be cancelled and its memory is checked (docs/design/long-calls.md).
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/base/work_context.h"
#include "common/sql/datum.h"
#include "common/sql/error.h"

namespace borealis::sql {

// Work on so many bytes of input is not even tried on the loop.
inline constexpr size_t kLongWeight = 1u << 20;

// Returns about the number of bytes in the values, but stops counting at kLongWeight.
size_t WeightOfParts(const Datum& array_or_record);
inline size_t WeightOf(const Datum& value) {
  if (value.kind() == DatumKind::kString) return value.string_value().size();
  if (value.kind() == DatumKind::kNumeric) return value.encoded_numeric().size();
  return value.kind() >= DatumKind::kArray ? WeightOfParts(value) : 0;
}
inline size_t WeightOf(std::span<const Datum> values) {
  size_t weight = 0;
  for (size_t i = 0; i < values.size() && weight < kLongWeight; ++i) weight += WeightOf(values[i]);
  return weight;
}

// Returns 57014 if the owner's statement has to end, and 53200 if it may not allocate so many more
// bytes. Succeeds where there is no owner.
SqlStatus CheckRoomFor(size_t more_bytes);

// The second half of RunLong().
SqlStatus RunOnSideThread(const std::function<SqlStatus()>& work);

// Runs `work`, which reads `weight` bytes and returns a SqlStatus. Fails with 57014 or 53200 too.
// The fiber may wait.
//
// The work may be unwound at any allocation and called again, on another thread. So it must have no
// effects, must set its outputs anew each time, and must follow the rules for code without the loop
// lock. RunShared() is its way to anything else.
template <typename Work>
SqlStatus RunLong(size_t weight, const Work& work) {
  if (work_context.owner == nullptr || work_context.watch != nullptr) return work();
  if (weight < kLongWeight) {
    WorkWatch watch;
    try {
      SqlStatus status = work();
      if (watch.outcome() == WorkWatch::Outcome::kRunning) return status;
    } catch (const WorkInterrupted&) {
      // It starts again below.
    }
  }
  return RunOnSideThread(std::cref(work));
}

// Does the same for work that returns a SqlResult.
template <typename Work>
auto ComputeLong(size_t weight, const Work& work) -> decltype(work()) {
  std::remove_cvref_t<decltype(*work())> value;
  SQL_RETURN_IF_ERROR(RunLong(weight, [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(value, work());
    return {};
  }));
  return value;
}

// Empties the vector on another thread if freeing its elements would hold up the loop. Never waits.
template <typename T>
void DisposeIfLarge(std::vector<T>* values) {
  constexpr size_t kValuesFreedAtOnce = 1u << 17;
  if (values->size() < kValuesFreedAtOnce) return;
  if (work_context.owner == nullptr || work_context.on_side_thread) return;
  const UnwatchedScope unwatched;
  work_context.owner->Dispose(std::make_shared<std::vector<T>>(std::move(*values)));
}

}  // namespace borealis::sql
