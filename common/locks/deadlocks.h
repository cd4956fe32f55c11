// Finds cycles in the graph of which session waits for which.
#pragma once

#include <functional>
#include <vector>

#include "common/locks/queues.h"

namespace borealis::locks {

// Returns the sessions that one waits for.
using WaitEdges = std::function<std::vector<Session>(const Session&)>;

// Returns a shortest cycle through `start`, which comes first; each waits for the next. Returns
// nothing if there is none.
std::vector<Session> FindCycle(const Session& start, const WaitEdges& edges);

}  // namespace borealis::locks
