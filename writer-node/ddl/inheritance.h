// Keeps partitions and inheritance children in step with their parents: docs/design/partitions.md.
#pragma once

#include <string>
#include <vector>

#include "writer-node/ddl/alter_column.h"
#include "writer-node/ddl/constraints.h"
#include "writer-node/ddl/dependencies.h"

namespace borealis::ddl {

// ---- create_child.cc: CREATE TABLE with INHERITS or PARTITION OF

// Fails unless `parent` is of a kind that can have the table as a partition, or as another child.
SqlStatus CheckParentKind(const TableDescriptor& parent, const TableDescriptor& table,
                          bool partition);
// Finds, checks and locks the parents of the new table.
SqlResult<std::vector<TablePtr>> OpenParents(Context& c, const parser::CreateTableStmt& statement,
                                             const TableDescriptor& table);
// Puts the parents' columns before those that the table has, and merges those of one name.
SqlStatus InheritColumns(Context& c, const parser::CreateTableStmt& statement,
                         const std::vector<TablePtr>& parents, TableDescriptor* table);
// Gives the table, which has its parents' columns, their check constraints.
SqlStatus InheritChecks(Context& c, const std::vector<TablePtr>& parents, TableDescriptor* table);
// Stores the complete table below its parents.
SqlStatus StoreChild(Context& c, const parser::CreateTableStmt& statement,
                     const std::vector<TablePtr>& parents, TableDescriptor* table);

// ---- links.cc

AlterFunction AddParent;     // INHERIT
AlterFunction RemoveParent;  // NO INHERIT
// Locks the table that a statement names as a parent or a partition, which the role must own.
SqlResult<TablePtr> LockRelative(Context& c, const parser::RelationName& name, LockKind mode);
// Locks the default partition of the table exclusively, if it has one.
SqlStatus LockDefaultPartition(Context& c, const TableDescriptor& parent);
// Fails unless an existing table has what it needs to become a child of `parent`.
SqlStatus CheckCanInherit(Context& c, const TableDescriptor& parent, const TableDescriptor& child);
// Adds a child to the list of its parent, or removes it, and stores the parent.
SqlStatus SetChild(Context& c, TableId parent, TableId child, bool present);
// Removes a parent from `child`, which keeps as its own what it had only from there.
void ForgetParent(const Context& c, TableId parent, TableDescriptor* child);
// Keeps the parents of tables that are about to be dropped from listing them.
SqlStatus RemoveFromParents(Context& c, const std::vector<Object>& dropped);
// Stores new versions of all partitions below a table, so that no transaction which has changed
// their rows by the former definitions can commit.
SqlStatus TouchPartitions(Context& c, TableId table);
// Fails with 42804 if the columns differ in type, and with 42P21 if they differ in collation.
SqlStatus CheckSameColumnType(const ColumnDescriptor& a, const ColumnDescriptor& b,
                              const std::string& subject);
// Returns whether two stored expressions over the table's row are the same.
SqlResult<bool> IsSameExpression(Context& c, const TableDescriptor& table, const std::string& a,
                                 const std::string& b);

// ---- pass_on.cc

// Gives all tables below a stored table what it has gained since `before`: columns, NOT NULL and
// checks, and to partitions also indexes, row triggers and foreign keys.
SqlStatus PassOnToChildren(Context& c, const TableDescriptor& before);
// Gives `partition`, which the caller stores, all indexes and row triggers of its parent.
SqlStatus AdoptPartition(Context& c, const TableDescriptor& parent, TableDescriptor* partition,
                         bool is_new);
// Gives `child` a check constraint of `parent`, or merges it with its own of that name.
SqlStatus InheritCheck(Context& c, const TableDescriptor& parent, const ConstraintDescriptor& check,
                       TableDescriptor* child, bool is_new);
// Returns whether an index of a partition has the definition of one of its parent.
SqlResult<bool> IsSameIndex(Context& c, const TableDescriptor& parent,
                            const IndexDescriptor& of_parent, const TableDescriptor& partition,
                            const IndexDescriptor& index);
void LinkIndex(const TableDescriptor& parent, const IndexDescriptor& of_parent,
               TableDescriptor* partition, IndexId index);

// ---- pass_on_keys.cc

// Gives all partitions below a stored table its foreign keys. The table `fresh` has no rows.
SqlStatus PassOnForeignKeys(Context& c, TableId table, TableId fresh = TableId());

// ---- alter_children.cc

// Fails if the command would leave the table out of step with its parents or children.
SqlStatus CheckAlterKeepsFamily(const Context& c, const TableDescriptor& table,
                                const parser::AlterCommand& command);
// With ONLY, marks the new indexes of a partitioned table invalid, since its partitions lack them,
// and fails for what they must not lack.
SqlStatus KeepToParent(const Context& c, const TableDescriptor& before, TableDescriptor* table);
// Carries a command that has changed a table from `before` to the tables below it.
SqlStatus AlterChildren(Context& c, const TableDescriptor& before,
                        const parser::AlterCommand& command, AlterFunction* run);
// Returns the columns or checks of the tables below that go with the one that the command drops.
SqlResult<std::vector<Object>> InheritedPartsToDrop(Context& c, const TableDescriptor& table,
                                                    const parser::AlterCommand& command);
// Returns the tables below `table` in which a rename of a column or constraint has to be repeated.
SqlResult<std::vector<TablePtr>> TablesToRenameIn(const Context& c, const TableDescriptor& table,
                                                  const parser::RenameStmt& statement);

}  // namespace borealis::ddl
