#include "writer-node/executor/row_store.h"

#include <algorithm>
#include <utility>

#include "common/env/give_way.h"
#include "common/sql/row.h"

namespace borealis::executor {

size_t MemoryOf(const sql::Row& row) {
  size_t bytes = sizeof(sql::Row);
  for (const sql::Datum& value : row) bytes += value.memory_bytes();
  return bytes;
}

void SerializeRow(const sql::Row& row, Bytes* out) {
  PutVarint(out, row.size());
  for (const sql::Datum& value : row) sql::EncodeDatum(value, out);
}

sql::SqlStatus DeserializeRow(ByteReader* in, sql::Row* row) {
  const uint64_t values = in->Varint();
  row->resize(std::min<uint64_t>(values, in->left()));
  for (sql::Datum& value : *row) SQL_RETURN_IF_BASE_ERROR(sql::DecodeDatum(in, &value));
  return {};
}

sql::SqlStatus SpillError(const Status& status) {
  if (status.ok()) return {};
  if (spill::IsOverQuota(status)) return {"53400", status.message()};
  return {status.code() == Code::kResourceExhausted ? "53100" : "58030", status.message()};
}

RowStore::RowStore(size_t memory_bytes, spill::Space space)
    : memory_max_(memory_bytes), file_(std::move(space)) {}

RowStore::~RowStore() = default;

sql::SqlStatus RowStore::Append(sql::Row row) {
  const size_t bytes = MemoryOf(row);
  if (size() == kept_.size() && !file_.workspace().ShouldSpill(kept_bytes_ + bytes, memory_max_)) {
    kept_bytes_ += bytes;
    kept_.push_back(std::move(row));
    return {};
  }
  last_page_bytes_ += bytes;
  last_page_.push_back(std::move(row));
  return last_page_bytes_ < kSpillPageBytes ? sql::SqlStatus() : WriteLastPage();
}

void RowStore::Clear() {
  kept_.clear();
  last_page_.clear();
  pages_.clear();
  file_.Clear();
  kept_bytes_ = last_page_bytes_ = written_rows_ = 0;
  ++generation_;
}

sql::SqlStatus RowStore::ForEachBatch(size_t begin, size_t end, size_t rows_max,
                                      const BatchVisitor& visit) const {
  constexpr size_t kRowsPerYield = 256;
  Reader reader(this);
  std::vector<sql::Row> rows;
  while (begin < end) {
    rows.clear();
    for (size_t bytes = 0; begin < end && rows.size() < rows_max && bytes < kBatchBytes;) {
      SQL_ASSIGN_OR_RETURN(const sql::Row* row, reader.At(begin++));
      bytes += MemoryOf(rows.emplace_back(*row));
      if (rows.size() % kRowsPerYield == 0) env::GiveWay();
    }
    SQL_RETURN_IF_ERROR(visit(rows));
  }
  return {};
}

sql::SqlStatus RowStore::WriteLastPage() {
  Bytes bytes;
  for (const sql::Row& row : last_page_) SerializeRow(row, &bytes);
  const uint64_t offset = file_bytes();
  SQL_RETURN_IF_ERROR(SpillError(file_.Write(offset, bytes)));
  written_rows_ += last_page_.size();
  pages_.push_back({written_rows_, offset + bytes.size()});
  last_page_.clear();
  last_page_bytes_ = 0;
  return {};
}

sql::SqlStatus RowStore::ReadPage(size_t page, std::vector<sql::Row>* rows) const {
  const Page before = page == 0 ? Page() : pages_[page - 1];
  const Result<Bytes> bytes = file_.Read(before.end, pages_[page].end - before.end);
  SQL_RETURN_IF_ERROR(SpillError(bytes.status()));
  ByteReader in(*bytes);
  rows->resize(pages_[page].rows_end - before.rows_end);
  for (sql::Row& row : *rows) SQL_RETURN_IF_ERROR(DeserializeRow(&in, &row));
  return in.done() ? sql::SqlStatus() : sql::SqlStatus("XX001", "a temporary file is damaged");
}

sql::SqlResult<const sql::Row*> RowStore::Reader::At(size_t index) {
  if (index < store_->kept_.size()) return &store_->kept_[index];
  index -= store_->kept_.size();
  if (index >= store_->written_rows_) return &store_->last_page_[index - store_->written_rows_];
  if (generation_ != store_->generation_ || index < first_ || index >= first_ + rows_.size()) {
    const std::vector<Page>& pages = store_->pages_;
    const auto page = std::partition_point(pages.begin(), pages.end(),
                                           [&](const Page& p) { return p.rows_end <= index; });
    if (sql::SqlStatus status = store_->ReadPage(static_cast<size_t>(page - pages.begin()), &rows_);
        !status.ok()) {
      rows_.clear();
      return status;
    }
    first_ = page->rows_end - rows_.size();
    generation_ = store_->generation_;
  }
  return &std::as_const(rows_)[index - first_];
}

}  // namespace borealis::executor
