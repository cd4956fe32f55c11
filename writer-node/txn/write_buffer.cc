// An access is stored as
//   u8 op, u8 write kind, u8 bit set of the kinds that have a base,
//   a varint for each of them: version * 2, or position in resolved_ * 2 + 1,
//   the value.
// A record of the undo log is u8 lock, varint key length, key, and the access as it was. An empty
// record stands for the last of undo_actions_.
#include "writer-node/txn/write_buffer.h"

#include <algorithm>
#include <utility>

#include "common/env/give_way.h"

namespace borealis::txn {
namespace {

constexpr size_t kStepsPerYield = 512;

size_t RequestBytesOf(ByteView key, const KeyAccess& access) {
  return key.size() + access.value.size() + wire::kAccessRecordBytes;
}

}  // namespace

bool KeyAccess::needs_certification() const {
  return written() ||
         std::any_of(base.begin(), base.begin() + 4, [](uint64_t b) { return b != kNoBase; });
}

bool KeyAccess::empty() const {
  return !written() &&
         std::all_of(base.begin(), base.end(), [](uint64_t b) { return b == kNoBase; });
}

WriteBuffer::WriteBuffer(spill::Workspace* workspace, size_t memory_bytes)
    : workspace_(workspace), accesses_({workspace}, memory_bytes), undo_({workspace}) {}

void WriteBuffer::SerializeHead(const KeyAccess& access, Bytes* out) {
  PutU8(out, static_cast<uint8_t>(access.op));
  PutU8(out, static_cast<uint8_t>(access.write_kind));
  const size_t kinds_at = out->size();
  PutU8(out, 0);
  for (size_t i = 0; i < access.base.size(); ++i) {
    if (access.base[i] == KeyAccess::kNoBase) continue;
    (*out)[kinds_at] = static_cast<char>((*out)[kinds_at] | (1 << i));
    const bool pending = access.base[i] == KeyAccess::kPendingBase;
    has_pending_ |= pending;
    if (!pending) oldest_base_ = std::min(oldest_base_, access.base[i]);
    PutVarint(out, pending ? resolved_.size() * 2 + 1 : access.base[i] * 2);
  }
}

KeyAccess WriteBuffer::Deserialize(ByteView bytes) const {
  ByteReader in(bytes);
  KeyAccess access;
  access.op = static_cast<wire::Op>(in.U8());
  access.write_kind = static_cast<wire::AccessKind>(in.U8());
  const uint8_t kinds = in.U8();
  for (size_t i = 0; i < access.base.size(); ++i) {
    if ((kinds & (1 << i)) == 0) continue;
    const uint64_t stored = in.Varint();
    access.base[i] = stored % 2 == 0                 ? stored / 2
                     : stored / 2 < resolved_.size() ? resolved_[stored / 2]
                                                     : KeyAccess::kPendingBase;
  }
  access.value = in.Take(in.left());
  return access;
}

void WriteBuffer::Break(const Status& status) const {
  if (status_.ok()) status_ = status.WithContext("the transaction's changes are lost");
}

KeyAccess WriteBuffer::Find(ByteView key) const {
  const auto found = accesses_.Find(key);
  if (!found.ok()) Break(found.status());
  return found.ok() && found->has_value() ? Deserialize(**found) : KeyAccess();
}

void WriteBuffer::Replace(ByteView key, const KeyAccess& before, const KeyAccess& after) {
  const auto change = [&](auto measure) -> size_t { return measure(after) - measure(before); };
  written_keys_ += change([](const KeyAccess& a) { return size_t{a.written()}; });
  certified_keys_ += change([](const KeyAccess& a) { return size_t{a.needs_certification()}; });
  bytes_ += change([&](const KeyAccess& a) { return a.empty() ? 0 : RequestBytesOf(key, a); });
  if (before.written() != after.written()) {
    const auto prefix = wire::ParseKeyPrefix(key);
    if (prefix && prefix->keyspace == wire::Keyspace::kUser) {
      uint64_t& count = writes_by_index_[{prefix->table, prefix->index}];
      count = after.written() ? count + 1 : count - 1;
    }
  }
  if (after.empty()) return accesses_.Erase(key);
  head_.clear();
  SerializeHead(after, &head_);
  accesses_.Put(key, head_, after.value);
}

void WriteBuffer::LogUndo(ByteView key, uint8_t locked, const KeyAccess& before) {
  record_.clear();
  PutU8(&record_, locked);
  PutVarint(&record_, key.size());
  record_.append(key);
  SerializeHead(before, &record_);
  record_.append(before.value);
  undo_.Push(record_);
  if (before.written()) undo_bytes_ += RequestBytesOf(key, before);
}

void WriteBuffer::Change(ByteView key, uint8_t locked, const Edit& edit) {
  const KeyAccess before = Find(key);
  LogUndo(key, locked, before);
  KeyAccess after = before;
  edit(&after);
  Replace(key, before, after);
}

void WriteBuffer::ChangeUntouched(ByteView key, const KeyAccess& access) {
  LogUndo(key, 0, KeyAccess());
  Replace(key, KeyAccess(), access);
}

void WriteBuffer::Amend(ByteView key, const Edit& edit) {
  const KeyAccess before = Find(key);
  KeyAccess after = before;
  edit(&after);
  Replace(key, before, after);
}

void WriteBuffer::ResolvePending(Version base) {
  if (!std::exchange(has_pending_, false)) return;
  resolved_.push_back(base.value());
  oldest_base_ = std::min(oldest_base_, base.value());
}

Status WriteBuffer::Spill() {
  RETURN_IF_ERROR(status_);
  RETURN_IF_ERROR(undo_.Spill());
  return accesses_.Spill();
}

void WriteBuffer::OnUndo(std::function<void()> action) {
  undo_.Push({});
  undo_actions_.push_back(std::move(action));
}

void WriteBuffer::UndoOne(ByteView record, spill::RecordStack* kept_locks,
                          const OnUndone& on_undone) {
  if (record.empty()) {
    undo_actions_.back()();
    return undo_actions_.pop_back();
  }
  ByteReader in(record);
  const uint8_t locked = in.U8();
  const ByteView key = in.Take(in.Varint());
  if (locked != 0 && kept_locks != nullptr) {
    kept_locks->Push(record.substr(0, record.size() - in.left()));
  }
  KeyAccess restored = Deserialize(in.Take(in.left()));
  if (restored.written()) undo_bytes_ -= RequestBytesOf(key, restored);
  const KeyAccess undone = Find(key);
  on_undone(key, locked, undone, &restored);
  Replace(key, undone, restored);
}

// Undoing needs disk space too. Without it the buffer breaks, as memory would grow without bound.
void WriteBuffer::UndoTo(size_t position, bool keep_locks, const OnUndone& on_undone) {
  spill::RecordStack kept({workspace_});
  Bytes record;
  const auto succeeded = [this](const Status& status) {
    if (!status.ok()) Break(status);
    return status.ok();
  };
  while (undo_.size() > position && succeeded(undo_.Pop(&record))) {
    UndoOne(record, keep_locks ? &kept : nullptr, on_undone);
    if (!succeeded(kept.Spill()) || !succeeded(Spill())) return;
    if (undo_.size() % kStepsPerYield == kStepsPerYield - 1) env::GiveWay();
  }
  while (kept.size() > 0 && succeeded(kept.Pop(&record))) {
    ByteReader in(record);
    const uint8_t locked = in.U8();
    const ByteView key = in.Take(in.Varint());
    LogUndo(key, locked, Find(key));
    if (!succeeded(undo_.Spill())) return;
    if (kept.size() % kStepsPerYield == kStepsPerYield - 1) env::GiveWay();
  }
}

void WriteBuffer::ForgetUndo() {
  undo_.Clear();
  undo_actions_.clear();
  undo_bytes_ = 0;
}

void WriteBuffer::Clear() {
  ForgetUndo();
  accesses_.Clear();
  writes_by_index_.clear();
  written_keys_ = certified_keys_ = bytes_ = 0;
}

bool WriteBuffer::Cursor::Next() {
  if (++steps_ % kStepsPerYield == 0) env::GiveWay();
  const Result<bool> more = entries_.Next();
  if (!more.ok()) buffer_.Break(more.status());
  if (!more.ok() || !*more) return false;
  access_ = buffer_.Deserialize(entries_.value());
  return true;
}

bool WriteBuffer::Cursor::NextWrite() {
  while (Next()) {
    if (access_.written()) return true;
  }
  return false;
}

}  // namespace borealis::txn
