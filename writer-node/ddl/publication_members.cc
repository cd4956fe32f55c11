// Checks the tables, column lists and row filters of a publication.
#include <algorithm>

#include "common/sql/collation.h"
#include "common/sql/extensions/extension_types.h"
#include "writer-node/catalog/publications.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/publications.h"

namespace borealis::ddl {
namespace {

SqlStatus CheckPublishable(const Relation& relation) {
  const ObjectKind kind = relation.kind();
  if (kind == ObjectKind::kTable && catalog::IsPublishable(*relation.table)) return {};
  std::string what = kind == ObjectKind::kType ? "composite types" : KindName(kind) + "s";
  if (kind == ObjectKind::kIndex) return {"42809", Quoted(relation.name()) + " is an index"};
  if (kind == ObjectKind::kTable) {
    what = relation.table->is_virtual                               ? "system tables"
           : relation.table->persistence == Persistence::kTemporary ? "temporary tables"
                                                                    : "unlogged tables";
  }
  return SqlStatus("22023", "cannot add relation " + Quoted(relation.name()) + " to publication")
      .WithDetail("This operation is not supported for " + what + ".");
}

// A reader evaluates the filter long after the change, when user-defined objects may be gone.
std::string WhyNotInRowFilter(const sql::Expr& node) {
  if (node.kind == sql::ExprKind::kSubplan) {
    return "Only columns, constants, built-in operators, built-in data types, built-in collations, "
           "and immutable built-in functions are allowed.";
  }
  if (node.type.oid >= catalog::kFirstUserOid || !sql::ExtensionOfType(node.type.oid).empty()) {
    return "User-defined types are not allowed.";
  }
  if (node.routine != nullptr ||
      (node.function != nullptr && (node.function->volatility != sql::Volatility::kImmutable ||
                                    !sql::ExtensionOfFunction(node.function->name).empty()))) {
    return "User-defined or built-in mutable functions are not allowed.";
  }
  if (sql::CollationOid(node.type.collation.get()) >= catalog::kFirstUserOid) {
    return "User-defined collations are not allowed.";
  }
  return "";
}

SqlResult<std::string> DefineRowFilter(Context& c, const TableDescriptor& table,
                                       const parser::Expr& filter) {
  const RowExprTarget target{RowExprUse::kRowFilter, &table};
  SQL_ASSIGN_OR_RETURN(const sql::ExprPtr bound, binder::BindRowExpr(filter, target, c.options()));
  std::string why;
  int location = -1;
  sql::Visit(*bound, [&](const sql::Expr& node) {
    if (!why.empty()) return false;
    why = WhyNotInRowFilter(node);
    location = node.location;
    return true;
  });
  if (why.empty() && !sql::IsImmutable(*bound)) {
    why = "User-defined or built-in mutable functions are not allowed.";
  }
  if (!why.empty()) {
    return c.At(location,
                SqlStatus("0A000", "invalid publication WHERE expression").WithDetail(why));
  }
  SQL_ASSIGN_OR_RETURN(StoredExpr stored, StoreExpr(c, filter, target));
  return std::move(stored.sql);
}

SqlResult<std::vector<ColumnId>> DefineColumnList(const TableDescriptor& table,
                                                  const std::vector<std::string>& names) {
  std::vector<ColumnId> ids;
  for (const std::string& name : names) {
    const ColumnDescriptor* column = table.FindColumn(name);
    if (column == nullptr) {
      return SqlStatus("42703", "column " + Quoted(name) + " of relation " + Quoted(table.name) +
                                    " does not exist");
    }
    const std::string in_list = " column " + Quoted(name) + " in publication column list";
    if (!column->generated_sql.empty()) return SqlStatus("42P10", "cannot use generated" + in_list);
    if (std::ranges::count(ids, column->id) > 0) return SqlStatus("42710", "duplicate" + in_list);
    ids.push_back(column->id);
  }
  std::ranges::sort(ids);
  return ids;
}

SqlResult<PublicationMember> DefineMember(Context& c, const PublicationDescriptor& publication,
                                          const TableDescriptor& table,
                                          const parser::PublicationTableDef& listed) {
  const bool by_partition = table.is_partitioned() && !publication.via_root;
  if (listed.filter != nullptr && by_partition) {
    return SqlStatus("22023",
                     "cannot use publication WHERE clause for relation " + Quoted(table.name))
        .WithDetail(
            "WHERE clause cannot be used for a partitioned table when publish_via_partition_root "
            "is false.");
  }
  if (!listed.columns.empty() && (by_partition || !publication.schemas.empty())) {
    return SqlStatus("22023", "cannot use column list for relation " +
                                  Quoted(table.schema + "." + table.name) + " in publication " +
                                  Quoted(publication.name))
        .WithDetail(publication.schemas.empty()
                        ? "Column lists cannot be specified for partitioned tables when "
                          "publish_via_partition_root is false."
                        : "Column lists cannot be specified in publications containing FOR TABLES "
                          "IN SCHEMA elements.");
  }
  PublicationMember member{0, publication.oid};
  if (listed.filter != nullptr) {
    SQL_ASSIGN_OR_RETURN(member.filter_sql, DefineRowFilter(c, table, *listed.filter));
  }
  SQL_ASSIGN_OR_RETURN(member.columns, DefineColumnList(table, listed.columns));
  return member;
}

// A table may be listed twice if nothing could differ.
SqlStatus CheckListedTwice(const TableDescriptor& table, const PublicationMember& first,
                           const PublicationMember& second) {
  const bool filters = !first.filter_sql.empty() || !second.filter_sql.empty();
  if (!filters && first.columns.empty() && second.columns.empty()) return {};
  return {"42710", std::string("conflicting or redundant ") +
                       (filters ? "WHERE clauses" : "column lists") + " for table " +
                       Quoted(table.name)};
}

}  // namespace

PublicationMembers MembersOf(const catalog::CatalogSnapshot& catalog, Oid publication) {
  PublicationMembers members;
  for (const auto& [id, table] : catalog.tables()) {
    if (const auto* member = catalog::FindMember(*table, publication)) members[id] = *member;
  }
  return members;
}

SqlResult<std::vector<TablePtr>> ListedTables(Context& c,
                                              const parser::PublicationTableDef& listed) {
  constexpr LockKind kMode = LockKind::kShareUpdateExclusive;
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.LockRelation(listed.name, kMode));
  if (relation.kind() != ObjectKind::kTable) return CheckPublishable(relation);
  std::vector<TablePtr> tables{relation.table};
  // Partitions are covered by their parent, without being listed.
  for (size_t i = 0; !listed.only && !relation.table->is_partitioned() && i < tables.size(); ++i) {
    for (const TableId id : tables[i]->children) {
      const TablePtr child = c.catalog().FindTable(id);
      SQL_RETURN_IF_ERROR(c.Lock(*child, kMode));
      if (std::ranges::count(tables, child) == 0) tables.push_back(child);
    }
  }
  return tables;
}

