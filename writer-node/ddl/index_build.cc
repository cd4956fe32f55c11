// Why the index is complete at the end.
//
// Once the build's row is stored, a transaction that has written without knowing the write-only
// index cannot commit (catalog/definition_fence.cc). So every later change of a row deletes the
// row's old entry and writes its new one, and a pass over the table only has to add the entries of
// untouched rows. It adds each with a READ of the entry's key: if the row has changed meanwhile,
// that key was deleted or written, and the step loses.
//
// Entries are added unchecked, so that no writer loses against the build. For a unique index that
// leaves two holes: a writer may overwrite an added entry that it has not seen, or delete the one
// entry that two equal rows share. So the descriptor is written and fenced once more, which ends
// all writers that may not have seen the entries, and then all rows are looked up at one snapshot.
#include "writer-node/ddl/index_build.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "writer-node/binder/bind_rules.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/statistics.h"
#include "writer-node/ddl/dependencies.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/steps.h"

namespace borealis::ddl {
namespace {

constexpr uint8_t kIndexBuildFormat = 1;
constexpr uint32_t kStepRowsMax = 2048;
constexpr uint32_t kStepBytesMax = 512u << 10;

Bytes IndexBuildKey(Oid index) {
  Bytes key = catalog::SystemPrefix(catalog::kIndexBuildsTable);
  PutU32BE(&key, index);
  return key;
}

Bytes IndexBuildValue(const IndexBuild& build) {
  Bytes value;
  PutU8(&value, kIndexBuildFormat);
  for (const uint32_t field : {build.index, build.table.value(), build.database, build.replaces}) {
    PutU32(&value, field);
  }
  PutU64(&value, build.builder);
  return value;
}

// Fails unless the build is still this builder's, and makes the commit depend on that.
SqlStatus RequireClaim(Context& c, const IndexBuild& build) {
  const Bytes key = IndexBuildKey(build.index);
  SQL_ASSIGN_OR_RETURN(const std::optional<Bytes> stored, c.Translate(c.txn()->Get(key)));
  if (stored == IndexBuildValue(build)) return c.Translate(c.txn()->AddRead(key));
  return {"55006", "another writer has taken over the build of the index"};
}

SqlStatus EndIndexBuild(Context& c, const IndexBuild& build) {
  SQL_RETURN_IF_ERROR(RequireClaim(c, build));
  return c.Translate(c.txn()->Delete(IndexBuildKey(build.index), wire::AccessKind::kUpdate));
}

SqlResult<Relation> OpenBuiltIndex(Context& c, const IndexBuild& build) {
  SQL_RETURN_IF_ERROR(RequireClaim(c, build));
  const TablePtr table = c.catalog().FindTable(build.table);
  const IndexDescriptor* index = table != nullptr ? IndexByOid(*table, build.index) : nullptr;
  if (index == nullptr) return SqlStatus("42704", "the index was dropped while it was being built");
  SQL_RETURN_IF_ERROR(c.Translate(c.txn()->AddRead(catalog::TableKey(table->id))));
  return Relation{table, index->id, nullptr};
}

struct RowsPage {
  std::map<Bytes, Bytes> missing;  // entries that the index lacks
  size_t rows = 0;
  std::optional<Bytes> next;  // where the next page starts; none after the last
};

// Looks up the entries of the rows from the key `from` on. 23505 if another row has one of them.
SqlResult<RowsPage> LookUpEntries(Context& c, const Relation& target, const Bytes& from,
                                  uint32_t rows_max) {
  const TableDescriptor& table = *target.table;
  const IndexDescriptor& index = *table.FindIndex(target.index);
  RowsPage page;
  if (!IsStored(index)) return page;
  SQL_ASSIGN_OR_RETURN(const catalog::IndexExpressions expressions,
                       binder::BindIndexExpressions(table, index, c.StoredOptions()));
  const catalog::TableCodec codec(table);
  const sql::RowDecoder decoder(catalog::RowColumnsOf(table));
  const Bytes prefix(codec.primary().prefix());
  // A table that was rewritten has another prefix, and is started again.
  const txn::ScanSpec spec{from.starts_with(prefix) ? from : prefix, wire::PrefixEnd(prefix), false,
                           rows_max, kStepBytesMax};
  SQL_ASSIGN_OR_RETURN(const txn::ScanPage rows, c.Translate(c.txn()->Scan(spec)));
  std::vector<Bytes> keys;
  std::vector<std::pair<Bytes, ByteView>> wanted;  // the entry's value, and the stored row
  sql::Row row(table.columns.size());
  for (const txn::KeyValue& stored : rows.rows) {
    SQL_RETURN_IF_ERROR(CheckStepCancel(c));
    SQL_RETURN_IF_BASE_ERROR(decoder.Decode(stored.value, row.data()));
    SQL_ASSIGN_OR_RETURN(auto entries, EntriesOf(codec, index, expressions, c.eval(), row.data()));
    for (catalog::IndexEntry& entry : entries) {
      keys.push_back(std::move(entry.key));
      wanted.emplace_back(std::move(entry.value), stored.value);
    }
  }
  SQL_ASSIGN_OR_RETURN(const auto found, c.Translate(c.txn()->MultiGet(keys)));
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto& [value, stored] = wanted[i];
    if (found[i] ? *found[i] == value : page.missing.emplace(keys[i], value).second) continue;
    SQL_RETURN_IF_BASE_ERROR(decoder.Decode(stored, row.data()));
    SQL_ASSIGN_OR_RETURN(const auto values,
                         IndexValues(codec.index(index.id), expressions, c.eval(), row.data()));
    return DuplicatedKey(table, index, values.value_or(sql::Row()), *c.eval());
  }
  page.rows = rows.rows.size();
  if (rows.more) page.next = rows.resume;
  return page;
}

SqlResult<RowsPage> CompareRows(Context& c, const Relation& target, const Bytes& from,
                                uint32_t rows_max) {
  RowsPage page;
  SQL_RETURN_IF_ERROR(c.RunAsOwner(target.table->owner, [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(page, LookUpEntries(c, target, from, rows_max));
    return {};
  }));
  return page;
}

// A step that loses is repeated with fewer rows. Each loss removes an entry from those
// that are missing, because whoever changed the row has written its new ones.
SqlStatus AddMissingEntries(Context& c, const IndexBuild& build, catalog::IndexBuildRow* progress) {
  progress->phase = "building index: scanning table";
  progress->rows_done = 0;
  uint32_t rows_max = kStepRowsMax;
  for (std::optional<Bytes> from = Bytes(); from;) {
    RowsPage page;
    SqlStatus status = RunStep(c, [&](Context& step) -> SqlStatus {
      SQL_ASSIGN_OR_RETURN(const Relation target, OpenBuiltIndex(step, build));
      SQL_ASSIGN_OR_RETURN(page, CompareRows(step, target, *from, rows_max));
      for (const auto& [key, value] : page.missing) {
        SQL_RETURN_IF_ERROR(step.Translate(step.txn()->AddRead(key)));
        SQL_RETURN_IF_ERROR(
            step.Translate(step.txn()->Put(key, value, wire::AccessKind::kWriteUnchecked)));
      }
      return {};
    });
    if (status.sqlstate() == "40001") {
      rows_max = std::max(rows_max / 2, 1u);
      continue;
    }
    SQL_RETURN_IF_ERROR(status);
    rows_max = std::min(rows_max + rows_max / 4 + 1, kStepRowsMax);
    progress->rows_done += static_cast<int64_t>(page.rows);
    from = std::move(page.next);
  }
  return {};
}

// Returns whether a unique index has the entry of every row.
SqlResult<bool> VerifyUniqueIndex(Context& c, const IndexBuild& build,
                                  catalog::IndexBuildRow* progress) {
  progress->phase = "waiting for writers before validation";
  const Step renew = [&](Context& step) -> SqlStatus {
    SQL_RETURN_IF_ERROR(OpenBuiltIndex(step, build).status());
    SQL_ASSIGN_OR_RETURN(TableDescriptor table, step.Edit(build.table));
    return step.Put(&table);
  };
  const Step still_ours = [&](Context& step) { return RequireClaim(step, build); };
  SQL_RETURN_IF_ERROR(RunFencedStep(c, build.table, LockKind::kTableShare, renew, still_ours));
  progress->phase = "index validation: scanning table";
  progress->rows_done = 0;
  bool complete = true;
  SQL_RETURN_IF_ERROR(RunReadingStep(c, [&](Context& step) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(const Relation target, OpenBuiltIndex(step, build));
    for (std::optional<Bytes> from = Bytes(); from && complete;) {
      SQL_ASSIGN_OR_RETURN(RowsPage page, CompareRows(step, target, *from, kStepRowsMax));
      complete = page.missing.empty();
      progress->rows_done += static_cast<int64_t>(page.rows);
      from = std::move(page.next);
    }
    return {};
  }));
  return complete;
}

