#include "writer-node/ddl/rows.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "common/sql/io.h"
#include "writer-node/binder/bind_rules.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/reference_key.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/indexes.h"

namespace borealis::ddl {
namespace {

constexpr size_t kProbesAtOnce = 512;

size_t PositionOf(const TableDescriptor& table, ColumnId column) {
  return static_cast<size_t>(table.ColumnPosition(column));
}

// Returns "Key (a, b)=(1, 2)". Requires values that are not null.
std::string DescribeKey(const TableDescriptor& table, const std::vector<ColumnId>& columns,
                        const sql::Row& row) {
  std::string names;
  std::string values;
  for (const ColumnId id : columns) {
    const ColumnDescriptor& column = *table.FindColumn(id);
    const char* separator = names.empty() ? "" : ", ";
    names += separator + column.name;
    values += separator + sql::ToText(column.type(), row[PositionOf(table, id)]);
  }
  return "Key (" + names + ")=(" + values + ")";
}

SqlStatus ContainsNulls(const TableDescriptor& table, const ColumnDescriptor& column) {
  SqlStatus error("23502", "column " + Quoted(column.name) + " of relation " + Quoted(table.name) +
                               " contains null values");
  error.mutable_error().column_name = column.name;
  return AboutTable(std::move(error), table, "");
}

// Returns the range of the table's rows, after recording it as read. The lock keeps out the writers
// that would make that READ fail.
SqlResult<txn::ScanSpec> ReadAllRows(Context& c, const TableDescriptor& table) {
  txn::ScanSpec spec;
  spec.start = wire::MakeKeyPrefix(wire::Keyspace::kUser, table.id, table.primary.id);
  spec.end = wire::PrefixEnd(spec.start);
  if (!c.certifies_scans()) return spec;
  SQL_RETURN_IF_ERROR(c.Lock(table, LockKind::kTableShare));
  SQL_RETURN_IF_ERROR(c.Translate(c.txn()->GuardRange(spec.start, spec.end)));
  return spec;
}

// Returns the values that a row references, in the parent's types; none if no parent can have them.
std::optional<sql::Row> ReferencedValues(const TableDescriptor& table,
                                         const ConstraintDescriptor& key,
                                         const TableDescriptor& parent, const sql::Row& row) {
  sql::Row values;
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const size_t from = PositionOf(table, key.columns[i]);
    std::optional<sql::Datum> value = catalog::AsKeyOf(
        table.columns[from].type(), row[from], parent.FindColumn(key.ref_columns[i])->type());
    if (!value || value->is_null()) return std::nullopt;
    values.push_back(std::move(*value));
  }
  return values;
}

// Looks up the parents of rows, a batch at a time.
class ForeignKeyValidator {
 public:
  ForeignKeyValidator(Context& c, const TableDescriptor& table, const ConstraintDescriptor& key,
                      const TableDescriptor& parent)
      : c_(c),
        table_(table),
        key_(key),
        parent_(parent),
        codec_(parent, *parent.FindIndex(key.index)) {}

  SqlStatus Run() {
    // A parent row that goes away before this transaction commits shows in this range.
    if (c_.certifies_scans()) {
      SQL_RETURN_IF_ERROR(c_.Lock(parent_, LockKind::kTableShare));
      SQL_RETURN_IF_ERROR(
          c_.Translate(c_.txn()->GuardRange(codec_.prefix(), wire::PrefixEnd(codec_.prefix()))));
    }
    for (const TablePtr& below : catalog::DescendantsOf(c_.catalog(), parent_)) {
      if (parent_.is_partitioned()) SQL_RETURN_IF_ERROR(ReadAllRows(c_, *below).status());
    }
    SQL_RETURN_IF_ERROR(ForEachRow(c_, table_, [this](const sql::Row& row) { return Add(row); }));
    return Flush();
  }

 private:
  SqlStatus Violation(std::string detail) const {
    return AboutTable(
        SqlStatus("23503", "insert or update on table " + Quoted(table_.name) +
                               " violates foreign key constraint " + Quoted(key_.name))
            .WithDetail(std::move(detail)),
        table_, key_.name);
  }

  SqlStatus Missing(const sql::Row& row) const {
    const bool hidden = catalog::HidesRows(table_, *c_.eval());
    return Violation((hidden ? "Key" : DescribeKey(table_, key_.columns, row)) +
                     " is not present in table " + Quoted(parent_.name) + ".");
  }

