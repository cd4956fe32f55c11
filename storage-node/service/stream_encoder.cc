#include "storage-node/service/stream_encoder.h"

namespace borealis::service {

void StreamEncoder::Append(const apply::AcceptedRequest& accepted, Incarnation origin, Bytes* out) {
  // A subscriber that is not where the one before was starts a new run of versions.
  if (accepted.version < first_ || accepted.version > first_.Plus(places_.size())) {
    first_ = accepted.version;
    places_.clear();
    encoded_.clear();
  }
  const size_t number = accepted.version.value() - first_.value();
  Place& place = number == places_.size() ? places_.emplace_back() : places_[number];
  if (origin && accepted.request.txn_id().incarnation == origin) return Encode(accepted, true, out);
  if (place.size == 0) {
    place.offset = encoded_.size();
    Encode(accepted, false, &encoded_);
    place.size = encoded_.size() - place.offset;
  }
  out->append(encoded_, place.offset, place.size);
}

void StreamEncoder::Encode(const apply::AcceptedRequest& accepted, bool own, Bytes* out) {
  scratch_.version = accepted.version;
  scratch_.txn = accepted.request.txn_id();
  scratch_.own = own;
  scratch_.accesses.clear();
  scratch_.staged.clear();
  wire::Access access;
  for (auto cursor = accepted.request.accesses(); !own && cursor.Next(&access);) {
    if (access.op == wire::Op::kNone) continue;
    // Of an append, writers only need to know that there was one.
    scratch_.accesses.push_back(access.op == wire::Op::kAppend
                                    ? wire::StreamAccess{wire::Op::kPut, access.key, {}}
                                    : wire::StreamAccess{access.op, access.key, access.value});
  }
  for (const auto& [first, last] : accepted.staged) scratch_.staged.push_back({first, last});
  wire::AppendStreamRequest(out, scratch_);
}

}  // namespace borealis::service
