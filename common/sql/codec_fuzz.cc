// Keys, rows and single values as the store and the log hold them, and values as clients send them.
#include "common/base/check.h"
#include "common/sql/io.h"
#include "common/sql/key.h"
#include "common/sql/row.h"
#include "common/testing/fuzz/fuzz.h"

namespace borealis::testing {
namespace {

using sql::Datum;
using sql::Type;
using sql::TypeOid;

Type TypeOf(uint8_t n) {
  const auto& types = sql::AllTypes();
  return {types[n % types.size()].oid, -1};
}

Bytes Encoded(const Datum& value) {
  Bytes out;
  sql::EncodeDatum(value, &out);
  return out;
}

void Key(ByteReader* in) {
  const uint8_t flags = in->U8();
  sql::KeyColumn column{TypeOf(in->U8()), (flags & 1) != 0, (flags & 2) != 0};
  if (!sql::IsKeyType(column.type.oid)) return;
  const ByteView input = in->Take(in->left());
  ByteView rest = input, skipped = input;
  Datum value;
  if (!sql::DecodeKeyColumn(column, &rest, &value).ok()) return;
  BOREALIS_CHECK(sql::SkipKeyColumn(column, &skipped).ok() && skipped == rest);
  if (!sql::IsKeyDecodable(column.type)) return;
  Bytes again;
  sql::EncodeKeyColumn(column, value, &again);
  ByteView more = again;
  Datum same;
  BOREALIS_CHECK(sql::DecodeKeyColumn(column, &more, &same).ok() && more.empty());
  if (column.type.oid == sql::oid::kBpchar && !value.is_null()) {
    // Blanks at the end mean nothing in this type, and a key is written without them.
    const ByteView text = value.string_value();
    BOREALIS_CHECK(same.string_value() == text.substr(0, text.find_last_not_of(' ') + 1));
    return;
  }
  BOREALIS_CHECK(Encoded(same) == Encoded(value));
}

void Row(ByteReader* in) {
  std::vector<sql::RowColumn> columns;
  for (uint32_t id = 1; id <= 4; ++id) columns.push_back({ColumnId(id), TypeOf(in->U8())});
  const ByteView input = in->Take(in->left());
  (void)sql::RowSchemaVersion(input).ok();
  const sql::RowDecoder decoder(columns);
  Datum values[4];
  if (!decoder.Decode(input, values).ok()) return;
  Bytes again;
  sql::EncodeRow(7, columns, values, &again);
  Datum same[4];
  BOREALIS_CHECK(decoder.Decode(again, same).ok());
  for (int i = 0; i < 4; ++i) BOREALIS_CHECK(Encoded(values[i]) == Encoded(same[i]));
}

void Value(ByteReader* in) {
  Datum value;
  if (!sql::DecodeDatum(in, &value).ok()) return;
  const Bytes once = Encoded(value);
  ByteReader again(once);
  Datum same;
  BOREALIS_CHECK(sql::DecodeDatum(&again, &same).ok() && again.done());
  BOREALIS_CHECK(Encoded(same) == once);
}

// A client's parameter: what is accepted can be sent back, and that is accepted again.
void Binary(ByteReader* in) {
  const Type type = TypeOf(in->U8());
  const auto value = sql::BinaryInput(type, in->Take(in->left()));
  if (!value.ok()) return;
  Bytes out;
  if (!sql::BinaryOutput(type, *value, &out).ok()) return;
  const auto again = sql::BinaryInput(type, out);
  BOREALIS_CHECK(again.ok());
  BOREALIS_CHECK(Encoded(*again) == Encoded(*value));
}

void Text(ByteReader* in) {
  const Type type = TypeOf(in->U8());
  (void)sql::TextInput(type, in->Take(in->left())).ok();
}

uint8_t NumberOf(TypeOid oid) {
  const auto& types = sql::AllTypes();
  for (size_t i = 0; i < types.size(); ++i) {
    if (types[i].oid == oid) return static_cast<uint8_t>(i);
  }
  return 0;
}

}  // namespace

void FuzzOne(ByteView input) {
  ByteReader in(input);
  switch (in.U8() % 5) {
    case 0:
      return Key(&in);
    case 1:
      return Row(&in);
    case 2:
      return Value(&in);
    case 3:
      return Binary(&in);
    default:
      return Text(&in);
  }
}

std::vector<Bytes> FuzzSeeds() {
  using namespace sql;
  const std::pair<TypeOid, std::string_view> samples[] = {
      {oid::kBool, "t"},
      {oid::kInt2, "5"},
      {oid::kInt4, "-7"},
      {oid::kInt8, "1234567890123"},
      {oid::kFloat8, "1.5"},
      {oid::kNumeric, "-12.5"},
      {oid::kText, "a text that is longer than fourteen bytes"},
      {oid::kBytea, "\\x6100"},
      {oid::kTimestamptz, "2024-02-29 12:34:56.789+02"},
      {oid::kInt4Array, "[0:1][1:2]={{1,2},{NULL,4}}"},
      {oid::kTextArray, "{\"a b\",c}"},
      {oid::kDate, "2000-01-01"}};
  std::vector<Bytes> seeds;
  for (const auto& [oid, text] : samples) {
    const auto value = TextInput({oid, -1}, text);
    BOREALIS_CHECK(value.ok());
    const Bytes type(1, static_cast<char>(NumberOf(oid)));
    for (const bool descending : {false, true}) {
      Bytes key;
      EncodeKeyColumn({{oid, -1}, descending, descending}, *value, &key);
      seeds.push_back(FuzzInput(0, Bytes(1, descending ? '\3' : '\0') + type + key));
    }
    const std::vector<RowColumn> columns(1, {ColumnId(2), {oid, -1}});
    Bytes row, binary;
    EncodeRow(3, columns, &*value, &row);
    seeds.push_back(FuzzInput(1, type + type + type + type + row));
    seeds.push_back(FuzzInput(2, Encoded(*value)));
    if (BinaryOutput({oid, -1}, *value, &binary).ok()) seeds.push_back(FuzzInput(3, type + binary));
    seeds.push_back(FuzzInput(4, type + Bytes(text)));
  }
  return seeds;
}

}  // namespace borealis::testing
