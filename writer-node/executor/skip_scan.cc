#include "writer-node/executor/skip_scan.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace borealis::executor {
namespace {

void MoveNearEnd(Bytes to, txn::ScanSpec* spec) {
  if (spec->reverse && to < spec->end) {
    spec->end = std::move(to);
  } else if (!spec->reverse && to > spec->start) {
    spec->start = std::move(to);
  }
}

}  // namespace

// Columns are self-delimiting, so the keys of a group are those that start with the same bytes.
SqlResult<size_t> GroupJumps::CountInGroup(ByteView key,
                                           std::span<const txn::RowView> entries) const {
  SQL_ASSIGN_OR_RETURN(const ByteView group, keys_.Prefix(key, columns_));
  const auto in_group = [group](const txn::RowView& entry) { return entry.key.starts_with(group); };
  if (entries.empty() || !in_group(entries[0])) return size_t{0};
  return static_cast<size_t>(std::ranges::partition_point(entries, in_group) - entries.begin());
}

SqlStatus GroupJumps::JumpOverGroup(ByteView key, txn::ScanSpec* spec) const {
  SQL_ASSIGN_OR_RETURN(const ByteView group, keys_.Prefix(key, columns_));
  MoveNearEnd(spec->reverse ? Bytes(group) : wire::PrefixEnd(group), spec);
  return {};
}

void GroupJumps::SetWanted(std::vector<KeyRange> ranges) {
  wanted_ = std::move(ranges);
  for (KeyRange& range : wanted_) {
    // No column starts with the byte ff, so that stands for the end of the index.
    const bool open = !range.end.starts_with(wire::IndexPrefixOf(range.start));
    range.end = open ? Bytes(1, '\xff') : Bytes(wire::KeySuffix(range.end));
    range.start = Bytes(wire::KeySuffix(range.start));
  }
}

SqlStatus GroupJumps::JumpToWanted(ByteView key, txn::ScanSpec* spec) const {
  SQL_ASSIGN_OR_RETURN(const ByteView group, keys_.Prefix(key, columns_));
  const ByteView rest = key.substr(group.size());
  const auto next = std::ranges::partition_point(wanted_, [&](const KeyRange& range) {
    return spec->reverse ? range.start < rest : range.end <= rest;
  });
  if (next == (spec->reverse ? wanted_.begin() : wanted_.end())) return JumpOverGroup(key, spec);
  MoveNearEnd(Bytes(group) + (spec->reverse ? std::prev(next)->end : next->start), spec);
  return {};
}

SqlStatus GroupJumps::DropUnwanted(std::vector<txn::RowView>* entries) const {
  ByteView group;
  size_t kept = 0;
  for (const txn::RowView& entry : *entries) {
    if (group.empty() || !entry.key.starts_with(group)) {
      SQL_ASSIGN_OR_RETURN(group, keys_.Prefix(entry.key, columns_));
    }
    const ByteView rest = entry.key.substr(group.size());
    const auto next = std::ranges::partition_point(
        wanted_, [rest](const KeyRange& range) { return range.end <= rest; });
    if (next != wanted_.end() && next->start <= rest) (*entries)[kept++] = entry;
  }
  entries->resize(kept);
  return {};
}

SqlResult<bool> GroupJumps::HasSmallGroups(std::span<const txn::RowView> entries) const {
  constexpr size_t kSmallGroupRows = 128;
  // The first and the last group may be of any size.
  const size_t enough = std::max<size_t>(3, entries.size() / kSmallGroupRows);
  size_t groups = 0;
  for (; groups < enough && !entries.empty(); ++groups) {
    SQL_ASSIGN_OR_RETURN(const size_t size, CountInGroup(entries[0].key, entries));
    entries = entries.subspan(size);
  }
  return groups == enough;
}

}  // namespace borealis::executor
