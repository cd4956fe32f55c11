#include "storage-node/service/lock_service.h"

#include <algorithm>
#include <utility>

namespace borealis::service {
namespace {

constexpr locks::Milliseconds kLockTick{25};

bool ReportsChange(const wire::LockMessage& message) {
  return message.type == wire::LockMessageType::kAnswer &&
         message.outcome == wire::LockOutcome::kGranted && !message.items.empty();
}

}  // namespace

LockService::LockService(env::Loop& loop, replica::Replica& replica, obs::Registry& metrics,
                         Send send)
    : loop_(loop),
      replica_(replica),
      send_(std::move(send)),
      waiters_(metrics.AddGauge("borealis_storage_lock_waiters",
                                "Transactions that wait for a row or table lock at this leader.")),
      deadlocks_(metrics.AddCounter("borealis_storage_deadlocks_total",
                                    "Lock waits that this leader ended because of a deadlock.")),
      expulsions_(metrics.AddCounter("borealis_storage_lock_expulsions_total",
                                     "Times that a silent writer lost its row and table locks.")) {}

LockService::~LockService() {
  if (timer_ != env::TimerId::kNone) loop_.Cancel(timer_);
}

bool LockService::FollowLeadership() {
  const bool leads = replica_.leading_machine() != nullptr;
  if (arbiter_ != nullptr && (!leads || term_ != replica_.term())) {
    arbiter_.reset();
    waiters_.Set(0);
    for (const auto& [writer, route] : std::exchange(routes_, {})) {
      Refuse(route.connection, writer, route.epoch);
    }
  }
  if (leads && arbiter_ == nullptr) {
    arbiter_ = std::make_unique<locks::Arbiter>(static_cast<locks::LogView*>(this));
    term_ = replica_.term();
  }
  if (leads && timer_ == env::TimerId::kNone) {
    timer_ = loop_.RunAfter(kLockTick, [this] { Tick(); });
  }
  return leads;
}

void LockService::Refuse(uint64_t connection, Incarnation writer, uint64_t epoch) {
  const wire::LockMessage refusal{.type = wire::LockMessageType::kRefuse};
  send_(connection, wire::EncodeLockFrame({writer, epoch, {}, replica_.leader(), {refusal}}));
}

Status LockService::OnFrame(uint64_t connection, ByteView payload) {
  ASSIGN_OR_RETURN(const wire::LockFrame frame, wire::DecodeLockFrame(payload));
  if (!FollowLeadership()) {
    Refuse(connection, frame.incarnation, frame.epoch);
    return Status::Ok();
  }
  Route& route = routes_[frame.incarnation];
  if (frame.epoch >= route.epoch) route = {connection, frame.epoch};
  arbiter_->OnFrame(frame);
  Flush();
  return Status::Ok();
}

void LockService::OnEntry(const apply::CertifiedEntry& entry) {
  if (arbiter_ == nullptr || replica_.leading_machine() == nullptr || term_ != replica_.term()) {
    return;
  }
  for (const apply::AcceptedRequest& accepted : entry.accepted) {
    arbiter_->OnCommitted(accepted.request.txn_id());
  }
  Flush();
}

void LockService::Tick() {
  timer_ = env::TimerId::kNone;
  if (!FollowLeadership()) return;
  const uint64_t deadlocks = arbiter_->deadlocks();
  const uint64_t expulsions = arbiter_->expulsions();
  arbiter_->Tick(kLockTick);
  deadlocks_.Add(arbiter_->deadlocks() - deadlocks);
  expulsions_.Add(arbiter_->expulsions() - expulsions);
  waiters_.Set(static_cast<double>(arbiter_->waiters()));
  Flush();
  const std::vector<Incarnation> live = LiveWriters();
  std::erase_if(routes_,
                [&](const auto& route) { return !std::ranges::binary_search(live, route.first); });
}

void LockService::Flush() {
  for (wire::LockFrame& frame : arbiter_->TakeFrames()) {
    frame.leader = replica_.leader();
    // A statement whose row has changed runs again as soon as its writer's stream has that commit.
    if (std::ranges::any_of(frame.messages, ReportsChange)) replica_.SendNotices();
    const auto route = routes_.find(frame.incarnation);
    if (route != routes_.end()) send_(route->second.connection, wire::EncodeLockFrame(frame));
  }
}

std::vector<Incarnation> LockService::LiveWriters() const {
  return replica_.leading_machine()->verdict_table().Live();
}

bool LockService::HasCommitted(const TxnId& txn) const {
  const std::optional<wire::Verdict> verdict = replica_.leading_machine()->KnownVerdict(txn);
  return verdict && verdict->kind == wire::VerdictKind::kAccepted;
}

std::optional<locks::LogView::Change> LockService::ChangedBy(const wire::LockItem& item,
                                                             Version base) {
  if (base >= version()) return std::nullopt;
  certifier::Access access;
  access.kind = static_cast<certifier::Kind>(item.kind);
  access.base_version = base;
  access.key = item.key;
  const certifier::Decision decision = replica_.leading_machine()->Probe(access);
  if (decision.outcome != certifier::Outcome::kConflict) return std::nullopt;
  return Change{decision.winner.incarnation, decision.winner_version};
}

std::vector<locks::Session> LockService::AdvisoryBlockers(const locks::Session& session) const {
  std::vector<locks::Session> blockers;
  for (const auto& blocker :
       replica_.leading_machine()->locks().BlockersOf({session.incarnation, session.number})) {
    blockers.push_back({blocker.incarnation, blocker.number});
  }
  return blockers;
}

std::vector<wire::LockMessage> LockService::AdvisoryLocks() const {
  std::vector<wire::LockMessage> entries;
  for (const auto& lock : replica_.leading_machine()->locks().List()) {
    const bool shared = lock.mode == certifier::LockMode::kShared;
    wire::LockMessage& entry = entries.emplace_back();
    entry.type = wire::LockMessageType::kAdvisoryEntry;
    entry.session = lock.session.number;
    entry.incarnation = lock.session.incarnation;
    entry.items = {
        {Bytes(lock.object), shared ? wire::LockKind::kTableShare : wire::LockKind::kExclusive}};
    if (lock.held) continue;
    entry.outcome = wire::LockOutcome::kBusy;
    for (const locks::Session& blocker : AdvisoryBlockers({entry.incarnation, entry.session})) {
      entry.sessions.push_back(blocker.number);
    }
  }
  return entries;
}

}  // namespace borealis::service
