// The part of a session that works with a proxy: it keeps the proxy's copy of the session's state
// current, and lets no commit leave before the proxy knows of it. docs/design/pooler.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/pooling/notes.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/pgwire/messages.h"
#include "writer-node/session/pooling/proxied_stream.h"
#include "writer-node/session/pooling/session_state.h"
#include "writer-node/txn/txn.h"

namespace borealis::session {

class Session;

// Owned by its session, whose friend it is. Used by that session's fiber.
class PooledSession final : public txn::CommitGate {
 public:
  // While it lives, a commit is the last work of the client's message, which is then answered with
  // CommandComplete and that tag. Any other commit leaves the message unfinished.
  class FinalCommit {
   public:
    enum Ending : uint8_t { kComplete, kSuspended, kSilent };
    // Has no effect if `pooled` is null.
    FinalCommit(PooledSession* pooled, Ending ending, std::string_view tag = {},
                bool chain = false);
    ~FinalCommit();
    FinalCommit(const FinalCommit&) = delete;
    FinalCommit& operator=(const FinalCommit&) = delete;

   private:
    friend class PooledSession;
    PooledSession* const pooled_;
    const Ending ending_;
    const std::string_view tag_;
    const bool chain_;  // a new transaction block follows
  };

  // Returns null unless the session's stream comes from a proxy.
  static std::unique_ptr<PooledSession> For(Session* session, env::Stream& stream);
  PooledSession(Session* session, ProxiedStream* stream);
  ~PooledSession() override;

  const pooling::Open& open() const { return stream_.open(); }
  bool HasCancelKey(int32_t pid, int32_t secret) const;

  // ---- resume.cc
  // Takes the place of the login. Returns false when the session is over.
  bool Resume();

  // ---- pooled_session.cc
  // Ends a login. Fails with 53300 if the session has no slot and could not wait for one.
  sql::SqlStatus LoggedIn(const catalog::RoleDescriptor& role, const pgwire::StartupPacket& packet,
                          bool by_certificate);
  // Says whether the simple query has more statements after the one that starts.
  void set_more_statements(bool more) { more_statements_ = more; }
  // Adds notes of what has changed to the output. Called after each message or statement, before
  // its answer is flushed, and never while a statement runs that might be taken back.
  void Report();
  // Does the same before ReadyForQuery.
  void ReportReady();
  // Hands the session back to the proxy, which treats it as it does one whose writer has died.
  void Leave() { stream_.CloseBecause(pooling::CloseReason::kLeft); }

  Status BeforeCommit(const TxnId& txn) override;
  void AfterCommit(const Status& outcome) override;

 private:
  void Begin(const catalog::RoleDescriptor& role, bool by_certificate);
  void NoteAdmission();
  sql::SqlStatus Readmit(const catalog::CatalogSnapshot& catalog,
                         const catalog::RoleDescriptor& role, const TokenContents& token);
  void OnEvent(ProxiedStream::Event event);
  pooling::Progress CurrentProgress(bool committing);
  Bytes AnswerOfCommit();

  Session& session_;
  ProxiedStream& stream_;
  SessionState state_;
  uint64_t cancel_key_ = 0;
  bool replication_ = false;

  Bytes notes_;  // not yet in the output
  pooling::Progress reported_;
  const FinalCommit* final_ = nullptr;
  bool more_statements_ = false;
  bool has_receipt_ = false;
  uint64_t intents_ = 0;
  uint64_t committed_upto_ = 0;
  bool committed_ = false;
};

}  // namespace borealis::session
