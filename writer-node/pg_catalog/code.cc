// Routines, triggers, policies and extensions in pg_catalog and information_schema.
#include "writer-node/pg_catalog/code.h"

#include <algorithm>

#include "common/sql/extensions/extension_types.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"
#include "writer-node/catalog/builtin_extensions.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/pg_catalog/information.h"

namespace borealis::catalog {
namespace {

void AddParameterColumns(RowMaker& rows, const RoutineDescriptor& routine) {
  std::vector<int64_t> inputs, all;
  std::vector<std::string> modes, names;
  std::string defaults;
  int64_t default_count = 0;
  for (const RoutineParameter& parameter : routine.parameters) {
    if (parameter.is_input()) inputs.push_back(parameter.type);
    all.push_back(parameter.type);
    modes.emplace_back(1, static_cast<char>(parameter.mode));
    names.push_back(parameter.name);
    if (!parameter.default_sql.empty())
      defaults += (default_count++ > 0 ? ", " : "") + parameter.default_sql;
    if (parameter.mode != ParameterMode::kVariadic) continue;
    const std::optional<TypeEntry> array = FindTypeEntry(rows.catalog(), parameter.type);
    rows.Int("provariadic", parameter.type == sql::oid::kAnyArray ? sql::oid::kAnyElement
                            : parameter.type == sql::oid::kAnyCompatibleArray
                                ? sql::oid::kAnyCompatible
                                : array->element);
  }
  rows.Count("pronargs", inputs.size())
      .Ints("proargtypes", inputs)
      .Int("pronargdefaults", default_count);
  if (std::ranges::count(modes, "i") != std::ssize(modes))
    rows.Ints("proallargtypes", all).Strings("proargmodes", modes);
  if (std::ranges::count(names, "") != std::ssize(names)) rows.Strings("proargnames", names);
  if (default_count > 0) rows.Str("proargdefaults", MakeTree(TreeForm::kList, 0, defaults));
}

void PgTrigger(RowMaker& rows) {
  ForEachTable(rows, "tgrelid", "", [&rows](const TableDescriptor& table) {
    AddInternalTriggers(rows, table);
    for (const TriggerDescriptor& trigger : table.triggers) {
      rows.Add()
          .Int("oid", trigger.oid)
          .Int("tgrelid", table.oid)
          .Str("tgname", trigger.name)
          .Int("tgparentid", trigger.parent)
          .Int("tgfoid", trigger.function);
      rows.Int("tgtype", trigger.type)
          .Char("tgenabled", trigger.enabled)
          .Int("tgconstrrelid", trigger.referenced)
          .Int("tgconstraint", trigger.constraint);
      for (const ConstraintDescriptor& constraint : table.constraints) {
        if (constraint.oid == trigger.constraint)
          rows.Bool("tgdeferrable", constraint.deferrable)
              .Bool("tginitdeferred", constraint.initially_deferred);
      }
      std::string arguments;
      for (const std::string& argument : trigger.arguments) arguments += argument + '\0';
      std::vector<int64_t> columns;
      for (const ColumnId column : trigger.columns) columns.push_back(table.AttNum(column));
      rows.Count("tgnargs", trigger.arguments.size())
          .Str("tgargs", arguments)
          .Ints("tgattr", columns);
      rows.NonEmpty("tgoldtable", trigger.old_table).NonEmpty("tgnewtable", trigger.new_table);
      if (!trigger.when_sql.empty())
        rows.Str("tgqual", MakeTree(TreeForm::kCondition, 0, trigger.when_sql));
    }
  });
}

std::string PolicyTree(const PolicyDescriptor& policy, bool check) {
  if ((check ? policy.check : policy.visible).sql.empty()) return "";
  return std::string(kPolicyTreePrefix) + (check ? "c" : "u") + policy.name;
}

void PgPolicy(RowMaker& rows) {
  ForEachTable(rows, "polrelid", "", [&rows](const TableDescriptor& table) {
    for (const PolicyDescriptor& policy : table.policies) {
      rows.Add()
          .Int("oid", policy.oid)
          .Str("polname", policy.name)
          .Int("polrelid", table.oid)
          .Char("polcmd", policy.command);
      rows.Bool("polpermissive", policy.permissive)
          .Ints("polroles", {policy.roles.begin(), policy.roles.end()});
      rows.NonEmpty("polqual", PolicyTree(policy, false))
          .NonEmpty("polwithcheck", PolicyTree(policy, true));
    }
  });
}

void PgPolicies(RowMaker& rows) {
  for (const auto& [id, table] : rows.catalog().tables()) {
    for (const PolicyDescriptor& policy : table->policies) {
      std::vector<std::string> roles;
      for (const Oid role : policy.roles)
        roles.push_back(role == 0 ? "public" : rows.RoleName(role));
      std::ranges::sort(roles);
      const char command = policy.command;
      rows.Add()
          .Str("schemaname", table->schema)
          .Str("tablename", table->name)
          .Str("policyname", policy.name);
      rows.Str("permissive", policy.permissive ? "PERMISSIVE" : "RESTRICTIVE")
          .Strings("roles", roles);
      rows.Str("cmd", command == 'r'   ? "SELECT"
                      : command == 'a' ? "INSERT"
                      : command == 'w' ? "UPDATE"
                      : command == 'd' ? "DELETE"
                                       : "ALL");
      if (!policy.visible.sql.empty())
        rows.Text("qual", rows.Expression(PolicyTree(policy, false), table->oid));
      if (!policy.check.sql.empty())
        rows.Text("with_check", rows.Expression(PolicyTree(policy, true), table->oid));
    }
  }
}

void PgExtension(RowMaker& rows) {
  const auto add = [&rows](const ExtensionDescriptor& extension) {
    rows.Add()
        .Int("oid", extension.oid)
        .Str("extname", extension.name)
        .Int("extowner", extension.owner)
        .Int("extnamespace", extension.schema_oid);
    rows.Bool("extrelocatable", extension.relocatable).Str("extversion", extension.version);
    rows.Ints("extconfig", {extension.config_tables.begin(), extension.config_tables.end()})
        .Strings("extcondition", extension.config_conditions);
  };
  add({.oid = kPlpgsqlExtensionOid,
       .schema_oid = kPgCatalogSchemaOid,
       .name = "plpgsql",
       .version = "1.0"});
  for (const auto& [oid, extension] : rows.catalog().extensions()) add(*extension);
}

// Serves pg_available_extensions and pg_available_extension_versions.
void PgAvailableExtensions(RowMaker& rows) {
  for (const BuiltinExtension& extension : BuiltinExtensions()) {
    const bool installed =
        extension.name == "plpgsql" || rows.catalog().FindExtension(extension.name) != nullptr;
    rows.Add().Str("name", extension.name).Str("comment", extension.comment);
    if (rows.Has("default_version")) {
      rows.Str("default_version", extension.version)
          .NonEmpty("installed_version", installed ? extension.version : "");
      continue;
    }
    rows.Str("version", extension.version)
        .Bool("installed", installed)
        .Bool("superuser", true)
        .Bool("trusted", extension.role.empty());
    rows.Bool("relocatable", extension.schema.empty()).NonEmpty("schema", extension.schema);
  }
}

void SetStandardType(RowMaker& rows, std::string_view prefix, Oid oid) {
  const TypeEntry type = *FindTypeEntry(rows.catalog(), oid);
  rows.Str("data_type", type.element != 0 && type.length < 0 ? "ARRAY"
                        : type.builtin != nullptr            ? sql::FormatType(oid)
                                                             : "USER-DEFINED");
  rows.Named(prefix, type.schema, type.name);
}

// Starts a row about the routine, unless the user may not know of it.
bool AddSpecificName(RowMaker& rows, const RoutineDescriptor& routine) {
  if (!rows.ActsAs(routine.owner) && !rows.Holds(sql::ObjectClass::kFunction, routine.oid, "X"))
    return false;
  rows.Add().Named("specific", routine.schema, routine.name + "_" + std::to_string(routine.oid));
  return true;
}

void StandardRoutines(RowMaker& rows) {
  for (const auto& [oid, routine] : rows.catalog().routines()) {
    if (!AddSpecificName(rows, *routine)) continue;
    const bool procedure = routine->kind == RoutineKind::kProcedure;
    const bool in_sql = routine->language == kSqlLanguageOid;
    rows.Named("routine", routine->schema, routine->name)
        .Str("routine_body", in_sql ? "SQL" : "EXTERNAL");
    if (routine->kind != RoutineKind::kAggregate)
      rows.Str("routine_type", procedure ? "PROCEDURE" : "FUNCTION");
    if (!procedure) SetStandardType(rows, "type_udt", routine->result);
    if (!procedure) rows.YesNo("is_null_call", routine->strict);
    if (rows.ActsAs(routine->owner))
      rows.Str("routine_definition", routine->standard_body ? "" : routine->source);
    rows.Str("external_language", in_sql                                     ? "SQL"
                                  : routine->language == kPlpgsqlLanguageOid ? "PLPGSQL"
                                                                             : "INTERNAL");
    rows.Str("parameter_style", "GENERAL")
        .YesNo("is_deterministic", routine->volatility == 'i')
        .Str("sql_data_access", "MODIFIES");
    rows.YesNo("schema_level_routine", true)
        .Str("security_type", routine->security_definer ? "DEFINER" : "INVOKER");
  }
}

void StandardParameters(RowMaker& rows) {
  for (const auto& [oid, routine] : rows.catalog().routines()) {
    int position = 0;
    for (const RoutineParameter& parameter : routine->parameters) {
      if (!AddSpecificName(rows, *routine)) break;
      rows.Int("ordinal_position", ++position)
          .NonEmpty("parameter_name", parameter.name)
          .YesNo("is_result", false)
          .YesNo("as_locator", false);
      rows.Str("parameter_mode", !parameter.is_input()   ? "OUT"
                                 : parameter.is_output() ? "INOUT"
                                                         : "IN");
      SetStandardType(rows, "udt", parameter.type);
      if (rows.lookup() == nullptr || !rows.ActsAs(routine->owner)) continue;
      const auto value =
          rows.lookup()->Definition(sql::DefinitionKind::kFunctionDefault, oid, position, false);
      if (value.ok()) rows.Text("parameter_default", *value);
    }
  }
}

void StandardTriggers(RowMaker& rows) {
  constexpr std::pair<uint32_t, const char*> kEvents[] = {
      {kTriggerOnInsert, "INSERT"}, {kTriggerOnDelete, "DELETE"}, {kTriggerOnUpdate, "UPDATE"}};
  for (const auto& [id, table] : rows.catalog().tables()) {
    if (table->triggers.empty() || !MaySee(rows, *table, "awdDxt")) continue;
    std::map<uint32_t, int64_t> order;  // by event, timing and level
    for (const TriggerDescriptor& trigger : table->triggers) {
      const std::string text = rows.Definition(sql::DefinitionKind::kTrigger, trigger.oid)
                                   .value_or(" EXECUTE FUNCTION ");
      const size_t action = text.rfind(" EXECUTE FUNCTION "), when = text.find(" WHEN (");
      for (const auto& [bit, word] : kEvents) {
        if ((trigger.type & bit) == 0) continue;
        rows.Add()
            .Named("trigger", table->schema, trigger.name)
            .Str("event_manipulation", word)
            .Str("action_statement", text.substr(action + 1));
        rows.Str("event_object_catalog", rows.catalog().database().name)
            .Str("event_object_schema", table->schema)
            .Str("event_object_table", table->name);
        rows.Int(
            "action_order",
            ++order[trigger.type & (bit | kTriggerForEachRow | kTriggerBefore | kTriggerInstead)]);
        if (when < action && rows.ActsAs(table->owner))
          rows.Str("action_condition", text.substr(when + 7, action - when - 8));
        rows.Str("action_orientation",
                 (trigger.type & kTriggerForEachRow) != 0 ? "ROW" : "STATEMENT");
        rows.Str("action_timing", (trigger.type & kTriggerBefore) != 0    ? "BEFORE"
                                  : (trigger.type & kTriggerInstead) != 0 ? "INSTEAD OF"
                                                                          : "AFTER");
        rows.NonEmpty("action_reference_old_table", trigger.old_table)
            .NonEmpty("action_reference_new_table", trigger.new_table);
      }
    }
  }
}

void ListExtensionDependencies(const CatalogSnapshot& catalog, const ExtensionDescriptor& extension,
                               const DependencySink& depend) {
  const sql::ObjectAddress self{sql::ObjectClass::kExtension, extension.oid};
  depend(self, {sql::ObjectClass::kSchema, extension.schema_oid}, 'n');
  for (const Oid other : extension.required)
    depend(self, {sql::ObjectClass::kExtension, other}, 'n');
  // Its type and operator classes are built in. Without these rows, pg_dump would take them for the
  // user's and try to dump them.
  for (const sql::TypeInfo& type : sql::AllTypes()) {
    if (type.element == 0 && sql::ExtensionOfType(type.oid) == extension.name)
      depend({sql::ObjectClass::kType, type.oid}, self, 'e');
  }
  for (const OperatorClassEntry& entry : OperatorClassEntries()) {
    if (entry.extension == extension.name)
      depend({sql::ObjectClass::kOperatorClass, entry.oid}, self, 'e');
  }
  for (const Oid member : extension.members) {
    const TablePtr table = catalog.FindTableByOid(member);
    depend(AddressOf(catalog, table != nullptr && table->kind == RelationKind::kComposite
                                  ? table->RowTypeOid()
                                  : member),
           self, 'e');
    for (const SequencePtr& owned :
         table != nullptr ? catalog.SequencesOwnedBy(table->id) : std::vector<SequencePtr>()) {
      depend(AddressOf(catalog, owned->oid), self, 'e');
    }
  }
  // A dump has to restore the scripts of a Trusted Language Extension before it creates that.
  for (const auto& [oid, routine] : catalog.routines()) {
    const bool is_file = routine->name == extension.name + ".control" ||
                         routine->name.starts_with(extension.name + "--");
    if (is_file && routine->schema == kTleSchema)
      depend(self, {sql::ObjectClass::kFunction, oid}, 'n');
  }
}

}  // namespace

sql::ObjectAddress AddressOf(const CatalogSnapshot& catalog, Oid oid) {
  using enum sql::ObjectClass;
  if (catalog.FindRoutineByOid(oid) != nullptr) return {kFunction, oid};
  if (catalog.FindSchemaByOid(oid) != nullptr) return {kSchema, oid};
  if (catalog.FindCollationByOid(oid) != nullptr) return {kCollation, oid};
  return {FindTypeEntry(catalog, oid) ? kType : kRelation, oid};
}

void AddUserProcedures(RowMaker& rows) {
  const auto add = [&rows](const RoutineDescriptor& routine) {
    if (rows.Skips("proname", routine.name)) return;
    rows.Add()
        .Int("oid", routine.oid)
        .Str("proname", routine.name)
        .Int("pronamespace", routine.schema_oid)
        .Int("proowner", routine.owner);
    rows.Int("prolang", routine.language)
        .Set("procost", sql::Datum::Double(routine.cost))
        .Set("prorows", sql::Datum::Double(routine.rows));
    rows.Char("prokind", static_cast<char>(routine.kind))
        .Bool("prosecdef", routine.security_definer)
        .Bool("proleakproof", routine.leakproof);
    rows.Bool("proisstrict", routine.strict)
        .Bool("proretset", routine.returns_set)
        .Char("provolatile", routine.volatility)
        .Char("proparallel", routine.parallel);
    rows.Int("prorettype", routine.result)
        .Str(routine.standard_body ? "prosqlbody" : "prosrc", routine.source);
    rows.Options("proconfig", routine.settings).Privileges("proacl", routine.acl);
    AddParameterColumns(rows, routine);
  };
  if (const std::optional<Oid> key = rows.OidKey("oid")) {
    if (const RoutinePtr routine = rows.catalog().FindRoutineByOid(*key)) add(*routine);
    return;
  }
  for (const auto& [oid, routine] : rows.catalog().routines()) add(*routine);
}

void AddUserAggregates(RowMaker& rows) {
  for (const auto& [oid, routine] : rows.catalog().routines()) {
    if (routine->kind != RoutineKind::kAggregate) continue;
    const AggregateDefinition& aggregate = routine->aggregate;
    rows.Add()
        .Int("aggfnoid", oid)
        .Char("aggkind", 'n')
        .Int("aggtransfn", aggregate.transition)
        .Int("aggfinalfn", aggregate.final);
    rows.Int("aggcombinefn", aggregate.combine)
        .Bool("aggfinalextra", aggregate.final_extra)
        .Int("aggtranstype", aggregate.state_type);
    rows.Char("aggfinalmodify", 'r')
        .Char("aggmfinalmodify", 'r')
        .Text("agginitval", aggregate.initial);
  }
}

void ListCodeDependencies(RowMaker& rows, const DependencySink& depend) {
  using enum sql::ObjectClass;
  const CatalogSnapshot& catalog = rows.catalog();
  for (const auto& [oid, routine] : catalog.routines()) {
    depend({kFunction, oid}, {kSchema, routine->schema_oid}, 'n');
    if (routine->is_range_constructor()) depend({kFunction, oid}, {kType, routine->result}, 'i');
    for (const Oid used : ObjectsUsedBy(*routine)) {
      if (sql::FindFunction(used) == nullptr)
        depend({kFunction, oid}, AddressOf(catalog, used), 'n');
    }
  }
  for (const auto& [id, table] : catalog.tables()) {
    for (const TriggerDescriptor& trigger : table->triggers) {
      depend({kTrigger, trigger.oid}, {kRelation, table->oid}, 'a');
      depend({kTrigger, trigger.oid}, {kFunction, trigger.function}, 'n');
      if (trigger.constraint != 0)
        depend({kConstraint, trigger.constraint}, {kTrigger, trigger.oid}, 'i');
    }
    for (const PolicyDescriptor& policy : table->policies) {
      depend({kPolicy, policy.oid}, {kRelation, table->oid}, 'a');
      for (const Oid used : ObjectsUsedBy(policy))
        depend({kPolicy, policy.oid}, AddressOf(catalog, used), 'n');
    }
  }
  for (const auto& [oid, extension] : catalog.extensions())
    ListExtensionDependencies(catalog, *extension, depend);
}

void ListCodeComments(
    const CatalogSnapshot& catalog,
    const std::function<void(const sql::ObjectAddress&, const std::string&)>& comment) {
  using enum sql::ObjectClass;
  comment({kExtension, kPlpgsqlExtensionOid},
          std::string(FindBuiltinExtension("plpgsql")->comment));
  for (const auto& [oid, extension] : catalog.extensions())
    comment({kExtension, oid}, extension->comment);
  for (const auto& [oid, routine] : catalog.routines()) comment({kFunction, oid}, routine->comment);
  for (const auto& [id, table] : catalog.tables()) {
    for (const TriggerDescriptor& trigger : table->triggers)
      comment({kTrigger, trigger.oid}, trigger.comment);
    for (const PolicyDescriptor& policy : table->policies)
      comment({kPolicy, policy.oid}, policy.comment);
  }
}

std::vector<VirtualSource> CodeSources() {
  return {
      {"pg_trigger", PgTrigger, {"tgrelid"}},
      {"pg_policy", PgPolicy, {"polrelid"}},
      {"pg_policies", PgPolicies},
      {"pg_extension", PgExtension},
      {"pg_available_extensions", PgAvailableExtensions},
      {"pg_available_extension_versions", PgAvailableExtensions},
      {"routines", StandardRoutines},
      {"parameters", StandardParameters},
      {"triggers", StandardTriggers},
  };
}

}  // namespace borealis::catalog
