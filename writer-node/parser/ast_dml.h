// Declares the syntax tree of the statements that change rows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast_query.h"

namespace borealis::parser {

// A column that is assigned to, or a part of it: a, a[1].f.
struct TargetColumn {
  std::string name;
  std::vector<Indirection> path = {};
  int location = -1;
};

// SET a = value, or several columns from one source. SET (a, b) = (1, 2) becomes two assignments.
struct Assignment {
  enum class Source : uint8_t {
    kValue,
    kRow,        // a RowExpr with a star, whose width only the binder knows
    kSubselect,  // a SubqueryExpr
  };
  std::vector<TargetColumn> columns;
  ExprPtr value;
  Source source = Source::kValue;
};

// A column or an expression in the target of ON CONFLICT.
struct ConflictKey {
  ExprPtr expr;
  QualifiedName collation = {};
  QualifiedName opclass = {};
};

enum class ConflictAction : uint8_t { kNone, kNothing, kUpdate };
struct OnConflict {
  ConflictAction action = ConflictAction::kNone;
  std::vector<ConflictKey> keys;  // ON CONFLICT (a, lower(b))
  std::string constraint;         // ON CONFLICT ON CONSTRAINT name
  ExprPtr target_where;           // index predicate
  std::vector<Assignment> set;
  ExprPtr where;
  int location = -1;
};

// What INSERT, UPDATE, DELETE and MERGE have in common.
struct ModifyStmt : Statement {
  using Statement::Statement;
  std::vector<CommonTable> with;
  RelationName table;
  std::string alias;
  std::string current_of;  // the cursor of WHERE CURRENT OF
  std::vector<Target> returning;
};

enum class Overriding : uint8_t { kNone, kUser, kSystem };
struct InsertStmt final : ModifyStmt {
  InsertStmt() : ModifyStmt(StatementKind::kInsert) {}
  std::vector<TargetColumn> columns;  // empty: all, in order
  SelectPtr source;                   // null: DEFAULT VALUES
  Overriding overriding = Overriding::kNone;
  std::optional<OnConflict> on_conflict;
};

struct UpdateStmt final : ModifyStmt {
  UpdateStmt() : ModifyStmt(StatementKind::kUpdate) {}
  std::vector<Assignment> set;
  std::vector<FromPtr> from;
  ExprPtr where;
};

struct DeleteStmt final : ModifyStmt {
  DeleteStmt() : ModifyStmt(StatementKind::kDelete) {}
  std::vector<FromPtr> from;  // USING
  ExprPtr where;
};

enum class MergeAction : uint8_t { kNothing, kInsert, kUpdate, kDelete };
struct MergeWhen {
  bool matched = false;
  MergeAction action = MergeAction::kNothing;
  ExprPtr condition;            // may be null
  std::vector<Assignment> set;  // kUpdate
  // kInsert; no values mean DEFAULT VALUES.
  std::vector<TargetColumn> columns;
  std::vector<ExprPtr> values;
  Overriding overriding = Overriding::kNone;
};

struct MergeStmt final : ModifyStmt {
  MergeStmt() : ModifyStmt(StatementKind::kMerge) {}
  FromPtr source;
  ExprPtr on;
  std::vector<MergeWhen> whens;
};

// COPY t (columns) FROM STDIN | COPY t TO STDOUT | COPY (query) TO STDOUT. Files and programs are
// refused by the parser. Options are checked by the binder.
struct CopyStmt final : Statement {
  CopyStmt() : Statement(StatementKind::kCopy) {}
  std::optional<RelationName> table;
  std::vector<std::string> columns;
  std::shared_ptr<Statement> query;  // a SelectStmt or a ModifyStmt
  bool from = false;
  ExprPtr where;
  std::vector<Option> options;  // names in lower case
};

struct SetConstraintsStmt final : Statement {
  SetConstraintsStmt() : Statement(StatementKind::kSetConstraints) {}
  std::vector<RelationName> names;  // empty: ALL
  bool deferred = false;
};

}  // namespace borealis::parser
