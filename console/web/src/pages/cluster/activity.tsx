import { Progress } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { Flame, Gauge, KeyRound, ListOrdered, LockOpen } from "lucide-react";
import { call, hasStatus } from "../../api/client";
import type { SqlConnection } from "../../api/sql";
import type { Cluster, Top, TopRow } from "../../api/types";
import { type Column, Grid } from "../../components/grid";
import { Panel } from "../../components/layout";
import { Empty, Loaded } from "../../components/states";
import { count, duration, NOTHING } from "../../lib/format";
import { LoginForm, SessionBar } from "./login";

const REFRESH_MS = 3000;
const STATEMENT_CHARACTERS_SHOWN = 160;

function text(title: string, key: string, kind: "code" | "short" = "short"): Column<TopRow> {
  return { title, kind, cell: (row) => row[key] || NOTHING };
}

function statement(title: string, key: string): Column<TopRow> {
  const cell = (row: TopRow) => {
    const sql = String(row[key] || NOTHING);
    if (sql.length <= STATEMENT_CHARACTERS_SHOWN) return sql;
    return (
      <details>
        <summary>{sql.replace(/\s+/g, " ").slice(0, STATEMENT_CHARACTERS_SHOWN / 2)}…</summary>
        {sql}
      </details>
    );
  };
  return { title, kind: "code", cell };
}

function figure(title: string, key: string, format = count, scale = 1): Column<TopRow> {
  const cell = (row: TopRow) => (row[key] == null ? NOTHING : format(Number(row[key]) * scale));
  return { title, kind: "number", cell };
}

export function ActivityTab(props: { cluster: Cluster; connection: SqlConnection }) {
  const { session, end } = props.connection;
  const top = useQuery({
    queryKey: ["top", session?.id],
    queryFn: () =>
      call<Top>("GET", "sql/top", { session: session?.id ?? "", views: "all" }).catch((error) => {
        if (hasStatus(error, 404)) end("The session has ended. Log in again.");
        throw error;
      }),
    enabled: session !== undefined,
    refetchInterval: REFRESH_MS,
  });
  if (!session) {
    const hint = "A role sees the statements of others only with pg_read_all_stats";
    return <LoginForm {...props} hint={hint} suggest="superuser" />;
  }
  return (
    <>
      <SessionBar connection={props.connection} />
      <Loaded query={top}>
        {({ statements, waits, conflicts, writers, keys }) => (
          <>
            <Limits rows={writers} />
            <Statements rows={statements} />
            <Waits rows={waits} />
            <HotRows rows={conflicts} />
            <HotKeys rows={keys} />
          </>
        )}
      </Loaded>
    </>
  );
}

function Limits({ rows }: { rows: TopRow[] }) {
  return (
    <Panel title="What limits throughput" hint="On each writer, in the last ten seconds">
      <Grid
        label="What limits throughput"
        rows={rows}
        empty={<Empty icon={Gauge} title="No writer reports its load" />}
        columns={[
          text("Writer", "writer"),
          text("Limited by", "limitedBy"),
          figure("Commits/s", "commits"),
          figure("Shared/s", "shared"),
          figure("Lock requests/s", "lockRequests"),
          figure("CPU", "cpuPercent", (percent) => `${percent}%`),
          figure("Waiting sessions", "waiting", String),
        ]}
      />
    </Panel>
  );
}

function HotKeys({ rows }: { rows: TopRow[] }) {
  const hint = "Rows that were waited for, and what each writer locks without asking the leader";
  return (
    <Panel title="Busiest keys and ranges" hint={hint}>
      <Grid
        label="Busiest keys and ranges"
        rows={rows}
        empty={<Empty icon={KeyRound} title="None in the last ten seconds" />}
        columns={[
          text("Database", "database"),
          text("Table", "table", "code"),
          text("Kind", "kind"),
          text("Key", "key", "code"),
          text("Writers", "writers"),
          figure("Locks", "locks"),
          figure("Lent", "loans"),
          figure("Waited", "waitedMs", duration, 1e-3),
        ]}
      />
    </Panel>
  );
}

function Statements({ rows }: { rows: TopRow[] }) {
  const sum = rows.reduce((total, row) => total + Number(row.totalMs), 0) || 1;
  const share = (row: TopRow) => (
    <Progress
      w={90}
      color="teal.6"
      aria-label="Share of time"
      value={(100 * Number(row.totalMs)) / sum}
    />
  );
  return (
    <Panel title="Top statements" hint="By total time on all writers, since they started">
      <Grid
        label="Top statements"
        rows={rows}
        empty={<Empty icon={ListOrdered} title="No statements yet" />}
        columns={[
          statement("Statement", "query"),
          { title: "Share", cell: share },
          figure("Total", "totalMs", duration, 1e-3),
          figure("Calls", "calls"),
          figure("Mean", "meanMs", duration, 1e-3),
          figure("Longest", "maxMs", duration, 1e-3),
          figure("Rows", "rows"),
          text("Database", "database"),
          text("Role", "role"),
        ]}
      />
    </Panel>
  );
}

function Waits({ rows }: { rows: TopRow[] }) {
  return (
    <Panel title="Lock waits" hint="Sessions that wait at this moment">
      <Grid
        label="Lock waits"
        rows={rows}
        empty={<Empty icon={LockOpen} title="Nobody is waiting for a lock" />}
        columns={[
          figure("For", "seconds", duration),
          text("Process", "pid"),
          statement("Statement", "query"),
          text("Blocked by", "blockedBy"),
          text("Its state", "blockerState"),
          statement("Its statement", "blockerQuery"),
        ]}
      />
    </Panel>
  );
}

function HotRows({ rows }: { rows: TopRow[] }) {
  return (
    <Panel title="Hot rows" hint="Recent conflicts and long waits, by row">
      <Grid
        label="Hot rows"
        rows={rows}
        empty={<Empty icon={Flame} title="No recent conflicts" />}
        columns={[
          text("Database", "database"),
          text("Table", "table", "code"),
          text("Key", "key", "code"),
          text("Kind", "kind"),
          figure("Times", "count"),
          figure("Waited", "waitedMs", duration, 1e-3),
          figure("Last seen", "secondsAgo", (seconds) => `${count(seconds)} s ago`),
          statement("Statement", "query"),
        ]}
      />
    </Panel>
  );
}
