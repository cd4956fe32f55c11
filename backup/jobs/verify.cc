#include "backup/jobs/verify.h"

#include <xxhash.h>

#include <set>

#include "backup/archive/parallel.h"
#include "backup/jobs/restore.h"
#include "common/env/random.h"
#include "common/env/thread.h"

namespace borealis::backup {
namespace {

constexpr uint32_t kVersionHoldSeconds = 12 * 3600;
constexpr env::Duration kArchiveWait = std::chrono::minutes(2);
constexpr env::Duration kLookAgainAfter = std::chrono::seconds(1);
constexpr int kScanAttempts = 10;

class RowDigest {
 public:
  RowDigest() { XXH3_128bits_reset(&state_); }

  void Add(ByteView key, ByteView value) {
    for (const ByteView part : {key, value}) {
      const uint64_t size = part.size();
      XXH3_128bits_update(&state_, &size, sizeof(size));
      XXH3_128bits_update(&state_, part.data(), part.size());
    }
    ++rows_;
  }

  TestedRestore Finish(Version version) const {
    const XXH128_hash_t hash = XXH3_128bits_digest(&state_);
    Bytes bytes;
    PutU64BE(&bytes, hash.high64);
    PutU64BE(&bytes, hash.low64);
    return {version, rows_, ToHex(bytes)};
  }

