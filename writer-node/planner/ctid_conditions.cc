#include "writer-node/planner/ctid_conditions.h"

#include <algorithm>
#include <utility>

#include "common/sql/coerce.h"
#include "writer-node/binder/row_functions.h"

namespace borealis::planner {
namespace {

using binder::ExprList;
using binder::RowFunction;
using binder::RowLocation;

// Its arguments are the table and then the key.
bool IsCtid(const sql::Expr& e) {
  return e.function == &binder::FunctionOf(RowFunction::kCtid);
}

class CtidRewriter {
 public:
  explicit CtidRewriter(Planner& planner) : planner_(planner) {}

  std::vector<const sql::Expr*> Run(const std::vector<const sql::Expr*>& conditions) {
    for (const sql::Expr* condition : conditions) {
      if (!Replace(*condition)) out_.push_back(condition);
    }
    for (const Blocks& blocks : ranges_) AddKeyRange(blocks);
    return std::move(out_);
  }

 private:
  struct Blocks {
    const sql::Expr* ctid;
    uint32_t first = 0;
    uint32_t last = UINT32_MAX;
  };

  static ExprPtr Int8(int64_t value) {
    return sql::MakeConst({sql::oid::kInt8}, sql::Datum::Int(value));
  }

  void Add(sql::SqlResult<ExprPtr> condition) {
    if (!condition.ok()) throw PlanFailure{condition.status()};
    out_.push_back(planner_.made_exprs_.emplace_back(std::move(*condition)).get());
  }

  // Returns whether what it has added says all that the condition does.
  bool Replace(const sql::Expr& e) {
    if (e.function == nullptr || e.args.size() < 2 || e.negated || e.all || sql::IsVolatile(e))
      return false;
    const size_t side = IsCtid(*e.args[0]) ? 0 : 1;
    const sql::Expr& ctid = *e.args[side];
    // A sub-select would run once for each copy, and might not give the same row.
    if (!IsCtid(ctid) || (ctid.args.size() > 2 && sql::HasSubplans(e))) return false;
    const bool equates = e.function->op == "=";
    if (e.kind == sql::ExprKind::kCall)
      return equates ? Equate(ctid, *e.args[1 - side]) : Bound(e, side);
    if (!equates || side != 0) return false;
    if (e.kind == sql::ExprKind::kAnyAll) return EquateWithAny(ctid, sql::Clone(*e.args[1]));
    if (e.kind != sql::ExprKind::kInList) return false;
    std::vector<ExprPtr> values;
    for (size_t i = 1; i < e.args.size(); ++i) values.push_back(sql::Clone(*e.args[i]));
    sql::SqlResult<ExprPtr> array = sql::BuildArray(std::move(values));
    return array.ok() && EquateWithAny(ctid, std::move(*array));
  }

  // Whether a key is found for a tid would show in EXPLAIN and the counters, for hidden rows too.
  bool MayHideRows(const sql::Expr& ctid) const {
    return std::ranges::any_of(planner_.statement_->tables, [&ctid](const auto& table) {
      return table->row_security && table->oid == ctid.args[0]->value.int_value();
    });
  }

  bool Equate(const sql::Expr& ctid, const sql::Expr& value) {
    const bool same_table = IsCtid(value) && sql::Equal(*ctid.args[0], *value.args[0]);
    if (!same_table && MayHideRows(ctid)) return false;
    for (size_t i = 1; i < ctid.args.size(); ++i) {
      ExprPtr key = same_table
                        ? sql::Clone(*value.args[i])
                        : binder::CallOf(RowFunction::kKeyAt,
                                         ExprList(sql::Clone(*ctid.args[0]), sql::Clone(value),
                                                  Int8(static_cast<int64_t>(i) - 1)),
                                         ctid.args[i]->type);
      Add(sql::BuildOperator("=", sql::Clone(*ctid.args[i]), std::move(key)));
    }
    return true;
  }

  bool EquateWithAny(const sql::Expr& ctid, ExprPtr values) {
    ExprPtr column = sql::StripDomain(sql::Clone(*ctid.args[1]));
    const sql::SqlResult<sql::Type> array = sql::ArrayType(column->type);
    if (!array.ok() || sql::IsArrayType(column->type) || MayHideRows(ctid)) return false;
    ExprPtr keys = binder::CallOf(RowFunction::kKeysAt,
                                  ExprList(sql::Clone(*ctid.args[0]), std::move(values)), *array);
    Add(sql::BuildAnyAll("=", std::move(column), std::move(keys), /*all=*/false));
    return ctid.args.size() == 2;
  }

  // Against a bound outside the hashed blocks no hashed offset matters, so none has to be
  // remembered.
  bool Bound(const sql::Expr& e, size_t side) {
    const std::string_view op = e.function->op;
    if (op != "<" && op != "<=" && op != ">" && op != ">=") return false;
    ExprPtr rough = sql::Clone(e);
    ExprPtr& value = rough->args[1 - side];
    sql::FoldConstants(&value);
    if (value->kind != sql::ExprKind::kConst || value->value.is_null()) return false;
    const RowLocation bound = RowLocation::Of(value->value);
    if (bound.is_hashed()) return false;
    auto known = std::ranges::find_if(
        ranges_, [&](const Blocks& b) { return sql::Equal(*b.ctid, *e.args[side]); });
    if (known == ranges_.end()) known = ranges_.insert(known, {e.args[side].get()});
    ((op[0] == '<') == (side == 0) ? known->last : known->first) = bound.block;
    rough->args[side]->function = &binder::FunctionOf(RowFunction::kRoughCtid);
    Add(std::move(rough));
    return true;
  }

  // Any key may be hashed, so only a range that ends before those blocks says something.
  void AddKeyRange(const Blocks& blocks) {
    if (blocks.last >= RowLocation::kFirstHashedBlock) return;
    const sql::Expr& key = *blocks.ctid->args[1];
    if (blocks.ctid->args.size() > 2 || !binder::IsIntegerKey(key.type) ||
        blocks.first > blocks.last)
      return Add(sql::MakeBool(false));
    Add(sql::BuildOperator(">=", sql::Clone(key), Int8(RowLocation::FirstKeyOf(blocks.first))));
    Add(sql::BuildOperator("<", sql::Clone(key), Int8(RowLocation::FirstKeyOf(blocks.last + 1))));
  }

  Planner& planner_;
  std::vector<const sql::Expr*> out_;
  std::vector<Blocks> ranges_;
};

}  // namespace

void RewriteCtidConditions(Planner& planner, std::vector<const sql::Expr*>* conditions) {
  if (planner.statement_->reads_ctid) *conditions = CtidRewriter(planner).Run(*conditions);
}

}  // namespace borealis::planner
