// The rows of the system keyspace as the first version wrote them (docs/formats/catalog.md): later
// ones read them. They never change; a new format gets new bytes beside these.
#include "writer-node/catalog/encoding.h"

#include <gtest/gtest.h>

#include <random>

#include "writer-node/catalog/row_keys.h"

namespace borealis::catalog {
namespace {

constexpr char kTable[] =
    "01648080019811060000007075626c696301000000740a010303020102000000696414ffffffff011d00"
    "00006e65787476616c2827745f69645f736571273a3a726567636c61737329006502010000007819ffff"
    "ffff000000000000000181800106000000745f706b65790302010100010282800103000000745f780001"
    "0102030183800104000000745f666b66010101640101616100000000";
constexpr char kSequence[] =
    "0165009811060000007075626c696308000000745f69645f7365710a1401000000000000000100000000"
    "0000000100000000000000ffffffffffffff7f00016400";
constexpr char kRole[] =
    "01000300000061707002ffffffff1c000000534352414d2d5348412d32353624313a6332467364413d3d"
    "24613a62";
constexpr char kDatabase[] = "010508000000706f7374677265730a";
constexpr char kSchema[] = "019811060000007075626c69630a";

Bytes FromHex(std::string_view hex) {
  Bytes out;
  for (size_t i = 0; i < hex.size(); i += 2) {
    out.push_back(static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16)));
  }
  return out;
}

TEST(CatalogFormat, ATableOfTheFirstVersionIsRead) {
  const auto table = DecodeTable(FromHex(kTable));
  ASSERT_TRUE(table.ok()) << table.status().ToString();
  EXPECT_EQ(table->id, TableId(100));
  EXPECT_EQ(table->oid, 16384u);
  EXPECT_EQ(table->schema, "public");
  EXPECT_EQ(table->name, "t");
  ASSERT_EQ(table->columns.size(), 2u);
  EXPECT_EQ(table->columns[0].default_sql, "nextval('t_id_seq'::regclass)");
  EXPECT_TRUE(table->columns[0].not_null);
  EXPECT_EQ(table->columns[1].type_oid, 25u);
  EXPECT_EQ(table->primary.name, "t_pkey");
  ASSERT_EQ(table->secondary.size(), 1u);
  EXPECT_EQ(table->secondary[0].state, IndexState::kWriteOnly);
  EXPECT_TRUE(table->secondary[0].columns.at(0).descending);
  ASSERT_EQ(table->constraints.size(), 1u);
  EXPECT_EQ(table->constraints[0].type, ConstraintType::kForeignKey);
  EXPECT_EQ(table->constraints[0].ref_table, TableId(100));
  EXPECT_EQ(Encode(*table), FromHex(kTable));
}

TEST(CatalogFormat, OtherRowsOfTheFirstVersionAreRead) {
  const auto sequence = DecodeSequence(FromHex(kSequence));
  ASSERT_TRUE(sequence.ok());
  EXPECT_EQ(sequence->name, "t_id_seq");
  EXPECT_EQ(sequence->owned_by_table, TableId(100));
  EXPECT_EQ(Encode(*sequence), FromHex(kSequence));
  const auto role = DecodeRole(FromHex(kRole));
  ASSERT_TRUE(role.ok());
  EXPECT_EQ(role->name, "app");
  EXPECT_EQ(role->scram_verifier, "SCRAM-SHA-256$1:c2FsdA==$a:b");
  EXPECT_EQ(Encode(*role), FromHex(kRole));
  const auto database = DecodeDatabase(FromHex(kDatabase));
  ASSERT_TRUE(database.ok());
  EXPECT_EQ(database->name, "postgres");
  EXPECT_EQ(Encode(*database), FromHex(kDatabase));
  const auto schema = DecodeSchema(FromHex(kSchema));
  ASSERT_TRUE(schema.ok());
  EXPECT_EQ(schema->oid, kPublicSchemaOid);
  EXPECT_EQ(Encode(*schema), FromHex(kSchema));
}

TEST(CatalogFormat, ADroppedIndexIsDeletedFromWhereTheRowSays) {
  EXPECT_EQ(*DecodeDropped(FromHex("01")), "");
  EXPECT_EQ(EncodeDropped(), FromHex("01"));
  EXPECT_EQ(*DecodeDropped(FromHex("01616200")), Bytes("ab\0", 3));
  EXPECT_EQ(EncodeDropped(Bytes("ab\0", 3)), FromHex("01616200"));
  EXPECT_FALSE(DecodeDropped("").ok());
  EXPECT_EQ(DecodeDropped(FromHex("02")).code(), Code::kUnsupported);
}

