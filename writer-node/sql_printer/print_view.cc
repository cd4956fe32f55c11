#include "writer-node/sql_printer/print_view.h"

#include "common/sql/sqlstate.h"
#include "writer-node/binder/guard.h"
#include "writer-node/binder/views.h"
#include "writer-node/catalog/view_definition.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/parser/parser.h"
#include "writer-node/sql_printer/print_query.h"

namespace borealis::binder {

sql::SqlResult<std::string> PrintView(sql::SessionContext* session,
                                      const catalog::SnapshotPtr& catalog,
                                      const catalog::TableDescriptor& view, bool pretty) {
  const std::optional<catalog::PinnedQuery> pinned = catalog::DecodeViewDefinition(view.view.sql);
  if (!pinned) {
    return sql::SqlStatus("XX001", "the definition of view \"" + view.name + "\" cannot be read");
  }
  SQL_ASSIGN_OR_RETURN(const auto parsed, parser::Parse(pinned->sql));
  std::vector<BoundColumn> outputs;
  std::vector<std::string> names;
  for (const catalog::ColumnDescriptor& column : catalog::VisibleColumns(view)) {
    outputs.push_back({-1, column.name, column.type()});
    names.push_back(column.name);
  }
  BindOptions options;
  options.catalog = catalog;
  options.search_path = pinned->search_path;
  Binder binder(options);
  binder.view_ = &*pinned;
  binder.defining_view_ = true;  // it may read materialized views that are not populated
  QueryPrinter printer(session, binder, pinned->sql, pretty);
  // The text as it was written, with the present names, serves where the printer gives up. It means
  // the same, but lacks PostgreSQL's layout.
  const auto as_written = [&] {
    return " " + catalog::ViewQueryText(view.view.sql, *catalog, names) + ";";
  };
  try {
    printer.PrintQuery(static_cast<const parser::SelectStmt&>(*parsed[0].statement), nullptr,
                       QueryPrinter::Names::kGiven, outputs);
  } catch (const UnprintableQuery&) {
    return as_written();
  } catch (const BindFailure&) {
    return as_written();
  }
  return printer.Take() + ";";
}

sql::SqlResult<std::string> PrintViewTree(const catalog::SnapshotPtr& catalog,
                                          const catalog::TableDescriptor& view) {
  BindOptions options;
  options.catalog = catalog;
  sql::SqlResult<std::string> printed = Guard<std::string>(options, [&] {
    Binder binder(options);
    binder.defining_view_ = true;
    // The columns of a system view come from no table.
    const QueryPtr query = view.is_virtual ? std::make_unique<Query>() : ExpandView(binder, view);
    query->outputs.resize(view.visible_columns());
    std::string tree = "({QUERY :commandType 1 :targetList (";
    for (size_t i = 0; i < query->outputs.size(); ++i) {
      tree += (i > 0 ? " " : "") + ("{TARGETENTRY :resno " + std::to_string(i + 1)) + " :resname ";
      for (const char c : view.columns[i].name) {
        if (std::string_view(" \t\n(){}\\").find(c) != std::string_view::npos) tree += '\\';
        tree += c;
      }
      tree += " :resorigtbl " + std::to_string(query->outputs[i].table_oid) + " :resorigcol " +
              std::to_string(query->outputs[i].attnum) + " :resjunk false}";
    }
    return tree + ") :override 0})";
  });
  if (printed.ok() || catalog->present() == nullptr) return printed;
  // The past has today's views, which may name what did not exist then.
  return sql::SqlStatus(sql::sqlstate::kObjectNotInPrerequisiteState,
                        "the query of view \"" + view.name + "\" cannot be read in the past")
      .WithDetail(printed.status().message());
}

sql::SqlResult<std::string> PrintPolicyCondition(sql::SessionContext* session,
                                                 const catalog::SnapshotPtr& catalog,
                                                 const catalog::ViewDefinition& condition,
                                                 bool pretty) {
  const std::optional<catalog::PinnedQuery> decoded = catalog::DecodeViewDefinition(condition.sql);
  if (!decoded)
    return sql::SqlStatus(sql::sqlstate::kDataCorrupted,
                          "the condition of a policy cannot be read");
  const catalog::PinnedQuery& pinned = *decoded;
  SQL_ASSIGN_OR_RETURN(const auto parsed, parser::Parse(pinned.sql));
  BindOptions options;
  options.catalog = catalog;
  options.search_path = pinned.search_path;
  Binder binder(options);
  binder.view_ = &pinned;
  binder.defining_view_ = true;
  QueryPrinter printer(session, binder, pinned.sql, pretty);
  const std::string as_written = pinned.sql.substr(pinned.sql.find(" WHERE ") + sizeof(" WHERE"));
  try {
    printer.PrintCondition(static_cast<const parser::SelectStmt&>(*parsed[0].statement));
  } catch (const UnprintableQuery&) {
    return as_written;
  } catch (const BindFailure&) {
    return as_written;
  }
  return printer.Take();
}

}  // namespace borealis::binder
