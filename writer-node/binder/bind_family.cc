#include "writer-node/binder/bind_family.h"

#include <algorithm>

#include "writer-node/binder/bind_rules.h"
#include "writer-node/binder/guard.h"
#include "writer-node/catalog/inheritance.h"

namespace borealis::binder {
namespace {

// All tables of a partition tree have the same columns, so a key binds against any of them.
PartitionRouter BindRouter(Binder& binder, const catalog::TableDescriptor& partitioned,
                           const catalog::TablePtr& named) {
  catalog::IndexDescriptor as_index;
  for (const catalog::PartitionColumn& part : partitioned.partition_key) {
    as_index.columns.emplace_back().expression_sql = part.expression_sql;
  }
  PartitionRouter router{binder.catalog_.PartitionsOf(partitioned),
                         BindIndexExpressions(binder, named, as_index).keys};
  for (size_t i = 0; i < router.keys.size(); ++i) {
    const catalog::ColumnDescriptor* own =
        partitioned.FindColumn(partitioned.partition_key[i].column);
    if (own == nullptr) continue;
    const catalog::ColumnDescriptor* column = named->FindColumn(own->name);
    router.keys[i] =
        sql::MakeColumn(static_cast<uint32_t>(column - named->columns.data()), column->type());
  }
  return router;
}

void AddFamilyMember(Binder& binder, const catalog::TablePtr& table, Family* family) {
  binder.NoteTable(table);
  family->by_oid[table->oid] = family->members.size();
  FamilyMember& member = family->members.emplace_back();
  member.table = table;
  const catalog::TableDescriptor& named = *family->members[0].table;
  for (size_t i = 0; i < named.columns.size(); ++i) {
    const catalog::ColumnDescriptor& column = named.columns[i];
    const catalog::ColumnDescriptor* same =
        table.get() == &named ? &column
                              : (column.hidden ? nullptr : table->FindColumn(column.name));
    member.positions.push_back(same == nullptr ? -1
                                               : static_cast<int>(same - table->columns.data()));
  }
}

// Depth first, so that the leaves come in the order of their bounds.
void AddPartitionTree(Binder& binder, const catalog::TablePtr& named, Family* family) {
  for (std::vector<catalog::TablePtr> pending = {named}; !pending.empty();) {
    const catalog::TablePtr table = std::move(pending.back());
    pending.pop_back();
    AddFamilyMember(binder, table, family);
    if (!table->is_partitioned()) continue;
    const PartitionRouter& router = family->members.back().router =
        BindRouter(binder, *table, named);
    pending.insert(pending.end(), router.map->partitions().rbegin(),
                   router.map->partitions().rend());
  }
  for (FamilyMember& member : family->members) {
    if (member.router.map == nullptr) continue;
    for (const catalog::TablePtr& partition : member.router.map->partitions()) {
      member.partitions.push_back(family->by_oid.at(partition->oid));
    }
  }
}

}  // namespace

sql::SqlResult<std::optional<size_t>> PartitionRouter::Route(sql::EvalContext& eval,
                                                             const sql::Row& row,
                                                             sql::Row* key) const {
  key->resize(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    SQL_RETURN_IF_ERROR(sql::EvalInto(*keys[i], eval, row.data(), &(*key)[i]));
  }
  return map->Find(*key);
}

sql::SqlResult<bool> IsWithinBounds(const std::vector<PartitionCheck>& checks,
                                    sql::EvalContext& eval, const sql::Row& row) {
  sql::Row key;
  for (const PartitionCheck& check : checks) {
    SQL_ASSIGN_OR_RETURN(const std::optional<size_t> found, check.router.Route(eval, row, &key));
    if (found != check.partition) return false;
  }
  return true;
}

std::vector<PartitionCheck> BindPartitionChecks(Binder& binder, const catalog::TablePtr& table) {
  std::vector<PartitionCheck> checks;
  const catalog::TableDescriptor* partition = table.get();
  for (const catalog::TablePtr& parent : catalog::PartitionAncestorsOf(binder.catalog_, *table)) {
    binder.NoteTable(parent);
    PartitionCheck& check = checks.emplace_back();
    check.router = BindRouter(binder, *parent, table);
    for (const catalog::TablePtr& sibling : check.router.map->partitions()) {
      if (sibling->id == partition->id) break;
      // The default partition comes last, and its bounds follow from those of all others.
      if (partition->bound->is_default) binder.NoteTable(sibling);
      ++check.partition;
    }
    partition = parent.get();
  }
  return checks;
}

sql::SqlResult<std::vector<PartitionCheck>> BindPartitionChecks(const catalog::TablePtr& table,
                                                                const BindOptions& options) {
  return Guard<std::vector<PartitionCheck>>(options, [&] {
    Binder binder(options);
    binder.NoteTable(table);
    return BindPartitionChecks(binder, table);
  });
}

FamilyPtr BindFamily(Binder& binder, const catalog::TablePtr& table) {
  FamilyPtr& known = binder.families_[table->id];
  if (known != nullptr) return known;
  auto family = std::make_shared<Family>();
  if (binder.defining_view_) {
    // A view must not come to depend on the types and functions of the tables below.
    AddFamilyMember(binder, table, family.get());
  } else if (table->is_partitioned()) {
    AddPartitionTree(binder, table, family.get());
  } else {
    AddFamilyMember(binder, table, family.get());
    for (const catalog::TablePtr& child : catalog::DescendantsOf(binder.catalog_, *table)) {
      const bool of_other_session = child->persistence == catalog::Persistence::kTemporary &&
                                    child->schema != binder.options_.temp_schema;
      if (!of_other_session) AddFamilyMember(binder, child, family.get());
    }
  }
  return known = std::move(family);
}

void NoteWithPartitions(Binder& binder, const catalog::TablePtr& table) {
  binder.NoteTable(table);
  if (table->is_partitioned()) BindFamily(binder, table);
}

int IncludeDescendants(Binder& binder, const parser::RelationName& name, From* from,
                       const Query* owner) {
  if (from->kind != FromKind::kTable || name.only || !from->table->heads_family()) return -1;
  from->family = BindFamily(binder, from->table);
  const int table_oid = binder.NewColumn(owner, from->alias + ".tableoid");
  from->system_columns = {{table_oid, "tableoid", {sql::oid::kOid, -1}},
                          {binder.NewColumn(owner, "row"), "row", {sql::oid::kRecord, -1}}};
  return table_oid;
}

}  // namespace borealis::binder
