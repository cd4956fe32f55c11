// The one interface through which transactions read committed rows at a version. Pool (pool.h)
// answers from memory where it can; PassThrough always asks a member.
//
// Threads: the writer's loop; calls block the calling fiber.
#pragma once

#include <optional>
#include <vector>

#include "writer-node/storage_client/storage.h"

namespace borealis::buffer_pool {

using storage_client::BorrowedPage;
using storage_client::KeyValue;
using storage_client::RowView;
using storage_client::ScanPage;
using storage_client::ScanSpec;

// How much of a key range can be read without asking a member.
struct Residency {
  uint64_t held_bytes = 0;  // estimates, as is held_rows
  uint64_t held_rows = 0;
  uint64_t capacity_bytes = 0;  // of the whole pool; 0 without one
  bool complete = false;        // true only if all of the range is held
  bool local = false;           // a temporary table, which no member has
};

class Reader {
 public:
  virtual ~Reader() = default;
  // As of `version`, none when absent. kUnavailable, kBelowHorizon.
  virtual Result<std::optional<Bytes>> Get(Version version, ByteView key) = 0;
  // Does the same from memory alone, or returns false. Only this call needs no loop lock.
  virtual bool GetCached(Version, ByteView /*key*/, std::optional<Bytes>* /*value*/) {
    return false;
  }
  // As Storage's: of the first keys, in order.
  virtual Result<std::vector<std::optional<Bytes>>> MultiGet(Version version,
                                                             std::span<const Bytes> keys) = 0;
  virtual Result<ScanPage> Scan(Version version, const ScanSpec& spec) = 0;
  // Does the same into `page`, whose contents are replaced.
  virtual Status ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) = 0;
  // Describes [start, end) of one index. Does not block.
  virtual Residency ResidencyOf(ByteView start, ByteView end) const = 0;
};

// Passes everything on. Borrows the storage.
class PassThrough : public Reader {
 public:
  explicit PassThrough(storage_client::Storage* storage) : storage_(storage) {}
  Result<std::optional<Bytes>> Get(Version version, ByteView key) override;
  Result<std::vector<std::optional<Bytes>>> MultiGet(Version version,
                                                     std::span<const Bytes> keys) override;
  Result<ScanPage> Scan(Version version, const ScanSpec& spec) override;
  Status ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) override {
    return storage_->ScanBorrowed(version, spec, page);
  }
  Residency ResidencyOf(ByteView, ByteView) const override { return {}; }

 private:
  storage_client::Storage* storage_;
};

}  // namespace borealis::buffer_pool
