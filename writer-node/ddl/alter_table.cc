// Runs ALTER TABLE, and the commands that other relations share with tables.
#include <algorithm>
#include <string_view>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/sql_types.h"
#include "writer-node/ddl/alter_column.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/drop.h"
#include "writer-node/ddl/foreign_keys.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/online.h"
#include "writer-node/ddl/options.h"
#include "writer-node/ddl/partitions.h"
#include "writer-node/ddl/publications.h"
#include "writer-node/ddl/tables.h"

namespace borealis::ddl {
namespace {

using parser::AlterAction;
using parser::AlterCommand;

// Drops a part of the table with what depends on it, and reloads `table`.
SqlStatus DropPart(Context& c, TableDescriptor* table, const Object& part,
                   const AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(std::vector<Object> parts, InheritedPartsToDrop(c, *table, command));
  for (const TablePtr& below : catalog::DescendantsOf(c.catalog(), *table)) {
    SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(*below, "ALTER TABLE"));
  }
  parts.insert(parts.begin(), part);
  SQL_RETURN_IF_ERROR(DropObjects(c, parts, command.cascade));
  SQL_ASSIGN_OR_RETURN(*table, c.Edit(table->id));
  return {};
}

SqlStatus SkipOrFail(Context& c, const SqlStatus& missing, bool if_exists) {
  if (!if_exists) return missing;
  c.Notice("00000", missing.message() + ", skipping");
  return {};
}

SqlStatus DropColumn(Context& c, TableDescriptor* table, const AlterCommand& command) {
  const auto column = RequireColumn(table, command.name);
  if (!column.ok()) return SkipOrFail(c, column.status(), command.if_exists);
  return DropPart(c, table, {Object::Kind::kColumn, table->oid, (*column)->id.value()}, command);
}

SqlStatus DropConstraint(Context& c, TableDescriptor* table, const AlterCommand& command) {
  const auto found = RequireConstraint(table, command.name);
  if (!found.ok()) return SkipOrFail(c, found.status(), command.if_exists);
  if (const TablePtr parent = c.catalog().FindTable((*found)->ref_table)) {
    SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(*parent, "ALTER TABLE"));
  }
  return DropPart(c, table, {Object::Kind::kConstraint, table->oid, (*found)->oid}, command);
}

SqlStatus AddTableConstraint(Context& c, TableDescriptor* table, const AlterCommand& command) {
  const SqlStatus status =
      AddConstraints(c, table, {{&command.constraint, command.constraint.columns}}, false);
  return command.constraint.using_index.empty() ? c.At(-1, status) : status;
}

SqlStatus ValidateTableConstraint(Context& c, TableDescriptor* table, const AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ConstraintDescriptor * constraint, RequireConstraint(table, command.name));
  if (constraint->type != ConstraintType::kCheck &&
      constraint->type != ConstraintType::kForeignKey) {
    return {"42809", "constraint " + Quoted(command.name) + " of relation " + Quoted(table->name) +
                         " is not a foreign key or check constraint"};
  }
  if (std::exchange(constraint->validated, true)) return {};
  SQL_RETURN_IF_ERROR(LockReferenced(c, *constraint, LockKind::kRowShare));
  // A constraint that was committed before binds the writers that go on beside the scan.
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr committed,
                       c.Translate(c.host().catalog()->At(c.txn()->snapshot())));
  const TablePtr before = committed->ForDatabase(c.database())->FindTable(table->id);
  c.set_certifies_scans(before == nullptr || ConstraintByOid(*before, constraint->oid) == nullptr);
  SqlStatus status = ValidateConstraint(c, *table, *constraint);
  c.set_certifies_scans(true);
  return status;
}

SqlStatus AlterConstraint(Context& c, TableDescriptor* table, const AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ConstraintDescriptor * constraint, RequireConstraint(table, command.name));
  if (constraint->type != ConstraintType::kForeignKey) {
    return {"42809", "constraint " + Quoted(command.name) + " of relation " + Quoted(table->name) +
                         " is not a foreign key constraint"};
  }
  constraint->deferrable = command.constraint.deferrable;
  constraint->initially_deferred = command.constraint.initially_deferred;
  if (constraint->ref_table == table->id) return {};
  // Statements on the parent check the key too, and must be planned again.
  const ScopedLockMode mode(c, LockKind::kShareRowExclusive);
  SQL_ASSIGN_OR_RETURN(TableDescriptor parent, c.Edit(constraint->ref_table));
  return c.Put(&parent);
}

