#include "storage-node/replica/row_holders.h"

#include <algorithm>
#include <functional>

#include "common/base/mutant.h"
#include "storage-node/raft/quorum.h"

namespace borealis::replica {
namespace {

// Without TLS anybody may claim to be a member.
constexpr size_t kHoldersMax = 64;

}  // namespace

void RowHolders::SetConfig(const raft::Config& config) {
  config_ = config;
  const std::vector<MemberId> members = raft::AllMembers(config);
  std::erase_if(reports_, [&](const auto& report) {
    return !std::ranges::binary_search(members, report.first);
  });
}

void RowHolders::OnReport(MemberId from, const wire::Holdings& holdings, env::MonotonicTime now) {
  if (reports_.size() < kHoldersMax || raft::IsVoter(config_, from))
    reports_[from] = {holdings, now};
}

const RowHolders::Report* RowHolders::Find(MemberId member) const {
  const auto found = reports_.find(member);
  return found == reports_.end() ? nullptr : &found->second;
}

const RowHolders::Report* RowHolders::FindFresh(MemberId member, env::MonotonicTime now) const {
  const Report* report = Find(member);
  return report != nullptr && now - report->at <= kFresh ? report : nullptr;
}

std::string_view RowHolders::ZoneOf(MemberId member) const {
  const auto info = std::ranges::find(config_.info, member, &raft::MemberInfo::id);
  return info == config_.info.end() ? std::string_view() : info->zone;
}

std::set<MemberId> RowHolders::Rowless() const {
  std::set<MemberId> rowless;
  for (const auto& [id, report] : reports_) {
    if (!report.has_rows && raft::IsVoter(config_, id)) rowless.insert(id);
  }
  return rowless;
}

// Members decide this alone, and still cannot all count on each other. A report comes over a
// connection to this process, so it was made after this process started; and `wants_rows` never
// changes within a process. Of all processes that drop rows, take the one that started last. The
// three that it counted could drop theirs only in a process that started later still. No clock is
// involved: freshness only keeps a member from dropping rows while a copy is known to be down.
bool RowHolders::MayDropRows(LogIndex log_first, env::MonotonicTime now) const {
  if (!config_.outgoing.empty()) return false;
  size_t copies = 0;
  std::set<std::string_view> zones, zones_with_rows;
  for (const MemberId voter : config_.voters) {
    zones.insert(ZoneOf(voter));
    const Report* report = FindFresh(voter, now);
    if (report == nullptr || report->decided.Next() < log_first) continue;
    if (!report->is_full() && !MutantIs(Mutant::kRowsDroppedUnasked)) continue;
    ++copies;
    zones_with_rows.insert(ZoneOf(voter));
  }
  return copies >= kCopies && zones_with_rows.size() >= std::min(kCopies, zones.size());
}

LogIndex RowHolders::FlushedBy(size_t copies) const {
  std::vector<LogIndex> flushed(copies);
  for (const MemberId voter : config_.voters) {
    const Report* report = Find(voter);
    if (report != nullptr && report->has_rows) flushed.push_back(report->flushed);
  }
  std::ranges::sort(flushed, std::greater<>());
  return flushed[copies - 1];
}

// A member that has not reported counts as full: below level 3 all are, and none reports.
size_t RowHolders::MissingCopies(const std::vector<MemberId>& voters) const {
  const auto full = static_cast<size_t>(std::ranges::count_if(voters, [this](MemberId voter) {
    const Report* report = Find(voter);
    return report == nullptr || report->is_full();
  }));
  return std::min(kCopies, voters.size()) - std::min(kCopies, full);
}

Status RowHolders::CheckChange(const raft::ConfigChange& change) const {
  std::vector<MemberId> voters = config_.voters;
  voters.insert(voters.end(), change.promote.begin(), change.promote.end());
  for (const MemberId member : change.remove) std::erase(voters, member);
  if (MissingCopies(voters) <= MissingCopies(config_.voters)) return Status::Ok();
  return InvalidArgument(
      "the change would leave too few voters with rows: start a member without --log-only first, "
      "and wait until it has them");
}

std::vector<MemberId> RowHolders::RowSources(LogIndex at_least, env::MonotonicTime now) const {
  std::vector<MemberId> sources;
  for (const auto& [id, report] : reports_) {
    if (id != self_ && now - report.at <= kFresh && report.has_rows && report.decided >= at_least) {
      sources.insert(ZoneOf(id) == ZoneOf(self_) ? sources.begin() : sources.end(), id);
    }
  }
  return sources;
}

std::vector<MemberId> RowHolders::Bridges(MemberId behind, LogIndex leader_first,
                                          env::MonotonicTime now) const {
  const Report* needy = FindFresh(behind, now);
  if (needy == nullptr || !needy->log_last || !raft::IsVoter(config_, behind)) return {};
  std::vector<MemberId> bridges;
  for (const MemberId voter : config_.voters) {
    const Report* report = FindFresh(voter, now);
    if (report != nullptr && report->log_first <= needy->log_last.Next() &&
        report->log_first < leader_first && report->decided.Next() >= leader_first) {
      bridges.push_back(voter);
    }
  }
  return bridges;
}

bool RowHolders::MayReopen(env::MonotonicTime now) const {
  return std::ranges::none_of(reports_, [&](const auto& entry) {
    const auto& [id, report] = entry;
    return id != self_ && report.reopening && (id < self_ || now - report.at > kFresh / 2);
  });
}

}  // namespace borealis::replica
