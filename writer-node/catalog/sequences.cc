// Sequences: nextval from cached ranges, setval. A range is taken by an autonomous transaction on
// the sequence's state row, so it is never handed out twice, also when the writer dies: what was
// left of its range is a gap then.
#include <algorithm>
#include <limits>
#include <utility>

#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/encoding.h"

namespace borealis::catalog {
namespace {

constexpr uint64_t kRangeMax = 1024;
// Who waits for a sequence cannot be reached meanwhile: no deadlock is seen, no cancel heard.
constexpr std::chrono::milliseconds kLockTimeout(100);
// A range is meant to last so long: one that is used up sooner is followed by one twice as large.
// It is not used for longer. Other writers have handed out higher values meanwhile, and whoever
// reads on from the last id that it saw would miss what came below.
constexpr env::Duration kRangeTime = std::chrono::seconds(1);

struct Taken {
  int64_t first = 0;
  uint64_t count = 0;
};

// Takes up to `want` values after the state and moves it. PostgreSQL's rules for bounds and CYCLE.
Result<Taken> Take(const SequenceDescriptor& s, SequenceState* state, uint64_t want) {
  const __int128 step = s.increment;
  __int128 first = state->is_called ? static_cast<__int128>(state->last_value) + step
                                    : static_cast<__int128>(state->last_value);
  if (first > s.max_value || first < s.min_value) {
    if (!s.cycle) {
      const bool up = s.increment > 0;
      return ResourceExhausted("nextval: reached " + std::string(up ? "maximum" : "minimum") +
                               " value of sequence \"" + s.name + "\" (" +
                               std::to_string(up ? s.max_value : s.min_value) + ")");
    }
    first = s.increment > 0 ? s.min_value : s.max_value;
  }
  const __int128 room = s.increment > 0 ? (static_cast<__int128>(s.max_value) - first) / step
                                        : (first - s.min_value) / -step;
  Taken taken;
  taken.first = static_cast<int64_t>(first);
  taken.count = static_cast<uint64_t>(std::min<__int128>(want, room + 1));
  state->last_value = static_cast<int64_t>(first + step * static_cast<__int128>(taken.count - 1));
  state->is_called = true;
  return taken;
}

Result<SequenceState> ReadState(txn::Txn* txn, const SequenceDescriptor& sequence) {
  ASSIGN_OR_RETURN(const auto row, txn->Get(SequenceStateKey(sequence.id)));
  if (!row) return NotFound("sequence \"" + sequence.name + "\" does not exist");
  return DecodeSequenceState(*row);
}

bool HasWritten(txn::Txn* txn, const Bytes& key) {
  bool written = false;
  txn->VisitWrites(key, wire::KeyAfter(key),
                   [&](ByteView, std::optional<ByteView>) { written = true; });
  return written;
}

// The sequence was made, or reset, in this very transaction: its state is only there.
bool StateIsOwn(txn::Txn* txn, const SequenceDescriptor& sequence) {
  return txn != nullptr && txn->system_writes() != 0 &&
         HasWritten(txn, SequenceStateKey(sequence.id));
}

}  // namespace

Status Catalog::Refill(const SequenceDescriptor& sequence, SequenceRange* range) {
  const env::Clock& clock = env::CurrentFiberLoop().clock();
  uint64_t want = 1;
  if (range->size > 0 && range->epoch == sequence.epoch) {
    const env::Duration lasted = clock.Monotonic() - range->refilled;
    const auto used = static_cast<int64_t>(range->size - range->left);
    const int64_t next = lasted < kRangeTime ? used * 2 : used * kRangeTime / lasted;
    want = std::clamp<uint64_t>(static_cast<uint64_t>(next), 1, kRangeMax);
  }
  // Only the first attempt may give back what is left: of one whose outcome is not known others may
  // have taken it since.
  uint64_t rest = std::exchange(range->left, 0);
  Taken taken;
  uint64_t epoch = 0;
  RETURN_IF_ERROR(Autonomous(
      [&](txn::Txn* txn) -> Status {
        const Bytes key = SequenceStateKey(sequence.id);
        RETURN_IF_ERROR(txn->Lock(key, wire::AccessKind::kUpdate).status());
        ASSIGN_OR_RETURN(catalog::SequenceState state, ReadState(txn, sequence));
        RETURN_IF_ERROR(UseSequence(txn, sequence));
        epoch = state.epoch;
        // What is left of the range goes back unless a value was taken since: one writer alone
        // leaves no gaps.
        const uint64_t left = std::exchange(rest, 0);
        const bool same = range->epoch == state.epoch && sequence.epoch == state.epoch;
        if (same && left > 0 && !sequence.cycle &&
            state.last_value == range->next + static_cast<int64_t>(left - 1) * sequence.increment) {
          state.last_value = range->next - sequence.increment;
        }
        ASSIGN_OR_RETURN(taken, Take(sequence, &state, want));
        return txn->Put(key, Encode(state), wire::AccessKind::kUpdate);
      },
      kLockTimeout));
  range->epoch = epoch;
  range->next = taken.first;
  range->left = taken.count;
  range->size = taken.count;
  range->refilled = clock.Monotonic();
  return Status::Ok();
}

Result<int64_t> Catalog::NextVal(txn::Txn* txn, const SequenceDescriptor& sequence) {
  if (StateIsOwn(txn, sequence)) {
    ASSIGN_OR_RETURN(catalog::SequenceState state, ReadState(txn, sequence));
    ASSIGN_OR_RETURN(const Taken taken, Take(sequence, &state, 1));
    RETURN_IF_ERROR(
        txn->Put(SequenceStateKey(sequence.id), Encode(state), wire::AccessKind::kUpdate));
    return taken.first;
  }
  std::unique_ptr<SequenceRange>& slot = sequence_ranges_[sequence.id];
  if (!slot) slot = std::make_unique<SequenceRange>(env::CurrentFiberLoop());
  SequenceRange* range = slot.get();
  const env::Clock& clock = env::CurrentFiberLoop().clock();
  const auto usable = [&] {
    return range->left != 0 && range->epoch >= sequence.epoch &&
           clock.Monotonic() - range->refilled < kRangeTime;
  };
  while (!usable()) {
    env::FiberMutexLock lock(range->mutex);
    if (usable()) break;  // another fiber refilled it
    RETURN_IF_ERROR(Refill(sequence, range));
  }
  const int64_t value = range->next;
  if (--range->left > 0) range->next += sequence.increment;
  return value;
}

Status Catalog::SetVal(txn::Txn* txn, const SequenceDescriptor& sequence, int64_t value,
                       bool is_called) {
  if (value < sequence.min_value || value > sequence.max_value) {
    return InvalidArgument("setval: value " + std::to_string(value) +
                           " is out of bounds for sequence \"" + sequence.name + "\" (" +
                           std::to_string(sequence.min_value) + ".." +
                           std::to_string(sequence.max_value) + ")");
  }
  // An autonomous transaction would wait for ever for a descriptor that the caller has written.
  const bool own =
      StateIsOwn(txn, sequence) || (txn != nullptr && HasWritten(txn, SequenceKey(sequence.id)));
  auto set = [&](txn::Txn* t) -> Status {
    RETURN_IF_ERROR(t->Lock(SequenceStateKey(sequence.id), wire::AccessKind::kUpdate).status());
    ASSIGN_OR_RETURN(const auto row, t->Get(SequenceKey(sequence.id)));
    if (!row) return NotFound("sequence \"" + sequence.name + "\" does not exist");
    ASSIGN_OR_RETURN(SequenceDescriptor next, DecodeSequence(*row));
    ASSIGN_OR_RETURN(catalog::SequenceState state, ReadState(t, sequence));
    next.epoch = state.epoch = std::max(next.epoch, state.epoch) + 1;
    state.last_value = value;
    state.is_called = is_called;
    RETURN_IF_ERROR(t->Put(SequenceKey(sequence.id), Encode(next), wire::AccessKind::kNoKeyUpdate));
    return t->Put(SequenceStateKey(sequence.id), Encode(state), wire::AccessKind::kUpdate);
  };
  RETURN_IF_ERROR(own ? set(txn) : Autonomous(set, kLockTimeout));
  if (auto it = sequence_ranges_.find(sequence.id); it != sequence_ranges_.end()) {
    it->second->left = 0;  // not erased: another fiber may be refilling it
  }
  return Status::Ok();
}

Result<Catalog::SequenceState> Catalog::ReadSequence(txn::Txn* txn,
                                                     const SequenceDescriptor& sequence) {
  ASSIGN_OR_RETURN(const catalog::SequenceState state, ReadState(txn, sequence));
  const auto cached = sequence_ranges_.find(sequence.id);
  if (cached != sequence_ranges_.end() && !sequence.cycle) {
    const SequenceRange& range = *cached->second;
    const bool newest =
        range.left > 0 && range.epoch == state.epoch &&
        state.last_value == range.next + static_cast<int64_t>(range.left - 1) * sequence.increment;
    if (newest) return SequenceState{range.next - sequence.increment, true};
  }
  return SequenceState{state.last_value, state.is_called};
}

Result<Catalog::SequenceState> Catalog::TakeOverSequence(txn::Txn* txn,
                                                         const SequenceDescriptor& sequence) {
  ASSIGN_OR_RETURN(const SequenceState state, ReadSequence(txn, sequence));
  // No fiber runs in between, so no value above the one that was read leaves the range.
  const auto cached = sequence_ranges_.find(sequence.id);
  if (cached != sequence_ranges_.end()) cached->second->left = 0;
  return state;
}

}  // namespace borealis::catalog
