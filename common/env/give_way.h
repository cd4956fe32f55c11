// Lets a long computation share its loop with other fibers, timers and the network.
#pragma once

namespace borealis::env {

// Yields if the fiber has had the loop for about 0.1 ms. Reads the clock, so call it once in
// several iterations of a tight loop. Has no effect outside a fiber.
void GiveWay();

}  // namespace borealis::env
