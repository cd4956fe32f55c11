// Binds VALUES, UNION, INTERSECT and EXCEPT.
#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_query.h"

namespace borealis::binder {
namespace {

const char* SetOpName(parser::SetOp op) {
  return op == parser::SetOp::kUnion       ? "UNION"
         : op == parser::SetOp::kIntersect ? "INTERSECT"
                                           : "EXCEPT";
}

bool IsUnknown(const sql::Type& type) {
  return type.oid == sql::oid::kUnknown;
}

int OutputLocation(const Query& query, size_t column) {
  if (query.left != nullptr) return OutputLocation(*query.left, column);
  if (column >= query.outputs.size()) return -1;
  return query.values.empty() ? query.outputs[column].expr->location
                              : query.values[0][column]->location;
}

// Returns whether the query compares its outputs, and so must do that before they are converted.
bool ComparesOutputs(const Query& query) {
  const bool appends = query.op == parser::SetOp::kUnion && query.all && query.work_table < 0;
  return query.distinct || !query.order_by.empty() ||
         (query.op != parser::SetOp::kNone && !appends);
}

void CoerceOutput(Query* query, size_t column, const sql::Type& type) {
  OutputColumn& output = query->outputs[column];
  if (output.type.oid == type.oid) return;
  if (output.expr != nullptr) output.expr = CoerceImplicitly(std::move(output.expr), type);
  for (auto& row : query->values) row[column] = CoerceImplicitly(std::move(row[column]), type);
  output.type = type;
}

}  // namespace

void WrapQuery(Binder& binder, Query* query) {
  auto inner = std::make_unique<Query>(std::exchange(*query, Query()));
  FromPtr from = SubqueryFrom(binder, std::move(inner), "subquery", query);
  for (const BoundColumn& column : from->columns) {
    query->outputs.push_back(
        {sql::MakeColumn(static_cast<uint32_t>(column.id), column.type), column.name, column.type});
  }
  query->visible = query->outputs.size();
  query->from.push_back(std::move(from));
}

void Binder::CoerceOutputs(Query* query, const std::vector<sql::Type>& types) {
  // Untyped literals first: they are read as the type, and cannot be converted later.
  std::vector<sql::Type> typed;
  bool converts = false;
  for (size_t i = 0; i < types.size(); ++i) {
    const sql::Type& have = query->outputs[i].type;
    typed.push_back(IsUnknown(have) ? types[i] : have);
    converts |= typed.back().oid != types[i].oid;
  }
  if (converts && ComparesOutputs(*query)) {
    CoerceOutputs(query, typed);
    WrapQuery(*this, query);
  }
  if (query->op != parser::SetOp::kNone) {
    CoerceOutputs(query->left.get(), types);
    CoerceOutputs(query->right.get(), types);
  }
  for (size_t i = 0; i < types.size(); ++i) CoerceOutput(query, i, types[i]);
}

void BindValuesClause(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query,
                      bool keep_unknown) {
  for (const auto& row : select.values) {
    std::vector<ExprPtr>& values = query->values.emplace_back();
    for (const parser::ExprPtr& value : row) {
      std::vector<OutputColumn> columns;
      if (!ExpandStarExpr(binder, *value, scope, Clause::kValues, &columns)) {
        values.push_back(binder.BindExpr(*value, scope, Clause::kValues));
      }
      for (OutputColumn& column : columns) values.push_back(std::move(column.expr));
    }
    if (values.size() != query->values[0].size()) {
      Fail("42601", "VALUES lists must all be the same length", row[0]->location);
    }
  }
  const size_t width = query->values[0].size();
  for (size_t i = 0; i < width; ++i) {
    std::vector<sql::Type> types;
    types.reserve(query->values.size());
    for (const auto& row : query->values) types.push_back(row[i]->type);
    OutputColumn& output = query->outputs.emplace_back();
    output.name = "column" + std::to_string(i + 1);
    if (keep_unknown && std::all_of(types.begin(), types.end(), IsUnknown)) continue;
    output.type = Check(sql::CommonType(types, "VALUES"), query->values[0][i]->location);
    for (auto& row : query->values) row[i] = CoerceImplicitly(std::move(row[i]), output.type);
  }
  query->visible = width;
}

void BindSetOperation(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query,
                      bool keep_unknown, CteEntry* recursive) {
  query->op = select.op;
  query->all = select.all;
  query->left = binder.BindSelect(*select.left, scope, true);
  if (recursive != nullptr) BeginRecursiveTerm(binder, *query->left, recursive);
  query->right = binder.BindSelect(*select.right, scope, true);
  const char* name = SetOpName(select.op);
  if (query->left->visible != query->right->visible) {
    Fail("42601", std::string("each ") + name + " query must have the same number of columns",
         OutputLocation(*query->right, 0));
  }
  std::vector<sql::Type> types;
  for (size_t i = 0; i < query->left->visible; ++i) {
    const sql::Type both[] = {query->left->outputs[i].type, query->right->outputs[i].type};
    const int location = OutputLocation(*query->right, i);
    const bool stays_unknown = keep_unknown && IsUnknown(both[0]) && IsUnknown(both[1]);
    types.push_back(stays_unknown ? both[0] : Check(sql::CommonType(both, name), location));
    if (select.op != parser::SetOp::kUnion || !select.all) RequireEquality(types.back(), location);
    query->outputs.push_back({nullptr, query->left->outputs[i].name, types.back()});
  }
  query->visible = types.size();
  binder.CoerceOutputs(query->left.get(), types);
  binder.CoerceOutputs(query->right.get(), types);
  BindOrderBy(binder, select, scope, query);
}

}  // namespace borealis::binder
