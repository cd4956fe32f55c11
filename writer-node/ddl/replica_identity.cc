// Runs ALTER TABLE ... REPLICA IDENTITY.
#include "writer-node/ddl/publications.h"

namespace borealis::ddl {
namespace {

SqlStatus CheckIdentityIndex(const Context& c, const TableDescriptor& table,
                             const std::string& name) {
  const IndexDescriptor* index = table.FindIndex(name);
  if (index == nullptr && c.catalog().RelationExists(table.schema, name)) {
    return {"42809", Quoted(name) + " is not an index for table " + Quoted(table.name)};
  }
  if (index == nullptr) {
    return {"42704",
            "index " + Quoted(name) + " for table " + Quoted(table.name) + " does not exist"};
  }
  const auto cannot_use = [&](const char* sqlstate, const std::string& kind) {
    return SqlStatus(sqlstate,
                     "cannot use " + kind + " index " + Quoted(name) + " as replica identity");
  };
  if (!index->unique) return cannot_use("42809", "non-unique");
  const ConstraintDescriptor* constraint = table.ConstraintOf(index->id);
  if (constraint != nullptr && constraint->deferrable) return cannot_use("0A000", "non-immediate");
  for (const IndexColumn& key : index->columns) {
    if (!key.expression_sql.empty()) return cannot_use("0A000", "expression");
  }
  if (!index->predicate_sql.empty()) return cannot_use("0A000", "partial");
  for (const IndexColumn& key : index->columns) {
    const ColumnDescriptor& column = *table.FindColumn(key.column);
    if (column.not_null) continue;
    return {"42809", "index " + Quoted(name) +
                         " cannot be used as replica identity because column " +
                         Quoted(column.name) + " is nullable"};
  }
  return {};
}

}  // namespace

SqlStatus SetReplicaIdentity(Context& c, TableDescriptor* table,
                             const parser::AlterCommand& command) {
  table->replica_identity = static_cast<char>(command.number);
  const bool by_index = table->replica_identity == 'i';
  if (by_index) SQL_RETURN_IF_ERROR(CheckIdentityIndex(c, *table, command.name));
  table->primary.replica_identity = by_index && table->primary.name == command.name;
  for (IndexDescriptor& index : table->secondary) {
    index.replica_identity = by_index && index.name == command.name;
  }
  return {};
}

}  // namespace borealis::ddl
