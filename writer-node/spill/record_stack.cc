#include "writer-node/spill/record_stack.h"

namespace borealis::spill {
namespace {

constexpr size_t kStackPageBytes = 128u << 10;

}  // namespace

void RecordStack::Push(ByteView record) {
  top_.append(record);
  PutU32(&top_, static_cast<uint32_t>(record.size()));
  ++size_;
}

Status RecordStack::Spill() {
  if (top_.size() < kStackPageBytes || !file_.workspace().can_spill()) return Status::Ok();
  if (!below_.empty()) {
    const uint64_t offset = page_ends_.empty() ? 0 : page_ends_.back();
    RETURN_IF_ERROR(file_.Write(offset, below_));
    page_ends_.push_back(offset + below_.size());
  }
  below_.swap(top_);
  Bytes().swap(top_);
  return Status::Ok();
}

Status RecordStack::Pop(Bytes* record) {
  if (top_.empty()) top_.swap(below_);
  if (top_.empty()) {
    const uint64_t offset = page_ends_.size() > 1 ? page_ends_[page_ends_.size() - 2] : 0;
    ASSIGN_OR_RETURN(top_, file_.Read(offset, page_ends_.back() - offset));
    page_ends_.pop_back();
  }
  const size_t end = top_.size() - sizeof(uint32_t);
  const size_t length = GetU32(top_.data() + end);
  if (length > end) return Corruption("a temporary file is damaged");
  record->assign(top_, end - length, length);
  top_.resize(end - length);
  --size_;
  return Status::Ok();
}

void RecordStack::Clear() {
  if (top_.capacity() > kStackPageBytes) Bytes().swap(top_);
  top_.clear();
  Bytes().swap(below_);
  file_.Clear();
  page_ends_.clear();
  size_ = 0;
}

}  // namespace borealis::spill