SqlStatus ChangeOptions(std::string_view target, const AlterCommand& command,
                        std::vector<catalog::NamedValue>* stored) {
  return command.action == AlterAction::kSetOptions ? SetOptions(target, command.options, stored)
                                                    : ResetOptions(command.options, stored);
}

SqlStatus SetTableOptions(Context&, TableDescriptor* table, const AlterCommand& command) {
  return ChangeOptions(table->is_view() ? "view" : "table", command, &table->options);
}

// Gives a table or sequence to the role that the command names.
template <typename T>
SqlStatus TransferOwnership(Context& c, const AlterCommand& command, T* object) {
  SQL_ASSIGN_OR_RETURN(const Oid owner, c.FindOwner(command.owner));
  if (owner != object->owner && !c.access().superuser()) {
    constexpr bool kIsTable = std::is_same_v<T, TableDescriptor>;
    SQL_RETURN_IF_ERROR(
        c.access().RequireOwner(object->owner, kIsTable ? "table" : "sequence", object->name));
    SQL_RETURN_IF_ERROR(c.access().RequireMemberOf(owner));
    SQL_RETURN_IF_ERROR(catalog::RoleAccess(c.catalog(), owner)
                            .RequireOnSchema(object->schema_oid, catalog::kCreatePrivilege));
  }
  catalog::ChangeAclOwner(&object->acl, object->owner, owner);
  object->owner = owner;
  return {};
}

SqlStatus SetTableOwner(Context& c, TableDescriptor* table, const AlterCommand& command) {
  const Oid old_owner = table->owner;
  SQL_RETURN_IF_ERROR(TransferOwnership(c, command, table));
  if (table->owner == old_owner) return {};
  for (ColumnDescriptor& column : table->columns) {
    catalog::ChangeAclOwner(&column.acl, old_owner, table->owner);
  }
  for (const catalog::SequencePtr& owned : c.catalog().SequencesOwnedBy(table->id)) {
    SQL_RETURN_IF_ERROR(c.Lock(*owned));
    SequenceDescriptor sequence = *owned;
    SQL_RETURN_IF_ERROR(TransferOwnership(c, command, &sequence));
    SQL_RETURN_IF_ERROR(c.Put(&sequence));
  }
  return {};
}

Persistence PersistenceOf(const AlterCommand& command) {
  return command.action == AlterAction::kSetLogged ? Persistence::kPermanent
                                                   : Persistence::kUnlogged;
}

// A permanent table cannot reference an unlogged one.
SqlStatus CheckReferencesStayLogged(const Context& c, const TableDescriptor& table) {
  const bool logged = table.persistence == Persistence::kPermanent;
  std::vector<TableId> others;
  if (logged) {
    for (const ConstraintDescriptor& key : table.constraints) others.push_back(key.ref_table);
  } else {
    for (const auto& inbound : c.catalog().ForeignKeysTo(table.id))
      others.push_back(inbound.child->id);
  }
  for (const TableId id : others) {
    const TablePtr other = c.catalog().FindTable(id);
    if (other == nullptr || id == table.id || other->persistence == table.persistence) continue;
    return {"42P16", "could not change table " + Quoted(table.name) +
                         (logged ? " to logged because it references unlogged table "
                                 : " to unlogged because it references logged table ") +
                         Quoted(other->name)};
  }
  return {};
}

SqlStatus SetLogged(Context& c, TableDescriptor* table, const AlterCommand& command) {
  if (table->persistence == Persistence::kTemporary) {
    return {"42P16", "cannot change logged status of table " + Quoted(table->name) +
                         " because it is temporary"};
  }
  if (PersistenceOf(command) == Persistence::kUnlogged && !table->publications.empty()) {
    return SqlStatus("55000", "cannot change table " + Quoted(table->name) +
                                  " to unlogged because it is part of a publication")
        .WithDetail("Unlogged relations cannot be replicated.");
  }
  table->persistence = PersistenceOf(command);
  SQL_RETURN_IF_ERROR(CheckReferencesStayLogged(c, *table));
  for (const catalog::SequencePtr& owned : c.catalog().SequencesOwnedBy(table->id)) {
    SequenceDescriptor sequence = *owned;
    sequence.persistence = table->persistence;
    SQL_RETURN_IF_ERROR(c.Put(&sequence));
  }
  return {};
}

