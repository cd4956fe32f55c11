// What all operators of one execution share, and what an operator is. Internal to the executor.
#pragma once

#include <limits>
#include <map>
#include <memory>
#include <unordered_map>
#include <unordered_set>

#include "common/env/loop_lock.h"
#include "common/sql/batch/row_batch.h"
#include "common/sql/coerce.h"
#include "common/sql/expr.h"
#include "writer-node/binder/row_functions.h"
#include "writer-node/catalog/row_keys.h"
#include "writer-node/executor/executor.h"
#include "writer-node/executor/pushed_filter.h"
#include "writer-node/executor/row_store.h"
#include "writer-node/txn/follow_scope.h"

namespace borealis::txn {
class RestartScope;
}  // namespace borealis::txn

namespace borealis::executor {

using sql::Datum;
using sql::Row;
using sql::SqlResult;
using sql::SqlStatus;
using sql::TypesOf;

class PartialGroupSink;

// A node of a running plan. Open() may be called again: the node then starts over, with the
// internal parameters as they are now. Next() after its end, or before Open(), is not called.
class Operator {
 public:
  virtual ~Operator() = default;
  virtual SqlStatus Open() = 0;
  // False at the end. The row is overwritten; its storage is reused from call to call.
  virtual SqlResult<bool> Next(Row* row) = 0;

  // Batches are computed ahead of their use, so they are for a parent that expects to read all
  // rows, and only if YieldsBatches(). Within an opening it may change from Next() to NextBatch(),
  // but not back.
  virtual bool YieldsBatches() const { return false; }
  // Returns an empty batch at the end.
  virtual SqlResult<sql::RowBatch> NextBatch() { return sql::InternalError("no batches here"); }
  // Lets a parallel scan pass groups to its parent instead of their rows (scan_fragment.h).
  virtual void OfferGroupSink(PartialGroupSink* /*sink*/) {}
  // Says before Open() that the parent will probably stop after so many rows, so that reading far
  // ahead is a waste. It may still ask for more.
  virtual void ExpectRows(size_t /*rows*/) {}
  // Allows it, before the first Open(), to leave out rows that the filter rejects. Returns whether
  // it may make use of that; it then borrows the filter's keys.
  virtual bool OfferFilter(const PushedFilter& /*filter*/) { return false; }
};
using OperatorPtr = std::unique_ptr<Operator>;

// The SQLSTATE that ends the first plan of a Fallback. No client sees it.
inline constexpr char kOverBudget[] = "57B01";

class Spool;
class StatementChanges;
class BeforeImages;
struct CteState;

class ExecState : public binder::LocatingRunner {
 public:
  ExecState(const planner::Plan& plan, const ExecContext& context);
  ~ExecState() override;

  const planner::Plan& plan;
  ExecContext context;
  std::vector<Datum> params;  // the client's, then the internal ones
  sql::EvalContext eval;
  uint64_t rows_affected = 0;
  // The snapshot is the local version: what is read must be certified, so it joins the access list.
  bool certify_reads = false;
  // A table that the statement has reached is no longer defined as the plan says.
  bool plan_outdated = false;
  // The statement then keeps what it has written, and goes on by a new plan (copy_in.cc).
  bool resumes = false;
  // Catalogs that are newer than the plan, by which foreign keys were checked.
  std::vector<catalog::SnapshotPtr> newer_catalogs;
  // Operators run a second time, and must call nothing volatile: such conditions pass, and such
  // outputs are null (RowFollower::CollectMovedRows).
  bool probing = false;
  txn::RestartScope* restart_scope = nullptr;  // null for what cannot run again
  // The running operator may compute without the loop lock (parallel_operators.h).
  bool parallel = false;
  // What reads of tables and the pairs of joins have cost so far, in the planner's units. Beyond
  // the limit, CheckCancel() fails, which ends the first plan of a Fallback.
  double read_cost = 0;
  double read_cost_max = std::numeric_limits<double>::infinity();
  // The point get whose keys were locked before it is opened: they are in the access list already.
  const planner::PlanNode* locked_target = nullptr;
  // The changes of rows that this turn has collected. Shared, so that the type may be incomplete.
  std::shared_ptr<StatementChanges> changes;
  // Hides from this execution's scans what its functions and triggers write. May be null.
  std::shared_ptr<BeforeImages> before_images;
  // The rows of the last iteration of each recursive union that is under way.
  std::map<int, const Spool*> work_tables;

  // Before the plan runs again on another snapshot: forgets what the sub-selects answered, and the
  // memory. The operators of the turn before are gone.
  void ResetForTurn();
  // Adds changed rows to the usage counters, and takes back all that were added.
  void CountChanges(const catalog::TablePtr& table, const catalog::RelationUsage& rows);
  void UncountChanges();

  // Returns whether the order in which operators work on rows can have no effect.
  bool allows_batches() const { return !plan.calls_volatile && !plan.code.runs; }

  txn::Txn& txn() const {
    NoteSharedData();
    return *context.txn;
  }
  // The table's codec, made at first use; lives as long as the execution.
  const catalog::TableCodec& codec(const catalog::TablePtr& table);

  // Returns the rows of Plan::ctes[position], which all of its scans share.
  CteState& cte(size_t position);

