// Implements nextval and setval. docs/design/sequences.md.
//
// The state row holds the last value that was reserved, and only certified transactions move it, so
// no value is reserved twice. The leader hands out a reservation's values in order.
#include <algorithm>

#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/storage_client/sequence_client.h"

namespace borealis::catalog {
namespace {

using SequenceAction = wire::SequenceRequest::Action;
using SequenceOutcome = wire::SequenceReply::Outcome;

// Who waits for a sequence cannot be reached meanwhile: no deadlock is seen, no cancel heard.
constexpr std::chrono::milliseconds kLockTimeout(100);
constexpr std::chrono::milliseconds kReservationPoll(1);
// A failover must not skip more than this part of all that a sequence has.
constexpr int kReservedShareMax = 1024;

// Takes up to `want` values after the state and moves it. PostgreSQL's rules for bounds and CYCLE.
Result<wire::SequenceRun> Take(const SequenceDescriptor& s, SequenceState* state, uint64_t want) {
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
  const wire::SequenceRun run{.first = static_cast<int64_t>(first),
                              .increment = s.increment,
                              .count = static_cast<uint64_t>(std::min<__int128>(want, room + 1))};
  state->last_value = run.ValueAt(run.count - 1);
  state->is_called = true;
  return run;
}

// Returns a multiple of `count`, so that the ranges of a larger CACHE stay whole.
uint64_t ReservationSize(const SequenceDescriptor& s, uint64_t count, uint64_t advised) {
  const __int128 values = (static_cast<__int128>(s.max_value) - s.min_value) / s.increment;
  const auto share = static_cast<uint64_t>((values < 0 ? -values : values) / kReservedShareMax);
  return count * std::max<uint64_t>(1, std::min(advised, share) / count);
}

SequenceState WithoutUnused(SequenceState state, const wire::SequenceRun& left) {
  if (left.reservation != 0 && left.reservation == state.epoch) state.last_value = left.Previous();
  return state;
}

Status NoSuchSequence(const SequenceDescriptor& sequence) {
  return NotFound("sequence \"" + sequence.name + "\" does not exist");
}

Result<SequenceState> ReadState(txn::Txn* txn, const SequenceDescriptor& sequence) {
  ASSIGN_OR_RETURN(const auto row, txn->Get(SequenceStateKey(sequence.id)));
  if (!row) return NoSuchSequence(sequence);
  return DecodeSequenceState(*row);
}

Result<SequenceState> LockState(txn::Txn* txn, const SequenceDescriptor& sequence) {
  RETURN_IF_ERROR(txn->Lock(SequenceStateKey(sequence.id), wire::AccessKind::kUpdate).status());
  return ReadState(txn, sequence);
}

Status WriteState(txn::Txn* txn, const SequenceDescriptor& sequence, const SequenceState& state) {
  return txn->Put(SequenceStateKey(sequence.id), Encode(state), wire::AccessKind::kUpdate);
}

// Returns the descriptor at the transaction's snapshot, which may be newer than the caller's.
Result<SequenceDescriptor> CurrentDescriptor(txn::Txn* txn, const SequenceDescriptor& sequence) {
  ASSIGN_OR_RETURN(const auto row, txn->Get(SequenceKey(sequence.id)));
  if (!row) return NoSuchSequence(sequence);
  RETURN_IF_ERROR(Catalog::UseSequence(txn, sequence));
  return DecodeSequence(*row);
}

// The sequence was made, or reset, in this very transaction: its state is only there.
bool StateIsOwn(txn::Txn* txn, const SequenceDescriptor& sequence) {
  if (txn == nullptr || txn->system_writes() == 0) return false;
  const Bytes key = SequenceStateKey(sequence.id);
  bool written = false;
  txn->VisitWrites(key, wire::KeyAfter(key),
                   [&](ByteView, std::optional<ByteView>) { written = true; });
  return written;
}

}  // namespace

Result<wire::SequenceReply> Catalog::AskDispenser(SequenceAction action, TableId sequence,
                                                  uint64_t count) {
  if (sequences_ == nullptr) return wire::SequenceReply{.outcome = SequenceOutcome::kReserve};
  return sequences_->Ask({.action = action, .key = SequenceStateKey(sequence), .count = count});
}

Result<wire::SequenceRun> Catalog::Reserve(const SequenceDescriptor& sequence, uint64_t count,
                                           const wire::SequenceReply& advice) {
  wire::SequenceRun run;
  Version version;
  const auto reserve = [&](txn::Txn* txn) -> Status {
    ASSIGN_OR_RETURN(catalog::SequenceState state, LockState(txn, sequence));
    ASSIGN_OR_RETURN(const SequenceDescriptor current, CurrentDescriptor(txn, sequence));
    // What the leader has left is frozen, by an ALTER SEQUENCE that did not commit.
    state = WithoutUnused(state, advice.run);
    ASSIGN_OR_RETURN(run, Take(current, &state, ReservationSize(current, count, advice.count)));
    ASSIGN_OR_RETURN(const int64_t unique, NewRowId());
    run.reservation = state.epoch = static_cast<uint64_t>(unique);
    return WriteState(txn, sequence, state);
  };
  const Status status = Autonomous(reserve, kLockTimeout, &version);
  // After a failure there is no version, and this only lets the next writer try.
  if (sequences_ != nullptr) {
    sequences_->Tell(
        {SequenceAction::kDeposit, SequenceStateKey(sequence.id), count, run, version});
  }
  RETURN_IF_ERROR(status);
  return run.TakeFront(count);
}

Result<wire::SequenceRun> Catalog::DrawValues(txn::Txn* txn, const SequenceDescriptor& sequence,
                                              uint64_t count) {
  if (StateIsOwn(txn, sequence)) {
    // One at a time, since the caller must keep none beyond a rollback.
    ASSIGN_OR_RETURN(catalog::SequenceState state, ReadState(txn, sequence));
    ASSIGN_OR_RETURN(const wire::SequenceRun run, Take(sequence, &state, 1));
    RETURN_IF_ERROR(WriteState(txn, sequence, state));
    return run;
  }
  for (auto waited = kReservationPoll; waited < kLockTimeout; waited += kReservationPoll) {
    ASSIGN_OR_RETURN(const wire::SequenceReply reply,
                     AskDispenser(SequenceAction::kTake, sequence.id, count));
    if (reply.outcome == SequenceOutcome::kDone) return reply.run;
    if (reply.outcome == SequenceOutcome::kReserve) return Reserve(sequence, count, reply);
    RETURN_IF_ERROR(env::FiberSleep(kReservationPoll));
  }
  return DeadlineExceeded("another writer is reserving values");
}

Result<int64_t> Catalog::NextVal(txn::Txn* txn, const SequenceDescriptor& sequence) {
  ASSIGN_OR_RETURN(const wire::SequenceRun run, DrawValues(txn, sequence, 1));
  return run.first;
}

void Catalog::ReturnValues(TableId sequence, const wire::SequenceRun& unused) {
  if (sequences_ == nullptr) return;
  sequences_->Tell(
      {.action = SequenceAction::kGiveBack, .key = SequenceStateKey(sequence), .run = unused});
}

Status Catalog::SetVal(txn::Txn* txn, const SequenceDescriptor& sequence, int64_t value,
                       bool is_called) {
  if (value < sequence.min_value || value > sequence.max_value) {
    return InvalidArgument("setval: value " + std::to_string(value) +
                           " is out of bounds for sequence \"" + sequence.name + "\" (" +
                           std::to_string(sequence.min_value) + ".." +
                           std::to_string(sequence.max_value) + ")");
  }
  const auto set = [&](txn::Txn* t) -> Status {
    RETURN_IF_ERROR(LockState(t, sequence).status());
    RETURN_IF_ERROR(UseSequence(t, sequence));
    return WriteState(t, sequence, {sequence.epoch, value, is_called});
  };
  return StateIsOwn(txn, sequence) ? set(txn) : Autonomous(set, kLockTimeout);
}

Result<Catalog::SequenceState> Catalog::ReadSequence(txn::Txn* txn,
                                                     const SequenceDescriptor& sequence) {
  // Sequences ignore snapshots, so the caller's serves only for one that is its own or is gone.
  Result<catalog::SequenceState> state = NoSuchSequence(sequence);
  if (!StateIsOwn(txn, sequence)) {
    ASSIGN_OR_RETURN(const auto reply, AskDispenser(SequenceAction::kPeek, sequence.id));
    if (reply.run.reservation != 0) return SequenceState{reply.run.Previous(), true};
    const std::unique_ptr<txn::Txn> newest = manager_->Begin({});
    newest->BeginStatement();
    state = ReadState(newest.get(), sequence);
  }
  if (state.code() == Code::kNotFound) state = ReadState(txn, sequence);
  if (!state.ok()) return state.status();
  return SequenceState{state->last_value, state->is_called};
}

// The leader's values are frozen, so the next draw needs a reservation, which conflicts with the
// caller's write of the state row.
Result<Catalog::SequenceState> Catalog::TakeOverSequence(txn::Txn* txn,
                                                         const SequenceDescriptor& sequence) {
  ASSIGN_OR_RETURN(catalog::SequenceState state, LockState(txn, sequence));
  if (!StateIsOwn(txn, sequence)) {
    ASSIGN_OR_RETURN(const auto reply, AskDispenser(SequenceAction::kFreeze, sequence.id));
    state = WithoutUnused(state, reply.run);
  }
  return SequenceState{state.last_value, state.is_called};
}

}  // namespace borealis::catalog
