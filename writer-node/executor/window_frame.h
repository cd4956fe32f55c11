// The frame of the current row within a window's partition, and aggregates over it. Internal to
// the executor.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "writer-node/executor/aggregate.h"
#include "writer-node/executor/spool.h"
#include "writer-node/planner/plan_query.h"

namespace borealis::executor {

// Rows [begin, end) of a partition.
struct RowRange {
  size_t begin = 0;
  size_t end = 0;
  size_t size() const { return end - begin; }
};

// A frame: what exclusion leaves before the current row's peers, of them, and after them. Without
// exclusion all of it is the first part.
using FrameRows = std::array<RowRange, 3>;

struct Partition {
  explicit Partition(ExecState* state) : rows(state) {}
  Spool rows;
  std::vector<size_t> peer_starts;  // of each group of peers, then the number of rows
  size_t current = 0;
  size_t group = 0;  // of the current row

  RowRange peers() const { return {peer_starts[group], peer_starts[group + 1]}; }
};

// Finds the frames of a partition's rows, in their order.
class FrameFinder {
 public:
  FrameFinder(ExecState* state, const planner::WindowAgg& node, const Partition* partition);

  // Evaluates the offsets: 22004, 22013.
  SqlStatus Open();
  void BeginPartition() { start_.position = end_.position = 0; }
  SqlResult<FrameRows> Find(const Row& current);

 private:
  struct Edge {
    const planner::FrameEdge& plan;
    bool is_end;
    RowStore::Reader reader;
    Datum offset = {};
    size_t position = 0;  // of RANGE: it only moves forward
  };

  SqlResult<size_t> Locate(Edge* edge, const Row& current);
  SqlResult<size_t> LocateByValue(Edge* edge, const Row& current);

  ExecState* const state_;
  const planner::WindowAgg& node_;
  const Partition& partition_;
  Edge start_, end_;
};

// Computes one aggregate over frames whose edges never move back. Each row costs constant time on
// average, except with exclusion and for a moving start where states cannot be merged cheaply.
class FrameAggregator {
 public:
  FrameAggregator(ExecState* state, const planner::AggregateCall& call, const Partition* partition);

  void BeginPartition();
  SqlResult<Datum> Over(const FrameRows& frame, bool excludes);

 private:
  SqlStatus AddRows(RowRange range, sql::AggregateState* state);
  SqlStatus Restart(RowRange frame);

  ExecState* const state_;
  const planner::AggregateCall& call_;
  const AggregateFactory factory_;
  RowStore::Reader reader_;
  MemoryAccount memory_;
  Row args_;
  // suffixes_[i] covers the i + 1 rows before tail_rows_.begin, and tail_ covers tail_rows_. A
  // frame is then one suffix and the tail.
  std::vector<std::unique_ptr<sql::AggregateState>> suffixes_;
  std::unique_ptr<sql::AggregateState> tail_;
  RowRange tail_rows_;
  size_t tail_bytes_ = 0;
  RowRange last_frame_;
  std::optional<Datum> last_result_;
};

}  // namespace borealis::executor
