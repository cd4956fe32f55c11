// The reg* types: OIDs that are read and written as the names of their objects.
#include "common/sql/types/object_names.h"

#include <algorithm>

#include "common/sql/catalog_lookup.h"
#include "common/sql/collation.h"
#include "common/sql/extensions/extension_types.h"
#include "common/sql/search/configuration.h"
#include "common/sql/session_context.h"
#include "common/sql/type_functions.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

using NameParts = std::vector<std::string>;

// A reg* type whose objects the catalog finds by name alone.
struct NamedKind {
  TypeOid type;
  ObjectClass kind;
  const char* noun;
  const char* sqlstate;
};
constexpr NamedKind kNamedKinds[] = {
    {oid::kRegclass, ObjectClass::kRelation, "relation", "42P01"},
    {oid::kRegrole, ObjectClass::kRole, "role", "42704"},
    {oid::kRegnamespace, ObjectClass::kSchema, "schema", "3F000"},
    {oid::kRegcollation, ObjectClass::kCollation, "collation", "42704"}};

CatalogLookup* LookupOf(const IoContext& io) {
  return io.session != nullptr ? io.session->Catalog() : nullptr;
}

bool IsOidText(std::string_view text) {
  return text == "-" ||
         (!text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos);
}

bool IsBuiltinName(const NameParts& name) {
  return name.size() == 1 || (name.size() == 2 && name[0] == "pg_catalog");
}

std::string JoinName(const NameParts& name) {
  std::string out;
  for (const std::string& part : name) out += (out.empty() ? "" : ".") + part;
  return out;
}

// Fails with 42501 if the name has a schema that the current role may not use.
SqlStatus CheckUsageOfSchema(CatalogLookup& catalog, const NameParts& name, const IoContext& io) {
  if (name.size() < 2) return {};
  const std::string& schema = name[name.size() - 2];
  const std::optional<uint32_t> id = catalog.Find(ObjectClass::kSchema, {schema});
  if (!id ||
      catalog.HasPrivilege(io.session->CurrentRoleOid(), ObjectClass::kSchema, *id, 0, 'U', false)
          .value_or(true)) {
    return {};
  }
  return {"42501", "permission denied for schema " + schema};
}

std::optional<std::string> QuotedNameOf(ObjectClass kind, uint32_t id, const IoContext& io) {
  CatalogLookup* catalog = LookupOf(io);
  const auto name = catalog != nullptr ? catalog->NameOf(kind, id) : std::nullopt;
  if (!name) return std::nullopt;
  const bool bare = name->visible || name->schema.empty();
  return (bare ? "" : QuoteIdentifier(name->schema) + ".") + QuoteIdentifier(name->name);
}

// Returns an OID column of a user-defined type's row in pg_type; 0 if there is none.
uint32_t TypeProperty(TypeOid type, std::string_view column, const IoContext& io) {
  CatalogLookup* catalog = LookupOf(io);
  if (catalog == nullptr) return 0;
  const auto rows = catalog->Select("pg_type", "oid", type, {column});
  if (!rows.ok() || rows->empty() || !(*rows)[0][0]) return 0;
  const SqlResult<Datum> value = ReadOid(*(*rows)[0][0]);
  return value.ok() ? static_cast<uint32_t>(value->int_value()) : 0;
}

// Returns the type that SQL's key words name, such as "double precision"; 0 if they name none.
TypeOid TypeOfKeywords(std::string_view text) {
  std::string words;
  for (char c : text) {
    if (IsInputSpace(c) && (words.empty() || words.back() == ' ')) continue;
    words += IsInputSpace(c) ? ' ' : static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
  }
  if (words == "char" || words == "nchar") return oid::kBpchar;
  if (words == "char varying") return oid::kVarchar;
  if (words == "dec") return oid::kNumeric;
  if (words.starts_with("interval ")) return oid::kInterval;
  for (const TypeInfo& type : AllTypes()) {
    if (type.sql_name == words) return type.oid;
  }
  return 0;
}