SqlStatus PublishIndex(Context& c, const IndexBuild& build) {
  SQL_ASSIGN_OR_RETURN(const Relation target, OpenBuiltIndex(c, build));
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(build.table));
  if (build.replaces != 0) {
    std::erase_if(table.secondary, [&](const IndexDescriptor& i) { return i.oid == build.index; });
    const IndexDescriptor* old = IndexByOid(table, build.replaces);
    if (old == nullptr) return {"42704", "the index was dropped while it was being rebuilt"};
    SQL_RETURN_IF_ERROR(MoveIndexes(c, &table, {{old->id, target.index}}));
    MutableIndex(&table, target.index)->covering = target.table->FindIndex(target.index)->covering;
  }
  MutableIndex(&table, target.index)->state = catalog::IndexState::kPublic;
  SQL_RETURN_IF_ERROR(c.Put(&table));
  return EndIndexBuild(c, build);
}

SqlStatus RunIndexBuild(Context& c, const IndexBuild& build, catalog::IndexBuildRow* progress) {
  bool unique = false;
  SQL_RETURN_IF_ERROR(RunReadingStep(c, [&](Context& step) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(const Relation target, OpenBuiltIndex(step, build));
    unique = target.table->FindIndex(target.index)->unique;
    return {};
  }));
  // Another round is needed only if there were duplicates, and a writer has removed them.
  for (bool complete = false; !complete;) {
    SQL_RETURN_IF_ERROR(AddMissingEntries(c, build, progress));
    if (!unique) break;
    SQL_ASSIGN_OR_RETURN(complete, VerifyUniqueIndex(c, build, progress));
  }
  progress->phase = "waiting for old snapshots";
  // Writers maintain the index already, but must learn when it takes another one's place.
  const Step publish = [&](Context& step) { return PublishIndex(step, build); };
  return (build.replaces == 0 ? RunQuietStep : RunChangingStep)(c, build.table, publish);
}

}  // namespace

