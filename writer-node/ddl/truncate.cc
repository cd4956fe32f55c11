// Runs TRUNCATE: each table gets new, empty indexes, and the old ones become garbage.
#include <algorithm>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/publications.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/sequences.h"
#include "writer-node/ddl/tables.h"

namespace borealis::ddl {
namespace {

SqlStatus CheckMayTruncate(const Context& c, const TableDescriptor& table) {
  SQL_RETURN_IF_ERROR(c.RequireUserTable(table));
  return c.access().RequireOnTable(table, catalog::kTruncatePrivilege);
}

// The privilege on a table covers those below it.
SqlStatus AddToTruncate(Context& c, const TablePtr& table, bool with_children,
                        std::vector<TablePtr>* tables) {
  std::vector<TablePtr> all;
  if (with_children) all = catalog::DescendantsOf(c.catalog(), *table);
  all.insert(all.begin(), table);
  for (const TablePtr& each : all) {
    if (!c.RequireUserTable(*each).ok()) continue;  // a temporary child of another session
    SQL_RETURN_IF_ERROR(c.Lock(*each));
    SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(*each, "TRUNCATE"));
    if (std::ranges::find(*tables, each) == tables->end()) tables->push_back(each);
  }
  return {};
}

SqlStatus RestartOwnedSequences(Context& c, TableId table) {
  parser::SequenceOptions restart;
  restart.restart_bare = true;
  for (const catalog::SequencePtr& sequence : c.catalog().SequencesOwnedBy(table)) {
    SQL_RETURN_IF_ERROR(ChangeSequence(c, *sequence, restart));
  }
  return {};
}

SqlStatus LockOwnedSequences(Context& c, TableId table) {
  for (const catalog::SequencePtr& sequence : c.catalog().SequencesOwnedBy(table)) {
    SQL_RETURN_IF_ERROR(c.access().RequireMayAlter(sequence->owner, "sequence", sequence->name));
    SQL_RETURN_IF_ERROR(c.Lock(*sequence));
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
  const auto may_truncate = [&c](const Relation& found) {
    return found.kind() == ObjectKind::kTable ? CheckMayTruncate(c, *found.table)
                                              : WrongKind(found.name(), ObjectKind::kTable);
  };
  for (const parser::RelationName& name : statement.tables) {
    SQL_ASSIGN_OR_RETURN(const Relation relation,
                         c.LockRelation(name, c.lock_mode(), may_truncate));
    if (name.only && relation.table->is_partitioned()) {
      return SqlStatus("42809", "cannot truncate only a partitioned table")
          .WithHint(
              "Do not specify the ONLY keyword, or use TRUNCATE ONLY on the partitions directly.");
    }
    SQL_RETURN_IF_ERROR(AddToTruncate(c, relation.table, !name.only, &tables));
  }
  for (size_t i = 0; i < tables.size(); ++i) {
    for (const catalog::InboundForeignKey& inbound :
         catalog::ForeignKeysToRowsOf(c.catalog(), *tables[i])) {
      if (std::ranges::find(tables, inbound.child) != tables.end()) continue;
      const std::string child = Quoted(inbound.child->name);
      if (!statement.cascade) {
        return SqlStatus("0A000", "cannot truncate a table referenced in a foreign key constraint")
            .WithDetail("Table " + child + " references " + Quoted(tables[i]->name) + ".")
            .WithHint("Truncate table " + child +
                      " at the same time, or use TRUNCATE ... CASCADE.");
      }
      c.Notice("00000", "truncate cascades to table " + child);
      SQL_RETURN_IF_ERROR(CheckMayTruncate(c, *inbound.child));
      SQL_RETURN_IF_ERROR(
          AddToTruncate(c, inbound.child, inbound.child->is_partitioned(), &tables));
    }
  }
  for (const TablePtr& table : tables) {
    if (statement.restart_identity) SQL_RETURN_IF_ERROR(LockOwnedSequences(c, table->id));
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
