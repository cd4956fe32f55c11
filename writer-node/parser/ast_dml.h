// Declares the syntax tree of the statements that change rows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast_query.h"

namespace borealis::parser {

struct InsertColumn {
  std::string name;
  int location = -1;
};
enum class ConflictAction : uint8_t { kNone, kNothing, kUpdate };
struct OnConflict {
  ConflictAction action = ConflictAction::kNone;
  std::vector<InsertColumn> columns;  // ON CONFLICT (a, b); names only, expressions are 0A000
  std::string constraint;             // ON CONFLICT ON CONSTRAINT name
  ExprPtr target_where;               // index predicate
  std::vector<Target> set;
  ExprPtr where;
  int location = -1;
};

enum class Overriding : uint8_t { kNone, kUser, kSystem };
struct InsertStmt final : Statement {
  InsertStmt() : Statement(StatementKind::kInsert) {}
  std::vector<CommonTable> with;
  RelationName table;
  std::string alias;
  std::vector<InsertColumn> columns;  // empty: all, in order
  SelectPtr source;                   // null: DEFAULT VALUES
  Overriding overriding = Overriding::kNone;
  std::optional<OnConflict> on_conflict;
  std::vector<Target> returning;
};

struct UpdateStmt final : Statement {
  UpdateStmt() : Statement(StatementKind::kUpdate) {}
  std::vector<CommonTable> with;
  RelationName table;
  std::string alias;
  std::vector<Target> set;
  std::vector<FromPtr> from;
  ExprPtr where;
  std::vector<Target> returning;
};

struct DeleteStmt final : Statement {
  DeleteStmt() : Statement(StatementKind::kDelete) {}
  std::vector<CommonTable> with;
  RelationName table;
  std::string alias;
  std::vector<FromPtr> from;  // USING
  ExprPtr where;
  std::vector<Target> returning;
};

// COPY t (columns) FROM STDIN | COPY t TO STDOUT | COPY (query) TO STDOUT. Files and programs are
// refused by the parser. Options are checked by the binder.
struct CopyStmt final : Statement {
  CopyStmt() : Statement(StatementKind::kCopy) {}
  std::optional<RelationName> table;
  std::vector<std::string> columns;
  std::shared_ptr<Statement> query;  // a SelectStmt
  bool from = false;
  ExprPtr where;
  std::vector<Option> options;  // names in lower case
};

}  // namespace borealis::parser
