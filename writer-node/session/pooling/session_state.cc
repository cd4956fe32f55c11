#include "writer-node/session/pooling/session_state.h"

#include <algorithm>
#include <cstring>

#include "common/pooling/link.h"
#include "common/pooling/notes.h"
#include "writer-node/session/ddl.h"
#include "writer-node/session/notifications.h"
#include "writer-node/session/parse_client_text.h"
#include "writer-node/session/peer_codec.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// The keys of the items. Only the token is signed: the others hold nothing that the client could
// not have sent itself, and privileges are checked when a prepared statement runs.
constexpr std::string_view kTokenItem = "t";
constexpr std::string_view kCountersItem = "c";
constexpr char kPreparedItem = 'p';  // followed by the statement's name

constexpr size_t kMovedSettingsBytesMax = pooling::kStateBytesMax / 4;
constexpr size_t kMovedPreparedBytesMax = pooling::kStateBytesMax - kMovedSettingsBytesMax;

struct MovedStatement {
  std::string text;
  bool from_sql = false;
  Bytes given_types;
  Bytes param_types;
  bool has_result_types = false;
  Bytes result_types;
  static auto Fields(auto& r) {
    return std::tie(r.text, r.from_sql, r.given_types, r.param_types, r.has_result_types,
                    r.result_types);
  }
};

Bytes PackOids(const std::vector<uint32_t>& oids) {
  Bytes out;
  for (const uint32_t oid : oids) PutU32(&out, oid);
  return out;
}

std::vector<uint32_t> UnpackOids(ByteView packed) {
  std::vector<uint32_t> oids;
  for (ByteReader in(packed); in.left() >= sizeof(uint32_t);) oids.push_back(in.U32());
  return oids;
}

Bytes PackStatement(const Prepared& prepared) {
  MovedStatement moved;
  moved.text =
      prepared.own_text.empty() ? std::string_view(prepared.query->text) : prepared.own_text;
  moved.from_sql = prepared.from_sql;
  moved.given_types = PackOids(prepared.query->given_types);
  moved.param_types = PackOids(prepared.param_types);
  moved.has_result_types = prepared.result_types.has_value();
  if (prepared.result_types) moved.result_types = PackOids(*prepared.result_types);
  Bytes out;
  PackRecord(&out, moved);
  return out;
}

sql::SqlStatus MalformedState() {
  return {"08P01", "the session's saved state is malformed"};
}

// Returns the statement that the PREPARE of that name in `text` prepares.
sql::SqlResult<QueryPtr> QueryOfPrepare(const std::string& name, const SharedText& text,
                                        const std::vector<uint32_t>& types) {
  SQL_ASSIGN_OR_RETURN(const auto statements, ParseClientText(text));
  for (const auto& parsed : statements) {
    if (parsed.statement->kind != parser::StatementKind::kPrepare) continue;
    const auto& prepare = static_cast<const parser::PrepareStmt&>(*parsed.statement);
    if (prepare.name == name) return MakeQuery(text, prepare.statement, types);
  }
  return MalformedState();
}

}  // namespace

void SessionState::AppendChanges(Bytes* notes) {
  AppendSettings(notes);
  if (Bytes counters = PackCounters(); counters != counters_) {
    counters_ = std::move(counters);
    pooling::AppendNote(notes, pooling::StateItem{kCountersItem, counters_});
  }
  for (const std::string& name : changed_prepared_) AppendPrepared(notes, name);
  changed_prepared_.clear();
}

void SessionState::AppendToken(Bytes* notes, Bytes settings) const {
  if (settings.size() > kMovedSettingsBytesMax) return;  // the session is pinned
  const TokenContents contents{session_.client_.login_role, session_.client_.database_oid,
                               session_.role_.default_role(), std::move(settings)};
  const Bytes token = SignToken(contents, bearer_, session_.manager_->mock_secret(), verifier_);
  pooling::AppendNote(notes, pooling::StateItem{kTokenItem, token});
}

void SessionState::AppendSettings(Bytes* notes) {
  const Settings& settings = session_.settings_;
  if (settings_changes_ == settings.session_changes()) return;
  settings_changes_ = settings.session_changes();
  Bytes exported = settings.Export(/*with_uncommitted=*/false);
  if (exported == settings_) return;
  settings_ = exported;
  AppendToken(notes, std::move(exported));
}

void SessionState::AppendChangesOfCommit(Bytes* notes) const {
  if (!session_.settings_.has_uncommitted()) return;
  Bytes exported = session_.settings_.Export(/*with_uncommitted=*/true);
  if (exported != settings_) AppendToken(notes, std::move(exported));
}

// An unnamed statement that is too large does not pin the session: it has almost always been
// executed already, and a client that binds it after a move gets 26000.
void SessionState::AppendPrepared(Bytes* notes, const std::string& name) {
  const std::string key = kPreparedItem + name;
  if (const auto known = prepared_.find(name); known != prepared_.end()) {
    prepared_bytes_ -= known->second;
    if (known->second == 0 && !name.empty()) --prepared_too_large_;
    prepared_.erase(known);
  }
  Bytes value;
  if (const auto found = session_.prepared_.Find(name); found.ok()) {
    value = PackStatement(**found);
    size_t size = key.size() + value.size();
    if (prepared_bytes_ + size > kMovedPreparedBytesMax) {
      value.clear();
      size = 0;
      if (!name.empty()) ++prepared_too_large_;
    }
    prepared_[name] = size;
    prepared_bytes_ += size;
  }
  pooling::AppendNote(notes, pooling::StateItem{key, value});
}

