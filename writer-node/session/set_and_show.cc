// Implements SET, RESET, SHOW and DISCARD, and the functions on settings.
#include "common/env/loop_lock.h"
#include "writer-node/session/session_functions.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

sql::SqlStatus SetSessionDefaults(const parser::TransactionModes& modes, Settings* settings) {
  if (modes.isolation) {
    SQL_RETURN_IF_ERROR(
        settings->SetText("default_transaction_isolation", IsolationText(*modes.isolation), false));
  }
  if (modes.read_only) {
    SQL_RETURN_IF_ERROR(
        settings->SetText("default_transaction_read_only", *modes.read_only ? "on" : "off", false));
  }
  if (!modes.deferrable) return {};
  return settings->SetText("default_transaction_deferrable", *modes.deferrable ? "on" : "off",
                           false);
}

// `value` is canonical.
parser::TransactionModes ModesFor(SettingId id, const std::string& value) {
  using enum parser::Isolation;
  parser::TransactionModes modes;
  if (id == SettingId::kTransactionReadOnly) modes.read_only = value == "on";
  if (id == SettingId::kTransactionDeferrable) modes.deferrable = value == "on";
  for (const auto isolation : {kReadUncommitted, kReadCommitted, kRepeatableRead, kSerializable}) {
    if (IsolationText(isolation) == value) modes.isolation = isolation;
  }
  return modes;
}

planner::OutputColumn TextColumn(std::string name) {
  return {std::move(name), {sql::oid::kText, -1}};
}

}  // namespace

sql::SqlStatus RunSet(const UtilityCall& call, const parser::SetStmt& stmt) {
  using parser::SetKind;
  const SessionParts& session = call.session;
  call.outcome.tag =
      stmt.what == SetKind::kReset || stmt.what == SetKind::kResetAll ? "RESET" : "SET";
  if (stmt.what == SetKind::kTransaction || stmt.what == SetKind::kSnapshot) {
    call.WarnOutsideBlock("SET TRANSACTION");
  } else if (stmt.local) {
    call.WarnOutsideBlock("SET LOCAL");
  }
  switch (stmt.what) {
    case SetKind::kValue: {
      SQL_ASSIGN_OR_RETURN(const std::string text, JoinSettingValues(stmt.name, stmt.values));
      return ChangeSetting(session, stmt.name, text, stmt.local);
    }
    case SetKind::kCurrent: {
      SQL_ASSIGN_OR_RETURN(const std::string text, session.settings.Show(stmt.name));
      return ChangeSetting(session, stmt.name, text, stmt.local);
    }
    case SetKind::kDefault:
    case SetKind::kReset:
      return ChangeSetting(session, stmt.name, std::nullopt, stmt.local);
    case SetKind::kResetAll:
      session.settings.ResetAll();
      return {};
    case SetKind::kTransaction:
      return session.block.SetModes(stmt.modes);
    case SetKind::kSnapshot:
      return ImportSnapshot(session, stmt.values.at(0));
    case SetKind::kSessionDefaults:
      break;
  }
  return SetSessionDefaults(stmt.modes, &session.settings);
}

sql::SqlStatus ChangeSetting(const SessionParts& session, std::string_view name,
                             const std::optional<std::string>& text, bool local) {
  const SettingDefinition* definition = FindSettingDefinition(name);
  // Any name with a dot can be set, but these values would promise another behavior of PL/pgSQL.
  constexpr std::pair<std::string_view, std::string_view> kFixed[] = {
      {"plpgsql.extra_errors", "none"},
      {"plpgsql.check_asserts", "on"},
      {"plpgsql.variable_conflict", "error"}};
  for (const auto& [fixed, value] : kFixed) {
    if (name == fixed && text && *text != value)
      return sql::FeatureNotSupported(std::string(name) + " = " + *text);
  }
  const SettingId id = definition != nullptr ? definition->id : SettingId::kOther;
  if (id == SettingId::kRole) return session.role.SetRole(text, local);
  if (id == SettingId::kSessionAuthorization) {
    return session.role.SetSessionAuthorization(text, local);
  }
  constexpr std::pair<SettingId, SettingId> kOfTransaction[] = {
      {SettingId::kTransactionIsolation, SettingId::kDefaultTransactionIsolation},
      {SettingId::kTransactionReadOnly, SettingId::kDefaultTransactionReadOnly},
      {SettingId::kTransactionDeferrable, SettingId::kDefaultTransactionDeferrable}};
  for (const auto& [current, fallback] : kOfTransaction) {
    if (id != current) continue;
    SQL_ASSIGN_OR_RETURN(
        const std::string value,
        CanonicalSettingValue(*definition, text.value_or(session.settings.Text(fallback))));
    return session.block.SetModes(ModesFor(id, value));
  }
  return text ? session.settings.SetText(name, *text, local) : session.settings.Reset(name, local);
}