SqlResult<uint32_t> FindTypeByText(std::string_view text, const IoContext& io) {
  text = TrimInputSpace(text);
  bool array = false;
  while (text.ends_with(']') && text.rfind('[') != std::string_view::npos) {
    text = TrimInputSpace(text.substr(0, text.rfind('[')));
    array = true;
  }
  std::string bare(text);
  const size_t open = bare.find('(', bare.rfind('"') + 1), close = bare.rfind(')');
  if (open < close && close != std::string::npos) bare.replace(open, close - open + 1, " ");
  TypeOid type = TypeOfKeywords(TrimInputSpace(bare));
  if (type == 0) {
    const SqlResult<NameParts> name = SplitQualifiedName(bare);
    if (!name.ok()) return SqlStatus("42601", "invalid type name \"" + std::string(text) + "\"");
    const TypeInfo* info =
        IsBuiltinName(*name) ? FindType(std::string_view(name->back())) : nullptr;
    if (info != nullptr && ExtensionOfType(info->oid).empty()) {
      type = info->oid;
    } else if (CatalogLookup* catalog = LookupOf(io)) {
      SQL_RETURN_IF_ERROR(CheckUsageOfSchema(*catalog, *name, io));
      type = catalog->Find(ObjectClass::kType, *name).value_or(0);
    }
    if (type == 0) return SqlStatus("42704", "type \"" + JoinName(*name) + "\" does not exist");
  }
  if (!array) return type;
  const TypeInfo* info = FindType(type);
  type = info != nullptr ? info->array : TypeProperty(type, "typarray", io);
  if (type == 0) return SqlStatus("42704", "type \"" + bare + "[]\" does not exist");
  return type;
}

std::optional<std::string> TypeText(TypeOid type, const IoContext& io) {
  if (FindType(type) != nullptr && ExtensionOfType(type).empty()) return FormatType(type);
  const TypeOid element = TypeProperty(type, "typelem", io);
  auto name = QuotedNameOf(ObjectClass::kType, element != 0 ? element : type, io);
  if (name && element != 0) *name += "[]";
  return name;
}

// Reads the "a, b)" of "f(a, b)".
SqlResult<std::vector<TypeOid>> ReadArgumentTypes(std::string_view list, const IoContext& io) {
  if (!list.ends_with(')')) return SqlStatus("22P02", "expected a right parenthesis");
  std::vector<TypeOid> types;
  if (TrimInputSpace(list).size() == 1) return types;
  int depth = 0;
  for (size_t start = 0, i = 0; i < list.size(); ++i) {
    depth += (list[i] == '(') - (list[i] == ')');
    if (i + 1 < list.size() && (list[i] != ',' || depth != 0)) continue;
    const std::string_view item = TrimInputSpace(list.substr(start, i - start));
    start = i + 1;
    if (EqualsWord(item, "none")) continue;
    SQL_ASSIGN_OR_RETURN(types.emplace_back(), FindTypeByText(item, io));
  }
  return types;
}

// Reads a regproc, regprocedure, regoper or regoperator.
SqlResult<uint32_t> FindRoutine(TypeOid type, std::string_view text, const IoContext& io) {
  const bool is_operator = type == oid::kRegoper || type == oid::kRegoperator;
  const bool with_types = type == oid::kRegprocedure || type == oid::kRegoperator;
  const size_t open = with_types ? text.find('(') : text.size();
  if (open == std::string_view::npos) return SqlStatus("22P02", "expected a left parenthesis");
  SQL_ASSIGN_OR_RETURN(const NameParts name, SplitQualifiedName(text.substr(0, open)));
  std::vector<uint32_t> found;
  if (IsBuiltinName(name)) {
    std::string signature = name.back() + std::string(text.substr(open));
    std::erase(signature, ' ');
    if (const TypeFunction* f = FindTypeFunction(signature, with_types)) return f->oid;
    std::vector<TypeOid> args;
    if (with_types) {
      SQL_ASSIGN_OR_RETURN(args, ReadArgumentTypes(text.substr(open + 1), io));
    }
    for (const Function* f :
         is_operator ? OperatorsNamed(name.back()) : FunctionsNamed(name.back())) {
      if (!with_types || f->args == args) found.push_back(f->oid);
    }
    for (const Aggregate& f : AllAggregates()) {
      if (f.name == name.back() && (!with_types || f.args == args)) found.push_back(f.oid);
    }
  }
  if (CatalogLookup* catalog = is_operator ? nullptr : LookupOf(io);
      catalog != nullptr && found.empty()) {
    std::vector<TypeOid> args;
    if (with_types) {
      SQL_ASSIGN_OR_RETURN(args, ReadArgumentTypes(text.substr(open + 1), io));
    }
    found = catalog->FindRoutines(name, with_types ? &args : nullptr);
  }
  const std::string quoted = "\"" + std::string(text) + "\"";
  if (found.size() == 1) return found[0];
  if (found.size() > 1) {
    return SqlStatus("42725", is_operator ? "more than one operator named " + std::string(text)
                                          : "more than one function named " + quoted);
  }
  return SqlStatus("42883", is_operator ? "operator does not exist: " + std::string(text)
                                        : "function " + quoted + " does not exist");
}