SqlResult<PublicationMembers> DefineMembers(
    Context& c, const PublicationDescriptor& publication,
    const std::vector<parser::PublicationTableDef>& tables) {
  PublicationMembers members;
  for (const parser::PublicationTableDef& listed : tables) {
    SQL_ASSIGN_OR_RETURN(const std::vector<TablePtr> found, ListedTables(c, listed));
    for (const TablePtr& table : found) {
      SQL_RETURN_IF_ERROR(c.access().RequireMayAlter(table->owner, "table", table->name));
      SQL_RETURN_IF_ERROR(CheckPublishable({table, {}, nullptr}));
      SQL_ASSIGN_OR_RETURN(const PublicationMember member,
                           DefineMember(c, publication, *table, listed));
      const auto [entry, added] = members.emplace(table->id, member);
      if (!added) SQL_RETURN_IF_ERROR(CheckListedTwice(*table, entry->second, member));
    }
  }
  return members;
}

std::vector<Dependent> PublicationDependentsOf(const TableDescriptor& table,
                                               const ColumnDescriptor& column) {
  std::vector<Dependent> found;
  for (const PublicationMember& member : table.publications) {
    if (ReadsColumn(member.filter_sql, column.name) ||
        std::ranges::count(member.columns, column.id) > 0) {
      found.push_back({{Object::Kind::kPublicationMember, table.oid, member.oid}});
    }
  }
  return found;
}

SqlStatus CheckNotReadByRowFilter(const Context& c, const TableDescriptor& table,
                                  const ColumnDescriptor& column) {
  for (const PublicationMember& member : table.publications) {
    if (!ReadsColumn(member.filter_sql, column.name)) continue;
    return SqlStatus("0A000", "cannot alter type of a column used by a publication WHERE clause")
        .WithDetail(Describe(c, {Object::Kind::kPublicationMember, table.oid, member.oid}) +
                    " depends on column " + Quoted(column.name));
  }
  return {};
}

}  // namespace borealis::ddl
