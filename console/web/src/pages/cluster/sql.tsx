import { Button, Stack } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { Download, Play, Square, Table2 } from "lucide-react";
import { memo, useRef } from "react";
import { call, hasStatus } from "../../api/client";
import { useSqlConnection } from "../../api/sql";
import type { Cluster, ScriptResult, ServerMessage, StatementResult } from "../../api/types";
import { type Column, Grid } from "../../components/grid";
import { Panel } from "../../components/layout";
import { Pill } from "../../components/pill";
import { type Draft, SqlEditor } from "../../components/sql-editor";
import { Empty, ErrorNotice, Loading, Notice } from "../../components/states";
import { isNumberType, toCsv } from "../../lib/csv";
import { count, duration } from "../../lib/format";
import { LoginForm, SessionBar } from "./login";

const CELL_CHARACTERS_MAX = 2000;

/** The editor's session, text and latest result. */
export function useWorksheet(cluster: Cluster) {
  const connection = useSqlConnection(cluster);
  const draft = useRef<Draft>({ text: "", selection: "" });
  const script = useMutation({
    mutationFn: ({ session, sql }: { session: string; sql: string }) =>
      call<ScriptResult>("POST", "sql/run", { session }, { sql }),
    onSuccess: ({ lost, error }) => {
      if (!lost) return;
      connection.end(
        `The session was lost: ${error?.message}. Check whether your statements took effect.`,
      );
    },
    onError: (error) => {
      if (!hasStatus(error, 404)) return;
      connection.end(
        "The session had ended, so nothing was run. An open transaction is rolled back.",
      );
    },
  });
  return { connection, draft, script };
}

export function SqlTab(props: { cluster: Cluster; worksheet: ReturnType<typeof useWorksheet> }) {
  const { connection, draft, script } = props.worksheet;
  const session = connection.session?.id;
  const cancel = useMutation({
    mutationFn: (session: string) => call("POST", "sql/cancel", { session }),
  });
  if (!session) {
    const hint = "Statements run with the privileges of this role";
    return (
      <LoginForm
        cluster={props.cluster}
        connection={connection}
        hint={hint}
        suggest="application"
      />
    );
  }
  // The outcome of an earlier session says nothing about this one.
  const { data, error, isPending, variables } =
    script.variables?.session === session ? script : NOT_RUN;
  const run = () => {
    const sql = draft.current.selection || draft.current.text;
    if (sql.trim() && !isPending) script.mutate({ session, sql });
  };
  return (
    <>
      <Stack className="panel" gap="sm">
        <SqlEditor draft={draft} onRun={run} />
        <SessionBar connection={connection}>
          <Button
            leftSection={isPending ? <Square size={14} /> : <Play size={14} />}
            color={isPending ? "red" : undefined}
            onClick={isPending ? () => cancel.mutate(session) : run}
          >
            {isPending ? "Cancel" : "Run"}
          </Button>
          <span className="muted">Ctrl+Enter runs the selection, or everything</span>
          {data?.transaction === "open" && <Pill tone="warn">In a transaction</Pill>}
          {data?.transaction === "failed" && <Pill tone="bad">Failed transaction: ROLLBACK</Pill>}
        </SessionBar>
      </Stack>
      <ErrorNotice error={error ?? (isPending ? cancel.error : null)} />
      {isPending && <Loading />}
      {data && <Results result={data} sql={variables?.sql ?? ""} />}
      {!variables && <Empty icon={Table2} title="Results appear here" />}
    </>
  );
}

const NOT_RUN = { data: undefined, error: null, isPending: false, variables: undefined };

function Message({ message, sql }: { message: ServerMessage; sql: string }) {
  const { severity, sqlstate, position, detail, hint } = message;
  const failed = severity === "ERROR" || severity === "FATAL";
  const line = [...sql].slice(0, position - 1).filter((character) => character === "\n").length + 1;
  const title = `${severity}${failed ? ` ${sqlstate}` : ""}: ${message.message}`;
  return (
    <Notice tone={failed ? "bad" : "info"} title={title}>
      {[position > 0 && `In line ${line}.`, detail, hint].filter(Boolean).join("\n")}
    </Notice>
  );
}

// The cluster's page renders at every poll, which a thousand rows must not follow.
const Results = memo(function Results({ result, sql }: { result: ScriptResult; sql: string }) {
  const { statements, notices, error, seconds } = result;
  const tags = statements.slice(-20).map((statement) => statement.tag);
  const cut = statements.length > tags.length ? ["…"] : [];
  return (
    <>
      {[...notices, ...(error ? [error] : [])].map((message, i) => (
        <Message key={i} message={message} sql={sql} />
      ))}
      {!error && (
        <Notice tone="good">{[...cut, ...tags, `done in ${duration(seconds)}`].join(" · ")}</Notice>
      )}
      {statements
        .filter((statement) => statement.columns.length > 0)
        .map((statement, i) => (
          <Rows key={i} title={`Result ${i + 1}`} statement={statement} />
        ))}
    </>
  );
});

function download(statement: StatementResult) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([toCsv(statement)], { type: "text/csv" }));
  link.download = "result.csv";
  link.click();
  URL.revokeObjectURL(link.href);
}

function Cell({ value }: { value: string | null | undefined }) {
  if (value == null) return <i className="muted">NULL</i>;
  return value.length > CELL_CHARACTERS_MAX ? `${value.slice(0, CELL_CHARACTERS_MAX)}…` : value;
}

function Rows({ title, statement }: { title: string; statement: StatementResult }) {
  const { rows, rowCount } = statement;
  const columns = statement.columns.map(
    ({ name, type }, i): Column<(string | null)[]> => ({
      title: name,
      kind: isNumberType(type) ? "number" : "code",
      cell: (row) => <Cell value={row[i]} />,
    }),
  );
  const all = `${count(rowCount)} ${rowCount === 1 ? "row" : "rows"}`;
  return (
    <Panel
      title={title}
      hint={
        rows.length < rowCount
          ? `Only the first ${count(rows.length)} of ${all} are shown and exported`
          : all
      }
      actions={
        <Button
          variant="default"
          size="xs"
          leftSection={<Download size={14} />}
          onClick={() => download(statement)}
        >
          Export CSV
        </Button>
      }
    >
      <Grid label={title} columns={columns} rows={rows} />
    </Panel>
  );
}
