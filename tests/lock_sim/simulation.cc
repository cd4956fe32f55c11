#include "tests/lock_sim/simulation.h"

#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <utility>

#include "common/base/check.h"
#include "tests/lock_sim/transaction.h"

namespace borealis::lock_sim {
namespace {

constexpr int kStepMs = 5;
constexpr int kTickMs = 25;
constexpr int kFaultsEndMs = 6000;
constexpr int kLoadEndsMs = 7000;
constexpr int kRunEndsMs = 30'000;

// One direction of a connection: in order, with drawn delays.
class Pipe {
 public:
  void Send(const wire::LockFrame& frame, int arrival) {
    frames_.emplace_back(arrival, wire::EncodeLockFrame(frame));
  }
  std::optional<wire::LockFrame> Receive(int now) {
    if (frames_.empty() || frames_.front().first > now) return std::nullopt;
    Result<wire::LockFrame> frame = wire::DecodeLockFrame(frames_.front().second);
    BOREALIS_CHECK(frame.ok());
    frames_.pop_front();
    return *std::move(frame);
  }

 private:
  std::deque<std::pair<int, Bytes>> frames_;
};

bool NeedsLevel3(const wire::LockMessage& message) {
  if (message.type != wire::LockMessageType::kAcquire) {
    return message.type >= wire::LockMessageType::kDelegateSpan;
  }
  return std::ranges::any_of(message.items, [&](const wire::LockItem& item) {
    return wire::LockedTable(item.key) != wire::LockedTable(message.items[0].key);
  });
}

struct Writer {
  Incarnation incarnation;
  std::unique_ptr<locks::Client> client;
  std::array<std::unique_ptr<Transaction>, 3> sessions;
  Pipe up;
  Pipe down;
  int paused_until = 0;
  int cut_until = 0;
};

class World {
 public:
  explicit World(uint64_t seed) : random_(seed), latency_ms_(1 + Draw(20)) {
    database_.keeps_locks = seed % 2 == 0;
    database_.home_rows = seed % 4 >= 2;
    database_.on_committed = [this](const TxnId& txn) {
      if (arbiter_ != nullptr) arbiter_->OnCommitted(txn);
    };
    for (Writer& writer : writers_) Start(&writer);
  }

  Outcome Run() {
    for (; database_.report.empty() && (now_ < kLoadEndsMs || Busy()); now_ += kStepMs) {
      if (now_ > kRunEndsMs) database_.Report("progress");
      if (now_ < kFaultsEndMs && now_ >= calm_until_ && Draw(150) == 0) Fault();
      if (Draw(100) == 0) database_.level_in_force = wire::kLevel3;
      StepLeader();
      for (Writer& writer : writers_) StepWriter(&writer);
    }
    outcome_.report = database_.report;
    outcome_.expulsions += arbiter_ != nullptr ? arbiter_->expulsions() : 0;
    return outcome_;
  }

 private:
  int Draw(int bound) { return static_cast<int>(random_.Uniform(static_cast<uint64_t>(bound))); }

  bool Busy() const {
    for (const Writer& writer : writers_) {
      for (const auto& session : writer.sessions) {
        if (session != nullptr) return true;
      }
    }
    return false;
  }

  // A writer that starts fences its earlier process.
  void Start(Writer* writer) {
    writer->sessions = {};
    database_.live.erase(writer->incarnation);
    writer->incarnation = last_incarnation_ = last_incarnation_.Next();
    database_.live.insert(writer->incarnation);
    writer->client = std::make_unique<locks::Client>(writer->incarnation, [] {});
    Cut(writer, 0);
  }

  void Cut(Writer* writer, int milliseconds) {
    writer->up = {};
    writer->down = {};
    writer->client->Disconnect();
    writer->cut_until = std::max(writer->cut_until, now_ + milliseconds);
  }

  // Mild faults come one at a time, and are shorter than what the leader waits for.
  void Fault() {
    const int length = Draw(database_.keeps_locks ? 400 : 2500);
    if (database_.keeps_locks) calm_until_ = now_ + length + 600;
    Writer& writer = writers_[static_cast<size_t>(Draw(3))];
    const int kind = Draw(4);
    if (kind == 0) {
      ++outcome_.failovers;
      outcome_.expulsions += arbiter_ != nullptr ? arbiter_->expulsions() : 0;
      arbiter_.reset();
      leader_at_ = now_ + Draw(100);
      for (Writer& each : writers_) Cut(&each, &each == &writer ? length : Draw(100));
    } else if (kind == 1) {
      Cut(&writer, length);
    } else if (kind == 2) {
      writer.paused_until = now_ + length;
    } else {
      Start(&writer);
    }
  }

  void Send(Pipe* pipe, const wire::LockFrame& frame) {
    for (const wire::LockMessage& message : frame.messages) {
      ++outcome_.messages[message.type];
      if (database_.level() < wire::kLevel3 && NeedsLevel3(message)) database_.Report("level");
    }
    pipe->Send(frame, now_ + Draw(latency_ms_));
  }

  void StepLeader() {
    if (now_ < leader_at_) return;
    if (arbiter_ == nullptr) arbiter_ = std::make_unique<locks::Arbiter>(&database_, 1 + Draw(4));
    for (Writer& writer : writers_) {
      while (const auto frame = writer.up.Receive(now_)) arbiter_->OnFrame(*frame);
    }
    if (now_ % kTickMs == 0) arbiter_->Tick(locks::Milliseconds(kTickMs));
    for (const wire::LockFrame& frame : arbiter_->TakeFrames()) {
      for (Writer& writer : writers_) {
        if (writer.incarnation != frame.incarnation) continue;
        Send(&writer.down, frame);
      }
    }
  }

  void StepWriter(Writer* writer) {
    if (now_ < writer->paused_until) return;
    locks::Client& client = *writer->client;
    if (!client.connected() && now_ >= writer->cut_until) client.Connect();
    while (const auto frame = writer->down.Receive(now_)) client.OnFrame(*frame);
    if (now_ % kTickMs == 0) client.Tick(locks::Milliseconds(kTickMs));
    uint64_t number = 0;
    for (auto& session : writer->sessions) {
      ++number;
      if (session == nullptr && now_ < kLoadEndsMs && Draw(8) == 0) {
        session = std::make_unique<Transaction>(&database_, &client, &random_, number);
      }
      if (session == nullptr) continue;
      if (now_ < kFaultsEndMs && Draw(400) == 0) session->Interrupt();
      if (session->Step()) continue;
      outcome_.commits += session->committed() ? 1 : 0;
      outcome_.deadlocks += session->waited_in_deadlock() ? 1 : 0;
      session.reset();
    }
    if (const auto frame = client.TakeFrame()) Send(&writer->up, *frame);
  }

  env::SeededRandom random_;
  const int latency_ms_;
  Database database_;
  std::unique_ptr<locks::Arbiter> arbiter_;
  std::array<Writer, 3> writers_;
  Incarnation last_incarnation_;
  int now_ = 0;
  int leader_at_ = 0;
  int calm_until_ = 0;
  Outcome outcome_;
};

}  // namespace

Outcome Simulate(uint64_t seed) {
  return World(seed).Run();
}

}  // namespace borealis::lock_sim
