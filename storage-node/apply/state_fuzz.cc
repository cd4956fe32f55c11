// The state machine's inputs: entries, the verdicts stored for them, and its saved state. The first
// byte chooses:
//   0  a saved state of the input's bytes
//   1  one whose checksums are right, with the input as one of its sections
//   2  one of the sample's entries, replayed with the input as its stored verdicts
//   3  entries of the input's bytes
//   4  well-formed entries over few ids and keys, in any order that a confused writer may send
#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/testing/fuzz/fuzz.h"
#include "common/wire/keys.h"
#include "common/wire/log_entry.h"
#include "storage-node/apply/state_machine.h"

namespace borealis::testing {
namespace {

using apply::StateMachine;

constexpr certifier::Options kOptions{.window_keys_max = 4, .bucket_bits = 4};
constexpr size_t kStateHeaderBytes = 28;  // docs/formats/state.md
constexpr size_t kStepsMax = 64;

// An entry in six bytes, all of which mean something.
enum Kind : uint8_t {
  kAllocate,
  kWhole,
  kChunk,
  kFinal,
  kLock,
  kResolve,
  kFence,
  kWatermark,
  kKinds
};
struct Step {
  uint8_t kind, writer, sequence, key, base, more;
};

Bytes RequestOf(const Step& step, TxnId txn, uint64_t watermark) {
  const Bytes key =
      wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(7), IndexId(1 + step.key / 4 % 2)) +
      static_cast<char>('a' + step.key % 4);
  const Version base(step.base % 16);
  const uint64_t before = step.more / 16 % 4;
  const int kind = step.kind % kKinds;
  wire::RequestBuilder builder;
  if (kind == kChunk) builder.SetPart({wire::Part::kChunk, 1u + step.more % 16, before});
  if (kind == kFinal) builder.SetPart({wire::Part::kFinal, 0, before});
  if ((step.key & 8) != 0) {
    builder.AddPoint(wire::AccessKind::kShare, wire::Op::kNone, key, "", base);
  } else {
    builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, key, "v", base);
  }
  if ((step.key & 16) != 0 && kind != kChunk) builder.AddReadRange(key, key + "z", base);
  wire::CommitBodyBuilder body;
  body.Add(builder.Finish(txn, watermark));
  return wire::EncodeEntry(wire::EntryType::kCommit, body.body());
}

Bytes EntryOf(const Step& step) {
  const TxnId txn{Incarnation(1 + step.writer % 4), 1u + step.sequence % 16};
  const uint64_t watermark = step.sequence / 16;
  const Bytes name(1, static_cast<char>('a' + step.key % 4));
  wire::IncarnationEntry incarnation;
  switch (step.kind % kKinds) {
    case kAllocate:
      incarnation.nonce = 1 + step.sequence;
      incarnation.writer_name = name;
      incarnation.rank = step.more % 4;
      return wire::EncodeIncarnation(incarnation);
    case kFence:
      incarnation.action = wire::IncarnationEntry::Action::kFence;
      incarnation.target = txn.incarnation;
      return wire::EncodeIncarnation(incarnation);
    case kLock:
      return wire::EncodeLock({static_cast<wire::LockEntry::Action>(1 + step.more % 3),
                               static_cast<wire::LockMode>(2 - step.more / 4 % 2), txn, watermark,
                               step.base % 4u, name});
    case kResolve:
      return wire::EncodeResolve(txn);
    case kWatermark:
      return wire::EncodeVerdictWatermark(txn);
    default:
      return RequestOf(step, txn, watermark);
  }
}

// They leave something in every part of every section.
constexpr Step kSampleSteps[] = {
    {kAllocate, 0, 0, 0, 0, 1}, {kAllocate, 0, 1, 1, 0, 0}, {kAllocate, 0, 2, 2, 0, 0},
    {kFence, 2, 0, 0, 0, 0},    {kWhole, 0, 0, 0, 0, 0},    {kWhole, 0, 1, 0, 0, 0},
    {kWhole, 0, 2, 1, 1, 0},    {kWhole, 0, 3, 18, 2, 0},   {kWhole, 0, 4, 11, 3, 0},
    {kWhole, 0, 5, 0, 4, 0},    {kResolve, 0, 6, 0, 0, 0},  {kChunk, 1, 1, 4, 5, 0},
    {kFinal, 1, 0, 5, 5, 16},   {kChunk, 1, 3, 6, 6, 2},    {kLock, 0, 7, 0, 0, 0},
    {kLock, 1, 7, 0, 0, 0}};
// And these go on from there: they use what was loaded, and push it out of the window.
constexpr Step kLaterSteps[] = {
    {kFinal, 1, 2, 7, 6, 16}, {kLock, 0, 7, 0, 0, 2},     {kWhole, 0, 8, 22, 0, 0},
    {kWhole, 0, 9, 0, 6, 0},  {kWhole, 0, 10, 1, 6, 0},   {kWhole, 0, 11, 2, 6, 0},
    {kWhole, 0, 12, 3, 6, 0}, {kAllocate, 0, 9, 1, 0, 0}, {kFence, 0, 0, 0, 0, 0}};

Result<apply::Decided> Decide(StateMachine* machine, ByteView payload) {
  auto owner = std::make_shared<const Bytes>(payload);
  return machine->Decide(machine->index().Next(), owner, *owner);
}

