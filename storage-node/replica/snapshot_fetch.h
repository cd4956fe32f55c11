// Fetches a snapshot from another member into the folder of incoming files: resumable, every file
// checked, everything durable before it is reported (docs/design/snapshots.md, "The receiver").
//
// Lives on the loop; files are written by `io`. What is there from an attempt before (also of an
// earlier life of the process) is kept as far as it belongs to the same snapshot or, for whole
// files, is what the new one has.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/env/file.h"
#include "common/env/function.h"
#include "common/env/loop.h"
#include "common/obs/log.h"
#include "common/wire/messages.h"
#include "common/wire/snapshot.h"
#include "storage-node/log/log.h"

namespace borealis::replica {

class SnapshotFetch {
 public:
  struct Options {
    env::Loop* loop = nullptr;
    env::FileSystem* files = nullptr;
    std::string data_dir;
    ClusterId cluster;
    obs::Logger logger;
    uint32_t chunk_bytes = 512u << 10;
    size_t reads_in_flight = 4;
    env::Duration patience = std::chrono::seconds(5);  // without an answer: starts over
    env::Duration retry_delay = std::chrono::milliseconds(200);
    env::Duration no_room_delay = std::chrono::seconds(5);   // between looks at a disk without room
    env::Duration leftover_kept = std::chrono::minutes(10);  // of a transfer that was given up
    uint64_t reserve_bytes = 0;                              // left free on the disk, for the log
    env::Duration hold_interval = std::chrono::seconds(5);   // several within SnapshotSource's
    std::function<void(env::Task)> io;                       // one after the other, off the loop
    // False when there is no connection.
    std::function<bool(MemberId to, wire::FrameType, uint64_t request_id, Bytes payload)> send;
    // All other members. Each is told again and again that its log is needed from the snapshot's
    // end on: any of them may lead when it is installed.
    std::function<std::vector<MemberId>()> others;
    // This member's own, to see whether it still catches up after a snapshot; null: not asked.
    const log::Log* log = nullptr;
    // If this returns false only the state is fetched. If true, a snapshot without rows is refused.
    // Without it, the snapshot is taken as it is.
    std::function<bool()> wants_rows;
    // Returns the members that are known to have the rows, the best first. If there are any, only
    // they are asked in place of the wanted source.
    std::function<std::vector<MemberId>(LogIndex at_least)> row_sources;
    // All files are there, checked and durable.
    std::function<void(const wire::SnapshotManifest&)> on_ready;
    std::function<void(const Status&)> on_fatal;  // the disk failed; any thread
  };

  explicit SnapshotFetch(Options options);
  ~SnapshotFetch();

  // A snapshot as of `at_least` or later is wanted; `from`, if any, is whom to ask. May be called
  // again and again; a transfer that makes progress is not disturbed.
  void Want(MemberId from, LogIndex at_least);
  // Gives up; what was fetched stays for a while, for a next time.
  void Cancel();
  // The snapshot is installed. What follows it in the others' logs is still needed.
  void Installed();
  // To be called every now and then.
  void Poll();
  // An answer to something that was sent. Others are ignored.
  void OnFrame(MemberId from, wire::FrameType type, uint64_t request_id, ByteView payload);

  bool active() const { return phase_ != Phase::kIdle; }
  // Nothing is expected from the other side at this moment: files are checked or written.
  bool waits_for_disk() const {
    return phase_ == Phase::kPreparing || (phase_ == Phase::kFetching && asked_.empty());
  }
  // Returns the entry after the snapshot that is being fetched, or LogIndex(UINT64_MAX).
  LogIndex needed_from() const {
    return manifest_ != nullptr ? manifest_->index.Next() : LogIndex(UINT64_MAX);
  }
  uint64_t bytes_received() const { return bytes_received_; }
  // What has to be free on the disk for the snapshot that is wanted, and is not: it stands beside
  // the old store until it is installed. 0: there is room, or none is wanted.
  uint64_t room_wanted() const { return room_wanted_; }

 private:
  enum class Phase : uint8_t {
    kIdle,       // nothing is wanted
    kWaiting,    // until retry_at_
    kOpening,    // asked for the manifest
    kPreparing,  // looking at what is there
    kFetching,
    kReady,  // reported
  };
  struct Asked {
    uint32_t file = 0;
    uint64_t offset = 0;
    uint32_t length = 0;
  };
  struct Progress {
    uint64_t next = 0;  // to be asked for
    uint64_t have = 0;  // given to io to be written
    bool whole = false;
  };

  void NewAttempt();
  void HoldLogs();
  bool StillBehind();
  void StartOver(env::Duration delay, const char* why);
  void OnDamaged();
  MemberId ChooseSource();
  void OnNoRoom(const Status& why);
  bool HasRoom() const;
  // Of a transfer that was given up, or of an earlier life.
  bool HasLeftover() const { return remove_at_ != env::MonotonicTime::max(); }
  bool LogNeedsRoom() const;
  void RemoveIncoming();
  void OpenNow();
  void OnManifest(ByteView payload);
  void OnPrepared(std::vector<Progress> progress);
  Result<std::vector<Progress>> Prepare(const wire::SnapshotManifest& manifest) const;
  Result<Progress> PrepareFile(const wire::SnapshotFile& file, bool same) const;
  Status RemoveOthers(const wire::SnapshotManifest& manifest) const;
  void AskMore();
  void OnData(const Asked& asked, ByteView payload);
  void CheckFile(uint32_t number);
  Result<bool> FinishFile(const wire::SnapshotFile& file) const;
  void FinishAll();
  // Runs work off the loop, then `then` with its result on it, unless started over meanwhile. A
  // full disk is no reason to stop: this member's log may go on there (OnNoRoom).
  template <typename T>
  void Io(std::function<Result<T>()> work, std::function<void(T)> then);
  std::string PathOf(const wire::SnapshotFile& file) const;
  env::MonotonicTime Now() const { return options_.loop->clock().Monotonic(); }

  const Options options_;
  const std::string dir_;
  Phase phase_ = Phase::kIdle;
  MemberId wanted_from_;
  MemberId source_;  // of the present attempt
  LogIndex at_least_;
  std::shared_ptr<const wire::SnapshotManifest> manifest_;
  std::vector<Progress> progress_;   // by file
  std::map<uint64_t, Asked> asked_;  // by request id
  size_t writing_ = 0;               // pieces that io has not written yet
  uint64_t open_request_ = 0;
  uint64_t next_request_ = 1;
  uint64_t attempt_ = 0;  // what belongs to an earlier one is ignored
  uint64_t bytes_received_ = 0;
  int bad_files_ = 0;                // of source_, since it was chosen
  bool source_failed_ = false;       // since then
  env::MonotonicTime source_at_{};   // when it was chosen, or had a snapshot last
  std::set<MemberId> distrusted_;    // whose copies were damaged, or who did not help instead
  env::MonotonicTime no_room_at_{};  // when that was said last
  uint64_t room_needed_ = 0;         // on the disk, before anybody is asked again
  uint64_t room_wanted_ = 0;         // the same, until a snapshot has room
  env::MonotonicTime remove_at_{};   // of what is left there, while nothing is wanted
  env::MonotonicTime last_progress_{};
  env::MonotonicTime retry_at_{};
  std::map<MemberId, env::MonotonicTime> told_;  // when, of the log that is needed
  env::MonotonicTime behind_until_{};  // after an installation: taken to be behind so long
  env::MonotonicTime log_seen_at_{};   // when this member's log was looked at last
  uint64_t log_bytes_ = 0;             // written to it until then
  std::shared_ptr<SnapshotFetch*> alive_;
};

}  // namespace borealis::replica
