#include "common/fragment/top_rows.h"

#include <algorithm>
#include <utility>

#include "common/sql/batch/row_batch.h"

namespace borealis::fragment {

int TopRows::Compare(const sql::Datum* a, const sql::Datum* b) const {
  for (size_t i = 0; i < fragment_.keys.size(); ++i) {
    const KeyOrder& key = fragment_.order[i];
    const int order = sql::CompareForSort(fragment_.keys[i]->type.oid, a[i], b[i], key.descending,
                                          key.nulls_first);
    if (order != 0) return order;
  }
  return 0;
}

size_t TopRows::BytesOf(const Kept& kept) {
  return sizeof(Kept) + kept.record.size() + sql::BytesOfValues(kept.keys.data(), kept.keys.size());
}

void TopRows::Add(const sql::Datum* keys, ByteView record) {
  const auto precedes = [this](const Kept& a, const Kept& b) {
    const int order = Compare(a.keys.data(), b.keys.data());
    return order != 0 ? order < 0 : a.arrival < b.arrival;
  };
  if (heap_.size() < fragment_.limit) {
    heap_.emplace_back();
  } else {
    std::ranges::pop_heap(heap_, precedes);
    memory_bytes_ -= BytesOf(heap_.back());
  }
  Kept& kept = heap_.back();
  kept.keys.assign(keys, keys + fragment_.keys.size());
  kept.record = record;
  kept.arrival = arrivals_++;
  memory_bytes_ += BytesOf(kept);
  std::ranges::push_heap(heap_, precedes);
}

std::vector<Bytes> TopRows::TakeRecords() {
  std::ranges::sort(heap_, {}, &Kept::arrival);
  std::vector<Bytes> records;
  for (Kept& kept : heap_) records.push_back(std::move(kept.record));
  return records;
}

}  // namespace borealis::fragment
