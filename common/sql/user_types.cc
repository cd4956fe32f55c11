#include "common/sql/user_types.h"

#include <algorithm>
#include <array>

#include "common/sql/expr.h"
#include "common/sql/ranges/range.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

// A type and its array type point to each other, so they share one owner.
struct DefinitionPair {
  TypeDefinition type, array;
};

// Names `pair->type` and completes its array type.
Type FinishUserType(const std::shared_ptr<DefinitionPair>& pair, UserTypeName name) {
  TypeDefinition &type = pair->type, &array = pair->array;
  type.oid = name.oid;
  type.array = array.oid = name.array_oid;
  type.schema = array.schema = std::move(name.schema);
  type.sql_name = type.sql_name_storage = QuoteIdentifier(name.name);
  array.name = array.sql_name = array.name_storage = "_" + name.name;
  type.name = type.name_storage = std::move(name.name);
  type.sibling = &array;
  array.sibling = &type;
  DefineAsArray(&array, type);
  return {type.oid, -1, TypeDefinitionPtr(pair, &type), type.base.collation};
}

SqlResult<Datum> ReadEnum(const Type& type, std::string_view text, const IoContext&) {
  for (const EnumLabel& label : type.definition->labels) {
    if (label.name == text) return Datum::String(label.key);
  }
  return SqlStatus("22P02", "invalid input value for enum " + TypeName(type) + ": \"" +
                                std::string(IsValidText(text) ? text : "?") + "\"");
}

void WriteEnum(const Type& type, const Datum& value, std::string* out, const IoContext&) {
  const EnumLabel* label = FindEnumLabel(*type.definition, value);
  *out += label != nullptr ? label->name : "???";
}

SqlStatus SendEnum(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  WriteEnum(type, value, out, io);
  return {};
}

SqlStatus DomainViolation(const Type& type, std::string_view sqlstate, std::string message,
                          std::string constraint) {
  SqlStatus status(sqlstate, std::move(message));
  status.mutable_error().schema_name = type.definition->schema;
  status.mutable_error().datatype_name = type.definition->name;
  status.mutable_error().constraint_name = std::move(constraint);
  return status;
}

// Checks the conditions of `domain` and the domains under it; errors name `type`.
SqlStatus CheckConditions(const Type& type, const TypeDefinition* domain, const Datum& value,
                          EvalContext& context) {
  if (domain == nullptr || !domain->is_domain()) return {};
  SQL_RETURN_IF_ERROR(CheckConditions(type, domain->base.definition.get(), value, context));
  const BoundDomainChecks* bound = domain->bound_checks.load(std::memory_order_acquire);
  for (size_t i = 0; i < domain->checks.size(); ++i) {
    if (bound == nullptr) {
      return InternalError("the constraints of domain " + TypeName(type) + " have not been bound");
    }
    Datum holds;
    SQL_RETURN_IF_ERROR(EvalInto(*(*bound)[i], context, &value, &holds));
    if (holds.is_null() || holds.bool_value()) continue;
    const std::string& name = domain->checks[i].name;
    return DomainViolation(
        type, "23514",
        "value for domain " + TypeName(type) + " violates check constraint \"" + name + "\"", name);
  }
  return {};
}

}  // namespace

// A key is a fraction in base 256 that does not end in a zero byte, so there is always another
// one between two of them and below the first.
std::string InitialEnumKey(size_t position) {
  std::string key;
  AppendBigEndian(position + 1, 3, &key);
  return key + '\x80';
}

std::string EnumKeyBetween(std::string_view before, std::string_view after) {
  std::string key;
  bool bounded = !after.empty();
  for (size_t i = 0;; ++i) {
    const int low = i < before.size() ? static_cast<uint8_t>(before[i]) : 0;
    const int high = bounded && i < after.size() ? static_cast<uint8_t>(after[i]) : 256;
    // Appending labels is common, so it takes the smallest step.
    if (high - low > 1) return key + static_cast<char>(after.empty() ? low + 1 : (low + high) / 2);
    key += static_cast<char>(low);
    bounded = bounded && high == low;
  }
}