SqlStatus SetCluster(Context&, TableDescriptor* table, const AlterCommand& command) {
  if (!command.name.empty() && table->FindIndex(command.name) == nullptr) {
    return {"42704", "index " + Quoted(command.name) + " for table " + Quoted(table->name) +
                         " does not exist"};
  }
  table->primary.clustered = table->has_primary_key() && table->primary.name == command.name;
  for (IndexDescriptor& index : table->secondary) index.clustered = index.name == command.name;
  return {};
}

struct CommandRule {
  AlterAction action;
  const char* name;
  std::string_view kinds;  // the values of RelationKind that it applies to
  int pass;                // commands run by ascending pass, as in PostgreSQL
  AlterFunction* run;      // null: there is nothing to do for it alone
};

constexpr CommandRule kCommandRules[] = {
    {AlterAction::kDropColumn, "DROP COLUMN", "rc", 0, DropColumn},
    {AlterAction::kDropConstraint, "DROP CONSTRAINT", "r", 0, DropConstraint},
    {AlterAction::kDropDefault, "ALTER COLUMN ... SET DEFAULT", "rv", 0, SetColumnDefault},
    {AlterAction::kDropNotNull, "ALTER COLUMN ... DROP NOT NULL", "r", 0, SetColumnNotNull},
    {AlterAction::kDropIdentity, "ALTER COLUMN ... DROP IDENTITY", "r", 0, DropIdentity},
    {AlterAction::kDropExpression, "ALTER COLUMN ... DROP EXPRESSION", "r", 0, DropExpression},
    {AlterAction::kAlterType, "ALTER COLUMN ... SET DATA TYPE", "rc", 1, nullptr},
    {AlterAction::kAddColumn, "ADD COLUMN", "rc", 2, AddColumn},
    {AlterAction::kSetNotNull, "ALTER COLUMN ... SET NOT NULL", "r", 3, SetColumnNotNull},
    {AlterAction::kAddConstraint, "ADD CONSTRAINT", "r", 4, AddTableConstraint},
    {AlterAction::kSetDefault, "ALTER COLUMN ... SET DEFAULT", "rv", 5, SetColumnDefault},
    {AlterAction::kAddIdentity, "ALTER COLUMN ... ADD IDENTITY", "r", 5, AddIdentity},
    {AlterAction::kSetIdentity, "ALTER COLUMN ... SET", "r", 6, SetIdentity},
    {AlterAction::kValidateConstraint, "VALIDATE CONSTRAINT", "r", 6, ValidateTableConstraint},
    {AlterAction::kAlterConstraint, "ALTER CONSTRAINT", "r", 6, AlterConstraint},
    {AlterAction::kSetOptions, "SET", "rvm", 6, SetTableOptions},
    {AlterAction::kResetOptions, "RESET", "rvm", 6, SetTableOptions},
    {AlterAction::kOwner, "OWNER TO", "rvmc", 6, SetTableOwner},
    {AlterAction::kSetStatistics, "ALTER COLUMN ... SET STATISTICS", "rm", 6, SetStatistics},
    {AlterAction::kSetColumnOptions, "ALTER COLUMN ... SET", "rm", 6, ChangeColumnOptions},
    {AlterAction::kResetColumnOptions, "ALTER COLUMN ... RESET", "rm", 6, ChangeColumnOptions},
    {AlterAction::kSetStorage, "ALTER COLUMN ... SET STORAGE", "rm", 6, SetStorage},
    {AlterAction::kSetLogged, "SET LOGGED", "r", 6, SetLogged},
    {AlterAction::kSetUnlogged, "SET UNLOGGED", "r", 6, SetLogged},
    {AlterAction::kCluster, "CLUSTER ON", "rm", 6, SetCluster},
    {AlterAction::kReplicaIdentity, "REPLICA IDENTITY", "rm", 6, SetReplicaIdentity},
    {AlterAction::kTriggerState, "ENABLE TRIGGER", "r", 6, SetTriggerState},
    {AlterAction::kRowSecurity, "ENABLE ROW SECURITY", "r", 6, SetRowSecurity},
    {AlterAction::kForceRowSecurity, "FORCE ROW SECURITY", "r", 6, SetRowSecurity},
    {AlterAction::kInherit, "INHERIT", "r", 6, AddParent},
    {AlterAction::kNoInherit, "NO INHERIT", "r", 6, RemoveParent},
    {AlterAction::kAttachPartition, "ATTACH PARTITION", "r", 6, AttachPartition},
    {AlterAction::kDetachPartition, "DETACH PARTITION", "r", 6, DetachPartition},
    {AlterAction::kFinalizeDetach, "DETACH PARTITION ... FINALIZE", "r", 6, FinalizeDetach},
    {AlterAction::kAlreadySo, "SET", "rm", 6, nullptr},
};

