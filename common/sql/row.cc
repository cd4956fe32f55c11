#include "common/sql/row.h"

#include <algorithm>
#include <array>
#include <bit>

#include "common/sql/arrays.h"
#include "common/sql/row_format.h"

namespace borealis::sql {
namespace {

using namespace row_format;  // NOLINT(google-build-using-namespace)

constexpr int kArrayDepthMax = 1000;

Form FormOf(const Datum& value) {
  switch (value.kind()) {
    case DatumKind::kBool:
      return value.bool_value() ? kFormTrue : kFormFalse;
    case DatumKind::kInt:
      return kFormInt;
    case DatumKind::kDouble:
      return kFormDouble;
    case DatumKind::kString:
    case DatumKind::kInterval:
      return kFormString;
    case DatumKind::kNumeric:
      return kFormNumeric;
    case DatumKind::kArray:
    case DatumKind::kRecord:
      return kFormArray;
    case DatumKind::kNull:
      break;
  }
  BOREALIS_CHECK(false);
  return kFormFalse;
}

void PutBytes(ByteView v, Bytes* out) {
  PutVarint(out, v.size());
  out->append(v);
}

void PutValue(const Datum& value, Bytes* out) {
  switch (value.kind()) {
    case DatumKind::kNull:
    case DatumKind::kBool:
      return;
    case DatumKind::kInt:
      return PutVarint(out, ZigZag(value.int_value()));
    case DatumKind::kDouble: {
      const double v = value.double_value();
      uint64_t bits;
      std::memcpy(&bits, &v, 8);
      return PutU64(out, bits);
    }
    case DatumKind::kString:
      return PutBytes(value.string_value(), out);
    case DatumKind::kNumeric:
      return PutBytes(value.encoded_numeric(), out);
    case DatumKind::kInterval:
      return PutBytes(value.encoded_interval(), out);
    case DatumKind::kArray: {
      const ArrayValue& array = value.array_value();
      Bytes body;
      PutVarint(&body, array.element);
      PutVarint(&body, array.elements.size());
      for (const Datum& e : array.elements) EncodeDatum(e, &body);
      for (const ArrayDimension& dimension : array.shape) {
        PutVarint(&body, static_cast<uint64_t>(dimension.length));
        PutVarint(&body, ZigZag(dimension.lower));
      }
      return PutBytes(body, out);
    }
    case DatumKind::kRecord: {
      Bytes body;
      PutVarint(&body, 0);
      PutVarint(&body, value.record_value().fields.size());
      for (const Datum& field : value.record_value().fields) EncodeDatum(field, &body);
      return PutBytes(body, out);
    }
  }
}

bool SkipValue(uint8_t form, ByteReader* in) {
  switch (form) {
    case kFormFalse:
    case kFormTrue:
      return true;
    case kFormInt:
      in->Varint();
      return in->ok();
    case kFormDouble:
      in->U64();
      return in->ok();
    case kFormString:
    case kFormNumeric:
    case kFormArray:
      in->Take(in->Varint());
      return in->ok();
    default:
      return false;
  }
}

bool TakeDatum(ByteReader* in, Datum* out, int depth);

bool TakeArray(ByteView body, Datum* out, int depth) {
  if (depth > kArrayDepthMax) return false;
  ByteReader in(body);
  const uint64_t element = in.Varint();
  const uint64_t count = in.Varint();
  if (!in.ok() || count > in.left() || element > UINT32_MAX) return false;
  std::vector<Datum> elements(count);
  for (Datum& e : elements) {
    if (!TakeDatum(&in, &e, depth + 1)) return false;
  }
  if (element == 0) {
    *out = Datum::Record(nullptr, std::move(elements));
    return in.done();
  }
  std::vector<ArrayDimension> shape;
  while (in.left() > 0 && shape.size() < kArrayDimensionsMax) {
    const auto length = static_cast<int32_t>(in.Varint());
    shape.push_back({length, static_cast<int32_t>(UnZigZag(in.Varint()))});
  }
  if (!shape.empty()) {
    const SqlResult<size_t> product = CheckDimensions(shape);
    if (!product.ok() || *product != count) return false;
  }
  *out = Datum::Array(static_cast<TypeOid>(element), std::move(elements), std::move(shape));
  return in.done();
}

bool TakeValue(uint8_t form, ByteReader* in, Datum* out, int depth = 0) {
  switch (form) {
    case kFormFalse:
      *out = Datum::Bool(false);
      return true;
    case kFormTrue:
      *out = Datum::Bool(true);
      return true;
    case kFormInt:
      *out = Datum::Int(UnZigZag(in->Varint()));
      return in->ok();
    case kFormDouble: {
      const uint64_t bits = in->U64();
      double v;
      std::memcpy(&v, &bits, 8);
      *out = Datum::Double(v);
      return in->ok();
    }
    case kFormString:
      *out = Datum::String(in->Take(in->Varint()));
      return in->ok();
    case kFormInterval: {
      const ByteView bytes = in->Take(in->Varint());
      *out = Datum::EncodedInterval(bytes);
      return bytes.size() == 16;
    }
    case kFormNumeric: {
      const ByteView bytes = in->Take(in->Varint());
      if (!in->ok() || !IsValidNumeric(bytes)) return false;
      *out = Datum::EncodedNumeric(bytes);
      return true;
    }
    case kFormArray: {
      const ByteView body = in->Take(in->Varint());
      return in->ok() && TakeArray(body, out, depth);
    }
    default:
      return false;
  }
}

bool TakeDatum(ByteReader* in, Datum* out, int depth) {
  const uint8_t form = in->U8();
  if (!in->ok()) return false;
  if (form == kFormNull) {
    *out = Datum();
    return true;
  }
  return TakeValue(form, in, out, depth);
}

Status BadRow(const char* what) {
  return Corruption(std::string("row: ") + what);
}

Status CheckFormat(ByteReader* in) {
  const uint8_t format = in->U8();
  if (!in->ok()) return BadRow("empty");
  if (format != kRowFormat) return Unsupported("row format " + std::to_string(format));
  return Status::Ok();
}

}  // namespace

void EncodeRow(uint32_t schema_version, std::span<const RowColumn> columns, const Datum* values,
               Bytes* out, int32_t stamp) {
  constexpr size_t kValueBytes = 12;  // with its head, unless it is long
  size_t count = stamp != 0 ? 1 : 0, bytes = 2 * kValueBytes;
  bool sorted = true;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!values[i].is_null()) ++count;
    if (i > 0 && columns[i].id < columns[i - 1].id) sorted = false;
    bytes +=
        values[i].kind() == DatumKind::kString ? 4 + values[i].string_value().size() : kValueBytes;
  }
  if (out->empty()) out->reserve(bytes);
  PutU8(out, kRowFormat);
  PutVarint(out, schema_version);
  PutVarint(out, count);
  const auto put = [&](size_t i) {
    if (values[i].is_null()) return;
    PutVarint(out, static_cast<uint64_t>(columns[i].id.value()) << 3 | FormOf(values[i]));
    PutValue(values[i], out);
  };
  if (sorted) {
    for (size_t i = 0; i < columns.size(); ++i) put(i);
  } else {
    std::vector<size_t> order(columns.size());
    for (size_t i = 0; i < order.size(); ++i) order[i] = i;
    std::sort(order.begin(), order.end(),
              [&](size_t a, size_t b) { return columns[a].id < columns[b].id; });
    for (size_t i : order) put(i);
  }
  if (stamp == 0) return;
  const Datum value = Datum::Int(stamp);
  PutVarint(out, uint64_t{kStampColumn.value()} << 3 | FormOf(value));
  PutValue(value, out);
}

