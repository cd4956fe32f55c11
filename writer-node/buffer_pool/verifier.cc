#include "writer-node/buffer_pool/verifier.h"

#include <string>
#include <utility>

namespace borealis::buffer_pool {

Verifier::Verifier(Reader* checked, storage_client::Storage* storage, obs::Registry* metrics,
                   const obs::Logger& logger)
    : checked_(checked),
      members_(storage),
      logger_(logger),
      mismatches_(&metrics->AddCounter(
          "borealis_writer_buffer_pool_mismatches_total",
          "Reads that differed from a member's, with --buffer-pool-test-mode.")) {}

Status Verifier::Mismatch(Version version, ByteView key) {
  mismatches_->Add();
  logger_.Error("the buffer pool differs from a member",
                {{"key", ToHex(key)}, {"version", version}});
  return Internal("the buffer pool differs from a member at key " + ToHex(key) + ", version " +
                  std::to_string(version.value()));
}

Result<std::optional<Bytes>> Verifier::Get(Version version, ByteView key) {
  ASSIGN_OR_RETURN(std::optional<Bytes> value, checked_->Get(version, key));
  ASSIGN_OR_RETURN(const std::optional<Bytes> expected, members_.Get(version, key));
  if (value != expected) return Mismatch(version, key);
  return value;
}

Result<std::vector<std::optional<Bytes>>> Verifier::MultiGet(Version version,
                                                             std::span<const Bytes> keys) {
  ASSIGN_OR_RETURN(auto values, checked_->MultiGet(version, keys));
  for (size_t done = 0; done < values.size();) {
    ASSIGN_OR_RETURN(const auto expected,
                     members_.MultiGet(version, keys.subspan(done, values.size() - done)));
    for (const std::optional<Bytes>& value : expected) {
      if (values[done] != value) return Mismatch(version, keys[done]);
      ++done;
    }
  }
  return values;
}

Result<ScanPage> Verifier::Scan(Version version, const ScanSpec& spec) {
  BorrowedPage page;
  RETURN_IF_ERROR(ScanBorrowed(version, spec, &page));
  return page.Copy();
}

Status Verifier::ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) {
  RETURN_IF_ERROR(checked_->ScanBorrowed(version, spec, page));
  ScanSpec answered{spec.start, spec.end, spec.reverse};
  if (page->more) (spec.reverse ? answered.start : answered.end) = page->resume;
  return CompareRows(version, std::move(answered), page->rows);
}

Status Verifier::CompareRows(Version version, ScanSpec rest, std::span<const RowView> rows) {
  BorrowedPage expected;
  do {
    RETURN_IF_ERROR(members_.ScanBorrowed(version, rest, &expected));
    for (const RowView& row : expected.rows) {
      if (rows.empty() || rows[0].key != row.key || rows[0].value != row.value) {
        return Mismatch(version, row.key);
      }
      rows = rows.subspan(1);
    }
    (rest.reverse ? rest.end : rest.start) = expected.resume;
  } while (expected.more);
  return rows.empty() ? Status::Ok() : Mismatch(version, rows[0].key);
}

}  // namespace borealis::buffer_pool
