// Gives rows their ctid, and finds them by it. docs/design/system-columns.md.
//
// Most keys are longer than a tid, so two may hash to the same one. The transaction remembers which
// key it has given each hashed tid to, and a later key takes the next free offset. Within the
// transaction a tid therefore never stands for two keys.
#include "common/base/checksum.h"
#include "writer-node/catalog/format_level.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/executor/row_source.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::executor {
namespace {

using binder::RowLocation;

class ExecutionLocator final : public binder::RowLocator {
 public:
  explicit ExecutionLocator(ExecState* state) : state_(*state) {}

  SqlResult<RowLocation> Locate(catalog::Oid table, std::span<const Datum> key,
                                bool exactly) override {
    const KeyShape& shape = ShapeOf(table);
    if (const auto direct =
            shape.is_integer ? RowLocation::OfInteger(key[0].int_value()) : std::nullopt) {
      return *direct;
    }
    Bytes identity = shape.signature;
    for (size_t i = 0; i < key.size(); ++i)
      sql::EncodeKeyColumn({shape.columns[i].type}, key[i], &identity);
    RowLocation location = RowLocation::OfHash(Hash64(identity));
    if (!exactly) return location;
    for (; location.offset < INT16_MAX; ++location.offset) {
      SQL_ASSIGN_OR_RETURN(const std::optional<ByteView> entry, Find(location));
      if (entry && ByteReader(*entry).String() != identity) continue;
      if (entry) return location;
      Bytes made;
      PutString(&made, identity);
      sql::EncodeRow(0, shape.columns, key.data(), &made);
      given().Put(location.AsDatum().string_value(), made);
      SQL_RETURN_IF_ERROR(SpillError(given().Spill()));
      return location;
    }
    return SqlStatus("54000", "too many rows have the same ctid");
  }

  Row KeyOfRow(catalog::Oid table, const Row& row) override {
    Row key;
    for (const size_t position : ShapeOf(table).positions) key.push_back(row[position]);
    return key;
  }

  SqlResult<Row> KeyAt(catalog::Oid table, RowLocation location) override {
    SQL_RETURN_IF_ERROR(state_.CheckCancel());
    KeyShape& shape = ShapeOf(table);
    if (!location.is_hashed()) {
      const std::optional<int64_t> key = shape.is_integer ? location.Integer() : std::nullopt;
      const bool fits = key && *key >> (8 * sql::FindType(shape.columns[0].type)->length - 1) == 0;
      return fits ? Row{Datum::Int(*key)} : Row();
    }
    SQL_ASSIGN_OR_RETURN(std::optional<ByteView> entry, Find(location));
    // It may come from another transaction. The first scan remembers only the keys of its block. If
    // another block is wanted, many may be, so the second one remembers all.
    if (!entry && !shape.all_located && shape.located_block != location.block) {
      const bool all = shape.located_block != 0;
      SQL_RETURN_IF_ERROR(LocateAll(shape.table, all ? 0 : location.block));
      shape.located_block = location.block;
      shape.all_located = all;
      SQL_ASSIGN_OR_RETURN(entry, Find(location));
    }
    ByteReader in(entry.value_or(ByteView()));
    if (!in.String().starts_with(shape.signature)) return Row();
    Row key(shape.columns.size());
    SQL_RETURN_IF_BASE_ERROR(sql::RowDecoder(shape.columns)
                                 .Decode(entry->substr(entry->size() - in.left()), key.data()));
    return key;
  }

  SqlResult<int32_t> OwnStamp() override {
    txn::Txn& txn = state_.txn();
    if (txn.RowStamp() == 0) {
      const env::LockedSection locked;
      SQL_RETURN_IF_ERROR(catalog::RequireLevel3(*txn.storage(), "read xmin"));
    }
    return txn.RowStamp();
  }

  uint64_t SampleSeed() override {
    if (!seed_ && state_.eval.session != nullptr) {
      const env::LockedSection locked;
      seed_ = state_.eval.session->UnseededRandomBits();
    }
    return seed_.value_or(0);
  }

 private:
  struct KeyShape {
    catalog::TablePtr table;
    std::vector<size_t> positions;
    std::vector<sql::RowColumn> columns;
    Bytes signature;  // equal for keys of the same types, as those of a table's partitions are
    bool is_integer = false;
    uint32_t located_block = 0;
    bool all_located = false;
  };

  KeyShape& ShapeOf(catalog::Oid table) {
    KeyShape& shape = shapes_[table];
    if (shape.table != nullptr) return shape;
    shape.table = state_.context.snapshot->FindTableByOid(table);
    BOREALIS_CHECK(shape.table != nullptr);
    PutVarint(&shape.signature, shape.table->primary.columns.size());
    for (const catalog::IndexColumn& part : shape.table->primary.columns) {
      shape.positions.push_back(static_cast<size_t>(shape.table->ColumnPosition(part.column)));
      const catalog::ColumnDescriptor& column = shape.table->columns[shape.positions.back()];
      shape.columns.push_back(
          {ColumnId(static_cast<uint32_t>(shape.positions.size())), column.type()});
      PutVarint(&shape.signature, column.type_oid);
      PutVarint(&shape.signature, column.collation);
    }
    shape.is_integer = shape.columns.size() == 1 && binder::IsIntegerKey(shape.columns[0].type);
    return shape;
  }

  // Maps a tid to a key's identity, with its length in front, and then its values as a row.
  spill::SpillMap& given() {
    std::shared_ptr<void>& kept = state_.txn().row_locations();
    if (kept == nullptr)
      kept = std::make_shared<spill::SpillMap>(state_.context.space, state_.work_memory());
    return *static_cast<spill::SpillMap*>(kept.get());
  }

  SqlResult<std::optional<ByteView>> Find(RowLocation location) {
    const Result<std::optional<ByteView>> entry = given().Find(location.AsDatum().string_value());
    if (!entry.ok()) return SpillError(entry.status());
    return *entry;
  }

  // A `block` of 0 stands for all.
  SqlStatus LocateAll(const catalog::TablePtr& table, uint32_t block) {
    if (table->is_partitioned()) {
      for (const catalog::TablePtr& partition :
           catalog::DescendantsOf(*state_.context.snapshot, *table)) {
        if (!partition->is_partitioned()) SQL_RETURN_IF_ERROR(LocateAll(partition, block));
      }
      return {};
    }
    planner::TableAccess access;
    access.table = table;
    access.needed.resize(table->columns.size());
    for (const size_t position : ShapeOf(table->oid).positions) access.needed[position] = true;
    const RowReader reader(&state_, access);
    reader.usage().Begin(IndexId());
    const catalog::IndexCodec& primary = reader.codec().primary();
    RangeWalker walker(&reader, &primary, /*entries_only=*/false);
    walker.Start(Bytes(primary.prefix()), wire::PrefixEnd(primary.prefix()), /*backward=*/false);
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, walker.Next(&row));
      if (!more) return {};
      const Row key = KeyOfRow(table->oid, row);
      SQL_ASSIGN_OR_RETURN(const RowLocation found,
                           Locate(table->oid, key, /*exactly=*/block == 0));
      if (found.block == block)
        SQL_RETURN_IF_ERROR(Locate(table->oid, key, /*exactly=*/true).status());
    }
  }

  ExecState& state_;
  std::map<catalog::Oid, KeyShape> shapes_;
  std::optional<uint64_t> seed_;
};

}  // namespace

binder::RowLocator& ExecState::locator() {
  if (locator_ == nullptr) locator_ = std::make_unique<ExecutionLocator>(this);
  return *locator_;
}

}  // namespace borealis::executor
