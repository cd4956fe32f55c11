// Declares the syntax tree of SELECT and VALUES.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast_expr.h"

namespace borealis::parser {

struct Alias {
  std::string name;                  // "" when absent
  std::vector<std::string> columns;  // t(a, b)
};

struct ColumnDefinitionItem {  // f(...) AS t(a int, b text)
  std::string name;
  TypeName type;
};

enum class FromKind : uint8_t { kTable, kSubquery, kFunction, kJoin };
enum class JoinType : uint8_t { kInner, kLeft, kRight, kFull };  // CROSS JOIN: kInner without ON

struct FromItem {
  FromItem(FromKind k, int loc) : kind(k), location(loc) {}
  virtual ~FromItem() = default;
  const FromKind kind;
  int location;
  Alias alias;
};

struct TableSample {
  QualifiedName method;
  std::vector<ExprPtr> args;
  ExprPtr seed;  // of REPEATABLE; may be null
  int location = -1;
};

struct FromTable final : FromItem {
  explicit FromTable(int loc) : FromItem(FromKind::kTable, loc) {}
  RelationName table;
  std::optional<TableSample> sample;
};

struct FromSubquery final : FromItem {
  explicit FromSubquery(int loc) : FromItem(FromKind::kSubquery, loc) {}
  SelectPtr select;
  bool lateral = false;
};

struct FunctionItem {
  ExprPtr function;  // a FunctionCall, or another expression that is written like one
  std::vector<ColumnDefinitionItem> column_definitions;
};

struct FromFunction final : FromItem {
  explicit FromFunction(int loc) : FromItem(FromKind::kFunction, loc) {}
  std::vector<FunctionItem> functions;  // several in ROWS FROM (...)
  bool lateral = false;
  bool ordinality = false;
};

struct FromJoin final : FromItem {
  explicit FromJoin(int loc) : FromItem(FromKind::kJoin, loc) {}
  JoinType type = JoinType::kInner;
  bool natural = false;
  FromPtr left;
  FromPtr right;
  std::vector<std::string> using_columns;
  std::string using_alias;  // USING (...) AS name
  ExprPtr on;               // may be null
};

// A target of SELECT or RETURNING, or (name = expr) of UPDATE.
struct Target {
  std::string name;  // AS name, or the column that UPDATE sets; "" when absent
  ExprPtr expr;      // a ColumnRef with star for * and t.*
  int location = -1;
};

struct SearchClause {
  bool breadth_first = false;
  std::vector<std::string> columns;
  std::string sequence_column;
  int location = -1;
};

struct CycleClause {
  std::vector<std::string> columns;
  std::string mark_column;
  ExprPtr mark_value;
  ExprPtr mark_default;
  std::string path_column;
  int location = -1;
};

enum class Materialized : uint8_t { kDefault, kAlways, kNever };

struct CommonTable {
  std::string name;
  std::vector<std::string> columns;
  StatementPtr statement;  // SELECT, INSERT, UPDATE or DELETE
  bool recursive = false;  // its list is WITH RECURSIVE
  Materialized materialized = Materialized::kDefault;
  std::optional<SearchClause> search;
  std::optional<CycleClause> cycle;
  int location = -1;
};

// An item of GROUP BY. kList is (a, b) or ().
enum class GroupKind : uint8_t { kExpr, kList, kRollup, kCube, kSets };
struct GroupItem {
  GroupKind kind = GroupKind::kExpr;
  ExprPtr expr;
  std::vector<GroupItem> items;
  int location = -1;
};

enum class SetOp : uint8_t { kNone, kUnion, kIntersect, kExcept };
enum class LockStrength : uint8_t { kKeyShare, kShare, kNoKeyUpdate, kUpdate };
enum class LockWait : uint8_t { kBlock, kSkip, kError };
struct LockingClause {
  LockStrength strength = LockStrength::kUpdate;
  LockWait wait = LockWait::kBlock;
  std::vector<RelationName> tables;  // OF t, ...; empty: all
};

// SELECT, VALUES, TABLE t, or a set operation over two of them.
struct SelectStmt final : Statement {
  SelectStmt() : Statement(StatementKind::kSelect) {}
  std::vector<CommonTable> with;

  // A plain SELECT (op == kNone and values empty).
  bool distinct = false;
  std::vector<ExprPtr> distinct_on;  // DISTINCT ON (...); implies distinct
  std::vector<Target> targets;
  std::vector<FromPtr> from;
  ExprPtr where;
  bool group_distinct = false;
  std::vector<GroupItem> group_by;
  ExprPtr having;
  std::vector<WindowSpec> windows;
  std::vector<LockingClause> locking;

  // VALUES (op == kNone): rows of equal length.
  std::vector<std::vector<ExprPtr>> values;

  // A set operation.
  SetOp op = SetOp::kNone;
  bool all = false;
  SelectPtr left;
  SelectPtr right;

  // Any of them.
  std::vector<SortItem> order_by;
  ExprPtr limit;  // null: none; LIMIT ALL is a NULL constant
  ExprPtr offset;
  bool with_ties = false;
  int location = -1;
};

enum class ExplainFormat : uint8_t { kText, kJson, kYaml, kXml };

struct ExplainStmt final : Statement {
  ExplainStmt() : Statement(StatementKind::kExplain) {}
  bool analyze = false;
  bool verbose = false;
  bool costs = true;
  bool timing = false;
  bool buffers = false;
  bool summary = false;
  ExplainFormat format = ExplainFormat::kText;
  std::shared_ptr<Statement> statement;
};

}  // namespace borealis::parser
