#include "writer-node/session/settings.h"

#include <cctype>
#include <cstdio>
#include <cstdlib>

#include "common/base/check.h"
#include "writer-node/session/plan_settings.h"

namespace borealis::session {
namespace {

using sql::SqlResult;
using sql::SqlStatus;

constexpr size_t kCustomSettingsMax = 1000;
constexpr size_t kCustomNameBytesMax = 255;

SqlStatus UnknownSetting(std::string_view name) {
  return {"42704", "unrecognized configuration parameter \"" + std::string(name) + "\""};
}

// Returns whether the name consists of identifiers that are joined by dots.
bool IsDottedIdentifiers(std::string_view name) {
  bool start = true;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    const bool letter = std::isalpha(byte) != 0 || c == '_' || byte >= 0x80;
    if (!letter && (start || (std::isdigit(byte) == 0 && c != '$' && c != '.'))) return false;
    start = c == '.';
  }
  return !start;
}

int64_t NumberOf(const SettingDefinition& definition, const std::string& text) {
  if (definition.type == SettingType::kBool) return text == "on" ? 1 : 0;
  return definition.type == SettingType::kInt ? std::strtoll(text.c_str(), nullptr, 10) : 0;
}

bool IsRoleSetting(SettingId id) {
  return id == SettingId::kRole || id == SettingId::kSessionAuthorization;
}

// Any role may choose such a value, up to the one that its session has started with.
bool IsLimit(SettingId id) {
  return id == SettingId::kBytesMax;
}

std::string BoundText(const SettingDefinition& definition, double bound) {
  char text[32];
  std::snprintf(text, sizeof text, definition.type == SettingType::kInt ? "%.0f" : "%g", bound);
  return text;
}

}  // namespace

Settings::Settings() : values_(SettingDefinitions().size()) {
  for (size_t i = 0; i < values_.size(); ++i) {
    Value& value = values_[i];
    value.definition = &SettingDefinitions()[i];
    if (const SettingId id = value.definition->id; id != SettingId::kOther) {
      positions_[static_cast<size_t>(id)] = static_cast<uint16_t>(i);
    }
    value.reset.text = value.definition->default_text;
    value.reset.number = NumberOf(*value.definition, value.reset.text);
    value.reset.is_default = true;
    value.session = value.reset;
    Store(i, value.reset);
  }
}

// Stored values are canonical, so reading them again cannot fail.
void Settings::Store(size_t index, State state) {
  Value& value = values_[index];
  value.current = std::move(state);
  // An assigned string keeps its capacity, so RESET would free nothing.
  constexpr size_t kBytesKept = 256;
  for (std::string* text : {&value.current.text, &value.session.text}) {
    if (text->capacity() > kBytesKept + 2 * text->size()) text->shrink_to_fit();
  }
  if (value.definition == nullptr) return;
  may_have_changes_ = may_have_changes_ || value.definition->report;
  const std::string& text = value.current.text;
  const SettingId id = value.definition->id;
  if (id != SettingId::kOther) numbers_[static_cast<size_t>(id)] = value.current.number;
  if (id == SettingId::kSearchPath) {
    search_path_ = SplitNames(text).value_or(std::vector<std::string>{});
  } else if (id == SettingId::kClientEncoding) {
    client_encoding_ = sql::FindEncoding(text);
  } else if (id == SettingId::kTimeZone) {
    if (auto zone = sql::ParseTimeZoneSetting(text); zone.ok()) date_time_.zone = *std::move(zone);
  } else if (id == SettingId::kDateStyle) {
    date_time_.date_style = *sql::ParseDateStyle(text);
  } else if (id == SettingId::kIntervalStyle) {
    date_time_.interval_style = *sql::ParseIntervalStyle(text);
  } else if (value.definition->name.starts_with("enable_")) {
    for (const SwitchSetting& setting : kSwitchSettings) {
      if (setting.name == value.definition->name) plan_switches_.*setting.member = text == "on";
    }
  }
}

std::optional<size_t> Settings::IndexOf(std::string_view name) const {
  if (const SettingDefinition* definition = FindSettingDefinition(name)) {
    return static_cast<size_t>(definition - SettingDefinitions().data());
  }
  const auto custom = custom_.find(FoldSettingText(name));
  if (custom == custom_.end()) return std::nullopt;
  return custom->second;
}

SqlResult<std::string> Settings::Show(std::string_view name) const {
  const std::optional<size_t> index = IndexOf(name);
  if (!index) return UnknownSetting(name);
  const Value& value = values_[*index];
  if (value.definition == nullptr) return value.current.text;
  return ShownSettingValue(*value.definition, value.current.text);
}

