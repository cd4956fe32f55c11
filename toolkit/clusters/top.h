// The queries that show what a cluster is busy with. Each covers all writers.
#pragma once

#include <string>
#include <vector>

#include "common/sql_client/connection.h"
#include "operator/kube/api.h"

namespace borealis::plugin {

struct TopColumn {
  std::string key;  // in JSON
  std::string heading;
  bool number = false;
};

struct TopView {
  std::string name;
  std::vector<TopColumn> columns;
  std::string sql;  // $1 is the number of rows
  // Whether it is shown only when it is asked for. Such a view is empty on release 0.2.
  bool optional = false;
};

// Returns "statements" (by total time), "waits" (for locks, the longest first) and "conflicts"
// (recent ones, grouped by row); and the optional "writers" (what limits each) and "keys" (hot rows
// and delegated ranges).
const std::vector<TopView>& TopViews();

// Returns an array with one object a row. A role sees what its privileges allow.
Result<kube::Json> RunTopView(sql_client::Connection& connection, const TopView& view, int limit);

}  // namespace borealis::plugin
