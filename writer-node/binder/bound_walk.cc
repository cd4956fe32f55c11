#include "writer-node/binder/bound_walk.h"

namespace borealis::binder {
namespace {

// Passes each expression to `fn`, and notes the columns that are made on the way.
class QueryWalker {
 public:
  explicit QueryWalker(const ExprVisitor& fn, std::set<int>* made = nullptr)
      : fn_(fn), made_(made) {}

  void Walk(From* from) {
    for (const BoundColumn& column : from->columns) Made(column.id);
    for (const BoundColumn& column : from->system_columns) Made(column.id);
    if (from->query != nullptr) Walk(from->query.get());
    for (SetCall& call : from->calls) Walk(&call.args);
    Walk(&from->depends_on);
    if (from->left != nullptr) Walk(from->left.get());
    if (from->right != nullptr) Walk(from->right.get());
    Walk(&from->on);
    Walk(&from->merged);
    Walk(&from->filter);
    Walk(&from->policy);
  }

  void Walk(AggregateSpec* aggregate) {
    Made(aggregate->id);
    Walk(&aggregate->direct_args);
    Walk(&aggregate->args);
    Walk(&aggregate->filter);
    for (auto& key : aggregate->order_by) Walk(&key.first);
  }

  void Walk(Window* window) {
    Walk(&window->partition_by);
    for (auto& key : window->order_by) Walk(&key.first);
    Walk(&window->frame.start.offset);
    Walk(&window->frame.end.offset);
    Walk(&window->frame.range_key);
    for (WindowCall& call : window->calls) Walk(&call.spec);
  }

  void Walk(Query* query) {
    Made(query->work_table);
    for (CommonTable* table : query->with) {
      if (table->query != nullptr) Walk(table->query.get());
    }
    for (FromPtr& from : query->from) Walk(from.get());
    Walk(&query->where);
    for (GroupKey& key : query->group_by) {
      Made(key.id);
      Walk(&key.expr);
    }
    for (const GroupingCall& call : query->groupings) Made(call.id);
    for (AggregateSpec& aggregate : query->aggregates) Walk(&aggregate);
    Walk(&query->having);
    for (Window& window : query->windows) Walk(&window);
    for (SetColumn& column : query->set_columns) {
      Made(column.id);
      Walk(&column.call.args);
    }
    for (auto& row : query->values) Walk(&row);
    if (query->left != nullptr) Walk(query->left.get());
    if (query->right != nullptr) Walk(query->right.get());
    for (OutputColumn& output : query->outputs) Walk(&output.expr);
    Walk(&query->limit);
    Walk(&query->offset);
  }

  void Walk(ExprPtr* expr) {
    if (*expr != nullptr) fn_(expr);
  }

 private:
  void Walk(std::vector<ExprPtr>* list) {
    for (ExprPtr& expr : *list) Walk(&expr);
  }
  void Made(int id) {
    if (made_ != nullptr) made_->insert(id);
  }

  const ExprVisitor& fn_;
  std::set<int>* const made_;
};

class OuterColumnFinder {
 public:
  explicit OuterColumnFinder(const Statement& statement) : statement_(statement) {}

  template <typename Part>
  void AddPart(const Part* part) {
    const ExprVisitor add = [this](ExprPtr* e) { Add(**e); };
    QueryWalker(add, &made_).Walk(const_cast<Part*>(part));
  }

  void Add(const sql::Expr& expr) {
    sql::Visit(expr, [this](const sql::Expr& e) {
      if (e.kind == sql::ExprKind::kColumn) read_.try_emplace(static_cast<int>(e.slot), e.type);
      if (e.kind == sql::ExprKind::kSubplan) AddPart(statement_.subqueries[e.slot].query.get());
      return true;
    });
  }

  std::map<int, sql::Type> Take() {
    std::erase_if(read_, [this](const auto& column) { return made_.count(column.first) > 0; });
    return std::move(read_);
  }

