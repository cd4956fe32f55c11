// Implements SET, RESET, SHOW and DISCARD, and the functions on settings.
#include "common/env/loop_lock.h"
#include "writer-node/session/session.h"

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

}  // namespace

sql::SqlStatus Session::RunSet(const parser::SetStmt& stmt, Outcome* outcome) {
  using parser::SetKind;
  outcome->tag = stmt.what == SetKind::kReset || stmt.what == SetKind::kResetAll ? "RESET" : "SET";
  if (stmt.what == SetKind::kTransaction || stmt.what == SetKind::kSnapshot) {
    WarnOutsideBlock("SET TRANSACTION");
  } else if (stmt.local) {
    WarnOutsideBlock("SET LOCAL");
  }
  switch (stmt.what) {
    case SetKind::kValue: {
      SQL_ASSIGN_OR_RETURN(const std::string text, JoinSettingValues(stmt.name, stmt.values));
      return ChangeSetting(stmt.name, text, stmt.local);
    }
    case SetKind::kCurrent: {
      SQL_ASSIGN_OR_RETURN(const std::string text, settings_.Show(stmt.name));
      return ChangeSetting(stmt.name, text, stmt.local);
    }
    case SetKind::kDefault:
    case SetKind::kReset:
      return ChangeSetting(stmt.name, std::nullopt, stmt.local);
    case SetKind::kResetAll:
      settings_.ResetAll();
      return {};
    case SetKind::kTransaction:
      return block_.SetModes(stmt.modes);
    case SetKind::kSnapshot:
      return ImportSnapshot(stmt.values.at(0));
    case SetKind::kSessionDefaults:
      break;
  }
  return SetSessionDefaults(stmt.modes, &settings_);
}

sql::SqlStatus Session::ChangeSetting(std::string_view name, const std::optional<std::string>& text,
                                      bool local) {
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
  if (id == SettingId::kRole || id == SettingId::kSessionAuthorization) {
    // Otherwise a materialized view's query could take over the role of whoever refreshes it.
    if (nested_role_ != 0) {
      return {"42501", "cannot set parameter \"" + std::string(name) +
                           "\" within security-restricted operation"};
    }
    return id == SettingId::kRole ? SetRole(text.value_or(default_role_), local)
                                  : SetSessionAuthorization(text, local);
  }
  constexpr std::pair<SettingId, SettingId> kOfTransaction[] = {
      {SettingId::kTransactionIsolation, SettingId::kDefaultTransactionIsolation},
      {SettingId::kTransactionReadOnly, SettingId::kDefaultTransactionReadOnly},
      {SettingId::kTransactionDeferrable, SettingId::kDefaultTransactionDeferrable}};
  for (const auto& [current, fallback] : kOfTransaction) {
    if (id != current) continue;
    SQL_ASSIGN_OR_RETURN(
        const std::string value,
        CanonicalSettingValue(*definition, text.value_or(settings_.Text(fallback))));
    return block_.SetModes(ModesFor(id, value));
  }
  return text ? settings_.SetText(name, *text, local) : settings_.Reset(name, local);
}

sql::SqlStatus Session::RunShow(const parser::ShowStmt& stmt, Portal* portal, Outcome* outcome) {
  outcome->tag = "SHOW";
  SQL_RETURN_IF_ERROR(UtilityColumns(*portal->query, &portal->columns).status());
  if (stmt.name != "all") {
    SQL_ASSIGN_OR_RETURN(const std::string value, settings_.Show(stmt.name));
    return portal->kept.Append({sql::Datum::String(value)});
  }
  for (const catalog::SettingRow& row : settings_.Describe()) {
    SQL_ASSIGN_OR_RETURN(const std::string value, settings_.Show(row.name));
    SQL_RETURN_IF_ERROR(
        portal->kept.Append({sql::Datum::String(row.name), sql::Datum::String(value),
                             sql::Datum::String(row.description)}));
  }
  return {};
}

sql::SqlResult<std::optional<std::string>> Session::GetSetting(std::string_view name,
                                                               bool missing_ok) {
  auto value = settings_.Show(name);
  if (value.ok()) return std::optional<std::string>(*value);
  if (missing_ok) return std::optional<std::string>();
  return value.status();
}

sql::SqlResult<std::string> Session::SetSetting(std::string_view name,
                                                const std::optional<std::string>& value,
                                                bool is_local) {
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(ChangeSetting(name, value, is_local));
  return settings_.Show(name);
}

sql::SqlStatus Session::RunDiscard(const parser::DiscardStmt& stmt, Outcome* outcome) {
  switch (stmt.what) {
    case parser::DiscardKind::kPlans:
      outcome->tag = "DISCARD PLANS";  // plans are checked at each use
      return {};
    case parser::DiscardKind::kTemporary:
      outcome->tag = "DISCARD TEMP";
      return block_.DiscardTemporary();
    case parser::DiscardKind::kSequences:
      outcome->tag = "DISCARD SEQUENCES";
      break;
    case parser::DiscardKind::kAll:
      outcome->tag = "DISCARD ALL";
      // Release 0.1 allowed it among other statements of one query, unlike PostgreSQL.
      if (block_.state() != TransactionBlock::State::kImplicit) {
        return {"25001", "DISCARD ALL cannot run inside a transaction block"};
      }
      std::erase_if(portals_, [](const auto& entry) { return entry.second.cursor; });
      std::erase_if(prepared_, [](const auto& entry) { return !entry.first.empty(); });
      SQL_RETURN_IF_ERROR(SetSessionAuthorization(std::nullopt, /*local=*/false));
      SQL_RETURN_IF_ERROR(SetRole(default_role_, /*local=*/false));
      settings_.ResetAll();
      locks_.UnlockAll();
      Unlisten("");
      SQL_RETURN_IF_ERROR(block_.DiscardTemporary());
      break;
  }
  sequence_cache_.Clear();
  sequence_values_.clear();
  last_sequence_.reset();
  return {};
}

}  // namespace borealis::session
