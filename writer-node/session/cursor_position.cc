#include "writer-node/session/cursor_position.h"

#include <algorithm>
#include <utility>

namespace borealis::session {
namespace {

constexpr size_t kSmallCursorBytesMax = size_t{4} << 20;
// Stands for ALL. It is beyond any real position, and sums of two do not overflow.
constexpr int64_t kFarthest = INT64_MAX / 4;

sql::SqlStatus OnlyForward() {
  return sql::SqlStatus("55000", "cursor can only scan forward")
      .WithHint("Declare it with SCROLL option to enable backward scan.");
}

}  // namespace

sql::SqlResult<const sql::Row*> CursorPosition::StepForward(const Source& source) {
  if (position_ < read_) return rows_.At(static_cast<size_t>(position_++));
  if (!exhausted_) {
    SQL_ASSIGN_OR_RETURN(const bool more, source(&last_));
    exhausted_ = !more;
  }
  if (exhausted_) {
    position_ = read_ + 1;
    return static_cast<const sql::Row*>(nullptr);
  }
  position_ = ++read_;
  if (!scrollable()) return &last_;
  bytes_ += executor::MemoryOf(last_);
  if (scroll_ == Scroll::kWhileSmall && bytes_ > kSmallCursorBytesMax) {
    scroll_ = Scroll::kNever;
    rows_.Clear();
  } else {
    SQL_RETURN_IF_ERROR(rows_.Append(last_, policy_));
  }
  return &last_;
}

sql::SqlResult<const sql::Row*> CursorPosition::StepBack() {
  if (!scrollable()) return OnlyForward();
  position_ = std::max<int64_t>(position_ - 1, 0);
  if (position_ == 0) return static_cast<const sql::Row*>(nullptr);
  return rows_.At(static_cast<size_t>(position_ - 1));
}

sql::SqlResult<const sql::Row*> CursorPosition::Current() {
  if (position_ == 0 || position_ > read_) return static_cast<const sql::Row*>(nullptr);
  if (!scrollable()) return &last_;
  return rows_.At(static_cast<size_t>(position_ - 1));
}

sql::SqlStatus CursorPosition::Seek(int64_t position, const Source& source) {
  position = std::max<int64_t>(position, 0);
  if (position < position_) {
    if (!scrollable()) return OnlyForward();
    position_ = position;
  }
  while (position_ < position) {
    SQL_ASSIGN_OR_RETURN(const sql::Row* const row, StepForward(source));
    if (row == nullptr) break;
  }
  return {};
}

sql::SqlResult<int64_t> CursorPosition::Emit(bool forward, int64_t count, const Source& source,
                                             const Sink& sink) {
  int64_t emitted = 0;
  for (; emitted < count; ++emitted) {
    SQL_ASSIGN_OR_RETURN(const sql::Row* const row, forward ? StepForward(source) : StepBack());
    if (row == nullptr) break;
    SQL_RETURN_IF_ERROR(sink(*row));
  }
  return emitted;
}

// Emits the row at a position, arriving from before it or from after it.
sql::SqlResult<int64_t> CursorPosition::EmitOne(int64_t position, bool forward,
                                                const Source& source, const Sink& sink) {
  SQL_RETURN_IF_ERROR(Seek(forward ? position - 1 : position + 1, source));
  return Emit(forward, 1, source, sink);
}

sql::SqlResult<int64_t> CursorPosition::Fetch(parser::FetchDirection direction, int64_t count,
                                              const Source& source, const Sink& sink) {
  using parser::FetchDirection;
  count = std::clamp(count, -kFarthest, kFarthest);
  if (direction == FetchDirection::kAbsolute) {
    if (count > 0) return EmitOne(count, true, source, sink);
    SQL_RETURN_IF_ERROR(Seek(count == 0 ? 0 : kFarthest, source));
    if (count == 0) return int64_t{0};
    return EmitOne(position_ + count, false, source, sink);
  }
  if (count == 0) {  // the current row again
    if (position_ == 0 || position_ > read_) return int64_t{0};
    return EmitOne(position_, true, source, sink);
  }
  if (direction == FetchDirection::kRelative)
    return EmitOne(position_ + count, count > 0, source, sink);
  const bool forward = (direction == FetchDirection::kForward) == (count > 0);
  return Emit(forward, count > 0 ? count : -count, source, sink);
}

}  // namespace borealis::session
