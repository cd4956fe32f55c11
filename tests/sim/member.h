// A simulated member: the production replica and service on a loop, disks and a network of the
// simulator. It can be killed at any moment, in the middle of a call too, and started again on what
// its disks kept.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/env/thread.h"
#include "common/obs/metrics.h"
#include "common/rpc/channel.h"
#include "common/testing/sim_file.h"
#include "storage-node/mvcc/memory_store.h"
#include "storage-node/service/service.h"
#include "tests/sim/world.h"

namespace borealis::sim {

enum class Death : uint8_t {
  kKilled,     // the process alone: what it wrote is in the page cache
  kPowerLost,  // the machine: of what was not synced a random part survives
};

class Member {
 public:
  Member(World& world, MemberId id);
  ~Member();

  MemberId id() const { return id_; }
  const std::string& host() const { return host_; }
  bool running() const { return process_ != nullptr; }
  // Its data was found damaged, as the faults explain: it stays down.
  bool lost() const { return lost_; }

  // With the newest program.
  void Start();
  // Of the program that it was last started with.
  uint32_t level_max() const { return level_max_; }
  // The flag of its next start.
  bool log_only() const { return log_only_; }
  void set_log_only(bool log_only) { log_only_ = log_only; }
  void Die(Death how);
  // It left the group: it stays down.
  void Retire();
  bool retired() const { return retired_; }
  // As at SIGTERM, but for handing over leadership.
  void StopCleanly();
  // The process stops running for so long (SIGSTOP, or a disk that does not answer).
  void Stall(env::Duration duration);

  // Disk faults; all end with Restore().
  void SetSlowDisk(env::Duration sync) { sync_max_ = sync; }
  // The nth call of the operation from now on fails so, or kills the process.
  void FailFileCall(testing::FileOp op, uint64_t nth, Status status);
  void DieAtFileCall(uint64_t nth) { die_at_call_ = nth; }
  void FailStore(Status status);
  void FillDisk();
  // Flips a bit in a file of its log; false when there is none. Only while it is down.
  bool FlipBit();
  // One of the next writes lands elsewhere; syncs do nothing. It is told of neither.
  void MisdirectWrite();
  void IgnoreSyncs();
  // Nothing is left on its disk. Only while it is down. Its peers will have nothing of it any more.
  void Wipe();
  void Restore();
  void JumpWallClock(env::Duration by) { clock_.wall_offset += by; }
  // A fault of its disk is on, or was in this life until a moment ago: it may stop, and say so.
  bool disk_faulty() const;
  // Its disk has lied or was emptied, in any life.
  bool lost_data() const { return damaged_ || wiped_; }

  // Requires running().
  replica::Replica& replica() { return *process_->replica; }

 private:
  class Clock : public env::Clock {
   public:
    explicit Clock(Member& member) : member_(member) {}
    env::MonotonicTime Monotonic() const override;
    env::WallTime Wall() const override;
    env::Duration wall_offset{0};

   private:
    Member& member_;
  };
  struct Process {
    std::unique_ptr<testing::SimLoop> loop;
    std::unique_ptr<env::Network> network;
    std::unique_ptr<env::SeededRandom> random;
    std::unique_ptr<obs::Registry> metrics;
    std::unique_ptr<replica::Replica> replica;
    std::unique_ptr<env::WorkerPool> readers;
    std::unique_ptr<service::Service> service;
    std::unique_ptr<rpc::ChannelServer> server;
    // When the thread for background work, and that for files of snapshots, is done with its queue.
    env::MonotonicTime background_free;
    env::MonotonicTime io_free;
  };

  Status Open(Process* process);
  void Guard(env::Task& task);
  // Ends the process if it died while the call ran.
  void Protect(const std::function<void()>& call);
  void End(const std::string& why);
  replica::Environment MakeEnvironment(Process* process);
  void RunLater(env::Duration delay, env::Task task);
  // As a thread with a queue does, which is busy until `free`; the task takes `most` at most.
  void RunInOrder(env::MonotonicTime* free, env::Duration most, env::Task task);
  Status OnFileCall(testing::FileOp op);
  void OnFatal(uint64_t life, const Status& why);
  void CheckRecovered();
  static std::string LastSegment(const std::vector<std::string>& names);
  void OnDecided(const raft::Entry& entry, const apply::Decided& decided);
  env::Duration DrawSync();

  World& world_;
  const MemberId id_;
  const std::string host_;
  obs::Logger logger_;
  Clock clock_;
  testing::SimFileSystem files_;
  mvcc::MemoryDisk store_disk_;

  std::unique_ptr<Process> process_;
  uint64_t life_ = 0;        // raised by each start and each death
  bool dying_ = false;       // its objects are being destroyed: nothing they do counts
  bool background_ = false;  // in a task that stands for another thread of the process
  env::MonotonicTime stalled_until_;
  env::Duration sync_max_ = kSyncMax;
  uint64_t die_at_call_ = 0;  // counts down; 0: not
  bool leads_ = false;        // as of the last task
  bool disk_faulty_ = false;
  bool restored_ = true;              // the faults of its disk are over
  env::MonotonicTime excused_until_;  // for what they have begun
  Status store_error_;                // the last that was injected
  uint64_t store_error_life_ = 0;     // the last process that can have met it
  bool damaged_ = false;              // its disk holds something else than it was given
  bool forgetful_ = false;            // so that the end of its log may be gone without a trace
  bool wiped_ = false;
  bool log_only_ = id_.value() <= world_.plan.log_only;
  bool lost_ = false;
  bool retired_ = false;
  uint32_t level_max_ = 1;
  LogIndex decided_;  // the last that was decided here, in any life

  static constexpr env::Duration kSyncMax{400};
  static constexpr env::Duration kAftermath = std::chrono::seconds(1);
};

}  // namespace borealis::sim
