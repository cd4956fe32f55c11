#include "writer-node/storage_client/fragment_client.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace borealis::storage_client {
namespace {

// A member that is at work ends a piece after a quarter of a second.
constexpr env::Duration kPieceTimeout = std::chrono::seconds(3);
constexpr env::Duration kScanRemembered = std::chrono::minutes(10);
constexpr size_t kScansRememberedMax = 256;
constexpr size_t kTablesRememberedMax = 4096;

}  // namespace

FragmentClient::FragmentClient(env::Loop& loop, Members* members, env::FiberGroup* fibers,
                               obs::Registry* metrics)
    : loop_(loop),
      members_(members),
      fibers_(fibers),
      pieces_(&metrics->AddCounter("borealis_writer_parallel_pieces_total",
                                   "Pieces of parallel scans that members have answered")),
      failures_(&metrics->AddCounter("borealis_writer_parallel_failures_total",
                                     "Pieces of parallel scans that a member refused or lost")),
      bytes_(&metrics->AddCounter("borealis_writer_parallel_bytes_total",
                                  "Bytes of the requests and replies of parallel scans")) {}

std::vector<MemberId> FragmentClient::Workers() const {
  std::vector<MemberId> workers = members_->by_distance();
  std::erase_if(workers,
                [this](MemberId id) { return !members_->up(id) || !members_->has_rows(id); });
  std::stable_partition(workers.begin(), workers.end(),
                        [this](MemberId id) { return id != members_->leader(); });
  return workers;
}

void FragmentClient::Start(MemberId member, Bytes request,
                           std::function<void(Result<Bytes>)> done) {
  bytes_->Add(request.size());
  fibers_->Spawn("fragment",
                 [this, member, request = std::move(request), done = std::move(done)]() mutable {
                   Result<Bytes> reply = Call(member, std::move(request));
                   (reply.ok() ? pieces_ : failures_)->Add();
                   done(std::move(reply));
                 });
}

Result<Bytes> FragmentClient::Call(MemberId member, Bytes request) {
  ASSIGN_OR_RETURN(Reply reply, members_->Call(member, wire::FrameType::kFragment,
                                               std::move(request), kPieceTimeout));
  bytes_->Add(reply.payload.size());
  if (reply.type == wire::FrameType::kFragmentReply) return std::move(reply.payload);
  if (reply.type != wire::FrameType::kError) return Internal("a member answered with another type");
  ASSIGN_OR_RETURN(const wire::ErrorReply error, wire::DecodeError(reply.payload));
  return StatusOf(error);
}

void FragmentClient::NoteScan(uint64_t range_hash, uint64_t bytes) {
  scans_[range_hash] = {bytes, loop_.clock().Monotonic()};
  if (scans_.size() <= kScansRememberedMax) return;
  scans_.erase(
      std::ranges::min_element(scans_, {}, [](const auto& scan) { return scan.second.time; }));
}

bool FragmentClient::IsRepeated(uint64_t range_hash, uint64_t bytes_max) {
  const auto found = scans_.find(range_hash);
  const env::MonotonicTime now = loop_.clock().Monotonic();
  if (found == scans_.end() || found->second.bytes > bytes_max ||
      now - found->second.time > kScanRemembered) {
    return false;
  }
  found->second.time = now;
  return true;
}

bool FragmentClient::NoteTableScan(TableId table) {
  const env::MonotonicTime now = loop_.clock().Monotonic();
  const auto [last, first] = table_scans_.try_emplace(table, now);
  const bool repeated = !first && now - std::exchange(last->second, now) <= kScanRemembered;
  if (table_scans_.size() > kTablesRememberedMax) {
    table_scans_.erase(
        std::ranges::min_element(table_scans_, {}, [](const auto& scan) { return scan.second; }));
  }
  return repeated;
}

}  // namespace borealis::storage_client
