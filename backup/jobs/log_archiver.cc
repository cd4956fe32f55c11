#include "backup/jobs/log_archiver.h"

#include <algorithm>
#include <deque>

#include "common/base/test_build.h"

namespace borealis::backup {
namespace {

constexpr size_t kSegmentBytes = 16u << 20;
constexpr uint32_t kLogReadBytes = 4u << 20;
constexpr std::string_view kLogHoldName = "archive";
// If no archiver renews the hold for so long, the members trim their logs as if there were none.
constexpr uint32_t kLogHoldSeconds = 24 * 3600;

}  // namespace

struct LogArchiver::Collected {
  std::deque<Bytes> replies;  // the segment borrows from them
  Segment segment;
  bool from_leader = false;
};

Status ReleaseLogHold(Source* source) {
  return source->Hold({wire::Hold::Kind::kLog, kLogHoldName, 0, 0});
}

LogArchiver::LogArchiver(Source* source, const Archive* archive, const Inventory& inventory,
                         obs::Logger logger)
    : source_(source), archive_(archive), logger_(std::move(logger)) {
  if (!inventory.bases.empty()) {
    next_ = inventory.bases.back().mark.index.Next();
    time_ = inventory.bases.back().mark.time;
  }
  if (!inventory.segments.empty()) {
    const SegmentName last = std::ranges::max(inventory.segments, {}, &SegmentName::last);
    next_ = last.last.Next();
    time_ = last.time;
  }
}

Status LogArchiver::HoldLog() {
  return source_->Hold({wire::Hold::Kind::kLog, kLogHoldName, next_.value(), kLogHoldSeconds});
}

Result<LogArchiver::Collected> LogArchiver::CollectFrom(MemberLink* member) {
  Collected out;
  Segment& segment = out.segment;
  segment.first = next_;
  segment.end = {next_.Prev(), Version(), time_, 0};
  for (size_t bytes = 0; bytes < kSegmentBytes && !segment.verified;) {
    const Bytes request = wire::EncodeLogRead({segment.end.index.Next(), kLogReadBytes});
    ASSIGN_OR_RETURN(out.replies.emplace_back(), member->Call(wire::FrameType::kLogRead, request));
    ASSIGN_OR_RETURN(const wire::LogData data, wire::DecodeLogData(out.replies.back()));
    if (data.entries.empty()) break;
    out.from_leader = data.is_leader;
    bytes += out.replies.back().size();
    for (const ByteView entry : data.entries) {
      const Result<wire::EntryView> view = wire::ParseEntry(entry);
      if (view.ok()) segment.end.time = std::max(segment.end.time, view->time);
      const bool dropped = kTestBuild && view.ok() && view->type == wire::EntryType::kCommit &&
                           std::exchange(drop_entry_, false);
      segment.entries.push_back(dropped ? ByteView() : entry);
    }
    segment.end.index = segment.end.index.Plus(data.entries.size());
    segment.verified = segment.end.index == data.newest.index;
    if (segment.verified) segment.end = data.newest;
  }
  return out;
}

Result<LogArchiver::Collected> LogArchiver::Collect(bool* gap) {
  // The log grows at least once a second, so a follower with nothing new may be cut off.
  if (const std::shared_ptr<MemberLink> follower = std::exchange(follower_, nullptr)) {
    Result<Collected> collected = CollectFrom(follower.get());
    if (collected.ok() && !collected->segment.entries.empty()) {
      if (!collected->from_leader) follower_ = follower;
      return collected;
    }
  }
  ASSIGN_OR_RETURN(const std::vector<Source::Member> members, source_->Members());
  Status failure;
  bool trimmed = false;
  for (const Source::Member& member : members) {
    if (member.position.index < next_) continue;
    Result<Collected> collected = CollectFrom(member.link.get());
    if (collected.ok()) {
      follower_ = member.link;
      return collected;
    }
    // A new member lacks the old log, so it is a gap only if all that could have it say so.
    trimmed |= collected.code() == Code::kBelowHorizon;
    if (collected.code() != Code::kBelowHorizon) failure = collected.status();
  }
  RETURN_IF_ERROR(failure);
  *gap = trimmed;
  return Collected();
}

Result<LogArchiver::Step> LogArchiver::Next() {
  Step step;
  if (!next_) {
    ASSIGN_OR_RETURN(const wire::HistoryReply reply, source_->Newest());
    // With the newest entry itself, so that this step has something to archive.
    next_ = reply.newest.index;
    RETURN_IF_ERROR(HoldLog());
  }
  ASSIGN_OR_RETURN(const Collected collected, Collect(&step.gap));
  if (step.gap) {
    logger_.Error("the archive has a gap: no member has this entry any more", {{"entry", next_}});
    next_ = LogIndex();
    step.more = true;
  }
  if (collected.segment.entries.empty()) return step;
  ASSIGN_OR_RETURN(step.archived, archive_->WriteSegment(collected.segment));
  next_ = collected.segment.end.index.Next();
  time_ = collected.segment.end.time;
  step.more = !collected.segment.verified;
  // Without it the members only keep more log than they need to.
  if (const Status held = HoldLog(); !held.ok()) {
    logger_.Warning("the members were not told what is archived", {{"why", held}});
  }
  return step;
}

}  // namespace borealis::backup