const CommandRule& RuleOf(const AlterCommand& command) {
  return *std::ranges::find(kCommandRules, command.action, &CommandRule::action);
}

int PassOf(const AlterCommand* command) {
  // A foreign key may refer to a unique constraint that the same statement adds.
  const bool foreign_key = command->action == AlterAction::kAddConstraint &&
                           command->constraint.kind == parser::ConstraintKind::kForeignKey;
  return RuleOf(*command).pass + (foreign_key ? 1 : 0);
}

SqlStatus NotApplicable(const Relation& relation, const AlterCommand& command) {
  const ObjectKind kind = relation.kind();
  const std::string plural = kind == ObjectKind::kIndex  ? "indexes"
                             : kind == ObjectKind::kType ? "composite types"
                                                         : KindName(kind) + "s";
  return SqlStatus("42809", std::string("ALTER action ") + RuleOf(command).name +
                                " cannot be performed on relation " + Quoted(relation.name()))
      .WithDetail("This operation is not supported for " + plural + ".");
}

SqlStatus AlterSequenceRelation(Context& c, const Relation& relation, const AlterCommand& command) {
  SequenceDescriptor sequence = *c.catalog().FindSequence(relation.sequence->id);
  if (command.action == AlterAction::kOwner) {
    SQL_RETURN_IF_ERROR(TransferOwnership(c, command, &sequence));
    const TablePtr table = c.catalog().FindTable(sequence.owned_by_table);
    if (table != nullptr && table->owner != sequence.owner) {
      return SqlStatus("0A000", "cannot change owner of sequence " + Quoted(sequence.name))
          .WithDetail("Sequence " + Quoted(sequence.name) + " is linked to table " +
                      Quoted(table->name) + ".");
    }
  } else if (RuleOf(command).run == SetLogged && sequence.persistence != Persistence::kTemporary) {
    sequence.persistence = PersistenceOf(command);
  } else {
    return NotApplicable(relation, command);
  }
  return sequence == *relation.sequence ? SqlStatus() : c.Put(&sequence);
}

SqlStatus AlterIndexRelation(Context& c, const Relation& relation, const AlterCommand& command) {
  if (command.action == AlterAction::kAlreadySo) return {};
  if (command.action == AlterAction::kAttachPartition) {
    if (command.bound.location < 0) return AttachIndex(c, relation, command.other);
    return {"42P17", Quoted(relation.name()) + " is not a partitioned table"};
  }
  if (command.action == AlterAction::kOwner) {
    SQL_ASSIGN_OR_RETURN(const Oid owner, c.FindOwner(command.owner));
    if (owner != relation.table->owner) {
      c.host().Warn("42809", "cannot change owner of index " + Quoted(relation.name()));
    }
    return {};
  }
  if (RuleOf(command).run != SetTableOptions) return NotApplicable(relation, command);
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(relation.table->id));
  IndexDescriptor* index = MutableIndex(&table, relation.index);
  SQL_RETURN_IF_ERROR(ChangeOptions(index->method, command, &index->options));
  return c.Put(&table);
}

// A new or changed column deepens every type that contains the table's row type.
SqlStatus CheckNestingOfAllTypes(const Context& c) {
  for (const auto& [id, table] : c.catalog().tables()) {
    for (const ColumnDescriptor& column : table->columns) {
      if (column.link != nullptr) SQL_RETURN_IF_ERROR(CheckNesting(*column.link));
    }
  }
  for (const auto& [oid, type] : c.catalog().types()) {
    const std::optional<sql::Type> base = catalog::FindSqlType(c.catalog(), type->base_type_oid);
    if (base) SQL_RETURN_IF_ERROR(CheckNesting(*base));
  }
  return {};
}

// Checks that after a command which gave a column a user-defined type.
SqlStatus CheckNestingAfter(const Context& c, const Relation& relation,
                            const AlterCommand& command) {
  if (command.column.name.empty()) return {};
  const ColumnDescriptor* column =
      c.catalog().FindTable(relation.table->id)->FindColumn(command.column.name);
  return column != nullptr && column->link != nullptr ? CheckNestingOfAllTypes(c) : SqlStatus();
}

