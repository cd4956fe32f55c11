#include "writer-node/session/audit/audit_class.h"

#include <algorithm>
#include <array>
#include <vector>

#include "writer-node/binder/bind_ddl.h"
#include "writer-node/ddl/ddl.h"
#include "writer-node/parser/ast_access.h"
#include "writer-node/session/access/statements.h"
#include "writer-node/session/setting_definitions.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

constexpr uint32_t ClassBit(AuditClass one) {
  return 1u << static_cast<int>(one);
}

struct NamedClasses {
  std::string_view name;
  uint32_t bits;
};
constexpr NamedClasses kNamedClasses[] = {
    {"none", 0},
    {"all", ~0u},
    {"read", ClassBit(AuditClass::kRead)},
    {"write", ClassBit(AuditClass::kWrite)},
    {"function", ClassBit(AuditClass::kFunction)},
    {"role", ClassBit(AuditClass::kRole)},
    {"ddl", ClassBit(AuditClass::kDdl)},
    {"misc", ClassBit(AuditClass::kMisc) | ClassBit(AuditClass::kMiscSet)},
    {"misc_set", ClassBit(AuditClass::kMiscSet)}};

struct KindClass {
  parser::StatementKind kind;
  AuditClass audit_class;
  std::string_view command = {};  // where no other table has it
};

// Any other statement is DDL if it changes the catalog, and else MISC.
const KindClass* FindKindClass(parser::StatementKind kind) {
  using enum parser::StatementKind;
  using enum AuditClass;
  static constexpr KindClass kKinds[] = {{kSelect, kRead},
                                         {kInsert, kWrite},
                                         {kUpdate, kWrite},
                                         {kDelete, kWrite},
                                         {kMerge, kWrite},
                                         {kTruncate, kWrite},
                                         {kDo, kFunction, "DO"},
                                         {kCall, kFunction, "CALL"},
                                         {kCreateRole, kRole},
                                         {kAlterRole, kRole},
                                         {kDropRole, kRole},
                                         {kGrant, kRole},
                                         {kGrantRole, kRole},
                                         {kAlterDefaultPrivileges, kRole},
                                         {kSet, kMiscSet, "SET"},
                                         {kReindex, kDdl},
                                         {kDiscard, kMisc, "DISCARD"},
                                         {kExecute, kMisc, "EXECUTE"},
                                         {kDeallocate, kMisc, "DEALLOCATE"},
                                         {kFetch, kMisc, "FETCH"},
                                         {kCloseCursor, kMisc, "CLOSE CURSOR"}};
  const KindClass* found = std::ranges::find(kKinds, kind, &KindClass::kind);
  return found == std::end(kKinds) ? nullptr : found;
}

// Returns the command of a statement whose kind has several; empty for any other.
std::string_view VariantCommandOf(const parser::Statement& statement) {
  using enum parser::StatementKind;
  if (statement.kind == kTransaction) {
    constexpr std::array<std::string_view, 6> kCommands = {"BEGIN",     "COMMIT",  "ROLLBACK",
                                                           "SAVEPOINT", "RELEASE", "ROLLBACK"};
    return kCommands.at(
        static_cast<size_t>(static_cast<const parser::TransactionStmt&>(statement).what));
  }
  if (statement.kind == kNotify) {
    constexpr std::array<std::string_view, 3> kCommands = {"LISTEN", "UNLISTEN", "NOTIFY"};
    return kCommands.at(
        static_cast<size_t>(static_cast<const parser::NotifyStmt&>(statement).what));
  }
  if (statement.kind == kVacuum) {
    return static_cast<const parser::VacuumStmt&>(statement).vacuum ? "VACUUM" : "ANALYZE";
  }
  if (statement.kind != kSet) return {};
  const parser::SetKind what = static_cast<const parser::SetStmt&>(statement).what;
  return what == parser::SetKind::kReset || what == parser::SetKind::kResetAll ? "RESET" : "";
}

}  // namespace

std::optional<AuditClasses> AuditClasses::Parse(std::string_view list) {
  const std::optional<std::vector<std::string>> names = SplitNames(list);
  if (!names) return std::nullopt;
  AuditClasses classes;
  for (const std::string& item : *names) {
    const bool subtract = item.starts_with('-');
    const std::string name = FoldSettingText(item.substr(subtract ? 1 : 0));
    const NamedClasses* named =
        std::ranges::find(kNamedClasses, std::string_view(name), &NamedClasses::name);
    if (named == std::end(kNamedClasses)) return std::nullopt;
    classes.bits_ = subtract ? classes.bits_ & ~named->bits : classes.bits_ | named->bits;
  }
  return classes;
}

std::string_view AuditClassName(AuditClass one) {
  constexpr std::array<std::string_view, 7> kNames = {"READ", "WRITE", "FUNCTION", "ROLE",
                                                      "DDL",  "MISC",  "MISC"};
  return kNames.at(static_cast<size_t>(one));
}

AuditClass AuditClassOf(const parser::Statement& statement) {
  if (const KindClass* known = FindKindClass(statement.kind)) return known->audit_class;
  if (statement.kind == parser::StatementKind::kCopy) {
    const auto& copy = static_cast<const parser::CopyStmt&>(statement);
    if (copy.query != nullptr) return AuditClassOf(*copy.query);
    return copy.from ? AuditClass::kWrite : AuditClass::kRead;
  }
  if (statement.kind == parser::StatementKind::kAlterSettings &&
      static_cast<const parser::AlterSettingsStmt&>(statement).of_role) {
    return AuditClass::kRole;
  }
  const bool defines = binder::IsDdl(statement) || !AccessStatementTag(statement).empty();
  return defines ? AuditClass::kDdl : AuditClass::kMisc;
}

std::string UtilityCommandOf(const parser::Statement& statement) {
  if (binder::IsDdl(statement)) return ddl::CommandTag(statement);
  std::string_view command = AccessStatementTag(statement);
  if (command.empty()) command = VariantCommandOf(statement);
  const KindClass* known = FindKindClass(statement.kind);
  if (command.empty() && known != nullptr) command = known->command;
  const UtilityStatement* utility = FindUtilityStatement(statement.kind);
  if (command.empty() && utility != nullptr) command = utility->tag;
  return std::string(command);
}

}  // namespace borealis::session
