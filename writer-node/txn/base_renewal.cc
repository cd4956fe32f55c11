#include "writer-node/txn/base_renewal.h"

#include <algorithm>

namespace borealis::txn {
namespace {

constexpr size_t kKeysPerCheck = 1024;
constexpr size_t kChecksPerTick = 256;

}  // namespace

BaseRenewal::~BaseRenewal() {
  for (const Check& check : checks_) client_->Close(check.owner, Version(), /*complete=*/true);
}

void BaseRenewal::Add(const wire::LockItem& item, Version from) {
  proofs_.insert_or_assign({item.key, item.kind}, Proof{from, from});
}

// An answer carries the leader's version when it was sent, which may be newer than the check. The
// version that was heard before the question is not. A deposed leader may be behind even that.
void BaseRenewal::Apply(const Check& check) {
  const locks::LockAnswer& answer = *check.answer;
  if (answer.outcome != wire::LockOutcome::kGranted) return;
  // Only the first changed key is named, so the others are asked for again.
  const bool changed = !answer.items.empty();
  for (const wire::LockItem& item : changed ? answer.items : check.items) {
    const auto proof = proofs_.find({item.key, item.kind});
    if (proof == proofs_.end() || proof->second.to != check.from) continue;
    proof->second.ended = changed;
    if (!changed) proof->second.to = std::max(check.from, std::min(check.heard, answer.version));
  }
}

void BaseRenewal::Ask(std::vector<wire::LockItem> items, Version from) {
  Check& check =
      checks_.emplace_back(Check{client_->Open(0), items, from, client_->leader_version()});
  client_->Acquire(check.owner, {std::move(items), wire::LockPolicy::kCheck, from},
                   [&check](locks::LockAnswer answer) { check.answer = std::move(answer); });
}

void BaseRenewal::Tick() {
  std::erase_if(checks_, [this](const Check& check) {
    if (!check.answer) return false;
    Apply(check);
    client_->Close(check.owner, Version(), /*complete=*/true);
    return true;
  });
  if (!checks_.empty() || !client_->welcomed()) return;
  // A request names one version and one table. The oldest go first.
  std::map<std::pair<Version, TableId>, std::vector<wire::LockItem>> groups;
  for (const auto& [lock, proof] : proofs_) {
    if (proof.ended || !proof.to || proof.to >= client_->leader_version()) continue;
    groups[{proof.to, wire::LockedTable(lock.first)}].push_back({lock.first, lock.second});
  }
  for (auto& [group, items] : groups) {
    while (!items.empty() && checks_.size() < kChecksPerTick) {
      const auto last = items.end() - static_cast<ptrdiff_t>(std::min(items.size(), kKeysPerCheck));
      Ask({std::make_move_iterator(last), std::make_move_iterator(items.end())}, group.first);
      items.erase(last, items.end());
    }
  }
}

std::optional<wire::LockKind> BaseRenewal::StrongestLock(ByteView key) const {
  const auto after = proofs_.upper_bound({Bytes(key), wire::LockKind::kUpdate});
  if (after == proofs_.begin() || std::prev(after)->first.first != key) return std::nullopt;
  return std::prev(after)->first.second;
}

// Whatever conflicts with a mode conflicts with the stronger ones, so their proofs count too.
Version BaseRenewal::Renewed(ByteView key, wire::LockKind kind, Version base) const {
  Version renewed = base;
  for (auto it = proofs_.lower_bound({Bytes(key), kind});
       it != proofs_.end() && it->first.first == key; ++it) {
    if (it->second.from <= base) renewed = std::max(renewed, it->second.to);
  }
  return renewed;
}

}  // namespace borealis::txn
