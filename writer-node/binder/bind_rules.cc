#include "writer-node/binder/bind_rules.h"

#include <algorithm>
#include <set>

#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_family.h"
#include "writer-node/binder/bind_triggers.h"
#include "writer-node/binder/guard.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/table_feed.h"

namespace borealis::binder {
namespace {

using catalog::ForeignKeyAction;

// Binds stored text over the table's row, with column positions as slots.
class StoredExprBinder {
 public:
  StoredExprBinder(Binder& binder, const catalog::TablePtr& table)
      : binder_(binder), table_(table), scope_(nullptr) {}

  ExprPtr Bind(const std::string& text, Clause clause) {
    if (columns_.empty()) {
      columns_ = binder_.NewRow(*table_, table_->name);
      binder_.AddRowRelation(table_, table_->name, columns_, &scope_, true);
    }
    ExprPtr expr = binder_.BindCatalogExpr(text, &scope_, clause);
    sql::Rewrite(&expr, [this](ExprPtr* e) {
      if ((*e)->kind == sql::ExprKind::kColumn) (*e)->slot -= static_cast<uint32_t>(columns_[0].id);
    });
    return expr;
  }

  ExprPtr BindCondition(const std::string& text, Clause clause) {
    return Folded(Check(sql::CoerceToBool(Bind(text, clause), "CHECK"), -1));
  }

  catalog::IndexExpressions BindIndex(const catalog::IndexDescriptor& index) {
    catalog::IndexExpressions out;
    for (const catalog::IndexColumn& part : index.columns) {
      out.keys.push_back(part.expression_sql.empty() ? nullptr
                                                     : Folded(binder_.ResolveUnknown(Bind(
                                                           part.expression_sql, Clause::kIndex))));
    }
    if (!index.predicate_sql.empty()) {
      out.predicate = BindCondition(index.predicate_sql, Clause::kIndexPredicate);
    }
    return out;
  }

  static ExprPtr Folded(ExprPtr expr) {
    sql::FoldConstants(&expr);
    return expr;
  }

