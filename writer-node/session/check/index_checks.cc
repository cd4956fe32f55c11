// Compares indexes with their table. The pass over the rows collects the entries that should exist
// in a sorted map, and each index is then merged with its part of the map. That finds missing and
// stray entries alike, for every kind of index, without a look-up for each entry.
#include "writer-node/catalog/exclusion.h"
#include "writer-node/catalog/inverted_index.h"
#include "writer-node/executor/row_store.h"
#include "writer-node/session/check/table_checker.h"

namespace borealis::session {

sql::SqlStatus TableChecker::NoteEntries(size_t position) {
  const catalog::IndexDescriptor& index = table_.secondary[position];
  const catalog::IndexExpressions& expressions = rules_.indexes[position].expressions;
  const auto entries = catalog::EntriesOf(codec_, index, expressions, &eval_, row_.data());
  if (!entries.ok()) return ReportFailure(ProblemKind::kMissingEntry, index.name, entries.status());
  if (entries->empty()) return {};
  Bytes head;
  PutString(&head, row_key_);
  // Of rows that share a unique entry, the last one is expected to have it.
  for (const catalog::IndexEntry& entry : *entries) {
    expected_.Put(entry.key, head, entry.value);
    SQL_RETURN_IF_ERROR(executor::SpillError(expected_.Spill()));
  }
  if (!index.unique && !index.is_exclusion()) return {};
  // Such an index has room for all its rows; only its constraint forbids them.
  if ((index.deferrable || index.is_exclusion()) && !with_constraints_) return {};
  SQL_ASSIGN_OR_RETURN(
      const std::optional<sql::Row> values,
      catalog::IndexValues(codec_.index(index.id), expressions, &eval_, row_.data()));
  return values ? CheckRivals(index, *values) : sql::SqlStatus();
}

sql::SqlStatus TableChecker::CheckRivals(const catalog::IndexDescriptor& index,
                                         const sql::Row& values) {
  if (index.is_exclusion()) {
    catalog::ExclusionIndex exclusion(codec_, index);
    SQL_ASSIGN_OR_RETURN(const auto rival,
                         exclusion.FindRival(context_.txn, &eval_, values, /*stored=*/true));
    if (!rival) return {};
    return Report(ProblemKind::kExclusion, index.name, row_key_,
                  exclusion.DescribeConflict(values, *rival, "", eval_));
  }
  const catalog::IndexCodec& codec = codec_.index(index.id);
  if (!codec.CanCollide(values)) return {};
  const Bytes key = codec.KeyOfValues(values);
  const auto first = seen_.Find(key);
  SQL_RETURN_IF_ERROR(executor::SpillError(first.status()));
  if (!first->has_value()) {
    seen_.Put(key, row_key_);
    return executor::SpillError(seen_.Spill());
  }
  return Report(ProblemKind::kUnique, index.name, row_key_,
                catalog::DescribeIndexValues(table_, index, values, eval_) +
                    " is also that of row " +
                    executor::DescribeKey(table_, table_.primary.id, **first));
}

sql::SqlStatus TableChecker::CompareIndex(const catalog::IndexDescriptor& index) {
  const ByteView prefix = codec_.index(index.id).prefix();
  spill::SpillMap::Cursor expected(expected_, prefix, wire::PrefixEnd(prefix), /*reverse=*/false);
  bool more = false;
  const auto advance = [&] {
    const Result<bool> next = expected.Next();
    more = next.ok() && *next;
    return executor::SpillError(next.status());
  };
  const auto report_missing = [&]() -> sql::SqlStatus {
    SQL_RETURN_IF_ERROR(context_.session->CheckCancel());
    SQL_RETURN_IF_ERROR(Report(ProblemKind::kMissingEntry, index.name,
                               ByteReader(expected.value()).String(),
                               "the index lacks an entry of the row"));
    return advance();
  };
  SQL_RETURN_IF_ERROR(advance());
  SQL_RETURN_IF_ERROR(Scan(prefix, [&](const txn::KeyValue& entry) -> sql::SqlStatus {
    while (more && expected.key() < entry.key) SQL_RETURN_IF_ERROR(report_missing());
    if (more && expected.key() == entry.key) {
      ByteReader wanted(expected.value());
      wanted.String();
      if (wanted.Take(wanted.left()) == entry.value) return advance();
      SQL_RETURN_IF_ERROR(report_missing());
    }
    return ReportStray(index, entry);
  }));
  while (more) SQL_RETURN_IF_ERROR(report_missing());
  return {};
}

sql::SqlStatus TableChecker::ReportStray(const catalog::IndexDescriptor& index,
                                         const txn::KeyValue& entry) {
  Bytes row_key;  // stays empty for an exclusion constraint, and for an entry that names no row
  if (catalog::HasEntries(index)) {
    Result<Bytes> named = codec_.RowKeyOf(codec_.index(index.id), entry.key, entry.value);
    if (named.ok()) row_key = *std::move(named);
  } else if (catalog::IsInverted(index) && !catalog::RowOfInvertedEntry(entry.key).empty()) {
    row_key.append(codec_.primary().prefix()).append(catalog::RowOfInvertedEntry(entry.key));
  }
  // What the entries of a damaged row should be is not known, and the row has been reported.
  const auto damaged = seen_.Find(row_key);
  SQL_RETURN_IF_ERROR(executor::SpillError(damaged.status()));
  if (damaged->has_value()) return {};
  const std::string shown = catalog::HasEntries(index)
                                ? executor::DescribeKey(table_, index.id, entry.key)
                                : ToHex(wire::KeySuffix(entry.key));
  return Report(ProblemKind::kStrayEntry, index.name, row_key,
                "the entry " + shown + " matches no row");
}

}  // namespace borealis::session
