#include "writer-node/catalog/index_entries.h"

#include "common/sql/catalog_lookup.h"
#include "common/sql/io.h"
#include "common/sql/keywords.h"
#include "common/sql/long_work.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/exclusion.h"
#include "writer-node/catalog/inverted_index.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::catalog {

bool HidesRows(const TableDescriptor& table, const sql::EvalContext& eval) {
  sql::CatalogLookup* const lookup = eval.session != nullptr ? eval.session->Catalog() : nullptr;
  if (lookup == nullptr) return false;
  const Oid role = eval.session->CurrentRoleOid();
  return (table.row_security && lookup->IsSubjectToPolicies(role, table.oid)) ||
         lookup->HasPrivilege(role, sql::ObjectClass::kRelation, table.oid, 0, 'r', false) == false;
}

sql::SqlStatus DuplicatedKey(const TableDescriptor& table, const IndexDescriptor& index,
                             const sql::Row& values, const sql::EvalContext& eval) {
  sql::SqlStatus error("23505", "could not create unique index \"" + index.name + "\"");
  error.set_detail(HidesRows(table, eval)
                       ? "Duplicate keys exist."
                       : DescribeIndexValues(table, index, values, eval) + " is duplicated.");
  error.mutable_error().schema_name = table.schema;
  error.mutable_error().table_name = table.name;
  error.mutable_error().constraint_name = index.name;
  return error;
}

namespace {

sql::SqlResult<std::vector<IndexEntry>> EntriesOfValues(const TableCodec& codec,
                                                        const IndexDescriptor& index,
                                                        const sql::Row& values,
                                                        const sql::Datum* row) {
  std::vector<IndexEntry> entries;
  if (HasEntries(index)) {
    entries.push_back(codec.EntryOfValues(codec.index(index.id), values, row));
  } else if (IsInverted(index)) {
    const auto compute = [&]() -> sql::SqlResult<std::vector<IndexEntry>> {
      return InvertedEntries(codec, index, values, row);
    };
    SQL_ASSIGN_OR_RETURN(entries, sql::ComputeLong(sql::WeightOf(values), compute));
  } else if (const ExclusionIndex exclusion(codec, index); exclusion.CanConflict(values)) {
    entries.push_back(exclusion.Entry(values, row));
  }
  for (const IndexEntry& entry : entries) SQL_RETURN_IF_ERROR(CheckKeyLength(index, entry.key));
  return entries;
}

// Fails with 23P01 if a row that the index holds already conflicts with these values.
sql::SqlStatus CheckNoRival(txn::Txn* txn, sql::EvalContext* eval, const TableDescriptor& table,
                            const IndexDescriptor& index, ExclusionIndex* exclusion,
                            const sql::Row& values) {
  if (!exclusion->CanConflict(values)) return {};
  SQL_ASSIGN_OR_RETURN(const auto rival, exclusion->FindRival(txn, eval, values, false));
  if (!rival) return {};
  sql::SqlStatus error("23P01", "could not create exclusion constraint \"" + index.name + "\"");
  error.mutable_error().constraint_name = index.name;
  if (HidesRows(table, *eval)) return std::move(error).WithDetail("Key conflicts exist.");
  return std::move(error).WithDetail(exclusion->DescribeConflict(*rival, values, "", *eval));
}

}  // namespace

sql::SqlResult<std::optional<sql::Row>> IndexValues(const IndexCodec& index,
                                                    const IndexExpressions& expressions,
                                                    sql::EvalContext* eval, const sql::Datum* row) {
  if (expressions.predicate != nullptr) {
    bool covered = false;
    SQL_RETURN_IF_ERROR(sql::EvalPredicate(*expressions.predicate, *eval, row, &covered));
    if (!covered) return std::optional<sql::Row>();
  }
  sql::Row values(index.column_count());
  for (size_t i = 0; i < values.size(); ++i) {
    if (const int position = index.positions()[i]; position >= 0) {
      values[i] = row[position];
    } else {
      SQL_RETURN_IF_ERROR(sql::EvalInto(*expressions.keys[i], *eval, row, &values[i]));
    }
  }
  return std::optional(std::move(values));
}

sql::SqlResult<std::optional<IndexEntry>> EntryOf(const TableCodec& codec,
                                                  const IndexDescriptor& index,
                                                  const IndexExpressions& expressions,
                                                  sql::EvalContext* eval, const sql::Datum* row) {
  if (!IsStored(index) || IsInverted(index)) return std::optional<IndexEntry>();
  const IndexCodec& index_codec = codec.index(index.id);
  SQL_ASSIGN_OR_RETURN(const auto values, IndexValues(index_codec, expressions, eval, row));
  if (!values) return std::optional<IndexEntry>();
  SQL_ASSIGN_OR_RETURN(auto entries, EntriesOfValues(codec, index, *values, row));
  return entries.empty() ? std::nullopt : std::optional(std::move(entries[0]));
}

