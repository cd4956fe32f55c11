// The modes are PostgreSQL's, except that SHARE becomes SHARE ROW EXCLUSIVE: two statements cannot
// rewrite one descriptor at once. Writers do not notice a change under SHARE UPDATE EXCLUSIVE.
#include "writer-node/ddl/lock_modes.h"

#include <algorithm>

namespace borealis::ddl {
namespace {

// These options of a view decide what its queries return and accept.
bool ConcernsQueries(const parser::Option& option) {
  return option.name == "check_option" || option.name == "security_barrier" ||
         option.name == "security_invoker";
}

wire::LockKind LockModeOfCommand(const parser::AlterCommand& command) {
  using enum parser::AlterAction;
  const parser::AlterAction action = command.action;
  const bool sets_options = action == kSetOptions || action == kResetOptions;
  if (action == kValidateConstraint || action == kSetStatistics || action == kCluster ||
      action == kSetColumnOptions || action == kResetColumnOptions || action == kAttachPartition ||
      action == kFinalizeDetach || command.concurrently ||
      (sets_options && std::ranges::none_of(command.options, ConcernsQueries))) {
    return wire::LockKind::kShareUpdateExclusive;
  }
  const bool lets_read =
      action == kTriggerState ||
      (action == kAddConstraint && command.constraint.kind == parser::ConstraintKind::kForeignKey);
  return lets_read ? wire::LockKind::kShareRowExclusive : wire::LockKind::kAccessExclusive;
}

}  // namespace

bool RunsInSteps(const parser::Statement& statement) {
  using enum parser::StatementKind;
  if (statement.kind == kCreateIndex) {
    return static_cast<const parser::CreateIndexStmt&>(statement).concurrently;
  }
  if (statement.kind == kReindex) {
    return static_cast<const parser::ReindexStmt&>(statement).concurrently;
  }
  return statement.kind == kDrop && static_cast<const parser::DropStmt&>(statement).concurrently;
}

wire::LockKind LockModeOf(const parser::Statement& statement) {
  using enum parser::StatementKind;
  using wire::LockKind;
  const parser::StatementKind kind = statement.kind;
  if (kind == kAlterTable) {
    const auto& alter = static_cast<const parser::AlterTableStmt&>(statement);
    LockKind mode = LockKind::kShareUpdateExclusive;
    for (const auto& command : alter.commands) {
      mode = std::max(mode, LockModeOfCommand(command));
    }
    return mode;
  }
  if (RunsInSteps(statement)) return LockKind::kShareUpdateExclusive;
  if (kind == kRefreshView && static_cast<const parser::RefreshViewStmt&>(statement).concurrently) {
    return LockKind::kExclusive;
  }
  if (kind == kRename &&
      static_cast<const parser::RenameStmt&>(statement).object == parser::ObjectKind::kIndex) {
    return LockKind::kShareUpdateExclusive;
  }
  const bool lets_read = kind == kCreateIndex || kind == kReindex || kind == kCreateTable ||
                         kind == kAlterDomain || kind == kCreateSequence ||
                         kind == kAlterSequence || kind == kCreateTrigger || kind == kPublication;
  return lets_read ? LockKind::kShareRowExclusive : LockKind::kAccessExclusive;
}

}  // namespace borealis::ddl
