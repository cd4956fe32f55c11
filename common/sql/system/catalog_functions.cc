// The functions that describe catalog objects: names, definitions and comments.
#include <sstream>

#include "common/sql/routine_runner.h"
#include "common/sql/system/display_names.h"
#include "common/sql/system/function_support.h"

namespace borealis::sql::sysinfo {
namespace {

template <DefinitionKind kKind>
SqlStatus GetDefinition(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  uint32_t object = 0;
  if (a[0].kind() == DatumKind::kInt) {
    object = OidOf(a[0]);
  } else {
    SQL_ASSIGN_OR_RETURN(object, RequireRelation(*catalog, call.context.session->CurrentRoleOid(),
                                                 a[0].string_value()));
  }
  // The last argument is `pretty`, or a view's wrap column, which implies it.
  const bool pretty = n > 1 && (a[n - 1].kind() == DatumKind::kInt || a[n - 1].bool_value());
  const int column = n == 3 ? static_cast<int>(a[1].int_value()) : 0;
  SQL_ASSIGN_OR_RETURN(const auto text, catalog->Definition(kKind, object, column, pretty));
  return ReturnOptional(text, out);
}

SqlStatus GetExpression(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto text, catalog->Expression(a[0].string_value(), OidOf(a[1]),
                                                            n > 2 && a[2].bool_value()));
  return ReturnOptional(text, out);
}

// Serves the functions that describe a kind of object of which there are none.
SqlStatus NoSuchObject(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return {};
}

template <ObjectClass kKind>
SqlStatus IsVisible(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  const auto name = catalog->NameOf(kKind, OidOf(a[0]));
  return name ? ReturnBool(name->visible, out) : SqlStatus();
}

SqlStatus FormatTypeBody(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null()) return {};
  const TypeOid type = OidOf(a[0]);
  if (type == 0) return ReturnText("-", out);
  const auto typmod = a[1].is_null() ? -1 : static_cast<int32_t>(a[1].int_value());
  if (typmod < 0 && (type == oid::kBpchar || type == oid::kBpcharArray)) {
    const std::string name = a[1].is_null() ? "character" : "bpchar";
    return ReturnText(type == oid::kBpchar ? name : name + "[]", out);
  }
  if (typmod < 0 && type == oid::kBit) return ReturnText(a[1].is_null() ? "bit" : "\"bit\"", out);
  SessionContext* session = call.context.session;
  return ReturnText(DisplayType(session != nullptr ? session->Catalog() : nullptr, type, typmod),
                    out);
}

SqlStatus SerialSequence(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(
      const uint32_t table,
      RequireRelation(*catalog, call.context.session->CurrentRoleOid(), a[0].string_value()));
  SQL_ASSIGN_OR_RETURN(const int column, RequireColumn(*catalog, table, a[1].string_value()));
  SQL_ASSIGN_OR_RETURN(const auto name,
                       catalog->Definition(DefinitionKind::kOwnedSequence, table, column, false));
  return ReturnOptional(name, out);
}

// `class_table` names the catalog that lists the object; empty means any.
SqlStatus Describe(CallInfo& call, std::string_view table, uint32_t object,
                   const std::string& class_table, int64_t column, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  const auto kind = catalog->Find(ObjectClass::kRelation, {"pg_catalog", class_table});
  std::vector<std::string_view> columns = {"description", "classoid"};
  if (table == "pg_description") columns.emplace_back("objsubid");
  SQL_ASSIGN_OR_RETURN(const auto rows, catalog->Select(table, "objoid", object, columns));
  for (const CatalogLookup::TextRow& row : rows) {
    if (!class_table.empty() && row[1] != std::to_string(kind.value_or(0))) continue;
    if (row.size() < 3 || row[2] == std::to_string(column)) return ReturnOptional(row[0], out);
  }
  return {};
}

SqlStatus ObjectDescription(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string class_table(n > 1 ? a[1].string_value() : "");
  return Describe(call, "pg_description", OidOf(a[0]), class_table, 0, out);
}

SqlStatus ColumnDescription(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return Describe(call, "pg_description", OidOf(a[0]), "pg_class", a[1].int_value(), out);
}

SqlStatus SharedDescription(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return Describe(call, "pg_shdescription", OidOf(a[0]), std::string(a[1].string_value()), 0, out);
}

SqlStatus ToReg(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string_view text = a[0].string_value();
  // Unlike the input functions, these do not read a number as an OID.
  if (!text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos) return {};
  auto found = TextInput(Type{call.function.result}, text, IoOf(call.context));
  if (found.ok()) {
    *out = *found;
    return {};
  }
  for (const std::string_view missing : {"42P01", "42704", "3F000", "42883", "42725"}) {
    if (found.sqlstate() == missing) return {};
  }
  return found.status();
}

SqlStatus UserById(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  const auto role = catalog->NameOf(ObjectClass::kRole, OidOf(a[0]));
  return ReturnText(role ? role->name : "unknown (OID=" + std::to_string(OidOf(a[0])) + ")", out);
}

