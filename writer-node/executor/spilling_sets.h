// Sets that move to temporary files beyond work_mem. Internal to the executor.
#pragma once

#include <memory>
#include <vector>

#include "writer-node/executor/spool.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::executor {

// A set of byte strings.
class KeySet {
 public:
  explicit KeySet(const ExecState& state) : keys_(state.context.space, state.work_memory()) {}

  SqlResult<bool> Contains(ByteView key) const;
  // Returns whether the key is new.
  SqlResult<bool> Insert(ByteView key);

 private:
  spill::SpillMap keys_;
};

// A set of rows, which are equal as grouping compares them. For callers that need each answer at
// once; DuplicateFilter is faster where rows may be put off.
class SpillingRowSet {
 public:
  SpillingRowSet(ExecState* state, const std::vector<sql::Type>& types);

  SqlResult<bool> Contains(const Row& row) const;
  // Returns whether the row is new.
  SqlResult<bool> Insert(const Row& row);
  // Visits the rows until `visit` returns false.
  SqlStatus ForEach(const std::function<SqlResult<bool>(const Row&)>& visit) const;
  void Clear();

 private:
  // Returns the serialized rows in overflow_ that have the same hash.
  SqlResult<ByteView> Bucket(const Bytes& hash) const;
  SqlResult<bool> BucketContains(ByteView bucket, const Row& row) const;
  Bytes HashOf(const Row& row) const;

  ExecState* const state_;
  const RowHash hash_;
  const RowEqual equal_;
  RowSet first_;  // the rows that came while there was room
  MemoryAccount memory_;
  std::unique_ptr<spill::SpillMap> overflow_;  // the others, by their hash
};

}  // namespace borealis::executor
