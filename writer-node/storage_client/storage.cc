#include "writer-node/storage_client/storage.h"

#include <utility>

namespace borealis::storage_client {

void BorrowedPage::Clear() {
  rows.clear();
  more = false;
  resume.clear();
  pins.clear();
}

void BorrowedPage::Adopt(ScanPage page) {
  Clear();
  more = page.more;
  resume = std::move(page.resume);
  auto owned = std::make_shared<const std::vector<KeyValue>>(std::move(page.rows));
  rows.reserve(owned->size());
  for (const KeyValue& row : *owned) rows.push_back({row.key, row.value});
  pins.push_back(std::move(owned));
}

ScanPage BorrowedPage::Copy() const {
  ScanPage page{{}, more, resume};
  page.rows.reserve(rows.size());
  for (const RowView& row : rows) page.rows.push_back({Bytes(row.key), Bytes(row.value)});
  return page;
}

Status Storage::ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) {
  ASSIGN_OR_RETURN(ScanPage copied, Scan(version, spec));
  page->Adopt(std::move(copied));
  return Status::Ok();
}

}  // namespace borealis::storage_client