SqlStatus MyTemporarySchema(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  return ReturnInt(catalog->Find(ObjectClass::kSchema, {"pg_temp"}).value_or(0), out);
}

SqlStatus IsOtherTemporarySchema(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  const auto schema = catalog->NameOf(ObjectClass::kSchema, OidOf(a[0]));
  return ReturnBool(schema && schema->name.starts_with("pg_temp_") &&
                        catalog->Find(ObjectClass::kSchema, {"pg_temp"}) != OidOf(a[0]),
                    out);
}

SqlStatus TablespaceLocation(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return ReturnText("", out);  // as for PostgreSQL's two built-in tablespaces, the only ones here
}

SqlStatus FunctionResult(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog->Select("pg_proc", "oid", OidOf(a[0]), {"prorettype", "proretset"}));
  if (rows.empty()) return {};
  const auto type = static_cast<TypeOid>(std::stoul(rows[0][0].value_or("0")));
  return ReturnText((rows[0][1] == "t" ? "SETOF " : "") + FormatType(type), out);
}

SqlStatus FunctionArguments(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog->Select("pg_proc", "oid", OidOf(a[0]), {"proargtypes"}));
  if (rows.empty()) return {};
  const Function* function = FindFunction(OidOf(a[0]));
  std::istringstream types(rows[0][0].value_or(""));
  std::string text;
  size_t at = 0;
  for (TypeOid type = 0; types >> type; ++at) {
    if (at > 0) text += ", ";
    if (function != nullptr && function->variadic && at + 1 == function->args.size()) {
      text += "VARIADIC ";
    }
    if (function != nullptr && at < function->arg_names.size()) {
      text += QuoteIdentifier(function->arg_names[at]) + " ";
    }
    text += type == oid::kBpchar ? "character" : FormatType(type);
  }
  return ReturnText(text, out);
}

// Describes a user-defined routine, or else lets `kBuiltin` describe a built-in one.
template <DefinitionKind kKind, auto kBuiltin>
SqlStatus DescribeRoutine(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  if (!catalog->RoutineText(OidOf(a[0]), false)) return kBuiltin(call, a, n, out);
  const int parameter = n > 1 ? static_cast<int>(a[1].int_value()) : 0;
  SQL_ASSIGN_OR_RETURN(const auto text, catalog->Definition(kKind, OidOf(a[0]), parameter, false));
  return ReturnOptional(text, out);
}

SqlStatus TriggerDepth(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const RoutineRunner* routines =
      call.context.session != nullptr ? call.context.session->Routines() : nullptr;
  return ReturnInt(routines != nullptr ? routines->TriggerDepth() : 0, out);
}

SqlStatus DumpExtensionTable(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (call.context.session == nullptr) return FeatureNotSupported("an extension here");
  SQL_RETURN_IF_ERROR(call.context.session->DumpExtensionTable(OidOf(a[0]), a[1].string_value()));
  return ReturnText("", out);
}

// Serves the built-in trigger functions, which the code that fires triggers knows by name.
SqlStatus OnlyAsTrigger(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return {"39P01", std::string(call.function.name) + ": must be called as trigger"};
}

SqlStatus RowSecurityActive(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  return ReturnBool(
      catalog->IsSubjectToPolicies(call.context.session->CurrentRoleOid(), OidOf(a[0])), out);
}

void AddCodeFunctions(RegistryBuilder* b) {
  using namespace oid;
  using enum DefinitionKind;
  b->Stable("pg_get_function_result", {kOid}, kText,
            DescribeRoutine<kFunctionResult, FunctionResult>);
  b->Stable("pg_get_function_arguments", {kOid}, kText,
            DescribeRoutine<kFunctionArguments, FunctionArguments>);
  b->Stable("pg_get_function_identity_arguments", {kOid}, kText,
            DescribeRoutine<kFunctionIdentity, FunctionArguments>);
  b->Stable("pg_get_functiondef", {kOid}, kText, DescribeRoutine<kFunction, NoSuchObject>);
  b->Stable("pg_get_function_sqlbody", {kOid}, kText, DescribeRoutine<kFunctionBody, NoSuchObject>);
  b->Stable("pg_get_function_arg_default", {kOid, kInt4}, kText,
            DescribeRoutine<kFunctionDefault, NoSuchObject>);
  b->Stable("pg_get_triggerdef", {kOid, kBool}, kText, GetDefinition<DefinitionKind::kTrigger>)
      .defaults = 1;
  b->Volatile("suppress_redundant_updates_trigger", {}, oid::kTrigger, OnlyAsTrigger);
  b->Volatile("tsvector_update_trigger", {}, oid::kTrigger, OnlyAsTrigger);
  b->Volatile("tsvector_update_trigger_column", {}, oid::kTrigger, OnlyAsTrigger);
  b->Stable("pg_trigger_depth", {}, kInt4, TriggerDepth);
  b->Stable("row_security_active", {kRegclass}, kBool, RowSecurityActive);
  b->Volatile("pg_extension_config_dump", {kRegclass, kText}, kVoid, DumpExtensionTable);
}

