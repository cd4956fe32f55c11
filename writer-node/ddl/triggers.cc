// Creates, changes and drops triggers. They are part of their table's descriptor, so a transaction
// that has changed rows without firing a new trigger cannot commit after it.
#include <algorithm>
#include <set>
#include <utility>

#include "writer-node/binder/bind_triggers.h"
#include "writer-node/binder/routines.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/constraints.h"
#include "writer-node/ddl/drop.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/names.h"

namespace borealis::ddl {
namespace {

using catalog::kTriggerBefore;
using catalog::kTriggerForEachRow;
using catalog::kTriggerInstead;
using catalog::kTriggerOnDelete;
using catalog::kTriggerOnInsert;
using catalog::kTriggerOnTruncate;
using catalog::kTriggerOnUpdate;

SqlStatus CheckTriggerKind(const Relation& relation, const parser::CreateTriggerStmt& statement) {
  const auto has = [&statement](uint32_t bit) { return (statement.type & bit) != 0; };
  const auto wrong = [&relation](const char* is, std::string detail) {
    return SqlStatus("42809", Quoted(relation.name()) + is).WithDetail(std::move(detail));
  };
  if (relation.kind() == ObjectKind::kTable) {
    if (has(kTriggerInstead))
      return wrong(" is a table", "Tables cannot have INSTEAD OF triggers.");
  } else if (relation.kind() != ObjectKind::kView) {
    return SqlStatus("42809", "relation " + Quoted(relation.name()) + " cannot have triggers");
  } else if (has(kTriggerForEachRow) && !has(kTriggerInstead)) {
    return wrong(" is a view", "Views cannot have row-level BEFORE or AFTER triggers.");
  } else if (has(kTriggerOnTruncate)) {
    return wrong(" is a view", "Views cannot have TRUNCATE triggers.");
  }
  if (has(kTriggerOnTruncate) && has(kTriggerForEachRow))
    return {"0A000", "TRUNCATE FOR EACH ROW triggers are not supported"};
  if (!has(kTriggerInstead)) return {};
  if (!has(kTriggerForEachRow)) return {"0A000", "INSTEAD OF triggers must be FOR EACH ROW"};
  if (statement.when != nullptr)
    return {"0A000", "INSTEAD OF triggers cannot have WHEN conditions"};
  return statement.columns.empty()
             ? SqlStatus()
             : SqlStatus("0A000", "INSTEAD OF triggers cannot have column lists");
}

SqlStatus NameTransitionTables(const TableDescriptor& table,
                               const parser::CreateTriggerStmt& statement,
                               TriggerDescriptor* trigger) {
  const uint32_t events = statement.type & (kTriggerOnInsert | kTriggerOnUpdate | kTriggerOnDelete);
  for (const auto& [name, is_new] : statement.transition_tables) {
    const std::string which = is_new ? "NEW TABLE" : "OLD TABLE";
    if (table.is_view())
      return SqlStatus("42809", Quoted(table.name) + " is a view")
          .WithDetail("Triggers on views cannot have transition tables.");
    if ((statement.type & kTriggerForEachRow) != 0 &&
        (table.is_partitioned() || !table.parents.empty())) {
      return {"0A000",
              "ROW triggers with transition tables are not supported on partitioned tables, "
              "partitions or inheritance children"};
    }
    if ((statement.type & kTriggerBefore) != 0)
      return {"42P17", "transition table name can only be specified for an AFTER trigger"};
    if ((statement.type & kTriggerOnTruncate) != 0)
      return {"0A000", "TRUNCATE triggers with transition tables are not supported"};
    if ((events & (events - 1)) != 0)
      return {"0A000",
              "transition tables cannot be specified for triggers with more than one event"};
    if (!statement.columns.empty())
      return {"0A000", "transition tables cannot be specified for triggers with column lists"};
    if (events == (is_new ? kTriggerOnDelete : kTriggerOnInsert)) {
      return {"42P17", which + " can only be specified for " + (is_new ? "an INSERT" : "a DELETE") +
                           " or UPDATE trigger"};
    }
    if (!std::exchange(is_new ? trigger->new_table : trigger->old_table, name).empty())
      return {"42P17", which + " cannot be specified multiple times"};
  }
  if (trigger->old_table.empty() || trigger->old_table != trigger->new_table) return {};
  return {"42P17", "OLD TABLE name and NEW TABLE name cannot be the same"};
}

SqlResult<Oid> FindTriggerFunction(const Context& c, const parser::QualifiedName& name) {
  SQL_ASSIGN_OR_RETURN(const auto found, binder::FindSupportFunction(name, {}, c.options()));
  const catalog::RoutinePtr routine = c.catalog().FindRoutineByOid(found.oid);
  if (routine != nullptr && (c.access().On(*routine) & catalog::kExecutePrivilege) == 0)
    return catalog::PermissionDenied("function", parser::NameText(name));
  if (const auto builtin = catalog::SystemFunction(found.oid))
    SQL_RETURN_IF_ERROR(c.access().RequireUseOf(*builtin));
  if (found.result.oid != sql::oid::kTrigger)
    return SqlStatus("42P17", "function " + parser::NameText(name) + " must return type trigger");
  return found.oid;
}

SqlResult<TriggerDescriptor> DescribeTrigger(Context& c, const TableDescriptor& table,
                                             const parser::CreateTriggerStmt& statement) {
  TriggerDescriptor trigger;
  trigger.name = statement.name;
  trigger.type = statement.type;
  trigger.arguments = statement.arguments;
  SQL_RETURN_IF_ERROR(NameTransitionTables(table, statement, &trigger));
  if (statement.when != nullptr) {
    SQL_RETURN_IF_ERROR(
        binder::CheckTriggerCondition(*statement.when, table, trigger.type, c.options()));
    SQL_ASSIGN_OR_RETURN(trigger.when_sql, StoreQualifiedExpr(c, *statement.when));
  }
  SQL_ASSIGN_OR_RETURN(trigger.function, FindTriggerFunction(c, statement.function));
  for (const std::string& name : statement.columns) {
    const ColumnDescriptor* column = table.FindColumn(name);
    if (column == nullptr)
      return SqlStatus("42703", "column " + Quoted(name) + " of relation " + Quoted(table.name) +
                                    " does not exist");
    if (std::ranges::count(trigger.columns, column->id) > 0)
      return SqlStatus("42701", "column " + Quoted(name) + " specified more than once");
    trigger.columns.push_back(column->id);
  }
  if (statement.referenced) {
    SQL_ASSIGN_OR_RETURN(const Relation referenced,
                         c.LockRelation(*statement.referenced, LockKind::kAccessShare));
    if (referenced.kind() != ObjectKind::kTable)
      return WrongKind(referenced.name(), ObjectKind::kTable);
    trigger.referenced = referenced.table->oid;
  }
  return trigger;
}

// Stores the table, and passes its new or changed row triggers on.
SqlStatus StoreWithPartitions(Context& c, TableDescriptor* table) {
  const TablePtr before = c.catalog().FindTable(table->id);
  SQL_RETURN_IF_ERROR(c.Put(table));
  return table->is_partitioned() ? PassOnToChildren(c, *before) : SqlStatus();
}

// Removes the triggers of that name that partitions have of their own, so that copies replace them.
SqlStatus RemoveFromPartitions(Context& c, const TableDescriptor& table, const std::string& name) {
  std::set<Oid> removed;  // a parent comes before its partitions
  for (const TablePtr& each : catalog::DescendantsOf(c.catalog(), table)) {
    const auto own = std::ranges::find(each->triggers, name, &TriggerDescriptor::name);
    if (own == each->triggers.end() || own->constraint != 0 ||
        (own->parent != 0 && !removed.contains(own->parent))) {
      continue;
    }
    SQL_RETURN_IF_ERROR(c.access().RequireOnTable(*each, catalog::kTriggerPrivilege));
    removed.insert(own->oid);
    TableDescriptor partition = *each;
    partition.triggers.erase(partition.triggers.begin() + (own - each->triggers.begin()));
    SQL_RETURN_IF_ERROR(c.Put(&partition));
  }
  return {};
}

// Drops or renames one of the table's triggers or policies.
template <typename Part>
SqlStatus AlterPart(Context& c, const parser::AlterTablePartStmt& statement, TableDescriptor* table,
                    std::vector<Part>* parts, Object::Kind kind) {
  const bool trigger = kind == Object::Kind::kTrigger;
  const auto subject = [&](const std::string& name, const char* of) {
    return (trigger ? "trigger " : "policy ") + Quoted(name) + of + Quoted(table->name);
  };
  const auto found = std::ranges::find(*parts, statement.name, &Part::name);
  if (found == parts->end()) {
    if (!statement.if_exists || !statement.new_name.empty())
      return {"42704", subject(statement.name, " for table ") + " does not exist"};
    c.Notice("00000", subject(statement.name, " for relation ") + " does not exist, skipping");
    return {};
  }
  if constexpr (std::is_same_v<Part, TriggerDescriptor>) {
    if (found->parent != 0) {
      const bool drops = statement.new_name.empty();
      return SqlStatus(drops ? "2BP01" : "0A000", (drops ? "cannot drop " : "cannot rename ") +
                                                      subject(statement.name, " on table "))
          .WithHint("It belongs to the trigger of the partitioned table.");
    }
  }
  if (statement.new_name.empty())
    return DropObjects(c, {{kind, table->oid, found->oid}}, /*cascade=*/false);
  if (std::ranges::count(*parts, statement.new_name, &Part::name) > 0 &&
      (statement.new_name != statement.name || !trigger)) {
    return {"42710", subject(statement.new_name, trigger ? " for relation " : " for table ") +
                         " already exists"};
  }
  found->name = statement.new_name;
  std::ranges::sort(*parts, {}, &Part::name);
  return StoreWithPartitions(c, table);
}

}  // namespace

// A trigger runs unconfined if the owners of its table and its function are both trusted. So an
// open database does not let a third role combine the two.
SqlStatus CheckMayAttach(const Context& c, const TableDescriptor& table, Oid function) {
  const catalog::RoleAccess access = c.access();
  const catalog::RoutinePtr routine = c.catalog().FindRoutineByOid(function);
  if (routine == nullptr || routine->language == catalog::kInternalLanguageOid ||
      c.catalog().database().enforce_privileges || access.HasPrivilegesOf(routine->owner) ||
      access.HasPrivilegesOf(table.owner) ||
      (access.Granted(catalog::AclKind::kRelation, table.acl, table.owner) &
       catalog::kTriggerPrivilege) != 0) {
    return {};
  }
  return c.RequireTrueOwner(table);
}

SqlStatus CreateTrigger(Context& c, const parser::CreateTriggerStmt& statement) {
  const auto may_create = [&](const Relation& found) -> SqlStatus {
    SQL_RETURN_IF_ERROR(CheckTriggerKind(found, statement));
    SQL_RETURN_IF_ERROR(c.RequireUserTable(*found.table));
    return c.access().RequireOnTable(*found.table, catalog::kTriggerPrivilege);
  };
  SQL_ASSIGN_OR_RETURN(const Relation relation,
                       c.LockRelation(statement.table, c.lock_mode(), may_create));
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(relation.table->id));
  SQL_ASSIGN_OR_RETURN(TriggerDescriptor trigger, DescribeTrigger(c, table, statement));
  SQL_RETURN_IF_ERROR(CheckMayAttach(c, table, trigger.function));
  const auto old = std::ranges::find(table.triggers, trigger.name, &TriggerDescriptor::name);
  if (old != table.triggers.end()) {
    const std::string subject =
        "trigger " + Quoted(trigger.name) + " for relation " + Quoted(table.name);
    if (!statement.replace) return {"42710", subject + " already exists"};
    if (old->parent != 0) return {"42710", subject + " is an internal or a child trigger"};
    if (old->constraint != 0) return {"42710", subject + " is a constraint trigger"};
    trigger.oid = old->oid;
    trigger.comment = old->comment;
    table.triggers.erase(old);
  }
  if (statement.replace && table.is_partitioned() && (trigger.type & kTriggerForEachRow) != 0) {
    SQL_RETURN_IF_ERROR(RemoveFromPartitions(c, table, trigger.name));
  }
  if (statement.constraint) {
    SQL_RETURN_IF_ERROR(CheckConstraintNameIsFree(table, trigger.name));
    ConstraintDescriptor& constraint = table.constraints.emplace_back();
    SQL_ASSIGN_OR_RETURN(constraint.oid, c.Translate(c.store().NewOid()));
    constraint.name = trigger.name;
    constraint.type = ConstraintType::kTrigger;
    constraint.deferrable = statement.deferrable;
    constraint.initially_deferred = statement.initially_deferred;
    trigger.constraint = constraint.oid;
  }
  table.triggers.push_back(std::move(trigger));
  std::ranges::sort(table.triggers, {}, &TriggerDescriptor::name);
  return StoreWithPartitions(c, &table);
}