SqlStatus ClaimIndexBuild(Context& c, IndexBuild* build) {
  SQL_ASSIGN_OR_RETURN(const int64_t unique, c.Translate(c.host().catalog()->NewRowId()));
  build->builder = static_cast<uint64_t>(unique);
  return c.Translate(c.txn()->Put(IndexBuildKey(build->index), IndexBuildValue(*build),
                                  wire::AccessKind::kUpdate));
}

Result<std::vector<IndexBuild>> StoredIndexBuilds(txn::Txn* txn) {
  txn::ScanSpec spec;
  spec.start = catalog::SystemPrefix(catalog::kIndexBuildsTable);
  spec.end = wire::PrefixEnd(spec.start);
  std::vector<IndexBuild> builds;
  for (bool more = true; more;) {
    ASSIGN_OR_RETURN(const txn::ScanPage page, txn->Scan(spec));
    for (const txn::KeyValue& row : page.rows) {
      ByteReader in(row.value);
      if (in.U8() != kIndexBuildFormat) continue;  // left to a writer of a later release
      builds.push_back({in.U32(), TableId(in.U32()), in.U32(), in.U32(), in.U64()});
      if (!in.done()) return Corruption("the row of an index build is malformed");
    }
    more = page.more;
    spec.start = page.resume;
  }
  return builds;
}

void DescribeIndexBuild(const Context& c, const IndexBuild& build,
                        catalog::IndexBuildRow* progress) {
  progress->database = build.database;
  progress->index = build.index;
  progress->command = build.replaces != 0 ? "REINDEX CONCURRENTLY" : "CREATE INDEX CONCURRENTLY";
  const TablePtr table = c.catalog().FindTable(build.table);
  if (table == nullptr) return;
  progress->table = table->oid;
  progress->rows_total =
      static_cast<int64_t>(catalog::TableStatistics(c.catalog(), *table).rows().value_or(0));
}

SqlStatus FinishIndexBuild(Context& c, const IndexBuild& build, catalog::IndexBuildRow* progress) {
  SqlStatus status = RunIndexBuild(c, build, progress);
  const bool interrupted =
      status.sqlstate() == "57P03" || status.sqlstate() == "08007" || c.host().WriterIsStopping();
  if (status.ok() || interrupted) return status;
  // If this fails too, another writer meets the same error, or finishes the build.
  std::ignore = RunStep(c, [&](Context& step) { return EndIndexBuild(step, build); });
  return status;
}

}  // namespace borealis::ddl
