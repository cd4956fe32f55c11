// Binds operators, the comparisons of rows, and sub-selects in expressions.
#include <utility>

#include "common/sql/user_types.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/parser/parser.h"

namespace borealis::binder {
namespace {

bool IsRowConstructor(const parser::Expr& e) {
  return e.kind == parser::ExprKind::kRow;
}

void RequireSameWidth(size_t left, size_t right, int location) {
  if (left != right) Fail("42601", "unequal number of entries in row expressions", location);
}

void RequireColumns(const Query& query, size_t width, int location) {
  const auto columns = static_cast<size_t>(query.visible);
  if (columns == width) return;
  Fail("42601", columns > width ? "subquery has too many columns" : "subquery has too few columns",
       location);
}

// Returns the name of a clause that cannot have a sub-select; null for the others.
const char* PlaceWithoutSubqueries(Clause clause) {
  if (clause == Clause::kCheck || clause == Clause::kDomainCheck) return "check constraint";
  if (clause == Clause::kIndex) return "index expression";
  if (clause == Clause::kIndexPredicate) return "index predicate";
  if (clause == Clause::kGenerated) return "column generation expression";
  if (clause == Clause::kAlterUsing) return "transform expression";
  if (clause == Clause::kCopyWhere) return "COPY FROM WHERE condition";
  if (clause == Clause::kDefault) return "DEFAULT expression";
  if (clause == Clause::kExecute) return "EXECUTE parameter";
  return nullptr;
}

// Binds the query and appends it to the statement's. Returns its kSubplan node, without a type.
ExprPtr AddSubquery(Binder& binder, const parser::SubqueryExpr& expr, Scope* scope, Clause clause,
                    Query** query) {
  if (const char* place = PlaceWithoutSubqueries(clause)) {
    Fail("0A000", std::string("cannot use subquery in ") + place, expr.location);
  }
  QueryPtr bound = binder.BindSelect(*expr.select, scope, false);
  *query = bound.get();
  auto out = std::make_unique<sql::Expr>(sql::ExprKind::kSubplan);
  out->slot = static_cast<uint32_t>(binder.out_->subqueries.size());
  out->location = expr.location;
  binder.out_->subqueries.push_back({std::move(bound), !binder.open_policies_.empty()});
  return out;
}

ExprPtr BindQuantified(Binder& binder, const parser::SubqueryExpr& expr, Scope* scope,
                       Clause clause) {
  std::vector<ExprPtr> left;
  if (IsRowConstructor(*expr.test)) {
    left = BindRowFields(binder, *expr.test, scope, clause);
  } else {
    left.push_back(binder.BindExpr(*expr.test, scope, clause));
  }
  if (left.empty()) Fail("0A000", "cannot compare rows of zero length", expr.location);
  Query* query = nullptr;
  const uint32_t slot = AddSubquery(binder, expr, scope, clause, &query)->slot;
  RequireColumns(*query, left.size(), expr.location);
  std::vector<sql::Type> columns, targets;
  for (size_t i = 0; i < left.size(); ++i) columns.push_back(query->outputs[i].type);
  const bool all = expr.subquery_kind == parser::SubqueryKind::kAll;
  ExprPtr out = Built(
      sql::BuildSubplanComparison(expr.op.back(), std::move(left), columns, all, slot, &targets),
      expr.location);
  bool converts = false;
  for (size_t i = 0; i < columns.size(); ++i) converts |= columns[i].oid != targets[i].oid;
  if (converts) binder.CoerceOutputs(query, targets);
  return out;
}

}  // namespace

ExprPtr BindRowSubquery(Binder& binder, const parser::SubqueryExpr& expr, size_t width,
                        Scope* scope, Clause clause) {
  Query* query = nullptr;
  ExprPtr out = AddSubquery(binder, expr, scope, clause, &query);
  RequireColumns(*query, width, expr.location);
  std::vector<sql::RecordField> fields;
  for (size_t i = 0; i < width; ++i)
    fields.push_back({query->outputs[i].name, query->outputs[i].type});
  out->type = sql::MakeRecordType(std::move(fields));
  out->all = true;
  return out;
}

ExprPtr Binder::BindSubquery(const parser::SubqueryExpr& expr, Scope* scope, Clause clause) {
  if (expr.test != nullptr) return BindQuantified(*this, expr, scope, clause);
  Query* query = nullptr;
  ExprPtr out = AddSubquery(*this, expr, scope, clause, &query);
  if (expr.subquery_kind == parser::SubqueryKind::kExists) {
    out->subplan_kind = sql::SubplanKind::kExists;
    out->type = {sql::oid::kBool, -1};
    return out;
  }
  if (query->visible != 1) Fail("42601", "subquery must return only one column", expr.location);
  out->type = query->outputs[0].type;
  if (expr.subquery_kind == parser::SubqueryKind::kArray) {
    out->subplan_kind = sql::SubplanKind::kArray;
    const sql::TypeInfo* info = sql::FindType(out->type);
    const bool stacks = info != nullptr && info->element != 0 && info->array == 0;
    if (!stacks) out->type = Check(sql::ArrayType(out->type), expr.location);
  }
  return out;
}

ExprPtr BindComparison(Binder& binder, std::string_view op, const parser::Expr& left,
                       const parser::Expr& right, Scope* scope, Clause clause, int location) {
  const auto* subquery = right.kind == parser::ExprKind::kSubquery
                             ? static_cast<const parser::SubqueryExpr*>(&right)
                             : nullptr;
  const bool selects_row =
      subquery != nullptr && subquery->subquery_kind == parser::SubqueryKind::kScalar;
  if (!IsRowConstructor(left) || !(selects_row || IsRowConstructor(right))) {
    ExprPtr first = binder.BindExpr(left, scope, clause);
    ExprPtr second = binder.BindExpr(right, scope, clause);
    return Built(sql::BuildOperator(op, std::move(first), std::move(second)), location);
  }
  std::vector<ExprPtr> fields = BindRowFields(binder, left, scope, clause);
  if (!selects_row) {
    return binder.CompareRows(op, std::move(fields), BindRowFields(binder, right, scope, clause),
                              location);
  }
  ExprPtr row = BindRowSubquery(binder, *subquery, fields.size(), scope, clause);
  std::vector<ExprPtr> selected;
  for (size_t i = 0; i < fields.size(); ++i)
    selected.push_back(sql::BuildField(sql::MakeCaseValue(row->type), i));
  ExprPtr out = sql::MakeUnary(sql::ExprKind::kLet, std::move(row), {sql::oid::kBool, -1});
  out->args.push_back(binder.CompareRows(op, std::move(fields), std::move(selected), location));
  return out;
}

ExprPtr Binder::BindOperatorExpr(const parser::OperatorExpr& op, Scope* scope, Clause clause) {
  if (op.name.size() > 1 && op.name[op.name.size() - 2] != "pg_catalog") {
    const std::string& schema = op.name[op.name.size() - 2];
    if (catalog_.FindSchema(schema) == nullptr)
      Fail("3F000", "schema \"" + schema + "\" does not exist", op.location);
    // Only extensions bring operators into other schemas.
    bool has_extension = false;
    for (const auto& [oid, extension] : catalog_.extensions()) {
      has_extension |= catalog_.FindSchemaByOid(extension->schema_oid)->name == schema;
    }
    if (!has_extension)
      Fail("42883", "operator does not exist: " + parser::NameText(op.name), op.location);
  }
  if (op.left != nullptr) {
    return BindComparison(*this, op.name.back(), *op.left, *op.right, scope, clause, op.location);
  }
  ExprPtr out = Built(
      sql::BuildOperator(op.name.back(), nullptr, BindExpr(*op.right, scope, clause)), op.location);
  out->location = op.location;
  return out;
}

// = and <> compare each pair. For the others, the first pair that differs decides:
// (a, b) < (c, d) is a < c OR (a = c AND b < d).
ExprPtr Binder::CompareRows(std::string_view op, std::vector<ExprPtr> left,
                            std::vector<ExprPtr> right, int location) {
  RequireSameWidth(left.size(), right.size(), location);
  if (left.empty()) Fail("0A000", "cannot compare rows of zero length", location);
  const auto build = [&](std::string_view o, ExprPtr l, ExprPtr r) {
    ExprPtr out = Built(sql::BuildOperator(o, std::move(l), std::move(r)), location);
    if (out->type.oid == sql::oid::kBool) return out;
    Fail("42804",
         "row comparison operator must yield type boolean, not type " + sql::TypeName(out->type),
         location);
  };
  if (op == "=" || op == "<>" || left.size() == 1) {
    std::vector<ExprPtr> pairs;
    for (size_t i = 0; i < left.size(); ++i)
      pairs.push_back(build(op, std::move(left[i]), std::move(right[i])));
    return op == "=" ? sql::MakeAnd(std::move(pairs)) : sql::MakeOr(std::move(pairs));
  }
  if (op != "<" && op != "<=" && op != ">" && op != ">=") {
    Fail("0A000",
         "could not determine interpretation of row comparison operator " + std::string(op),
         location, "Row comparison operators must be associated with btree operator families.");
  }
  if (left.size() * 2 > static_cast<size_t>(parser::kMaxDepth)) {
    Fail("54001", "statement too complex: too many columns in a row comparison", location);
  }
  const size_t last = left.size() - 1;
  ExprPtr out = build(op, std::move(left[last]), std::move(right[last]));
  for (size_t i = last; i-- > 0;) {
    std::vector<ExprPtr> tie;
    tie.push_back(build("=", sql::Clone(*left[i]), sql::Clone(*right[i])));
    tie.push_back(std::move(out));
    std::vector<ExprPtr> either;
    either.push_back(build(op.substr(0, 1), std::move(left[i]), std::move(right[i])));
    either.push_back(sql::MakeAnd(std::move(tie)));
    out = sql::MakeOr(std::move(either));
  }
  return out;
}

ExprPtr BindDistinct(Binder& binder, const parser::DistinctExpr& expr, Scope* scope,
                     Clause clause) {
  if (IsRowConstructor(*expr.left) && IsRowConstructor(*expr.right)) {
    std::vector<ExprPtr> left = BindRowFields(binder, *expr.left, scope, clause);
    std::vector<ExprPtr> right = BindRowFields(binder, *expr.right, scope, clause);
    RequireSameWidth(left.size(), right.size(), expr.location);
    for (size_t i = 0; i < left.size(); ++i) {
      left[i] = Built(sql::BuildDistinct(std::move(left[i]), std::move(right[i]), expr.negated),
                      expr.location);
    }
    return expr.negated ? sql::MakeAnd(std::move(left)) : sql::MakeOr(std::move(left));
  }
  ExprPtr left = binder.BindExpr(*expr.left, scope, clause);
  ExprPtr right = binder.BindExpr(*expr.right, scope, clause);
  const auto is_null = [](const sql::Expr& e) {
    return e.kind == sql::ExprKind::kConst && e.type.oid == sql::oid::kUnknown && e.value.is_null();
  };
  if (!is_null(*left) && !is_null(*right)) {
    return Built(sql::BuildDistinct(std::move(left), std::move(right), expr.negated),
                 expr.location);
  }
  // A comparison with NULL needs no equality operator.
  ExprPtr tested = binder.ResolveUnknown(std::move(is_null(*left) ? right : left));
  ExprPtr out = sql::MakeUnary(sql::ExprKind::kIsNull, std::move(tested), {sql::oid::kBool, -1});
  out->negated = !expr.negated;
  return out;
}

ExprPtr Binder::BindBetween(const parser::BetweenExpr& between, Scope* scope, Clause clause) {
  const bool negated = between.negated;
  const auto compare = [&](std::string_view op, const parser::Expr& bound) {
    return BindComparison(*this, op, *between.arg, bound, scope, clause, between.location);
  };
  const auto within = [&](const parser::Expr& low, const parser::Expr& high) {
    std::vector<ExprPtr> both;
    both.push_back(compare(negated ? "<" : ">=", low));
    both.push_back(compare(negated ? ">" : "<=", high));
    return negated ? sql::MakeOr(std::move(both)) : sql::MakeAnd(std::move(both));
  };
  std::vector<ExprPtr> orders;
  orders.push_back(within(*between.low, *between.high));
  if (between.symmetric) orders.push_back(within(*between.high, *between.low));
  return Built(negated ? sql::MakeAnd(std::move(orders)) : sql::MakeOr(std::move(orders)),
               between.location);
}

ExprPtr Binder::BindInListExpr(const parser::InListExpr& in, Scope* scope, Clause clause) {
  if (IsRowConstructor(*in.left)) {
    std::vector<ExprPtr> each;
    for (const parser::ExprPtr& item : in.list) {
      each.push_back(BindComparison(*this, in.negated ? "<>" : "=", *in.left, *item, scope, clause,
                                    in.location));
    }
    return Built(in.negated ? sql::MakeAnd(std::move(each)) : sql::MakeOr(std::move(each)),
                 in.location);
  }
  ExprPtr left = BindExpr(*in.left, scope, clause);
  std::vector<ExprPtr> list = BindExprs(in.list, scope, clause);
  return Built(sql::BuildInList(std::move(left), std::move(list), in.negated), in.location);
}

}  // namespace borealis::binder
