// Defines exclusion constraints.
#include "writer-node/catalog/exclusion.h"

#include "writer-node/ddl/constraints.h"
#include "writer-node/ddl/indexes.h"

namespace borealis::ddl {

SqlStatus AddExclusion(Context& c, TableDescriptor* table, const parser::ConstraintDef& definition,
                       bool is_new) {
  const std::string& method = definition.exclusion->method;
  if (method == "gin" || method == "brin") {
    return {"0A000", "access method " + Quoted(method) + " does not support exclusion constraints"};
  }
  SQL_ASSIGN_OR_RETURN(IndexDescriptor index, DescribeIndex(c, *table, *definition.exclusion));
  index.name = definition.name;
  index.deferrable = definition.deferrable;
  for (size_t i = 0; i < index.columns.size(); ++i) {
    IndexColumn& key = index.columns[i];
    key.excludes_with = definition.exclusion_operators[i];
    SQL_RETURN_IF_ERROR(catalog::BindExclusionOperator(*table, key).status());
    const sql::Type type = table->KeyType(key);
    // Other columns are not part of the entries' keys.
    if (key.excludes_with == "=" && !sql::IsKeyType(type)) {
      return sql::FeatureNotSupported("an exclusion constraint on type " + sql::TypeName(type));
    }
    if (key.excludes_with != "=" && (method == "btree" || method == "hash")) {
      return {"42809", "operator " + key.excludes_with + " is not supported by access method " +
                           Quoted(method)};
    }
  }
  return AddKeyConstraint(c, table, std::move(index), definition.initially_deferred, is_new);
}

}  // namespace borealis::ddl
