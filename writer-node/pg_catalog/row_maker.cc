// Collects the rows of a virtual table, and finds the objects that they describe.
#include "writer-node/pg_catalog/row_maker.h"

#include "common/sql/session_context.h"
#include "common/sql/system/acl_text.h"

namespace borealis::catalog {

RowMaker::RowMaker(const VirtualEntry& entry, const VirtualContext& context,
                   std::string_view key_column, sql::Datum key)
    : entry_(entry), context_(context), key_column_(key_column), key_(std::move(key)) {}

std::optional<Oid> RowMaker::OidKey(std::string_view column) const {
  if (key_.kind() != sql::DatumKind::kInt || column != key_column_) return std::nullopt;
  return static_cast<Oid>(key_.int_value());
}

std::optional<std::string_view> RowMaker::NameKey(std::string_view column) const {
  if (key_.kind() != sql::DatumKind::kString || column != key_column_) return std::nullopt;
  return key_.string_value();
}

RowMaker& RowMaker::Add() {
  if (context_.give_way != nullptr && rows_.size() % 16 == 15) context_.give_way();
  rows_.push_back(entry_.blank);
  return *this;
}

size_t RowMaker::Position(std::string_view column) const {
  const auto it = entry_.positions.find(column);
  BOREALIS_CHECK(it != entry_.positions.end());
  return it->second;
}

RowMaker& RowMaker::Set(std::string_view column, sql::Datum value) {
  rows_.back()[Position(column)] = std::move(value);
  return *this;
}

RowMaker& RowMaker::Int(std::string_view column, std::optional<int64_t> value) {
  return value ? Set(column, sql::Datum::Int(*value)) : *this;
}

RowMaker& RowMaker::Count(std::string_view column, size_t value) {
  return Int(column, static_cast<int64_t>(value));
}

RowMaker& RowMaker::Str(std::string_view column, std::string_view value) {
  return Set(column, sql::Datum::String(value));
}

RowMaker& RowMaker::Text(std::string_view column, const std::optional<std::string>& value) {
  return value ? Str(column, *value) : *this;
}

RowMaker& RowMaker::NonEmpty(std::string_view column, std::string_view value) {
  return value.empty() ? *this : Str(column, value);
}

RowMaker& RowMaker::Char(std::string_view column, char value) {
  return Str(column, {&value, value == 0 ? 0U : 1U});
}

RowMaker& RowMaker::Bool(std::string_view column, bool value) {
  return Set(column, sql::Datum::Bool(value));
}

RowMaker& RowMaker::YesNo(std::string_view column, bool value) {
  return Str(column, value ? "YES" : "NO");
}

RowMaker& RowMaker::Array(std::string_view column, std::vector<sql::Datum> elements) {
  if (elements.empty()) return *this;
  const sql::TypeInfo& type = *sql::FindType(entry_.table->columns[Position(column)].type_oid);
  const bool vector = type.oid == sql::oid::kInt2Vector || type.oid == sql::oid::kOidVector;
  const sql::ArrayDimension dimension{static_cast<int32_t>(elements.size()), vector ? 0 : 1};
  return Set(column, sql::Datum::Array(type.element, std::move(elements), {dimension}));
}

RowMaker& RowMaker::Ints(std::string_view column, const std::vector<int64_t>& values) {
  std::vector<sql::Datum> elements;
  elements.reserve(values.size());
  for (const int64_t value : values) elements.push_back(sql::Datum::Int(value));
  return Array(column, std::move(elements));
}

RowMaker& RowMaker::Strings(std::string_view column, const std::vector<std::string>& values) {
  std::vector<sql::Datum> elements;
  elements.reserve(values.size());
  for (const std::string& value : values) elements.push_back(sql::Datum::String(value));
  return Array(column, std::move(elements));
}

RowMaker& RowMaker::Options(std::string_view column, const std::vector<NamedValue>& values) {
  std::vector<std::string> texts;
  texts.reserve(values.size());
  for (const NamedValue& option : values) texts.push_back(option.name + "=" + option.value);
  return Strings(column, texts);
}

RowMaker& RowMaker::Privileges(std::string_view column, const Acl& acl) {
  if (!acl) return *this;
  std::vector<sql::Datum> items;
  for (const AclItem& item : *acl) {
    items.push_back(sql::Datum::String(
        sql::FormatAclText({item.grantee == 0 ? "" : RoleName(item.grantee), RoleName(item.grantor),
                            item.privileges, item.grant_options})));
  }
  return Set(column, sql::Datum::Array(sql::oid::kAclItem, std::move(items)));
}

RowMaker& RowMaker::Named(std::string_view prefix, std::string_view schema, std::string_view name) {
  const std::string stem(prefix);
  Str(stem + "_catalog", catalog().database().name);
  return Str(stem + "_schema", schema).Str(stem + "_name", name);
}

RowMaker& RowMaker::ZeroCounters() {
  sql::Row& row = rows_.back();
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i].is_null() && entry_.table->columns[i].type_oid == sql::oid::kInt8) {
      row[i] = sql::Datum::Int(0);
    }
  }
  return *this;
}

