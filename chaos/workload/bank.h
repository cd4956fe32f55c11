// The Bank workload and its checks.
//
// Clients move money between accounts. A transfer is one transaction: two updates of
// <prefix>_accounts and one row in <prefix>_transfers under an id that is never used again. Each
// client remembers what was said of each of its transfers:
//   acknowledged   COMMIT was answered: it must be there for ever after, on every writer
//   refused        an error that promises that nothing happened: it must never appear under this
//   id,
//                  unless the client itself tried again and was then acknowledged or left in doubt
//   in doubt       the answer was lost, or 08007: it may be there or not
// Checks:
//   snapshots      while the clients run, a reader on changing writers finds the same total and the
//                  same number of accounts in every snapshot, and each transfer that was
//                  acknowledged before its statement began. How often it could look at both is
//                  counted: a run in which it never could shows nothing
//   lost           acknowledged transfers that are missing at the end, on any writer
//   duplicated     ids that stand in the table more than once
//   anomalies      a wrong snapshot; a refused transfer that is there; writers that disagree at the
//                  end; an account whose balance is not what the transfers that are there make it
//                  (a transfer applied twice or by half shows here)
// After the idea of Jepsen's bank test, with a ledger added so that every loss has a name.
#pragma once

#include "chaos/workload/client.h"

namespace borealis::chaos {

// One writer's view of the tables at the end.
struct FinalState {
  std::string writer;
  std::map<int64_t, int64_t> balances;  // account -> balance
  struct Row {
    int64_t id, source, destination, amount;
    friend bool operator==(const Row&, const Row&) = default;
    friend auto operator<=>(const Row&, const Row&) = default;
  };
  std::vector<Row> transfers;
};

// Adds what is wrong with `states` to the run's findings and the report's counters. Pure otherwise.
void Verify(WorkloadRun& run, const std::vector<FinalState>& states, WorkloadReport* report);

}  // namespace borealis::chaos
