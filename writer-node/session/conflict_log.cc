#include "writer-node/session/conflict_log.h"

#include <algorithm>
#include <utility>

#include "common/locks/certified.h"
#include "common/locks/client.h"
#include "writer-node/session/lock_views.h"
#include "writer-node/session/peer_codec.h"
#include "writer-node/session/session.h"
#include "writer-node/storage_client/peers.h"

namespace borealis::session {
namespace {

constexpr size_t kConflictRecordsMax = 256;
constexpr size_t kRecentCommitsMax = 4096;
constexpr std::chrono::milliseconds kSampleInterval{250};
// Below the default deadlock_timeout, so that a deadlock's statements are seen while they wait.
constexpr std::chrono::milliseconds kLongWait{500};

bool IsSameCommit(const ConflictParty& wanted, const ConflictParty& commit) {
  return wanted.incarnation == commit.incarnation &&
         (wanted.sequence != 0 ? wanted.sequence == commit.sequence
                               : wanted.version == commit.version);
}

}  // namespace

ConflictLog::ConflictLog(SessionManager* sessions)
    : sessions_(sessions), fibers_(*sessions->services().loop) {
  const Services& services = sessions_->services();
  if (services.peers == nullptr) return;
  services.txns->set_observer(this);
  services.peers->Handle(storage_client::PeerTopic::kConflicts,
                         [this](ByteView) { return PackRecords(records_); });
  services.peers->Handle(storage_client::PeerTopic::kLocks,
                         [this](ByteView question) { return AnswerLookUp(question); });
  Tick();
}

ConflictLog::~ConflictLog() {
  const Services& services = sessions_->services();
  if (services.peers == nullptr) return;
  services.loop->Cancel(timer_);
  services.txns->set_observer(nullptr);
  services.peers->Handle(storage_client::PeerTopic::kConflicts, nullptr);
  services.peers->Handle(storage_client::PeerTopic::kLocks, nullptr);
}

void ConflictLog::Stop() {
  sessions_->services().loop->Cancel(std::exchange(timer_, env::TimerId::kNone));
  fibers_.CancelAll();
  fibers_.Wait();
}

void ConflictLog::OnCommit(uint64_t session, const txn::CommitResult& result) {
  const Session* const found = sessions_->Find(static_cast<int32_t>(session));
  if (found == nullptr) return;
  if (commits_.size() == kRecentCommitsMax) commits_.pop_front();
  commits_.push_back({result.txn.incarnation.value(), result.txn.sequence, result.version.value(),
                      found->pid(), found->login_role(), "", found->last_change()});
}

ConflictRecord* ConflictLog::Add(int32_t pid, std::string kind, ByteView key) {
  Session* const session = sessions_->Find(pid);
  if (session == nullptr) return nullptr;
  if (records_.size() == kConflictRecordsMax) records_.pop_front();
  const catalog::ActivityRow activity = session->Activity();
  ConflictRecord& record = records_.emplace_back();
  record.time = std::chrono::duration_cast<std::chrono::microseconds>(
                    sessions_->services().loop->clock().Wall().time_since_epoch())
                    .count();
  record.kind = std::move(kind);
  record.database = activity.database_oid;
  record.own = {.pid = pid,
                .role = activity.role,
                .writer = sessions_->options().writer_name,
                .query = activity.query};
  if (key.empty() || key[0] != static_cast<char>(wire::Keyspace::kUser)) return &record;
  record.table = wire::LockedTable(key).value();
  if (const auto prefix = wire::ParseKeyPrefix(key); prefix && !locks::IsLockMarker(key)) {
    record.index = prefix->index.value();
    record.key = key;
  }
  return &record;
}

void ConflictLog::OnConflict(uint64_t session, txn::FailureKind kind,
                             const txn::ConflictInfo& conflict) {
  const auto pid = static_cast<int32_t>(session);
  const char* const name = kind == txn::FailureKind::kSerialization ? "serialization failure"
                           : kind == txn::FailureKind::kDeadlock    ? "deadlock"
                                                                    : "lock not available";
  ConflictRecord* const record = Add(pid, name, conflict.key);
  if (record == nullptr) return;
  if (kind == txn::FailureKind::kSerialization) {
    record->own.query = sessions_->Find(pid)->last_change();  // rather than COMMIT
    record->other = {conflict.winner.incarnation.value(), conflict.winner.sequence,
                     conflict.winner_version.value()};
    return;
  }
  if (conflict.cycle.size() > 1) record->other.pid = static_cast<int32_t>(conflict.cycle[1]);
  const auto wait = std::find_if(records_.rbegin(), records_.rend(), [&](const auto& other) {
    return other.owner != 0 && other.own.pid == pid && other.key == record->key &&
           other.table == record->table &&
           record->time - other.time < 1000 * (other.waited_ms + 2 * kLongWait.count());
  });
  if (wait == records_.rend()) return;
  record->other = wait->other;
  record->waited_ms = wait->waited_ms;
}

void ConflictLog::Tick() {
  const Services& services = sessions_->services();
  timer_ = services.loop->RunAfter(kSampleInterval, [this] { Tick(); });
  if (!fibers_.empty() || sessions_->sessions() == 0) return;
  const locks::Client* const client = services.txns->storage()->lock_client();
  const bool waits = client != nullptr && client->longest_wait() >= kLongWait;
  if (!waits && (records_.empty() || records_.back().looked_up)) return;
  fibers_.Spawn("conflicts", [this, waits] {
    if (waits) SampleWaits();
    std::ignore = LookUpOthers(&records_);  // the other side then stays unknown
  });
}

ConflictRecord* ConflictLog::FindWait(int32_t pid, uint64_t owner) {
  const auto found = std::find_if(records_.rbegin(), records_.rend(),
                                  [&](const ConflictRecord& r) { return r.own.pid == pid; });
  return found != records_.rend() && found->owner == owner ? &*found : nullptr;
}

void ConflictLog::SampleWaits() {
  storage_client::Storage* const storage = sessions_->services().txns->storage();
  const auto entries = ListLocks(storage, kLongWait * 4, [] { return sql::SqlStatus(); });
  if (!entries.ok()) return;
  for (const wire::LockMessage& entry : *entries) {
    if (entry.type != wire::LockMessageType::kEntry || entry.sessions.empty() ||
        entry.incarnation != storage->incarnation() ||
        entry.milliseconds < kLongWait.count() - kSampleInterval.count()) {
      continue;
    }
    const auto pid = static_cast<int32_t>(entry.session);
    ConflictRecord* record = FindWait(pid, entry.owner);
    if (record == nullptr || record->waited_ms > entry.milliseconds) {
      record = Add(pid, "wait", entry.items[0].key);
      if (record == nullptr) continue;
      record->owner = entry.owner;
      record->other.pid = static_cast<int32_t>(entry.sessions[0]);
    }
    record->waited_ms = entry.milliseconds;
  }
}

Bytes ConflictLog::AnswerLookUp(ByteView question) const {
  Bytes answer;
  const auto wanted = UnpackRecords<ConflictParty>({Bytes(question)});
  if (!wanted.ok()) return answer;
  const uint64_t incarnation = sessions_->services().txns->storage()->incarnation().value();
  for (const ConflictParty& party : *wanted) {
    if (Session* session = party.incarnation == 0 ? sessions_->Find(party.pid) : nullptr) {
      PackRecord(&answer, ConflictParty{.pid = party.pid,
                                        .role = session->login_role(),
                                        .writer = sessions_->options().writer_name,
                                        .query = session->Activity().query});
    }
    if (party.incarnation != incarnation) continue;
    const auto commit = std::find_if(commits_.rbegin(), commits_.rend(),
                                     [&](const auto& own) { return IsSameCommit(party, own); });
    ConflictParty found = commit != commits_.rend() ? *commit : party;
    found.writer = sessions_->options().writer_name;
    PackRecord(&answer, found);
  }
  return answer;
}

// The records may change while this waits, so they are matched again afterwards.
template <typename Records>
Status ConflictLog::LookUpOthers(Records* records) {
  Bytes question;
  for (ConflictRecord& record : *records) {
    if (std::exchange(record.looked_up, true) || !record.other.writer.empty()) continue;
    if (record.other.incarnation != 0 || record.other.pid != 0) PackRecord(&question, record.other);
  }
  std::vector<ConflictParty> parties;
  if (!question.empty()) {
    ASSIGN_OR_RETURN(const auto answers,
                     sessions_->services().peers->Ask(storage_client::PeerTopic::kLocks, question));
    ASSIGN_OR_RETURN(parties, UnpackRecords<ConflictParty>(answers));
  }
  for (ConflictRecord& record : *records) {
    if (!record.other.writer.empty()) continue;
    const auto found = std::ranges::find_if(parties, [&](const ConflictParty& party) {
      if (record.other.incarnation != 0) return IsSameCommit(record.other, party);
      return party.incarnation == 0 && party.pid == record.other.pid;
    });
    if (found != parties.end()) record.other = *found;
  }
  return Status::Ok();
}

Result<std::vector<ConflictRecord>> ConflictLog::Collect() {
  storage_client::Peers* const peers = sessions_->services().peers;
  if (peers == nullptr) return std::vector<ConflictRecord>();
  ASSIGN_OR_RETURN(const auto answers, peers->Ask(storage_client::PeerTopic::kConflicts, ""));
  ASSIGN_OR_RETURN(std::vector<ConflictRecord> records, UnpackRecords<ConflictRecord>(answers));
  RETURN_IF_ERROR(LookUpOthers(&records));
  std::ranges::stable_sort(records, {}, &ConflictRecord::time);
  return records;
}

}  // namespace borealis::session
