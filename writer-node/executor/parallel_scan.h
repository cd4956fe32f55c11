// Deals out the pieces of a scan to the members, and hands back their results in key order
// (docs/design/parallel-query.md). Internal to the executor.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "common/fragment/fragment.h"
#include "writer-node/executor/scan_fragment.h"

namespace borealis::storage_client {
class FragmentClient;
}  // namespace borealis::storage_client

namespace borealis::executor {

// The pieces partition the ranges at all times, and each is with one member at most, or answered.
// A piece that fails has had no effect, so it can run anywhere again and still counts once.
class ParallelScan final : public PartSource {
 public:
  // Returns null if the writer is to read the ranges.
  static SqlResult<std::unique_ptr<ParallelScan>> Start(const ScanRequest& request);

  SqlResult<bool> Next(ScanPart* part) override;

 private:
  enum class Stage : uint8_t { kWaiting, kSent, kAnswered, kLocal };
  struct Piece {
    KeyRange range;
    Stage stage = Stage::kWaiting;
    std::shared_ptr<const Bytes> reply = {};
    ByteView records = {};  // in `reply`
    fragment::RowCounts counts = {};
  };
  using Pieces = std::list<Piece>;
  struct Worker {
    MemberId member;
    size_t running = 0;
    size_t sent = 0;
    bool failed = false;
    bool old = false;  // it has refused the newest fragment version
  };
  struct Answer;
  struct Inbox;

  ParallelScan(const ScanRequest& request, bool forced, storage_client::FragmentClient* client);

  // Returns the members that are to run the scan; none if the buffer pool is the better choice.
  SqlResult<std::vector<MemberId>> ChooseMembers(const planner::TableAccess& access,
                                                 const std::vector<KeyRange>& ranges);
  void Dispatch();
  Worker* ChooseWorker();
  void Send(Pieces::iterator piece, Worker* worker);
  void Accept(Answer answer);
  Status Store(Pieces::iterator piece, Bytes payload);
  SqlStatus TakeFirst(ScanPart* part);

  ExecState* const state_;
  const planner::PlanNode& node_;
  const RowReader& reader_;
  storage_client::FragmentClient* const client_;
  // Shared with the calls under way, which may outlive the scan.
  const std::shared_ptr<Inbox> inbox_;
  Version version_;
  ScanFragment made_;
  fragment::Fragment& fragment_ = made_.fragment;
  Bytes encoded_;      // fragment_, once a piece has been sent
  Bytes encoded_old_;  // the same in the oldest version, once a member has needed it
  const bool forced_;
  const uint64_t ranges_hash_;
  Pieces pieces_;  // in key order
  std::vector<Worker> workers_;
  size_t sent_ = 0;
  size_t buffered_bytes_ = 0;
  uint64_t bytes_read_ = 0;  // by members
  bool all_remote_ = true;
};

}  // namespace borealis::executor
