#include "writer-node/binder/bind_triggers.h"

#include <algorithm>
#include <utility>

#include "common/sql/coerce.h"
#include "writer-node/binder/binder_impl.h"
#include "writer-node/binder/guard.h"

namespace borealis::binder {
namespace {

// Shows the rows `old` and `new`, and returns the number of the first of their consecutive columns.
uint32_t ShowTriggerRows(Binder& binder, const catalog::TableDescriptor& table, Scope* scope) {
  const auto first = static_cast<uint32_t>(binder.out_->next_column_id);
  const auto shared = std::make_shared<const catalog::TableDescriptor>(table);
  for (const char* alias : {"old", "new"})
    binder.AddRowRelation(shared, alias, binder.NewRow(table, alias), scope, /*unqualified=*/true);
  return first;
}

void CheckConditionColumn(const sql::Expr& column, const catalog::TableDescriptor& table,
                          uint32_t type) {
  const bool is_new = column.slot >= table.columns.size();
  const auto fail = [&column](const std::string& message) {
    Fail("42P17", message, column.location);
  };
  if ((type & catalog::kTriggerForEachRow) == 0)
    fail("statement trigger's WHEN condition cannot reference column values");
  if (!is_new && (type & catalog::kTriggerOnInsert) != 0)
    fail("INSERT trigger's WHEN condition cannot reference OLD values");
  if (is_new && (type & catalog::kTriggerOnDelete) != 0)
    fail("DELETE trigger's WHEN condition cannot reference NEW values");
  if (is_new && (type & catalog::kTriggerBefore) != 0 &&
      !table.columns[column.slot - table.columns.size()].generated_sql.empty()) {
    fail("BEFORE trigger's WHEN condition cannot reference NEW generated columns");
  }
}

}  // namespace

ExprPtr BindTriggerCondition(Binder& binder, const catalog::TableDescriptor& table,
                             const std::string& stored) {
  Scope scope(nullptr);
  const uint32_t first = ShowTriggerRows(binder, table, &scope);
  ExprPtr condition = Check(
      sql::CoerceToBool(binder.BindCatalogExpr(stored, &scope, Clause::kTriggerWhen), "WHEN"), -1);
  sql::Rewrite(&condition, [first](ExprPtr* e) {
    if ((*e)->kind == sql::ExprKind::kColumn) (*e)->slot -= first;
  });
  return condition;
}

std::vector<TriggerRule> BindTriggers(Binder& binder, const catalog::TablePtr& table) {
  std::vector<TriggerRule> rules;
  for (const catalog::TriggerDescriptor& trigger : table->triggers) {
    // session_replication_role is always "origin".
    if (trigger.enabled != 'O' && trigger.enabled != 'A') continue;
    rules.push_back({&trigger, trigger.when_sql.empty()
                                   ? nullptr
                                   : BindTriggerCondition(binder, *table, trigger.when_sql)});
    binder.out_->code.runs = true;
  }
  return rules;
}

sql::SqlResult<std::vector<TriggerRule>> BindTriggers(const catalog::TablePtr& table,
                                                      const BindOptions& options) {
  return Guard<std::vector<TriggerRule>>(options, [&] {
    Binder binder(options);
    return BindTriggers(binder, table);
  });
}

sql::SqlStatus CheckTriggerCondition(const parser::Expr& when,
                                     const catalog::TableDescriptor& table, uint32_t type,
                                     const BindOptions& options) {
  return Guard<bool>(
             options,
             [&] {
               Binder binder(options);
               Scope scope(nullptr);
               ShowTriggerRows(binder, table, &scope);
               const ExprPtr condition = Check(
                   sql::CoerceToBool(binder.BindExpr(when, &scope, Clause::kTriggerWhen), "WHEN"),
                   when.location);
               sql::Visit(*condition, [&](const sql::Expr& e) {
                 if (e.kind == sql::ExprKind::kSubplan)
                   Fail("0A000", "cannot use subquery in trigger WHEN condition", e.location);
                 if (e.kind == sql::ExprKind::kParam)
                   Fail("42P02", "there is no parameter $" + std::to_string(e.slot + 1),
                        e.location);
                 // The binder has made a constant of tableoid.
                 if (e.kind == sql::ExprKind::kConst && e.type.oid == sql::oid::kOid &&
                     e.value.kind() == sql::DatumKind::kInt && e.value.int_value() == table.oid &&
                     (type & catalog::kTriggerBefore) != 0) {
                   Fail("0A000", "BEFORE trigger's WHEN condition cannot reference system columns",
                        e.location);
                 }
                 if (e.kind == sql::ExprKind::kColumn) CheckConditionColumn(e, table, type);
                 return true;
               });
               return true;
             })
      .status();
}

bool HasInsteadTrigger(const catalog::TableDescriptor& view, ModifyKind kind) {
  const uint32_t event = kind == ModifyKind::kInsert   ? catalog::kTriggerOnInsert
                         : kind == ModifyKind::kUpdate ? catalog::kTriggerOnUpdate
                                                       : catalog::kTriggerOnDelete;
  return std::ranges::any_of(view.triggers, [event](const catalog::TriggerDescriptor& trigger) {
    return (trigger.type & catalog::kTriggerInstead) != 0 && (trigger.type & event) != 0;
  });
}

}  // namespace borealis::binder
