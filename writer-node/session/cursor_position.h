// Tracks the position of a cursor, and moves it as FETCH and MOVE do.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "common/sql/datum.h"
#include "common/sql/error.h"
#include "writer-node/parser/ast_utility.h"
#include "writer-node/session/kept_rows.h"

namespace borealis::session {

// Rows come from a source that only goes forward. To go back, the cursor keeps those it has read.
class CursorPosition {
 public:
  enum class Scroll : uint8_t {
    kNever,
    kWhileSmall,  // neither SCROLL nor NO SCROLL: until the rows read exceed a few MiB
    kAlways,
  };
  // Returns false at the end, and is not called again after that.
  using Source = std::function<sql::SqlResult<bool>(sql::Row*)>;
  using Sink = std::function<sql::SqlStatus(const sql::Row&)>;

  CursorPosition() = default;
  CursorPosition(Scroll scroll, SpillPolicy policy) : scroll_(scroll), policy_(std::move(policy)) {}

  bool scrollable() const { return scroll_ != Scroll::kNever; }
  // Returns the number of rows given to `sink`. Fails with 55000 if it cannot go back.
  sql::SqlResult<int64_t> Fetch(parser::FetchDirection direction, int64_t count,
                                const Source& source, const Sink& sink);
  // Returns the row that it is positioned on; null before the first and after the last.
  sql::SqlResult<const sql::Row*> Current();

 private:
  // Both move by one row and return it; null when they have left the rows.
  sql::SqlResult<const sql::Row*> StepForward(const Source& source);
  sql::SqlResult<const sql::Row*> StepBack();
  // Moves to the position, or to the nearest end.
  sql::SqlStatus Seek(int64_t position, const Source& source);
  sql::SqlResult<int64_t> Emit(bool forward, int64_t count, const Source& source, const Sink& sink);
  sql::SqlResult<int64_t> EmitOne(int64_t position, bool forward, const Source& source,
                                  const Sink& sink);

  Scroll scroll_ = Scroll::kNever;
  SpillPolicy policy_;
  int64_t position_ = 0;  // 0: before the first row; read_ + 1: after the last
  int64_t read_ = 0;      // from the source
  bool exhausted_ = false;
  KeptRows rows_;     // all that were read, while scrollable()
  size_t bytes_ = 0;  // of those
  sql::Row last_;     // read from the source
};

}  // namespace borealis::session
