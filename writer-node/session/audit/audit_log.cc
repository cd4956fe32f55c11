#include "writer-node/session/audit/audit_log.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/env/loop_lock.h"
#include "writer-node/parser/ast_access.h"
#include "writer-node/session/audit/log_text.h"
#include "writer-node/session/audit/session_log.h"
#include "writer-node/session/session_manager.h"

namespace borealis::session {
namespace {

std::string CsvField(std::string_view text) {
  if (text.find_first_of(",\"\r\n") == std::string_view::npos) return std::string(text);
  std::string quoted = "\"";
  for (const char c : text) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + "\"";
}

bool SetsPassword(const parser::Statement& statement) {
  using enum parser::StatementKind;
  return (statement.kind == kCreateRole || statement.kind == kAlterRole) &&
         static_cast<const parser::RoleStmt&>(statement).password.has_value();
}

}  // namespace

AuditClasses AuditLog::Selected() {
  const std::string& text = session_.settings.Text(SettingId::kAuditLog);
  if (text != selected_text_) {
    selected_ = AuditClasses::Parse(text).value_or(AuditClasses());  // SET has checked it
    selected_text_ = text;
  }
  return selected_;
}

bool AuditLog::Enabled() {
  return !Selected().empty() || !session_.settings.Text(SettingId::kAuditRole).empty();
}

void AuditLog::StartOrRestart(std::optional<size_t>* start) {
  if (start->has_value()) trail_.Rewind(**start);
  *start = trail_.position();
}

void AuditLog::BeginClientStatement(const Portal& portal) {
  if (portal.query->statement == nullptr || portal.started || portal.done) return;
  trail_.BeginStatement();
  const bool logs_plans = session_.settings.Int(SettingId::kExplainMinDuration) >= 0;
  hides_constants_ = (Enabled() || logs_plans) && MaySetPassword(TextOfPortal(portal));
  LogClientStatement(session_, portal);
}

// A relation that is only read has the command SELECT, whatever the statement does to others.
std::vector<AuditLog::Entry> AuditLog::EntriesOfPlan(const planner::Plan& plan,
                                                     const catalog::CatalogSnapshot& catalog,
                                                     std::string_view command) {
  const Settings& settings = session_.settings;
  const catalog::RolePtr auditor = catalog.FindRole(settings.Text(SettingId::kAuditRole));
  const std::vector<RelationUse> uses =
      RelationsOfPlan(plan, catalog, auditor != nullptr ? auditor->oid : 0);
  const bool with_catalog = settings.Bool(SettingId::kAuditLogCatalog);
  const bool by_relation = settings.Bool(SettingId::kAuditLogRelation) && !uses.empty();
  const auto is_selected = [&](const RelationUse& use) {
    return (with_catalog || !use.is_catalog) &&
           Selected().Has(use.writes ? AuditClass::kWrite : AuditClass::kRead);
  };
  const bool writes = plan.command != planner::CommandKind::kSelect || plan.modifying_ctes;
  const AuditClass whole = writes ? AuditClass::kWrite : AuditClass::kRead;
  std::vector<Entry> entries;
  // A statement that writes is also one that reads, if it has a relation for that alone.
  if (!by_relation &&
      (uses.empty() ? Selected().Has(whole) : std::ranges::any_of(uses, is_selected))) {
    entries.push_back(
        {"SESSION", Selected().Has(whole) ? whole : AuditClass::kRead, std::string(command)});
  }
  for (const RelationUse& use : uses) {
    Entry entry{"OBJECT", use.writes ? AuditClass::kWrite : AuditClass::kRead,
                std::string(use.writes || !writes ? command : "SELECT"), use.object};
    if (use.is_watched) entries.push_back(entry);
    entry.type = "SESSION";
    if (by_relation && is_selected(use)) entries.push_back(std::move(entry));
  }
  return entries;
}

void AuditLog::LogPlan(const Portal& portal, const planner::Plan& plan,
                       const catalog::CatalogSnapshot& catalog, std::optional<size_t>* start) {
  if (!Enabled()) return;
  env::HoldLoopLock();
  StartOrRestart(start);
  Write(EntriesOfPlan(plan, catalog, planner::CommandName(plan.command)), TextOfPortal(portal),
        &portal);
}

void AuditLog::LogCopy(const Query& query, const planner::Plan& plan,
                       const catalog::CatalogSnapshot& catalog, std::optional<size_t>* start) {
  if (!Enabled()) return;
  StartOrRestart(start);
  Write(EntriesOfPlan(plan, catalog, "COPY"),
        query.own_text.empty() ? std::string_view(query.text) : query.own_text, nullptr);
}

void AuditLog::LogInnerPlan(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog) {
  if (Enabled())
    Write(EntriesOfPlan(plan, catalog, plan.read_only ? "SELECT" : "BACKTRACK"), "", nullptr);
}

void AuditLog::LogUtility(const Portal& portal) {
  const parser::Statement& statement = *portal.query->statement;
  // Hooks that check a new password get it as a constant.
  hides_constants_ = hides_constants_ || SetsPassword(statement);
  if (Selected().empty() || statement.kind == parser::StatementKind::kCopy) return;
  const AuditClass found = AuditClassOf(statement);
  if (!Selected().Has(found)) return;
  env::HoldLoopLock();
  const std::string command = UtilityCommandOf(statement);
  std::vector<Entry> entries;
  if (found != AuditClass::kMisc && found != AuditClass::kMiscSet) {
    // Only the transaction's own catalog has what it has created.
    const catalog::SnapshotPtr catalog = session_.block.has_ddl()
                                             ? session_.runner.LookupCatalog()
                                             : session_.runner.StatementCatalog();
    for (AuditObject& object :
         ObjectsOfUtility(statement, command, *catalog, session_.runner.ScopeFor(*catalog))) {
      entries.push_back({"SESSION", found, command, std::move(object)});
    }
  }
  if (entries.empty()) entries.push_back({"SESSION", found, command});
  Write(entries, TextOfPortal(portal), &portal);
}

void AuditLog::LogCall(const catalog::RoutineDescriptor& routine) {
  if (!Selected().Has(AuditClass::kFunction)) return;
  env::HoldLoopLock();
  const bool is_procedure = routine.kind == catalog::RoutineKind::kProcedure;
  const AuditObject object{is_procedure ? "PROCEDURE" : "FUNCTION",
                           AuditNameOf(routine.schema, routine.name)};
  Write({{"SESSION", AuditClass::kFunction, "EXECUTE", object}}, "", nullptr);
}

void AuditLog::Write(const std::vector<Entry>& entries, std::string_view text,
                     const Portal* portal) {
  if (entries.empty()) return;
  const Settings& settings = session_.settings;
  const bool secret = hides_constants_ || MaySetPassword(text);
  std::string shown, parameters;
  if (settings.Bool(SettingId::kAuditLogStatement)) {
    shown = secret ? WithoutSecrets(text) : std::string(text);
    if (portal != nullptr && !secret && settings.Bool(SettingId::kAuditLogParameter)) {
      parameters = ParametersOfPortal(session_, *portal);
    }
  }
  const catalog::RolePtr current =
      session_.runner.StatementCatalog()->FindRoleByOid(session_.role.current());
  const std::string role = NameForLog(current != nullptr ? current->name : "");
  std::string identity = role + '\0' + std::to_string(Hash64(text)) + parameters;
  for (const Entry& entry : entries) identity += '\0' + entry.command + entry.object.name;
  const AuditTrail::Numbers numbers = trail_.Add(Hash64(identity));

  const LongField statement(shown);
  for (const Entry& entry : entries) {
    const bool is_first = &entry == &entries.front();
    const bool with_text = is_first || !settings.Bool(SettingId::kAuditLogStatementOnce);
    // A restart takes notices back, so the client gets those of a repeat too.
    SendToClient(entry, numbers, with_text ? std::string_view(shown) : "<previously logged>",
                 with_text ? std::string_view(parameters) : "<previously logged>");
    if (numbers.repeated) continue;
    AuditLogger(session_).Info("entry", {{"connection", ConnectionIdOf(session_)},
                                         {"user", NameForLog(session_.client.user)},
                                         {"database", NameForLog(session_.client.database)},
                                         {"role", role},
                                         {"type", entry.type},
                                         {"statement_id", numbers.statement},
                                         {"substatement_id", numbers.substatement},
                                         {"class", AuditClassName(entry.audit_class)},
                                         {"command", entry.command},
                                         {"object_type", entry.object.type},
                                         {"object", NameForLog(entry.object.name)},
                                         {"statement", with_text ? statement.first() : ""}});
    if (!is_first) continue;
    statement.LogRest(session_, "statement");
    LogParameters(session_, parameters);
  }
}

void AuditLog::SendToClient(const Entry& entry, const AuditTrail::Numbers& numbers,
                            std::string_view text, std::string_view parameters) {
  const Settings& settings = session_.settings;
  if (!settings.Bool(SettingId::kAuditLogClient)) return;
  const std::string& level = settings.Text(SettingId::kAuditLogLevel);
  sql::NoticeLevel sent = sql::NoticeLevel::kDebug;
  if (level == "notice") sent = sql::NoticeLevel::kNotice;
  if (level == "warning") sent = sql::NoticeLevel::kWarning;
  if (level == "info" ||
      (level == "log" && settings.Text(SettingId::kClientMinMessages) == level)) {
    sent = sql::NoticeLevel::kInfo;
  }
  if (!settings.Bool(SettingId::kAuditLogParameter)) parameters = "<not logged>";
  sql::SqlError notice;
  notice.sqlstate = "00000";
  notice.message = "AUDIT: " + std::string(entry.type) + "," + std::to_string(numbers.statement) +
                   "," + std::to_string(numbers.substatement) + "," +
                   std::string(AuditClassName(entry.audit_class)) + "," + entry.command + "," +
                   entry.object.type + "," + CsvField(entry.object.name) + "," + CsvField(text) +
                   "," + CsvField(parameters.empty() ? "<none>" : HidePasswords(parameters));
  session_.runner.functions().Notify(sent, notice);
}

}  // namespace borealis::session
