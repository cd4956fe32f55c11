#include "writer-node/executor/split_rows.h"

#include <algorithm>
#include <utility>

namespace borealis::executor {
namespace {

constexpr size_t kPagesPerWrite = 32;

}  // namespace

// The pages of all parts take a quarter of work_mem.
SplitRows::SplitRows(ExecState* state)
    : page_bytes_min_(std::clamp<size_t>(state->work_memory() / 4 / kParts, 128, 16u << 10)),
      file_(state->context.space),
      memory_(state) {}

// Pages grow with a large file, so that their list takes no more memory than they do.
size_t SplitRows::FullPageBytes() const {
  constexpr int kListedPagesBits = 16;
  return std::clamp<size_t>(file_.size() >> kListedPagesBits, page_bytes_min_, kSpillPageBytes);
}

SqlStatus SplitRows::Append(size_t part, std::span<const Datum> row) {
  Bytes& page = parts_[part].last_page;
  const size_t before = page.size();
  SQL_RETURN_IF_ERROR(SerializeWithinBudget(row, &page));
  held_bytes_ += page.size() - before;
  if (page.size() >= FullPageBytes()) SQL_RETURN_IF_ERROR(EndPage(&parts_[part]));
  return held_bytes_ > memory_.bytes() ? memory_.Charge(held_bytes_ - memory_.bytes())
                                       : SqlStatus();
}

SqlStatus SplitRows::EndPage(Part* part) {
  const size_t full_bytes = FullPageBytes();
  part->pages.push_back({file_.size() + unwritten_.size(), part->last_page.size()});
  unwritten_.append(part->last_page);
  part->last_page.clear();
  if (part->last_page.capacity() > 4 * full_bytes) part->last_page.shrink_to_fit();
  if (unwritten_.size() < kPagesPerWrite * full_bytes) return {};
  SQL_RETURN_IF_ERROR(SpillError(file_.Append(unwritten_)));
  held_bytes_ -= unwritten_.size();
  unwritten_.clear();
  return {};
}

SqlStatus SplitRows::TakePage(Part* part) {
  if (part->pages_taken == part->pages.size()) {
    page_ = std::exchange(part->last_page, Bytes());
    return {};
  }
  const Extent extent = part->pages[part->pages_taken++];
  if (extent.offset >= file_.size()) {
    page_.assign(unwritten_, extent.offset - file_.size(), extent.bytes);
    return {};
  }
  Result<Bytes> bytes = file_.Read(extent.offset, extent.bytes);
  SQL_RETURN_IF_ERROR(SpillError(bytes.status()));
  page_ = std::move(*bytes);
  return {};
}

SqlResult<bool> SplitRows::Take(size_t part, Row* row) {
  if (std::exchange(taken_part_, part) != part || unread_.left() == 0) {
    SQL_RETURN_IF_ERROR(TakePage(&parts_[part]));
    unread_ = ByteReader(page_);
    if (page_.empty()) return false;
  }
  SQL_RETURN_IF_ERROR(DeserializeRow(&unread_, row));
  return true;
}

}  // namespace borealis::executor
