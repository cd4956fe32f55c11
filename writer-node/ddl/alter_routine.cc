// Runs ALTER and DROP on functions, procedures and aggregates.
#include <algorithm>
#include <cctype>
#include <utility>

#include "writer-node/binder/routines.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/drop.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/names.h"
#include "writer-node/ddl/references.h"

namespace borealis::ddl {
namespace {

// Finds a routine that the current role may change. `command` is "DROP" or "ALTER".
SqlResult<catalog::RoutinePtr> OpenRoutine(const Context& c, const parser::ObjectRef& ref,
                                           std::string_view command) {
  SQL_ASSIGN_OR_RETURN(catalog::RoutinePtr routine, binder::FindRoutine(ref, c.options()));
  if (routine->kind == RoutineKind::kAggregate && ref.kind == parser::TargetKind::kFunction &&
      command == "DROP") {
    return SqlStatus("42809", Quoted(parser::NameText(ref.name)) + " is an aggregate function")
        .WithHint("Use DROP AGGREGATE to drop aggregate functions.");
  }
  SQL_RETURN_IF_ERROR(
      c.access().RequireOwner(routine->owner, parser::RoutineKindWord(ref.kind), routine->name));
  return routine;
}

// Makes the calls of one overload in a stored expression name it as it is now called.
// `before` is the catalog in which it had its old name.
bool RenameCalls(const catalog::SnapshotPtr& before, const RoutineDescriptor& now,
                 const TableDescriptor* table, Oid value_type, std::string* text) {
  const RoutineDescriptor& old = *before->FindRoutineByOid(now.oid);
  if (!HasReference(*text, Reference::Kind::kFunction, old.schema, old.name)) return false;
  const std::map<int, Oid> calls = binder::RoutinesCalledBy(before, *text, table, value_type);
  const std::string renamed = RewriteReferences(*text, [&](Reference* r) {
    const auto call = calls.find(static_cast<int>(r->offset));
    if (r->kind == Reference::Kind::kFunction && call != calls.end() && call->second == now.oid)
      r->Set(now.schema, now.name);
  });
  return std::exchange(*text, renamed) != renamed;
}

SqlStatus RenameAllCalls(Context& c, const catalog::SnapshotPtr& before,
                         const RoutineDescriptor& now) {
  // The expressions keep their meaning, so the tables' writers need not know.
  const ScopedLockMode mode(c, LockKind::kShareUpdateExclusive);
  for (const auto& [id, table] : before->tables()) {
    TableDescriptor copy = *table;
    bool changed = false;
    for (std::string* text : StoredTextsOf(&copy))
      changed |= RenameCalls(before, now, table.get(), 0, text);
    if (changed) SQL_RETURN_IF_ERROR(c.Put(&copy));
  }
  for (const auto& [oid, type] : before->types()) {
    TypeDescriptor copy = *type;
    bool changed = RenameCalls(before, now, nullptr, 0, &copy.default_sql);
    for (catalog::DomainCheck& check : copy.checks)
      changed |= RenameCalls(before, now, nullptr, type->base_type_oid, &check.check_sql);
    if (changed) SQL_RETURN_IF_ERROR(c.Put(&copy));
  }
  for (const auto& [oid, routine] : before->routines()) {
    if (oid == now.oid || std::ranges::count(routine->references, now.oid) == 0) continue;
    RoutineDescriptor copy = *routine;
    for (catalog::RoutineParameter& parameter : copy.parameters)
      RenameCalls(before, now, nullptr, 0, &parameter.default_sql);
    SQL_RETURN_IF_ERROR(c.Put(&copy));
  }
  return {};
}

std::string KeyWordsOf(parser::TargetKind kind) {
  std::string word(parser::RoutineKindWord(kind));
  for (char& letter : word) letter = static_cast<char>(std::toupper(letter));
  return word;
}

}  // namespace

SqlStatus MoveRoutine(Context& c, RoutineDescriptor routine, const Placement& placement,
                      const std::string& name) {
  const catalog::SnapshotPtr before = c.options().catalog;
  routine.schema_oid = placement.schema_oid;
  routine.schema = placement.schema;
  routine.name = name;
  if (const catalog::RoutinePtr other = FindNamesake(c, routine)) {
    return {"42723", "function " + binder::RoutineSignature(c.catalog(), *other, {other->schema}) +
                         " already exists in schema " + Quoted(other->schema)};
  }
  SQL_RETURN_IF_ERROR(c.Put(&routine));
  return RenameAllCalls(c, before, routine);
}

SqlStatus AlterRoutine(Context& c, const parser::AlterRoutineStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const catalog::RoutinePtr old, OpenRoutine(c, statement.routine, "ALTER"));
  if (statement.new_name.empty() && statement.new_schema.empty()) {
    if (old->kind == RoutineKind::kAggregate)
      return {"42809", Quoted(old->name) + " is an aggregate function"};
    RoutineDescriptor routine = *old;
    SQL_RETURN_IF_ERROR(ApplyRoutineOptions(c, statement.options, &routine));
    return c.Put(&routine);
  }
  parser::RelationName name;
  name.schema = statement.new_schema.empty() ? old->schema : statement.new_schema;
  name.name = statement.new_name.empty() ? old->name : statement.new_name;
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(name));
  if (placement.schema != old->schema && (placement.persistence == Persistence::kTemporary ||
                                          old->schema == c.options().temp_schema)) {
    return {"0A000", "cannot move objects into or out of temporary schemas"};
  }
  return MoveRoutine(c, *old, placement, name.name);
}

