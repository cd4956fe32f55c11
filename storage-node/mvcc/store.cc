#include "storage-node/mvcc/store.h"

#include <algorithm>

namespace borealis::mvcc {

Status CheckReadable(Version version, const ApplyState& applied) {
  if (version < applied.horizon) {
    return {Code::kBelowHorizon, "version " + std::to_string(version.value()) +
                                     " is below the horizon " +
                                     std::to_string(applied.horizon.value())};
  }
  if (version > applied.version) {
    return Unavailable("version " + std::to_string(version.value()) + " is not applied yet");
  }
  return Status::Ok();
}

bool PageFiller::Add(ByteView key, ByteView value) {
  const uint64_t size = key.size() + value.size();
  if (rows_ >= std::max<uint32_t>(request_.rows_max, 1) ||
      (rows_ > 0 && bytes_ + size > request_.bytes_max)) {
    return EndBefore(key);
  }
  bytes_ += size;
  ++rows_;
  if (request_.sink != nullptr) {
    request_.sink->Add(key, value);
  } else {
    page_->rows.push_back({Bytes(key), Bytes(value)});
  }
  return true;
}

bool PageFiller::EndBefore(ByteView key) {
  page_->more = true;
  page_->resume = Bytes(key);
  // A reverse page ends before its end key: that is the smallest one after `key`.
  if (request_.reverse) page_->resume.push_back('\0');
  return false;
}

}  // namespace borealis::mvcc