sql::SqlResult<AnswerColumns> DescribeShow(const SessionParts& session,
                                           const parser::ShowStmt& stmt) {
  if (stmt.name == "all") {
    return AnswerColumns(
        std::vector{TextColumn("name"), TextColumn("setting"), TextColumn("description")});
  }
  SQL_RETURN_IF_ERROR(session.settings.Show(stmt.name).status());
  const SettingDefinition* definition = FindSettingDefinition(stmt.name);
  return AnswerColumns(
      std::vector{TextColumn(definition != nullptr ? std::string(definition->name) : stmt.name)});
}

sql::SqlStatus RunShow(const UtilityCall& call, const parser::ShowStmt& stmt) {
  const SessionParts& session = call.session;
  SQL_ASSIGN_OR_RETURN(AnswerColumns columns, DescribeShow(session, stmt));
  call.portal.columns = *std::move(columns);
  if (stmt.name != "all") {
    SQL_ASSIGN_OR_RETURN(const std::string value, session.settings.Show(stmt.name));
    return call.portal.kept.Append({sql::Datum::String(value)});
  }
  for (const catalog::SettingRow& row : session.settings.Describe()) {
    SQL_ASSIGN_OR_RETURN(const std::string value, session.settings.Show(row.name));
    SQL_RETURN_IF_ERROR(
        call.portal.kept.Append({sql::Datum::String(row.name), sql::Datum::String(value),
                                 sql::Datum::String(row.description)}));
  }
  return {};
}

sql::SqlResult<std::optional<std::string>> SessionFunctions::GetSetting(std::string_view name,
                                                                        bool missing_ok) {
  auto value = settings_.Show(name);
  if (value.ok()) return std::optional<std::string>(*value);
  if (missing_ok) return std::optional<std::string>();
  return value.status();
}

sql::SqlResult<std::string> SessionFunctions::SetSetting(std::string_view name,
                                                         const std::optional<std::string>& value,
                                                         bool is_local) {
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(ChangeSetting(session_, name, value, is_local));
  return settings_.Show(name);
}

sql::SqlStatus RunDiscard(const UtilityCall& call, const parser::DiscardStmt& stmt) {
  const SessionParts& session = call.session;
  switch (stmt.what) {
    case parser::DiscardKind::kPlans:
      call.outcome.tag = "DISCARD PLANS";  // plans are checked at each use
      return {};
    case parser::DiscardKind::kTemporary:
      call.outcome.tag = "DISCARD TEMP";
      return session.block.DiscardTemporary();
    case parser::DiscardKind::kSequences:
      call.outcome.tag = "DISCARD SEQUENCES";
      break;
    case parser::DiscardKind::kAll:
      call.outcome.tag = "DISCARD ALL";
      // Release 0.1 allowed it among other statements of one query, unlike PostgreSQL.
      if (session.block.state() != TransactionBlock::State::kImplicit) {
        return {"25001", "DISCARD ALL cannot run inside a transaction block"};
      }
      SQL_RETURN_IF_ERROR(session.portals.DropAll());
      session.prepared.DropNamed();
      SQL_RETURN_IF_ERROR(session.role.SetSessionAuthorization(std::nullopt, /*local=*/false));
      SQL_RETURN_IF_ERROR(session.role.SetRole(std::nullopt, /*local=*/false));
      session.settings.ResetAll();
      session.locks.UnlockAll();
      Unlisten(session, "");
      SQL_RETURN_IF_ERROR(session.block.DiscardTemporary());
      break;
  }
  session.sequences.Discard();
  return {};
}

}  // namespace borealis::session
