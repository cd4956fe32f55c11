#include "writer-node/catalog/statistics.h"

#include <cstdlib>

#include "common/sql/collation.h"
#include "common/sql/key.h"

namespace borealis::catalog {
namespace {

constexpr uint8_t kStatisticsFormat = 1;
constexpr uint64_t kGroupRecord = 0;  // no column has this id
constexpr double kFractionUnits = 1e9;
constexpr size_t kValueBytesMax = 64;

void PutSized(Bytes* out, ByteView bytes) {
  PutVarint(out, bytes.size());
  out->append(bytes);
}

ByteView TakeSized(ByteReader* in) {
  return in->Take(in->Varint());
}

void PutFraction(Bytes* out, double fraction) {
  PutVarint(out, static_cast<uint64_t>(fraction * kFractionUnits));
}

double TakeFraction(ByteReader* in) {
  return std::min(1.0, static_cast<double>(in->Varint()) / kFractionUnits);
}

// The column or expression that a record describes.
struct DescribedColumn {
  uint64_t id = 0;
  Oid type_oid = 0;
  Oid collation = 0;
};

DescribedColumn SubjectOf(const ColumnDescriptor& column) {
  return {column.id.value(), column.type_oid, column.collation};
}

DescribedColumn SubjectOf(const IndexDescriptor& index, size_t position) {
  const IndexColumn& part = index.columns[position];
  return {(uint64_t{index.id.value()} << 32) + position, part.type_oid, part.collation};
}

std::optional<ColumnStatistics> DecodeColumnStatistics(const DescribedColumn& column,
                                                       ByteView bytes) {
  ByteReader in(bytes);
  if (in.Varint() != column.type_oid || in.Varint() != column.collation) return std::nullopt;
  ColumnStatistics out;
  out.null_fraction = TakeFraction(&in);
  out.distinct = static_cast<double>(in.Varint());
  for (uint64_t n = in.Varint(); n > 0 && in.ok(); --n) {
    const ByteView value = TakeSized(&in);
    out.common.emplace_back(value, TakeFraction(&in));
  }
  for (uint64_t n = in.Varint(); n > 0 && in.ok(); --n) out.histogram.push_back(TakeSized(&in));
  if (!in.ok()) return std::nullopt;
  return out;
}

std::optional<ColumnStatistics> FindValueStatistics(const DescribedColumn& column,
                                                    ByteView records) {
  for (ByteReader in(records); in.ok() && in.left() > 0;) {
    const uint64_t id = in.Varint();
    const ByteView body = TakeSized(&in);
    if (id == column.id) return DecodeColumnStatistics(column, body);
  }
  return std::nullopt;
}

void AppendValueStatistics(const DescribedColumn& column, const ColumnStatistics& statistics,
                           Bytes* out) {
  Bytes body;
  PutVarint(&body, column.type_oid);
  PutVarint(&body, column.collation);
  PutFraction(&body, statistics.null_fraction);
  PutVarint(&body, static_cast<uint64_t>(statistics.distinct));
  PutVarint(&body, statistics.common.size());
  for (const auto& [value, fraction] : statistics.common) {
    PutSized(&body, value);
    PutFraction(&body, fraction);
  }
  PutVarint(&body, statistics.histogram.size());
  for (const ByteView bound : statistics.histogram) PutSized(&body, bound);
  PutVarint(out, column.id);
  PutSized(out, body);
}

}  // namespace

Bytes StatisticsKeyOf(const sql::Type& type, const sql::Datum& value) {
  Bytes key;
  sql::EncodeKeyColumn({type}, value, &key);
  if (key.size() <= kValueBytesMax) return key;
  Bytes cut = key.substr(0, kValueBytesMax);
  PutU32BE(&cut, static_cast<uint32_t>(sql::HashDatum(type, value)));
  return cut;
}

std::optional<sql::Datum> ValueOfStatisticsKey(const sql::Type& type, ByteView key) {
  sql::Datum value;
  if (key.size() > kValueBytesMax || !sql::DecodeKeyColumn({type}, &key, &value).ok() ||
      value.is_null()) {
    return std::nullopt;
  }
  return value;
}

std::optional<double> DeclaredDistinct(const ColumnDescriptor& column) {
  for (const NamedValue& option : column.options) {
    const double value = std::strtod(option.value.c_str(), nullptr);
    if (option.name == "n_distinct" && value != 0) return value;
  }
  return std::nullopt;
}

Bytes EncodeTableStatistics(const TableDescriptor& table, uint64_t rows) {
  Bytes out;
  PutU8(&out, kStatisticsFormat);
  PutVarint(&out, table.primary.id.value());
  PutVarint(&out, rows);
  return out;
}

void AppendColumnStatistics(const ColumnDescriptor& column, const ColumnStatistics& statistics,
                            Bytes* out) {
  AppendValueStatistics(SubjectOf(column), statistics, out);
}

void AppendExpressionStatistics(const IndexDescriptor& index, size_t position,
                                const ColumnStatistics& statistics, Bytes* out) {
  AppendValueStatistics(SubjectOf(index, position), statistics, out);
}

void AppendGroupStatistics(const GroupStatistics& group, Bytes* out) {
  Bytes body;
  PutVarint(&body, static_cast<uint64_t>(group.distinct));
  for (const ColumnId column : group.columns) PutVarint(&body, column.value());
  PutVarint(out, kGroupRecord);
  PutSized(out, body);
}

TableStatistics::TableStatistics(const CatalogSnapshot& catalog, const TableDescriptor& table)
    : bytes_(table.is_virtual ? nullptr : catalog.FindStatistics(table.id)) {
  if (bytes_ == nullptr) return;
  ByteReader in(*bytes_);
  if (in.U8() != kStatisticsFormat || in.Varint() != table.primary.id.value()) return;
  const uint64_t rows = in.Varint();
  if (!in.ok()) return;
  rows_ = static_cast<double>(rows);
  columns_ = in.Take(in.left());
}

std::optional<ColumnStatistics> TableStatistics::Column(const ColumnDescriptor& column) const {
  return FindValueStatistics(SubjectOf(column), columns_);
}

std::optional<ColumnStatistics> TableStatistics::Expression(const IndexDescriptor& index,
                                                            size_t position) const {
  return FindValueStatistics(SubjectOf(index, position), columns_);
}

std::vector<GroupStatistics> TableStatistics::Groups() const {
  std::vector<GroupStatistics> groups;
  for (ByteReader in(columns_); in.ok() && in.left() > 0;) {
    const uint64_t id = in.Varint();
    ByteReader body(TakeSized(&in));
    if (id != kGroupRecord) continue;
    GroupStatistics group{{}, static_cast<double>(body.Varint())};
    while (body.ok() && body.left() > 0) {
      group.columns.emplace_back(static_cast<uint32_t>(body.Varint()));
    }
    if (body.ok() && group.distinct >= 1) groups.push_back(std::move(group));
  }
  return groups;
}

}  // namespace borealis::catalog
