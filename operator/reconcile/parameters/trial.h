// Tries a parameter set on one writer before the others get it.
#pragma once

#include "operator/reconcile/cluster/run.h"
#include "operator/reconcile/parameters/record.h"

namespace borealis::reconcile {

// Begins a trial of `set` on the writer with the most sessions, if any serves.
void BeginTrial(Run& run, const nodes::ParameterSet& set, ParameterRecord* record);
// Watches the record's trial, and ends it by accepting the set or by recording its failure. Only
// the measurements are kept in memory: an operator that restarts begins them again.
void WatchTrial(Run& run, ParameterRecord* record);

}  // namespace borealis::reconcile
