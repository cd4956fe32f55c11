// Deals out the pieces of a scan to the members, and hands back their results in key order
// (docs/design/parallel-query.md). Internal to the executor.
#pragma once

#include <list>
#include <memory>
#include <span>
#include <vector>

#include "common/fragment/fragment.h"
#include "writer-node/executor/row_source.h"

namespace borealis::storage_client {
class FragmentClient;
}  // namespace borealis::storage_client

namespace borealis::executor {

// The pieces partition the ranges at all times, and each is with one member at most, or answered.
// A piece that fails has had no effect, so it can run anywhere again and still counts once.
class ParallelScan {
 public:
  // The next part of the ranges: what a member has made of it, or a range that is left to read.
  struct Part {
    bool is_local = false;
    KeyRange range;
    txn::BorrowedPage records;  // as the values of rows without keys
  };

  // Returns null if a plain scan is to read the ranges, which are ascending and apart. `aggregate`
  // is the node whose partial aggregation members may do, or null. `filters` are those of joins
  // above.
  static SqlResult<std::unique_ptr<ParallelScan>> Start(ExecState* state,
                                                        const planner::PlanNode& node,
                                                        const planner::TableAccess& access,
                                                        const planner::Aggregate* aggregate,
                                                        const std::vector<KeyRange>& ranges,
                                                        std::span<const sql::ColumnFilter> filters);

  // Returns whether records are groups rather than rows.
  bool aggregates() const { return fragment_.aggregates; }
  // Returns whether records have passed all of the scan's filter.
  bool filters_wholly() const { return whole_filter_; }
  // Returns false at the end.
  SqlResult<bool> Next(Part* part);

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

  ParallelScan(ExecState* state, const planner::PlanNode& node,
               storage_client::FragmentClient* client);

  // Returns the members that are to run the scan; none if the buffer pool is the better choice.
  SqlResult<std::vector<MemberId>> ChooseMembers(const planner::TableAccess& access,
                                                 const std::vector<KeyRange>& ranges,
                                                 double returned_rows);
  void Dispatch();
  Worker* ChooseWorker();
  void Send(Pieces::iterator piece, Worker* worker);
  void Accept(Answer answer);
  Status Store(Pieces::iterator piece, Bytes payload);
  SqlStatus TakeFirst(Part* part);

  ExecState* const state_;
  const planner::PlanNode& node_;
  storage_client::FragmentClient* const client_;
  // Shared with the calls under way, which may outlive the scan.
  const std::shared_ptr<Inbox> inbox_;
  Version version_;
  fragment::Fragment fragment_;
  Bytes encoded_;      // fragment_, once a piece has been sent
  Bytes encoded_old_;  // the same in the oldest version, once a member has needed it
  bool whole_filter_ = false;
  bool forced_ = false;
  uint64_t ranges_hash_ = 0;
  Pieces pieces_;  // in key order
  std::vector<Worker> workers_;
  size_t sent_ = 0;
  size_t buffered_bytes_ = 0;
  uint64_t bytes_read_ = 0;  // by members
  bool all_remote_ = true;
};

}  // namespace borealis::executor