  // Returns the index that would have the values; null if no partition would.
  const catalog::IndexCodec* CodecFor(const sql::Row& values) {
    if (!parent_.is_partitioned()) return &codec_;
    const auto index = catalog::RouteReference(c_.catalog(), parent_, key_, values);
    if (!index) return nullptr;
    const TableDescriptor& leaf = *index->table;
    return &partition_codecs_.try_emplace(leaf.id, leaf, *leaf.FindIndex(index->index))
                .first->second;
  }

  SqlStatus Add(const sql::Row& row) {
    const auto nulls = static_cast<size_t>(std::ranges::count_if(
        key_.columns, [&](ColumnId id) { return row[PositionOf(table_, id)].is_null(); }));
    if (key_.match_full && nulls > 0 && nulls < key_.columns.size()) {
      return Violation("MATCH FULL does not allow mixing of null and nonnull key values.");
    }
    if (nulls > 0) return {};
    const std::optional<sql::Row> values = ReferencedValues(table_, key_, parent_, row);
    const catalog::IndexCodec* codec = values ? CodecFor(*values) : nullptr;
    if (codec == nullptr) return Missing(row);
    sql::Row ordered;
    for (const IndexColumn& part : parent_.FindIndex(key_.index)->columns) {
      const auto at = std::ranges::find(key_.ref_columns, part.column) - key_.ref_columns.begin();
      ordered.push_back((*values)[static_cast<size_t>(at)]);
    }
    probes_.push_back(codec->KeyOfValues(ordered));
    rows_.push_back(row);
    return probes_.size() < kProbesAtOnce ? SqlStatus() : Flush();
  }

  SqlStatus Flush() {
    if (probes_.empty()) return {};
    SQL_ASSIGN_OR_RETURN(const std::vector<bool> found, c_.Translate(c_.txn()->Exist(probes_)));
    for (size_t i = 0; i < found.size(); ++i) {
      if (!found[i]) return Missing(rows_[i]);
    }
    probes_.clear();
    rows_.clear();
    return {};
  }

  Context& c_;
  const TableDescriptor& table_;
  const ConstraintDescriptor& key_;
  const TableDescriptor& parent_;
  const catalog::IndexCodec codec_;
  std::map<TableId, catalog::IndexCodec> partition_codecs_;
  std::vector<Bytes> probes_;
  std::vector<sql::Row> rows_;  // parallel to probes_
};

// Points the constraints of `table` that use indexes of the table `owner` at their new ids.
bool FollowIndexes(const std::map<IndexId, IndexId>& moved, TableId owner, TableDescriptor* table) {
  bool changed = false;
  for (ConstraintDescriptor& constraint : table->constraints) {
    const bool foreign = constraint.type == ConstraintType::kForeignKey;
    const auto found = moved.find(constraint.index);
    if ((foreign ? constraint.ref_table : table->id) != owner || found == moved.end()) continue;
    constraint.index = found->second;
    changed = true;
  }
  return changed;
}

}  // namespace

SqlStatus AboutTable(SqlStatus error, const TableDescriptor& table, const std::string& constraint) {
  error.mutable_error().schema_name = table.schema;
  error.mutable_error().table_name = table.name;
  error.mutable_error().constraint_name = constraint;
  return error;
}

SqlStatus ForEachRow(Context& c, const TableDescriptor& table, const RowVisitor& visit) {
  SQL_ASSIGN_OR_RETURN(txn::ScanSpec spec, ReadAllRows(c, table));
  const std::vector<sql::RowColumn> columns = catalog::RowColumnsOf(table);
  const sql::RowDecoder decoder(columns);
  sql::Row row(table.columns.size());
  for (bool more = true; more;) {
    SQL_ASSIGN_OR_RETURN(const txn::ScanPage page, c.Translate(c.txn()->Scan(spec)));
    for (const txn::KeyValue& stored : page.rows) {
      if (c.host().functions() != nullptr) SQL_RETURN_IF_ERROR(c.host().functions()->CheckCancel());
      SQL_RETURN_IF_BASE_ERROR(decoder.Decode(stored.value, row.data()));
      SQL_RETURN_IF_ERROR(visit(row));
    }
    more = page.more;
    spec.start = page.resume;
  }
  return {};
}

