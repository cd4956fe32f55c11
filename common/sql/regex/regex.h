// Regular expressions with PostgreSQL's semantics.
//
// The match is the leftmost one, and of those the longest or the shortest, as the pattern prefers.
// Automata find it in linear time. Captures are then assigned from the outside in: each part takes
// as much or as little as it prefers while the parts after it can still match the rest. Only back
// references make that search backtrack.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "common/sql/regex/syntax.h"

namespace borealis::sql {
class SessionContext;
}

namespace borealis::sql::regex {

// Byte positions in the text.
struct Capture {
  size_t begin = std::string_view::npos;
  size_t end = 0;

  bool matched() const { return begin != std::string_view::npos; }
};

class Engine;

// Searches one text. For use by one fiber.
class Searcher {
 public:
  Searcher();
  Searcher(Searcher&&) noexcept;
  Searcher& operator=(Searcher&&) noexcept;
  ~Searcher();

  // Compiles the pattern, unless this thread has done so recently. `text` must outlive the result.
  // `session`, which may be null, is asked for cancellation. Fails with 2201B.
  static SqlResult<Searcher> Open(std::string_view pattern, const Options& options,
                                  std::string_view text, SessionContext* session);

  size_t group_count() const;
  // Returns whether the pattern matches anywhere. Like Find(), it fails with 2201B or as WorkMeter
  // does.
  SqlResult<bool> Test();
  // Finds the first match that starts at or after byte `from`; constraints still see the text
  // before it. (*captures)[0] is the match, and the groups follow if `with_groups` is set.
  SqlResult<bool> Find(size_t from, bool with_groups, std::vector<Capture>* captures);

 private:
  std::unique_ptr<Engine> engine_;
};

// Frees the patterns that this thread has kept compiled.
void DropIdleEngines();

}  // namespace borealis::sql::regex