struct Sample {
  Sample() {
    StateMachine machine(kOptions, true);
    for (const Step& step : kSampleSteps) {
      entries.push_back(EntryOf(step));
      stored.push_back(Decide(&machine, entries.back())->entry->stored_verdicts);
    }
    state = machine.Save();
    for (ByteReader in(ByteView(state).substr(kStateHeaderBytes)); in.left() > 0;) {
      in.U64();  // tag and checksum
      sections.emplace_back(in.Take(in.U64()));
    }
    BOREALIS_CHECK(sections.size() == 6 && StateWith(0, sections[0]) == state);
  }

  Bytes StateWith(size_t section, ByteView bytes) const {
    Bytes out = state.substr(0, kStateHeaderBytes);
    for (uint32_t i = 0; i < sections.size(); ++i) {
      const ByteView payload = i == section ? bytes : sections[i];
      PutU32(&out, i + 1);
      PutU32(&out, Crc32c(payload));
      PutU64(&out, payload.size());
      out.append(payload);
    }
    return out;
  }

  std::vector<Bytes> entries;
  std::vector<Bytes> stored;  // the verdicts of each
  Bytes state;                // after all
  std::vector<Bytes> sections;
};

const Sample& TheSample() {
  static const Sample sample;
  return sample;
}

std::unique_ptr<StateMachine> SavedAndLoaded(const StateMachine& machine) {
  const Bytes saved = machine.Save();
  auto loaded = StateMachine::Load(saved, kOptions, true);
  BOREALIS_CHECK(loaded.ok() && (*loaded)->Save() == saved);
  return std::move(*loaded);
}

// What was loaded is whole: it can be saved and loaded, and decides.
void Load(ByteView bytes) {
  const auto machine = StateMachine::Load(bytes, kOptions, true);
  if (!machine.ok()) return;
  SavedAndLoaded(**machine);
  for (const Step& step : kLaterSteps) (void)Decide(machine->get(), EntryOf(step)).ok();
}

void ReplayWith(size_t at, ByteView stored) {
  const Sample& sample = TheSample();
  StateMachine machine(kOptions, true);
  for (size_t i = 0; i < sample.entries.size(); ++i) {
    if (!machine.Replay(LogIndex(i + 1), sample.entries[i], i == at ? stored : sample.stored[i])
             .ok())
      return;
  }
  (void)machine.Save();
}

// Three members come to the same state: one that decides all entries, one that replays them with
// the first's verdicts, and one that went on from a snapshot half way.
void Agree(const std::vector<Bytes>& entries, bool well_formed) {
  StateMachine decides(kOptions, true), replays(kOptions, true);
  std::unique_ptr<StateMachine> joined;
  for (const Bytes& entry : entries) {
    if (decides.index().value() == entries.size() / 2) joined = SavedAndLoaded(decides);
    const auto decided = Decide(&decides, entry);
    BOREALIS_CHECK(decided.ok() || !well_formed);  // it would stop all members, for good
    if (!decided.ok()) return;
    BOREALIS_CHECK(replays.Replay(decides.index(), entry, decided->entry->stored_verdicts).ok());
    if (joined == nullptr) continue;
    const auto same = Decide(joined.get(), entry);
    BOREALIS_CHECK(same.ok() && same->verdicts == decided->verdicts && same->lock == decided->lock);
  }
  const Bytes state = SavedAndLoaded(decides)->Save();
  BOREALIS_CHECK(replays.Save() == state);
  BOREALIS_CHECK(joined == nullptr || joined->Save() == state);
}

}  // namespace

void FuzzOne(ByteView input) {
  ByteReader in(input);
  std::vector<Bytes> entries;
  switch (in.U8() % 5) {
    case 0:
      return Load(in.Take(in.left()));
    case 1: {
      const size_t section = in.U8() % TheSample().sections.size();
      return Load(TheSample().StateWith(section, in.Take(in.left())));
    }
    case 2: {
      const size_t at = in.U8() % TheSample().entries.size();
      return ReplayWith(at, in.Take(in.left()));
    }
    case 3:
      while (in.left() > 0 && entries.size() < kStepsMax) {
        const size_t bytes = in.U8();
        entries.emplace_back(in.Take(std::min(bytes, in.left())));
      }
      return Agree(entries, /*well_formed=*/false);
    default:
      while (in.left() >= sizeof(Step) && entries.size() < kStepsMax) {
        entries.push_back(EntryOf({in.U8(), in.U8(), in.U8(), in.U8(), in.U8(), in.U8()}));
      }
      return Agree(entries, /*well_formed=*/true);
  }
}

std::vector<Bytes> FuzzSeeds() {
  const Sample& sample = TheSample();
  std::vector<Bytes> seeds = {FuzzInput(0, sample.state)};
  for (uint8_t i = 0; i < sample.sections.size(); ++i)
    seeds.push_back(FuzzInput(1, FuzzInput(i, sample.sections[i])));
  Bytes entries, steps;
  const auto add = [&entries](ByteView entry) {
    PutU8(&entries, static_cast<uint8_t>(entry.size()));
    entries += entry;
  };
  for (uint8_t i = 0; i < sample.entries.size(); ++i) {
    seeds.push_back(FuzzInput(2, FuzzInput(i, sample.stored[i])));
    add(sample.entries[i]);
  }
  add(wire::EncodeHorizon(Version(1)));
  add(wire::EncodeLimits({{{wire::LimitId::kWindowKeys, 2}}}));
  add(wire::EncodeLevel(1));
  steps.append(reinterpret_cast<const char*>(kSampleSteps), sizeof kSampleSteps);
  steps.append(reinterpret_cast<const char*>(kLaterSteps), sizeof kLaterSteps);
  seeds.push_back(FuzzInput(3, entries));
  seeds.push_back(FuzzInput(4, steps));
  return seeds;
}

}  // namespace borealis::testing