SqlStatus ForEachRowAs(Context& c, Oid owner, const TableDescriptor& table,
                       const RowVisitor& visit) {
  // An open database lets others add a check to the table's parent, or to a domain that it uses.
  if (table.row_security && !c.catalog().database().enforce_privileges)
    SQL_RETURN_IF_ERROR(c.RequireTrueOwner(table));
  return c.RunAsOwner(owner, [&] { return ForEachRow(c, table, visit); });
}

SqlResult<bool> HasRows(Context& c, const TableDescriptor& table) {
  SQL_ASSIGN_OR_RETURN(txn::ScanSpec spec, ReadAllRows(c, table));
  spec.rows_max = 1;
  while (true) {
    SQL_ASSIGN_OR_RETURN(const txn::ScanPage page, c.Translate(c.txn()->Scan(spec)));
    if (!page.rows.empty() || !page.more) return !page.rows.empty();
    spec.start = page.resume;
  }
}

SqlStatus FillIndex(Context& c, const TableDescriptor& table, const IndexDescriptor& index) {
  if (!IsStored(index)) return {};
  SQL_ASSIGN_OR_RETURN(const catalog::IndexExpressions expressions,
                       binder::BindIndexExpressions(table, index, c.StoredOptions()));
  SqlStatus built = c.RunAsOwner(table.owner, [&] {
    return catalog::BuildIndex(c.txn(), table, index, expressions, c.eval());
  });
  if (built.ok() || c.txn()->failure() != txn::FailureKind::kTooLarge) return built;
  return c.Translate(ResourceExhausted(built.message()));
}

SqlStatus ValidateNotNull(Context& c, const TableDescriptor& table,
                          const ColumnDescriptor& column) {
  const size_t position = PositionOf(table, column.id);
  return ForEachRow(c, table, [&](const sql::Row& row) {
    return row[position].is_null() ? ContainsNulls(table, column) : SqlStatus();
  });
}

SqlStatus ValidateCheck(Context& c, const TableDescriptor& table,
                        const ConstraintDescriptor& check) {
  SQL_ASSIGN_OR_RETURN(const sql::ExprPtr condition,
                       BindStored(c, check.check_sql, {RowExprUse::kCheck, &table}));
  return ForEachRowAs(c, table.owner, table, [&](const sql::Row& row) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(const sql::Datum holds, sql::Eval(*condition, *c.eval(), row));
    if (holds.is_null() || holds.bool_value()) return {};
    return AboutTable({"23514", "check constraint " + Quoted(check.name) + " of relation " +
                                    Quoted(table.name) + " is violated by some row"},
                      table, check.name);
  });
}

SqlStatus ValidateForeignKey(Context& c, const TableDescriptor& table,
                             const ConstraintDescriptor& key, const TableDescriptor& parent) {
  return table.is_partitioned() ? SqlStatus() : ForeignKeyValidator(c, table, key, parent).Run();
}

SqlStatus ValidateNoReferenceTo(Context& c, const TableDescriptor& table,
                                const ConstraintDescriptor& key, const TableDescriptor& partition) {
  const TablePtr parent = c.catalog().FindTable(key.ref_table);
  std::set<TableId> leaving{partition.id};
  for (const TablePtr& below : catalog::DescendantsOf(c.catalog(), partition))
    leaving.insert(below->id);
  return ForEachRow(c, table, [&](const sql::Row& row) -> SqlStatus {
    const std::optional<sql::Row> values = ReferencedValues(table, key, *parent, row);
    const auto index =
        values ? catalog::RouteReference(c.catalog(), *parent, key, *values) : std::nullopt;
    if (!index || !leaving.contains(index->table->id)) return {};
    return AboutTable(
        SqlStatus("23503", "removing partition " + Quoted(partition.name) +
                               " violates foreign key constraint " + Quoted(key.name))
            .WithDetail(DescribeKey(table, key.columns, row) + " is still referenced from table " +
                        Quoted(table.name) + "."),
        table, key.name);
  });
}

SqlStatus RenumberIndexes(Context& c, TableDescriptor* table, IndexId only) {
  std::map<IndexId, IndexId> moved;
  const auto renumber = [&](const IndexDescriptor& index) {
    if (!only || index.id == only) moved[index.id] = NextIndexId(table);
  };
  renumber(table->primary);
  for (IndexDescriptor& index : table->secondary) {
    renumber(index);
    if (moved.contains(index.id)) SQL_RETURN_IF_ERROR(ChooseEntryFormat(c, &index));
  }
  return MoveIndexes(c, table, moved);
}

