// Declares what all parts of the syntax tree share: names, options and the kinds of statement.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace borealis::parser {

struct Expr;
struct SelectStmt;
struct FromItem;
struct Statement;
using ExprPtr = std::unique_ptr<Expr>;
using SelectPtr = std::unique_ptr<SelectStmt>;
using FromPtr = std::unique_ptr<FromItem>;
using StatementPtr = std::unique_ptr<Statement>;

// A dotted name: {"pg_catalog", "int4"}, {"t"}.
using QualifiedName = std::vector<std::string>;
// "a.b" without quoting, for messages.
std::string NameText(const QualifiedName& name);

struct RelationName {
  std::string catalog;  // "" when absent
  std::string schema;   // "" when absent
  std::string name;
  int location = -1;
  bool temporary = false;  // CREATE TEMPORARY ...
  bool unlogged = false;   // CREATE UNLOGGED ...
  bool only = false;       // ONLY name
};

// name = value of WITH (...), COPY options, sequence options.
struct Option {
  std::string name;
  std::optional<std::string> value;  // numbers as written; absent: the bare name
  std::vector<std::string> list;     // FORCE_QUOTE (a, b); "*" alone for *
  int location = -1;
};

enum class StatementKind : uint8_t {
  kSelect,
  kInsert,
  kUpdate,
  kDelete,
  kMerge,
  kCreateTable,
  kDrop,
  kAlterTable,
  kRename,
  kCreateIndex,
  kCreateSequence,
  kAlterSequence,
  kTruncate,
  kCreateSchema,
  kCreateView,
  kCreateTableAs,
  kRefreshView,
  kCreateEnum,
  kAlterEnum,
  kCreateRange,
  kCreateDomain,
  kAlterDomain,
  kCreateComposite,
  kCreateCollation,
  kCreateRoutine,
  kAlterRoutine,
  kDropRoutines,
  kCreateTrigger,
  kPolicy,
  kAlterTablePart,
  kExtension,
  kPublication,
  kSetSchema,
  kReindex,
  kSetConstraints,
  kLock,
  kTransaction,
  kSet,
  kShow,
  kPrepare,
  kExecute,
  kDeallocate,
  kDeclareCursor,
  kFetch,
  kCloseCursor,
  kDiscard,
  kNotify,
  kCopy,
  kVacuum,
  kCheckpoint,
  kLoad,
  kDo,
  kCall,
  kExplain,
  kCreateRole,
  kAlterRole,
  kDropRole,
  kGrant,
  kGrantRole,
  kAlterDefaultPrivileges,
  kAlterOwner,
  kReassignOwned,
  kDropOwned,
  kAlterSettings,
  kCreateDatabase,
  kAlterDatabase,
  kDropDatabase,
  kComment,
};

struct Statement {
  Statement(StatementKind k) : kind(k) {}  // NOLINT: only derived types call it
  virtual ~Statement() = default;
  const StatementKind kind;
};

}  // namespace borealis::parser