std::optional<std::string> RoutineText(TypeOid type, uint32_t id) {
  const bool is_operator = type == oid::kRegoper || type == oid::kRegoperator;
  const bool with_types = type == oid::kRegprocedure || type == oid::kRegoperator;
  if (const TypeFunction* f = FindTypeFunction(id)) return with_types ? Signature(*f) : f->name;
  std::string name;
  std::span<const TypeOid> args;
  size_t overloads = 0;
  const auto aggregates = AllAggregates();
  if (const Function* f = FindFunction(id)) {
    name = is_operator ? f->op : f->name;
    args = f->args;
    overloads = (is_operator ? OperatorsNamed(name) : FunctionsNamed(name)).size();
  }
  for (const Aggregate& f : aggregates) {
    if (f.oid != id || is_operator) continue;
    name = f.name;
    args = f.args;
    overloads = static_cast<size_t>(
        std::count_if(aggregates.begin(), aggregates.end(),
                      [&](const Aggregate& other) { return other.name == name; }));
  }
  if (name.empty()) return std::nullopt;
  if (!is_operator) name = QuoteIdentifier(name);
  if (!with_types) return overloads > 1 ? "pg_catalog." + name : name;
  std::string list = is_operator && args.size() == 1 ? "NONE" : "";
  for (TypeOid arg : args) list += (list.empty() ? "" : ",") + FormatType(arg);
  return name + "(" + list + ")";
}

SqlResult<uint32_t> FindObject(TypeOid type, std::string_view text, const IoContext& io) {
  if (type == oid::kRegtype) return FindTypeByText(text, io);
  if (type == oid::kRegconfig || type == oid::kRegdictionary) {
    SQL_ASSIGN_OR_RETURN(const NameParts name, SplitQualifiedName(text));
    const bool dictionary = type == oid::kRegdictionary;
    SQL_ASSIGN_OR_RETURN(
        const TsConfiguration* config,
        FindTsConfiguration(IsBuiltinName(name) ? name.back() : JoinName(name), dictionary));
    return dictionary ? config->dictionary_oid : config->oid;
  }
  for (const NamedKind& each : kNamedKinds) {
    if (each.type != type) continue;
    SQL_ASSIGN_OR_RETURN(const NameParts name, SplitQualifiedName(text));
    if (name.size() > 1 && (type == oid::kRegrole || type == oid::kRegnamespace)) {
      return SqlStatus("42602", "invalid name syntax");
    }
    if (type == oid::kRegcollation && IsBuiltinName(name)) {
      if (const CollationPtr collation = FindBuiltinCollation(name.back())) return collation->oid;
    }
    CatalogLookup* catalog = LookupOf(io);
    if (catalog == nullptr) return FeatureNotSupported("the name of an object here");
    SQL_RETURN_IF_ERROR(CheckUsageOfSchema(*catalog, name, io));
    if (const auto found = catalog->Find(each.kind, name)) return *found;
    return SqlStatus(each.sqlstate,
                     std::string(each.noun) + " \"" + JoinName(name) + "\" does not exist");
  }
  return FindRoutine(type, TrimInputSpace(text), io);
}