SqlStatus AlterTablePart(Context& c, const parser::AlterTablePartStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Relation relation,
                       c.OpenRelation(statement.table, statement.if_exists));
  if (!relation) return {};
  if (relation.table == nullptr || relation.index)
    return WrongKind(relation.name(), ObjectKind::kTable);
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(relation.table->id));
  if (statement.what == parser::TargetKind::kTrigger)
    return AlterPart(c, statement, &table, &table.triggers, Object::Kind::kTrigger);
  return AlterPart(c, statement, &table, &table.policies, Object::Kind::kPolicy);
}

SqlStatus SetTriggerState(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  // In PostgreSQL, ALL includes the triggers that enforce foreign keys.
  if (command.cascade && command.number == 'D' &&
      catalog::HasInternalTriggers(c.catalog(), *table)) {
    return sql::FeatureNotSupported("DISABLE TRIGGER ALL on a table with foreign keys")
        .WithHint("Use DISABLE TRIGGER USER, or defer the constraints.");
  }
  bool found = command.name.empty();
  for (TriggerDescriptor& trigger : table->triggers) {
    if (!command.name.empty() && trigger.name != command.name) continue;
    trigger.enabled = static_cast<char>(command.number);
    found = true;
  }
  return found ? SqlStatus()
               : SqlStatus("42704", "trigger " + Quoted(command.name) + " for table " +
                                        Quoted(table->name) + " does not exist");
}

