// Walks over bound queries.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "writer-node/binder/bound.h"

namespace borealis::binder {

using ExprVisitor = std::function<void(ExprPtr*)>;

// Calls `fn` for each expression that the query holds: its clauses, its FROM items, its WITH
// queries, its set operation's sides and sub-selects in FROM. Sub-selects in expressions are not
// entered: those are met as kSubplan nodes.
void ForEachExpr(Query* query, const ExprVisitor& fn);
void ForEachExpr(From* from, const ExprVisitor& fn);
void ForEachExpr(AggregateSpec* aggregate, const ExprVisitor& fn);
void ForEachExpr(Window* window, const ExprVisitor& fn);

// Calls `fn` for each node of the expression and of its sub-selects.
void VisitDeep(const Statement& statement, const sql::Expr& expr,
               const std::function<void(const sql::Expr&)>& fn);
// The same for columns only.
void VisitColumns(const Statement& statement, const sql::Expr& expr,
                  const std::function<void(const sql::Expr&)>& fn);

// Adds the numbers of all columns read anywhere in it, sub-selects included.
void CollectColumns(const Statement& statement, const sql::Expr& expr, std::set<int>* out);
void CollectColumns(const Statement& statement, Query* query, std::set<int>* out);
void CollectColumns(Statement* statement, std::set<int>* out);

// Adds the numbers of the columns that the item shows to its query.
void DefinedColumns(const From& from, std::set<int>* out);

// Returns the columns that it reads but does not make itself, with their types.
std::map<int, sql::Type> OuterColumns(const Statement& statement, const Query* query);
std::map<int, sql::Type> OuterColumns(const Statement& statement, const From& from);
std::map<int, sql::Type> OuterColumns(const Statement& statement, const sql::Expr& expr);

// Returns whether it or one of its sub-selects calls a volatile function.
bool CallsVolatile(const Statement& statement, const sql::Expr& expr);
bool CallsVolatile(const Statement& statement, const From& from);

}  // namespace borealis::binder