  // Returns how much one sort or store of rows may keep before it spills.
  size_t work_memory() const { return std::min(context.work_mem, context.memory_max / 8); }
  // Returns whether a structure of `held` bytes, which may keep `allowance`, must move to disk.
  bool ShouldSpill(size_t held, size_t allowance) const {
    return context.space.workspace->ShouldSpill(held, allowance);
  }
  size_t memory_used() const { return memory_used_; }
  size_t free_memory() const {
    return context.memory_max - std::min(context.memory_max, memory_used_);
  }
  // Counts memory that grows with the data; 53200 beyond ExecContext::memory_max, or if the writer
  // runs out of memory. Released with the execution.
  SqlStatus Charge(size_t bytes);
  void Release(size_t bytes) { memory_used_ -= std::min(memory_used_, bytes); }
  // 57014 once the statement was cancelled. For each row of a loop: every 16th call lets other
  // sessions have their turn (give_way.h), and asks.
  SqlStatus CheckCancel();
  SqlStatus CheckCancelNow();
  // A transaction's failure as the client sees it.
  SqlStatus TxnError(const Status& status) const {
    NoteSharedData();
    if (status.ok()) return {};
    return FromTxn(
        status, *context.txn, context.snapshot.get(),
        context.session ? context.session->CurrentRoleOid() : catalog::kBootstrapRoleOid);
  }

  // Runs `work`, which locks rows and then reads, writes or checks them. In a plan that acts, it
  // sees the newest versions that its locks have revealed, and those are all held when this
  // returns. It must evaluate no sub-select. Any other plan has its locks settled at its end.
  template <typename Work>
  SqlStatus WithLocks(const Work& work) {
    if (!plan.acts) return work();
    const txn::FollowScope scope(&txn());
    SQL_RETURN_IF_ERROR(work());
    return SettleLocks();
  }
  // Waits for the locks that were noted. Fails if the statement has to run again.
  SqlStatus SettleLocks();

  // Records the keys that `node` is about to read, if reads have to be certified.
  SqlStatus CertifyReads(const planner::PlanNode& node, const std::vector<Bytes>& keys);

  SqlResult<Datum> Eval(const sql::Expr& expr, const Row& row) {
    return sql::Eval(expr, eval, row.data());
  }
  // Over parameters alone.
  SqlResult<Datum> Eval(const sql::Expr& expr) { return sql::Eval(expr, eval, nullptr); }
  // Overwrites *values. `row` may be null.
  SqlStatus EvalAll(const std::vector<sql::ExprPtr>& exprs, const Datum* row, Row* values);
  // Returns the condition, or while `probing` its parts that are not volatile. Both may be null.
  const sql::Expr* ConditionToTest(const sql::Expr* condition);
  // A null expression is true.
  SqlResult<bool> Passes(const sql::ExprPtr& condition, const Row& row);
  SqlStatus Bind(const std::vector<planner::ParamBinding>& bindings, const Datum* row);

  binder::RowLocator& locator() override;  // row_locator.cc
  // sql::SubplanRunner
  SqlStatus RunSubplan(const sql::Expr& subplan, sql::EvalContext& context, const Datum* row,
                       Datum* out) override;

 private:
  struct SubplanState;
  SqlStatus CheckWriterMemory() const;

  std::unique_ptr<txn::Txn> present_txn_;  // for the policies of a read of the past
  std::map<const catalog::TableDescriptor*, std::unique_ptr<catalog::TableCodec>> codecs_;
  std::map<const sql::Expr*, sql::ExprPtr> probed_conditions_;
  std::vector<std::unique_ptr<SubplanState>> subplans_;
  std::vector<std::unique_ptr<CteState>> ctes_;
  std::map<catalog::TablePtr, catalog::RelationUsage> counted_changes_;
  std::unique_ptr<binder::RowLocator> locator_;  // made at first use in a turn
  size_t memory_used_ = 0;
  uint32_t slow_checks_ = 0;  // calls of CheckCancelNow()
  uint32_t cancel_calls_ = 0;
};

bool HasNull(const Row& row);

// Hash and equality of rows with values of these types: grouping's, where NULL equals NULL.
struct RowHash {
  explicit RowHash(std::vector<sql::Type> types) : types_(std::move(types)) {}
  size_t operator()(const Row& row) const;

 private:
  std::vector<sql::Type> types_;
};
struct RowEqual {
  explicit RowEqual(std::vector<sql::Type> types) : types_(std::move(types)) {}
  bool operator()(const Row& a, const Row& b) const;

 private:
  std::vector<sql::Type> types_;
};
using RowSet = std::unordered_set<Row, RowHash, RowEqual>;
template <typename Value>
using RowMap = std::unordered_map<Row, Value, RowHash, RowEqual>;
inline constexpr size_t kHashEntryBytes = 64;  // beside the key and the value

inline RowSet MakeRowSet(const std::vector<sql::Type>& types) {
  return RowSet(0, RowHash(types), RowEqual(types));
}
template <typename Value>
RowMap<Value> MakeRowMap(const std::vector<sql::Type>& types) {
  return RowMap<Value>(0, RowHash(types), RowEqual(types));
}

// Returns the types of the columns: all of them, or those in `slots` unless that is empty.
std::vector<sql::Type> TypesOf(const std::vector<planner::OutputColumn>& columns,
                               const std::vector<int>& slots = {});

OperatorPtr Build(ExecState* state, const planner::PlanNode& node);      // operators.cc
OperatorPtr BuildScan(ExecState* state, const planner::PlanNode& node);  // scan.cc
OperatorPtr BuildDml(ExecState* state, const planner::DmlNode& node);    // dml.cc

}  // namespace borealis::executor