SqlStatus DropRoutines(Context& c, const parser::DropRoutinesStmt& statement) {
  std::vector<Object> objects;
  for (const parser::ObjectRef& ref : statement.routines) {
    const SqlResult<catalog::RoutinePtr> routine = OpenRoutine(c, ref, "DROP");
    const std::string_view state = routine.sqlstate();
    if (routine.ok() && (*routine)->is_range_constructor()) {
      return {"2BP01", "cannot drop " + DescribeRoutine(c, **routine) + " because " +
                           Describe(c, {Object::Kind::kType, (*routine)->result}) + " requires it"};
    }
    if (routine.ok()) {
      objects.push_back({Object::Kind::kRoutine, (*routine)->oid});
    } else if (!statement.if_exists || (state != "42883" && state != "42704" && state != "3F000")) {
      return routine.status();
    } else if (!ref.signature.given && state == "42883") {
      c.Notice("00000", std::string(parser::RoutineKindWord(ref.kind)) + " " +
                            parser::NameText(ref.name) + "() does not exist, skipping");
    } else {
      c.Notice("00000", routine.status().message() + ", skipping");
    }
  }
  return DropObjects(c, objects, statement.cascade);
}

std::string CodeCommandTag(const parser::Statement& statement) {
  using enum parser::StatementKind;
  const parser::StatementKind kind = statement.kind;
  if (kind == kCreateRoutine)
    return "CREATE " + KeyWordsOf(static_cast<const parser::CreateRoutineStmt&>(statement).what);
  if (kind == kAlterRoutine)
    return "ALTER " +
           KeyWordsOf(static_cast<const parser::AlterRoutineStmt&>(statement).routine.kind);
  if (kind == kDropRoutines)
    return "DROP " +
           KeyWordsOf(static_cast<const parser::DropRoutinesStmt&>(statement).routines[0].kind);
  if (kind == kCreateTrigger) return "CREATE TRIGGER";
  if (kind == kPolicy)
    return static_cast<const parser::PolicyStmt&>(statement).create ? "CREATE POLICY"
                                                                    : "ALTER POLICY";
  if (kind == kAlterTablePart) {
    const auto& part = static_cast<const parser::AlterTablePartStmt&>(statement);
    return std::string(part.new_name.empty() ? "DROP " : "ALTER ") +
           (part.what == parser::TargetKind::kTrigger ? "TRIGGER" : "POLICY");
  }
  if (kind != kExtension) return "";
  using Action = parser::ExtensionStmt::Action;
  const Action action = static_cast<const parser::ExtensionStmt&>(statement).action;
  return action == Action::kCreate ? "CREATE EXTENSION"
         : action == Action::kDrop ? "DROP EXTENSION"
                                   : "ALTER EXTENSION";
}

}  // namespace borealis::ddl
