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
  kExclusion,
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
  std::optional<RelationName> name;       // SEQUENCE NAME of an identity column
};
struct CreateIndexStmt;
struct ConstraintDef {
  ConstraintKind kind = ConstraintKind::kNotNull;
  std::string name;                    // CONSTRAINT name; "" when absent
  ExprPtr expr;                        // kDefault, kCheck, kGenerated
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
  std::vector<std::string> delete_set_columns;  // ON DELETE SET NULL (...)
  bool match_full = false;
  bool no_inherit = false;
  bool identity_always = false;  // kIdentity: ALWAYS, else BY DEFAULT
  SequenceOptions sequence;      // kIdentity
  std::vector<Option> options;   // WITH (fillfactor = n)
  // kExclusion: its index, and the operator for each element.
  std::shared_ptr<const CreateIndexStmt> exclusion;
  std::vector<std::string> exclusion_operators;
  int location = -1;
};

struct ColumnDef {
  std::string name;
  TypeName type;
  QualifiedName collation;  // empty: none
  std::vector<ConstraintDef> constraints;
  int location = -1;
};

// LIKE table INCLUDING ... in CREATE TABLE.
struct LikeClause {
  RelationName table;
  size_t position = 0;  // how many column definitions precede it
  bool comments = false;
  bool constraints = false;
  bool defaults = false;
  bool generated = false;
  bool identity = false;
  bool indexes = false;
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

struct PartitionSpec {
  std::string strategy;  // as written
  std::vector<IndexElement> elements;
};

// FOR VALUES ... or DEFAULT. MINVALUE and MAXVALUE are column references.
struct PartitionBoundSpec {
  bool is_default = false;
  char strategy = 0;  // the letter of pg_partitioned_table.partstrat
  std::vector<ExprPtr> values, lower, upper;
  int modulus = 0;
  int remainder = 0;
  int location = -1;
};

enum class OnCommitAction : uint8_t { kNone, kPreserveRows, kDeleteRows, kDrop };

struct CreateTableStmt final : Statement {
  CreateTableStmt() : Statement(StatementKind::kCreateTable) {}
  RelationName table;
  bool if_not_exists = false;
  OnCommitAction on_commit = OnCommitAction::kNone;
  std::vector<LikeClause> likes;
  std::vector<RelationName> parents;        // of INHERITS or PARTITION OF
  std::optional<PartitionBoundSpec> bound;  // with it, `columns` have no types
  std::optional<PartitionSpec> partition_by;
  std::vector<ColumnDef> columns;
  std::vector<ConstraintDef> constraints;
  std::vector<Option> options;
};

enum class ObjectKind : uint8_t {
  kTable,
  kIndex,
  kSequence,
  kView,
  kMaterializedView,
  kType,
  kDomain,
  kCollation,
  kSchema
};

struct DropStmt final : Statement {
  DropStmt() : Statement(StatementKind::kDrop) {}
  ObjectKind object = ObjectKind::kTable;
  std::vector<RelationName> names;
  bool if_exists = false;
  bool cascade = false;
  bool concurrently = false;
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
  kSetOptions,  // SET (fillfactor = n)
  kResetOptions,
  kOwner,
  kAlterConstraint,
  kAddIdentity,
  kSetIdentity,
  kDropIdentity,
  kDropExpression,
  kSetStatistics,
  kSetColumnOptions,
  kResetColumnOptions,
  kSetStorage,
  kSetLogged,
  kSetUnlogged,
  kCluster,  // CLUSTER ON name, SET WITHOUT CLUSTER
  kReplicaIdentity,
  kTriggerState,  // `number` is the letter of pg_trigger.tgenabled; no `name`: all of the user's
  kRowSecurity,   // `number` is 1 or 0
  kForceRowSecurity,
  kInherit,
  kNoInherit,
  kAttachPartition,
  kDetachPartition,
  kFinalizeDetach,
  kAlreadySo,  // asks for what always holds: SET WITHOUT OIDS
};
struct AlterCommand {
  AlterAction action = AlterAction::kAddColumn;
  std::string name;        // the column or constraint
  bool if_exists = false;  // DROP ... IF EXISTS
  bool if_not_exists = false;
  bool cascade = false;
  ColumnDef column;          // kAddColumn; kAlterType: the type
  ConstraintDef constraint;  // kAddConstraint, kAlterConstraint, kAddIdentity, kSetIdentity
  ExprPtr expr;              // kSetDefault; kAlterType: USING
  std::vector<Option> options;
  std::string owner;                    // "" for CURRENT_USER
  std::optional<bool> identity_always;  // kSetIdentity
  int32_t number = 0;                   // kSetStatistics; kReplicaIdentity: its letter
  std::string storage;                  // kSetStorage
  bool only = false;                    // the statement says ALTER TABLE ONLY
  RelationName other;                   // the parent of INHERIT; the partition of ATTACH and DETACH
  PartitionBoundSpec bound;
  bool concurrently = false;
};
struct AlterTableStmt final : Statement {
  AlterTableStmt() : Statement(StatementKind::kAlterTable) {}
  ObjectKind object = ObjectKind::kTable;  // also ALTER INDEX, VIEW, SEQUENCE and TYPE
  RelationName table;
  bool if_exists = false;
  std::vector<AlterCommand> commands;
};

enum class RenameKind : uint8_t { kObject, kColumn, kConstraint };
struct RenameStmt final : Statement {
  RenameStmt() : Statement(StatementKind::kRename) {}
  ObjectKind object = ObjectKind::kTable;
  RenameKind what = RenameKind::kObject;
  RelationName table;    // the object, of whatever kind
  std::string old_name;  // kColumn, kConstraint
  std::string new_name;
  bool if_exists = false;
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

struct SetSchemaStmt final : Statement {
  SetSchemaStmt() : Statement(StatementKind::kSetSchema) {}
  ObjectKind object = ObjectKind::kTable;
  RelationName name;
  std::string schema;
  bool if_exists = false;
};

struct CreateSchemaStmt final : Statement {
  CreateSchemaStmt() : Statement(StatementKind::kCreateSchema) {}
  std::string name;   // "" names it after its owner
  std::string owner;  // "" for the current role
  bool if_not_exists = false;
  std::vector<StatementPtr> elements;
};

struct CreateViewStmt final : Statement {
  CreateViewStmt() : Statement(StatementKind::kCreateView) {}
  RelationName name;
  std::vector<std::string> columns;
  SelectPtr query;
  bool replace = false;
  int next_element_location = -1;  // within CREATE SCHEMA: that of a name in the next element
  std::vector<Option> options;     // with check_option
};

// CREATE TABLE AS, SELECT INTO and CREATE MATERIALIZED VIEW.
struct CreateTableAsStmt final : Statement {
  CreateTableAsStmt() : Statement(StatementKind::kCreateTableAs) {}
  RelationName name;
  std::vector<std::string> columns;
  SelectPtr query;
  bool materialized = false;
  bool with_data = true;
  bool if_not_exists = false;
  OnCommitAction on_commit = OnCommitAction::kNone;
  std::vector<Option> options;
};

struct RefreshViewStmt final : Statement {
  RefreshViewStmt() : Statement(StatementKind::kRefreshView) {}
  RelationName name;
  bool with_data = true;
  bool concurrently = false;
};

struct CreateEnumStmt final : Statement {
  CreateEnumStmt() : Statement(StatementKind::kCreateEnum) {}
  RelationName name;
  std::vector<std::string> labels;
};

struct AlterEnumStmt final : Statement {
  AlterEnumStmt() : Statement(StatementKind::kAlterEnum) {}
  RelationName name;
  std::string label;
  std::optional<std::string> old_label;  // RENAME VALUE; absent for ADD VALUE
  std::optional<std::string> neighbor;
  bool after = true;
  bool if_not_exists = false;
};

struct CreateRangeStmt final : Statement {
  CreateRangeStmt() : Statement(StatementKind::kCreateRange) {}
  RelationName name;
  ColumnDef subtype;  // has only a type and a collation
  QualifiedName subtype_diff;
  std::optional<RelationName> multirange;
};

struct CreateDomainStmt final : Statement {
  CreateDomainStmt() : Statement(StatementKind::kCreateDomain) {}
  RelationName name;
  ColumnDef definition;  // has no name
};

struct AlterDomainStmt final : Statement {
  AlterDomainStmt() : Statement(StatementKind::kAlterDomain) {}
  RelationName name;
  AlterCommand command;
};

struct CreateCompositeStmt final : Statement {
  CreateCompositeStmt() : Statement(StatementKind::kCreateComposite) {}
  RelationName name;
  std::vector<ColumnDef> columns;
};

struct CreateCollationStmt final : Statement {
  CreateCollationStmt() : Statement(StatementKind::kCreateCollation) {}
  RelationName name;
  bool if_not_exists = false;
  QualifiedName from;  // empty: defined by the options
  std::vector<Option> options;
};

struct ReindexStmt final : Statement {
  ReindexStmt() : Statement(StatementKind::kReindex) {}
  std::optional<ObjectKind> object;  // index, table or schema; absent: the database
  RelationName name;
  bool concurrently = false;
};

}  // namespace borealis::parser
