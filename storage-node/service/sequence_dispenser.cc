#include "storage-node/service/sequence_dispenser.h"

#include <algorithm>

namespace borealis::service {
namespace {

// A run that is used up sooner is followed by one twice as long, and otherwise by one half as long.
// So a failover skips about as many values as a second or two use.
constexpr env::Duration kRunTime = std::chrono::seconds(1);
constexpr uint64_t kRunCountMin = 32;
constexpr uint64_t kRunCountMax = 1u << 16;
// After this long, a writer that was told to reserve is no longer waited for.
constexpr env::Duration kReservingTime = std::chrono::seconds(1);
constexpr size_t kSequencesMax = 100'000;

}  // namespace

void SequenceDispenser::EnterTerm(Term term) {
  if (term != term_) sequences_.clear();
  term_ = term;
}

wire::SequenceReply SequenceDispenser::Serve(const wire::SequenceRequest& request,
                                             env::MonotonicTime now) {
  using Action = wire::SequenceRequest::Action;
  auto found = sequences_.find(request.key);
  if (found == sequences_.end()) {
    if (request.action != Action::kTake) return {};
    if (sequences_.size() >= kSequencesMax) sequences_.erase(sequences_.begin());
    found = sequences_.try_emplace(Bytes(request.key)).first;
  }
  Sequence* sequence = &found->second;
  switch (request.action) {
    case Action::kTake:
      return Take(sequence, request.count, now);
    case Action::kDeposit:
      Deposit(sequence, request, now);
      break;
    case Action::kGiveBack:
      GiveBack(sequence, request.run);
      break;
    case Action::kFreeze:
      sequence->frozen = true;
      break;
    case Action::kPeek:
      break;
  }
  return {.run = sequence->left};
}

wire::SequenceReply SequenceDispenser::Take(Sequence* sequence, uint64_t count,
                                            env::MonotonicTime now) {
  using Outcome = wire::SequenceReply::Outcome;
  if (sequence->left.count > 0 && !sequence->frozen) {
    const wire::SequenceRun run = sequence->left.TakeFront(count);
    sequence->taken += run.count;
    return {.run = run};
  }
  if (now < sequence->reserving_until) return {.outcome = Outcome::kWait};
  sequence->reserving_until = now + kReservingTime;
  const uint64_t last = std::min(sequence->deposited_count, kRunCountMax);
  const bool quick = sequence->taken >= last && now - sequence->deposited < kRunTime;
  return {Outcome::kReserve, std::clamp(quick ? 2 * last : last / 2, kRunCountMin, kRunCountMax),
          sequence->left};
}

void SequenceDispenser::Deposit(Sequence* sequence, const wire::SequenceRequest& request,
                                env::MonotonicTime now) {
  sequence->reserving_until = {};
  // A run that a later write has overtaken would be out of order, or survive a setval.
  if (!request.version || request.version != sequence->written) return;
  sequence->written = Version();
  sequence->left = request.run;
  sequence->taken = sequence->left.TakeFront(request.count).count;
  sequence->frozen = false;
  sequence->deposited = now;
  sequence->deposited_count = request.run.count;
}

// Values can go back only while they are the last ones that were handed out.
void SequenceDispenser::GiveBack(Sequence* sequence, const wire::SequenceRun& run) {
  wire::SequenceRun& left = sequence->left;
  if (run.reservation != left.reservation || run.ValueAt(run.count) != left.first ||
      run.count >= sequence->taken) {
    return;
  }
  left.first = run.first;
  left.count += run.count;
  sequence->taken -= run.count;
}

void SequenceDispenser::OnAccepted(Version version, const wire::RequestView& request) {
  if (sequences_.empty()) return;
  wire::Access access;
  for (auto cursor = request.accesses(); cursor.Next(&access);) {
    const bool system = access.key[0] == static_cast<char>(wire::Keyspace::kSystem);
    if (!system || access.op == wire::Op::kNone) continue;
    const auto found = sequences_.find(access.key);
    if (found == sequences_.end()) continue;
    if (access.op == wire::Op::kDelete) {
      sequences_.erase(found);
      continue;
    }
    found->second.left = {};
    found->second.taken = 0;
    found->second.written = version;
  }
}

}  // namespace borealis::service
