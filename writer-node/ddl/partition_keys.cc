// Defines PARTITION BY.
#include <algorithm>

#include "common/sql/collation.h"
#include "common/sql/key.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/operator_classes.h"
#include "writer-node/ddl/partitions.h"

namespace borealis::ddl {
namespace {

using catalog::PartitionColumn;
using catalog::PartitionStrategy;

constexpr size_t kPartitionColumnsMax = 32;

SqlResult<PartitionStrategy> StrategyNamed(const std::string& name) {
  if (name == "range") return PartitionStrategy::kRange;
  if (name == "list") return PartitionStrategy::kList;
  if (name == "hash") return PartitionStrategy::kHash;
  return SqlStatus("22023", "unrecognized partitioning strategy " + Quoted(name));
}

SqlStatus CheckNotGenerated(const ColumnDescriptor& column) {
  if (column.generated_sql.empty()) return {};
  return SqlStatus("42P17", "cannot use generated column in partition key")
      .WithDetail("Column " + Quoted(column.name) + " is a generated column.");
}

// Sets the column or the expression, and returns its type.
SqlResult<sql::Type> DefineKeyValue(Context& c, const TableDescriptor& table,
                                    const parser::IndexElement& element, PartitionColumn* key) {
  if (element.expr == nullptr) {
    const ColumnDescriptor* column = table.FindColumn(element.column);
    for (const char* system : {"tableoid", "ctid", "xmin", "xmax", "cmin", "cmax"}) {
      if (column != nullptr || element.column != system) continue;
      return SqlStatus("42P17", "cannot use system column " + Quoted(system) + " in partition key");
    }
    if (column == nullptr) {
      return SqlStatus(
          "42703", "column " + Quoted(element.column) + " named in partition key does not exist");
    }
    SQL_RETURN_IF_ERROR(CheckNotGenerated(*column));
    key->column = column->id;
    return column->type();
  }

  auto stored = StoreExpr(c, *element.expr, {RowExprUse::kIndex, &table});
  if (!stored.ok()) {
    std::string& message = stored.status().mutable_error().message;
    const size_t at = message.find("index expression");
    if (at != std::string::npos) message.replace(at, sizeof("index") - 1, "partition key");
    return stored.status();
  }
  const std::vector<ColumnId> read = ColumnsRead(*stored->bound, table);
  for (const ColumnId id : read) SQL_RETURN_IF_ERROR(CheckNotGenerated(*table.FindColumn(id)));
  const sql::Type& type = stored->bound->type;
  if (sql::FindType(type)->type_type == 'p') {
    return SqlStatus("42P16", "partition key column has pseudo-type " + sql::TypeName(type));
  }
  if (read.empty()) return SqlStatus("42P17", "cannot use constant expression as partition key");
  if (stored->bound->kind == sql::ExprKind::kColumn) {
    key->column = read[0];
  } else {
    *key = {ColumnId(), std::move(stored->sql), type.oid, type.typmod,
            type.collation != nullptr ? type.collation->oid : 0};
  }
  return type;
}

SqlResult<PartitionColumn> DefineKeyColumn(Context& c, const TableDescriptor& table,
                                           const parser::IndexElement& element) {
  PartitionColumn key;
  SQL_ASSIGN_OR_RETURN(sql::Type type, DefineKeyValue(c, table, element, &key));
  if (!element.collation.empty()) {
    SQL_ASSIGN_OR_RETURN(type.collation, binder::BindCollation(element.collation, c.options()));
    if (!sql::IsCollatable(type)) {
      return SqlStatus("42804", "collations are not supported by type " + sql::TypeName(type));
    }
    key.collation = sql::CollationOid(type.collation.get());
  }
  if (!element.opclass.empty()) key.opclass = element.opclass.back();
  const bool hash = table.partition_strategy == PartitionStrategy::kHash;
  SQL_RETURN_IF_ERROR(
      ResolveOperatorClass(c.catalog(), hash ? "hash" : "btree", type, &key.opclass));
  if (!sql::IsKeyType(type)) {
    return sql::FeatureNotSupported("a partition key of type " + sql::TypeName(type));
  }
  if (!key.opclass.empty() && !sql::IsBytewise(type.collation.get())) {
    return sql::FeatureNotSupported("an operator class in a partition key with an ICU collation");
  }
  return key;
}

// Uniqueness is checked within each partition, so equal keys must meet in one.
SqlStatus CheckCoversPartitionKey(const TableDescriptor& table, const IndexDescriptor& index) {
  const std::string kind = index.primary ? "PRIMARY KEY" : "UNIQUE";
  for (const PartitionColumn& part : table.partition_key) {
    if (!part.column) {
      return SqlStatus("0A000", "unsupported " + kind + " constraint with partition key definition")
          .WithDetail(kind +
                      " constraints cannot be used when partition keys include expressions.");
    }
    const ColumnDescriptor& column = *table.FindColumn(part.column);
    const auto collation = [own = sql::CollationOid(column.type().collation.get())](Oid given) {
      return given != 0 ? given : own;
    };
    const bool covered = std::ranges::any_of(index.columns, [&](const IndexColumn& key) {
      return key.column == part.column && collation(key.collation) == collation(part.collation);
    });
    if (covered) continue;
    return SqlStatus("0A000",
                     "unique constraint on partitioned table must include all partitioning columns")
        .WithDetail(kind + " constraint on table " + Quoted(table.name) + " lacks column " +
                    Quoted(column.name) + " which is part of the partition key.");
  }
  return {};
}

}  // namespace

SqlStatus DefinePartitionKey(Context& c, const parser::PartitionSpec& spec,
                             TableDescriptor* table) {
  if (spec.elements.size() > kPartitionColumnsMax) {
    return {"54011", "cannot partition using more than 32 columns"};
  }
  SQL_ASSIGN_OR_RETURN(table->partition_strategy, StrategyNamed(spec.strategy));
  if (table->partition_strategy == PartitionStrategy::kList && spec.elements.size() > 1) {
    return {"42P17", "cannot use \"list\" partition strategy with more than one column"};
  }
  for (const parser::IndexElement& element : spec.elements) {
    SQL_ASSIGN_OR_RETURN(PartitionColumn key, DefineKeyColumn(c, *table, element));
    table->partition_key.push_back(std::move(key));
  }
  return {};
}

bool IsInPartitionKey(const TableDescriptor& table, const ColumnDescriptor& column) {
  return std::ranges::any_of(table.partition_key, [&column](const PartitionColumn& part) {
    return part.column == column.id || ReadsColumn(part.expression_sql, column.name);
  });
}

SqlStatus CheckPartitionedTable(const TableDescriptor& table) {
  if (!table.is_partitioned()) return {};
  if (!table.options.empty()) {
    return {"22023", "unrecognized parameter " + Quoted(table.options[0].name)};
  }
  for (const IndexDescriptor* index : catalog::VisibleIndexes(table)) {
    if (index->is_exclusion()) {
      return {"0A000", "exclusion constraints are not supported on partitioned tables"};
    }
    if (index->clustered) return {"0A000", "cannot mark index clustered in partitioned table"};
    if (index->unique) SQL_RETURN_IF_ERROR(CheckCoversPartitionKey(table, *index));
  }
  for (const ConstraintDescriptor& constraint : table.constraints) {
    if (constraint.no_inherit) {
      return {"42P16",
              "cannot add NO INHERIT constraint to partitioned table " + Quoted(table.name)};
    }
    if (constraint.type == ConstraintType::kForeignKey && !constraint.validated) {
      return {"42809",
              "cannot add NOT VALID foreign key on partitioned table " + Quoted(table.name)};
    }
  }
  return {};
}

}  // namespace borealis::ddl
