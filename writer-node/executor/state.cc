#include "writer-node/executor/state.h"

#include <algorithm>

#include "common/env/loop_lock.h"
#include "writer-node/executor/give_way.h"
#include "writer-node/executor/subplan.h"
#include "writer-node/txn/restart_scope.h"

namespace borealis::executor {

ExecState::ExecState(const planner::Plan& p, const ExecContext& c) : plan(p), context(c) {
  if (c.params != nullptr) params = *c.params;
  params.resize(static_cast<size_t>(std::max(plan.total_params, static_cast<int>(params.size()))));
  eval.session = c.session;
  eval.params = &params;
  eval.subplans = this;
  eval.extra_float_digits = c.extra_float_digits;
  subplans_.resize(plan.subplans.size());
  ctes_.resize(plan.ctes.size());
}

ExecState::~ExecState() = default;

void ExecState::ResetForTurn() {
  for (auto& subplan : subplans_) subplan = nullptr;
  for (auto& cte : ctes_) cte = nullptr;
  work_tables.clear();
  changes = nullptr;
  memory_used_ = 0;
  rows_affected = 0;
  locator_ = nullptr;
  UncountChanges();
}

void ExecState::CountChanges(const catalog::TablePtr& table, const catalog::RelationUsage& rows) {
  if (context.usage == nullptr) return;
  context.usage->AddChanges(*context.snapshot, *table, rows);
  counted_changes_[table].Add(rows);
}

void ExecState::UncountChanges() {
  for (auto& [table, rows] : std::exchange(counted_changes_, {})) {
    std::apply([](auto&... sum) { ((sum = -sum), ...); }, catalog::RelationUsage::Sums(rows));
    context.usage->AddChanges(*context.snapshot, *table, rows);
  }
}

const catalog::TableCodec& ExecState::codec(const catalog::TablePtr& table) {
  for (const catalog::TableCodec& planned : plan.codecs) {
    if (&planned.table() == table.get()) return planned;
  }
  auto& codec = codecs_[table.get()];
  if (codec == nullptr) codec = std::make_unique<catalog::TableCodec>(*table);
  return *codec;
}

CteState& ExecState::cte(size_t position) {
  if (ctes_[position] == nullptr) {
    ctes_[position] = std::make_unique<CteState>(this, *plan.ctes[position].plan);
  }
  return *ctes_[position];
}

SqlStatus ExecState::EvalAll(const std::vector<sql::ExprPtr>& exprs, const Datum* row,
                             Row* values) {
  values->resize(exprs.size());
  for (size_t i = 0; i < exprs.size(); i++) {
    SQL_RETURN_IF_ERROR(sql::EvalInto(*exprs[i], eval, row, &(*values)[i]));
  }
  return {};
}

SqlStatus ExecState::Charge(size_t bytes) {
  memory_used_ += bytes;
  if (memory_used_ <= context.memory_max) {
    return bytes < kSpillPageBytes ? SqlStatus() : CheckWriterMemory();
  }
  return SqlStatus("53200", "out of memory")
      .WithDetail("The statement needs more than " + std::to_string(context.memory_max >> 20) +
                  " MiB for sorting, hashing or changed rows.");
}

SqlStatus ExecState::CheckWriterMemory() const {
  const Status status = context.space.workspace->CheckMemory(memory_used_);
  return status.ok() ? SqlStatus()
                     : SqlStatus("53200", "out of memory").WithDetail(status.message());
}

SqlStatus ExecState::CheckCancel() {
  return ++cancel_calls_ % 16 == 0 ? CheckCancelNow() : SqlStatus();
}

SqlStatus ExecState::CheckCancelNow() {
  // A short statement never gets here, so it is not failed for the memory that others use.
  constexpr uint32_t kChecksPerMemoryCheck = 32;
  if (read_cost > read_cost_max) return {kOverBudget, "the plan has used up its budget"};
  if (parallel) env::ReleaseLoopLock();
  GiveWay();
  if (++slow_checks_ % kChecksPerMemoryCheck == 0) SQL_RETURN_IF_ERROR(CheckWriterMemory());
  return context.session == nullptr ? SqlStatus() : context.session->CheckCancel();
}

SqlStatus ExecState::SettleLocks() {
  return TxnError(restart_scope != nullptr ? restart_scope->Settle() : txn().AwaitLocks());
}

SqlStatus ExecState::CertifyReads(const planner::PlanNode& node, const std::vector<Bytes>& keys) {
  if (!certify_reads || &node == locked_target) return {};
  for (const Bytes& key : keys) {
    Status status = txn().AddRead(key);
    if (!status.ok()) return TxnError(status);
  }
  return {};
}

const sql::Expr* ExecState::ConditionToTest(const sql::Expr* condition) {
  if (!probing || condition == nullptr || !sql::IsVolatile(*condition)) return condition;
  const auto [probed, is_new] = probed_conditions_.try_emplace(condition);
  if (is_new && condition->kind == sql::ExprKind::kAnd) {
    std::vector<sql::ExprPtr> parts;
    for (const sql::ExprPtr& part : condition->args) {
      if (const sql::Expr* const kept = ConditionToTest(part.get()))
        parts.push_back(sql::Clone(*kept));
    }
    if (!parts.empty()) probed->second = sql::MakeAnd(std::move(parts));
  }
  return probed->second.get();
}

SqlResult<bool> ExecState::Passes(const sql::ExprPtr& condition, const Row& row) {
  const sql::Expr* const tested = probing ? ConditionToTest(condition.get()) : condition.get();
  if (tested == nullptr) return true;
  bool passes = false;
  SQL_RETURN_IF_ERROR(sql::EvalPredicate(*tested, eval, row.data(), &passes));
  return passes;
}

SqlStatus ExecState::Bind(const std::vector<planner::ParamBinding>& bindings, const Datum* row) {
  for (const planner::ParamBinding& binding : bindings) {
    SQL_ASSIGN_OR_RETURN(Datum value, sql::Eval(*binding.expr, eval, row));
    params[static_cast<size_t>(binding.number - 1)] = std::move(value);
  }
  return {};
}

SqlStatus ExecState::RunSubplan(const sql::Expr& subplan, sql::EvalContext& eval_context,
                                const Datum* row, Datum* out) {
  auto& state = subplans_[subplan.slot];
  if (state == nullptr) {
    state = std::make_unique<SubplanState>(this, plan.subplans[subplan.slot]);
  }
  const catalog::Present* const present =
      plan.subplans[subplan.slot].of_policy ? context.snapshot->present() : nullptr;
  const auto run = [&] {
    SqlStatus status = state->Run(subplan, eval_context, row, out);
    // The statement goes on after this error alone, and must not find a half-built result.
    if (!status.ok() && status.sqlstate() == kOverBudget) state = nullptr;
    return status;
  };
  if (present == nullptr) return run();

  // The binder has made sure that the tables are stored today as the plan says.
  if (present_txn_ == nullptr) {
    txn::TxnOptions options;
    options.quorum_wait = txn().options().quorum_wait;
    present_txn_ = context.catalog->manager()->Begin(options);
    present_txn_->ReadPast([version = present->version] { return Result<Version>(version); });
    present_txn_->BeginStatement();
  }
  txn::Txn* const past_txn = std::exchange(context.txn, present_txn_.get());
  SqlStatus status = run();
  context.txn = past_txn;
  return status;
}

bool HasNull(const Row& row) {
  return std::ranges::any_of(row, &Datum::is_null);
}

size_t RowHash::operator()(const Row& row) const {
  uint64_t hash = 0;
  for (size_t i = 0; i < row.size(); i++) {
    hash =
        (hash ^ (row[i].is_null() ? 1 : sql::HashDatum(types_[i], row[i]))) * 0x9E3779B97F4A7C15ull;
    hash ^= hash >> 29;
  }
  return hash;
}

bool RowEqual::operator()(const Row& a, const Row& b) const {
  for (size_t i = 0; i < a.size(); i++) {
    if (!sql::NotDistinct(types_[i], a[i], b[i])) return false;
  }
  return true;
}

std::vector<sql::Type> TypesOf(const std::vector<planner::OutputColumn>& columns,
                               const std::vector<int>& slots) {
  std::vector<sql::Type> types;
  if (slots.empty()) {
    for (const planner::OutputColumn& column : columns) types.push_back(column.type);
  }
  for (int slot : slots) types.push_back(columns[static_cast<size_t>(slot)].type);
  return types;
}

}  // namespace borealis::executor
