#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "common/sql/row.h"

namespace borealis::sql {
namespace {

Datum RandomValue(TypeOid type, std::mt19937_64& random) {
  if (random() % 5 == 0) return Datum();
  const int64_t number = static_cast<int64_t>(random()) >> random() % 64;
  if (type == oid::kInt8) return Datum::Int(number);
  if (type == oid::kBool) return Datum::Bool(number > 0);
  if (type == oid::kFloat8) return Datum::Double(static_cast<double>(number));
  if (type == oid::kText) return Datum::String(std::string(random() % 200, 'x'));
  return Datum::Array(oid::kInt4, {Datum::Int(number % 1000), Datum()});
}

// Some columns of a table, some of which were added with a default after its first rows.
struct RandomTable {
  explicit RandomTable(std::mt19937_64& random) {
    constexpr TypeOid kTypes[] = {oid::kInt8, oid::kInt8,   oid::kInt8, oid::kInt8,
                                  oid::kBool, oid::kFloat8, oid::kText, oid::kInt4Array};
    uint32_t id = 0;
    for (size_t n = 1 + random() % 20; n > 0; --n) {
      id += 1 + static_cast<uint32_t>(random() % 2);
      RowColumn column{ColumnId(id), Type{kTypes[random() % std::size(kTypes)]}};
      if (random() % 20 == 0) {
        column.added = 200;
        column.missing = RandomValue(column.type.oid, random);
      }
      columns.push_back(column);
      if (random() % 2 == 0) wanted.push_back(column);
    }
  }

  Bytes RandomRow(std::mt19937_64& random) const {
    const uint32_t version = random() % 4 == 0 ? 1 : 200;
    Row values;
    for (const RowColumn& column : columns) {
      values.push_back(version < column.added ? Datum() : RandomValue(column.type.oid, random));
    }
    Bytes row;
    EncodeRow(version, columns, values.data(), &row);
    return row;
  }

  std::vector<RowColumn> columns, wanted;
};

TEST(BorrowRows, AgreesWithDecodingEachRow) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    std::mt19937_64 random(seed);
    const RandomTable table(random);
    const RowDecoder decoder(table.wanted);
    std::vector<Bytes> rows(1 + random() % RowDecoder::kRowsTogether);
    for (Bytes& row : rows) row = table.RandomRow(random);
    const std::vector<ByteView> views(rows.begin(), rows.end());
    const size_t width = table.wanted.size();
    Row together(rows.size() * width, Datum::String("left from the batch before")), alone(width);
    ASSERT_TRUE(decoder.BorrowRows(views, views, together.data(), width).ok()) << seed;
    for (size_t i = 0; i < rows.size(); ++i) {
      ASSERT_TRUE(decoder.Decode(rows[i], alone.data()).ok());
      for (size_t k = 0; k < width; ++k) {
        ASSERT_TRUE(Identical(together[i * width + k], alone[k])) << seed << " " << i << " " << k;
      }
    }
  }
}

TEST(BorrowRows, RefusesARowThatIsCutShortAnywhere) {
  const RowColumn columns[] = {{ColumnId(1), Type{oid::kInt8}},
                               {ColumnId(2), Type{oid::kText}},
                               {ColumnId(3), Type{oid::kInt8}}};
  const Datum values[] = {Datum::Int(1 << 30), Datum::String("some text"), Datum::Int(1 << 20)};
  Bytes row;
  EncodeRow(1, columns, values, &row);
  const RowDecoder decoder({columns + 2, 1});
  for (size_t size = 0; size < row.size(); ++size) {
    const ByteView rows[] = {row, ByteView(row).substr(0, size)};
    Datum out[2];
    EXPECT_EQ(decoder.BorrowRows(rows, {}, out, 1).code(), Code::kCorruption) << size;
  }
}

TEST(BorrowRows, RefusesAValueOfAnotherType) {
  const RowColumn stored{ColumnId(1), Type{oid::kInt8}}, wanted{ColumnId(1), Type{oid::kText}};
  const Datum value = Datum::Int(int64_t{1} << 52);
  Bytes row;
  EncodeRow(1, {&stored, 1}, &value, &row);
  const ByteView view = row;
  Datum out;
  EXPECT_EQ(RowDecoder({&wanted, 1}).BorrowRows({&view, 1}, {}, &out, 1).code(), Code::kCorruption);
}

}  // namespace
}  // namespace borealis::sql
