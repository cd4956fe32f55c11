#include "common/sql/types.h"

#include <algorithm>
#include <map>
#include <unordered_map>

#include "common/sql/collation.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

// Every built-in type has a smaller OID.
constexpr TypeOid kBuiltinOidLimit = 8192;

struct TypeTable {
  std::deque<std::string> array_names;
  std::vector<TypeInfo> types;
  std::vector<const TypeInfo*> by_oid = std::vector<const TypeInfo*>(kBuiltinOidLimit);
  std::unordered_map<std::string_view, const TypeInfo*> by_name;

  TypeTable() {
    TypeBuilder builder;
    RegisterAll(&builder);
    std::map<TypeOid, TypeInfo> sorted;
    for (const TypeInfo& type : builder.types) {
      sorted[type.oid] = type;
      if (type.array == 0) continue;
      TypeInfo& array = sorted[type.array];
      array.oid = type.array;
      array.name = array.sql_name = array_names.emplace_back("_" + std::string(type.name));
      DefineAsArray(&array, type);
    }
    for (const auto& [id, type] : sorted) types.push_back(type);
    for (const TypeInfo& type : types) {
      by_oid.at(type.oid) = &type;
      by_name.emplace(type.name, &type);
    }
    const std::pair<const char*, TypeOid> aliases[] = {
        {"integer", oid::kInt4},  {"int", oid::kInt4},         {"bigint", oid::kInt8},
        {"smallint", oid::kInt2}, {"boolean", oid::kBool},     {"decimal", oid::kNumeric},
        {"real", oid::kFloat4},   {"character", oid::kBpchar}, {"float", oid::kFloat8}};
    for (const auto& [name, type] : aliases) by_name.emplace(name, by_oid[type]);
  }
};

const TypeTable& GetTypeTable() {
  static const TypeTable* table = new TypeTable;
  return *table;
}

// Returns the type that `type.definition` was allocated together with.
Type SiblingType(const Type& type, TypeOid sibling) {
  Type out{sibling, type.typmod, nullptr, type.collation};
  if (type.definition != nullptr) {
    out.definition = TypeDefinitionPtr(type.definition, type.definition->sibling);
  }
  return out;
}

}  // namespace

TypeInfo& TypeBuilder::Add(TypeOid type, TypeOid array, std::string_view name,
                           std::string_view sql_name) {
  TypeInfo& info = types.emplace_back();
  info.oid = type;
  info.array = array;
  info.name = name;
  info.sql_name = sql_name.empty() ? name : sql_name;
  return info;
}

void RegisterCorePseudoTypes(TypeBuilder* b) {
  const auto add = [b](TypeOid type, std::string_view name, std::string_view sql_name = {}) {
    TypeInfo& info = b->Add(type, 0, name, sql_name);
    info.length = 4;
    info.category = TypeCategory::kPseudo;
    info.kind = DatumKind::kNull;
    info.by_value = true;
    info.type_type = 'p';
  };
  add(oid::kAny, "any", "\"any\"");
  add(oid::kAnyElement, "anyelement");
  add(oid::kAnyNonArray, "anynonarray");
  add(oid::kAnyEnum, "anyenum");
  add(oid::kAnyCompatible, "anycompatible");
  add(oid::kAnyCompatibleNonArray, "anycompatiblenonarray");
}

bool operator==(const Type& a, const Type& b) {
  return a.oid == b.oid && a.typmod == b.typmod &&
         CollationOid(a.collation.get()) == CollationOid(b.collation.get());
}

const std::vector<TypeInfo>& AllTypes() {
  return GetTypeTable().types;
}

const TypeInfo* FindType(TypeOid type) {
  return type < kBuiltinOidLimit ? GetTypeTable().by_oid[type] : nullptr;
}

const TypeInfo* FindType(const Type& type) {
  return type.definition != nullptr ? type.definition.get() : FindType(type.oid);
}