RowDecoder::RowDecoder(std::span<const RowColumn> wanted, std::span<const uint32_t> slots) {
  for (size_t i = 0; i < wanted.size(); ++i) {
    const TypeInfo* info = FindType(wanted[i].type);
    by_id_.push_back({wanted[i].id.value(), info != nullptr ? info->kind : DatumKind::kNull,
                      slots.empty() ? static_cast<uint32_t>(i) : slots[i]});
    if (wanted[i].missing.is_null()) continue;
    missing_.push_back({by_id_.back().slot, wanted[i].added, wanted[i].missing});
    newest_added_ = std::max(newest_added_, wanted[i].added);
  }
  std::sort(by_id_.begin(), by_id_.end(),
            [](const Wanted& a, const Wanted& b) { return a.id < b.id; });
}

template <bool kBorrow>
bool RowDecoder::ReadCommon(ByteView row, Datum* out) const {
  if (row.empty() || row[0] != kRowFormat) return false;
  const char* at = row.data() + 1;
  const char* const end = row.data() + row.size();
  const char* const last = row.size() >= 8 ? end - 8 : nullptr;
  uint64_t version = 0, count = 0;
  if (!ReadSmallAt(&at, end, &version) || !ReadSmallAt(&at, end, &count)) return false;
  if (count > static_cast<uint64_t>(end - at)) return false;
  const Wanted* next = by_id_.data();
  const Wanted* const stop = next + by_id_.size();
  for (uint64_t previous = 0; count > 0 && next != stop; --count) {
    uint64_t head = 0;
    if (!ReadSmallAt(&at, end, &head) || head >> 3 <= previous) return false;
    previous = head >> 3;
    while (next != stop && next->id < previous) out[next++->slot].SetNull();
    if (next == stop) break;
    if (next->id != previous) {
      if (!ReadValueAt<kBorrow>(head & 7, next->kind, &at, end, last, nullptr)) return false;
      continue;
    }
    if (!ReadValueAt<kBorrow>(head & 7, next->kind, &at, end, last, &out[next->slot])) return false;
    ++next;
  }
  for (; next != stop; ++next) out[next->slot].SetNull();
  if (version >= newest_added_) return true;
  for (const Missing& column : missing_) {
    if (version < column.added) out[column.slot] = column.value;
  }
  return true;
}

