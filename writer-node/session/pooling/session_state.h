// Reports the state that a session needs to go on at another writer, and restores it there.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/sql/error.h"
#include "writer-node/session/pooling/resume_token.h"

namespace borealis::session {

class Session;

// A friend of its session, used by that session's fiber. It remembers what the proxy has, and
// appends notes (common/pooling/notes.h) for what has changed.
class SessionState {
 public:
  using Items = std::vector<std::pair<Bytes, Bytes>>;

  SessionState(Session* session, TokenBearer bearer)
      : session_(*session), bearer_(std::move(bearer)) {}

  const TokenBearer& bearer() const { return bearer_; }
  // Tokens are signed with the verifier that the client has proved, not with a later one.
  void set_verifier(std::string verifier) { verifier_ = std::move(verifier); }
  // A statement of that name was prepared or closed.
  void PreparedChanged(const std::string& name) { changed_prepared_.insert(name); }

  void AppendChanges(Bytes* notes);
  // Appends what changes beyond that if the open transaction commits. Remembers nothing of it.
  void AppendChangesOfCommit(Bytes* notes) const;
  // Returns what ties the session to this writer, such as "temporary tables"; empty if nothing
  // does. With `committing`, it is judged as if the open transaction had committed.
  std::string_view Pin(bool committing);

  // Returns the token among the items, or nothing.
  static ByteView TokenOf(const Items& items);
  // Gives a new session the state of the items, whose verified token has these contents.
  sql::SqlStatus Restore(const TokenContents& token, const Items& items);

 private:
  void AppendToken(Bytes* notes, Bytes settings) const;
  void AppendSettings(Bytes* notes);
  void AppendPrepared(Bytes* notes, const std::string& name);
  Bytes PackCounters() const;
  sql::SqlStatus RestoreCounters(ByteView packed);
  sql::SqlStatus RestorePrepared(const std::string& name, ByteView packed);
  bool HasTemporaryObjects(bool committing);

  Session& session_;
  const TokenBearer bearer_;
  std::string verifier_;

  // What the proxy has.
  std::optional<uint64_t> settings_changes_;
  Bytes settings_;
  Bytes counters_;
  std::map<std::string, size_t> prepared_;  // the size of each item; 0 if it was too large
  size_t prepared_bytes_ = 0;
  size_t prepared_too_large_ = 0;  // named statements

  std::set<std::string> changed_prepared_;
  uint64_t temporary_catalog_ = 0;  // the catalog for which has_temporary_ holds
  bool has_temporary_ = false;
};

}  // namespace borealis::session
