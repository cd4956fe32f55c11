#include "writer-node/buffer_pool/directory.h"

#include <algorithm>
#include <iterator>

#include "common/base/check.h"

namespace borealis::buffer_pool {
namespace {

template <typename T>
auto IteratorAt(std::vector<T>& items, size_t position) {
  return items.begin() + static_cast<std::ptrdiff_t>(position);
}

}  // namespace

std::pair<size_t, size_t> Directory::Locate(ByteView key, const LongHead& head) const {
  const auto after =
      std::partition_point(leaves_.begin() + 1, leaves_.end(), [&](const Leaf& leaf) {
        return leaf.head != head ? leaf.head < head : leaf.entries[0].page->start <= key;
      });
  const std::vector<Entry>& entries = std::prev(after)->entries;
  const auto end = std::partition_point(entries.begin(), entries.end(), [&](const Entry& entry) {
    return entry.head != head ? entry.head < head : entry.page->start <= key;
  });
  return {static_cast<size_t>(after - leaves_.begin()) - 1,
          static_cast<size_t>(end - entries.begin())};
}

Page* Directory::LastStartingUpTo(ByteView key, const LongHead& head) const {
  if (leaves_.empty()) return nullptr;
  const auto [leaf, count] = Locate(key, head);
  return count == 0 ? nullptr : leaves_[leaf].entries[count - 1].page.get();
}

Page* Directory::Find(ByteView key) const {
  const LongHead head(key);
  Page* const page = LastStartingUpTo(key, head);
  return page != nullptr && page->EndsAfter(key, head) ? page : nullptr;
}

Page* Directory::FirstEndingAfter(ByteView key) const {
  const LongHead head(key);
  Page* const page = LastStartingUpTo(key, head);
  if (page == nullptr) return first();
  return page->EndsAfter(key, head) ? page : page->next;
}

Page* Directory::LastStartingBefore(ByteView key) const {
  Page* const page = LastStartingUpTo(key, LongHead(key));
  return page != nullptr && page->start == key ? page->previous : page;
}

Page* Directory::Insert(std::unique_ptr<Page> page) {
  Page* const added = page.get();
  const LongHead head(added->start);
  added->previous = LastStartingUpTo(added->start, head);
  added->next = added->previous != nullptr ? added->previous->next : first();
  BOREALIS_CHECK(added->previous == nullptr || added->previous->end <= added->start);
  BOREALIS_CHECK(added->next == nullptr || added->end <= added->next->start);
  if (added->previous != nullptr) added->previous->next = added;
  if (added->next != nullptr) added->next->previous = added;

  if (leaves_.empty()) leaves_.push_back({head, {}});
  const auto [leaf, count] = Locate(added->start, head);
  std::vector<Entry>& entries = leaves_[leaf].entries;
  entries.insert(IteratorAt(entries, count), Entry{head, std::move(page)});
  leaves_[leaf].head = entries[0].head;
  if (entries.size() <= leaf_size_max_) return added;
  const auto middle = IteratorAt(entries, entries.size() / 2);
  Leaf upper{middle->head, {}};
  std::move(middle, entries.end(), std::back_inserter(upper.entries));
  entries.erase(middle, entries.end());
  leaves_.insert(IteratorAt(leaves_, leaf + 1), std::move(upper));
  return added;
}

std::unique_ptr<Page> Directory::Extract(Page* page) {
  const auto [leaf, count] = Locate(page->start, LongHead(page->start));
  std::vector<Entry>& entries = leaves_[leaf].entries;
  BOREALIS_CHECK(count > 0 && entries[count - 1].page.get() == page);
  std::unique_ptr<Page> taken = std::move(entries[count - 1].page);
  entries.erase(IteratorAt(entries, count - 1));
  if (entries.empty()) {
    leaves_.erase(IteratorAt(leaves_, leaf));
  } else {
    leaves_[leaf].head = entries[0].head;
    if (entries.size() < entries.capacity() / 4) entries.shrink_to_fit();
  }
  if (page->previous != nullptr) page->previous->next = page->next;
  if (page->next != nullptr) page->next->previous = page->previous;
  return taken;
}

}  // namespace borealis::buffer_pool
