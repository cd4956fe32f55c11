#include "writer-node/session/cluster_view.h"

#include <algorithm>

#include "writer-node/session/peer_codec.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

constexpr int32_t kPidSlots = INT32_MAX >> kPidSessionBits;
// Writers tell the leader once a second what they read at.
constexpr env::Duration kSnapshotGrace = std::chrono::seconds(5);

struct PeerNumber {
  int32_t value = 0;
  static auto Fields(auto& r) { return std::tie(r.value); }
};

template <typename T>
Bytes PackOne(const T& record) {
  Bytes out;
  PackRecord(&out, record);
  return out;
}

}  // namespace

ClusterView::ClusterView(SessionManager* sessions, storage_client::Peers* peers)
    : sessions_(sessions), peers_(peers) {
  handlers_ = {
      {Topic::kPidSlot, [this](ByteView) { return PackOne(PeerNumber{pid_slot_}); }},
      {Topic::kSessions, [this](ByteView question) { return AnswerSessions(question); }},
      {Topic::kSignal, [this](ByteView question) { return AnswerSignal(question); }},
      {Topic::kStatements, [this](ByteView) { return PackRecords(statements_->Rows()); }},
      {Topic::kResetStatements,
       [this](ByteView question) {
         if (const auto filter = UnpackQuestion<StatementFilter>(question)) {
           statements_->Reset(*filter);
         }
         return Bytes();
       }},
      {Topic::kExportedSnapshot, [this](ByteView id) { return AnswerSnapshot(id); }},
      {Topic::kSlotUsers,
       [this](ByteView) { return PackRecords(sessions_->replication().slots().LocalUsers()); }},
      {Topic::kIndexBuilds, [this](ByteView) { return PackRecords(index_builds_); }}};
  if (peers_ == nullptr) return;
  for (const auto& [topic, handler] : handlers_) peers_->Handle(topic, handler);
}

ClusterView::~ClusterView() {
  for (const auto& [timer, holder] : holders_) sessions_->services().loop->Cancel(timer);
  if (peers_ == nullptr) return;
  for (const auto& [topic, handler] : handlers_) peers_->Handle(topic, nullptr);
}

Result<std::vector<Bytes>> ClusterView::Ask(Topic topic, ByteView question, bool only_here) {
  if (peers_ != nullptr && !only_here) return peers_->Ask(topic, question);
  return std::vector<Bytes>{handlers_.at(topic)(question)};
}

template <typename T>
Result<std::vector<T>> ClusterView::Collect(Topic topic, ByteView question, bool only_here) {
  ASSIGN_OR_RETURN(const std::vector<Bytes> answers, Ask(topic, question, only_here));
  return UnpackRecords<T>(answers);
}

// Incarnations are unique, so writers that start together want different slots. The slot is taken
// only if a writer has outlived a multiple of kPidSlots starts of others.
Status ClusterView::ChoosePidSlot(Incarnation incarnation) {
  if (pid_slot_ != 0) return Status::Ok();
  ASSIGN_OR_RETURN(const auto taken, Collect<PeerNumber>(Topic::kPidSlot, {}));
  auto slot = static_cast<int32_t>((incarnation.value() - 1) % kPidSlots) + 1;
  while (std::ranges::find(taken, slot, &PeerNumber::value) != taken.end()) {
    slot = (slot + kPidSlots / 2) % kPidSlots + 1;
  }
  pid_slot_ = slot;
  return Status::Ok();
}

Result<std::vector<catalog::ActivityRow>> ClusterView::Sessions(std::optional<int32_t> pid) {
  if (!pid) return Collect<catalog::ActivityRow>(Topic::kSessions, {});
  return Collect<catalog::ActivityRow>(Topic::kSessions, PackOne(PeerNumber{*pid}), IsLocal(*pid));
}

Bytes ClusterView::AnswerSessions(ByteView question) const {
  const std::optional<PeerNumber> only = UnpackQuestion<PeerNumber>(question);
  Bytes answer;
  for (Session* session :
       sessions_->Select([&](const Session& s) { return !only || s.pid() == only->value; })) {
    PackRecord(&answer, session->Activity());
  }
  return answer;
}

Status ClusterView::Signal(const SessionSignal& signal) {
  const bool only_here = signal.kind != SessionSignal::Kind::kCancelPooled && IsLocal(signal.pid);
  return Ask(Topic::kSignal, PackOne(signal), only_here).status();
}

Bytes ClusterView::AnswerSignal(ByteView question) const {
  using Kind = SessionSignal::Kind;
  const std::optional<SessionSignal> signal = UnpackQuestion<SessionSignal>(question);
  if (signal && signal->kind == Kind::kCancelPooled) {
    const auto has_key = [&](const Session& s) {
      return s.pooled() != nullptr && s.pooled()->HasCancelKey(signal->pid, signal->secret);
    };
    for (Session* session : sessions_->Select(has_key)) session->CancelStatement();
    return {};
  }
  Session* session = signal ? sessions_->Find(signal->pid) : nullptr;
  if (session == nullptr) return {};
  if (signal->kind == Kind::kTerminate) {
    session->Terminate();
  } else if (signal->kind == Kind::kCancel || signal->secret == session->secret()) {
    session->CancelStatement();
  }
  return {};
}

Result<std::vector<catalog::StatementRow>> ClusterView::Statements() {
  ASSIGN_OR_RETURN(auto rows, Collect<catalog::StatementRow>(Topic::kStatements, {}));
  return MergeStatementRows(std::move(rows));
}

Status ClusterView::ResetStatements(const StatementFilter& filter) {
  return Ask(Topic::kResetStatements, PackOne(filter)).status();
}

Result<std::optional<ExportedSnapshot>> ClusterView::FindSnapshot(const std::string& id) {
  ASSIGN_OR_RETURN(const auto found, Collect<ExportedSnapshot>(Topic::kExportedSnapshot, id,
                                                               snapshots_.contains(id)));
  return found.empty() ? std::nullopt : std::optional(found.front());
}

std::shared_ptr<catalog::IndexBuildRow> ClusterView::ShowIndexBuild(int32_t pid,
                                                                    catalog::Oid role) {
  const auto it = index_builds_.insert(index_builds_.end(), {.pid = pid, .role = role});
  return {&*it, [this, it](catalog::IndexBuildRow*) { index_builds_.erase(it); }};
}

void ClusterView::HoldSnapshotBriefly(std::unique_ptr<txn::Txn> holder) {
  const auto it = holders_.emplace(holders_.end(), env::TimerId::kNone, std::move(holder));
  it->first =
      sessions_->services().loop->RunAfter(kSnapshotGrace, [this, it] { holders_.erase(it); });
}

Bytes ClusterView::AnswerSnapshot(ByteView id) const {
  const auto found = snapshots_.find(id);
  return found == snapshots_.end() ? Bytes() : PackOne(found->second);
}

Result<std::vector<catalog::SlotUserRow>> ClusterView::SlotUsers() {
  return Collect<catalog::SlotUserRow>(Topic::kSlotUsers, {});
}

Result<std::vector<catalog::IndexBuildRow>> ClusterView::IndexBuilds() {
  return Collect<catalog::IndexBuildRow>(Topic::kIndexBuilds, {});
}

}  // namespace borealis::session
