// The settings of a session: SET, SHOW, RESET, set_config(), the parameters of a startup packet.
//
// SET is transactional as in PostgreSQL: an aborted (sub)transaction takes it back, SET LOCAL ends
// with its transaction.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/sql/datetime/settings.h"
#include "common/sql/error.h"
#include "common/sql/text/encoding.h"
#include "writer-node/catalog/virtual_tables.h"
#include "writer-node/planner/plan_switches.h"
#include "writer-node/session/server_defaults.h"
#include "writer-node/session/setting_definitions.h"

namespace borealis::session {

class Settings {
 public:
  Settings();

  // ---- values
  // Returns the value as SHOW displays it. Fails with 42704 for an unknown name.
  sql::SqlResult<std::string> Show(std::string_view name) const;
  const std::string& Text(SettingId id) const { return values_[PositionOf(id)].current.text; }
  bool Bool(SettingId id) const { return Int(id) != 0; }
  // Returns a number in the setting's unit; of kRole and kSessionAuthorization, the role's OID.
  int64_t Int(SettingId id) const { return numbers_.at(static_cast<size_t>(id)); }
  // Returns the names in search_path, "$user" included.
  const std::vector<std::string>& search_path() const { return search_path_; }
  const sql::DateTimeSettings& date_time() const { return date_time_; }
  const sql::Encoding& client_encoding() const { return *client_encoding_; }
  const planner::PlanSwitches& plan_switches() const { return plan_switches_; }
  // Returns the rows of pg_settings, sorted by name, with the custom settings last.
  std::vector<catalog::SettingRow> Describe() const;

  // Sets who answers whether the running code has a superuser's rights. During the login,
  // is_superuser does.
  void set_superuser_check(std::function<sql::SqlResult<bool>()> check) {
    is_superuser_ = std::move(check);
  }
  // Returns whether only a superuser may store a value for a role or database.
  static bool IsPrivileged(const SettingDefinition& definition);

  // ---- changes; they fail with 42704, 42602, 22023, 42501, 55P02 or 0A000
  // Takes the values as SET lists them.
  sql::SqlStatus Set(std::string_view name, const std::vector<std::string>& values, bool local);
  // Takes the value as one text, as set_config() does.
  sql::SqlStatus SetText(std::string_view name, std::string_view text, bool local);
  sql::SqlStatus Reset(std::string_view name, bool local);
  void ResetAll();
  // Returns the error that SetText would fail with, and changes nothing.
  sql::SqlStatus Check(std::string_view name, std::string_view text) const;
  // Makes the value the session's default, to which RESET returns.
  sql::SqlStatus SetAtStartup(std::string_view name, std::string_view text);

  // ---- changes by the server, which has checked them. `role` is what Int() returns for a role.
  // Is not undone with the transaction.
  void SetInternal(SettingId id, std::string text, uint32_t role = 0);
  void SetChecked(SettingId id, std::string text, uint32_t role, bool local);
  // Takes over changed server-wide defaults, which give way to every other source of a value.
  // Called between transactions; costs a comparison when they are the same as last time.
  void UseDefaults(const std::shared_ptr<const ServerDefaults>& defaults);

  // ---- transactions
  using Mark = size_t;
  Mark SetMark() const { return undo_.size(); }
  void RollbackTo(Mark mark);
  // A commit ends what SET LOCAL set; a rollback takes everything back.
  void EndTransaction(bool committed);

  // ---- for a session that moves to another writer: pooling/settings_transfer.cc
  // Grows whenever what Export(false) returns may have changed.
  uint64_t session_changes() const { return session_changes_; }
  bool has_uncommitted() const { return !undo_.empty(); }
  // Returns all values that are the session's own, as they will be after its open transaction has
  // committed (`with_uncommitted`) or rolled back.
  Bytes Export(bool with_uncommitted) const;
  // Requires that nothing but the server's values has been set.
  sql::SqlStatus Import(ByteView exported);

  // Returns the reported settings whose value differs from the one last returned here.
  std::vector<std::pair<std::string, std::string>> TakeChanges();

 private:
  struct State {
    std::string text = {};
    int64_t number = 0;
    bool is_default = false;  // built in or server-wide: nobody has set it for this session
  };
  struct Value {
    const SettingDefinition* definition = nullptr;  // null for a custom setting
    State current;
    State session;  // becomes current when the transaction commits
    State reset;
    std::optional<std::string> reported;
  };
  struct Undo {
    size_t index = 0;  // in values_
    State current, session;
  };

  static constexpr auto kIds = static_cast<size_t>(SettingId::kOther);

  size_t PositionOf(SettingId id) const { return positions_.at(static_cast<size_t>(id)); }
  std::optional<size_t> IndexOf(std::string_view name) const;
  // Returns the index of a setting that the user may change; adds a custom one that is new.
  sql::SqlResult<size_t> IndexToChange(std::string_view name);
  sql::SqlStatus CheckChangeable(std::string_view name) const;
  sql::SqlStatus RequireSuperuser(std::string_view name) const;
  // Fails with 42501 if the value would lift a limit.
  sql::SqlResult<State> Read(const SettingDefinition* definition, std::string_view text) const;
  void Change(size_t index, State state, bool local);
  void Store(size_t index, State state);

  // Parallel to SettingDefinitions(), followed by the custom ones ("shop.tenant"). As in
  // PostgreSQL, a custom setting that was once set stays known, with an empty value.
  std::vector<Value> values_;
  std::map<std::string, size_t> custom_;
  std::vector<Undo> undo_;
  std::function<sql::SqlResult<bool>()> is_superuser_;
  uint64_t session_changes_ = 0;
  bool session_changed_ = false;                    // by the open transaction
  std::shared_ptr<const ServerDefaults> defaults_;  // shared by all sessions; null: none
  bool may_have_changes_ = true;                    // for TakeChanges
  std::array<uint16_t, kIds> positions_ = {};       // in values_, by SettingId
  // Derived from the current values. Each statement reads a dozen numbers, so they lie together.
  std::array<int64_t, kIds> numbers_ = {};
  planner::PlanSwitches plan_switches_;
  std::vector<std::string> search_path_;
  sql::DateTimeSettings date_time_;
  const sql::Encoding* client_encoding_ = &sql::Utf8Encoding();
};

}  // namespace borealis::session
