// The test mode of the buffer pool: repeats every read on a member, and compares the answers. One
// that differs is logged, counted and fails with kInternal.
//
// Loop thread only. Borrows what it is given.
#pragma once

#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "writer-node/buffer_pool/buffer_pool.h"

namespace borealis::buffer_pool {

class Verifier final : public Reader {
 public:
  Verifier(Reader* checked, storage_client::Storage* storage, obs::Registry* metrics,
           const obs::Logger& logger);

  Result<std::optional<Bytes>> Get(Version version, ByteView key) override;
  Result<std::vector<std::optional<Bytes>>> MultiGet(Version version,
                                                     std::span<const Bytes> keys) override;
  Result<ScanPage> Scan(Version version, const ScanSpec& spec) override;
  Status ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) override;
  Residency ResidencyOf(ByteView start, ByteView end) const override {
    return checked_->ResidencyOf(start, end);
  }

 private:
  Status CompareRows(Version version, ScanSpec rest, std::span<const RowView> rows);
  Status Mismatch(Version version, ByteView key);

  Reader* const checked_;
  PassThrough members_;
  obs::Logger logger_;
  obs::Counter* const mismatches_;
};

}  // namespace borealis::buffer_pool
