#include "writer-node/session/access/statement_limits.h"

#include <algorithm>
#include <string>

#include "common/sql/sqlstate.h"
#include "writer-node/parser/parser.h"

namespace borealis::session {
namespace {

using parser::StatementKind;

// Returns the name of a statement whose effect would outlast a restricted operation; else "".
std::string LastingCommand(const parser::Statement& statement) {
  if (statement.kind == StatementKind::kPrepare) return "PREPARE";
  if (statement.kind == StatementKind::kDeallocate) return "DEALLOCATE";
  if (statement.kind == StatementKind::kCloseCursor) return "CLOSE";
  if (statement.kind == StatementKind::kDiscard) return "DISCARD";
  if (statement.kind != StatementKind::kNotify) return "";
  const parser::NotifyKind what = static_cast<const parser::NotifyStmt&>(statement).what;
  if (what == parser::NotifyKind::kNotify) return "";
  return what == parser::NotifyKind::kListen ? "LISTEN" : "UNLISTEN";
}

// What confined code creates belongs to the caller, who trusts its own functions and views. So it
// can create neither. Statements that are listed check the rights that it does have.
bool IsOpenToAll(const parser::Statement& statement) {
  using enum StatementKind;
  if (statement.kind == kCreateTableAs)
    return !static_cast<const parser::CreateTableAsStmt&>(statement).materialized;
  if (statement.kind == kCreateSchema)
    return static_cast<const parser::CreateSchemaStmt&>(statement).elements.empty();
  constexpr StatementKind kOpen[] = {kAlterDomain,
                                     kAlterEnum,
                                     kAlterSequence,
                                     kAlterTable,
                                     kCall,
                                     kCheckpoint,
                                     kCloseCursor,
                                     kComment,
                                     kCreateCollation,
                                     kCreateComposite,
                                     kCreateDomain,
                                     kCreateEnum,
                                     kCreateIndex,
                                     kCreateSequence,
                                     kCreateTable,
                                     kDeclareCursor,
                                     kDiscard,
                                     kDo,
                                     kDrop,
                                     kExecute,
                                     kExplain,
                                     kFetch,
                                     kGrant,
                                     kLock,
                                     kNotify,
                                     kRefreshView,
                                     kReindex,
                                     kRename,
                                     kSet,
                                     kSetConstraints,
                                     kSetSchema,
                                     kShow,
                                     kTruncate,
                                     kVacuum};
  return std::ranges::count(kOpen, statement.kind) > 0;
}

}  // namespace

sql::SqlStatus CheckStatementLimits(const catalog::Rights& rights,
                                    const parser::Statement& statement) {
  if (rights.restricted) {
    const bool holds = statement.kind == StatementKind::kDeclareCursor &&
                       static_cast<const parser::DeclareCursorStmt&>(statement).hold;
    const std::string command = LastingCommand(statement);
    if (holds || !command.empty()) {
      return {sql::sqlstate::kInsufficientPrivilege,
              (holds ? "cannot create a cursor WITH HOLD" : "cannot execute " + command) +
                  " within security-restricted operation"};
    }
  }
  if (!rights.confined || IsOpenToAll(statement)) return {};
  return sql::SqlStatus(sql::sqlstate::kInsufficientPrivilege,
                        "permission denied to run this statement in another role's code")
      .WithDetail("Where privileges are not enforced, such code can only use and alter tables.")
      .WithHint("Make the function SECURITY DEFINER, or let the database enforce privileges.");
}

}  // namespace borealis::session
