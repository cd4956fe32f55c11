// Copies the committed log from a follower into the archive, a segment at a time.
//
// Committed entries are equal on all members, so it may read from any of them, and two archivers
// only produce segments that overlap. Commits never wait for it. One thread.
#pragma once

#include <optional>

#include "backup/archive/archive.h"
#include "backup/jobs/source.h"
#include "common/obs/log.h"

namespace borealis::backup {

// Tells the members that the log is not needed for an archive any more.
Status ReleaseLogHold(Source* source);

class LogArchiver {
 public:
  // Goes on where the inventory ends. The pointers are borrowed.
  LogArchiver(Source* source, const Archive* archive, const Inventory& inventory,
              obs::Logger logger);

  struct Step {
    std::optional<SegmentName> archived;  // none if the log has nothing new
    bool more = false;                    // the segment was full
    bool gap = false;  // no member has the entries that were next, and they were skipped
  };
  // Archives what was committed since the last step. After an error it may be called again.
  Result<Step> Next();

  // Test hook: archives the next commit entry as if it were empty.
  void PlantDroppedEntry() { drop_entry_ = true; }

 private:
  struct Collected;
  Result<Collected> CollectFrom(MemberLink* member);
  Result<Collected> Collect(bool* gap);
  Status HoldLog();

  Source* const source_;
  const Archive* const archive_;
  const obs::Logger logger_;
  LogIndex next_;       // the first entry that is not archived; none: begin with the newest
  wire::LogTime time_;  // of the entry before it
  std::shared_ptr<MemberLink> follower_;  // that the last segment came from; may be null
  bool drop_entry_ = false;
};

}  // namespace borealis::backup
