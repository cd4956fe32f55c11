#include "writer-node/executor/row_store.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "common/env/give_way.h"
#include "common/sql/long_work.h"
#include "common/sql/row.h"
#include "common/sql/row_format.h"

namespace borealis::executor {
namespace {

// Leaves room for the last row, the offsets and the doubling of the buffer.
constexpr size_t kFullPageBytes = kSpillPageBytes * 3 / 8;
static_assert(kFullPageBytes <= UINT16_MAX);

constexpr size_t kShortValueBytes = 64;

// Writes what EncodeDatum() would for NULL, an integer, or a short string or numeric: at most
// kShortValueBytes + 2 bytes. Returns the end, or null for any other value.
char* WriteShortValue(const sql::Datum& value, char* out) {
  namespace format = sql::row_format;
  const sql::DatumKind kind = value.kind();
  if (kind == sql::DatumKind::kNull) {
    *out++ = format::kFormNull;
    return out;
  }
  if (kind == sql::DatumKind::kInt) {
    *out++ = format::kFormInt;
    uint64_t bits = format::ZigZag(value.int_value());
    for (; bits >= 0x80; bits >>= 7) *out++ = static_cast<char>(bits | 0x80);
    *out++ = static_cast<char>(bits);
    return out;
  }
  const bool is_string = kind == sql::DatumKind::kString;
  if (!is_string && kind != sql::DatumKind::kNumeric) return nullptr;
  const ByteView bytes = is_string ? value.string_value() : value.encoded_numeric();
  if (bytes.size() > kShortValueBytes) return nullptr;
  *out++ = is_string ? format::kFormString : format::kFormNumeric;
  *out++ = static_cast<char>(bytes.size());
  return std::copy(bytes.begin(), bytes.end(), out);
}

// Reads what that writes, and advances. Returns false, and stays, for any other bytes.
bool ReadShortValue(const char** at, const char* end, sql::Datum* out) {
  namespace format = sql::row_format;
  if (*at == end) return false;
  const auto form = static_cast<uint8_t>(**at);
  const char* next = *at + 1;
  const sql::DatumKind kind = form == format::kFormInt       ? sql::DatumKind::kInt
                              : form == format::kFormString  ? sql::DatumKind::kString
                              : form == format::kFormNumeric ? sql::DatumKind::kNumeric
                                                             : sql::DatumKind::kNull;
  if (form == format::kFormNull) {
    out->SetNull();
  } else if (kind == sql::DatumKind::kNull ||
             !format::ReadValueAt<false>(form, kind, &next, end, nullptr, out)) {
    return false;
  }
  *at = next;
  return true;
}

}  // namespace

size_t MemoryOf(const sql::Row& row) {
  size_t bytes = sizeof(sql::Row);
  for (const sql::Datum& value : row) bytes += value.memory_bytes();
  return bytes;
}

void SerializeRow(std::span<const sql::Datum> row, Bytes* out) {
  PutVarint(out, row.size());
  // Appending byte by byte would take most of the time of a spilling operator.
  char buffer[8 * kShortValueBytes];
  char* end = buffer;
  for (const sql::Datum& value : row) {
    char* const after = WriteShortValue(value, end);
    if (after != nullptr) end = after;
    if (after != nullptr && end + kShortValueBytes + 2 <= std::end(buffer)) continue;
    out->append(buffer, static_cast<size_t>(std::exchange(end, buffer) - buffer));
    if (after == nullptr) sql::EncodeDatum(value, out);
  }
  out->append(buffer, static_cast<size_t>(end - buffer));
}

// Values may share their bytes, so a row can take far more room here than it did in memory.
sql::SqlStatus SerializeWithinBudget(std::span<const sql::Datum> row, Bytes* out) {
  const size_t start = out->size();
  const auto serialize = [&] {
    out->resize(start);
    SerializeRow(row, out);
    return sql::SqlStatus();
  };
  if (sql::WeightOf(row) < sql::kLongWeight) return serialize();
  sql::SqlStatus status = sql::RunLong(sql::kLongWeight, serialize);
  if (!status.ok()) out->resize(start);
  return status;
}

sql::SqlStatus DeserializeRow(ByteReader* in, sql::Row* row) {
  const uint64_t values = in->Varint();
  row->resize(std::min<uint64_t>(values, in->left()));
  const ByteView rest = ByteReader(*in).Take(in->left());
  const char* at = rest.data();
  const char* const end = at + rest.size();
  for (sql::Datum& value : *row) {
    if (ReadShortValue(&at, end, &value)) continue;
    ByteReader other(ByteView(at, static_cast<size_t>(end - at)));
    SQL_RETURN_IF_BASE_ERROR(sql::DecodeDatum(&other, &value));
    at = end - other.left();
  }
  in->Take(static_cast<size_t>(at - rest.data()));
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
  if (size() == kept_.size()) {
    const size_t bytes = kept_bytes_ + MemoryOf(row);
    if (!file_.workspace().ShouldSpill(bytes, memory_max_)) {
      kept_bytes_ = bytes;
      kept_.push_back(std::move(row));
      return {};
    }
  }
  // A full page is still here if its write failed.
  if (last_page_.size() >= kFullPageBytes) SQL_RETURN_IF_ERROR(WriteLastPage());
  const auto offset = static_cast<uint16_t>(last_page_.size());
  SQL_RETURN_IF_ERROR(SerializeWithinBudget(row, &last_page_));
  last_offsets_.push_back(offset);
  return last_page_.size() < kFullPageBytes ? sql::SqlStatus() : WriteLastPage();
}

void RowStore::Clear() {
  kept_.clear();
  Bytes().swap(last_page_);
  last_offsets_.clear();
  pages_.clear();
  file_.Clear();
  kept_bytes_ = written_rows_ = 0;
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
  const size_t rows_bytes = last_page_.size();
  last_page_.append(reinterpret_cast<const char*>(last_offsets_.data()),
                    last_offsets_.size() * sizeof(uint16_t));
  const uint64_t offset = file_bytes();
  if (const Status written = file_.Write(offset, last_page_); !written.ok()) {
    last_page_.resize(rows_bytes);
    return SpillError(written);
  }
  written_rows_ += last_offsets_.size();
  pages_.push_back({written_rows_, offset + last_page_.size()});
  last_offsets_.clear();
  last_page_.clear();
  if (last_page_.capacity() > kSpillPageBytes) last_page_.shrink_to_fit();
  return {};
}

sql::SqlResult<ByteView> RowStore::Reader::Find(size_t index) {
  if (index >= store_->written_rows_) {
    return ByteView(store_->last_page_)
        .substr(store_->last_offsets_[index - store_->written_rows_]);
  }
  if (index < first_ || index >= end_) {
    const std::vector<Page>& pages = store_->pages_;
    const auto page = std::partition_point(pages.begin(), pages.end(),
                                           [&](const Page& p) { return p.rows_end <= index; });
    const Page before = page == pages.begin() ? Page() : page[-1];
    Result<Bytes> bytes = store_->file_.Read(before.end, page->end - before.end);
    SQL_RETURN_IF_ERROR(SpillError(bytes.status()));
    page_ = std::move(*bytes);
    first_ = before.rows_end;
    end_ = page->rows_end;
  }
  uint16_t offset = 0;
  std::memcpy(&offset, &page_[page_.size() - (end_ - index) * sizeof(offset)], sizeof(offset));
  if (offset >= page_.size()) return sql::SqlStatus("XX001", "a temporary file is damaged");
  return ByteView(page_).substr(offset);
}

void RowStore::Reader::FollowGeneration() {
  if (std::exchange(generation_, store_->generation_) == store_->generation_) return;
  first_ = end_ = 0;
  row_index_ = SIZE_MAX;
}

sql::SqlStatus RowStore::Reader::Get(size_t index, sql::Row* row) {
  if (index < store_->kept_.size()) {
    *row = store_->kept_[index];
    return {};
  }
  FollowGeneration();
  SQL_ASSIGN_OR_RETURN(const ByteView bytes, Find(index - store_->kept_.size()));
  ByteReader in(bytes);
  return DeserializeRow(&in, row);
}

sql::SqlResult<const sql::Row*> RowStore::Reader::At(size_t index) {
  if (index < store_->kept_.size()) return &store_->kept_[index];
  FollowGeneration();
  if (index != row_index_) {
    row_index_ = SIZE_MAX;
    SQL_RETURN_IF_ERROR(Get(index, &row_));
    row_index_ = index;
  }
  return &std::as_const(row_);
}

}  // namespace borealis::executor