Type MakeEnumType(UserTypeName name, std::vector<EnumLabel> labels) {
  const auto pair = std::make_shared<DefinitionPair>();
  TypeDefinition& type = pair->type;
  type.length = 4;
  type.by_value = true;
  type.category = TypeCategory::kEnum;
  type.type_type = 'e';
  type.input = type.receive = ReadEnum;
  type.output = WriteEnum;
  type.send = SendEnum;
  type.compare = CompareByKind;
  type.labels = std::move(labels);
  std::sort(type.labels.begin(), type.labels.end(),
            [](const EnumLabel& a, const EnumLabel& b) { return a.key < b.key; });
  return FinishUserType(pair, std::move(name));
}

Type MakeDomainType(UserTypeName name, Type base, bool not_null, std::vector<DomainCheck> checks,
                    std::string default_sql) {
  const auto pair = std::make_shared<DefinitionPair>();
  TypeDefinition& type = pair->type;
  if (const TypeInfo* info = FindType(base)) {
    type.length = info->length;
    type.category = info->category;
    type.kind = info->kind;
    type.align = info->align;
    type.by_value = info->by_value;
    type.collatable = info->collatable;
  }
  type.type_type = 'd';
  type.base = std::move(base);
  type.not_null = not_null;
  type.checks = std::move(checks);
  std::sort(type.checks.begin(), type.checks.end(),
            [](const DomainCheck& a, const DomainCheck& b) { return a.name < b.name; });
  type.default_sql = std::move(default_sql);
  return FinishUserType(pair, std::move(name));
}

Type MakeRangeType(UserTypeName range, UserTypeName multirange, const Type& subtype) {
  const auto both = std::make_shared<std::array<DefinitionPair, 2>>();
  for (size_t i = 0; i < 2; ++i) {
    TypeDefinition& type = (*both)[i].type;
    DefineAsRange(&type, i == 0 ? 'r' : 'm', FindType(subtype)->align);
    type.subtype = subtype;
    type.partner = &(*both)[1 - i].type;
  }
  FinishUserType({both, &both->back()}, std::move(multirange));
  return FinishUserType({both, &both->front()}, std::move(range));
}

Type MakeCompositeType(UserTypeName name, std::vector<RecordField> fields) {
  const auto pair = std::make_shared<DefinitionPair>();
  pair->type.oid = name.oid;
  DefineAsRecord(&pair->type);
  pair->type.fields = std::move(fields);
  return FinishUserType(pair, std::move(name));
}

Type MakeRecordType(std::vector<RecordField> fields) {
  return MakeCompositeType({oid::kRecord, oid::kRecordArray, "pg_catalog", "record"},
                           std::move(fields));
}

const std::vector<RecordField>* FieldsOf(const Type& type) {
  const TypeDefinition* definition = BaseType(type).definition.get();
  if (definition == nullptr || definition->kind != DatumKind::kRecord) return nullptr;
  return &definition->fields;
}

TypeDefinitionPtr RecordFields(const Type& type, const Datum& record) {
  const RecordValue& value = record.record_value();
  if (value.definition != nullptr && value.definition->fields.size() == value.fields.size()) {
    return value.definition;
  }
  const std::vector<RecordField>* known = FieldsOf(type);
  if (known != nullptr && known->size() == value.fields.size()) return BaseType(type).definition;
  std::vector<RecordField> fields;
  for (const Datum& field : value.fields) {
    const size_t i = fields.size();
    fields.push_back(
        known != nullptr && i < known->size()
            ? (*known)[i]
            : RecordField{"f" + std::to_string(i + 1), {TypeOfKind(field.kind()), -1}});
  }
  return MakeRecordType(std::move(fields)).definition;
}

const EnumLabel* FindEnumLabel(const TypeDefinition& type, const Datum& value) {
  const std::string_view key = value.string_value();
  const auto it = std::partition_point(type.labels.begin(), type.labels.end(),
                                       [key](const EnumLabel& label) { return label.key < key; });
  return it != type.labels.end() && it->key == key ? &*it : nullptr;
}

SqlStatus CheckDomain(const Type& type, const Datum& value, const IoContext& io) {
  const TypeDefinition* domain = type.definition.get();
  if (domain == nullptr || !domain->is_domain()) return {};
  for (const auto* each = domain; each != nullptr; each = each->base.definition.get()) {
    if (!each->not_null || !value.is_null()) continue;
    return DomainViolation(type, "23502",
                           "domain " + TypeName(type) + " does not allow null values", "");
  }
  EvalContext context;
  context.session = io.session;
  context.extra_float_digits = io.extra_float_digits;
  return CheckConditions(type, domain, value, context);
}

}  // namespace borealis::sql
