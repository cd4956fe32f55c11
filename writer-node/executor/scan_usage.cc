#include "writer-node/executor/scan_usage.h"

namespace borealis::executor {

// The index of row ids is no relation.
catalog::RelationUsage& ScanUsage::Scanned() const {
  return context_.usage->Of(index_ != nullptr && index_->oid != 0 ? index_->oid
                                                                  : access_.table->oid);
}

void ScanUsage::Begin(IndexId index, size_t scans) {
  if (context_.usage == nullptr) return;
  index_ = index ? access_.table->FindIndex(index) : nullptr;
  Scanned().scans += static_cast<int64_t>(scans);
}

void ScanUsage::Begin(const planner::IndexSearch& search) {
  if (search.parts.empty()) Begin(search.index);
  for (const planner::IndexSearch& part : search.parts) Begin(part);
}

void ScanUsage::CountFound(size_t count, bool are_rows) const {
  if (context_.usage == nullptr || is_secret()) return;
  catalog::RelationUsage& counts = Scanned();
  if (are_rows && index_ != nullptr) counts.fetched += static_cast<int64_t>(count);
  // The rows are the entries of the primary index.
  if (!are_rows || index_ == nullptr || index_ == &access_.table->primary)
    counts.returned += static_cast<int64_t>(count);
}

void ScanUsage::CountPages(const IoCounts& before, bool are_rows) const {
  if (context_.usage == nullptr) return;
  IoCounts& now = *context_.io;
  if (is_secret()) {
    now.pool_hits = before.pool_hits;
    now.member_reads = before.member_reads;
    return;
  }
  catalog::RelationUsage& counts = are_rows ? context_.usage->Of(access_.table->oid) : Scanned();
  counts.hits += now.pool_hits - before.pool_hits;
  counts.reads += now.member_reads - before.member_reads;
}

}  // namespace borealis::executor
