// Measures a writer's load, for the operator's autoscaler and its trials of parameters.
#pragma once

#include <cstdint>

#include "common/env/clock.h"
#include "proto/admin.pb.h"
#include "writer-node/session/session_manager.h"

namespace borealis::writer_main {

// Loop thread only. The manager outlives it.
class LoadMeter {
 public:
  explicit LoadMeter(session::SessionManager* sessions) : sessions_(sessions) {}

  // Closes one period after the other, until its fiber is cancelled.
  void Run();
  void Describe(v1::WriterLoad* out) const;

 private:
  session::SessionManager* const sessions_;
  // Of the last completed period.
  uint32_t cpu_millicores_ = 0;
  uint64_t commit_p99_us_ = 0;
};

}  // namespace borealis::writer_main
