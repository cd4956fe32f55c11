// Prints a query in the layout of PostgreSQL's pg_get_viewdef. Private to this module.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "writer-node/binder/binder_impl.h"
#include "writer-node/sql_printer/print_expr.h"

namespace borealis::binder {

// Thrown for a construct that QueryPrinter cannot spell.
struct UnprintableQuery {};

// The bound form of a query has lost its clauses' spelling, and the syntax tree lacks names and
// types. So the printer walks the tree, and binds each expression where it meets it.
class QueryPrinter final : public ExprPrinter {
 public:
  // `source` is the text that the trees were parsed from.
  QueryPrinter(sql::SessionContext* session, Binder& binder, std::string_view source, bool pretty)
      : ExprPrinter(session, source, pretty), binder_(binder) {}

  // Which names a query's columns are printed with.
  enum class Names : uint8_t {
    kGiven,   // those of `outputs`
    kOwn,     // those of its select list
    kUnseen,  // the same, but nothing reads them: a column without a name gets none
  };

  // `outputs` describes the columns; empty means that the query does. Throws BindFailure and
  // UnprintableQuery.
  void PrintQuery(const parser::SelectStmt& select, Scope* outer, Names names,
                  std::span<const BoundColumn> outputs = {});
  // Prints only the WHERE condition of a query over one table.
  void PrintCondition(const parser::SelectStmt& select);

 private:
  struct Target {
    ExprPtr expr;
    std::string name;
  };
  struct ColumnName {
    std::string relation;  // empty for a column that FULL JOIN ... USING merges
    std::string name;
  };

  // print_query.cc: clauses
  void PrintWith(const parser::SelectStmt& select, const Scope& with);
  void PrintSetOperation(const parser::SelectStmt& select, std::span<const BoundColumn> outputs);
  void PrintSetOperand(const parser::SelectStmt& operand, std::span<const BoundColumn> outputs);
  void PrintValues(const parser::SelectStmt& select, std::span<const BoundColumn> outputs);
  void PrintPlain(const parser::SelectStmt& select, std::span<const BoundColumn> outputs);
  void PrintTargets(const std::vector<Target>& targets, std::span<const BoundColumn> outputs);
  void PrintGrouping(const parser::GroupItem& item, const std::vector<Target>& targets);
  void PrintKey(const parser::Expr& key, const std::vector<Target>& targets, bool outputs_first);
  void PrintTail(const parser::SelectStmt& select);
  void NameRelations(const parser::FromItem& item, const From& from);
  void PrintFrom(const parser::FromItem& item, const From& from);
  void PrintJoin(const parser::FromJoin& join, const From& from);
  // Starts a clause on a new line, with its key word aligned to the end of SELECT.
  void StartClause(std::string_view word, int extra);
  // Runs `print` for an item of a list that has one item a line.
  void PrintListItem(bool first, const std::function<void()>& print);

  // print_query_parts.cc: expressions
  void PrintColumn(const sql::Expr& column) override;
  void PrintSubquery(const sql::Expr& subplan) override;
  bool PrintReplaced(const sql::Expr& expr) override;
  void NoteSyntax(const parser::Expr* expr);
  ExprPtr BindPart(const parser::Expr& expr, Clause clause = Clause::kSelect);
  void PrintComputed(const parser::FunctionCall& call, uint32_t id);
  void PrintSortItems(const std::vector<parser::SortItem>& items,
                      const std::function<void(const parser::Expr&)>& print_key);
  void PrintWindow(const parser::WindowSpec& window);
  void PrintFrameBound(const parser::FrameBound& bound);

  Binder& binder_;
  Scope* scope_ = nullptr;  // of the query that is being printed
  Names names_ = Names::kGiven;
  std::map<uint32_t, ColumnName> columns_;
  std::map<const From*, std::string> aliases_;
  std::vector<std::string> open_aliases_;  // of this query and those around it
  // The calls, sub-selects and column references, by their location in the source.
  std::map<int, const parser::FunctionCall*> calls_;
  std::map<int, const parser::SubqueryExpr*> subqueries_;
  std::map<int, const parser::ColumnRef*> references_;
};

}  // namespace borealis::binder