SqlStatus RunCommand(Context& c, const Relation& relation, const AlterCommand& command) {
  if (relation.sequence != nullptr) return AlterSequenceRelation(c, relation, command);
  if (relation.index) return AlterIndexRelation(c, relation, command);
  const CommandRule& rule = RuleOf(command);
  if (rule.kinds.find(static_cast<char>(relation.table->kind)) == std::string_view::npos) {
    return NotApplicable(relation, command);
  }
  if (rule.run == nullptr) return {};
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(relation.table->id));
  const TablePtr before = c.catalog().FindTable(table.id);
  SQL_RETURN_IF_ERROR(CheckAlterKeepsFamily(c, table, command));
  SQL_RETURN_IF_ERROR(rule.run(c, &table, command));
  SQL_RETURN_IF_ERROR(CheckPartitionedTable(table));
  if (command.only) SQL_RETURN_IF_ERROR(KeepToParent(c, *before, &table));
  SQL_RETURN_IF_ERROR(c.Put(&table));
  return AlterChildren(c, *before, command, rule.run);
}

// `originals` are the table and those below it, as they were before the statement.
SqlStatus RunRetypes(Context& c, const std::vector<TablePtr>& originals,
                     const std::vector<const AlterCommand*>& commands) {
  for (const AlterCommand* command : commands) {
    SQL_RETURN_IF_ERROR(
        CheckAlterKeepsFamily(c, *c.catalog().FindTable(originals[0]->id), *command));
  }
  for (const TablePtr& each : originals) {
    SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(*each, "ALTER TABLE"));
  }
  return AlterColumnTypes(c, originals, commands);
}

SqlStatus RunCommands(Context& c, const Relation& relation,
                      const parser::AlterTableStmt& statement) {
  SQL_RETURN_IF_ERROR(CheckAlterKind(relation, statement.object));
  if (relation.table != nullptr) {
    SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(*relation.table, "ALTER TABLE"));
  }
  std::vector<const AlterCommand*> commands;
  commands.reserve(statement.commands.size());
  for (const AlterCommand& command : statement.commands) commands.push_back(&command);
  std::ranges::stable_sort(commands, {}, PassOf);
  std::vector<const AlterCommand*> retypes = commands;
  std::erase_if(retypes, [](const AlterCommand* command) {
    return command->action != AlterAction::kAlterType;
  });
  std::vector<TablePtr> originals;
  if (relation.table != nullptr && !retypes.empty())
    originals = catalog::DescendantsOf(c.catalog(), *relation.table);
  originals.insert(originals.begin(), relation.table);
  for (const AlterCommand* command : commands) {
    SQL_RETURN_IF_ERROR(c.CheckCancel());
    SQL_RETURN_IF_ERROR(RunCommand(c, relation, *command));
    if (!retypes.empty() && command == retypes.front()) {
      SQL_RETURN_IF_ERROR(RunRetypes(c, originals, retypes));
    }
    SQL_RETURN_IF_ERROR(CheckNestingAfter(c, relation, *command));
  }
  return {};
}

}  // namespace

SqlStatus AlterTable(Context& c, const parser::AlterTableStmt& statement) {
  // The grammar allows no other command beside it.
  if (!statement.commands.empty() && statement.commands[0].concurrently) {
    return DetachConcurrently(c, statement, [&](Context& step, const Relation& relation) {
      return RunCommands(step, relation, statement);
    });
  }
  SQL_ASSIGN_OR_RETURN(const bool done, ValidateBesideWriters(c, statement));
  if (done) return {};
  SQL_ASSIGN_OR_RETURN(const Relation relation,
                       c.OpenRelation(statement.table, statement.if_exists));
  return relation ? RunCommands(c, relation, statement) : SqlStatus();
}

SqlStatus CheckAlterKind(const Relation& relation, ObjectKind named) {
  if (named == relation.kind()) return {};
  if (named == ObjectKind::kType)
    return {"42809", Quoted(relation.name()) + " is not a composite type"};
  if (named != ObjectKind::kTable) return WrongKind(relation.name(), named);
  if (relation.kind() != ObjectKind::kType) return {};
  return SqlStatus("42809", Quoted(relation.name()) + " is a composite type")
      .WithHint("Use ALTER TYPE instead.");
}

}  // namespace borealis::ddl
