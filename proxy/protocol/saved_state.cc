#include "proxy/protocol/saved_state.h"

namespace borealis::proxy {

std::shared_ptr<const Bytes> SharedValues::Share(ByteView value) {
  if (const auto found = values_.find(value); found != values_.end()) return found->second.lock();
  std::shared_ptr<const Bytes> stored(new Bytes(value), [this](const Bytes* last) {
    values_.erase(*last);
    delete last;
  });
  values_.emplace(*stored, stored);
  return stored;
}

void SavedState::Set(ByteView key, ByteView value) {
  const auto found = items_.find(key);
  if (found == items_.end()) {
    if (!value.empty()) items_.emplace(key, shared_->Share(value));
  } else if (value.empty()) {
    items_.erase(found);
  } else {
    // What is replaced once tends to be replaced with every request, and is not worth a look-up.
    found->second = std::make_shared<const Bytes>(value);
  }
}

std::vector<std::pair<Bytes, Bytes>> SavedState::Items() const {
  std::vector<std::pair<Bytes, Bytes>> items;
  items.reserve(items_.size());
  for (const auto& [key, value] : items_) items.emplace_back(key, *value);
  return items;
}

}  // namespace borealis::proxy
