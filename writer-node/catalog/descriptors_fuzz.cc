// Rows of the system keyspace: what decodes is encoded to bytes that decode to the same.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "writer-node/catalog/encoding.h"

namespace borealis::testing {
namespace {

template <typename T>
void RoundTrip(ByteView input, Result<T> (*decode)(ByteView)) {
  const auto value = decode(input);
  if (!value.ok()) return;
  const Bytes once = catalog::Encode(*value);
  const auto again = decode(once);
  BOREALIS_CHECK(again.ok());
  BOREALIS_CHECK(catalog::Encode(*again) == once);
}

// What readers of a descriptor rely on.
void Table(ByteView input) {
  const auto table = catalog::DecodeTable(input);
  if (!table.ok()) return;
  for (const catalog::IndexColumn& column : table->primary.columns) {
    BOREALIS_CHECK(table->FindColumn(column.column) != nullptr);
  }
  BOREALIS_CHECK(table->visible_columns() <= table->columns.size());
  RoundTrip(input, catalog::DecodeTable);
}

}  // namespace

void FuzzOne(ByteView input) {
  using namespace catalog;
  if (input.empty()) return;
  const uint8_t decoder = static_cast<uint8_t>(input[0]) % 14;
  input.remove_prefix(1);
  switch (decoder) {
    case 0:
      return Table(input);
    case 1:
      return RoundTrip(input, DecodeSequence);
    case 2:
      return RoundTrip(input, DecodeRole);
    case 3:
      return RoundTrip(input, DecodeDatabase);
    case 4:
      return RoundTrip(input, DecodeSchema);
    case 5:
      return RoundTrip(input, DecodeName);
    case 6:
      return RoundTrip(input, DecodeSequenceState);
    case 8:
      if (const auto next = DecodeDropped(input); next.ok()) {
        BOREALIS_CHECK(*DecodeDropped(EncodeDropped(*next)) == *next);
      }
      return;
    case 9:
      if (const auto dropped = DecodeDroppedKey(input); dropped.ok()) {
        const auto again = DecodeDroppedKey(DroppedKey(*dropped));
        BOREALIS_CHECK(again->table == dropped->table && again->index == dropped->index);
      }
      return;
    case 10:
      return RoundTrip(input, DecodeType);
    case 11:
      return RoundTrip(input, DecodeCollation);
    case 12:
      return RoundTrip(input, DecodeRoutine);
    case 13:
      return RoundTrip(input, DecodeExtension);
    default: {
      const auto counter = DecodeCounter(input);
      if (counter.ok()) BOREALIS_CHECK(EncodeCounter(*counter) == input);
    }
  }
}

std::vector<Bytes> FuzzSeeds() {
  using namespace catalog;
  TableDescriptor table;
  table.id = TableId(100);
  table.oid = kFirstUserOid;
  table.name = "t";
  table.next_column = ColumnId(3);
  table.next_index = IndexId(3);
  ColumnDescriptor id, text;
  id.id = ColumnId(1);
  id.name = "id";
  id.type_oid = 20;
  id.not_null = true;
  id.default_sql = "nextval('t_id_seq'::regclass)";
  id.sequence = TableId(101);
  text.id = ColumnId(2);
  text.name = "x";
  text.type_oid = 25;
  table.columns = {id, text};
  table.primary = {IndexId(1), 16385, "t_pkey", true, true, IndexState::kPublic, {{ColumnId(1)}}};
  table.secondary = {{IndexId(2),
                      16386,
                      "t_x",
                      false,
                      false,
                      IndexState::kWriteOnly,
                      {{ColumnId(2), true, true}}}};
  ConstraintDescriptor key;
  key.oid = 16387;
  key.name = "t_fk";
  key.type = ConstraintType::kForeignKey;
  key.columns = key.ref_columns = {ColumnId(1)};
  key.index = IndexId(1);
  key.ref_table = TableId(100);
  table.constraints = {key};
  SequenceDescriptor sequence;
  sequence.id = TableId(101);
  sequence.name = "t_id_seq";
  sequence.owned_by_table = TableId(100);
  RoleDescriptor role;
  role.name = "app";
  role.scram_verifier = "SCRAM-SHA-256$1:c2FsdA==$a:b";
  TableDescriptor tagged = table;
  tagged.acl = std::vector<AclItem>{{0, kBootstrapRoleOid, 2, 0}};
  tagged.secondary[0].columns.push_back({ColumnId(), false, false, "lower(x)", 25});
  tagged.constraints[0].deferrable = true;
  TypeDescriptor type;
  type.labels = {{16388, "a", 1, "k"}};
  type.checks = {{16389, "c", "(value > 0)", true, ""}};
  return {FuzzInput(0, Encode(table)),
          FuzzInput(0, Encode(tagged)),
          FuzzInput(10, Encode(type)),
          FuzzInput(11, Encode(CollationDescriptor{16390})),
          FuzzInput(12, Encode(RoutineDescriptor{.oid = 16391, .parameters = {{"a", 23}}})),
          FuzzInput(13, Encode(ExtensionDescriptor{.oid = 16392, .members = {16391}})),
          FuzzInput(1, Encode(sequence)),
          FuzzInput(2, Encode(role)),
          FuzzInput(3, Encode(DatabaseDescriptor{})),
          FuzzInput(4, Encode(SchemaDescriptor{kPublicSchemaOid, "public", kBootstrapRoleOid})),
          FuzzInput(5, Encode(NameRow{'i', TableId(100), IndexId(2)})),
          FuzzInput(6, Encode(SequenceState{2, 77, true})),
          FuzzInput(7, EncodeCounter(102)),
          FuzzInput(8, EncodeDropped("next")),
          FuzzInput(9, DroppedKey({TableId(100), IndexId(2)}))};
}

}  // namespace borealis::testing
