// Relations, their columns, indexes and constraints: pg_class and the tables and views around it.
#include <algorithm>

#include "common/sql/session_context.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

constexpr std::pair<const char*, sql::TypeOid> kSequenceColumns[] = {
    {"last_value", sql::oid::kInt8}, {"log_cnt", sql::oid::kInt8}, {"is_called", sql::oid::kBool}};

// As in PostgreSQL it is the OID at first, and changes when the table is truncated or rewritten,
// which gives it a new primary index. Followers of the change feed watch it.
uint32_t FileNodeOf(const TableDescriptor& table) {
  const uint32_t generation = table.primary.id.value();
  return generation <= 1 ? table.oid : (table.oid * 0x9E37'79B1U + generation) | 0x8000'0000U;
}

void SetTableClass(RowMaker& rows, const TableDescriptor& table, char kind) {
  const auto is_check = [](const ConstraintDescriptor& constraint) {
    return constraint.type == ConstraintType::kCheck;
  };
  const bool stored = kind == 'r' || kind == 'm';
  if (!table.is_virtual) rows.Int("reltype", table.RowTypeOid());
  rows.Int("relam", stored ? AccessMethodOid("heap") : 0);
  rows.Int("relfilenode", stored ? FileNodeOf(table) : 0);
  rows.Count("relnatts", table.visible_columns() + table.dropped_attnums.size());
  rows.Int("relchecks", std::ranges::count_if(table.constraints, is_check));
  rows.Bool("relhasindex", !VisibleIndexes(table).empty());
  rows.Bool("relhasrules", kind == 'v' || kind == 'm');
  rows.Bool("relhastriggers",
            !table.triggers.empty() || HasInternalTriggers(rows.catalog(), table));
  rows.Bool("relrowsecurity", table.row_security)
      .Bool("relforcerowsecurity", table.force_row_security);
  rows.Bool("relhassubclass", !table.children.empty()).Bool("relispartition", table.is_partition());
  if (table.is_partition())
    rows.Str("relpartbound", std::string(kBoundTreePrefix) + std::to_string(table.oid));
  rows.Bool("relispopulated", table.view.populated);
  if (table.has_storage() && !table.is_virtual) rows.Char("relreplident", table.replica_identity);
  rows.Options("reloptions", table.options);
  if (table.is_virtual) {
    rows.Privileges("relacl", ChangedSystemAcl(rows.catalog().database(), SystemRelation(table)));
  } else if (kind != 'c') {
    rows.Privileges("relacl", table.acl);
  }
}

void PgClass(RowMaker& rows) {
  ForEachRelation(rows, "oid", "relname", [&rows](const RelationEntry& relation) {
    if (rows.Skips("relnamespace", relation.schema_oid)) return;
    const Persistence persistence =
        relation.table != nullptr ? relation.table->persistence : relation.sequence->persistence;
    const RelationEstimate estimate = EstimateRelation(rows.catalog(), relation);
    rows.Add().Int("oid", relation.oid).Str("relname", relation.name);
    rows.Int("relnamespace", relation.schema_oid).Int("relowner", relation.owner);
    rows.Char("relkind", relation.kind).Char("relpersistence", static_cast<char>(persistence));
    rows.Int("relfilenode", relation.oid).Bool("relispopulated", true).Char("relreplident", 'n');
    rows.Set("reltuples", sql::Datum::Double(static_cast<float>(estimate.rows)));
    rows.Int("relpages", estimate.pages);
    if (const IndexDescriptor* index = relation.index) {
      rows.Int("relam", AccessMethodOid(index->method)).Options("reloptions", index->options);
      const auto attached = [index](const TablePtr& partition) {
        return AttachedIndex(*partition, index->oid) != nullptr;
      };
      rows.Bool("relhassubclass",
                std::ranges::any_of(ChildrenOf(rows.catalog(), *relation.table), attached));
      rows.Bool("relispartition", index->parent != 0);
      if (relation.kind == 'I') rows.Int("relfilenode", 0);
      rows.Count("relnatts", index->columns.size() + index->included.size());
    } else if (relation.sequence != nullptr) {
      rows.Count("relnatts", std::size(kSequenceColumns));
      rows.Privileges("relacl", relation.sequence->acl);
    } else {
      SetTableClass(rows, *relation.table, relation.kind);
    }
  });
}

void AddAttribute(RowMaker& rows, Oid relation, const ColumnDescriptor& column, int64_t number) {
  const TypeEntry type = FindTypeEntry(rows.catalog(), column.type_oid).value_or(TypeEntry());
  rows.Add().Int("attrelid", relation).Str("attname", column.name).Int("attnum", number);
  rows.Int("atttypid", column.type_oid).Int("atttypmod", column.typmod).Int("attcacheoff", -1);
  rows.Int("attstattarget", column.statistics_target).Bool("attislocal", true);
  rows.Int("attlen", type.length).Bool("attbyval", type.by_value).Char("attalign", type.align);
  rows.Char("attstorage", column.storage != 0 ? column.storage : type.storage);
  rows.Int("attcollation", column.collation != 0 ? column.collation : type.collation);
  rows.Int("attndims", type.element != 0 ? 1 : 0).Bool("attnotnull", column.not_null);
  rows.Bool("atthasdef", !DefaultTree(column).empty()).Char("attidentity", column.identity);
  rows.Char("attgenerated", column.generated_sql.empty() ? '\0' : 's');
  rows.Bool("atthasmissing", !column.missing.empty()).Privileges("attacl", column.acl);
}

void AddTableAttributes(RowMaker& rows, const TableDescriptor& table) {
  int64_t number = 1;
  const auto add_dropped = [&] {
    for (; std::ranges::binary_search(table.dropped_attnums, number); ++number) {
      ColumnDescriptor dropped;
      dropped.name = "........pg.dropped." + std::to_string(number) + "........";
      dropped.statistics_target = 0;
      AddAttribute(rows, table.oid, dropped, number);
      rows.Bool("attisdropped", true);
    }
  };
  for (const ColumnDescriptor& column : VisibleColumns(table)) {
    add_dropped();
    AddAttribute(rows, table.oid, column, number++);
    rows.Options("attoptions", column.options);
    if (const DatabaseDescriptor& database = rows.catalog().database();
        table.is_virtual && !database.system_acls.empty())
      rows.Privileges("attacl", ChangedSystemAcl(database, SystemRelation(table, column.name)));
    const int parents = InheritCount(rows.catalog(), table, column);
    rows.Int("attinhcount", parents).Bool("attislocal", column.local || parents == 0);
  }
  add_dropped();
}

void PgAttribute(RowMaker& rows) {
  ForEachRelation(rows, "attrelid", "", [&rows](const RelationEntry& relation) {
    int64_t number = 0;
    if (relation.index != nullptr) {
      for (const IndexColumn& key : relation.index->columns) {
        AddAttribute(rows, relation.oid, IndexedColumn(*relation.table, key), ++number);
      }
      for (const ColumnId column : relation.index->included) {
        AddAttribute(rows, relation.oid, IndexedColumn(*relation.table, {column}), ++number);
      }
    } else if (relation.sequence != nullptr) {
      for (const auto& [name, type] : kSequenceColumns) {
        ColumnDescriptor column;
        column.name = name;
        column.type_oid = type;
        column.not_null = true;
        AddAttribute(rows, relation.oid, column, ++number);
      }
    } else {
      AddTableAttributes(rows, *relation.table);
    }
  });
}

void PgAttrdef(RowMaker& rows) {
  ForEachTable(rows, "adrelid", "", [&rows](const TableDescriptor& table) {
    for (const ColumnDescriptor& column : VisibleColumns(table)) {
      const std::string tree = DefaultTree(column);
      if (tree.empty()) continue;
      rows.Add().Int("oid", DefaultOid(table, column)).Int("adrelid", table.oid);
      rows.Int("adnum", table.AttNum(column.id)).Str("adbin", tree);
    }
  });
}

std::vector<int64_t> AttNums(const TableDescriptor& table, const std::vector<ColumnId>& columns) {
  std::vector<int64_t> numbers;
  numbers.reserve(columns.size());
  for (const ColumnId column : columns) numbers.push_back(table.AttNum(column));
  return numbers;
}

void AddIndex(RowMaker& rows, const TableDescriptor& table, const IndexDescriptor& index) {
  std::vector<int64_t> keys, options, collations, classes;
  std::string expressions;
  for (const IndexColumn& key : index.columns) {
    const ColumnDescriptor column = IndexedColumn(table, key);
    const OperatorClassEntry* operator_class =
        FindOperatorClassEntry(rows.catalog(), index.method, key.opclass, column.type_oid);
    keys.push_back(key.column ? table.AttNum(key.column) : 0);
    options.push_back((key.descending ? 1 : 0) | (key.nulls_first ? 2 : 0));
    collations.push_back(ColumnCollation(rows.catalog(), column));
    classes.push_back(operator_class != nullptr ? operator_class->oid : 0);
    if (!key.column) expressions += (expressions.empty() ? "" : ", ") + key.expression_sql;
  }
  for (const int64_t number : AttNums(table, index.included)) keys.push_back(number);
  const ConstraintDescriptor* constraint = table.ConstraintOf(index.id);
  const bool primary = constraint != nullptr && constraint->type == ConstraintType::kPrimaryKey;
  rows.Add().Int("indexrelid", index.oid).Int("indrelid", table.oid);
  rows.Count("indnatts", keys.size()).Count("indnkeyatts", index.columns.size());
  rows.Bool("indisunique", index.unique).Bool("indisprimary", primary);
  rows.Bool("indnullsnotdistinct", index.nulls_not_distinct)
      .Bool("indisexclusion", index.is_exclusion());
  rows.Bool("indimmediate", constraint == nullptr || !constraint->deferrable);
  rows.Bool("indisclustered", index.clustered).Bool("indisready", true).Bool("indislive", true);
  rows.Bool("indisreplident", table.replica_identity == 'i' && index.replica_identity);
  rows.Bool("indisvalid", index.state == IndexState::kPublic);
  rows.Ints("indkey", keys).Ints("indcollation", collations);
  rows.Ints("indclass", classes).Ints("indoption", options);
  rows.NonEmpty("indexprs", MakeTree(TreeForm::kList, 0, expressions));
  rows.NonEmpty("indpred", MakeTree(TreeForm::kCondition, 0, index.predicate_sql));
}

void PgIndex(RowMaker& rows) {
  if (rows.OidKey("indrelid")) {
    ForEachTable(rows, "indrelid", "", [&rows](const TableDescriptor& table) {
      for (const IndexDescriptor* index : VisibleIndexes(table)) AddIndex(rows, table, *index);
    });
    return;
  }
  ForEachRelation(rows, "indexrelid", "", [&rows](const RelationEntry& relation) {
    if (relation.index != nullptr) AddIndex(rows, *relation.table, *relation.index);
  });
}

void AddConstraintRow(RowMaker& rows, Oid oid, std::string_view name, Oid schema, char type) {
  rows.Add().Int("oid", oid).Str("conname", name).Int("connamespace", schema);
  rows.Char("contype", type).Bool("conislocal", true);
  rows.Char("confupdtype", ' ').Char("confdeltype", ' ').Char("confmatchtype", ' ');
}

void AddTableConstraint(RowMaker& rows, const TableDescriptor& table,
                        const ConstraintDescriptor& constraint) {
  const bool foreign = constraint.type == ConstraintType::kForeignKey;
  const TableDescriptor* indexed =
      foreign ? rows.catalog().FindTable(constraint.ref_table).get() : &table;
  if (indexed == nullptr || rows.Skips("confrelid", foreign ? indexed->oid : 0)) return;
  AddConstraintRow(rows, constraint.oid, constraint.name, table.schema_oid,
                   static_cast<char>(constraint.type));
  rows.Int("conrelid", table.oid).Ints("conkey", AttNums(table, constraint.columns));
  rows.Bool("condeferrable", constraint.deferrable).Bool("convalidated", constraint.validated);
  rows.Bool("condeferred", constraint.initially_deferred);
  const int parents = InheritCount(rows.catalog(), table, constraint);
  rows.Int("conparentid", constraint.parent).Int("coninhcount", parents);
  rows.Bool("conislocal", constraint.local || parents == 0);
  const bool passed_on = constraint.type == ConstraintType::kCheck ||
                         (foreign && table.is_partitioned()) || parents > 0;
  rows.Bool("connoinherit", !passed_on || constraint.no_inherit);
  if (constraint.type == ConstraintType::kCheck) {
    rows.Str("conbin", MakeTree(TreeForm::kCondition, 0, constraint.check_sql));
    return;
  }
  if (const auto* index = indexed->FindIndex(constraint.index)) rows.Int("conindid", index->oid);
  if (!foreign) return;
  rows.Int("confrelid", indexed->oid).Ints("confkey", AttNums(*indexed, constraint.ref_columns));
  rows.Char("confmatchtype", constraint.match_full ? 'f' : 's');
  rows.Char("confupdtype", static_cast<char>(constraint.on_update));
  rows.Char("confdeltype", static_cast<char>(constraint.on_delete));
  rows.Ints("confdelsetcols", AttNums(table, constraint.delete_set_columns));
}

void PgConstraint(RowMaker& rows) {
  ForEachTable(rows, "conrelid", "", [&rows](const TableDescriptor& table) {
    for (const ConstraintDescriptor& constraint : table.constraints) {
      if (rows.Skips("oid", constraint.oid) || rows.Skips("conname", constraint.name)) continue;
      AddTableConstraint(rows, table, constraint);
    }
  });
  if (rows.Skips("conrelid", Oid{0})) return;
  for (const auto& [oid, type] : rows.catalog().types()) {
    for (const DomainCheck& check : type->checks) {
      AddConstraintRow(rows, check.oid, check.name, type->schema_oid, 'c');
      rows.Int("contypid", type->oid).Bool("convalidated", check.validated);
      rows.Str("conbin", MakeTree(TreeForm::kDomainCheck, type->base_type_oid, check.check_sql));
    }
  }
}

void PgRewrite(RowMaker& rows) {
  ForEachTable(rows, "ev_class", "", [&rows](const TableDescriptor& view) {
    // The rule of a system view follows its two types.
    const Oid rule =
        view.is_virtual && RelationKindOf(view) == 'v' ? view.oid + 3 : view.view.rule_oid;
    if (rule == 0) return;
    rows.Add().Int("oid", rule).Str("rulename", "_RETURN").Int("ev_class", view.oid);
    rows.Char("ev_type", '1').Char("ev_enabled", 'O').Bool("is_instead", true).Str("ev_qual", "<>");
    if (rows.Needs("ev_action"))
      rows.Text("ev_action", rows.Definition(sql::DefinitionKind::kViewTree, view.oid));
  });
}

void PgSequence(RowMaker& rows) {
  ForEachRelation(rows, "seqrelid", "", [&rows](const RelationEntry& relation) {
    const SequenceDescriptor* sequence = relation.sequence;
    if (sequence == nullptr) return;
    rows.Add().Int("seqrelid", sequence->oid).Int("seqtypid", sequence->type_oid);
    rows.Int("seqstart", sequence->start).Int("seqincrement", sequence->increment);
    rows.Int("seqmax", sequence->max_value).Int("seqmin", sequence->min_value);
    rows.Int("seqcache", sequence->cache).Bool("seqcycle", sequence->cycle);
  });
}

void PgSequences(RowMaker& rows) {
  ForEachRelation(rows, "", "sequencename", [&rows](const RelationEntry& relation) {
    const SequenceDescriptor* sequence = relation.sequence;
    if (sequence == nullptr || rows.IsOtherTemporarySchema(relation.schema_oid)) return;
    rows.Add().Str("schemaname", sequence->schema).Str("sequencename", sequence->name);
    rows.Str("sequenceowner", rows.RoleName(sequence->owner)).Int("data_type", sequence->type_oid);
    rows.Int("start_value", sequence->start).Int("increment_by", sequence->increment);
    rows.Int("min_value", sequence->min_value).Int("max_value", sequence->max_value);
    rows.Bool("cycle", sequence->cycle).Int("cache_size", sequence->cache);
    sql::SessionContext* session = rows.context().session;
    if (session == nullptr || !rows.Holds(sql::ObjectClass::kRelation, sequence->oid, "r")) return;
    const auto state = session->SequenceState(sequence->oid);
    if (!state.ok()) rows.Fail(state.status());
    if (state.ok() && state->second) rows.Int("last_value", state->first);
  });
}

void PgTables(RowMaker& rows) {
  ForEachTable(rows, "", "tablename", [&rows](const TableDescriptor& table) {
    if (RelationKindOf(table) != 'r' && !table.is_partitioned()) return;
    rows.Add().Str("schemaname", table.schema).Str("tablename", table.name);
    rows.Str("tableowner", rows.RoleName(table.owner));
    rows.Bool("hasindexes", !VisibleIndexes(table).empty()).Bool("hasrules", false);
    rows.Bool("hastriggers", !table.triggers.empty() || HasInternalTriggers(rows.catalog(), table));
    rows.Bool("rowsecurity", table.row_security);
  });
}

void PgViews(RowMaker& rows) {
  ForEachTable(rows, "", "viewname", [&rows](const TableDescriptor& view) {
    if (RelationKindOf(view) != 'v') return;
    rows.Add().Str("schemaname", view.schema).Str("viewname", view.name);
    rows.Str("viewowner", rows.RoleName(view.owner));
    rows.Text("definition", rows.Definition(sql::DefinitionKind::kView, view.oid));
  });
}

void PgMatviews(RowMaker& rows) {
  ForEachTable(rows, "", "matviewname", [&rows](const TableDescriptor& view) {
    if (RelationKindOf(view) != 'm') return;
    rows.Add().Str("schemaname", view.schema).Str("matviewname", view.name);
    rows.Str("matviewowner", rows.RoleName(view.owner)).Bool("ispopulated", view.view.populated);
    rows.Bool("hasindexes", !VisibleIndexes(view).empty());
    rows.Text("definition", rows.Definition(sql::DefinitionKind::kView, view.oid));
  });
}

void PgIndexes(RowMaker& rows) {
  ForEachTable(rows, "", "tablename", [&rows](const TableDescriptor& table) {
    for (const IndexDescriptor* index : VisibleIndexes(table)) {
      if (rows.Skips("indexname", index->name)) continue;
      rows.Add().Str("schemaname", table.schema).Str("tablename", table.name);
      rows.Str("indexname", index->name);
      rows.Text("indexdef", rows.Definition(sql::DefinitionKind::kIndex, index->oid));
    }
  });
}

}  // namespace

std::vector<VirtualSource> RelationSources() {
  return {
      {"pg_class", PgClass, {"oid", "relname", "relnamespace"}},
      {"pg_attribute", PgAttribute, {"attrelid"}},
      {"pg_attrdef", PgAttrdef, {"adrelid"}},
      {"pg_index", PgIndex, {"indexrelid", "indrelid"}},
      {"pg_constraint", PgConstraint, {"conrelid", "oid", "conname", "confrelid"}},
      {"pg_rewrite", PgRewrite, {"ev_class"}},
      {"pg_sequence", PgSequence, {"seqrelid"}},
      {"pg_sequences", PgSequences, {"sequencename"}},
      {"pg_tables", PgTables, {"tablename"}},
      {"pg_views", PgViews, {"viewname"}},
      {"pg_matviews", PgMatviews, {"matviewname"}},
      {"pg_indexes", PgIndexes, {"tablename", "indexname"}},
  };
}

}  // namespace borealis::catalog