void AddDefinitionFunctions(RegistryBuilder* b) {
  using namespace oid;
  AddCodeFunctions(b);
  b->Stable("format_type", {kOid, kInt4}, kText, FormatTypeBody).strict = false;
  b->Stable("pg_get_userbyid", {kOid}, kName, UserById);
  b->Stable("pg_get_serial_sequence", {kText, kText}, kText, SerialSequence);
  b->Stable("pg_get_expr", {kPgNodeTree, kOid, kBool}, kText, GetExpression).defaults = 1;
  b->Stable("pg_get_indexdef", {kOid}, kText, GetDefinition<DefinitionKind::kIndex>);
  b->Stable("pg_get_indexdef", {kOid, kInt4, kBool}, kText, GetDefinition<DefinitionKind::kIndex>);
  b->Stable("pg_get_constraintdef", {kOid, kBool}, kText,
            GetDefinition<DefinitionKind::kConstraint>)
      .defaults = 1;
  b->Stable("pg_get_ruledef", {kOid, kBool}, kText, GetDefinition<DefinitionKind::kRule>).defaults =
      1;
  for (const TypeOid view : {kOid, kText}) {
    b->Stable("pg_get_viewdef", {view, kBool}, kText, GetDefinition<DefinitionKind::kView>)
        .defaults = 1;
  }
  b->Stable("pg_get_viewdef", {kOid, kInt4}, kText, GetDefinition<DefinitionKind::kView>);
  b->Stable("pg_get_partkeydef", {kOid}, kText, GetDefinition<DefinitionKind::kPartitionKey>);
  b->Stable("pg_get_partition_constraintdef", {kOid}, kText,
            GetDefinition<DefinitionKind::kPartitionConstraint>);
  for (const char* name : {"pg_get_statisticsobjdef", "pg_get_statisticsobjdef_columns"}) {
    b->Stable(name, {kOid}, kText, NoSuchObject);
  }
  b->Stable("pg_tablespace_location", {kOid}, kText, TablespaceLocation);
  b->Stable("obj_description", {kOid, kName}, kText, ObjectDescription).defaults = 1;
  b->Stable("col_description", {kOid, kInt4}, kText, ColumnDescription);
  b->Stable("shobj_description", {kOid, kName}, kText, SharedDescription);
}

void AddNameFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Stable("pg_table_is_visible", {kOid}, kBool, IsVisible<ObjectClass::kRelation>);
  b->Stable("pg_type_is_visible", {kOid}, kBool, IsVisible<ObjectClass::kType>);
  b->Stable("pg_function_is_visible", {kOid}, kBool, IsVisible<ObjectClass::kFunction>);
  b->Stable("pg_operator_is_visible", {kOid}, kBool, IsVisible<ObjectClass::kOperator>);
  b->Stable("pg_collation_is_visible", {kOid}, kBool, IsVisible<ObjectClass::kCollation>);
  b->Stable("pg_opclass_is_visible", {kOid}, kBool, IsVisible<ObjectClass::kOperatorClass>);
  for (const char* name :
       {"pg_opfamily_is_visible", "pg_statistics_obj_is_visible", "pg_conversion_is_visible",
        "pg_ts_config_is_visible", "pg_ts_dict_is_visible", "pg_ts_parser_is_visible",
        "pg_ts_template_is_visible"}) {
    b->Stable(name, {kOid}, kBool, NoSuchObject);
  }
  b->Stable("to_regclass", {kText}, kRegclass, ToReg);
  b->Stable("to_regtype", {kText}, kRegtype, ToReg);
  b->Stable("to_regrole", {kText}, kRegrole, ToReg);
  b->Stable("to_regnamespace", {kText}, kRegnamespace, ToReg);
  b->Stable("to_regproc", {kText}, kRegproc, ToReg);
  b->Stable("to_regprocedure", {kText}, kRegprocedure, ToReg);
  b->Stable("to_regcollation", {kText}, kRegcollation, ToReg);
  b->Stable("pg_my_temp_schema", {}, kOid, MyTemporarySchema);
  b->Stable("pg_is_other_temp_schema", {kOid}, kBool, IsOtherTemporarySchema);
}

}  // namespace

SqlResult<int> RequireColumn(CatalogLookup& catalog, uint32_t relation, std::string_view column) {
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog.Select("pg_attribute", "attrelid", relation, {"attname", "attnum"}));
  for (const CatalogLookup::TextRow& row : rows) {
    if (row[0] == column) return std::stoi(row[1].value_or("0"));
  }
  const auto name = catalog.NameOf(ObjectClass::kRelation, relation);
  return SqlStatus("42703", "column \"" + std::string(column) + "\" of relation \"" +
                                (name ? name->name : "") + "\" does not exist");
}

}  // namespace borealis::sql::sysinfo

namespace borealis::sql {

void RegisterCatalogFunctions(RegistryBuilder* b) {
  sysinfo::AddDefinitionFunctions(b);
  sysinfo::AddNameFunctions(b);
}

}  // namespace borealis::sql