SqlStatus FireTruncateTriggers(Context& c, TableId id, bool before) {
  const TablePtr table = c.catalog().FindTable(id);
  if (table == nullptr || table->triggers.empty()) return {};
  SQL_ASSIGN_OR_RETURN(CodeServices* const services, ServicesOf(c));
  SQL_ASSIGN_OR_RETURN(const std::vector<binder::TriggerRule> rules,
                       binder::BindTriggers(table, c.StoredOptions()));
  for (const binder::TriggerRule& rule : rules) {
    if ((rule.trigger->type & (kTriggerOnTruncate | kTriggerBefore)) !=
        (kTriggerOnTruncate | (before ? kTriggerBefore : 0)))
      continue;
    bool fires = true;
    if (rule.when != nullptr)
      SQL_RETURN_IF_ERROR(sql::EvalPredicate(*rule.when, *c.eval(), nullptr, &fires));
    if (fires)
      SQL_RETURN_IF_ERROR(
          services->FireTrigger({table, *rule.trigger, kTriggerOnTruncate}).status());
  }
  return c.Refresh();
}

bool TriggerReads(const TriggerDescriptor& trigger, const ColumnDescriptor& column) {
  return std::ranges::count(trigger.columns, column.id) > 0 ||
         ReadsColumn(trigger.when_sql, column.name);
}

}  // namespace borealis::ddl
