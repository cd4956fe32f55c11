// Declares the parts of binding a query. Private to this module.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// ---- bind_query.cc
// Binds a query; `recursive` is the WITH RECURSIVE item that it is the body of, or null.
QueryPtr BindQuery(Binder& binder, const parser::SelectStmt& select, Scope* outer,
                   bool keep_unknown, CteEntry* recursive);
void BindOrderBy(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query);
// Returns how much stack the binder uses here; 54001 if `bytes` more would be too much. Later walks
// of the statement nest as the binder does, so this bounds them as well.
size_t ReserveStack(Binder& binder, size_t bytes);
// Returns the output that an integer constant stands for, or -1 if `expr` is no constant.
int OutputAtOrdinal(const parser::Expr& expr, const char* clause, size_t columns);
// Returns the one output of that name, or -1. 42702 if they differ.
int OutputNamed(const Query& query, const std::string& name, const char* clause, int location);
// Returns the name that `expr` consists of, or null.
const std::string* BareName(const parser::Expr& expr);
SortSpec SortSpecOf(const parser::SortItem& item, int output, const sql::Type& type);
// 42883 unless values of the type can be grouped.
void RequireEquality(const sql::Type& type, int location);
ExprPtr CoerceImplicitly(ExprPtr expr, const sql::Type& type);
// Returns a new column that the query computes, as an expression.
ExprPtr ComputedColumn(Binder& binder, const Query* query, ColumnRole role, const sql::Type& type,
                       int location);
// Returns a reference in `expr` to a column of that role that `query` computes, or null.
const sql::Expr* FindComputed(const Binder& binder, const sql::Expr& expr, const Query* query,
                              ColumnRole role);

// ---- bind_set_op.cc
void BindValuesClause(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query,
                      bool keep_unknown);
void BindSetOperation(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query,
                      bool keep_unknown, CteEntry* recursive);
// Turns the query into SELECT * FROM (what it was).
void WrapQuery(Binder& binder, Query* query);

// ---- bind_group.cc
void BindGroupBy(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query);
// Makes what is computed after the aggregation read group keys; 42803 for any other column.
void Regroup(Binder& binder, const Scope& scope, Query* query);

// ---- bind_aggregate.cc
// Resolves the aggregate and coerces spec->direct_args and spec->args.
void ResolveAggregateCall(Binder& binder, const parser::FunctionCall& call, const std::string& name,
                          AggregateSpec* spec);
// Refuses `what` ("aggregate functions") in a clause.
[[noreturn]] void FailInClause(const char* sqlstate, const char* what, Clause clause, int location);

// ---- bind_window.cc
void BindWindowClause(Binder& binder, const parser::SelectStmt& select, Scope* scope);
ExprPtr BindWindowCall(Binder& binder, const parser::FunctionCall& call, const std::string& name,
                       Scope* scope, Clause clause);

// ---- bind_frame.cc
// Binds the frame of `spec` for a window whose ORDER BY is known.
void BindFrame(Binder& binder, const parser::WindowSpec& spec, Scope* scope, Window* window);

// ---- bind_set_call.cc
FromPtr BindFromFunction(Binder& binder, const parser::FromFunction& item, Scope* scope,
                         Query* query);
// Decides when each set-returning call of the query runs, and refuses misplaced ones.
void PlaceSetCalls(const Binder& binder, Query* query);

// ---- bind_with.cc
// Returns the WITH query that the item names as an item of FROM, or null if it names none.
FromPtr BindCteReference(Binder& binder, const parser::FromTable& item, Scope* scope, Query* query);
// Shows the columns of the non-recursive term to the recursive one.
void BeginRecursiveTerm(Binder& binder, const Query& first_term, CteEntry* entry);
// Turns the only reference to a WITH query into a sub-select, where that changes no result.
void InlineCommonTables(Binder& binder);

// ---- search_cycle.cc
// Returns the columns that SEARCH and CYCLE add to the entry's own.
std::vector<BoundColumn> SearchCycleColumns(Binder& binder, const CteEntry& entry);
// Makes both terms of the recursive union compute those columns.
void AddSearchCycle(Binder& binder, const CteEntry& entry, Query* query);

// ---- bind_from.cc, bind_join.cc, bind_locking.cc
// Adds a relation to the scope, with the alias's column names.
void ShowRelation(Binder& binder, ScopeRelation relation, const parser::Alias& alias, Scope* scope,
                  const Query* owner, int location);
// Returns a FROM item for the query, with new columns for its visible outputs.
FromPtr SubqueryFrom(Binder& binder, QueryPtr subquery, std::string alias, const Query* owner);
FromPtr BindFromJoin(Binder& binder, const parser::FromJoin& item, Scope* scope, Query* query);
void BindLocking(Binder& binder, const parser::SelectStmt& select, Query* query);

}  // namespace borealis::binder