 private:
  Binder& binder_;
  const catalog::TablePtr& table_;
  Scope scope_;
  std::vector<BoundColumn> columns_;  // numbered consecutively
};

std::vector<size_t> PositionsUsed(const catalog::TableDescriptor& table,
                                  const catalog::IndexDescriptor& index,
                                  const catalog::IndexExpressions& expressions) {
  std::set<size_t> used;
  const auto note = [&used](const sql::Expr& e) {
    if (e.kind == sql::ExprKind::kColumn) used.insert(e.slot);
    return true;
  };
  for (size_t i = 0; i < index.columns.size(); ++i) {
    if (expressions.keys[i] != nullptr) {
      sql::Visit(*expressions.keys[i], note);
    } else {
      used.insert(static_cast<size_t>(table.ColumnPosition(index.columns[i].column)));
    }
  }
  if (expressions.predicate != nullptr) sql::Visit(*expressions.predicate, note);
  for (const ColumnId column : index.included) {
    if (index.covering) used.insert(static_cast<size_t>(table.ColumnPosition(column)));
  }
  return {used.begin(), used.end()};
}

std::shared_ptr<const catalog::TableFeed> BindFeed(Binder& binder, const catalog::TablePtr& table,
                                                   StoredExprBinder* stored) {
  auto feed = catalog::TableFeed::Of(binder.catalog_, *table, [stored](const std::string& filter) {
    std::vector<size_t> positions;
    sql::Visit(*stored->Bind(filter, Clause::kCheck), [&positions](const sql::Expr& e) {
      if (e.kind == sql::ExprKind::kColumn) positions.push_back(e.slot);
      return true;
    });
    return positions;
  });
  if (feed == nullptr) return feed;
  // The plan keeps the names of partitioned tables that changes are published under.
  for (const catalog::FeedRoute& route : feed->relation().routes) {
    if (route.root != 0) binder.NoteTable(binder.catalog_.FindTableByOid(route.root));
  }
  return feed;
}

// As in PostgreSQL, the statement fails even if it changes no row. The executor checks partitions,
// and the tables that referential actions reach.
void CheckReplicaIdentity(const TableRules& rules, bool updates, bool deletes) {
  if (rules.feed == nullptr || rules.table->is_partitioned()) return;
  sql::SqlStatus status;
  if (updates) status = rules.feed->CheckAllowed(catalog::kPublishUpdate);
  if (deletes && status.ok()) status = rules.feed->CheckAllowed(catalog::kPublishDelete);
  if (!status.ok()) Rethrow(std::move(status), -1);
}

TableRules BindOwnRules(Binder& binder, const catalog::TablePtr& table) {
  binder.NoteTable(table);
  TableRules rules;
  rules.table = table;
  rules.triggers = BindTriggers(binder, table);
  StoredExprBinder stored(binder, table);
  rules.feed = BindFeed(binder, table, &stored);
  for (size_t i = 0; i < table->columns.size(); ++i) {
    const catalog::ColumnDescriptor& column = table->columns[i];
    if (column.generated_sql.empty()) continue;
    ExprPtr value = stored.Bind(column.generated_sql, Clause::kGenerated);
    rules.generated.emplace_back(
        i, Check(sql::CoerceForColumn(std::move(value), column.type(), column.name), -1));
  }
  for (const catalog::ConstraintDescriptor& constraint : table->constraints) {
    if (constraint.type == catalog::ConstraintType::kCheck) {
      rules.checks.emplace_back(constraint.name,
                                stored.BindCondition(constraint.check_sql, Clause::kCheck));
    } else if (constraint.type == catalog::ConstraintType::kForeignKey) {
      catalog::TablePtr parent = binder.catalog_.FindTable(constraint.ref_table);
      if (parent == nullptr) Fail("XX000", "a foreign key's table is missing");
      NoteWithPartitions(binder, parent);
      rules.outbound.push_back({table, std::move(parent), &constraint});
    }
  }
  std::sort(rules.checks.begin(), rules.checks.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  for (const catalog::IndexDescriptor& index : table->secondary) {
    IndexRule& rule = rules.indexes.emplace_back();
    if (!catalog::IsStored(index)) continue;
    rule.expressions = stored.BindIndex(index);
    rule.positions = PositionsUsed(*table, index, rule.expressions);
  }
  return rules;
}

void BindActionValues(Binder& binder, ForeignKeyRule* rule) {
  const catalog::ConstraintDescriptor& key = *rule->constraint;
  const auto has = [&key](ForeignKeyAction action) {
    return key.on_delete == action || key.on_update == action;
  };
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const catalog::ColumnDescriptor& column = *rule->child->FindColumn(key.columns[i]);
    const auto assigned = [&column](ExprPtr value) {
      return Check(sql::Coerce(std::move(value), column.type(), sql::CastContext::kAssignment), -1);
    };
    if (has(ForeignKeyAction::kSetDefault)) rule->defaults.push_back(binder.ColumnDefault(column));
    if (has(ForeignKeyAction::kSetNull)) {
      rule->nulls.push_back(assigned(sql::MakeNull(sql::BaseType(column.type()))));
    }
    if (key.on_update == ForeignKeyAction::kCascade) {
      rule->cascades.push_back(
          assigned(sql::MakeColumn(0, rule->parent->FindColumn(key.ref_columns[i])->type())));
    }
  }
}

// Makes the key only check. A child that is restored too gets its old rows by itself, and an action
// would change them again. Any other child must neither be changed, nor be left with a key that
// has passed to another parent where its action would have followed the first.
void DisableActions(const std::vector<TableId>& restored, size_t position, ForeignKeyRule* rule) {
  const auto child = std::make_shared<catalog::TableDescriptor>(*rule->child);
  const bool is_restored = std::ranges::count(restored, child->id) > 0;
  catalog::ConstraintDescriptor& key = child->constraints[position];
  for (ForeignKeyAction* action : {&key.on_delete, &key.on_update}) {
    if (*action == ForeignKeyAction::kNoAction) continue;
    *action = is_restored ? ForeignKeyAction::kNoAction : ForeignKeyAction::kRestrict;
  }
  rule->child = child;
  rule->constraint = &key;
}

// Each writer assigns OIDs from a range of its own, so a later key may have a lower one. Among the
// keys of one table their positions tell which came first, and a stable sort keeps that order.
catalog::Oid CreationOrder(const ForeignKeyRule& rule) {
  catalog::Oid highest = 0;
  for (const catalog::ConstraintDescriptor& each : rule.child->constraints) {
    if (each.type == catalog::ConstraintType::kForeignKey) highest = std::max(highest, each.oid);
    if (&each == rule.constraint) break;
  }
  return highest;
}

// In the order of their creation, in which PostgreSQL fires their triggers.
std::vector<ForeignKeyRule> BindInbound(Binder& binder, const catalog::TablePtr& table) {
  std::vector<ForeignKeyRule> out;
  for (const auto& [child, position] : catalog::ForeignKeysToRowsOf(binder.catalog_, *table)) {
    const catalog::ConstraintDescriptor& key = child->constraints[position];
    if (key.parent != 0) continue;  // the key of the partitioned table acts on all its partitions
    const catalog::TablePtr parent =
        key.ref_table == table->id ? table : binder.catalog_.FindTable(key.ref_table);
    NoteWithPartitions(binder, child);
    NoteWithPartitions(binder, parent);
    out.push_back({child, parent, &key, catalog::SameColumnsIn(*parent, key.ref_columns, *table)});
    if (const std::vector<TableId>* restored = binder.options_.restored_tables) {
      DisableActions(*restored, position, &out.back());
    }
    BindActionValues(binder, &out.back());
  }
  std::ranges::stable_sort(out, {}, CreationOrder);
  return out;
}

// Adds the rules for changing a table by its name, and returns the tables that hold its rows.
std::vector<TableId> AddNamedTable(Binder& binder, const catalog::TablePtr& table,
                                   bool with_children, RuleSet* rules) {
  const auto add = [&](const catalog::TablePtr& each) -> TableRules& {
    if (!rules->contains(each->id)) rules->emplace(each->id, BindOwnRules(binder, each));
    return rules->at(each->id);
  };
  TableRules& named = add(table);
  if (named.bounds.empty()) named.bounds = BindPartitionChecks(binder, table);
  if (!table->is_partitioned() && !(with_children && table->heads_family())) return {table->id};
  named.family = BindFamily(binder, table);
  std::vector<TableId> holders;
  for (const FamilyMember& member : named.family->members) {
    if (!member.table->is_partitioned()) holders.push_back(add(member.table).table->id);
  }
  return holders;
}

}  // namespace

catalog::IndexExpressions BindIndexExpressions(Binder& binder, const catalog::TablePtr& table,
                                               const catalog::IndexDescriptor& index) {
  return StoredExprBinder(binder, table).BindIndex(index);
}

sql::SqlResult<catalog::IndexExpressions> BindIndexExpressions(
    const catalog::TableDescriptor& table, const catalog::IndexDescriptor& index,
    const BindOptions& options) {
  return Guard<catalog::IndexExpressions>(options, [&] {
    Binder binder(options);
    const auto shared = std::make_shared<const catalog::TableDescriptor>(table);
    binder.NoteTable(shared);
    return BindIndexExpressions(binder, shared, index);
  });
}

sql::SqlResult<RuleSetPtr> BindRowRules(const catalog::TablePtr& table,
                                        const BindOptions& options) {
  return Guard<RuleSetPtr>(options, [&] {
    Binder binder(options);
    for (const catalog::ColumnDescriptor& column : table->columns)
      PrepareType(binder, column.type());
    return BindRules(binder, table, /*updates=*/false, /*deletes=*/false);
  });
}

RuleSetPtr BindRules(Binder& binder, const catalog::TablePtr& table, bool updates, bool deletes) {
  auto rules = std::make_shared<RuleSet>();
  // A table, and whether its rows are deleted rather than updated.
  using Step = std::pair<TableId, bool>;
  std::vector<Step> pending;
  std::set<Step> seen, seen_named;
  const auto change = [&](const catalog::TablePtr& named, bool deleted, bool with_children) {
    if (!seen_named.emplace(named->id, deleted).second) return;
    for (const TableId holder : AddNamedTable(binder, named, with_children, rules.get())) {
      pending.emplace_back(holder, deleted);
      // A row that moves is deleted from its partition.
      if (named->is_partitioned() && !deleted) pending.emplace_back(holder, true);
    }
  };
  if (updates) change(table, false, true);
  if (deletes) change(table, true, true);
  if (!updates && !deletes) AddNamedTable(binder, table, false, rules.get());
  CheckReplicaIdentity(rules->at(table->id), updates, deletes);
  while (!pending.empty()) {
    const Step step = pending.back();
    pending.pop_back();
    if (!seen.insert(step).second) continue;
    TableRules& parent = rules->at(step.first);
    if (parent.inbound.empty()) parent.inbound = BindInbound(binder, parent.table);
    for (const ForeignKeyRule& key : parent.inbound) {
      const ForeignKeyAction action =
          step.second ? key.constraint->on_delete : key.constraint->on_update;
      if (action == ForeignKeyAction::kNoAction || action == ForeignKeyAction::kRestrict) continue;
      change(key.child, step.second && action == ForeignKeyAction::kCascade, false);
    }
  }
  return rules;
}

}  // namespace borealis::binder
