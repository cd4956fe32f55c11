// Declares the syntax tree of the statements that act on the session.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast_expr.h"

namespace borealis::parser {

enum class TransactionKind : uint8_t {
  kBegin,
  kCommit,
  kRollback,
  kSavepoint,
  kRelease,
  kRollbackTo
};
enum class Isolation : uint8_t { kReadUncommitted, kReadCommitted, kRepeatableRead, kSerializable };
struct TransactionModes {
  std::optional<Isolation> isolation;
  std::optional<bool> read_only;
  std::optional<bool> deferrable;
};
struct TransactionStmt final : Statement {
  TransactionStmt() : Statement(StatementKind::kTransaction) {}
  TransactionKind what = TransactionKind::kBegin;
  bool start = false;  // START TRANSACTION (another command tag)
  bool chain = false;  // AND CHAIN
  std::string savepoint;
  TransactionModes modes;  // kBegin
};

enum class SetKind : uint8_t {
  kValue,            // SET name = values
  kDefault,          // SET name TO DEFAULT
  kCurrent,          // SET name FROM CURRENT
  kReset,            // RESET name
  kResetAll,         // RESET ALL
  kTransaction,      // SET TRANSACTION modes
  kSnapshot,         // SET TRANSACTION SNAPSHOT value
  kSessionDefaults,  // SET SESSION CHARACTERISTICS AS TRANSACTION modes
};
struct SetStmt final : Statement {
  SetStmt() : Statement(StatementKind::kSet) {}
  SetKind what = SetKind::kValue;
  bool local = false;
  std::string name;                 // lower case, e.g. "search_path", "borealis.read_consistency"
  std::vector<std::string> values;  // as text; several for a list
  TransactionModes modes;
};

struct ShowStmt final : Statement {
  ShowStmt() : Statement(StatementKind::kShow) {}
  std::string name;  // "all" for SHOW ALL
};

struct PrepareStmt final : Statement {
  PrepareStmt() : Statement(StatementKind::kPrepare) {}
  std::string name;
  std::vector<TypeName> types;
  // Moved out by the session that keeps it, hence shared.
  std::shared_ptr<Statement> statement;  // SELECT, INSERT, UPDATE, DELETE
  int statement_location = 0;            // where it starts in the text
};
struct ExecuteStmt final : Statement {
  ExecuteStmt() : Statement(StatementKind::kExecute) {}
  std::string name;
  std::vector<ExprPtr> args;
};
struct DeallocateStmt final : Statement {
  DeallocateStmt() : Statement(StatementKind::kDeallocate) {}
  std::string name;  // "" for ALL
};

struct DeclareCursorStmt final : Statement {
  DeclareCursorStmt() : Statement(StatementKind::kDeclareCursor) {}
  std::string name;
  bool binary = false;
  bool hold = false;
  bool scroll = false;     // SCROLL asked for
  bool no_scroll = false;  // NO SCROLL asked for
  std::shared_ptr<Statement> select;
};
enum class FetchDirection : uint8_t { kForward, kBackward, kAbsolute, kRelative };
struct FetchStmt final : Statement {
  FetchStmt() : Statement(StatementKind::kFetch) {}
  std::string cursor;
  FetchDirection direction = FetchDirection::kForward;
  int64_t count = 1;  // INT64_MAX: ALL
  bool move = false;  // MOVE
};
struct CloseCursorStmt final : Statement {
  CloseCursorStmt() : Statement(StatementKind::kCloseCursor) {}
  std::string name;  // "" for ALL
};

enum class NotifyKind : uint8_t { kListen, kUnlisten, kNotify };
struct NotifyStmt final : Statement {
  NotifyStmt() : Statement(StatementKind::kNotify) {}
  NotifyKind what = NotifyKind::kNotify;
  std::string channel;  // "" for UNLISTEN *
  std::string payload;
};

enum class DiscardKind : uint8_t { kAll, kPlans, kSequences, kTemporary };
struct DiscardStmt final : Statement {
  DiscardStmt() : Statement(StatementKind::kDiscard) {}
  DiscardKind what = DiscardKind::kAll;
};

struct VacuumStmt final : Statement {
  VacuumStmt() : Statement(StatementKind::kVacuum) {}
  bool vacuum = true;  // false: ANALYZE
  std::vector<Option> options;
  std::vector<RelationName> tables;
  std::vector<std::vector<std::string>> columns;  // for each table
};

struct LockStmt final : Statement {
  LockStmt() : Statement(StatementKind::kLock) {}
  std::vector<RelationName> tables;
  int mode = 1;  // as PostgreSQL numbers them: 1 ACCESS SHARE to 8 ACCESS EXCLUSIVE
  bool nowait = false;
};

struct CheckpointStmt final : Statement {
  CheckpointStmt() : Statement(StatementKind::kCheckpoint) {}
};

struct LoadStmt final : Statement {
  LoadStmt() : Statement(StatementKind::kLoad) {}
  std::string library;
};

}  // namespace borealis::parser
