// A transaction's accesses by key, with the undo log for its savepoints. Both move to temporary
// files when they grow (docs/design/memory.md). Internal to the module.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/wire/request.h"
#include "writer-node/spill/record_stack.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::txn {

// Everything that a transaction does with one key.
struct KeyAccess {
  static constexpr uint64_t kNoBase = UINT64_MAX;  // no access of that kind was made
  // The access was made before its statement had a snapshot.
  static constexpr uint64_t kPendingBase = UINT64_MAX - 1;

  uint64_t& base_of(wire::AccessKind kind) { return base[static_cast<size_t>(kind) - 1]; }
  uint64_t base_of(wire::AccessKind kind) const { return base[static_cast<size_t>(kind) - 1]; }
  bool written() const { return op != wire::Op::kNone; }
  // Returns whether the key is written or locked, and not only read.
  bool needs_certification() const;
  bool empty() const;

  // By kind, the oldest snapshot under which an access of that kind was made.
  std::array<uint64_t, 6> base{kNoBase, kNoBase, kNoBase, kNoBase, kNoBase, kNoBase};
  wire::Op op = wire::Op::kNone;
  wire::AccessKind write_kind = wire::AccessKind::kUpdate;  // when op is set
  ByteView value;  // borrowed: valid until the next call of the buffer or cursor
};

// Used by its transaction's fiber. Only Spill(), UndoTo() and Cursor::Next() may block it.
//
// A failed read of a temporary file leaves the buffer broken: status() keeps the error, and answers
// are unreliable from then on. Check status() before acting on them.
class WriteBuffer {
 public:
  using Edit = std::function<void(KeyAccess*)>;

  WriteBuffer(spill::Workspace* workspace, size_t memory_bytes);

  // Returns an empty access for a key that was not touched.
  KeyAccess Find(ByteView key) const;
  // Edits a key's access, and logs how to undo that. `locked` is the row lock that came with the
  // change, or 0.
  void Change(ByteView key, uint8_t locked, const Edit& edit);
  // Does the same for a key that has no access, without searching the temporary files for it.
  void ChangeUntouched(ByteView key, const KeyAccess& access);
  // Edits it as part of the last Change(), which was of the same key.
  void Amend(ByteView key, const Edit& edit);
  // Makes `base` the base of all pending accesses, in constant time.
  void ResolvePending(Version base);
  // Moves data to disk if too much is in memory; call it after changes. Also returns status(). A
  // failed write loses nothing.
  Status Spill();
  void Clear();

  // Returns the length of the undo log.
  size_t position() const { return undo_.size(); }
  // Logs a function that UndoTo() calls when it passes this position.
  void OnUndo(std::function<void()> action);
  // Called for each change that is undone, newest first. It may edit the state that is restored.
  using OnUndone = std::function<void(ByteView key, uint8_t locked, const KeyAccess& undone,
                                      KeyAccess* restored)>;
  // With `keep_locks` the row locks of the undone changes are logged again, so that going back
  // further still finds them.
  void UndoTo(size_t position, bool keep_locks, const OnUndone& on_undone);
  void ForgetUndo();

  const Status& status() const { return status_; }
  bool has_writes() const { return written_keys_ > 0; }
  bool needs_certification() const { return certified_keys_ > 0; }
  // Returns the number of written keys in each index of a user table.
  using WritesByIndex = std::map<std::pair<TableId, IndexId>, uint64_t>;
  const WritesByIndex& writes_by_index() const { return writes_by_index_; }
  // Returns the oldest base that any access has had, or KeyAccess::kNoBase.
  uint64_t oldest_base() const { return oldest_base_; }
  // Returns about the size of the accesses in a commit request.
  size_t bytes() const { return bytes_; }
  // Returns the same for the overwritten values in the undo log.
  size_t undo_bytes() const { return undo_bytes_; }

  // Walks the accesses of [start, end) in key order; an empty `end` is no bound. The buffer must
  // not change meanwhile. A long walk gives way to other fibers.
  class Cursor {
   public:
    explicit Cursor(const WriteBuffer& buffer, ByteView start = {}, ByteView end = {},
                    bool reverse = false)
        : buffer_(buffer), entries_(buffer.accesses_, start, end, reverse) {}
    // Returns false at the end, or when the buffer is broken.
    bool Next();
    // As Next(), but skips keys that are not written.
    bool NextWrite();
    ByteView key() const { return entries_.key(); }
    const KeyAccess& access() const { return access_; }

   private:
    const WriteBuffer& buffer_;
    spill::SpillMap::Cursor entries_;
    KeyAccess access_;
    size_t steps_ = 0;
  };

 private:
  // Appends all of the access but its value.
  void SerializeHead(const KeyAccess& access, Bytes* out);
  KeyAccess Deserialize(ByteView bytes) const;
  void Replace(ByteView key, const KeyAccess& before, const KeyAccess& after);
  void LogUndo(ByteView key, uint8_t locked, const KeyAccess& before);
  void UndoOne(ByteView record, spill::RecordStack* kept_locks, const OnUndone& on_undone);
  void Break(const Status& status) const;

  spill::Workspace* const workspace_;
  spill::SpillMap accesses_;
  spill::RecordStack undo_;
  std::vector<std::function<void()>> undo_actions_;
  // A pending base is stored as the position in this list that its version will get.
  std::vector<uint64_t> resolved_;
  bool has_pending_ = false;
  uint64_t oldest_base_ = KeyAccess::kNoBase;
  size_t written_keys_ = 0;
  WritesByIndex writes_by_index_;
  size_t certified_keys_ = 0;
  size_t bytes_ = 0;
  size_t undo_bytes_ = 0;
  Bytes record_;  // scratch space
  Bytes head_;    // the same
  mutable Status status_;
};

}  // namespace borealis::txn
