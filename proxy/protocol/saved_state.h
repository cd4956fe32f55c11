// The state that a session has reported, kept for resuming it. The proxy never reads it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/base/bytes.h"

namespace borealis::proxy {

// Stores equal values once: the connections of an application prepare the same statements. It
// outlives the values that it returns.
class SharedValues {
 public:
  std::shared_ptr<const Bytes> Share(ByteView value);
  size_t size() const { return values_.size(); }

 private:
  std::unordered_map<ByteView, std::weak_ptr<const Bytes>> values_;  // keys point into the values
};

class SavedState {
 public:
  explicit SavedState(SharedValues* shared) : shared_(shared) {}

  // An empty value removes the key.
  void Set(ByteView key, ByteView value);
  std::vector<std::pair<Bytes, Bytes>> Items() const;

 private:
  SharedValues* const shared_;
  std::map<Bytes, std::shared_ptr<const Bytes>, std::less<>> items_;
};

}  // namespace borealis::proxy
