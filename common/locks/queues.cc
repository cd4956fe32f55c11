#include "common/locks/queues.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/check.h"
#include "common/locks/ranges.h"
#include "common/wire/keys.h"

namespace borealis::locks {
namespace {

template <typename Predicate>
bool AnyKind(wire::LockKinds kinds, Predicate predicate) {
  for (int kind = 1; kinds != 0; ++kind, kinds >>= 1) {
    if ((kinds & 1) != 0 && predicate(static_cast<LockKind>(kind))) return true;
  }
  return false;
}

template <typename Vector>
auto FindOwner(Vector& vector, const Owner& owner) {
  return std::find_if(vector.begin(), vector.end(), [&](const auto& element) {
    return element.owner.number == owner.number && element.owner.session == owner.session;
  });
}

}  // namespace

bool HasRowOf(std::span<const LockItem> items, TableId table) {
  return std::ranges::any_of(items, [table](const LockItem& item) {
    return wire::IsRowLock(item.kind) && wire::LockedTable(item.key) == table;
  });
}

bool Queues::Blocks(const Holder& holder, const Session& session, LockKind kind) {
  return (holder.kinds & wire::ConflictingKinds(kind)) != 0 && holder.owner.session != session;
}

size_t Queues::PlaceInQueue(const Entry& entry, const Session& session) {
  if (entry.queue.empty()) return 0;
  wire::LockKinds own = 0;
  for (const Holder& holder : entry.holders) {
    if (holder.owner.session == session) own |= holder.kinds;
  }
  const auto blocked = std::ranges::find_if(entry.queue, [&](const Waiter& waiter) {
    return waiter.takes && (own & wire::ConflictingKinds(waiter.kind)) != 0;
  });
  return static_cast<size_t>(blocked - entry.queue.begin());
}

std::vector<Queues::Blocker> Queues::Blockers(const Entry& entry, const Waiter& waiter,
                                              size_t place, size_t blockers_max) {
  std::vector<Blocker> blockers;
  for (const Holder& holder : entry.holders) {
    if (!Blocks(holder, waiter.owner.session, waiter.kind)) continue;
    if (!waiter.takes && std::ranges::find(waiter.awaited, holder.owner) == waiter.awaited.end()) {
      continue;
    }
    blockers.push_back({holder.owner, true});
    if (blockers.size() == blockers_max) return blockers;
  }
  if (wire::IsRowLock(waiter.kind) || !waiter.takes) return blockers;
  for (size_t i = 0; i < place && blockers.size() < blockers_max; ++i) {
    const Waiter& ahead = entry.queue[i];
    if (ahead.takes &&
        Blocks({ahead.owner, wire::KindBit(ahead.kind)}, waiter.owner.session, waiter.kind)) {
      blockers.push_back({ahead.owner, false});
    }
  }
  return blockers;
}

bool Queues::Covers(const Owner& owner, ByteView key, LockKind kind) const {
  const auto keys = held_.find(owner);
  if (keys == held_.end() || keys->second.empty() || key > keys->second.rbegin()->first) {
    return false;
  }
  const auto found = keys->second.find(key);
  if (found == keys->second.end()) return false;
  return AnyKind(FindOwner(found->second->second.holders, owner)->kinds, [&](LockKind held) {
    return (wire::ConflictingKinds(kind) & ~wire::ConflictingKinds(held)) == 0;
  });
}

bool Queues::HasConflict(const Session& session, ByteView key, LockKind kind) const {
  const auto entry = entries_.find(key);
  return entry != entries_.end() &&
         std::ranges::any_of(entry->second.holders,
                             [&](const Holder& holder) { return Blocks(holder, session, kind); });
}

// A statement mostly locks its keys in ascending order, and the hints then spare all searches.
Queues::Entries::iterator Queues::EntryFor(const Owner& owner, const Bytes& key) {
  const auto keys = held_.find(owner);
  if (keys == held_.end() || keys->second.empty()) return entries_.try_emplace(key).first;
  const Entries::iterator greatest = keys->second.rbegin()->second;
  const bool is_last = greatest == std::prev(entries_.end());
  return entries_.try_emplace(is_last ? entries_.end() : std::next(greatest), key);
}

void Queues::Grant(Entries::iterator entry, const Owner& owner, LockKind kind) {
  std::vector<Holder>& holders = entry->second.holders;
  if (const auto holder = FindOwner(holders, owner); holder != holders.end()) {
    holder->kinds |= wire::KindBit(kind);
    return;
  }
  holders.push_back({owner, wire::KindBit(kind)});
  Held& keys = held_[owner];
  keys.try_emplace(keys.end(), entry->first, entry);
}

std::vector<Queues::Holder> Queues::RangeHolders(ByteView key) const {
  std::vector<Holder> holders;
  if (!may_have_ranges_ || key.size() == wire::kTableLockKeyBytes) return holders;
  const Bytes prefix = RangePrefix(key);
  for (auto it = entries_.lower_bound(prefix);
       it != entries_.end() && it->first.starts_with(prefix); ++it) {
    if (!RangeContains(it->first, key)) continue;
    holders.insert(holders.end(), it->second.holders.begin(), it->second.holders.end());
  }
  return holders;
}

// A range also contains rows that its owner has not locked. It therefore does not stop a session
// that has the row already, nor the owner of another range in the table: two bulk changes of
// interleaved rows would deadlock. Certification decides if those really meet.
void Queues::EnterRangeHolders(Entries::iterator entry, const Owner& asker, LockKind kind) {
  const std::vector<Holder> holders = RangeHolders(entry->first);
  if (holders.empty() || FindOwner(entry->second.holders, asker) != entry->second.holders.end()) {
    return;
  }
  if (const auto held = held_.find(asker); held != held_.end()) {
    const Bytes prefix = RangePrefix(entry->first);
    const auto range = held->second.lower_bound(prefix);
    if (range != held->second.end() && range->first.starts_with(prefix)) return;
  }
  for (const Holder& holder : holders) {
    if (!Blocks(holder, asker.session, kind)) continue;
    AnyKind(holder.kinds, [&](LockKind held) {
      Grant(entry, holder.owner, held);
      return false;
    });
  }
}

bool Queues::TryLock(const Owner& owner, const LockItem& item) {
  const auto entry = EntryFor(owner, item.key);
  EnterRangeHolders(entry, owner, item.kind);
  if (!entry->second.holders.empty() || !entry->second.queue.empty()) {
    const size_t place = PlaceInQueue(entry->second, owner.session);
    if (!Blockers(entry->second, {owner, item.kind}, place, 1).empty()) return false;
  }
  Grant(entry, owner, item.kind);
  return true;
}

void Queues::Hold(const Owner& owner, const LockItem& item) {
  may_have_ranges_ = (may_have_ranges_ && !entries_.empty()) || IsRangeKey(item.key);
  Grant(EntryFor(owner, item.key), owner, item.kind);
}

void Queues::Enqueue(const Owner& owner, const LockItem& item) {
  const auto entry = entries_.try_emplace(item.key).first;
  BOREALIS_CHECK(waiting_.emplace(owner, entry).second);
  std::vector<Waiter>& queue = entry->second.queue;
  const auto place = static_cast<std::ptrdiff_t>(PlaceInQueue(entry->second, owner.session));
  queue.insert(queue.begin() + place, {owner, item.kind});
}

void Queues::AwaitHolders(const Owner& owner, const LockItem& item) {
  const auto entry = entries_.try_emplace(item.key).first;
  BOREALIS_CHECK(waiting_.emplace(owner, entry).second);
  Waiter waiter{owner, item.kind, false};
  for (const Holder& holder : entry->second.holders) waiter.awaited.push_back(holder.owner);
  entry->second.queue.push_back(std::move(waiter));
  Changed(entry);
}

void Queues::Changed(Entries::iterator entry) {
  if (!entry->second.queue.empty()) {
    changed_.insert(entry->first);
  } else if (entry->second.holders.empty()) {
    entries_.erase(entry);
  }
}

void Queues::Dequeue(const Owner& owner) {
  const auto waiting = waiting_.extract(owner);
  if (waiting.empty()) return;
  std::vector<Waiter>& queue = waiting.mapped()->second.queue;
  queue.erase(FindOwner(queue, owner));
  Changed(waiting.mapped());
}

void Queues::MoveToFront(const Owner& waiter) {
  const auto entry = waiting_.at(waiter);
  std::vector<Waiter>& queue = entry->second.queue;
  const auto at = FindOwner(queue, waiter);
  std::rotate(queue.begin(), at, std::next(at));
  Changed(entry);
}

void Queues::Release(const Owner& owner, const LockItem& item) {
  const auto entry = entries_.find(item.key);
  if (entry == entries_.end()) return;
  std::vector<Holder>& holders = entry->second.holders;
  const auto holder = FindOwner(holders, owner);
  if (holder == holders.end()) return;
  // The lock was replaced by a range, which those who wait already would not see.
  if (!entry->second.queue.empty()) {
    const std::vector<Holder> ranges = RangeHolders(item.key);
    if (FindOwner(ranges, owner) != ranges.end()) return;
  }
  holder->kinds &= static_cast<wire::LockKinds>(~wire::KindBit(item.kind));
  if (holder->kinds == 0) {
    holders.erase(holder);
    held_.at(owner).erase(entry->first);
  }
  Changed(entry);
}

void Queues::ReleaseAll(const Owner& owner) {
  Dequeue(owner);
  const auto held = held_.extract(owner);
  if (held.empty()) return;
  for (const auto& [key, entry] : held.mapped()) {
    entry->second.holders.erase(FindOwner(entry->second.holders, owner));
    Changed(entry);
  }
}

void Queues::DropRows(TableId table) {
  const Bytes prefix = wire::TableLockKey(table);
  auto entry = entries_.upper_bound(prefix);
  while (entry != entries_.end() && entry->first.starts_with(prefix)) DropKey((entry++)->first);
}

void Queues::DropKey(ByteView key) {
  const auto entry = entries_.find(key);
  if (entry == entries_.end()) return;
  BOREALIS_CHECK(entry->second.queue.empty());
  for (const Holder& holder : entry->second.holders) held_.at(holder.owner).erase(entry->first);
  entries_.erase(entry);
}

std::vector<Owner> Queues::Serve() {
  std::vector<Owner> served;
  for (const Bytes& key : std::exchange(changed_, {})) {
    const auto entry = entries_.find(key);
    if (entry == entries_.end()) continue;
    std::vector<Waiter>& queue = entry->second.queue;
    for (size_t place = 0; place < queue.size();) {
      const Waiter& waiter = queue[place];
      if (!Blockers(entry->second, waiter, place, 1).empty()) {
        ++place;
        continue;
      }
      if (waiter.takes) Grant(entry, waiter.owner, waiter.kind);
      served.push_back(waiter.owner);
      waiting_.erase(waiter.owner);
      queue.erase(queue.begin() + static_cast<std::ptrdiff_t>(place));
    }
    if (queue.empty()) Changed(entry);
  }
  return served;
}

std::vector<Queues::Blocker> Queues::BlockersOf(const Owner& waiter) const {
  const auto waiting = waiting_.find(waiter);
  if (waiting == waiting_.end()) return {};
  const Entry& entry = waiting->second->second;
  const auto at = FindOwner(entry.queue, waiter);
  return Blockers(entry, *at, static_cast<size_t>(at - entry.queue.begin()), SIZE_MAX);
}

bool Queues::HasStrongLock(TableId table) const {
  const auto entry = entries_.find(wire::TableLockKey(table));
  if (entry == entries_.end()) return false;
  wire::LockKinds kinds = 0;
  for (const Holder& holder : entry->second.holders) kinds |= holder.kinds;
  for (const Waiter& waiter : entry->second.queue) kinds |= wire::KindBit(waiter.kind);
  return AnyKind(kinds, wire::IsStrongLock);
}

bool Queues::VisitEntry(const Entries::value_type& entry, const Visitor& visit) {
  return std::ranges::none_of(entry.second.holders, [&](const Holder& holder) {
    return AnyKind(holder.kinds,
                   [&](LockKind kind) { return !visit(holder.owner, entry.first, kind); });
  });
}

void Queues::VisitOwner(const Owner& owner, const Visitor& visit) const {
  const auto held = held_.find(owner);
  if (held == held_.end()) return;
  for (const auto& key_and_entry : held->second) {
    const ByteView key = key_and_entry.first;
    const wire::LockKinds kinds = FindOwner(key_and_entry.second->second.holders, owner)->kinds;
    if (AnyKind(kinds, [&](LockKind kind) { return !visit(owner, key, kind); })) return;
  }
}

void Queues::VisitKey(ByteView key, const Visitor& visit) const {
  if (const auto entry = entries_.find(key); entry != entries_.end()) VisitEntry(*entry, visit);
}

void Queues::VisitRows(ByteView first, const Visitor& visit) const {
  const ByteView table = first.substr(0, wire::kTableLockKeyBytes);
  auto entry = first == table ? entries_.upper_bound(first) : entries_.lower_bound(first);
  while (entry != entries_.end() && entry->first.starts_with(table) && VisitEntry(*entry, visit)) {
    ++entry;
  }
}

void Queues::VisitTableLocks(const Visitor& visit) const {
  for (const auto& entry : entries_) {
    if (entry.first.size() == wire::kTableLockKeyBytes && !VisitEntry(entry, visit)) return;
  }
}

std::set<TableId> Queues::TablesOfOwnersWith(size_t locks) const {
  std::set<TableId> tables;
  for (const auto& [owner, keys] : held_) {
    for (auto held = keys.begin(); keys.size() >= locks && held != keys.end();) {
      const ByteView key = (held++)->first;
      if (key.size() == wire::kTableLockKeyBytes) continue;
      tables.insert(wire::LockedTable(key));
      held = keys.lower_bound(wire::PrefixEnd(key.substr(0, wire::kTableLockKeyBytes)));
    }
  }
  return tables;
}

std::vector<Owner> Queues::OwnersOf(Incarnation incarnation) const {
  std::vector<Owner> owners;
  for (auto it = held_.lower_bound({{incarnation, 0}, 0});
       it != held_.end() && it->first.session.incarnation == incarnation; ++it) {
    owners.push_back(it->first);
  }
  return owners;
}

}  // namespace borealis::locks