Status RowDecoder::Decode(ByteView row, Datum* out) const {
  return ReadCommon<false>(row, out) ? Status::Ok() : ReadAny(row, out);
}

template bool RowDecoder::ReadCommon<true>(ByteView row, Datum* out) const;

Status RowDecoder::ReadAny(ByteView row, Datum* out) const {
  ByteReader in(row);
  RETURN_IF_ERROR(CheckFormat(&in));
  const uint64_t version = in.Varint();
  const uint64_t count = in.Varint();
  if (!in.ok() || count > in.left()) return BadRow("bad count");
  size_t next = 0;
  uint64_t previous = 0;
  for (uint64_t i = 0; i < count && next < by_id_.size(); ++i) {
    const uint64_t head = in.Varint();
    const uint64_t id = head >> 3;
    if (!in.ok() || id <= previous) return BadRow("columns out of order");
    previous = id;
    while (next < by_id_.size() && by_id_[next].id < id) out[by_id_[next++].slot] = Datum();
    const auto form = static_cast<uint8_t>(head & 7);
    if (next >= by_id_.size()) break;
    if (by_id_[next].id != id) {
      if (!SkipValue(form, &in)) return BadRow("bad value");
      continue;
    }
    Datum* value = &out[by_id_[next].slot];
    if (!TakeValue(form, &in, value)) return BadRow("bad value");
    if (by_id_[next].kind == DatumKind::kInterval && value->kind() == DatumKind::kString &&
        value->string_value().size() == 16) {
      *value = Datum::EncodedInterval(value->string_value());
    }
    if (value->kind() != by_id_[next].kind && by_id_[next].kind != DatumKind::kNull) {
      return BadRow("value of another type than the column");
    }
    ++next;
  }
  for (; next < by_id_.size(); ++next) out[by_id_[next].slot] = Datum();
  if (version >= newest_added_) return Status::Ok();
  for (const Missing& column : missing_) {
    if (version < column.added) out[column.slot] = column.value;
  }
  return Status::Ok();
}

Result<uint32_t> RowSchemaVersion(ByteView row) {
  ByteReader in(row);
  RETURN_IF_ERROR(CheckFormat(&in));
  const uint64_t version = in.Varint();
  if (!in.ok() || version > UINT32_MAX) return BadRow("bad schema version");
  return static_cast<uint32_t>(version);
}

void EncodeDatum(const Datum& value, Bytes* out) {
  const bool interval = value.kind() == DatumKind::kInterval;
  PutU8(out, value.is_null() ? kFormNull : interval ? kFormInterval : FormOf(value));
  PutValue(value, out);
}

Status DecodeDatum(ByteReader* in, Datum* out) {
  if (!TakeDatum(in, out, 0)) return Corruption("bad value");
  return Status::Ok();
}

}  // namespace borealis::sql
