// Declares the rows that a portal holds on to.
#pragma once

#include <memory>
#include <utility>

#include "writer-node/executor/row_store.h"

namespace borealis::session {

// Says how many bytes of rows stay in memory, and where the others go.
struct SpillPolicy {
  size_t memory_bytes = 0;
  spill::Space space = {};
};

// A RowStore with its reader. Unlike those it can be moved, and costs nothing while it is empty.
class KeptRows {
 public:
  size_t size() const { return rows_ == nullptr ? 0 : rows_->store.size(); }
  size_t memory_bytes() const { return rows_ == nullptr ? 0 : rows_->store.memory_bytes(); }
  void Clear() { *this = KeptRows(); }
  // The policy of the first row counts.
  sql::SqlStatus Append(sql::Row row, const SpillPolicy& policy = {}) {
    if (rows_ == nullptr) rows_ = std::make_unique<Rows>(policy);
    return rows_->store.Append(std::move(row));
  }
  // Requires index < size(). The row is valid until the next call.
  sql::SqlResult<const sql::Row*> At(size_t index) { return rows_->reader.At(index); }

  // These read the rows once, in order.
  bool HasNext() const { return next_ < size(); }
  sql::SqlResult<const sql::Row*> Next() { return At(next_++); }

 private:
  struct Rows {
    explicit Rows(const SpillPolicy& policy) : store(policy.memory_bytes, policy.space) {}
    executor::RowStore store;
    executor::RowStore::Reader reader{&store};
  };

  std::unique_ptr<Rows> rows_;
  size_t next_ = 0;
};

}  // namespace borealis::session
