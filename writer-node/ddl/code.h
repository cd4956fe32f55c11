// Defines routines, triggers, policies and extensions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "writer-node/ddl/alter_column.h"
#include "writer-node/ddl/code_services.h"
#include "writer-node/ddl/context.h"
#include "writer-node/ddl/dependencies.h"
#include "writer-node/parser/ast_code.h"

namespace borealis::ddl {

using catalog::PolicyDescriptor;
using catalog::RoutineDescriptor;
using catalog::RoutineKind;
using catalog::TriggerDescriptor;

// Fails with 0A000 if the host cannot run code.
SqlResult<CodeServices*> ServicesOf(Context& c);

// ---- routines.cc
SqlStatus CreateRoutine(Context& c, const parser::CreateRoutineStmt& statement);
SqlStatus ApplyRoutineOptions(Context& c, const parser::RoutineOptions& options,
                              RoutineDescriptor* routine);
// Returns the other routine that has this one's schema, name and input types; null if there is
// none.
catalog::RoutinePtr FindNamesake(const Context& c, const RoutineDescriptor& routine);
// Returns "function f(integer)" and so on.
std::string DescribeRoutine(const Context& c, const RoutineDescriptor& routine);

// ---- aggregates.cc
// Sets the definition and the result of an aggregate whose parameters are known.
SqlStatus DefineAggregate(Context& c, const parser::AggregateOptions& options,
                          RoutineDescriptor* routine);

// ---- alter_routine.cc
SqlStatus AlterRoutine(Context& c, const parser::AlterRoutineStmt& statement);
SqlStatus DropRoutines(Context& c, const parser::DropRoutinesStmt& statement);
// Stores the routine under another name or schema, and makes the stored expressions follow.
SqlStatus MoveRoutine(Context& c, RoutineDescriptor routine, const Placement& placement,
                      const std::string& name);

// ---- triggers.cc
// Fails with 42501 if the current role may not make `function` a trigger of the table.
SqlStatus CheckMayAttach(const Context& c, const catalog::TableDescriptor& table,
                         catalog::Oid function);
SqlStatus CreateTrigger(Context& c, const parser::CreateTriggerStmt& statement);
// Also serves policies.
SqlStatus AlterTablePart(Context& c, const parser::AlterTablePartStmt& statement);
AlterFunction SetTriggerState;
// Fires the table's BEFORE or AFTER triggers on TRUNCATE.
SqlStatus FireTruncateTriggers(Context& c, TableId table, bool before);
// Returns whether the trigger's definition names the column.
bool TriggerReads(const TriggerDescriptor& trigger, const ColumnDescriptor& column);

// ---- policies.cc
SqlStatus DefinePolicy(Context& c, const parser::PolicyStmt& statement);
AlterFunction SetRowSecurity;
// Returns whether one of the policy's conditions reads that column of the relation.
bool PolicyReads(const PolicyDescriptor& policy, Oid relation, ColumnId column);

// ---- extensions.cc
SqlStatus RunExtensionStatement(Context& c, const parser::ExtensionStmt& statement);

// ---- code_dependencies.cc
// Returns the routines, triggers, policies and extensions that depend on the object directly, and
// what depends on it if it is one of those.
std::vector<Dependent> CodeDependentsOf(const catalog::CatalogSnapshot& catalog,
                                        const Object& object);
// Returns the relation, sequence, type, collation, schema, routine or extension with that OID.
std::optional<Object> ObjectByOid(const catalog::CatalogSnapshot& catalog, Oid oid);
// Fails with 0A000 if a trigger or policy reads a column whose type is to change.
SqlStatus CheckNotReadByCode(const Context& c, const TableDescriptor& table,
                             const ColumnDescriptor& column);

// Returns the name of such a statement; empty for any other.
std::string CodeCommandTag(const parser::Statement& statement);

}  // namespace borealis::ddl