std::vector<catalog::SettingRow> Settings::Describe() const {
  static constexpr const char* kTypes[] = {"bool", "integer", "real", "string", "enum"};
  static constexpr const char* kContexts[] = {"user", "superuser", "internal"};
  std::vector<catalog::SettingRow> rows;
  for (const Value& value : values_) {
    if (value.definition == nullptr) break;
    const SettingDefinition& d = *value.definition;
    if (IsRoleSetting(d.id) || d.id == SettingId::kIsSuperuser) continue;
    catalog::SettingRow& row = rows.emplace_back();
    row.name = d.name;
    row.value = value.current.text;
    row.description = d.description;
    row.category = d.name.starts_with("borealis.") ? "Borealis" : "Client Connection Defaults";
    row.context = kContexts[static_cast<size_t>(d.context)];
    row.type = kTypes[static_cast<size_t>(d.type)];
    row.default_value = d.default_text;
    row.reset_value = value.reset.text;
    row.unit = SettingUnitName(d.unit);
    row.choices.assign(d.choices.begin(), d.choices.end());
    if (d.type == SettingType::kInt || d.type == SettingType::kReal) {
      row.min_value = BoundText(d, d.min);
      row.max_value = BoundText(d, d.max);
    }
  }
  // Unlike PostgreSQL, release 0.1 listed them.
  for (const auto& [name, index] : custom_) {
    catalog::SettingRow& row = rows.emplace_back();
    row.name = name;
    row.value = values_[index].current.text;
    row.category = "Customized Options";
  }
  return rows;
}

SqlStatus Settings::CheckChangeable(std::string_view name) const {
  const SettingDefinition* definition = FindSettingDefinition(name);
  const std::string quoted = "\"" + std::string(name) + "\"";
  if (definition == nullptr) {
    const bool dotted = name.find('.') != std::string_view::npos;
    if (!dotted || FoldSettingText(name).starts_with("borealis.")) return UnknownSetting(name);
    if (name.size() <= kCustomNameBytesMax && IsDottedIdentifiers(name)) return {};
    return SqlStatus("42602", "invalid configuration parameter name " + quoted)
        .WithDetail(
            "Custom parameter names must be two or more simple identifiers separated by dots.");
  }
  // Only the session can check a role, and then uses SetChecked.
  if (definition->context == SettingContext::kInternal || IsRoleSetting(definition->id)) {
    return {"55P02", "parameter " + quoted + " cannot be changed"};
  }
  return IsPrivileged(*definition) && !IsLimit(definition->id) ? RequireSuperuser(name)
                                                               : SqlStatus();
}

bool Settings::IsPrivileged(const SettingDefinition& definition) {
  return definition.context != SettingContext::kUser || IsLimit(definition.id);
}

SqlStatus Settings::RequireSuperuser(std::string_view name) const {
  SQL_ASSIGN_OR_RETURN(const bool superuser, is_superuser_
                                                 ? is_superuser_()
                                                 : SqlResult<bool>(Bool(SettingId::kIsSuperuser)));
  if (superuser) return {};
  return {"42501", "permission denied to set parameter \"" + std::string(name) + "\""};
}

SqlResult<size_t> Settings::IndexToChange(std::string_view name) {
  SQL_RETURN_IF_ERROR(CheckChangeable(name));
  if (const std::optional<size_t> index = IndexOf(name)) return *index;
  if (custom_.size() >= kCustomSettingsMax) {
    return SqlStatus("53000", "too many custom configuration parameters in one session");
  }
  custom_[FoldSettingText(name)] = values_.size();
  ++session_changes_;
  Value& added = values_.emplace_back();
  added.current.is_default = added.session.is_default = added.reset.is_default = true;
  return values_.size() - 1;
}

SqlResult<Settings::State> Settings::Read(const SettingDefinition* definition,
                                          std::string_view text) const {
  if (definition == nullptr) return State{std::string(text), 0};
  constexpr size_t kValueBytesMax = 1u << 20;  // each is parsed on the loop, some many times
  if (text.size() > kValueBytesMax) {
    return SqlStatus("54000", "the value for parameter \"" + std::string(definition->name) +
                                  "\" is longer than 1 MiB");
  }
  if (definition->id == SettingId::kDateStyle) {
    const auto reset = sql::ParseDateStyle(values_[PositionOf(SettingId::kDateStyle)].reset.text);
    SQL_ASSIGN_OR_RETURN(const sql::DateStyle style,
                         sql::ParseDateStyle(text, date_time_.date_style, *reset));
    return State{sql::DateStyleName(style), 0};
  }
  SQL_ASSIGN_OR_RETURN(std::string canonical, CanonicalSettingValue(*definition, text));
  const int64_t number = NumberOf(*definition, canonical);
  if (IsLimit(definition->id)) {
    const State& start = values_[PositionOf(definition->id)].reset;
    if (!start.is_default && number > start.number)
      SQL_RETURN_IF_ERROR(RequireSuperuser(definition->name));
  }
  return State{std::move(canonical), number};
}