TEST(Encoding, TableRoundTripsAndRefusesGarbage) {
  TableDescriptor t;
  t.id = TableId(100);
  t.oid = 16384;
  t.name = "t";
  t.columns = {{ColumnId(1), "a", 23, -1, true, "1+1", 'd', TableId(101), false},
               {ColumnId(2), "rowid", 20, -1, true, "", 0, TableId(), true}};
  t.primary = {IndexId(1), 0, "", true, true, IndexState::kPublic, {{ColumnId(2), false, false}}};
  t.secondary = {{IndexId(2),
                  16385,
                  "t_a_idx",
                  false,
                  false,
                  IndexState::kWriteOnly,
                  {{ColumnId(1), true, true}}}};
  t.constraints = {{16386,
                    "t_a_fkey",
                    ConstraintType::kForeignKey,
                    {ColumnId(1)},
                    IndexId(1),
                    TableId(100),
                    {ColumnId(2)},
                    ForeignKeyAction::kRestrict,
                    ForeignKeyAction::kNoAction,
                    ""}};
  const Bytes bytes = Encode(t);
  auto decoded = DecodeTable(bytes);
  ASSERT_TRUE(decoded.ok()) << decoded.status().ToString();
  EXPECT_EQ(*decoded, t);
  for (size_t n = 0; n < bytes.size(); ++n) EXPECT_FALSE(DecodeTable(bytes.substr(0, n)).ok()) << n;
  EXPECT_FALSE(DecodeTable(bytes + "x").ok());
  Bytes newer = bytes;
  newer[0] = 2;
  EXPECT_EQ(DecodeTable(newer).code(), Code::kUnsupported);
  std::mt19937 random(5);
  for (int i = 0; i < 20000; ++i) {
    Bytes damaged = bytes;
    for (int k = 0; k < 3; ++k) damaged[random() % damaged.size()] = static_cast<char>(random());
    auto result = DecodeTable(damaged);  // either is fine; it must not crash, and codecs must hold
    if (result.ok()) {
      TableCodec codec(*result);
    }
  }
}

TEST(Encoding, GoldenBytes) {
  EXPECT_EQ(ToHex(TableKey(TableId(100))), "01000000030000000100000064");
  EXPECT_EQ(ToHex(NameKey(2200, "t")),
            "01000000040000000100000898"
            "74");
  EXPECT_EQ(ToHex(Encode(SequenceState{2, -1, true})), "010200000000000000ffffffffffffffff01");
  EXPECT_EQ(ToHex(Encode(NameRow{'i', TableId(100), IndexId(2)})), "01696400000002000000");
  EXPECT_EQ(ToHex(EncodeCounter(7)), "010700000000000000");
  SequenceDescriptor s;
  s.id = TableId(1);
  s.name = "s";
  EXPECT_EQ(*DecodeSequence(Encode(s)), s);
  RoleDescriptor role{7, "r", true, false, true, false, 5, "SCRAM"};
  EXPECT_EQ(*DecodeRole(Encode(role)), role);
}

TEST(Encoding, TaggedFieldsRoundTripAndUnknownTagsAreRefused) {
  TableDescriptor view;
  view.kind = RelationKind::kView;
  view.database = 16500;
  view.columns.resize(2);
  view.columns[1].comment = "second";
  view.columns[1].acl = std::vector<AclItem>();
  view.columns[1].statistics_target = -7;
  view.view.relations = {{"", "", 16400, {{ColumnId(3), "", true}}}};
  view.view.populated = false;
  view.dropped_attnums = {1, 4};
  EXPECT_EQ(*DecodeTable(Encode(view)), view);
  EXPECT_FALSE(DecodeTable(Encode(view) + Bytes("\x7f\x00", 2)).ok());
  TypeDescriptor type;
  type.labels = {{16401, "", -0.5F, Bytes("\x00\x01", 2)}};
  type.checks = {{16402, "positive", "(value > 0)", false, ""}};
  EXPECT_EQ(*DecodeType(Encode(type)), type);
  RoleDescriptor role;
  role.valid_until = 0;
  role.member_of = {{16403, 10, true}};
  EXPECT_EQ(*DecodeRole(Encode(role)), role);
}

}  // namespace
}  // namespace borealis::catalog