const TypeInfo* FindType(std::string_view name) {
  const auto& by_name = GetTypeTable().by_name;
  const auto it = by_name.find(name);
  return it == by_name.end() ? nullptr : it->second;
}

const Type& BaseType(const Type& type) {
  const Type* base = &type;
  while (base->definition != nullptr && base->definition->is_domain())
    base = &base->definition->base;
  return *base;
}

Type CollatedBaseType(const Type& type) {
  Type base = BaseType(type);
  base.collation = type.collation;
  return base;
}

Type ElementType(const Type& array) {
  if (!IsArrayType(array)) return {0, -1};
  const Type& base = BaseType(array);
  Type element = SiblingType(base, FindType(base)->element);
  element.collation = array.collation;
  return element;
}

SqlResult<Type> ArrayType(const Type& element) {
  const TypeInfo* info = FindType(element);
  if (info == nullptr || info->array == 0) {
    return SqlStatus("42704", "could not find array type for data type " + TypeName(element));
  }
  return SiblingType(element, info->array);
}

bool IsArrayType(const Type& type) {
  const TypeInfo* info = FindType(BaseType(type));
  return info != nullptr && info->element != 0;
}

bool IsRecordType(const Type& type) {
  const TypeInfo* info = FindType(type);
  return info != nullptr && info->kind == DatumKind::kRecord;
}

bool IsCollatable(const Type& type) {
  const TypeInfo* info = FindType(type);
  return info != nullptr && info->collatable;
}

bool IsOrdered(const Type& type) {
  if (IsArrayType(type)) return IsOrdered(ElementType(type));
  if (const std::vector<RecordField>* fields = FieldsOf(type)) {
    return std::all_of(fields->begin(), fields->end(),
                       [](const RecordField& field) { return IsOrdered(field.type); });
  }
  const TypeInfo* info = FindType(BaseType(type));
  return info != nullptr && info->compare != nullptr;
}

TypeOid TypeOfKind(DatumKind kind) {
  switch (kind) {
    case DatumKind::kBool:
      return oid::kBool;
    case DatumKind::kInt:
      return oid::kInt8;
    case DatumKind::kDouble:
      return oid::kFloat8;
    case DatumKind::kNumeric:
      return oid::kNumeric;
    case DatumKind::kInterval:
      return oid::kInterval;
    case DatumKind::kArray:
      return oid::kAnyArray;
    case DatumKind::kRecord:
      return oid::kRecord;
    case DatumKind::kNull:
    case DatumKind::kString:
      break;
  }
  return oid::kText;
}

bool IsStringType(TypeOid type) {
  switch (type) {
    case oid::kText:
    case oid::kVarchar:
    case oid::kBpchar:
    case oid::kName:
    case oid::kChar:
    case oid::kUnknown:
    case oid::kPgNodeTree:
      return true;
    default:
      return false;
  }
}

std::string FormatType(const Type& type) {
  if (type.oid == 0) return "-";
  const TypeInfo* info = FindType(type);
  if (info == nullptr) return "???";
  if (info->element != 0 && info->array == 0) return FormatType(ElementType(type)) + "[]";
  if (type.typmod < 0 || info->format_typmod == nullptr) return std::string(info->sql_name);
  return info->format_typmod(*info, type.typmod);
}

std::string FormatType(TypeOid type, int32_t typmod) {
  return FormatType(Type{type, typmod});
}

std::string TypeName(const Type& type) {
  return FormatType(Type{type.oid, -1, type.definition});
}

SqlResult<int32_t> MakeTypmod(TypeOid type, const std::vector<int32_t>& modifiers) {
  if (modifiers.empty()) return -1;
  const TypeInfo* info = FindType(type);
  const TypeInfo* base = info != nullptr && info->element != 0 ? FindType(info->element) : info;
  if (base == nullptr || base->make_typmod == nullptr) {
    return SqlStatus("42601", "type modifier is not allowed for type \"" +
                                  std::string(info != nullptr ? info->name : "?") + "\"");
  }
  return base->make_typmod(*base, modifiers);
}

}  // namespace borealis::sql
