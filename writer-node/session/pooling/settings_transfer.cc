// Carries a session's settings to another writer. They go by name, as that may run another release.
#include "writer-node/session/peer_codec.h"
#include "writer-node/session/settings.h"

namespace borealis::session {
namespace {

// A value that is absent follows the server's default.
struct MovedSetting {
  std::string name;
  bool has_reset = false;
  std::string reset;
  int64_t reset_number = 0;
  bool has_session = false;
  std::string session;
  int64_t session_number = 0;
  static auto Fields(auto& r) {
    return std::tie(r.name, r.has_reset, r.reset, r.reset_number, r.has_session, r.session,
                    r.session_number);
  }
};

// Other internal settings describe the writer or the database, or end with their transaction.
bool MovesWithSession(const SettingDefinition& definition) {
  using enum SettingId;
  const SettingId id = definition.id;
  if (definition.context == SettingContext::kInternal) return id == kIsSuperuser || id == kAffinity;
  return id != kTransactionIsolation && id != kTransactionReadOnly && id != kTransactionDeferrable;
}

}  // namespace

Bytes Settings::Export(bool with_uncommitted) const {
  std::map<size_t, const State*> committed;  // where that differs from Value::session
  if (!with_uncommitted) {
    for (const Undo& undo : undo_) committed.try_emplace(undo.index, &undo.session);
  }
  Bytes out;
  const auto add = [&](std::string_view name, size_t index, bool always) {
    const auto found = committed.find(index);
    const State& session = found == committed.end() ? values_[index].session : *found->second;
    const State& reset = values_[index].reset;
    if (session.is_default && reset.is_default && !always) return;
    PackRecord(&out, MovedSetting{std::string(name), !reset.is_default, reset.text, reset.number,
                                  !session.is_default, session.text, session.number});
  };
  for (size_t i = 0; i < values_.size() && values_[i].definition != nullptr; ++i) {
    if (MovesWithSession(*values_[i].definition)) add(values_[i].definition->name, i, false);
  }
  for (const auto& [name, index] : custom_) add(name, index, true);
  return out;
}

// Privileges were checked when the values were set; the caller has checked the signature.
sql::SqlStatus Settings::Import(ByteView exported) {
  SQL_ASSIGN_OR_RETURN_BASE(const auto settings, UnpackRecords<MovedSetting>({Bytes(exported)}));
  for (const MovedSetting& moved : settings) {
    std::optional<size_t> index = IndexOf(moved.name);
    if (!index) {
      SQL_ASSIGN_OR_RETURN(index, IndexToChange(moved.name));
    }
    Value& value = values_[*index];
    if (moved.has_reset) {
      SQL_RETURN_IF_ERROR(Read(value.definition, moved.reset).status());
      value.session = value.reset = State{moved.reset, moved.reset_number};
    }
    if (moved.has_session) {
      SQL_RETURN_IF_ERROR(Read(value.definition, moved.session).status());
      value.session = State{moved.session, moved.session_number};
    }
    Store(*index, value.session);
  }
  return {};
}

}  // namespace borealis::session
