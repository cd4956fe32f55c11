#include "writer-node/executor/row_store.h"

#include <algorithm>
#include <utility>

#include "common/env/file.h"
#include "common/sql/row.h"

namespace borealis::executor {
namespace {

constexpr int kSpillNameTries = 100;

}  // namespace

size_t MemoryOf(const sql::Row& row) {
  size_t bytes = sizeof(sql::Row);
  for (const sql::Datum& value : row) bytes += value.memory_bytes();
  return bytes;
}

RowStore::RowStore(size_t memory_bytes, std::string directory)
    : memory_max_(memory_bytes), directory_(std::move(directory)) {}

RowStore::~RowStore() = default;

sql::SqlStatus RowStore::Append(sql::Row row) {
  const size_t bytes = MemoryOf(row);
  if (directory_.empty() || (size() == kept_.size() && kept_bytes_ + bytes <= memory_max_)) {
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
  file_.reset();
  kept_bytes_ = last_page_bytes_ = written_rows_ = 0;
  ++generation_;
}

// The address is unique in this process; another process may have the same name for a moment.
sql::SqlStatus RowStore::OpenFile() {
  env::FileSystem& files = env::PosixFileSystem();
  const std::string prefix = "spill-" + std::to_string(reinterpret_cast<uintptr_t>(this)) + "-";
  for (int attempt = 0;; ++attempt) {
    const std::string path = env::JoinPath(directory_, prefix + std::to_string(attempt));
    auto file = files.Open(path, env::OpenMode::kCreateNew);
    if (file.ok()) {
      file_ = std::move(*file);
      return sql::FromStatus(files.Remove(path));
    }
    if (file.status().code() != Code::kAlreadyExists || attempt == kSpillNameTries) {
      return sql::SqlStatus("58030", "could not create temporary file: " + file.status().message());
    }
  }
}

sql::SqlStatus RowStore::WriteLastPage() {
  if (file_ == nullptr) SQL_RETURN_IF_ERROR(OpenFile());
  Bytes bytes;
  for (const sql::Row& row : last_page_) {
    PutVarint(&bytes, row.size());
    for (const sql::Datum& value : row) sql::EncodeDatum(value, &bytes);
  }
  const uint64_t offset = file_bytes();
  SQL_RETURN_IF_BASE_ERROR(file_->Write(offset, bytes));
  written_rows_ += last_page_.size();
  pages_.push_back({written_rows_, offset + bytes.size()});
  last_page_.clear();
  last_page_bytes_ = 0;
  return {};
}

sql::SqlStatus RowStore::ReadPage(size_t page, std::vector<sql::Row>* rows) const {
  const Page before = page == 0 ? Page() : pages_[page - 1];
  SQL_ASSIGN_OR_RETURN_BASE(const Bytes bytes,
                            file_->ReadExactly(before.end, pages_[page].end - before.end));
  ByteReader in(bytes);
  rows->resize(pages_[page].rows_end - before.rows_end);
  for (sql::Row& row : *rows) {
    row.resize(std::min<uint64_t>(in.Varint(), bytes.size()));
    for (sql::Datum& value : row) SQL_RETURN_IF_BASE_ERROR(sql::DecodeDatum(&in, &value));
  }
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
