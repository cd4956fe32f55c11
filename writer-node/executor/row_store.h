// A list of rows that moves to a temporary file when it outgrows its memory.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/error.h"
#include "writer-node/spill/temp_file.h"

namespace borealis::executor {

inline constexpr size_t kSpillPageBytes = 64u << 10;  // of memory for one page
inline constexpr size_t kBatchBytes = 2u << 20;       // of rows that are handled together

// Rows are appended and then read in any order, also in turns. The first `memory_bytes` of them
// stay in memory, or fewer when the workspace is tight. The others are serialized at once and
// written in pages to a temporary file: the rows, then the offset of each in 16 bits. Not
// thread-safe. File errors are those of SpillError().
class RowStore {
 public:
  RowStore(size_t memory_bytes, spill::Space space);
  ~RowStore();
  RowStore(const RowStore&) = delete;
  RowStore& operator=(const RowStore&) = delete;

  sql::SqlStatus Append(sql::Row row);
  void Clear();
  size_t size() const { return kept_.size() + written_rows_ + last_offsets_.size(); }
  // Returns a row that is in memory, or else null. Its values stay in place until Clear().
  const sql::Row* InMemory(size_t index) const {
    return index < kept_.size() ? &kept_[index] : nullptr;
  }
  size_t memory_bytes() const { return kept_bytes_ + last_page_.size(); }
  uint64_t file_bytes() const { return pages_.empty() ? 0 : pages_.back().end; }

  // Calls `visit` with the rows [begin, end), a bounded number of rows and bytes at a time.
  using BatchVisitor = std::function<sql::SqlStatus(std::vector<sql::Row>& rows)>;
  sql::SqlStatus ForEachBatch(size_t begin, size_t end, size_t rows_max,
                              const BatchVisitor& visit) const;

  // Holds one page of the file. Use one reader for each position that moves on its own.
  class Reader {
   public:
    explicit Reader(const RowStore* store) : store_(store) {}
    // Requires index < size(). The row is valid until the next call, or a change of the store.
    sql::SqlResult<const sql::Row*> At(size_t index);
    // Copies that row.
    sql::SqlStatus Get(size_t index, sql::Row* row);

   private:
    // Drops what was read before the store was cleared.
    void FollowGeneration();
    // Returns the bytes from the index-th serialized row to the end of its page.
    sql::SqlResult<ByteView> Find(size_t index);

    const RowStore* store_;
    uint64_t generation_ = 0;
    Bytes page_;
    size_t first_ = 0, end_ = 0;  // the rows of page_, among the serialized ones
    sql::Row row_;
    size_t row_index_ = SIZE_MAX;
  };

 private:
  struct Page {
    size_t rows_end = 0;  // rows written up to and including this page
    uint64_t end = 0;     // offset
  };

  sql::SqlStatus WriteLastPage();

  const size_t memory_max_;
  std::vector<sql::Row> kept_;
  size_t kept_bytes_ = 0;
  spill::TempFile file_;
  std::vector<Page> pages_;
  size_t written_rows_ = 0;
  Bytes last_page_;  // not yet written
  std::vector<uint16_t> last_offsets_;
  uint64_t generation_ = 0;  // Clear() raises it
};

size_t MemoryOf(const sql::Row& row);

// Append and read a row in the format of temporary files.
void SerializeRow(std::span<const sql::Datum> row, Bytes* out);
// Does the same for a row that may be large. If it fails, `out` is as before.
sql::SqlStatus SerializeWithinBudget(std::span<const sql::Datum> row, Bytes* out);
sql::SqlStatus DeserializeRow(ByteReader* in, sql::Row* row);

// Translates the failure of a temporary file: 53400 beyond temp_file_limit, 53100 for a full disk,
// and else 58030.
sql::SqlStatus SpillError(const Status& status);

}  // namespace borealis::executor
