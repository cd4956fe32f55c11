// The state machine's state as bytes (docs/formats/state.md): a header and sections, each with
// a checksum of its own.
#include "storage-node/apply/saved_state.h"

#include <functional>

#include "common/base/checksum.h"
#include "storage-node/apply/state_machine.h"

namespace borealis::apply {
namespace {

constexpr ByteView kMagic("BRLSTATE", 8);
constexpr uint16_t kFormat = 1;
constexpr size_t kHeaderBytes = 28;
constexpr size_t kSectionHeaderBytes = 16;

enum Section : uint32_t {
  kMachine = 1,
  kTables = 2,
  kWindow = 3,
  kVerdicts = 4,
  kLocks = 5,
  kLarge = 6
};
// The last is there only once there was a large transaction.
constexpr uint32_t kSections = 5;
constexpr uint32_t kSectionsMax = 6;

// Reserves a section's header; EndSection fills it in.
size_t BeginSection(Bytes* out) {
  out->append(kSectionHeaderBytes, '\0');
  return out->size();
}

void EndSection(Bytes* out, size_t start, Section tag) {
  const ByteView payload = ByteView(*out).substr(start);
  char* header = out->data() + start - kSectionHeaderBytes;
  SetU32(header, tag);
  SetU32(header + 4, Crc32c(payload));
  SetU64(header + 8, payload.size());
}

}  // namespace

Bytes StateMachine::Save() const {
  BOREALIS_CHECK(window_ != nullptr);
  Bytes out(kMagic);
  PutU16(&out, kFormat);
  PutU16(&out, 0);
  PutU32(&out, large_.unused() ? kSections : kSectionsMax);
  PutU64(&out, index_.value());
  PutU32(&out, Crc32c(out));

  size_t start = BeginSection(&out);
  PutU64(&out, index_.value());
  PutU64(&out, version().value());
  PutU64(&out, horizon_.value());
  PutU64(&out, hash_.value());
  PutU32(&out, level_);
  EndSection(&out, start, kMachine);
  start = BeginSection(&out);
  certifier_.SaveTables(&out);
  EndSection(&out, start, kTables);
  start = BeginSection(&out);
  window_->Save(&out);
  EndSection(&out, start, kWindow);
  start = BeginSection(&out);
  table_.Save(&out);
  EndSection(&out, start, kVerdicts);
  start = BeginSection(&out);
  locks_.Save(&out);
  EndSection(&out, start, kLocks);
  if (large_.unused()) return out;
  start = BeginSection(&out);
  large_.Save(&out);
  EndSection(&out, start, kLarge);
  return out;
}

namespace {

// Header and checksums; each section, in order, goes to `each`. The index is the header's.
Result<LogIndex> ReadSections(ByteView bytes,
                              const std::function<Status(uint32_t, ByteView)>& each) {
  if (bytes.size() < kHeaderBytes || bytes.substr(0, 8) != kMagic) {
    return Corruption("saved state: not one");
  }
  ByteReader in(bytes.substr(8));
  if (const uint16_t format = in.U16(); format != kFormat) {
    return Unsupported("saved state: format " + std::to_string(format) +
                       " is not known to this program");
  }
  const uint16_t zero = in.U16();
  const uint32_t sections = in.U32();
  const LogIndex index(in.U64());
  if (in.U32() != Crc32c(bytes.substr(0, kHeaderBytes - 4)) || zero != 0 || sections < kSections ||
      sections > kSectionsMax) {
    return Corruption("saved state: the header is damaged");
  }
  for (uint32_t expected = 1; expected <= sections; ++expected) {
    const uint32_t tag = in.U32();
    const uint32_t crc = in.U32();
    const ByteView payload = in.Take(in.U64());
    if (!in.ok() || tag != expected || crc != Crc32c(payload)) {
      return Corruption("saved state: section " + std::to_string(expected) + " is damaged");
    }
    RETURN_IF_ERROR(each(tag, payload));
  }
  if (!in.done()) return Corruption("saved state: damaged");
  return index;
}

}  // namespace

Status CheckSavedState(ByteView bytes) {
  return ReadSections(bytes, [](uint32_t, ByteView) { return Status::Ok(); }).status();
}

Result<std::unique_ptr<StateMachine>> StateMachine::Load(ByteView bytes,
                                                         const certifier::Options& options,
                                                         bool recording, uint32_t level_max) {
  auto machine = std::make_unique<StateMachine>(options, recording, level_max);
  ASSIGN_OR_RETURN(const LogIndex index, ReadSections(bytes, [&](uint32_t tag, ByteView payload) {
                     return machine->LoadSection(tag, payload);
                   }));
  if (machine->index_ != index) return Corruption("saved state: damaged");
  return machine;
}

Status StateMachine::LoadSection(uint32_t tag, ByteView bytes) {
  if (tag == kTables) return certifier_.RestoreTables(bytes);
  if (tag == kVerdicts) return table_.Load(bytes);
  if (tag == kLocks) return locks_.Load(bytes);
  if (tag == kLarge) return large_.Load(bytes);
  if (tag == kWindow) {
    const Version version = loaded_version_;
    RETURN_IF_ERROR(WindowLog::Restore(bytes, &certifier_, window_.get()));
    if (certifier_.version() == version) return Status::Ok();
    return Corruption("saved state: the window does not lead to its version");
  }
  ByteReader in(bytes);
  index_ = LogIndex(in.U64());
  loaded_version_ = Version(in.U64());
  horizon_ = Version(in.U64());
  hash_ = certifier::VerdictHash(in.U64());
  const uint32_t level = in.U32();
  if (!in.done() || horizon_ > loaded_version_) return Corruption("saved state: damaged");
  return RaiseLevel(level).WithContext("saved state");
}

}  // namespace borealis::apply