sql::SqlResult<std::vector<IndexEntry>> EntriesOf(const TableCodec& codec,
                                                  const IndexDescriptor& index,
                                                  const IndexExpressions& expressions,
                                                  sql::EvalContext* eval, const sql::Datum* row) {
  if (!IsStored(index)) return std::vector<IndexEntry>();
  SQL_ASSIGN_OR_RETURN(const auto values,
                       IndexValues(codec.index(index.id), expressions, eval, row));
  if (!values) return std::vector<IndexEntry>();
  return EntriesOfValues(codec, index, *values, row);
}

sql::SqlStatus CheckKeyLength(const IndexDescriptor& index, ByteView key) {
  if (key.size() <= wire::kKeyBytesMax) return {};
  return {"54000", "index row size " + std::to_string(key.size()) + " exceeds maximum " +
                       std::to_string(wire::kKeyBytesMax) + " for index \"" + index.name + "\""};
}

std::string DescribeIndexValues(const TableDescriptor& table, const IndexDescriptor& index,
                                const sql::Row& values, const sql::EvalContext& eval) {
  sql::IoContext io;
  io.session = eval.session;
  io.extra_float_digits = eval.extra_float_digits;
  std::string names;
  std::string texts;
  for (size_t i = 0; i < values.size(); ++i) {
    const IndexColumn& part = index.columns[i];
    if (i > 0) {
      names += ", ";
      texts += ", ";
    }
    names += part.expression_sql.empty() ? sql::QuoteIdentifier(table.FindColumn(part.column)->name)
                                         : part.expression_sql;
    texts += values[i].is_null() ? "null" : sql::ToText(table.KeyType(part), values[i], io);
  }
  return "Key (" + names + ")=(" + texts + ")";
}

// The entries are written unchecked, which still records them as modifications for whoever reads
// the range later from an older snapshot.
sql::SqlStatus BuildIndex(txn::Txn* txn, const TableDescriptor& table, const IndexDescriptor& index,
                          const IndexExpressions& expressions, sql::EvalContext* eval) {
  if (!IsStored(index)) return {};
  const TableCodec codec(table);
  std::optional<ExclusionIndex> exclusion;
  if (index.is_exclusion()) exclusion.emplace(codec, index);
  const IndexCodec& index_codec = codec.index(index.id);
  const sql::RowDecoder decoder(RowColumnsOf(table));
  txn::ScanSpec spec;
  spec.start = codec.primary().prefix();
  spec.end = wire::PrefixEnd(spec.start);
  SQL_RETURN_IF_BASE_ERROR(txn->GuardRange(spec.start, spec.end));
  constexpr size_t kSeenBytes = 4u << 20;
  spill::SpillMap seen({txn->workspace()}, kSeenBytes);
  // Each row has one entry with a key of its own, so in an empty index every key is new.
  bool fresh = HasEntries(index);
  txn->VisitWrites(index_codec.prefix(), wire::PrefixEnd(index_codec.prefix()),
                   [&fresh](ByteView, std::optional<ByteView>) { fresh = false; });
  sql::Row row(table.columns.size());
  for (bool more = true; more;) {
    SQL_ASSIGN_OR_RETURN_BASE(const txn::ScanPage page, txn->Scan(spec));
    for (const txn::KeyValue& stored : page.rows) {
      if (eval->session != nullptr) SQL_RETURN_IF_ERROR(eval->session->CheckCancel());
      SQL_RETURN_IF_BASE_ERROR(decoder.Decode(stored.value, row.data()));
      SQL_ASSIGN_OR_RETURN(const auto values,
                           IndexValues(index_codec, expressions, eval, row.data()));
      if (!values) continue;
      if (index.unique && index_codec.CanCollide(*values)) {
        const Bytes key = index_codec.KeyOfValues(*values);
        SQL_ASSIGN_OR_RETURN_BASE(const auto known, seen.Find(key));
        if (known) return DuplicatedKey(table, index, *values, *eval);
        seen.Put(key, {});
        SQL_RETURN_IF_BASE_ERROR(seen.Spill());
      }
      if (exclusion)
        SQL_RETURN_IF_ERROR(CheckNoRival(txn, eval, table, index, &*exclusion, *values));
      SQL_ASSIGN_OR_RETURN(const auto entries, EntriesOfValues(codec, index, *values, row.data()));
      for (const IndexEntry& entry : entries) {
        SQL_RETURN_IF_BASE_ERROR(
            fresh ? txn->PutUntouched(entry.key, entry.value)
                  : txn->Put(entry.key, entry.value, wire::AccessKind::kWriteUnchecked));
      }
    }
    more = page.more;
    spec.start = page.resume;
  }
  return {};
}

}  // namespace borealis::catalog
