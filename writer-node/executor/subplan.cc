#include "writer-node/executor/subplan.h"

#include <functional>
#include <utility>

#include "common/sql/arrays.h"
#include "common/sql/functions.h"
#include "writer-node/executor/batched_input.h"

namespace borealis::executor {
namespace {

bool IsInteger(sql::TypeOid type) {
  return type == sql::oid::kInt2 || type == sql::oid::kInt4 || type == sql::oid::kInt8;
}

// Returns whether it is = ANY or <> ALL by an equality that the left side's types hash by.
bool ComparesByHash(const sql::Expr& expr, const planner::PlanNode& plan) {
  const bool any = expr.subplan_kind == sql::SubplanKind::kAny;
  if (expr.function->op != (any ? "=" : "<>")) return false;
  for (size_t i = 0; i < expr.args.size(); ++i) {
    const sql::TypeOid left = sql::BaseType(expr.args[i]->type).oid;
    const sql::TypeOid right = sql::BaseType(plan.columns[i].type).oid;
    const bool alike = left == right || (IsInteger(left) && IsInteger(right));
    const bool anonymous = left == sql::oid::kRecord || left == sql::oid::kRecordArray;
    if (!alike || anonymous || !sql::IsOrdered(expr.args[i]->type)) return false;
  }
  return true;
}

// Updates `found` with the comparison of one more row. Returns whether that decides it.
SqlResult<bool> CompareOneRow(const sql::Expr& expr, sql::EvalContext& context, const Row& left,
                              const Row& right, Datum* found) {
  Datum answer;
  SQL_RETURN_IF_ERROR(sql::CompareSubplanRow(expr, context, left.data(), right.data(), &answer));
  if (answer.is_null()) {
    *found = Datum();
  } else if (answer.is_true() == (expr.subplan_kind == sql::SubplanKind::kAny)) {
    *found = Datum::Bool(true);
  }
  return found->is_true();
}

}  // namespace

SqlStatus ExecState::SubplanState::Open(bool one_row) {
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  if (root_ == nullptr) {
    root_ = Build(state_, *subplan_.plan);
    if (one_row) root_->ExpectRows(1);
  }
  return root_->Open();
}

SqlStatus ExecState::SubplanState::Run(const sql::Expr& expr, sql::EvalContext& context,
                                       const Datum* row, Datum* out) {
  const bool any = expr.subplan_kind == sql::SubplanKind::kAny;
  const bool correlated = !subplan_.bindings.empty();
  if (!any && expr.subplan_kind != sql::SubplanKind::kAll) {
    if (correlated) return RunCorrelated(expr, row, out);
    if (!value_.has_value()) {
      SQL_ASSIGN_OR_RETURN(value_, Compute(expr));
      SQL_RETURN_IF_ERROR(state_->Charge(value_->memory_bytes()));
    }
    *out = *value_;
    return {};
  }
  Row left(expr.args.size());
  for (size_t i = 0; i < left.size(); ++i) {
    SQL_RETURN_IF_ERROR(sql::EvalInto(*expr.args[i], context, row, &left[i]));
  }
  SQL_RETURN_IF_ERROR(state_->Bind(subplan_.bindings, row));
  if (correlated) SQL_RETURN_IF_ERROR(Open());
  const bool hashed =
      complete_rows_.has_value() || (!correlated && ComparesByHash(expr, *subplan_.plan));
  SQL_ASSIGN_OR_RETURN(const Datum found, hashed ? FindInHashTable(expr, context, left)
                                                 : FindInRows(expr, context, left));
  *out = found.is_null() ? Datum() : Datum::Bool((found.is_true() == any) != expr.negated);
  return {};
}

SqlStatus ExecState::SubplanState::RunCorrelated(const sql::Expr& expr, const Datum* row,
                                                 Datum* out) {
  SQL_RETURN_IF_ERROR(state_->Bind(subplan_.bindings, row));
  if (root_ != nullptr && !cache_) cache_.emplace(state_, subplan_.bindings);
  if (const Datum* known = cache_ ? cache_->Find() : nullptr) {
    *out = *known;
    return {};
  }
  SQL_ASSIGN_OR_RETURN(*out, Compute(expr));
  return cache_ ? cache_->Add(*out) : SqlStatus();
}

SqlResult<Datum> ExecState::SubplanState::Compute(const sql::Expr& expr) {
  SQL_RETURN_IF_ERROR(Open(expr.subplan_kind == sql::SubplanKind::kExists));
  if (expr.subplan_kind == sql::SubplanKind::kArray) return CollectArray(expr);
  Row first, second;
  SQL_ASSIGN_OR_RETURN(bool more, root_->Next(&first));
  if (expr.subplan_kind == sql::SubplanKind::kExists) return Datum::Bool(more);
  if (!more) return Datum();
  SQL_ASSIGN_OR_RETURN(more, root_->Next(&second));
  if (more) {
    return SqlStatus("21000", "more than one row returned by a subquery used as an expression");
  }
  return expr.all ? Datum::Record(expr.type.definition, std::move(first)) : first[0];
}

SqlResult<Datum> ExecState::SubplanState::CollectArray(const sql::Expr& expr) {
  std::vector<Datum> elements;
  MemoryAccount memory(state_);
  for (Row row;;) {
    SQL_ASSIGN_OR_RETURN(const bool more, root_->Next(&row));
    if (!more) break;
    SQL_RETURN_IF_ERROR(memory.Charge(row[0].memory_bytes()));
    elements.push_back(std::move(row[0]));
  }
  memory.ReleaseAll();  // whoever keeps the value counts it
  return sql::MakeArrayOf(expr.type, std::move(elements));
}

SqlResult<Datum> ExecState::SubplanState::FindInRows(const sql::Expr& expr,
                                                     sql::EvalContext& context, const Row& left) {
  if (subplan_.bindings.empty() && rows_ == nullptr) {
    rows_ = std::make_unique<LazyRows>(state_, *subplan_.plan);
  }
  RowStore::Reader reader =
      rows_ != nullptr ? rows_->rows().NewReader() : RowStore::Reader(nullptr);
  Datum found = Datum::Bool(false);
  Row right;
  for (size_t i = 0;; ++i) {
    SQL_ASSIGN_OR_RETURN(const bool more,
                         rows_ != nullptr ? rows_->Get(i, &reader, &right) : root_->Next(&right));
    if (!more) return found;
    SQL_ASSIGN_OR_RETURN(const bool decided, CompareOneRow(expr, context, left, right, &found));
    if (decided) return found;
  }
}

SqlStatus ExecState::SubplanState::LoadHashTable(const sql::Expr& expr) {
  std::vector<sql::Type> types = TypesOf(expr.args);
  for (size_t i = 0; i < types.size(); ++i) {
    if (types[i].collation == nullptr)
      types[i].collation = subplan_.plan->columns[i].type.collation;
  }
  complete_rows_.emplace(state_, types);
  rows_with_null_.emplace(state_, types);
  root_ = Build(state_, *subplan_.plan);
  BatchedInput input(state_);
  SQL_RETURN_IF_ERROR(input.Open(root_.get()));
  for (Row row;;) {
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, input.NextRows());
    if (rows.empty()) return {};
    for (const Datum* values : rows) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      row.assign(values, values + subplan_.plan->columns.size());
      SQL_RETURN_IF_ERROR((HasNull(row) ? rows_with_null_ : complete_rows_)->Insert(row).status());
    }
  }
}

// Only two rows without a NULL can be equal. Without such a match, the answer is unknown if a
// comparison with a NULL in it is.
SqlResult<Datum> ExecState::SubplanState::FindInHashTable(const sql::Expr& expr,
                                                          sql::EvalContext& context,
                                                          const Row& left) {
  if (!complete_rows_.has_value()) SQL_RETURN_IF_ERROR(LoadHashTable(expr));
  const bool complete = !HasNull(left);
  if (complete) {
    SQL_ASSIGN_OR_RETURN(const bool contained, complete_rows_->Contains(left));
    if (contained) return Datum::Bool(true);
  }
  Datum found = Datum::Bool(false);
  const auto compare = [&](const Row& right) -> SqlResult<bool> {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(CompareOneRow(expr, context, left, right, &found).status());
    return !found.is_null();
  };
  SQL_RETURN_IF_ERROR(rows_with_null_->ForEach(std::cref(compare)));
  if (!complete && !found.is_null()) {
    SQL_RETURN_IF_ERROR(complete_rows_->ForEach(std::cref(compare)));
  }
  return found;
}

}  // namespace borealis::executor
