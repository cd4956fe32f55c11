#include "writer-node/sql_printer/snapshot_lookup.h"

#include <charconv>
#include <set>

#include "common/sql/aggregates.h"
#include "common/sql/collation.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "common/sql/system/acl_text.h"
#include "common/sql/system/display_names.h"
#include "common/sql/type_functions.h"
#include "writer-node/binder/guard.h"
#include "writer-node/binder/policies.h"
#include "writer-node/binder/view_keys.h"
#include "writer-node/binder/view_target.h"
#include "writer-node/catalog/partition_text.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/pg_catalog/reader.h"
#include "writer-node/sql_printer/code_definitions.h"
#include "writer-node/sql_printer/definitions.h"
#include "writer-node/sql_printer/print_view.h"

namespace borealis::binder {
namespace {

using sql::ObjectClass;
using sql::ObjectName;
using OptionalText = std::optional<std::string>;

struct FixedObject {
  ObjectClass kind;
  uint32_t oid;
  std::string_view name;
};
constexpr FixedObject kFixedObjects[] = {
    {ObjectClass::kTablespace, 1663, "pg_default"},
    {ObjectClass::kTablespace, 1664, "pg_global"},
    {ObjectClass::kLanguage, catalog::kInternalLanguageOid, "internal"},
    {ObjectClass::kLanguage, catalog::kSqlLanguageOid, "sql"},
    {ObjectClass::kLanguage, catalog::kPlpgsqlLanguageOid, "plpgsql"}};

ObjectName MakeObjectName(std::string_view schema, std::string_view name) {
  return {std::string(schema), std::string(name)};
}

std::optional<ObjectName> BuiltinName(ObjectClass kind, uint32_t oid) {
  if (kind == ObjectClass::kFunction || kind == ObjectClass::kOperator) {
    if (const sql::Function* function = sql::FindFunction(oid)) {
      const std::string_view name = kind == ObjectClass::kFunction ? function->name : function->op;
      if (!name.starts_with("_pg_")) return MakeObjectName("pg_catalog", name);
      return ObjectName{"information_schema", std::string(name), false};
    }
    if (const auto* io = sql::FindTypeFunction(oid)) return MakeObjectName("pg_catalog", io->name);
    for (const sql::Aggregate& aggregate : sql::AllAggregates()) {
      if (aggregate.oid == oid) return MakeObjectName("pg_catalog", aggregate.name);
    }
  }
  for (const FixedObject& object : kFixedObjects) {
    if (object.kind == kind && object.oid == oid) return MakeObjectName("", object.name);
  }
  return std::nullopt;
}

std::optional<ObjectName> StoredName(const catalog::CatalogSnapshot& catalog, ObjectClass kind,
                                     uint32_t oid) {
  if (kind == ObjectClass::kRelation) {
    const auto relation = catalog::FindRelationEntry(catalog, oid);
    if (relation) return MakeObjectName(relation->schema, relation->name);
  } else if (kind == ObjectClass::kType) {
    const auto type = catalog::FindTypeEntry(catalog, oid);
    if (type) return MakeObjectName(type->schema, type->name);
  } else if (kind == ObjectClass::kCollation) {
    const auto collation = catalog::FindCollationEntry(catalog, oid);
    if (collation) return MakeObjectName(collation->schema, collation->name);
  } else if (kind == ObjectClass::kFunction) {
    if (const auto routine = catalog.FindRoutineByOid(oid))
      return MakeObjectName(routine->schema, routine->name);
  } else if (kind == ObjectClass::kOperatorClass) {
    for (const catalog::OperatorClassEntry& entry : catalog::OperatorClassEntries()) {
      const auto schema = entry.oid == oid ? SchemaOfOperatorClass(catalog, entry) : std::nullopt;
      if (schema) return MakeObjectName(catalog.FindSchemaByOid(*schema)->name, entry.name);
    }
  } else if (kind == ObjectClass::kRole) {
    if (const auto role = catalog.FindRoleByOid(oid)) return ObjectName{"", role->name};
  } else if (kind == ObjectClass::kSchema) {
    if (const auto* schema = catalog.FindSchemaByOid(oid)) return ObjectName{"", schema->name};
  } else if (kind == ObjectClass::kDatabase) {
    if (const auto database = catalog.FindDatabaseByOid(oid)) return ObjectName{"", database->name};
  }
  return std::nullopt;
}

std::optional<uint32_t> FindInSchema(const catalog::CatalogSnapshot& catalog, ObjectClass kind,
                                     const std::string& schema, const std::string& name) {
  if (kind == ObjectClass::kRelation) {
    if (const auto found = catalog::FindRelationEntry(catalog, schema, name)) return found->oid;
  } else if (kind == ObjectClass::kType) {
    if (const auto found = catalog::FindTypeEntry(catalog, schema, name)) return found->oid;
  } else if (kind == ObjectClass::kCollation && schema != "pg_catalog") {
    if (const auto found = catalog.FindCollation(schema, name)) return found->oid;
  } else if (kind == ObjectClass::kCollation) {
    if (name == "default") return sql::kDefaultCollationOid;
    if (const auto found = sql::FindBuiltinCollation(name)) return found->oid;
  }
  return std::nullopt;
}

// Resolves the name of an object that belongs to no schema.
std::optional<uint32_t> FindUnqualifiedObject(const catalog::CatalogSnapshot& catalog,
                                              ObjectClass kind, const std::string& name) {
  if (kind == ObjectClass::kRole) {
    if (const auto role = catalog.FindRole(name)) return role->oid;
  } else if (kind == ObjectClass::kSchema) {
    if (const auto* schema = catalog.FindSchema(name)) return schema->oid;
  } else if (kind == ObjectClass::kDatabase) {
    if (const auto database = catalog.FindDatabase(name)) return database->oid;
  }
  for (const FixedObject& object : kFixedObjects) {
    if (object.kind == kind && object.name == name) return object.oid;
  }
  return std::nullopt;
}

bool IsSchemaObject(ObjectClass kind) {
  return kind == ObjectClass::kRelation || kind == ObjectClass::kType ||
         kind == ObjectClass::kCollation;
}

// Replaces the alias pg_temp by the session's temporary schema, which is on its path if it exists.
std::string RealSchemaName(sql::SessionContext& session, const std::string& schema) {
  if (schema != "pg_temp") return schema;
  for (const std::string& entry : session.SearchPath(true)) {
    if (entry.starts_with("pg_temp_")) return entry;
  }
  return schema;
}

std::optional<uint32_t> RelationPrivileges(const catalog::DatabaseDescriptor& database,
                                           const catalog::RoleAccess& access,
                                           const catalog::RelationEntry& relation, int column,
                                           bool grant_option) {
  if (const catalog::SequenceDescriptor* sequence = relation.sequence) {
    if (!grant_option) return access.On(*sequence);
    return access.GrantOptions(catalog::AclKind::kSequence, sequence->acl, sequence->owner);
  }
  std::optional<catalog::TableDescriptor> of_system;
  if (relation.table->is_virtual && !database.system_acls.empty())
    of_system = catalog::WithSystemAcls(database, *relation.table);
  const catalog::TableDescriptor& table = of_system ? *of_system : *relation.table;
  uint32_t held = grant_option
                      ? access.GrantOptions(catalog::AclKind::kRelation, table.acl, table.owner)
                      : access.On(table);
  if (column == 0) return held;
  bool exists = column < 0;
  for (const catalog::ColumnDescriptor& each : catalog::VisibleColumns(table)) {
    if (column > 0 && table.AttNum(each.id) != column) continue;
    exists = true;
    if (!each.acl) continue;
    held |= grant_option ? access.GrantOptions(catalog::AclKind::kColumn, each.acl, table.owner)
                         : access.On(table, each);
  }
  return exists ? std::optional<uint32_t>(held) : std::nullopt;
}

std::optional<uint32_t> ObjectPrivileges(const catalog::CatalogSnapshot& catalog,
                                         const catalog::RoleAccess& access, ObjectClass kind,
                                         uint32_t oid, bool grant_option) {
  const auto on = [&](const auto& object, catalog::AclKind acl_kind) {
    return grant_option ? access.GrantOptions(acl_kind, object.acl, object.owner)
                        : access.On(object);
  };
  const auto on_system = [&](const catalog::SystemObject& object) {
    return grant_option ? access.GrantOptions(catalog::AclKindOf(object),
                                              catalog::SystemAclOf(catalog.database(), object),
                                              catalog::kBootstrapRoleOid)
                        : access.On(object);
  };
  if (kind == ObjectClass::kLanguage) {
    if (BuiltinName(kind, oid)) return on_system(catalog::SystemLanguage(oid));
  } else if (kind == ObjectClass::kSchema) {
    if (const auto* schema = catalog.FindSchemaByOid(oid))
      return on(*schema, catalog::AclKind::kSchema);
  } else if (kind == ObjectClass::kFunction) {
    if (const auto routine = catalog.FindRoutineByOid(oid))
      return on(*routine, catalog::AclKind::kFunction);
    if (const auto builtin = catalog::SystemFunction(oid)) return on_system(*builtin);
  } else if (kind == ObjectClass::kDatabase) {
    if (const auto found = catalog.FindDatabaseByOid(oid))
      return on(*found, catalog::AclKind::kDatabase);
  } else if (kind == ObjectClass::kType) {
    if (const auto type = catalog.FindTypeByOid(oid)) return on(*type, catalog::AclKind::kType);
    const catalog::TablePtr table = catalog.FindTableByRowType(oid);
    if (table != nullptr && table->kind == catalog::RelationKind::kComposite) {
      catalog::TypeDescriptor composite;
      composite.owner = table->owner;
      composite.acl = table->acl;
      return on(composite, catalog::AclKind::kType);
    }
  }
  if (!StoredName(catalog, kind, oid) && !BuiltinName(kind, oid)) return std::nullopt;
  // What remains has no stored privileges: everybody may use and execute it.
  if (access.superuser()) return UINT32_MAX;
  return grant_option ? 0 : catalog::kUsagePrivilege | catalog::kExecutePrivilege;
}

OptionalText OwnedSequenceName(const catalog::CatalogSnapshot& catalog,
                               const catalog::TableDescriptor& table, int column) {
  if (table.is_virtual) return std::nullopt;
  for (const catalog::SequencePtr& sequence : catalog.SequencesOwnedBy(table.id)) {
    if (table.AttNum(sequence->owned_by_column) != column) continue;
    return sql::DisplayName({sequence->schema, sequence->name, false});
  }
  return std::nullopt;
}

// Asks the rules that INSERT and UPDATE follow, so that the answer cannot differ from theirs.
std::optional<std::vector<int>> WritableViewColumns(const catalog::TablePtr& view,
                                                    const BindOptions& options) {
  const auto columns = Guard<std::vector<int>>(options, [&] {
    Binder binder(options);
    BoundModify modify;
    const ViewTarget target(binder, view, &modify);
    // The triggers of a view under it do not count.
    if (modify.table->is_view() && !WritableViewColumns(modify.table, options))
      Fail("55000", "view is not updatable");
    std::vector<int> writable;
    for (size_t i = 0; i < view->columns.size(); ++i) {
      if (Guard<size_t>(options, [&] { return target.TablePosition(i, false); }).ok()) {
        writable.push_back(view->AttNum(view->columns[i].id));
      }
    }
    return writable;
  });
  if (!columns.ok()) return std::nullopt;
  return *columns;
}

sql::SqlResult<OptionalText> Present(sql::SqlResult<std::string> text) {
  if (!text.ok()) return text.status();
  return OptionalText(std::move(*text));
}

}  // namespace

std::string SnapshotLookup::QualifierOfExtension(std::string_view extension) {
  const catalog::ExtensionPtr found = snapshot_()->FindExtension(extension);
  if (found == nullptr) return "";
  const std::string schema = snapshot_()->FindSchemaByOid(found->schema_oid)->name;
  return std::ranges::count(session_->SearchPath(true), schema) > 0
             ? ""
             : sql::QuoteIdentifier(schema) + ".";
}

std::optional<ObjectName> SnapshotLookup::NameOf(ObjectClass kind, uint32_t oid) {
  std::optional<ObjectName> found = StoredName(*snapshot_(), kind, oid);
  if (!found) return BuiltinName(kind, oid);
  if (IsSchemaObject(kind)) found->visible = Find(kind, {found->name}) == oid;
  if (kind == ObjectClass::kOperatorClass)
    found->visible = std::ranges::count(session_->SearchPath(true), found->schema) > 0;
  if (kind == ObjectClass::kFunction)
    found->visible = std::ranges::count(FindRoutines({found->name}, nullptr), oid) > 0;
  return found;
}

std::vector<uint32_t> SnapshotLookup::FindRoutines(const std::vector<std::string>& name,
                                                   const std::vector<uint32_t>* args) {
  const std::vector<catalog::RoutinePtr> named = snapshot_()->FindRoutines(name.back());
  std::vector<uint32_t> found;
  std::set<std::vector<uint32_t>> seen;  // a routine hides those with its types in later schemas
  for (const std::string& schema :
       name.size() > 1 ? std::vector{RealSchemaName(*session_, name[name.size() - 2])}
                       : session_->SearchPath(true)) {
    if (name.size() == 1 && schema.starts_with("pg_temp_")) continue;
    for (const catalog::RoutinePtr& routine : named) {
      if (routine->schema != schema || (args != nullptr && routine->InputTypes() != *args))
        continue;
      if (seen.insert(routine->InputTypes()).second) found.push_back(routine->oid);
    }
  }
  return found;
}

OptionalText SnapshotLookup::RoutineText(uint32_t oid, bool with_types) {
  const catalog::RoutinePtr routine = snapshot_()->FindRoutineByOid(oid);
  if (routine == nullptr) return std::nullopt;
  const std::vector<uint32_t> types = routine->InputTypes();
  const bool visible =
      FindRoutines({routine->name}, with_types ? &types : nullptr) == std::vector{oid};
  const std::string name = sql::DisplayName({routine->schema, routine->name, visible});
  std::string list;
  for (const uint32_t type : types)
    list += (list.empty() ? "" : ",") + sql::DisplayType(this, type, -1);
  return with_types ? name + "(" + list + ")" : name;
}

bool SnapshotLookup::IsSubjectToPolicies(uint32_t role, uint32_t oid) {
  const catalog::SnapshotPtr catalog = snapshot_();
  const catalog::TablePtr table = catalog->FindTableByOid(oid);
  return table != nullptr && table->row_security &&
         catalog::RoleAccess(*catalog, role).IsSubjectToPolicies(*table);
}

std::optional<uint32_t> SnapshotLookup::Find(ObjectClass kind,
                                             const std::vector<std::string>& name) {
  const catalog::SnapshotPtr catalog = snapshot_();
  if (name.size() == 2 || (name.size() == 3 && name[0] == catalog->database().name)) {
    return FindInSchema(*catalog, kind, RealSchemaName(*session_, name[name.size() - 2]),
                        name.back());
  }
  if (name.size() != 1) return std::nullopt;
  if (!IsSchemaObject(kind)) {
    const bool schema = kind == ObjectClass::kSchema;
    return FindUnqualifiedObject(*catalog, kind,
                                 schema ? RealSchemaName(*session_, name[0]) : name[0]);
  }
  for (const std::string& schema : session_->SearchPath(true)) {
    if (const auto oid = FindInSchema(*catalog, kind, schema, name[0])) return oid;
  }
  return std::nullopt;
}

uint32_t SnapshotLookup::ConstraintOwner(const catalog::CatalogSnapshot& catalog,
                                         uint32_t constraint) {
  if (constraints_of_ != catalog.number()) {
    constraints_of_ = catalog.number();
    constraint_owners_.clear();
    for (const auto& [id, table] : catalog.tables()) {
      for (const auto& each : table->constraints) constraint_owners_[each.oid] = table->oid;
    }
    for (const auto& [oid, domain] : catalog.types()) {
      for (const catalog::DomainCheck& check : domain->checks) constraint_owners_[check.oid] = oid;
    }
  }
  const auto it = constraint_owners_.find(constraint);
  return it == constraint_owners_.end() ? 0 : it->second;
}

sql::SqlResult<OptionalText> SnapshotLookup::ConstraintText(uint32_t oid, bool pretty) {
  const catalog::SnapshotPtr catalog = snapshot_();
  const Definitions definitions(session_, catalog, pretty);
  const uint32_t owner = ConstraintOwner(*catalog, oid);
  if (const catalog::TablePtr table = catalog->FindTableByOid(owner)) {
    for (const catalog::ConstraintDescriptor& constraint : table->constraints) {
      if (constraint.oid == oid) return Present(definitions.Constraint(*table, constraint));
    }
  } else if (const catalog::TypePtr domain = catalog->FindTypeByOid(owner)) {
    for (const catalog::DomainCheck& check : domain->checks) {
      if (check.oid == oid) return Present(definitions.DomainCheck(*domain, check));
    }
  }
  return OptionalText();
}

sql::SqlResult<OptionalText> SnapshotLookup::Definition(sql::DefinitionKind kind, uint32_t oid,
                                                        int column, bool pretty) {
  if (kind == sql::DefinitionKind::kConstraint) return ConstraintText(oid, pretty);
  const catalog::SnapshotPtr catalog = snapshot_();
  if (kind >= sql::DefinitionKind::kTrigger)
    return CodeDefinition(session_, catalog, kind, oid, column, pretty);
  if (kind == sql::DefinitionKind::kRule) {
    if (const catalog::TablePtr view = catalog::FindVirtualTable(oid - 3);
        view != nullptr && catalog::RelationKindOf(*view) == 'v') {
      return OptionalText("CREATE RULE \"_RETURN\" AS\n    ON SELECT TO " + view->schema + "." +
                          view->name + " DO INSTEAD  SELECT /* rows that the server computes */;");
    }
    for (const auto& [id, view] : catalog->tables()) {
      if (oid == 0 || view->view.rule_oid != oid) continue;
      SQL_ASSIGN_OR_RETURN(const std::string query, PrintView(session_, catalog, *view, pretty));
      return OptionalText("CREATE RULE \"_RETURN\" AS\n    ON SELECT TO " +
                          sql::DisplayName({view->schema, view->name, false}) + " DO INSTEAD " +
                          query);
    }
    return OptionalText();
  }
  const auto relation = catalog::FindRelationEntry(*catalog, oid);
  if (!relation || relation->table == nullptr) return OptionalText();
  const catalog::TableDescriptor& table = *relation->table;
  if (relation->index != nullptr) {
    if (kind != sql::DefinitionKind::kIndex) return OptionalText();
    return Present(Definitions(session_, catalog, pretty).Index(table, *relation->index, column));
  }
  if (kind == sql::DefinitionKind::kPartitionKey && table.is_partitioned()) {
    return Present(Definitions(session_, catalog, pretty).PartitionKey(table));
  }
  if (kind == sql::DefinitionKind::kPartitionConstraint && table.is_partition()) {
    const std::string condition = catalog::PartitionConstraintSql(*catalog, table);
    if (condition.empty()) return OptionalText();
    return Expression(catalog::MakeTree(catalog::TreeForm::kCondition, 0, condition), oid, pretty);
  }
  if (kind == sql::DefinitionKind::kOwnedSequence)
    return OwnedSequenceName(*catalog, table, column);
  if (kind == sql::DefinitionKind::kViewTree) return Present(PrintViewTree(catalog, table));
  if (kind != sql::DefinitionKind::kView || table.view.sql.empty()) return OptionalText();
  return Present(PrintView(session_, catalog, table, pretty));
}

sql::SqlResult<OptionalText> SnapshotLookup::Expression(std::string_view tree, uint32_t relation,
                                                        bool pretty) {
  const catalog::SnapshotPtr catalog = snapshot_();
  if (tree.starts_with("({QUERY "))
    return sql::SqlStatus("22023", "input is a query rather than an expression");
  if (tree.starts_with(catalog::kBoundTreePrefix)) {
    std::from_chars(tree.data() + catalog::kBoundTreePrefix.size(), tree.data() + tree.size(),
                    relation);
    const catalog::TablePtr partition = catalog->FindTableByOid(relation);
    if (partition == nullptr || !partition->is_partition()) return OptionalText();
    sql::IoContext io;
    io.session = session_;
    return OptionalText(catalog::PartitionBoundText(*catalog, *partition, io));
  }
  const catalog::TablePtr table = catalog->FindTableByOid(relation);
  if (table == nullptr && relation != 0) return OptionalText();
  if (table != nullptr && tree.starts_with(catalog::kPolicyTreePrefix) &&
      tree.size() > catalog::kPolicyTreePrefix.size()) {
    tree.remove_prefix(catalog::kPolicyTreePrefix.size());
    const auto policy =
        std::ranges::find(table->policies, tree.substr(1), &catalog::PolicyDescriptor::name);
    if (policy == table->policies.end()) return OptionalText();
    return Present(PrintPolicyCondition(session_, catalog,
                                        tree[0] == 'c' ? policy->check : policy->visible, pretty));
  }
  return Present(Definitions(session_, catalog, pretty).Expression(tree, table.get()));
}

sql::SqlResult<std::vector<sql::ObjectAddress>> SnapshotLookup::References(std::string_view tree,
                                                                           uint32_t relation) {
  const catalog::SnapshotPtr catalog = snapshot_();
  const catalog::TablePtr table = catalog->FindTableByOid(relation);
  if (tree != catalog::kViewQueryTree) {
    return Definitions(session_, catalog, false).References(tree, table.get());
  }
  // A view that no longer binds must not make pg_depend unreadable; reading the view reports it.
  auto constraints = GroupingConstraints(catalog, *table);
  return constraints.ok() ? std::move(*constraints) : std::vector<sql::ObjectAddress>();
}

std::optional<std::vector<int>> SnapshotLookup::WritableColumns(uint32_t relation) {
  BindOptions options;
  options.catalog = snapshot_();
  const catalog::TablePtr table = options.catalog->FindTableByOid(relation);
  if (table == nullptr || table->is_virtual) return std::nullopt;
  if (table->is_view()) return WritableViewColumns(table, options);
  if (table->kind != catalog::RelationKind::kTable) return std::nullopt;
  std::vector<int> columns;
  for (const catalog::ColumnDescriptor& column : catalog::VisibleColumns(*table)) {
    columns.push_back(table->AttNum(column.id));
  }
  return columns;
}

std::optional<int64_t> SnapshotLookup::DatabaseBytes(uint32_t oid) {
  constexpr int64_t kPageBytes = 8192;
  const catalog::SnapshotPtr catalog = snapshot_()->ForDatabase(oid);
  if (!catalog->database_exists()) return std::nullopt;
  int64_t pages = 0;
  for (const auto& [id, table] : catalog->tables()) {
    pages += catalog::EstimateRelation(*catalog, catalog::EntryOf(*table)).pages;
    for (const catalog::IndexDescriptor* index : catalog::VisibleIndexes(*table)) {
      pages += catalog::EstimateRelation(*catalog, catalog::EntryOf(*table, index)).pages;
    }
  }
  return pages * kPageBytes;
}

std::optional<bool> SnapshotLookup::HasPrivilege(uint32_t role, ObjectClass kind, uint32_t oid,
                                                 int column, char privilege, bool grant_option) {
  const catalog::SnapshotPtr catalog = snapshot_();
  const catalog::RoleAccess access(*catalog, role);
  if (kind == ObjectClass::kRole) {
    if (grant_option) return access.IsAdminOf(oid);
    return privilege == 'm' ? access.IsMemberOf(oid) : access.HasPrivilegesOf(oid);
  }
  std::optional<uint32_t> held;
  if (kind != ObjectClass::kRelation) {
    held = ObjectPrivileges(*catalog, access, kind, oid, grant_option);
  } else if (const auto relation = catalog::FindRelationEntry(*catalog, oid)) {
    held = RelationPrivileges(catalog->database(), access, *relation, column, grant_option);
  }
  if (!held) return std::nullopt;
  return (*held & sql::PrivilegeMask({&privilege, 1})) != 0;
}

sql::SqlResult<std::vector<sql::CatalogLookup::TextRow>> SnapshotLookup::Select(
    std::string_view table_name, std::string_view key_column, uint32_t key,
    const std::vector<std::string_view>& columns) {
  const catalog::SnapshotPtr catalog = snapshot_();
  const catalog::TablePtr table = catalog::FindVirtualTable("pg_catalog", table_name);
  const auto position = [&table](std::string_view column) {
    return static_cast<size_t>(table->ColumnPosition(table->FindColumn(column)->id));
  };
  catalog::VirtualContext context;
  context.catalog = catalog.get();
  context.session = session_;
  context.needed.resize(table->columns.size());
  for (const std::string_view column : columns) context.needed[position(column)] = true;
  catalog::VirtualTableReader reader(*table, std::move(context));
  SQL_ASSIGN_OR_RETURN(const auto* rows, reader.Lookup(position(key_column), sql::Datum::Int(key)));
  std::vector<TextRow> out;
  for (const sql::Row& row : *rows) {
    TextRow& texts = out.emplace_back();
    for (const std::string_view column : columns) {
      const size_t at = position(column);
      texts.emplace_back();
      if (row[at].is_null()) continue;
      texts.back() = sql::ToText(sql::Type{table->columns[at].type_oid}, row[at]);
    }
  }
  return out;
}

}  // namespace borealis::binder
