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
};

// Returns "statements" (by total time), "waits" (for locks, the longest first) and "conflicts"
// (recent ones, grouped by row).
const std::vector<TopView>& TopViews();

// Returns an array with one object a row. A role sees what its privileges allow.
Result<kube::Json> RunTopView(sql_client::Connection& connection, const TopView& view, int limit);

}  // namespace borealis::plugin
