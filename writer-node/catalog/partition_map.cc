#include "writer-node/catalog/partition_map.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "common/sql/partition_hash.h"
#include "common/sql/row.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::catalog {

sql::Type PartitionKeyType(const CatalogSnapshot& catalog, const TableDescriptor& table,
                           const PartitionColumn& column) {
  sql::Type type;
  if (column.column) {
    type = table.FindColumn(column.column)->type();
  } else {
    type = FindSqlType(catalog, column.type_oid).value_or(sql::Type{column.type_oid});
    type.typmod = column.typmod;
  }
  if (column.collation != 0) type.collation = FindSqlCollation(catalog, column.collation);
  return type;
}

sql::Datum DatumOf(const BoundValue& value) {
  sql::Datum out;
  ByteReader in(value.datum);
  return !value.datum.empty() && sql::DecodeDatum(&in, &out).ok() ? out : sql::Datum();
}

PartitionMap::PartitionMap(const CatalogSnapshot& catalog, const TableDescriptor& table)
    : strategy_(table.partition_strategy) {
  for (const PartitionColumn& column : table.partition_key) {
    key_types_.push_back(PartitionKeyType(catalog, table, column));
  }
  TablePtr fallback;
  std::vector<TablePtr> bounded;
  for (TablePtr& child : ChildrenOf(catalog, table)) {
    if (!child->bound) continue;
    (child->bound->is_default ? fallback : bounded.emplace_back()) = std::move(child);
  }
  if (strategy_ == PartitionStrategy::kRange) {
    AddRanges(bounded);
  } else if (strategy_ == PartitionStrategy::kList) {
    AddLists(bounded);
  } else {
    AddHashes(std::move(bounded));
  }
  if (fallback == nullptr) return;
  default_ = partitions_.size();
  partitions_.push_back(std::move(fallback));
}

PartitionMap::Cut PartitionMap::CutOf(const std::vector<BoundValue>& bound) {
  Cut cut;
  for (const BoundValue& value : bound) {
    if (value.kind != BoundValue::Kind::kValue) {
      cut.after = value.kind == BoundValue::Kind::kMaxValue;
      break;
    }
    cut.values.push_back(DatumOf(value));
  }
  return cut;
}

int PartitionMap::Compare(const Cut& a, const Cut& b) const {
  const size_t common = std::min(a.values.size(), b.values.size());
  for (size_t i = 0; i < common; ++i) {
    if (const int order = sql::CompareTyped(key_types_[i], a.values[i], b.values[i])) return order;
  }
  if (a.values.size() == b.values.size()) return int{a.after} - int{b.after};
  // The longer cut lies among the keys that the shorter one is before or after.
  if (a.values.size() == common) return a.after ? 1 : -1;
  return b.after ? -1 : 1;
}

void PartitionMap::AddRanges(const std::vector<TablePtr>& tables) {
  std::vector<std::pair<Cut, TablePtr>> by_lower;
  for (const TablePtr& table : tables) by_lower.emplace_back(CutOf(table->bound->lower), table);
  std::ranges::sort(by_lower,
                    [this](const auto& a, const auto& b) { return Compare(a.first, b.first) < 0; });
  for (auto& [lower, table] : by_lower) {
    ranges_.emplace_back(std::move(lower), CutOf(table->bound->upper));
    partitions_.push_back(std::move(table));
  }
}

void PartitionMap::AddLists(const std::vector<TablePtr>& tables) {
  for (size_t i = 0; i < tables.size(); ++i) {
    for (const BoundValue& value : tables[i]->bound->values) {
      if (value.datum.empty()) {
        lists_null_ = i;
      } else {
        listed_.emplace_back(DatumOf(value), i);
      }
    }
  }
  std::ranges::sort(listed_, [this](const auto& a, const auto& b) {
    return sql::CompareTyped(key_types_[0], a.first, b.first) < 0;
  });
  std::vector<std::optional<size_t>> positions(tables.size());
  const auto renumber = [&](size_t* table) {
    if (!positions[*table]) {
      positions[*table] = partitions_.size();
      partitions_.push_back(tables[*table]);
    }
    *table = *positions[*table];
  };
  for (auto& [value, table] : listed_) renumber(&table);
  if (lists_null_) renumber(&*lists_null_);
}

void PartitionMap::AddHashes(std::vector<TablePtr> tables) {
  std::ranges::sort(tables, {}, [](const TablePtr& table) {
    return std::pair(table->bound->modulus, table->bound->remainder);
  });
  for (size_t i = 0; i < tables.size(); ++i) {
    hashes_[tables[i]->bound->modulus][tables[i]->bound->remainder] = i;
  }
  partitions_ = std::move(tables);
}

size_t PartitionMap::ListPosition(const sql::Datum& value, bool above) const {
  const auto at = std::ranges::partition_point(listed_, [&](const auto& entry) {
    return sql::CompareTyped(key_types_[0], entry.first, value) < (above ? 1 : 0);
  });
  return static_cast<size_t>(at - listed_.begin());
}

