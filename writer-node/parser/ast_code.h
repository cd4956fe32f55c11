// Declares the syntax tree of the statements on routines, triggers, policies and extensions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast.h"
#include "writer-node/parser/ast_access.h"

namespace borealis::parser {

struct RoutineParameterDef {
  std::string name = {};
  TypeName type = {};
  char mode = 'i';  // the letter of pg_proc.proargmodes
  ExprPtr default_value = {};
};

// What CREATE and ALTER can both say of a routine.
struct RoutineOptions {
  std::optional<char> volatility;  // the letters of pg_proc
  std::optional<char> parallel;
  std::optional<bool> strict, security_definer, leakproof;
  std::optional<double> cost, rows;
  std::vector<std::unique_ptr<SetStmt>> settings;
};

struct AggregateOptions {
  QualifiedName transition, final, combine;  // empty: none
  std::optional<TypeName> state_type;
  std::optional<std::string> initial;
  bool final_extra = false;
};

struct CreateRoutineStmt final : Statement {
  CreateRoutineStmt() : Statement(StatementKind::kCreateRoutine) {}
  TargetKind what = TargetKind::kFunction;  // or kProcedure, or kAggregate
  bool replace = false;
  RelationName name;
  std::vector<RoutineParameterDef> parameters;
  std::optional<TypeName> result;
  bool returns_set = false;
  std::string language;  // empty: not given
  std::optional<std::string> source;
  bool standard_body = false;  // the source is "RETURN ..." or "BEGIN ATOMIC ... END"
  RoutineOptions options;
  AggregateOptions aggregate;
};

struct AlterRoutineStmt final : Statement {
  AlterRoutineStmt() : Statement(StatementKind::kAlterRoutine) {}
  ObjectRef routine;
  RoutineOptions options;
  std::string new_name;    // RENAME TO
  std::string new_schema;  // SET SCHEMA
};

struct DropRoutinesStmt final : Statement {
  DropRoutinesStmt() : Statement(StatementKind::kDropRoutines) {}
  std::vector<ObjectRef> routines;  // never empty
  bool if_exists = false;
  bool cascade = false;
};

struct DoStmt final : Statement {
  DoStmt() : Statement(StatementKind::kDo) {}
  std::string language = "plpgsql";
  std::string source;
};

struct CallStmt final : Statement {
  CallStmt() : Statement(StatementKind::kCall) {}
  // "SELECT <the call>", which is planned to resolve the procedure and its arguments.
  std::shared_ptr<Statement> select;
};

struct TransitionTableDef {
  std::string name;
  bool is_new = false;
};

struct CreateTriggerStmt final : Statement {
  CreateTriggerStmt() : Statement(StatementKind::kCreateTrigger) {}
  bool replace = false;
  std::string name;
  RelationName table;
  uint32_t type = 0;  // the bits of pg_trigger.tgtype
  std::vector<std::string> columns;
  ExprPtr when;
  std::vector<TransitionTableDef> transition_tables;
  QualifiedName function;
  std::vector<std::string> arguments;
  bool constraint = false;
  bool deferrable = false;
  bool initially_deferred = false;
  std::optional<RelationName> referenced;  // FROM
};

// CREATE POLICY and ALTER POLICY.
struct PolicyStmt final : Statement {
  PolicyStmt() : Statement(StatementKind::kPolicy) {}
  bool create = true;
  std::string name;
  RelationName table;
  char command = '*';  // pg_policy.polcmd
  bool permissive = true;
  std::vector<RoleRef> roles;  // empty: unchanged
  std::string using_sql;       // the conditions as they are written; empty: not given
  std::string check_sql;
};

// Drops or renames a trigger or a policy.
struct AlterTablePartStmt final : Statement {
  AlterTablePartStmt() : Statement(StatementKind::kAlterTablePart) {}
  TargetKind what = TargetKind::kTrigger;
  RelationName table;
  std::string name;
  std::string new_name;  // empty: DROP
  bool if_exists = false;
};

struct ExtensionStmt final : Statement {
  ExtensionStmt() : Statement(StatementKind::kExtension) {}
  enum class Action : uint8_t { kCreate, kUpdate, kSetSchema, kAddMember, kRemoveMember, kDrop };
  Action action = Action::kCreate;
  std::vector<std::string> names;  // only DROP has several
  std::string schema;              // empty: not given
  std::string version;
  bool if_exists = false;  // of CREATE: IF NOT EXISTS
  bool cascade = false;
  ObjectRef member;
};

// Returns "function", "procedure", "routine" or "aggregate"; empty for any other kind.
std::string_view RoutineKindWord(TargetKind kind);

}  // namespace borealis::parser
