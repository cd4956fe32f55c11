// The has_*_privilege functions, pg_has_role, and the functions on aclitem.
#include <algorithm>

#include "common/sql/system/acl_text.h"
#include "common/sql/system/display_names.h"
#include "common/sql/system/function_support.h"

namespace borealis::sql::sysinfo {
namespace {

enum class ColumnArgument : uint8_t { kNone, kNamed, kAny };

struct Inquiry {
  std::string_view function;
  ObjectClass kind;
  std::string_view noun;
  std::string_view missing;  // the SQLSTATE for a name that is not found
  std::string_view letters;  // the privileges that may be asked for
  ColumnArgument column = ColumnArgument::kNone;
};

constexpr Inquiry kInquiries[] = {
    {"has_table_privilege", ObjectClass::kRelation, "relation", "42P01", "arwdDxt"},
    {"has_sequence_privilege", ObjectClass::kRelation, "relation", "42P01", "rwU"},
    {"has_column_privilege", ObjectClass::kRelation, "relation", "42P01", "arwx",
     ColumnArgument::kNamed},
    {"has_any_column_privilege", ObjectClass::kRelation, "relation", "42P01", "arwx",
     ColumnArgument::kAny},
    {"has_schema_privilege", ObjectClass::kSchema, "schema", "3F000", "UC"},
    {"has_database_privilege", ObjectClass::kDatabase, "database", "3D000", "CTc"},
    {"has_type_privilege", ObjectClass::kType, "type", "42704", "U"},
    {"has_function_privilege", ObjectClass::kFunction, "function", "42883", "X"},
    {"has_language_privilege", ObjectClass::kLanguage, "language", "42704", "U"},
    {"has_tablespace_privilege", ObjectClass::kTablespace, "tablespace", "42704", "C"},
    {"pg_has_role", ObjectClass::kRole, "role", "42704", "Um"},
};

struct Wanted {
  char letter = 0;
  bool grant_option = false;
};

SqlResult<Wanted> ParsePrivilege(std::string_view text, std::string_view letters) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\n\r"), text.size()));
  text = text.substr(0, text.find_last_not_of(" \t\n\r") + 1);
  std::string name(text);
  for (char& c : name) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  const bool of_role = letters.ends_with('m');
  Wanted wanted;
  if (name.ends_with(" WITH GRANT OPTION") || (of_role && name.ends_with(" WITH ADMIN OPTION"))) {
    wanted.grant_option = true;
    name.resize(name.find(" WITH "));
  }
  if (name == "TEMP") wanted.letter = 'T';
  if (name == "MEMBER") wanted.letter = 'm';
  for (const PrivilegeName& known : PrivilegeNames()) {
    if (known.name == name) wanted.letter = known.letter;
  }
  if (wanted.letter != 0 && letters.find(wanted.letter) != std::string_view::npos) return wanted;
  return SqlStatus("22023", "unrecognized privilege type: \"" + std::string(text) + "\"");
}

SqlResult<std::vector<Wanted>> ParsePrivileges(std::string_view text, std::string_view letters) {
  std::vector<Wanted> all;
  while (true) {
    const size_t comma = text.find(',');
    SQL_ASSIGN_OR_RETURN(const Wanted wanted, ParsePrivilege(text.substr(0, comma), letters));
    all.push_back(wanted);
    if (comma == std::string_view::npos) return all;
    text.remove_prefix(comma + 1);
  }
}

SqlResult<uint32_t> RequireRole(CatalogLookup& catalog, const std::string& name) {
  if (const auto role = catalog.Find(ObjectClass::kRole, {name})) return *role;
  return SqlStatus("42704", "role \"" + name + "\" does not exist");
}

SqlResult<uint32_t> InquiredRole(CatalogLookup& catalog, const Datum& role) {
  if (role.kind() == DatumKind::kInt) return OidOf(role);
  if (role.string_value() == "public") return uint32_t{0};
  return RequireRole(catalog, std::string(role.string_value()));
}

SqlResult<uint32_t> InquiredObject(CallInfo& call, CatalogLookup& catalog, const Inquiry& inquiry,
                                   const Datum& object) {
  if (object.kind() == DatumKind::kInt) return OidOf(object);
  const std::string name(object.string_value());
  if (inquiry.kind == ObjectClass::kRelation)
    return RequireRelation(catalog, call.context.session->CurrentRoleOid(), name);
  if (inquiry.kind == ObjectClass::kType || inquiry.kind == ObjectClass::kFunction) {
    const TypeOid type = inquiry.kind == ObjectClass::kType ? oid::kRegtype : oid::kRegprocedure;
    SQL_ASSIGN_OR_RETURN(const Datum found, TextInput(Type{type}, name, IoOf(call.context)));
    return OidOf(found);
  }
  if (const auto found = catalog.Find(inquiry.kind, {name})) return *found;
  return SqlStatus(inquiry.missing, std::string(inquiry.noun) + " \"" + name + "\" does not exist");
}

SqlStatus CheckSequence(CatalogLookup& catalog, uint32_t relation) {
  SQL_ASSIGN_OR_RETURN(auto rows,
                       catalog.Select("pg_class", "oid", relation, {"relkind", "relname"}));
  if (rows.empty() || rows[0][0] == "S") return {};
  return {"42809", "\"" + rows[0][1].value_or("") + "\" is not a sequence"};
}

// The arguments are: [role,] object, [column,] privileges.
SqlStatus Inquire(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  const Inquiry& inquiry =
      *std::find_if(std::begin(kInquiries), std::end(kInquiries),
                    [&](const Inquiry& known) { return known.function == call.function.name; });
  const bool with_column = inquiry.column == ColumnArgument::kNamed;
  const size_t at = n - (with_column ? 3 : 2);
  uint32_t role = call.context.session->CurrentRoleOid();
  if (at > 0) {
    SQL_ASSIGN_OR_RETURN(role, InquiredRole(*catalog, a[0]));
  }
  SQL_ASSIGN_OR_RETURN(const uint32_t object, InquiredObject(call, *catalog, inquiry, a[at]));
  if (inquiry.function == "has_sequence_privilege") {
    SQL_RETURN_IF_ERROR(CheckSequence(*catalog, object));
  }
  int column = inquiry.column == ColumnArgument::kAny ? -1 : 0;
  if (with_column && a[at + 1].kind() == DatumKind::kInt) {
    column = static_cast<int>(a[at + 1].int_value());
    if (column <= 0) return {};
  } else if (with_column) {
    if (!catalog->NameOf(ObjectClass::kRelation, object)) return {};
    SQL_ASSIGN_OR_RETURN(column, RequireColumn(*catalog, object, a[at + 1].string_value()));
  }
  SQL_ASSIGN_OR_RETURN(const auto all, ParsePrivileges(a[n - 1].string_value(), inquiry.letters));
  for (const Wanted& wanted : all) {
    const std::optional<bool> held = catalog->HasPrivilege(role, inquiry.kind, object, column,
                                                           wanted.letter, wanted.grant_option);
    if (!held || *held) return ReturnBool(held, out);
  }
  return ReturnBool(false, out);
}

void AddInquiry(RegistryBuilder* b, const Inquiry& inquiry) {
  const TypeOid by_name = inquiry.kind == ObjectClass::kRole ? oid::kName : oid::kText;
  std::vector<TypeOid> columns = {0};
  if (inquiry.column == ColumnArgument::kNamed) columns = {oid::kText, oid::kInt2};
  for (const TypeOid role : {TypeOid{0}, oid::kName, oid::kOid}) {
    for (const TypeOid object : {by_name, oid::kOid}) {
      for (const TypeOid column : columns) {
        std::vector<TypeOid> args = {role, object, column, oid::kText};
        std::erase(args, TypeOid{0});
        b->Stable(inquiry.function, std::move(args), oid::kBool, Inquire);
      }
    }
  }
}

std::string AclRoleName(CatalogLookup& catalog, uint32_t role) {
  if (role == 0) return "";
  const auto name = catalog.NameOf(ObjectClass::kRole, role);
  return name ? name->name : std::to_string(role);
}

SqlStatus AclDefault(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  struct Defaults {
    std::string_view kind, owner, everyone;
  };
  static constexpr Defaults kDefaults[] = {
      {"c", "", ""},   {"r", "arwdDxt", ""}, {"s", "rwU", ""}, {"d", "CTc", "Tc"}, {"f", "X", "X"},
      {"l", "U", "U"}, {"L", "rw", ""},      {"n", "UC", ""},  {"t", "C", ""},     {"F", "U", ""},
      {"S", "U", ""},  {"T", "U", "U"},      {"p", "sA", ""},
  };
  SQL_CATALOG_OR_RETURN(catalog);
  const std::string owner = AclRoleName(*catalog, OidOf(a[1]));
  for (const Defaults& defaults : kDefaults) {
    if (defaults.kind != a[0].string_value()) continue;
    std::vector<Datum> items;
    if (!defaults.everyone.empty()) {
      items.push_back(Datum::String(FormatAclText({"", owner, PrivilegeMask(defaults.everyone)})));
    }
    if (!defaults.owner.empty()) {
      items.push_back(Datum::String(FormatAclText({owner, owner, PrivilegeMask(defaults.owner)})));
    }
    *out = Datum::Array(oid::kAclItem, std::move(items));
    return {};
  }
  return {"XX000", "unrecognized objtype abbreviation: " + std::string(a[0].string_value())};
}

SqlResult<std::vector<AclText>> ParseAcl(const Datum& acl) {
  std::vector<AclText> items;
  for (const Datum& element : acl.array_value().elements) {
    if (element.is_null()) return SqlStatus("22004", "ACL arrays must not contain null values");
    SQL_ASSIGN_OR_RETURN(AclText item, ParseAclText(element.string_value()));
    items.push_back(std::move(item));
  }
  return items;
}

SqlResult<TableFunctionRowsPtr> AclExplode(TableCall& call) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const std::vector<AclText> items, ParseAcl(call.args[0]));
  std::vector<Row> rows;
  for (const AclText& item : items) {
    SQL_ASSIGN_OR_RETURN(const uint32_t grantor, RequireRole(*catalog, item.grantor));
    uint32_t grantee = 0;
    if (!item.grantee.empty()) {
      SQL_ASSIGN_OR_RETURN(grantee, RequireRole(*catalog, item.grantee));
    }
    for (size_t bit = 0; bit < PrivilegeNames().size(); ++bit) {
      if ((item.privileges >> bit & 1) == 0) continue;
      rows.push_back({Datum::Int(grantor), Datum::Int(grantee),
                      Datum::String(PrivilegeNames()[bit].name),
                      Datum::Bool((item.grantable >> bit & 1) != 0)});
    }
  }
  return MakeFixedRows(std::move(rows));
}

