#include "writer-node/session/server_defaults.h"

#include "common/env/loop_lock.h"
#include "writer-node/session/settings.h"

namespace borealis::session {

Status CheckServerDefaults(const ServerDefaults& defaults) {
  Settings scratch;
  scratch.SetInternal(SettingId::kIsSuperuser, "on");
  for (const auto& [name, value] : defaults) {
    if (FindSettingDefinition(name) != nullptr &&
        FoldSettingText(name).starts_with("transaction_")) {
      return InvalidArgument("parameter \"" + name + "\" belongs to one transaction; set default_" +
                             name);
    }
    const sql::SqlStatus status = scratch.SetAtStartup(name, value);
    if (!status.ok()) return InvalidArgument(status.error().message);
  }
  return Status::Ok();
}

void Settings::UseDefaults(const std::shared_ptr<const ServerDefaults>& defaults) {
  if (defaults == defaults_ || !undo_.empty()) return;
  env::HoldLoopLock();
  defaults_ = defaults;
  // A fresh object resolves the names and values, and has the built-in default of all others.
  Settings fresh;
  fresh.SetInternal(SettingId::kIsSuperuser, "on");
  for (const auto& [name, value] : *defaults) (void)fresh.SetAtStartup(name, value);
  for (const auto& [name, index] : fresh.custom_) (void)IndexToChange(name);
  const auto use = [this](size_t index, State state) {
    Value& value = values_[index];
    if (!value.reset.is_default) return;  // set for the role, the database or the connection
    state.is_default = true;
    value.reset = state;
    if (!value.session.is_default) return;  // set by SET
    value.session = state;
    Store(index, std::move(state));
  };
  for (size_t i = 0; i < SettingDefinitions().size(); ++i) {
    if (values_[i].definition->context != SettingContext::kInternal) use(i, fresh.values_[i].reset);
  }
  for (const auto& [name, index] : custom_) {
    const auto given = fresh.custom_.find(name);
    use(index, given == fresh.custom_.end() ? State() : fresh.values_[given->second].reset);
  }
}

}  // namespace borealis::session