sql::CatalogLookup* RowMaker::lookup() const {
  return context_.session != nullptr ? context_.session->Catalog() : nullptr;
}

std::optional<std::string> RowMaker::Definition(sql::DefinitionKind kind, Oid oid) {
  if (lookup() == nullptr) return std::nullopt;
  auto text = lookup()->Definition(kind, oid, 0, false);
  if (text.ok()) return *text;
  Fail(text.status());
  return std::nullopt;
}

std::optional<std::string> RowMaker::Expression(const std::string& tree, Oid relation) {
  if (lookup() == nullptr || tree.empty()) return std::nullopt;
  auto text = lookup()->Expression(tree, relation, false);
  if (text.ok()) return *text;
  Fail(text.status());
  return std::nullopt;
}

bool RowMaker::Holds(sql::ObjectClass kind, Oid oid, std::string_view letters, int column) const {
  if (lookup() == nullptr) return true;
  const Oid user = context_.session->CurrentRoleOid();
  for (const char letter : letters) {
    if (lookup()->HasPrivilege(user, kind, oid, column, letter, false).value_or(false)) return true;
  }
  return false;
}

bool RowMaker::IsSuperuser() const {
  if (context_.session == nullptr) return true;
  const RolePtr user = catalog().FindRoleByOid(context_.session->CurrentRoleOid());
  return user != nullptr && user->superuser;
}

bool RowMaker::IsOtherTemporarySchema(Oid schema) const {
  const SchemaDescriptor* found = catalog().FindSchemaByOid(schema);
  if (found == nullptr || !found->temporary_of || lookup() == nullptr) return false;
  return lookup()->Find(sql::ObjectClass::kSchema, {"pg_temp"}) != schema;
}

int64_t RowMaker::Now() const {
  return context_.session != nullptr ? context_.session->TransactionTimestamp() : 0;
}

std::string RowMaker::RoleName(Oid role) const {
  const RolePtr found = catalog().FindRoleByOid(role);
  return found != nullptr ? found->name : std::to_string(role);
}

void RowMaker::Fail(sql::SqlStatus status) {
  if (status_.ok()) status_ = std::move(status);
}

sql::SqlResult<std::vector<sql::Row>> RowMaker::Take() {
  if (!status_.ok()) return status_;
  return std::move(rows_);
}

void ForEachRelation(RowMaker& rows, std::string_view oid_column, std::string_view name_column,
                     const std::function<void(const RelationEntry&)>& visit) {
  const CatalogSnapshot& catalog = rows.catalog();
  if (const std::optional<Oid> oid = rows.OidKey(oid_column)) {
    if (const auto relation = FindRelationEntry(catalog, *oid)) visit(*relation);
    return;
  }
  if (const std::optional<std::string_view> name = rows.NameKey(name_column)) {
    for (const auto& [oid, schema] : catalog.schemas()) {
      if (const auto relation = FindRelationEntry(catalog, schema.name, *name)) visit(*relation);
    }
    return;
  }
  for (const auto& [id, table] : catalog.tables()) {
    visit(EntryOf(*table));
    for (const IndexDescriptor* index : VisibleIndexes(*table)) visit(EntryOf(*table, index));
  }
  for (const auto& [id, sequence] : catalog.sequences()) visit(EntryOf(*sequence));
  for (const TablePtr& table : VirtualTables()) visit(EntryOf(*table));
}

void ForEachTable(RowMaker& rows, std::string_view oid_column, std::string_view name_column,
                  const std::function<void(const TableDescriptor&)>& visit) {
  ForEachRelation(rows, oid_column, name_column, [&visit](const RelationEntry& relation) {
    if (relation.table != nullptr && relation.index == nullptr) visit(*relation.table);
  });
}

}  // namespace borealis::catalog
