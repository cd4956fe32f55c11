#include "toolkit/clusters/top.h"

#include <utility>

namespace borealis::plugin {
namespace {

TopView StatementsView() {
  return {"statements",
          {{"totalMs", "TOTAL MS", true},
           {"calls", "CALLS", true},
           {"meanMs", "MEAN MS", true},
           {"maxMs", "MAX MS", true},
           {"rows", "ROWS", true},
           {"database", "DATABASE"},
           {"role", "ROLE"},
           {"query", "QUERY"}},
          R"(SELECT round(s.total_exec_time::numeric, 1), s.calls,
       round(s.mean_exec_time::numeric, 2), round(s.max_exec_time::numeric, 1), s.rows,
       d.datname, r.rolname, s.query
FROM pg_catalog.pg_stat_statements s
LEFT JOIN pg_catalog.pg_database d ON d.oid = s.dbid
LEFT JOIN pg_catalog.pg_roles r ON r.oid = s.userid
ORDER BY s.total_exec_time DESC LIMIT $1)"};
}

TopView WaitsView() {
  return {"waits",
          {{"seconds", "SECONDS", true},
           {"pid", "PID", true},
           {"lock", "LOCK"},
           {"database", "DATABASE"},
           {"role", "ROLE"},
           {"blockedBy", "BLOCKED BY", true},
           {"blockerState", "ITS STATE"},
           {"query", "QUERY"},
           {"blockerQuery", "ITS QUERY"}},
          R"(WITH sessions AS MATERIALIZED (SELECT * FROM pg_catalog.pg_stat_activity),
waiting AS MATERIALIZED (
  SELECT *, (pg_catalog.pg_blocking_pids(pid))[1] AS blocker
  FROM sessions WHERE wait_event_type = 'Lock' ORDER BY query_start LIMIT $1)
SELECT round(extract(epoch FROM clock_timestamp() - w.query_start), 1), w.pid, w.wait_event,
       w.datname, w.usename, w.blocker, b.state, w.query, b.query
FROM waiting w LEFT JOIN sessions b ON b.pid = w.blocker
ORDER BY w.query_start)"};
}

TopView ConflictsView() {
  return {"conflicts",
          {{"count", "COUNT", true},
           {"kind", "KIND"},
           {"waitedMs", "WAITED MS", true},
           {"secondsAgo", "SECONDS AGO", true},
           {"database", "DATABASE"},
           {"table", "TABLE"},
           {"key", "KEY"},
           {"query", "QUERY"}},
          R"(SELECT count(*), kind, sum(waited_ms),
       round(extract(epoch FROM clock_timestamp() - max(occurred_at))),
       datname, schema_name || '.' || table_name, key, max(query)
FROM borealis.conflicts
GROUP BY kind, datname, schema_name, table_name, key
ORDER BY 1 DESC, 4 LIMIT $1)"};
}

TopView WritersView() {
  return {"writers",
          {{"writer", "WRITER"},
           {"commits", "COMMITS/S", true},
           {"shared", "SHARED/S", true},
           {"lockRequests", "LOCK REQUESTS/S", true},
           {"cpuPercent", "CPU %", true},
           {"waiting", "WAITING", true},
           {"limitedBy", "LIMITED BY"}},
          R"(SELECT writer, round(commits_per_second), round(shared_per_second),
       round(lock_requests_per_second), round(100 * cpu),
       round((lock_holders + lock_requests + commits + read_rounds + member_reads)::numeric, 1),
       limited_by
FROM borealis.throughput ORDER BY cpu DESC, writer LIMIT $1)",
          /*optional=*/true};
}

// Takes the kinds in turn, so that many rows with short waits do not hide the ranges.
TopView KeysView() {
  return {"keys",
          {{"kind", "KIND"},
           {"waitedMs", "WAITED MS", true},
           {"locks", "LOCKS", true},
           {"loans", "LOANS", true},
           {"writers", "WRITERS"},
           {"database", "DATABASE"},
           {"table", "TABLE"},
           {"key", "KEY"}},
          R"(SELECT kind, sum(waited_ms), sum(locks), sum(loans),
       string_agg(writer, ', ' ORDER BY writer), datname, schema_name || '.' || table_name,
       CASE kind WHEN 'range' THEN concat(key, ' .. ', end_key) ELSE key END
FROM borealis.hot_keys
GROUP BY kind, datname, schema_name, table_name, index_name, key, end_key
ORDER BY row_number() OVER (PARTITION BY kind ORDER BY sum(waited_ms) DESC, sum(locks) DESC), 2 DESC
LIMIT $1)",
          /*optional=*/true};
}

}  // namespace

const std::vector<TopView>& TopViews() {
  static const std::vector<TopView> views = {StatementsView(), WaitsView(), ConflictsView(),
                                             WritersView(), KeysView()};
  return views;
}

Result<kube::Json> RunTopView(sql_client::Connection& connection, const TopView& view, int limit) {
  const sql_client::Answer answer =
      connection.Execute(view.sql, {std::to_string(limit)}, std::chrono::seconds(15));
  if (view.optional && answer.sqlstate == "42P01") return kube::Json::array();
  if (!answer.ok) {
    const bool lasting = answer.sqlstate.starts_with("42") || answer.sqlstate.starts_with("0A");
    return Status(lasting ? Code::kInvalidArgument : Code::kUnavailable,
                  "cannot read the " + view.name + ": " + answer.message);
  }
  kube::Json rows = kube::Json::array();
  for (const std::vector<std::string>& values : answer.rows) {
    kube::Json& row = rows.emplace_back(kube::Json::object());
    for (size_t i = 0; i < view.columns.size() && i < values.size(); ++i) {
      kube::Json value = values[i];
      if (view.columns[i].number) value = kube::Json::parse(values[i], nullptr, false);
      row[view.columns[i].key] = value.is_discarded() ? kube::Json() : std::move(value);
    }
  }
  return rows;
}

}  // namespace borealis::plugin
