// Prints bound expressions as PostgreSQL's pg_get_expr does. Migration tools compare these texts
// with their own, so casts, parentheses and line breaks all matter.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/sql/expr.h"

namespace borealis::binder {

// Appends to one text. A subclass says what columns are called.
class ExprPrinter {
 public:
  // `source` is the SQL that the expressions were bound from: it tells TRIM(a) from the call that
  // it was bound to. `pretty` leaves out the parentheses that precedence makes needless.
  ExprPrinter(sql::SessionContext* session, std::string_view source, bool pretty)
      : session_(session), source_(source), pretty_(pretty) {}
  virtual ~ExprPrinter() = default;

  // Without `show_implicit`, an implicit conversion at the top is left out.
  void Print(const sql::Expr& expr, bool show_implicit = true);
  std::string Take() { return std::move(out_); }

 protected:
  virtual void PrintColumn(const sql::Expr& column) = 0;
  virtual void PrintSubquery(const sql::Expr& subplan) = 0;
  // Lets a subclass print any expression itself; it returns true if it did.
  virtual bool PrintReplaced(const sql::Expr& expr) { return false; }

  // Starts a line with `word`. The indentation changes by `before` first and by `after` then;
  // `extra` counts for this line only.
  void Keyword(std::string_view word, int before, int after, int extra = 0);
  void PrintOperand(const sql::Expr& operand, const sql::Expr& parent, bool show_implicit = true);
  void PrintList(const std::vector<sql::ExprPtr>& list, size_t from = 0, size_t to = SIZE_MAX);
  // Print a parenthesis unless the text is pretty.
  void Open();
  void Close();
  std::string TypeText(const sql::Type& type) const;

  sql::SessionContext* const session_;
  const std::string_view source_;
  const bool pretty_;
  std::string out_;
  int indent_ = 0;

 private:
  void PrintConstant(const sql::Type& type, const sql::Datum& value, bool label = true);
  void PrintStableLiteral(const sql::Expr& cast);
  void PrintCast(const sql::Expr& cast, bool show_implicit);
  void PrintCall(const sql::Expr& call);
  void PrintValueFunction(const sql::Expr& expr);
  bool PrintKeywordCall(const sql::Expr& call);
  void PrintInfix(const sql::Expr& expr, std::string_view op);
  void PrintTest(const sql::Expr& expr);
  void PrintInList(const sql::Expr& list);
  void PrintCase(const sql::Expr& expr);
  void PrintConstructor(const sql::Expr& expr);
  void PrintPart(const sql::Expr& expr);
  void PrintCollate(const sql::Expr& expr);
  // Returns the source from an expression's location on, in lower case and cut short.
  std::string SourceAt(const sql::Expr& expr) const;

  std::vector<const sql::Expr*> case_values_;  // what kCaseValue stands for, innermost last
};

// Returns whether the expression is printed like a function call, which an index may list without
// parentheses.
bool LooksLikeCall(const sql::Expr& expr);

}  // namespace borealis::binder
