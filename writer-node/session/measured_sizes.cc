#include "writer-node/session/measured_sizes.h"

#include <algorithm>
#include <cmath>

#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/statistics.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {
namespace {

constexpr int64_t kSizePageBytes = 8192;
constexpr double kMeasuredRowsMax = 50'000;
constexpr uint32_t kSampledRows = 1024;

// `index` is null for the table's rows. A primary key counts its keys, which the rows share.
sql::SqlResult<int64_t> MeasureRelation(StatementContext& context,
                                        const catalog::CatalogSnapshot& catalog,
                                        const catalog::TableDescriptor& table,
                                        const catalog::IndexDescriptor* index) {
  if (table.is_virtual || !table.has_storage()) return int64_t{0};
  const double analyzed = catalog::TableStatistics(catalog, table).rows().value_or(0);
  // The number of rows does not tell that of the entries of a partial or inverted index.
  const bool one_per_row = index == nullptr || (HasEntries(*index) && index->predicate_sql.empty());
  const bool sampled = one_per_row && analyzed > kMeasuredRowsMax;
  const IndexId id = index != nullptr ? index->id : table.primary.id;
  txn::ScanSpec spec;
  spec.start = wire::MakeKeyPrefix(wire::Keyspace::kUser, table.id, id);
  spec.end = wire::PrefixEnd(spec.start);
  spec.rows_max = sampled ? kSampledRows : 0;
  double bytes = 0;
  double rows = 0;
  bool more = true;
  while (more && !(sampled && rows > 0)) {
    SQL_RETURN_IF_ERROR(context.functions().CheckCancel());
    SQL_ASSIGN_OR_RETURN_BASE(const txn::ScanPage page,
                              context.txn()->Scan(spec, txn::ReadRecord::kByCaller));
    for (const txn::KeyValue& row : page.rows) {
      const bool key_only = index != nullptr && index->primary;
      bytes += static_cast<double>(row.key.size() + (key_only ? 0 : row.value.size()));
    }
    rows += static_cast<double>(page.rows.size());
    more = page.more;
    spec.start = page.resume;
  }
  if (more) bytes *= analyzed / rows;
  const auto pages = static_cast<int64_t>(std::ceil(bytes / kSizePageBytes));
  return std::max<int64_t>(pages, index != nullptr ? 1 : 0) * kSizePageBytes;
}

}  // namespace

sql::SqlResult<std::optional<int64_t>> MeasuredSizes::RelationBytes(uint32_t oid) {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, sizes_context_->ExactCatalog());
  const std::optional<catalog::RelationEntry> relation = catalog::FindRelationEntry(*catalog, oid);
  if (!relation) return std::optional<int64_t>();
  if (relation->table == nullptr) return std::optional(kSizePageBytes);  // a sequence
  SQL_ASSIGN_OR_RETURN(const int64_t bytes, MeasureRelation(*sizes_context_, *catalog,
                                                            *relation->table, relation->index));
  return std::optional(bytes);
}

sql::SqlResult<int64_t> MeasuredSizes::OwnDatabaseBytes() {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, sizes_context_->ExactCatalog());
  int64_t sum = 0;
  for (const auto& [id, table] : catalog->tables()) {
    std::vector<const catalog::IndexDescriptor*> parts = catalog::VisibleIndexes(*table);
    parts.push_back(nullptr);
    for (const catalog::IndexDescriptor* index : parts) {
      SQL_ASSIGN_OR_RETURN(const int64_t bytes,
                           MeasureRelation(*sizes_context_, *catalog, *table, index));
      sum += bytes;
    }
  }
  return sum;
}

}  // namespace borealis::session