SqlStatus AclContains(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const std::vector<AclText> items, ParseAcl(a[0]));
  SQL_ASSIGN_OR_RETURN(const AclText wanted, ParseAclText(a[1].string_value()));
  const auto covers = [&wanted](const AclText& item) {
    return item.grantee == wanted.grantee && item.grantor == wanted.grantor &&
           (wanted.privileges & ~item.privileges) == 0 && (wanted.grantable & ~item.grantable) == 0;
  };
  return ReturnBool(std::any_of(items.begin(), items.end(), covers), out);
}

SqlStatus MakeAclItem(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const Wanted wanted, ParsePrivilege(a[2].string_value(), "arwdDxtXUCTcsA"));
  const uint32_t mask = PrivilegeMask({&wanted.letter, 1});
  return ReturnText(
      FormatAclText({AclRoleName(*catalog, OidOf(a[0])), AclRoleName(*catalog, OidOf(a[1])), mask,
                     a[3].bool_value() ? mask : 0}),
      out);
}

}  // namespace
}  // namespace borealis::sql::sysinfo

namespace borealis::sql {

void RegisterPrivilegeFunctions(RegistryBuilder* b) {
  for (const sysinfo::Inquiry& inquiry : sysinfo::kInquiries) sysinfo::AddInquiry(b, inquiry);
  // An aclitem holds the names of its roles, so making one reads the catalog.
  b->Stable("acldefault", {oid::kChar, oid::kOid}, oid::kAclItemArray, sysinfo::AclDefault);
  b->Stable("makeaclitem", {oid::kOid, oid::kOid, oid::kText, oid::kBool}, oid::kAclItem,
            sysinfo::MakeAclItem);
  b->Op("@>", "aclcontains", {oid::kAclItemArray, oid::kAclItem}, oid::kBool, sysinfo::AclContains);
  b->Table("aclexplode", {oid::kAclItemArray},
           {{"grantor", oid::kOid},
            {"grantee", oid::kOid},
            {"privilege_type", oid::kText},
            {"is_grantable", oid::kBool}},
           sysinfo::AclExplode);
}

}  // namespace borealis::sql
