// One reconciliation of one ChaosTest.
#pragma once

#include <string>

#include "operator/api/chaostest.h"
#include "operator/reconcile/context.h"

namespace borealis::reconcile {

struct TestRun {
  Context& context;
  Json object;
  api::ChaosTest test = {};

  // Merges `status` into the status, unless that changes nothing.
  Status Patch(Json status);
  // Replaces status.faults. Fails with kConflict if the object that was read is not the newest: a
  // fault that an older reading lacks must not be made a second time.
  Status RecordFaults(const Json& faults);
  // Sets the phase and the message.
  Next Say(const std::string& phase, const std::string& message, int64_t again_seconds = 2);
};

// Returns whether the test has its verdict.
bool HasEnded(const Json& test);

// Makes the faults that are due, and lowers `again` to the time of the next step (faults.cc).
Status MakeFaults(TestRun& run, env::Duration* again);

// Starts the runs of a test with a schedule, and keeps their history (schedule.cc).
Next FollowSchedule(TestRun& run);

}  // namespace borealis::reconcile
