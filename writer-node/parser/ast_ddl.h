// Declares the syntax tree of the statements that define schema objects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast_query.h"

namespace borealis::parser {

enum class ForeignAction : uint8_t { kNoAction, kRestrict, kCascade, kSetNull, kSetDefault };
enum class ConstraintKind : uint8_t {
  kNotNull,
  kNull,
  kDefault,
  kCheck,
  kPrimaryKey,
  kUnique,
  kForeignKey,
  kIdentity,
  kGenerated
};
struct SequenceOptions {
  std::optional<int64_t> start, increment, min_value, max_value, cache, restart;
  bool no_min = false;
  bool no_max = false;
  bool restart_bare = false;  // RESTART without a value
  std::optional<bool> cycle;
  std::optional<TypeName> type;
  std::optional<QualifiedName> owned_by;  // {"none"} for OWNED BY NONE
};
struct ConstraintDef {
  ConstraintKind kind = ConstraintKind::kNotNull;
  std::string name;                    // CONSTRAINT name; "" when absent
  ExprPtr expr;                        // kDefault, kCheck, kGenerated
  std::string expr_text;               // its source text, for the catalog
  std::vector<std::string> columns;    // kPrimaryKey, kUnique, kForeignKey at table level
  std::vector<std::string> including;  // INCLUDE (...)
  std::string using_index;             // USING INDEX name
  bool nulls_not_distinct = false;
  bool deferrable = false;
  bool initially_deferred = false;
  bool not_valid = false;
  RelationName references;               // kForeignKey
  std::vector<std::string> ref_columns;  // empty: the primary key
  ForeignAction on_delete = ForeignAction::kNoAction;
  ForeignAction on_update = ForeignAction::kNoAction;
  bool match_full = false;
  bool identity_always = false;  // kIdentity: ALWAYS, else BY DEFAULT
  SequenceOptions sequence;      // kIdentity
  std::vector<Option> options;   // WITH (fillfactor = n)
  int location = -1;
};

struct ColumnDef {
  std::string name;
  TypeName type;
  QualifiedName collation;  // empty: none
  std::vector<ConstraintDef> constraints;
  int location = -1;
};

struct CreateTableStmt final : Statement {
  CreateTableStmt() : Statement(StatementKind::kCreateTable) {}
  RelationName table;
  bool if_not_exists = false;
  bool unlogged = false;  // the same as a logged table here: stronger than asked
  std::vector<ColumnDef> columns;
  std::vector<ConstraintDef> constraints;
  std::vector<Option> options;
};

enum class ObjectKind : uint8_t { kTable, kIndex, kSequence };
struct DropStmt final : Statement {
  DropStmt() : Statement(StatementKind::kDrop) {}
  ObjectKind object = ObjectKind::kTable;
  std::vector<RelationName> names;
  bool if_exists = false;
  bool cascade = false;
};

enum class AlterAction : uint8_t {
  kAddColumn,
  kDropColumn,
  kAddConstraint,
  kDropConstraint,
  kValidateConstraint,
  kSetDefault,
  kDropDefault,
  kSetNotNull,
  kDropNotNull,
  kAlterType,
  kSetOptions,  // SET (fillfactor = n), RESET (...)
  kOwner,
};
struct AlterCommand {
  AlterAction action = AlterAction::kAddColumn;
  std::string name;        // the column or constraint
  bool if_exists = false;  // DROP ... IF EXISTS
  bool if_not_exists = false;
  bool cascade = false;
  ColumnDef column;          // kAddColumn; kAlterType: the type
  ConstraintDef constraint;  // kAddConstraint
  ExprPtr expr;              // kSetDefault; kAlterType: USING
  std::string expr_text;
  std::vector<Option> options;
  std::string owner;
};
struct AlterTableStmt final : Statement {
  AlterTableStmt() : Statement(StatementKind::kAlterTable) {}
  RelationName table;
  bool if_exists = false;
  std::vector<AlterCommand> commands;
};

enum class RenameKind : uint8_t { kTable, kIndex, kSequence, kColumn, kConstraint };
struct RenameStmt final : Statement {
  RenameStmt() : Statement(StatementKind::kRename) {}
  RenameKind what = RenameKind::kTable;
  RelationName table;
  std::string old_name;  // kColumn, kConstraint
  std::string new_name;
  bool if_exists = false;
};

struct IndexElement {
  std::string column;  // "" for an expression
  ExprPtr expr;
  bool descending = false;
  NullsOrder nulls = NullsOrder::kDefault;
  QualifiedName opclass;
  QualifiedName collation;
};
struct CreateIndexStmt final : Statement {
  CreateIndexStmt() : Statement(StatementKind::kCreateIndex) {}
  std::string name;  // "" when absent: the binder makes one
  RelationName table;
  std::string method;  // "btree" by default
  std::vector<IndexElement> elements;
  std::vector<std::string> including;
  ExprPtr where;
  bool unique = false;
  bool nulls_not_distinct = false;
  bool if_not_exists = false;
  bool concurrently = false;
  std::vector<Option> options;
};

struct CreateSequenceStmt final : Statement {
  CreateSequenceStmt() : Statement(StatementKind::kCreateSequence) {}
  RelationName name;
  bool if_not_exists = false;
  SequenceOptions options;
};

struct AlterSequenceStmt final : Statement {
  AlterSequenceStmt() : Statement(StatementKind::kAlterSequence) {}
  RelationName name;
  bool if_exists = false;
  SequenceOptions options;
};

struct TruncateStmt final : Statement {
  TruncateStmt() : Statement(StatementKind::kTruncate) {}
  std::vector<RelationName> tables;
  bool restart_identity = false;
  bool cascade = false;
};

}  // namespace borealis::parser