// The values of currval() and lastval(), and the generator that setseed() has started.
Bytes SessionState::PackCounters() const {
  const SequenceValues::Drawn& drawn = session_.sequences_.drawn();
  env::SeededRandom* const seeded = session_.functions_.seeded_random().get();
  Bytes out;
  if (drawn.values.empty() && seeded == nullptr) return out;
  PutU8(&out, seeded != nullptr ? 1 : 0);
  if (seeded != nullptr) {
    for (const uint64_t word : seeded->state()) PutU64(&out, word);
  }
  PutU32(&out, drawn.last_sequence.value_or(0));
  PutU32(&out, static_cast<uint32_t>(drawn.values.size()));
  for (const auto& [sequence, value] : drawn.values) {
    PutU32(&out, sequence);
    PutU64(&out, static_cast<uint64_t>(value));
  }
  return out;
}

sql::SqlStatus SessionState::RestoreCounters(ByteView packed) {
  ByteReader in(packed);
  if (in.U8() != 0) {
    session_.functions_.seeded_random() = std::make_unique<env::SeededRandom>(0);
    for (uint64_t& word : session_.functions_.seeded_random()->state()) word = in.U64();
  }
  if (const uint32_t last = in.U32(); last != 0) session_.sequences_.drawn().last_sequence = last;
  for (uint32_t left = in.U32(); left > 0 && in.ok(); --left) {
    const uint32_t sequence = in.U32();
    session_.sequences_.drawn().values[sequence] = static_cast<int64_t>(in.U64());
  }
  counters_ = packed;
  return in.ok() ? sql::SqlStatus() : MalformedState();
}

// The statement is parsed, not planned: one whose table is gone fails when it is used, as it would
// have on the writer that prepared it.
sql::SqlStatus SessionState::RestorePrepared(const std::string& name, ByteView packed) {
  const std::optional<MovedStatement> moved = UnpackQuestion<MovedStatement>(packed);
  if (!moved) return MalformedState();
  const PlanScope& scope = session_.ScopeFor(*session_.LatestCatalog());
  const std::vector<uint32_t> given = UnpackOids(moved->given_types);
  Prepared prepared;
  SQL_ASSIGN_OR_RETURN(prepared.query, moved->from_sql ? QueryOfPrepare(name, moved->text, given)
                                                       : session_.manager_->plans().Parse(
                                                             moved->text, given, scope));
  prepared.from_sql = moved->from_sql;
  prepared.created = session_.functions_.ClockTimestamp();
  prepared.param_types = UnpackOids(moved->param_types);
  if (moved->has_result_types) prepared.result_types = UnpackOids(moved->result_types);
  SQL_RETURN_IF_ERROR(session_.prepared_.Add(name, std::move(prepared)));
  changed_prepared_.erase(name);  // the proxy has it
  prepared_bytes_ += prepared_[name] = 1 + name.size() + packed.size();
  return {};
}

ByteView SessionState::TokenOf(const Items& items) {
  const auto found = std::ranges::find(items, kTokenItem, &Items::value_type::first);
  return found == items.end() ? ByteView() : found->second;
}

sql::SqlStatus SessionState::Restore(const TokenContents& token, const Items& items) {
  session_.role_.set_default_role(token.default_role);
  SQL_RETURN_IF_ERROR(session_.settings_.Import(token.settings));
  settings_ = token.settings;
  settings_changes_ = session_.settings_.session_changes();
  for (const auto& [key, value] : items) {
    if (key == kCountersItem) SQL_RETURN_IF_ERROR(RestoreCounters(value));
    if (key.starts_with(kPreparedItem)) SQL_RETURN_IF_ERROR(RestorePrepared(key.substr(1), value));
  }
  return {};
}

// What an open transaction has created is not looked at: it is lost together with that.
bool SessionState::HasTemporaryObjects(bool committing) {
  const std::string& schema = TemporarySchemaName(session_);
  if (schema.empty()) return false;
  if (committing && session_.block_.has_ddl()) return true;
  const catalog::SnapshotPtr catalog = session_.LatestCatalog();
  if (std::exchange(temporary_catalog_, catalog->number()) == catalog->number()) {
    return has_temporary_;
  }
  const auto any_in = [&](const auto& objects) {
    for (const auto& [id, object] : objects) {
      if (object->schema == schema) return true;
    }
    return false;
  };
  has_temporary_ = any_in(catalog->tables()) || any_in(catalog->sequences()) ||
                   any_in(catalog->types()) || any_in(catalog->routines());
  return has_temporary_;
}

std::string_view SessionState::Pin(bool committing) {
  if (session_.locks_.HoldsAnyForSession()) return "advisory locks";
  if (session_.notifications_ != nullptr && session_.notifications_->listens()) {
    return "LISTEN channels";
  }
  if (session_.HoldsReplicationState()) return "a replication slot";
  if (HasTemporaryObjects(committing)) return "temporary objects";
  if (session_.portals_.HasHeld(committing)) return "cursors WITH HOLD";
  if (prepared_too_large_ > 0) return "more than 3 MiB of prepared statements";
  const bool too_large = committing && session_.settings_.has_uncommitted()
                             ? session_.settings_.Export(true).size() > kMovedSettingsBytesMax
                             : settings_.size() > kMovedSettingsBytesMax;
  return too_large ? "more than 1 MiB of settings" : "";
}

}  // namespace borealis::session
