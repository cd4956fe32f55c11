#include "writer-node/session/usage/session_views.h"

#include "common/env/loop_lock.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/executor/give_way.h"
#include "writer-node/pg_catalog/reader.h"
#include "writer-node/session/usage/cluster_usage.h"
#include "writer-node/session/usage/session_usage.h"

namespace borealis::session {

sql::SqlResult<std::vector<sql::Row>> SessionViews::ReadView(const sql::ViewQuery& query) {
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(views_runner_.functions().CheckCancel());
  env::HoldLoopLock();  // the check may have released it
  const catalog::SnapshotPtr snapshot = views_runner_.LookupCatalog();
  const catalog::TablePtr view = catalog::FindVirtualTable("pg_catalog", query.view);
  const auto position = [&view](std::string_view name) {
    const catalog::ColumnDescriptor* const column = view->FindColumn(name);
    BOREALIS_CHECK(column != nullptr);
    return static_cast<size_t>(column - view->columns.data());
  };
  catalog::VirtualContext context = tables_;
  context.catalog = snapshot.get();
  context.give_way = [] { executor::GiveWay(); };
  context.needed.resize(view->columns.size());
  for (const std::string_view column : query.columns) context.needed[position(column)] = true;
  context.activity = [this]() -> sql::SqlResult<std::vector<catalog::ActivityRow>> {
    if (activity_.empty()) {
      SQL_ASSIGN_OR_RETURN(activity_, tables_.activity());
    }
    return activity_;
  };
  catalog::VirtualTableReader reader(*view, std::move(context));
  SQL_ASSIGN_OR_RETURN(const auto* const found,
                       query.key_column.empty()
                           ? reader.All()
                           : reader.Lookup(position(query.key_column), sql::Datum::Int(query.key)));
  std::vector<sql::Row> rows(found->size());
  for (const std::string_view column : query.columns) {
    const size_t at = position(column);
    for (size_t i = 0; i < rows.size(); ++i) rows[i].push_back((*found)[i][at]);
  }
  return rows;
}

void SessionViews::ClearUsageSnapshot() {
  ForgetActivity();
  SessionUsage::Of(views_runner_).ClearSnapshot();
}

sql::SqlStatus SessionViews::ResetUsage(const sql::Function& caller, uint32_t relation) {
  env::HoldLoopLock();
  const catalog::SnapshotPtr snapshot = views_runner_.StatementCatalog();
  SQL_RETURN_IF_ERROR(catalog::RoleAccess(*snapshot, views_runner_.rights())
                          .RequireUseOf(catalog::SystemFunction(caller.name, caller.args)));
  SQL_RETURN_IF_BASE_ERROR(
      views_runner_.manager().usage().Reset(snapshot->database().oid, relation));
  return {};
}

}  // namespace borealis::session