 private:
  XXH3_state_t state_{};
  uint64_t rows_ = 0;
};

// Keeps to one member for as long as it answers.
Result<Bytes> ScanLive(Source* source, const Bytes& request, std::shared_ptr<MemberLink>* member) {
  for (int attempt = 1;; ++attempt) {
    if (*member == nullptr) {
      ASSIGN_OR_RETURN(const std::vector<Source::Member> members, source->MembersWithRows());
      *member = members.front().link;
    }
    Result<Bytes> reply = (*member)->Call(wire::FrameType::kScan, request);
    if (reply.code() != Code::kUnavailable || attempt == kScanAttempts) return reply;
    member->reset();
  }
}

Result<TestedRestore> DigestLive(Source* source, Version version) {
  RowDigest digest;
  std::shared_ptr<MemberLink> member;
  Bytes start;
  for (bool more = true; more;) {
    ASSIGN_OR_RETURN(const Bytes reply,
                     ScanLive(source, wire::EncodeScan({version, start, {}}), &member));
    ASSIGN_OR_RETURN(const wire::ScanReply page, wire::DecodeScanReply(reply));
    for (const wire::ScanReply::Row& row : page.rows) digest.Add(row.key, row.value);
    more = page.more;
    start = page.resume;
  }
  return digest.Finish(version);
}

Result<TestedRestore> DigestRestored(const Archive& archive, Version version,
                                     const std::string& folder, Progress* progress) {
  RETURN_IF_ERROR(Restore(archive, version, folder, progress).status());
  ASSIGN_OR_RETURN(const auto store, OpenRestoredStore(folder, archive.cluster()));
  RowDigest digest;
  Bytes start;
  for (bool more = true; more;) {
    mvcc::ScanRequest scan;
    scan.start = start;
    scan.version = version;
    ASSIGN_OR_RETURN(const mvcc::ScanPage page, store->Scan(scan));
    for (const mvcc::Row& row : page.rows) digest.Add(row.key, row.value);
    more = page.more;
    start = page.resume;
  }
  return digest.Finish(version);
}

Result<Version> NewestArchived(const Archive& archive) {
  ASSIGN_OR_RETURN(const Inventory inventory, archive.Load());
  RETURN_IF_ERROR(PlanRestore(inventory, Latest()).status());
  return RestorableRanges(inventory).back().to.version;
}

// Returns an archived version that the cluster keeps under the hold `name`. Where the cluster keeps
// too little history for the archive's newest, that is its own newest, once it is archived.
Result<Version> HoldArchivedVersion(Source* source, const Archive& archive, ByteView name) {
  const auto hold = [&](Version version) {
    return source->Hold({wire::Hold::Kind::kVersion, name, version.value(), kVersionHoldSeconds});
  };
  const env::MonotonicTime deadline = env::SystemClock().Monotonic() + kArchiveWait;
  ASSIGN_OR_RETURN(Version version, NewestArchived(archive));
  Status held = hold(version);
  while (held.code() == Code::kBelowHorizon && env::SystemClock().Monotonic() < deadline) {
    ASSIGN_OR_RETURN(const wire::HistoryReply newest, source->Newest());
    version = newest.version;
    held = hold(version);
  }
  RETURN_IF_ERROR(held);
  for (; env::SystemClock().Monotonic() < deadline; env::BlockThreadFor(kLookAgainAfter)) {
    ASSIGN_OR_RETURN(const Version archived, NewestArchived(archive));
    if (archived >= version) return version;
  }
  return DeadlineExceeded("the archive does not reach any version that the cluster still keeps");
}

}  // namespace

Result<Verified> VerifyObjects(const Archive& archive) {
  ASSIGN_OR_RETURN(const Inventory inventory, archive.Load());
  std::vector<std::function<Status()>> reads;
  std::set<std::string> seen;
  for (const Base& base : inventory.bases) {
    for (size_t file = 0; file < base.stored.size(); ++file) {
      if (!seen.insert(base.stored[file].object).second) continue;
      reads.emplace_back([&archive, &base, file] {
        return archive.ReadFile(base, file, [](ByteView) { return Status::Ok(); });
      });
    }
  }
  for (const SegmentName& name : inventory.segments) {
    reads.emplace_back([&archive, name]() -> Status {
      Bytes bytes;
      Status read = archive.ReadSegment(name, &bytes).status();
      if (read.code() != Code::kNotFound) return read;
      // It may have been merged or have expired since the listing.
      ASSIGN_OR_RETURN(const Inventory now, archive.Load());
      const std::vector<SegmentName> others = LogBetween(now, name.first.Prev(), name.last);
      const bool merged = !others.empty() && others.back().last >= name.last && others[0] != name;
      const bool expired = !now.bases.empty() && name.last <= now.bases.front().mark.index;
      return merged || expired ? Status::Ok() : read;
    });
  }
  Verified verified{reads.size() + inventory.bases.size(), inventory.unreadable};
  for (const Inventory::Incomplete& incomplete : inventory.incomplete) {
    verified.problems.push_back(incomplete.why);
  }
  if (verified.problems.empty())
    verified.problems.push_back(PlanRestore(inventory, Latest()).status());
  std::vector<Status> outcomes(reads.size());
  RETURN_IF_ERROR(ForEachInParallel(reads.size(), kFileThreads, [&](size_t i) {
    outcomes[i] = reads[i]();
    // A store that is down says nothing about the object.
    return outcomes[i].code() == Code::kUnavailable ? outcomes[i] : Status::Ok();
  }));
  verified.problems.insert(verified.problems.end(), outcomes.begin(), outcomes.end());
  std::erase(verified.problems, Status::Ok());
  return verified;
}

Result<TestedRestore> TestRestore(Source* source, const Archive& archive,
                                  const std::string& scratch_dir, Progress* progress) {
  const std::string name = "test-restore-" + ToHex(env::SystemRandom().FillBytes(8));
  const Result<Version> version = HoldArchivedVersion(source, archive, name);
  const Result<TestedRestore> live =
      version.ok() ? DigestLive(source, *version) : Result<TestedRestore>(version.status());
  (void)source->Hold({wire::Hold::Kind::kVersion, name, 0, 0});  // else it expires
  RETURN_IF_ERROR(live.status());

  const std::string folder = env::JoinPath(scratch_dir, "test-restore");
  RETURN_IF_ERROR(env::PosixFileSystem().RemoveTree(folder));
  Result<TestedRestore> restored = DigestRestored(archive, *version, folder, progress);
  RETURN_IF_ERROR(env::PosixFileSystem().RemoveTree(folder));
  if (!restored.ok() || restored->digest == live->digest) return restored;
  return Corruption("at version " + std::to_string(version->value()) + " the restored " +
                    std::to_string(restored->rows) + " rows have the digest " + restored->digest +
                    ", and the live " + std::to_string(live->rows) + " rows " + live->digest);
}

}  // namespace borealis::backup