std::optional<size_t> PartitionMap::FindListed(const sql::Datum& value) const {
  if (value.is_null()) return lists_null_;
  const size_t at = ListPosition(value, /*above=*/false);
  if (at == listed_.size() || sql::CompareTyped(key_types_[0], listed_[at].first, value) != 0) {
    return std::nullopt;
  }
  return listed_[at].second;
}

size_t PartitionMap::FirstRangeAfter(const Cut& cut) const {
  const auto at = std::ranges::partition_point(
      ranges_, [&](const auto& range) { return Compare(range.second, cut) <= 0; });
  return static_cast<size_t>(at - ranges_.begin());
}

std::optional<size_t> PartitionMap::Find(std::span<const sql::Datum> key) const {
  if (strategy_ == PartitionStrategy::kList) {
    const std::optional<size_t> found = FindListed(key[0]);
    return found ? found : default_;
  }
  if (strategy_ == PartitionStrategy::kRange) {
    if (std::ranges::any_of(key, &sql::Datum::is_null)) return default_;
    const Cut cut{{key.begin(), key.end()}, false};
    const size_t at = FirstRangeAfter(cut);
    return at < ranges_.size() && Compare(ranges_[at].first, cut) <= 0 ? at : default_;
  }
  const uint64_t hash = sql::PartitionHash(key_types_, key);
  for (const auto& [modulus, remainders] : hashes_) {
    const auto found = remainders.find(hash % modulus);
    if (found != remainders.end()) return found->second;
  }
  return std::nullopt;
}

std::vector<size_t> PartitionMap::SelectRanges(std::span<const KeyLimits> limits) const {
  std::vector<size_t> out;
  const auto is_null = [](const KeyLimits& l) { return l.equal && l.equal->is_null(); };
  if (std::ranges::any_of(limits, is_null)) {
    if (default_) out.push_back(*default_);
    return out;
  }
  // Requires that some column has no equality.
  const auto next = std::ranges::find_if(limits, [](const KeyLimits& l) { return !l.equal; });
  Cut low;
  for (auto it = limits.begin(); it != next; ++it) low.values.push_back(*it->equal);
  Cut high{low.values, true};
  if (next->lower) {
    low.values.push_back(next->lower->value);
    low.after = !next->lower->inclusive;
  }
  if (next->upper) {
    high.values.push_back(next->upper->value);
    high.after = next->upper->inclusive;
  }
  if (Compare(low, high) >= 0) return out;

  bool gap = std::ranges::any_of(limits, &KeyLimits::admits_null);
  const Cut* covered = &low;
  for (size_t i = FirstRangeAfter(low); i < ranges_.size(); ++i) {
    if (Compare(ranges_[i].first, high) >= 0) break;
    gap = gap || Compare(ranges_[i].first, *covered) > 0;
    covered = &ranges_[i].second;
    out.push_back(i);
  }
  if (default_ && (gap || Compare(*covered, high) < 0)) out.push_back(*default_);
  return out;
}

std::vector<size_t> PartitionMap::SelectLists(const KeyLimits& limits) const {
  const size_t begin =
      limits.lower ? ListPosition(limits.lower->value, !limits.lower->inclusive) : 0;
  const size_t end =
      limits.upper ? ListPosition(limits.upper->value, limits.upper->inclusive) : listed_.size();
  std::set<size_t> found;
  for (size_t i = begin; i < end; ++i) found.insert(listed_[i].second);
  if (lists_null_ && limits.admits_null()) found.insert(*lists_null_);
  if (default_) found.insert(*default_);
  return {found.begin(), found.end()};
}

std::vector<size_t> PartitionMap::Select(std::span<const KeyLimits> limits) const {
  sql::Row key;
  for (const KeyLimits& column : limits) {
    if (column.equal) key.push_back(*column.equal);
  }
  if (key.size() == limits.size()) {
    const std::optional<size_t> found = Find(key);
    return found ? std::vector<size_t>{*found} : std::vector<size_t>();
  }
  if (strategy_ == PartitionStrategy::kRange) return SelectRanges(limits);
  if (strategy_ == PartitionStrategy::kList) return SelectLists(limits[0]);
  std::vector<size_t> all(partitions_.size());
  std::iota(all.begin(), all.end(), size_t{0});
  return all;
}

TablePtr PartitionMap::FindOverlap(const PartitionBound& bound) const {
  if (strategy_ == PartitionStrategy::kRange) {
    const size_t at = FirstRangeAfter(CutOf(bound.lower));
    const bool overlaps = at < ranges_.size() && Compare(ranges_[at].first, CutOf(bound.upper)) < 0;
    return overlaps ? partitions_[at] : nullptr;
  }
  for (const BoundValue& value : bound.values) {
    if (const std::optional<size_t> found = FindListed(DatumOf(value))) return partitions_[*found];
  }
  for (const auto& [modulus, remainders] : hashes_) {
    // Of two moduli, one divides the other.
    const uint32_t smaller = std::min(modulus, bound.modulus);
    for (const auto& [remainder, position] : remainders) {
      if (remainder % smaller == bound.remainder % smaller) return partitions_[position];
    }
  }
  return nullptr;
}

bool PartitionMap::IsEmptyRange(const PartitionBound& bound) const {
  return Compare(CutOf(bound.lower), CutOf(bound.upper)) >= 0;
}

}  // namespace borealis::catalog