SqlResult<Datum> ReadObjectName(const Type& type, std::string_view text, const IoContext& io) {
  const bool is_operator = type.oid == oid::kRegoper || type.oid == oid::kRegoperator;
  if (text == "-" && !is_operator) return Datum::Int(0);
  if (text != "-" && IsOidText(text)) return ReadOid(text);
  SQL_ASSIGN_OR_RETURN(const uint32_t id, FindObject(type.oid, text, io));
  return Datum::Int(id);
}

std::optional<std::string> ObjectText(TypeOid type, uint32_t id, const IoContext& io) {
  if (id == 0) return type == oid::kRegoper || type == oid::kRegoperator ? "0" : "-";
  if (type == oid::kRegtype) return TypeText(id, io);
  if (type == oid::kRegconfig || type == oid::kRegdictionary) {
    const auto config = FindTsConfiguration(id, type == oid::kRegdictionary);
    if (!config.ok()) return std::nullopt;
    return type == oid::kRegconfig ? (*config)->name : (*config)->dictionary_name;
  }
  if (type == oid::kRegcollation) {
    if (const CollationPtr builtin = FindBuiltinCollation(id))
      return QuoteIdentifier(builtin->name);
  }
  for (const NamedKind& each : kNamedKinds) {
    if (each.type == type) return QuotedNameOf(each.kind, id, io);
  }
  if (auto builtin = RoutineText(type, id)) return builtin;
  CatalogLookup* catalog =
      type == oid::kRegproc || type == oid::kRegprocedure ? LookupOf(io) : nullptr;
  return catalog != nullptr ? catalog->RoutineText(id, type == oid::kRegprocedure) : std::nullopt;
}

void WriteObjectName(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const auto id = static_cast<uint32_t>(value.int_value());
  *out += ObjectText(type.oid, id, io).value_or(std::to_string(id));
}

// Built-in types and functions mean the same in every session.
bool NeedsCatalog(const Type& type, std::string_view text) {
  return !IsOidText(text) && !FindObject(type.oid, text, {}).ok();
}

}  // namespace

SqlResult<std::vector<std::string>> SplitQualifiedName(std::string_view text) {
  const SqlStatus invalid("42602", "invalid name syntax");
  NameParts parts;
  for (;;) {
    text = TrimInputSpace(text);
    std::string part;
    size_t i = 0;
    if (text.starts_with('"')) {
      for (i = 1; i < text.size() && (text[i] != '"' || text.substr(i, 2) == "\"\""); ++i) {
        part += text[i];
        i += text[i] == '"' ? 1 : 0;
      }
      if (i++ == text.size()) return invalid;
    } else {
      for (; i < text.size() && text[i] != '.' && !IsInputSpace(text[i]); ++i) {
        part += static_cast<char>(text[i] >= 'A' && text[i] <= 'Z' ? text[i] + 32 : text[i]);
      }
    }
    text = TrimInputSpace(text.substr(i));
    if (part.empty() || (!text.empty() && text[0] != '.')) return invalid;
    parts.emplace_back(ClipUtf8(part, 63));
    if (text.empty()) return parts;
    text.remove_prefix(1);
  }
}

void RegisterCoreObjectNameTypes(TypeBuilder* b) {
  const auto add = [b](TypeOid type, TypeOid array, std::string_view name) {
    TypeInfo& info = b->Add(type, array, name);
    DefineAsInteger(&info, 4, TypeCategory::kNumeric);
    info.input = ReadObjectName;
    info.output = WriteObjectName;
    info.input_is_stable = NeedsCatalog;
  };
  add(oid::kRegproc, 1008, "regproc");
  add(oid::kRegprocedure, 2207, "regprocedure");
  add(oid::kRegoper, 2208, "regoper");
  add(oid::kRegoperator, 2209, "regoperator");
  add(oid::kRegclass, oid::kRegclassArray, "regclass");
  add(oid::kRegtype, oid::kRegtypeArray, "regtype");
  add(oid::kRegconfig, 3735, "regconfig");
  add(oid::kRegdictionary, 3770, "regdictionary");
  add(oid::kRegnamespace, 4090, "regnamespace");
  add(oid::kRegrole, 4097, "regrole");
  add(oid::kRegcollation, 4192, "regcollation");
}

}  // namespace borealis::sql
