// Lets SQL functions read the system views that they are the other form of.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "common/sql/functions.h"
#include "common/sql/session_context.h"

namespace borealis::sql {

struct ViewQuery {
  std::string_view view;  // in pg_catalog
  std::vector<std::string_view> columns;
  std::string_view key_column = {};  // an integer or OID that must equal `key`; empty for all rows
  int64_t key = 0;
};

// A SessionContext that has such views is also a SystemViews.
class SystemViews {
 public:
  virtual ~SystemViews() = default;
  // Requires that the view and its columns exist. It hides from the current role what the view
  // does, but needs no privilege on the view.
  virtual SqlResult<std::vector<Row>> ReadView(const ViewQuery& query) = 0;
  // Makes the transaction ask for the usage counters again.
  virtual void ClearUsageSnapshot() = 0;
  // Resets those of a relation or, for 0, of the database. Fails with 42501 unless the current role
  // may execute `caller`.
  virtual SqlStatus ResetUsage(const Function& caller, uint32_t relation) = 0;
};

inline SqlResult<SystemViews*> ViewsOf(const EvalContext& context) {
  auto* const views = dynamic_cast<SystemViews*>(context.session);
  if (views == nullptr) return FeatureNotSupported("reading a system view here");
  return views;
}

inline SqlResult<std::vector<Row>> ReadView(const EvalContext& context, const ViewQuery& query) {
  SQL_ASSIGN_OR_RETURN(SystemViews* const views, ViewsOf(context));
  return views->ReadView(query);
}

}  // namespace borealis::sql
