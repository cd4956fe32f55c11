// Declares what an execution needs of its session in order to run triggers and functions.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/error.h"
#include "writer-node/catalog/rights.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/executor/row_store.h"

namespace borealis::planner {
struct Plan;
}

namespace borealis::executor {

class BeforeImages;

// One firing of a trigger. Rows are rows of the table, with its hidden column if it has one.
struct TriggerCall {
  const catalog::TablePtr& table;
  const catalog::TriggerDescriptor& trigger;
  uint32_t event = 0;  // one of the bits catalog::kTriggerOn...
  const sql::Row* old_row = nullptr;
  const sql::Row* new_row = nullptr;
  // The transition tables, without the hidden column. Null stands for no rows.
  const RowStore* old_rows = nullptr;
  const RowStore* new_rows = nullptr;
};

// Implemented once for each session.
class CodeHost {
 public:
  virtual ~CodeHost() = default;

  // Returns the rights of the code that is running.
  virtual catalog::Rights rights() = 0;
  // Does the work with other rights. A restricted operation's changes of settings end with it.
  virtual sql::SqlStatus RunWith(const catalog::Rights& rights,
                                 const std::function<sql::SqlStatus()>& work) = 0;

  // Takes the statement's snapshot, before any code has run. Fails with 40001 if the plan does not
  // stand for the catalog there.
  virtual sql::SqlStatus BeforeCode(const planner::Plan& plan) = 0;
  // Returns what the trigger's function returns: null, or a record of the table's visible columns.
  virtual sql::SqlResult<sql::Datum> FireTrigger(const TriggerCall& call) = 0;
  // Returns false if the routine is sure to run no statement, and so neither reads nor writes rows.
  virtual bool RunsStatements(catalog::Oid routine) = 0;

  // A statement that runs again takes back the notices that it has sent since a mark.
  virtual uint64_t NoticeMark() = 0;
  virtual void RetractNotices(uint64_t mark) = 0;

  // The executions that are still reading while their code runs, the outermost first.
  std::vector<BeforeImages*> readers;
  // Belongs to deferred_triggers.cc. The session resets it when a transaction ends.
  std::shared_ptr<void> deferred_triggers;
};

}  // namespace borealis::executor
