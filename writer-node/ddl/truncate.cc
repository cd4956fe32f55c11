// Runs TRUNCATE: each table gets new, empty indexes, and the old ones become garbage.
#include <algorithm>

#include "writer-node/ddl/code.h"
#include "writer-node/ddl/publications.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/sequences.h"
#include "writer-node/ddl/tables.h"
#include "writer-node/executor/deferred.h"

namespace borealis::ddl {
namespace {

SqlStatus AddToTruncate(Context& c, const TablePtr& table, std::vector<TablePtr>* tables) {
  SQL_RETURN_IF_ERROR(c.RequireUserTable(*table));
  SQL_RETURN_IF_ERROR(c.access().RequireOnTable(*table, catalog::kTruncatePrivilege));
  SQL_RETURN_IF_ERROR(executor::CheckNoPendingChecks(c.txn(), *table, "TRUNCATE"));
  if (std::ranges::find(*tables, table) == tables->end()) tables->push_back(table);
  return {};
}

SqlStatus RestartOwnedSequences(Context& c, TableId table) {
  parser::SequenceOptions restart;
  restart.restart_bare = true;
  for (const catalog::SequencePtr& sequence : c.catalog().SequencesOwnedBy(table)) {
    SQL_RETURN_IF_ERROR(c.access().RequireOwner(sequence->owner, "sequence", sequence->name));
    SQL_RETURN_IF_ERROR(ChangeSequence(c, *sequence, restart));
  }
  return {};
}

}  // namespace

SqlStatus EmptyTable(Context& c, TableId id) {
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(id));
  SQL_RETURN_IF_ERROR(RenumberIndexes(c, &table));
  return c.Put(&table);
}

SqlStatus Truncate(Context& c, const parser::TruncateStmt& statement) {
  std::vector<TablePtr> tables;
  for (const parser::RelationName& name : statement.tables) {
    SQL_ASSIGN_OR_RETURN(const Relation relation, c.FindRelation(name, false));
    if (relation.kind() != ObjectKind::kTable)
      return WrongKind(relation.name(), ObjectKind::kTable);
    SQL_RETURN_IF_ERROR(AddToTruncate(c, relation.table, &tables));
  }
  for (size_t i = 0; i < tables.size(); ++i) {
    for (const catalog::InboundForeignKey& inbound : c.catalog().ForeignKeysTo(tables[i]->id)) {
      if (std::ranges::find(tables, inbound.child) != tables.end()) continue;
      const std::string child = Quoted(inbound.child->name);
      if (!statement.cascade) {
        return SqlStatus("0A000", "cannot truncate a table referenced in a foreign key constraint")
            .WithDetail("Table " + child + " references " + Quoted(tables[i]->name) + ".")
            .WithHint("Truncate table " + child +
                      " at the same time, or use TRUNCATE ... CASCADE.");
      }
      c.Notice("00000", "truncate cascades to table " + child);
      SQL_RETURN_IF_ERROR(AddToTruncate(c, inbound.child, &tables));
    }
  }
  for (const TablePtr& table : tables)
    SQL_RETURN_IF_ERROR(FireTruncateTriggers(c, table->id, /*before=*/true));
  for (const TablePtr& table : tables) {
    SQL_RETURN_IF_ERROR(EmptyTable(c, table->id));
    if (statement.restart_identity) SQL_RETURN_IF_ERROR(RestartOwnedSequences(c, table->id));
  }
  SQL_RETURN_IF_ERROR(PublishTruncate(c, tables, statement.cascade, statement.restart_identity));
  for (const TablePtr& table : tables)
    SQL_RETURN_IF_ERROR(FireTruncateTriggers(c, table->id, /*before=*/false));
  return {};
}

}  // namespace borealis::ddl