void Settings::Change(size_t index, State state, bool local) {
  Value& value = values_[index];
  undo_.push_back({index, value.current, value.session});
  if (!local) value.session = state;
  session_changed_ = session_changed_ || !local;
  Store(index, std::move(state));
}

SqlStatus Settings::Set(std::string_view name, const std::vector<std::string>& values, bool local) {
  SQL_ASSIGN_OR_RETURN(const std::string text, JoinSettingValues(name, values));
  return SetText(name, text, local);
}

SqlStatus Settings::SetText(std::string_view name, std::string_view text, bool local) {
  SQL_ASSIGN_OR_RETURN(const size_t index, IndexToChange(name));
  SQL_ASSIGN_OR_RETURN(State state, Read(values_[index].definition, text));
  Change(index, std::move(state), local);
  return {};
}

SqlStatus Settings::Check(std::string_view name, std::string_view text) const {
  SQL_RETURN_IF_ERROR(CheckChangeable(name));
  return Read(FindSettingDefinition(name), text).status();
}

SqlStatus Settings::Reset(std::string_view name, bool local) {
  SQL_ASSIGN_OR_RETURN(const size_t index, IndexToChange(name));
  Change(index, values_[index].reset, local);
  return {};
}

void Settings::ResetAll() {
  for (size_t i = 0; i < values_.size(); ++i) {
    const Value& value = values_[i];
    const SettingDefinition* d = value.definition;
    if (d != nullptr && (d->context == SettingContext::kInternal || IsRoleSetting(d->id))) continue;
    if (value.current.text != value.reset.text || value.session.text != value.reset.text ||
        value.session.is_default != value.reset.is_default) {
      Change(i, value.reset, false);
    }
  }
}

SqlStatus Settings::SetAtStartup(std::string_view name, std::string_view text) {
  SQL_ASSIGN_OR_RETURN(const size_t index, IndexToChange(name));
  SQL_ASSIGN_OR_RETURN(State state, Read(values_[index].definition, text));
  values_[index].session = values_[index].reset = state;
  Store(index, std::move(state));
  return {};
}

void Settings::SetInternal(SettingId id, std::string text, uint32_t role) {
  const size_t index = PositionOf(id);
  Value& value = values_[index];
  // Each transaction sets its modes, mostly to those of the one before.
  const auto has_text = [&text](const State& state) {
    return !state.is_default && state.text == text;
  };
  if (!IsRoleSetting(id) && has_text(value.current) && has_text(value.session) &&
      has_text(value.reset)) {
    return;
  }
  const int64_t number = IsRoleSetting(id) ? role : NumberOf(*value.definition, text);
  value.session = value.reset = State{std::move(text), number};
  Store(index, value.reset);
}

void Settings::SetChecked(SettingId id, std::string text, uint32_t role, bool local) {
  const size_t index = PositionOf(id);
  const int64_t number = IsRoleSetting(id) ? role : NumberOf(*values_[index].definition, text);
  Change(index, State{std::move(text), number}, local);
}

void Settings::RollbackTo(Mark mark) {
  BOREALIS_CHECK(mark <= undo_.size());
  while (undo_.size() > mark) {
    Undo& undo = undo_.back();
    values_[undo.index].session = std::move(undo.session);
    Store(undo.index, std::move(undo.current));
    undo_.pop_back();
  }
}

void Settings::EndTransaction(bool committed) {
  if (std::exchange(session_changed_, false) && committed) ++session_changes_;
  if (!committed) return RollbackTo(0);
  for (const Undo& undo : undo_) Store(undo.index, values_[undo.index].session);
  undo_.clear();
}

std::vector<std::pair<std::string, std::string>> Settings::TakeChanges() {
  std::vector<std::pair<std::string, std::string>> changes;
  if (!std::exchange(may_have_changes_, false)) return changes;
  for (Value& value : values_) {
    if (value.definition == nullptr || !value.definition->report) continue;
    if (value.reported == value.current.text) continue;
    value.reported = value.current.text;
    changes.emplace_back(value.definition->name, value.current.text);
  }
  return changes;
}

}  // namespace borealis::session
