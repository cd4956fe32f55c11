// Rows that are dealt out to many parts, and later read part by part. Internal to the executor.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "writer-node/executor/spool.h"
#include "writer-node/spill/temp_file.h"

namespace borealis::executor {

// Each part fills a page of serialized rows in memory. Full pages of all parts share one temporary
// file. File errors are those of SpillError(), and end the use of the object.
class SplitRows {
 public:
  static constexpr int kPartBits = 8;
  static constexpr size_t kParts = size_t{1} << kPartBits;

  explicit SplitRows(ExecState* state);

  // Requires that no row was taken yet.
  SqlStatus Append(size_t part, std::span<const Datum> row);
  // Takes the part's oldest row. Returns false if it has none. A part cannot be taken up again
  // once another has been.
  SqlResult<bool> Take(size_t part, Row* row);
  // Returns its memory to the statement's account. Only destruction may follow.
  void Release() { memory_.ReleaseAll(); }

 private:
  struct Extent {
    uint64_t offset = 0;
    size_t bytes = 0;
  };
  struct Part {
    std::vector<Extent> pages;  // in the file, or past its end in unwritten_
    size_t pages_taken = 0;
    Bytes last_page;
  };

  size_t FullPageBytes() const;
  SqlStatus EndPage(Part* part);
  // Leaves page_ empty if the part has no more.
  SqlStatus TakePage(Part* part);

  const size_t page_bytes_min_;
  spill::TempFile file_;
  MemoryAccount memory_;
  std::array<Part, kParts> parts_;
  Bytes unwritten_;        // full pages, which are written together
  size_t held_bytes_ = 0;  // in that and in the last pages
  size_t taken_part_ = kParts;
  Bytes page_;  // the one that rows are taken from
  ByteReader unread_{ByteView()};
};

}  // namespace borealis::executor
