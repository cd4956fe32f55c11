#include "common/locks/deadlocks.h"

#include <algorithm>
#include <deque>
#include <map>

namespace borealis::locks {

std::vector<Session> FindCycle(const Session& start, const WaitEdges& edges) {
  std::map<Session, Session> reached_from;
  for (std::deque<Session> todo = {start}; !todo.empty(); todo.pop_front()) {
    for (const Session& next : edges(todo.front())) {
      if (next != start) {
        if (reached_from.emplace(next, todo.front()).second) todo.push_back(next);
        continue;
      }
      std::vector<Session> cycle = {todo.front()};
      while (cycle.back() != start) cycle.push_back(reached_from.at(cycle.back()));
      std::ranges::reverse(cycle);
      return cycle;
    }
  }
  return {};
}

}  // namespace borealis::locks