SqlStatus MoveIndexes(Context& c, TableDescriptor* table, const std::map<IndexId, IndexId>& moved) {
  for (const auto& [from, to] : moved) MutableIndex(table, from)->id = to;
  FollowIndexes(moved, table->id, table);
  // A child's writer uses the index only once it holds ROW SHARE on this table, and looks at the
  // definitions again then. So ACCESS EXCLUSIVE here keeps it out; a weaker lock does not.
  const ScopedLockMode mode(c, c.lock_mode() == LockKind::kAccessExclusive && c.txn()->waits()
                                   ? LockKind::kShareUpdateExclusive
                                   : LockKind::kShareRowExclusive);
  for (const catalog::InboundForeignKey& inbound : c.catalog().ForeignKeysTo(table->id)) {
    if (inbound.child->id == table->id) continue;
    TableDescriptor child = *c.catalog().FindTable(inbound.child->id);
    if (FollowIndexes(moved, table->id, &child)) SQL_RETURN_IF_ERROR(c.Put(&child));
  }
  return {};
}

SqlStatus RowLoader::Add(sql::Row row) {
  if (row.size() + 1 == table_.columns.size() && table_.columns.back().hidden) row.emplace_back();
  SQL_RETURN_IF_ERROR(shape_.Check(row));
  for (size_t i = 0; i < row.size(); ++i) {
    const ColumnDescriptor& column = table_.columns[i];
    if (!row[i].is_null() || !column.not_null) continue;
    if (!column.hidden) return ContainsNulls(table_, column);
    SQL_ASSIGN_OR_RETURN_BASE(const int64_t row_id, c_.host().catalog()->NewRowId());
    row[i] = sql::Datum::Int(row_id);
  }
  const Bytes key = codec_.PrimaryKey(row.data());
  SQL_RETURN_IF_ERROR(catalog::CheckKeyLength(table_.primary, key));
  bool duplicate = false;
  c_.txn()->VisitWrites(key, wire::KeyAfter(key),
                        [&](ByteView, std::optional<ByteView>) { duplicate = true; });
  if (duplicate) {
    const std::vector<ColumnId>& columns = table_.ConstraintOf(table_.primary.id)->columns;
    return AboutTable(
        SqlStatus("23505", "could not create unique index " + Quoted(table_.primary.name))
            .WithDetail(catalog::HidesRows(table_, *c_.eval())
                            ? "Duplicate keys exist."
                            : DescribeKey(table_, columns, row) + " is duplicated."),
        table_, table_.primary.name);
  }
  // Nobody else can see the index, so the write needs neither a row lock nor a check.
  return c_.Translate(c_.txn()->Put(key, codec_.EncodeRow(row.data(), c_.txn()->RowStamp()),
                                    wire::AccessKind::kWriteUnchecked));
}

SqlStatus RowLoader::Finish() {
  for (const IndexDescriptor& index : table_.secondary) {
    SQL_RETURN_IF_ERROR(FillIndex(c_, table_, index));
  }
  return {};
}

SqlStatus RewriteTable(Context& c, const TableDescriptor& old, TableDescriptor* table,
                       const NewValues& values) {
  SQL_RETURN_IF_ERROR(RenumberIndexes(c, table));
  std::vector<int> sources;
  for (ColumnDescriptor& column : table->columns) {
    sources.push_back(old.ColumnPosition(column.id));
    column.added = 0;  // every row will have every column
    column.missing.clear();
  }
  RowLoader loader(c, *table);
  SQL_RETURN_IF_ERROR(ForEachRowAs(c, old.owner, old, [&](const sql::Row& before) -> SqlStatus {
    sql::Row row(sources.size());
    for (size_t i = 0; i < row.size(); ++i) {
      if (const auto value = values.find(table->columns[i].id); value != values.end()) {
        SQL_ASSIGN_OR_RETURN(row[i], sql::Eval(*value->second, *c.eval(), before));
      } else if (sources[i] >= 0) {
        row[i] = before[static_cast<size_t>(sources[i])];
      }
    }
    return loader.Add(std::move(row));
  }));
  return loader.Finish();
}

}  // namespace borealis::ddl
