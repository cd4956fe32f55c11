#include "writer-node/catalog/sql_types.h"

#include <map>
#include <utility>
#include <vector>

#include "common/sql/collation.h"
#include "common/sql/ranges/range.h"
#include "common/sql/user_types.h"
#include "writer-node/catalog/native_extensions.h"

namespace borealis::catalog {
namespace {

// Types that are nested deeper are not found.
constexpr int kTypeNestingMax = 100;

// Builds each type once, however often other types contain it.
class SqlTypeBuilder {
 public:
  explicit SqlTypeBuilder(const CatalogSnapshot& catalog) : catalog_(catalog) {}

  std::optional<sql::Type> Find(Oid oid) {
    if (sql::FindType(oid) != nullptr) return sql::Type{oid, -1};
    // An entry without a value also ends a cycle.
    const auto [entry, is_new] = built_.try_emplace(oid);
    if (!is_new || depth_ >= kTypeNestingMax) return entry->second;
    ++depth_;
    std::optional<sql::Type> type;
    if (const TypePtr descriptor = catalog_.FindTypeByOid(oid)) {
      type = Build(*descriptor);
    } else if (const TablePtr table = catalog_.FindTableByRowType(oid)) {
      type = Build(*table);
    }
    --depth_;
    if (type && type->oid != oid) type = sql::ArrayType(*type).value();
    return entry->second = std::move(type);
  }

  sql::Type Build(const TableDescriptor& table) {
    std::vector<sql::RecordField> fields;
    for (const ColumnDescriptor& column : table.columns) {
      if (column.hidden) continue;
      fields.push_back({column.name, Member(column.type_oid, column.typmod, column.collation)});
    }
    if (table.is_virtual) return sql::MakeRecordType(std::move(fields));
    return sql::MakeCompositeType(
        {table.RowTypeOid(), table.RowArrayOid(), table.schema, table.name}, std::move(fields));
  }

 private:
  sql::Type Member(Oid oid, int32_t typmod, Oid collation) {
    sql::Type type = Find(oid).value_or(sql::Type{oid, -1});
    type.typmod = typmod;
    if (collation != 0) type.collation = FindSqlCollation(catalog_, collation);
    return type;
  }

  static sql::UserTypeName NameOf(const TypeDescriptor& type) {
    return {type.oid, type.array_oid, type.schema, type.name};
  }

  // Returns none while the statement that creates or drops the two types is under way.
  std::optional<sql::Type> BuildRange(const TypeDescriptor& type) {
    if (type.kind == TypeKind::kMultirange) {
      const auto family = sql::FindRangeFamily(Member(type.base_type_oid, -1, 0));
      return family ? std::optional(family->multirange) : std::nullopt;
    }
    const TypePtr multirange = catalog_.FindTypeByOid(type.multirange);
    const sql::Type subtype = Member(type.base_type_oid, -1, type.collation);
    if (multirange == nullptr || sql::FindType(subtype) == nullptr) return std::nullopt;
    return sql::MakeRangeType(NameOf(type), NameOf(*multirange), subtype);
  }

  std::optional<sql::Type> Build(const TypeDescriptor& type) {
    if (type.kind == TypeKind::kRange || type.kind == TypeKind::kMultirange)
      return BuildRange(type);
    sql::UserTypeName name = NameOf(type);
    if (type.kind == TypeKind::kEnum) {
      std::vector<sql::EnumLabel> labels;
      for (const EnumLabel& label : type.labels)
        labels.push_back({label.label, label.key, label.oid});
      return sql::MakeEnumType(std::move(name), std::move(labels));
    }
    std::vector<sql::DomainCheck> checks;
    for (const DomainCheck& check : type.checks) checks.push_back({check.name, check.check_sql});
    return sql::MakeDomainType(std::move(name),
                               Member(type.base_type_oid, type.base_typmod, type.collation),
                               type.not_null, std::move(checks), type.default_sql);
  }

  const CatalogSnapshot& catalog_;
  std::map<Oid, std::optional<sql::Type>> built_;
  int depth_ = 0;
};

std::optional<sql::Type> FindNamedSqlType(const CatalogSnapshot& catalog, std::string_view schema,
                                          std::string_view name) {
  if (const sql::TypeInfo* builtin = FindBuiltinType(catalog, schema, name)) {
    return sql::Type{builtin->oid, -1};
  }
  if (const TypePtr type = catalog.FindType(schema, name)) return FindSqlType(catalog, type->oid);
  if (const TablePtr table = catalog.FindTable(schema, name)) return RowTypeOf(catalog, *table);
  return std::nullopt;
}

}  // namespace

std::optional<sql::Type> FindSqlType(const CatalogSnapshot& catalog, Oid type) {
  return SqlTypeBuilder(catalog).Find(type);
}

std::optional<sql::Type> FindSqlType(const CatalogSnapshot& catalog, std::string_view schema,
                                     std::string_view name) {
  std::optional<sql::Type> type = FindNamedSqlType(catalog, schema, name);
  if (type || !name.starts_with('_')) return type;
  type = FindNamedSqlType(catalog, schema, name.substr(1));
  if (!type) return type;
  sql::SqlResult<sql::Type> array = sql::ArrayType(*type);
  if (!array.ok()) return std::nullopt;
  return std::move(array).value();
}

sql::Type RowTypeOf(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  return SqlTypeBuilder(catalog).Build(table);
}

sql::CollationPtr FindSqlCollation(const CatalogSnapshot& catalog, Oid collation) {
  if (collation == 0 || collation == sql::kDefaultCollationOid) return nullptr;
  const CollationPtr found = catalog.FindCollationByOid(collation);
  if (found == nullptr) return sql::FindBuiltinCollation(collation);
  sql::SqlResult<sql::CollationPtr> made =
      sql::MakeCollation({found->oid, found->name, found->schema, found->provider, found->locale,
                          found->deterministic});
  return made.ok() ? std::move(made).value() : nullptr;
}

sql::CollationPtr FindSqlCollation(const CatalogSnapshot& catalog, std::string_view schema,
                                   std::string_view name) {
  if (const CollationPtr found = catalog.FindCollation(schema, name)) {
    return FindSqlCollation(catalog, found->oid);
  }
  return schema == "pg_catalog" ? sql::FindBuiltinCollation(name) : nullptr;
}

}  // namespace borealis::catalog
