// The state machine's state as bytes (docs/formats/state.md): a header and sections, each with
// a checksum of its own.
#include "storage-node/apply/saved_state.h"

#include <functional>

#include "common/base/checksum.h"
#include "storage-node/apply/state_machine.h"
#include "storage-node/certifier/retained_records.h"

namespace borealis::apply {
namespace {

constexpr ByteView kMagic("BRLSTATE", 8);
constexpr uint16_t kFormatLevel1 = 1;
constexpr uint16_t kFormatLevel2 = 2;
constexpr size_t kHeaderBytes = 28;
constexpr size_t kSectionHeaderBytes = 16;

// Sections are stored in the order of their tags. Those up to kLocks are always present.
enum Section : uint32_t {
  kMachine = 1,
  kTables = 2,
  kWindow = 3,
  kVerdicts = 4,
  kLocks = 5,
  kLarge = 6,  // the last one that format 1 may have
  kTimeline = 7,
  kHolds = 8,
  kRetained = 13,
  kFeed = 14,
  kReadLeases = 19,  // empty; present while they are allowed
};
constexpr uint32_t kRequiredSections = 5;

// Builds a saved state from sections that are added in the order of their tags.
class SectionWriter {
 public:
  void Add(Section tag, const std::function<void(Bytes*)>& save) {
    out_.append(kSectionHeaderBytes, '\0');
    const size_t start = out_.size();
    save(&out_);
    const ByteView payload = ByteView(out_).substr(start);
    char* header = out_.data() + start - kSectionHeaderBytes;
    SetU32(header, tag);
    SetU32(header + 4, Crc32c(payload));
    SetU64(header + 8, payload.size());
    ++sections_;
  }

  Bytes Finish(uint16_t format, LogIndex index) {
    Bytes header(kMagic);
    PutU16(&header, format);
    PutU16(&header, 0);
    PutU32(&header, sections_);
    PutU64(&header, index.value());
    PutU32(&header, Crc32c(header));
    out_.replace(0, kHeaderBytes, header);
    return std::move(out_);
  }

 private:
  Bytes out_ = Bytes(kHeaderBytes, '\0');
  uint32_t sections_ = 0;
};

}  // namespace

Bytes StateMachine::Save() const {
  BOREALIS_CHECK(window_ != nullptr);
  SectionWriter state;
  state.Add(kMachine, [&](Bytes* out) {
    PutU64(out, index_.value());
    PutU64(out, version().value());
    PutU64(out, horizon_.value());
    PutU64(out, hash_.value());
    PutU32(out, level_);
  });
  state.Add(kTables, [&](Bytes* out) { certifier_.SaveTables(out); });
  state.Add(kWindow, [&](Bytes* out) { window_->Save(out); });
  state.Add(kVerdicts, [&](Bytes* out) { table_.Save(out); });
  state.Add(kLocks, [&](Bytes* out) { locks_.Save(out); });
  if (!large_.unused()) state.Add(kLarge, [&](Bytes* out) { large_.Save(out); });
  // Until the level rises, release 0.1 must be able to read the file.
  if (level_ == wire::kLevel1) return state.Finish(kFormatLevel1, index_);
  if (timeline_.now()) state.Add(kTimeline, [&](Bytes* out) { timeline_.Save(out); });
  if (!holds_.empty()) state.Add(kHolds, [&](Bytes* out) { holds_.Save(out); });
  state.Add(kRetained, [&](Bytes* out) {
    certifier_.retained()->Save(out);
    large_.SaveBlocks(out);
  });
  if (feed_end_ != wire::kFirstLsn) {
    state.Add(kFeed, [&](Bytes* out) { PutU64(out, feed_end_.value()); });
  }
  if (read_leases_) state.Add(kReadLeases, [](Bytes*) {});
  return state.Finish(kFormatLevel2, index_);
}

namespace {

// Header and checksums; each section, in order, goes to `each`. The index is the header's.
Result<LogIndex> ReadSections(ByteView bytes,
                              const std::function<Status(uint32_t, ByteView)>& each) {
  if (bytes.size() < kHeaderBytes || bytes.substr(0, 8) != kMagic) {
    return Corruption("saved state: not one");
  }
  ByteReader in(bytes.substr(8));
  const uint16_t format = in.U16();
  if (format != kFormatLevel1 && format != kFormatLevel2) {
    return Unsupported("saved state: format " + std::to_string(format) +
                       " is not known to this program");
  }
  const uint16_t zero = in.U16();
  const uint32_t sections = in.U32();
  const LogIndex index(in.U64());
  if (in.U32() != Crc32c(bytes.substr(0, kHeaderBytes - 4)) || zero != 0 ||
      sections < kRequiredSections || (format == kFormatLevel1 && sections > kLarge)) {
    return Corruption("saved state: the header is damaged");
  }
  uint32_t previous = 0;
  for (uint32_t n = 1; n <= sections; ++n) {
    const uint32_t tag = in.U32();
    const uint32_t crc = in.U32();
    const ByteView payload = in.Take(in.U64());
    const bool dense = format == kFormatLevel1 || n <= kRequiredSections;
    if (!in.ok() || (dense ? tag != n : tag <= previous) || crc != Crc32c(payload)) {
      return Corruption("saved state: section " + std::to_string(n) + " is damaged");
    }
    previous = tag;
    RETURN_IF_ERROR(each(tag, payload));
  }
  if (!in.done()) return Corruption("saved state: damaged");
  return index;
}

}  // namespace

Status CheckSavedState(ByteView bytes) {
  return ReadSections(bytes, [](uint32_t, ByteView) { return Status::Ok(); }).status();
}

Result<wire::LogMark> MarkOfSavedState(ByteView bytes) {
  wire::LogMark mark;
  ASSIGN_OR_RETURN(mark.index, ReadSections(bytes, [&](uint32_t tag, ByteView payload) {
                     ByteReader in(payload);
                     if (tag == kTimeline) mark.time = wire::LogTime(in.U64());
                     if (tag != kMachine) return Status::Ok();
                     in.U64();  // the index
                     mark.version = Version(in.U64());
                     in.U64();  // the horizon
                     mark.verdict_hash = in.U64();
                     return Status::Ok();
                   }));
  return mark;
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
  if (tag == kTimeline) return timeline_.Load(bytes);
  if (tag == kHolds) return holds_.Load(bytes);
  if (tag == kRetained && certifier_.retained() != nullptr) {
    ByteReader in(bytes);
    RETURN_IF_ERROR(certifier_.retained()->Load(&in));
    RETURN_IF_ERROR(large_.LoadBlocks(&in));
    return in.done() ? Status::Ok() : Corruption("saved state: the key blocks are damaged");
  }
  if (tag == kFeed && bytes.size() == sizeof(uint64_t) && level_ >= wire::kLevel2) {
    feed_end_ = wire::Lsn(GetU64(bytes.data()));
    return Status::Ok();
  }
  if (tag == kReadLeases && bytes.empty() && level_ >= wire::kLevel2) {
    read_leases_ = true;
    return Status::Ok();
  }
  if (tag == kWindow) {
    const Version version = loaded_version_;
    RETURN_IF_ERROR(WindowLog::Restore(bytes, &certifier_, window_.get()));
    if (certifier_.version() == version) return Status::Ok();
    return Corruption("saved state: the window does not lead to its version");
  }
  if (tag != kMachine) return Corruption("saved state: unknown section " + std::to_string(tag));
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
