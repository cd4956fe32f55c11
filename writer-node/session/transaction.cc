#include "writer-node/session/transaction.h"

#include "common/env/loop_lock.h"
#include "writer-node/executor/executor.h"

namespace borealis::session {

using sql::SqlResult;
using sql::SqlStatus;

SqlResult<txn::Isolation> IsolationFromText(const std::string& text) {
  if (text == "serializable") return txn::Isolation::kSerializable;
  if (text == "repeatable read") return txn::Isolation::kRepeatableRead;
  // As in PostgreSQL, read uncommitted behaves as read committed.
  if (text == "read committed" || text == "read uncommitted") return txn::Isolation::kReadCommitted;
  return SqlStatus("22023", "unknown isolation level \"" + text + "\"");
}

std::string_view IsolationText(parser::Isolation isolation) {
  switch (isolation) {
    case parser::Isolation::kReadUncommitted:
      return "read uncommitted";
    case parser::Isolation::kReadCommitted:
      return "read committed";
    case parser::Isolation::kRepeatableRead:
      return "repeatable read";
    case parser::Isolation::kSerializable:
      return "serializable";
  }
  return "";
}

TransactionBlock::TransactionBlock(txn::TxnManager* txns, Settings* settings, AdvisoryLocks* locks,
                                   const env::Clock* clock, Warn warn)
    : txns_(txns), settings_(settings), locks_(locks), clock_(clock), warn_(std::move(warn)) {}

pgwire::TransactionStatus TransactionBlock::status() const {
  if (state_ == State::kBlock || loss_ == Loss::kUnreported)
    return pgwire::TransactionStatus::kInBlock;
  if (state_ == State::kFailed) return pgwire::TransactionStatus::kFailed;
  return pgwire::TransactionStatus::kIdle;
}

env::WallTime TransactionBlock::started() const {
  return state_ == State::kIdle ? clock_->Wall() : started_;
}

SqlResult<txn::TxnOptions> TransactionBlock::DefaultOptions() const {
  txn::TxnOptions options;
  SQL_ASSIGN_OR_RETURN(options.isolation,
                       IsolationFromText(settings_->Text(SettingId::kDefaultTransactionIsolation)));
  options.consistency = settings_->Text(SettingId::kReadConsistency) == "local"
                            ? txn::ReadConsistency::kLocal
                            : txn::ReadConsistency::kStrong;
  options.read_only = settings_->Bool(SettingId::kDefaultTransactionReadOnly) ||
                      settings_->Bool(SettingId::kInHotStandby);
  options.quorum_wait = std::chrono::milliseconds(settings_->Int(SettingId::kQuorumWait));
  options.lock_timeout = std::chrono::milliseconds(settings_->Int(SettingId::kLockTimeout));
  options.bytes_max = static_cast<size_t>(settings_->Int(SettingId::kBytesMax)) * 1024;
  options.session = locks_->session();
  options.waits = settings_->Text(SettingId::kLocks) == "wait";
  options.min_version = last_commit_;
  options.gate = gate_;
  return options;
}

SqlResult<txn::Txn*> TransactionBlock::TxnToLockIn(bool may_begin) {
  if (state_ == State::kIdle && early_txn_ == nullptr && may_begin) {
    SQL_ASSIGN_OR_RETURN(const txn::TxnOptions options, DefaultOptions());
    early_txn_ = txns_->Begin(options);
  }
  return state_ == State::kFailed ? nullptr : lock_holder();
}

SqlStatus TransactionBlock::Start(State state) {
  SQL_ASSIGN_OR_RETURN(const txn::TxnOptions options, DefaultOptions());
  txn_ = std::move(early_txn_);
  isolation_ = options.isolation;
  read_only_ = options.read_only;
  settings_->SetInternal(SettingId::kTransactionIsolation,
                         settings_->Text(SettingId::kDefaultTransactionIsolation));
  settings_->SetInternal(SettingId::kTransactionReadOnly, read_only_ ? "on" : "off");
  settings_->SetInternal(SettingId::kTransactionDeferrable,
                         settings_->Text(SettingId::kDefaultTransactionDeferrable));
  // The server's defaults may have changed between two messages.
  if (txn_ == nullptr || txn_->options().isolation != isolation_ ||
      txn_->options().read_only != read_only_) {
    txn_ = txns_->Begin(options);
  }
  started_ = clock_->Wall();
  has_ddl_ = has_queried_ = false;
  state_ = state;
  return {};
}

void TransactionBlock::ReadPast(const std::string& as_of,
                                std::function<Result<Version>()> version) {
  as_of_ = as_of;
  txn_->ReadPast(as_of.empty() ? nullptr : std::move(version));
  if (!txn_->reads_past())
    (void)txn_->SetReadOnly(read_only_);  // it has no snapshot, so this holds
  settings_->SetInternal(SettingId::kTransactionReadOnly, read_only() ? "on" : "off");
}

SqlStatus TransactionBlock::StartImplicit() {
  return state_ == State::kIdle ? Start(State::kImplicit) : SqlStatus();
}

SqlStatus TransactionBlock::CheckUsable() const {
  if (state_ != State::kFailed) return {};
  return {"25P02",
          "current transaction is aborted, commands ignored until end of transaction block"};
}

void TransactionBlock::End(bool committed) {
  txn_.reset();  // rolls back what is still active
  early_txn_.reset();
  points_.clear();
  as_of_.clear();
  has_ddl_ = false;
  loss_ = Loss::kNone;
  state_ = State::kIdle;
  settings_->EndTransaction(committed);
  for (auto& [type, hooks] : hooks_) {
    if (hooks->needs_loop_lock()) env::HoldLoopLock();
    hooks->AfterTransaction(committed);
  }
  locks_->EndTransaction();  // last: whoever gets them sees what was committed
}

// A block with savepoints keeps its transaction, as ROLLBACK TO may take it up again. That undoes
// at least what came after the last one, so those locks go at once. Without a savepoint all do.
void TransactionBlock::Fail() {
  env::HoldLoopLock();
  if (state_ == State::kImplicit || state_ == State::kIdle) return End(false);
  state_ = State::kFailed;
  if (lost()) loss_ = Loss::kReported;
  if (points_.empty() && txn_ != nullptr) {
    txn_->Rollback();
    txn_.reset();
    locks_->EndTransaction();
  } else if (!points_.empty()) {
    if (txn_->active()) txn_->RollbackTo(points_.back().savepoint);
    locks_->RollbackTo(points_.back().locks);
  }
}

SqlStatus TransactionBlock::Begin(const parser::TransactionModes& modes) {
  if (state_ == State::kBlock) {
    warn_("25001", "there is already a transaction in progress");
    return SetModes(modes);
  }
  // Several statements of one simple query: what ran before BEGIN becomes part of the block.
  if (state_ == State::kImplicit) {
    state_ = State::kBlock;
  } else {
    SQL_RETURN_IF_ERROR(Start(State::kBlock));
  }
  SqlStatus status = SetModes(modes);
  if (!status.ok()) End(false);
  return status;
}

parser::TransactionModes TransactionBlock::Modes() const {
  using enum parser::Isolation;
  parser::TransactionModes modes{std::nullopt, read_only_,
                                 settings_->Bool(SettingId::kTransactionDeferrable)};
  for (const auto isolation : {kReadUncommitted, kReadCommitted, kRepeatableRead, kSerializable}) {
    if (IsolationText(isolation) == settings_->Text(SettingId::kTransactionIsolation))
      modes.isolation = isolation;
  }
  return modes;
}

// Bit 0 is always set; then come read-only, deferrable, and two bits of isolation.
uint8_t TransactionBlock::PackModes() const {
  if (state_ != State::kBlock && state_ != State::kFailed) return 0;
  const parser::TransactionModes modes = Modes();
  return static_cast<uint8_t>(1 | (*modes.read_only ? 2 : 0) | (*modes.deferrable ? 4 : 0) |
                              static_cast<int>(*modes.isolation) << 3);
}

// The modes matter to ROLLBACK AND CHAIN.
SqlStatus TransactionBlock::BeginLost(uint8_t modes, bool reported) {
  SQL_RETURN_IF_ERROR(
      Begin({static_cast<parser::Isolation>(modes >> 3 & 3), (modes & 2) != 0, (modes & 4) != 0}));
  Fail();
  loss_ = reported ? Loss::kReported : Loss::kUnreported;
  return {};
}

SqlStatus TransactionLost() {
  return SqlStatus("40001", "the transaction was rolled back because its writer is gone")
      .WithHint("The connection has moved to another writer. Run the transaction again.");
}

void TransactionBlock::SetReadOnly(bool read_only) {
  read_only_ = read_only;
  settings_->SetInternal(SettingId::kTransactionReadOnly, read_only ? "on" : "off");
}

SqlStatus TransactionBlock::SetModes(const parser::TransactionModes& modes) {
  const auto too_late = [this](const std::string& command) -> SqlStatus {
    if (has_queried_) return {"25001", command + " must be called before any query"};
    if (!points_.empty()) return {"25001", command + " must not be called in a subtransaction"};
    return {};
  };
  if (modes.isolation && *modes.isolation != Modes().isolation) {
    const std::string text(IsolationText(*modes.isolation));
    SQL_ASSIGN_OR_RETURN(const txn::Isolation isolation, IsolationFromText(text));
    SQL_RETURN_IF_ERROR(too_late("SET TRANSACTION ISOLATION LEVEL"));
    if (!txn_->SetIsolation(isolation).ok()) {
      return {"25001", "SET TRANSACTION ISOLATION LEVEL must be called before any query"};
    }
    isolation_ = isolation;
    settings_->SetInternal(SettingId::kTransactionIsolation, text);
  }
  if (modes.read_only && *modes.read_only != read_only_) {
    if (settings_->Bool(SettingId::kInHotStandby)) {
      return SqlStatus("0A000", "cannot set transaction read-write mode during recovery")
          .WithHint("This is a read-only endpoint. Connect to the cluster endpoint to write.");
    }
    if (read_only_ && !points_.empty()) {
      return {"25001", "cannot set transaction read-write mode inside a read-only transaction"};
    }
    // The mode of a subtransaction ends with it, and deferred checks may still have to lock rows:
    // once either can happen, only the session enforces READ ONLY.
    const bool unused = points_.empty() && !has_queried_;
    if ((read_only_ && !unused) || (unused && !txn_->SetReadOnly(*modes.read_only).ok())) {
      return {"25001", "transaction read-write mode must be set before any query"};
    }
    SetReadOnly(*modes.read_only);
  }
  if (modes.deferrable) {
    SQL_RETURN_IF_ERROR(too_late("SET TRANSACTION [NOT] DEFERRABLE"));
    settings_->SetInternal(SettingId::kTransactionDeferrable, *modes.deferrable ? "on" : "off");
  }
  return {};
}

SqlStatus TransactionBlock::FinishCommit(const catalog::CatalogSnapshot* names) {
  for (auto& [type, hooks] : hooks_) {
    if (hooks->needs_loop_lock()) env::HoldLoopLock();
    if (SqlStatus status = hooks->BeforeCommit(); !status.ok()) {
      End(false);
      return status;
    }
  }
  Result<txn::CommitResult> result = txn_->Commit();
  SqlStatus status;
  if (!result.ok()) {
    const int64_t assumed = settings_->Int(SettingId::kRole);
    const int64_t role = assumed != 0 ? assumed : settings_->Int(SettingId::kSessionAuthorization);
    status = executor::FromTxn(result.status(), *txn_, names, static_cast<catalog::Oid>(role));
  }
  if (result.ok()) last_commit_ = std::max(last_commit_, result->version);
  const bool ddl = has_ddl_;
  End(status.ok());
  // Statements are prepared for the newest catalog at hand, which settles their parameters' types.
  // Whoever was told of this change finds it there; a failure only means that the stream is late.
  if (ddl && result.ok()) {
    const std::chrono::milliseconds wait(settings_->Int(SettingId::kQuorumWait));
    (void)txns_->storage()->WaitForLocal(result->version, wait).ok();
    if (result->version) txns_->AwaitWriters();
  }
  return status;
}

SqlStatus TransactionBlock::Commit(bool chain, const catalog::CatalogSnapshot* names,
                                   std::string* tag) {
  *tag = "COMMIT";
  if (chain && state_ != State::kBlock && state_ != State::kFailed) {
    return {"25P01", "COMMIT AND CHAIN can only be used in transaction blocks"};
  }
  if (loss_ == Loss::kUnreported) {
    End(false);
    return TransactionLost();
  }
  const parser::TransactionModes modes = Modes();
  switch (state_) {
    case State::kIdle:
      warn_("25P01", "there is no transaction in progress");
      return {};
    case State::kImplicit:
      warn_("25P01", "there is no transaction in progress");
      return FinishCommit(names);
    case State::kFailed:
      *tag = "ROLLBACK";
      End(false);
      break;
    case State::kBlock:
      SQL_RETURN_IF_ERROR(FinishCommit(names));
      break;
  }
  return chain ? Begin(modes) : SqlStatus();
}

SqlStatus TransactionBlock::Rollback(bool chain) {
  if (chain && state_ != State::kBlock && state_ != State::kFailed) {
    return {"25P01", "ROLLBACK AND CHAIN can only be used in transaction blocks"};
  }
  const parser::TransactionModes modes = Modes();
  if (state_ == State::kIdle || state_ == State::kImplicit) {
    warn_("25P01", "there is no transaction in progress");
  }
  End(false);
  return chain ? Begin(modes) : SqlStatus();
}

std::optional<size_t> TransactionBlock::FindPoint(const std::string& name) const {
  for (size_t i = points_.size(); i > 0; --i) {
    if (points_[i - 1].name == name) return i - 1;
  }
  return std::nullopt;
}

SqlStatus TransactionBlock::SetSavepoint(const std::string& name) {
  if (state_ != State::kBlock) {
    return {"25P01", "SAVEPOINT can only be used in transaction blocks"};
  }
  if (points_.size() >= 10000) return {"53000", "too many savepoints in one transaction"};
  points_.push_back(
      {name, txn_->SetSavepoint(), settings_->SetMark(), locks_->SetMark(), read_only_});
  for (auto& [type, hooks] : hooks_) hooks->OnSavepoint();
  return {};
}

SqlStatus TransactionBlock::BeginSubtransaction() {
  points_.push_back(
      {"", txn_->SetSavepoint(), settings_->SetMark(), locks_->SetMark(), read_only_});
  for (auto& [type, hooks] : hooks_) hooks->OnSavepoint();
  return {};
}

void TransactionBlock::EndSubtransaction(bool keep) {
  const size_t at = points_.size() - 1;
  if (!keep) UndoTo(at);
  points_.pop_back();
  for (auto& [type, hooks] : hooks_) hooks->OnRelease(at);
}

SqlStatus TransactionBlock::StartNext(bool commit, bool chain,
                                      const catalog::CatalogSnapshot* names) {
  const parser::TransactionModes modes = Modes();
  if (!commit) End(false);
  const SqlStatus ended = commit ? FinishCommit(names) : SqlStatus();
  SQL_RETURN_IF_ERROR(Start(State::kImplicit));
  SQL_RETURN_IF_ERROR(ended);
  return chain ? SetModes(modes) : SqlStatus();
}

SqlStatus TransactionBlock::Release(const std::string& name) {
  if (state_ != State::kBlock) {
    return {"25P01", "RELEASE SAVEPOINT can only be used in transaction blocks"};
  }
  std::optional<size_t> at = FindPoint(name);
  if (!at) return {"3B001", "savepoint \"" + name + "\" does not exist"};
  SetReadOnly(points_[*at].read_only);
  points_.resize(*at);
  for (auto& [type, hooks] : hooks_) hooks->OnRelease(*at);
  return {};
}

SqlStatus TransactionBlock::RollbackTo(const std::string& name) {
  if (state_ != State::kBlock && state_ != State::kFailed) {
    return {"25P01", "ROLLBACK TO SAVEPOINT can only be used in transaction blocks"};
  }
  std::optional<size_t> at = FindPoint(name);
  if (!at) return {"3B001", "savepoint \"" + name + "\" does not exist"};
  UndoTo(*at);
  state_ = State::kBlock;
  return {};
}

void TransactionBlock::UndoTo(size_t savepoint) {
  points_.resize(savepoint + 1);
  SetReadOnly(points_.back().read_only);
  if (txn_->active()) txn_->RollbackTo(points_.back().savepoint);
  settings_->RollbackTo(points_.back().settings);
  locks_->RollbackTo(points_.back().locks);
  for (auto& [type, hooks] : hooks_) hooks->OnRollbackTo(savepoint);
}

SqlStatus TransactionBlock::CommitImplicit(const catalog::CatalogSnapshot* names) {
  return state_ == State::kImplicit ? FinishCommit(names) : SqlStatus();
}

void TransactionBlock::Abandon() {
  End(false);
}

TransactionHooks* TransactionBlock::FindHooks(std::type_index type) const {
  for (const auto& [known, hooks] : hooks_) {
    if (known == type) return hooks.get();
  }
  return nullptr;
}

TransactionHooks* TransactionBlock::AddHooks(std::type_index type,
                                             std::unique_ptr<TransactionHooks> hooks) {
  for (size_t i = 0; i < points_.size(); ++i) hooks->OnSavepoint();
  return hooks_.emplace_back(type, std::move(hooks)).second.get();
}

SqlStatus TransactionBlock::DiscardTemporary() {
  for (auto& [type, hooks] : hooks_) SQL_RETURN_IF_ERROR(hooks->OnDiscardTemporary());
  return {};
}

void TransactionBlock::EndSession() {
  for (auto& [type, hooks] : hooks_) hooks->OnSessionEnd();
}

}  // namespace borealis::session