 private:
  const Statement& statement_;
  std::map<int, sql::Type> read_;
  std::set<int> made_;
};

}  // namespace

void ForEachExpr(Query* query, const ExprVisitor& fn) {
  QueryWalker(fn).Walk(query);
}

void ForEachExpr(From* from, const ExprVisitor& fn) {
  QueryWalker(fn).Walk(from);
}

void ForEachExpr(AggregateSpec* aggregate, const ExprVisitor& fn) {
  QueryWalker(fn).Walk(aggregate);
}

void ForEachExpr(Window* window, const ExprVisitor& fn) {
  QueryWalker(fn).Walk(window);
}

void VisitDeep(const Statement& statement, const sql::Expr& expr,
               const std::function<void(const sql::Expr&)>& fn) {
  fn(expr);
  if (expr.kind == sql::ExprKind::kSubplan) {
    ForEachExpr(statement.subqueries[expr.slot].query.get(),
                [&](ExprPtr* inner) { VisitDeep(statement, **inner, fn); });
  }
  for (const ExprPtr& arg : expr.args) VisitDeep(statement, *arg, fn);
}

void VisitColumns(const Statement& statement, const sql::Expr& expr,
                  const std::function<void(const sql::Expr&)>& fn) {
  VisitDeep(statement, expr, [&](const sql::Expr& e) {
    if (e.kind == sql::ExprKind::kColumn) fn(e);
  });
}

void CollectColumns(const Statement& statement, const sql::Expr& expr, std::set<int>* out) {
  VisitDeep(statement, expr, [out](const sql::Expr& e) {
    if (e.kind == sql::ExprKind::kColumn) out->insert(static_cast<int>(e.slot));
  });
}

void CollectColumns(const Statement& statement, Query* query, std::set<int>* out) {
  ForEachExpr(query, [&](ExprPtr* expr) { CollectColumns(statement, **expr, out); });
}

void CollectColumns(Statement* statement, std::set<int>* out) {
  const ExprVisitor read = [&](ExprPtr* e) {
    if (*e != nullptr) CollectColumns(*statement, **e, out);
  };
  if (statement->select != nullptr) ForEachExpr(statement->select.get(), read);
  if (statement->modify != nullptr) ForEachExpr(statement->modify.get(), read);
  for (const auto& table : statement->ctes) {
    if (table->query != nullptr) ForEachExpr(table->query.get(), read);
    if (table->modify != nullptr) ForEachExpr(table->modify.get(), read);
  }
}

void DefinedColumns(const From& from, std::set<int>* out) {
  for (const BoundColumn& column : from.columns) out->insert(column.id);
  for (const BoundColumn& column : from.system_columns) out->insert(column.id);
  if (from.left != nullptr) DefinedColumns(*from.left, out);
  if (from.right != nullptr) DefinedColumns(*from.right, out);
}

std::map<int, sql::Type> OuterColumns(const Statement& statement, const Query* query) {
  OuterColumnFinder finder(statement);
  finder.AddPart(query);
  return finder.Take();
}

std::map<int, sql::Type> OuterColumns(const Statement& statement, const From& from) {
  OuterColumnFinder finder(statement);
  finder.AddPart(&from);
  return finder.Take();
}

std::map<int, sql::Type> OuterColumns(const Statement& statement, const sql::Expr& expr) {
  OuterColumnFinder finder(statement);
  finder.Add(expr);
  return finder.Take();
}

bool CallsVolatile(const Statement& statement, const sql::Expr& expr) {
  bool found = false;
  VisitDeep(statement, expr, [&](const sql::Expr& e) {
    found |= e.function != nullptr && e.function->volatility == sql::Volatility::kVolatile;
  });
  return found;
}

bool CallsVolatile(const Statement& statement, const From& from) {
  bool found = false;
  ForEachExpr(const_cast<From*>(&from),
              [&](ExprPtr* e) { found |= CallsVolatile(statement, **e); });
  return found;
}

}  // namespace borealis::binder
