import { Button, Stack } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { Play, Square, Table2 } from "lucide-react";
import { useRef } from "react";
import { call, hasStatus } from "../../api/client";
import { useSqlConnection } from "../../api/sql";
import type { Cluster, ScriptResult } from "../../api/types";
import { Pill } from "../../components/pill";
import { type Draft, SqlEditor } from "../../components/sql-editor";
import { Empty, ErrorNotice, Loading, Notice } from "../../components/states";
import { explain } from "../../lib/explain";
import { LoginForm, SessionBar } from "./login";
import { Results } from "./sql-results";

type Action = "run" | "explain" | "analyze";

/** The editor's session, text and latest result. */
export function useWorksheet(cluster: Cluster) {
  const connection = useSqlConnection(cluster);
  const draft = useRef<Draft>({ text: "", selection: "" });
  const script = useMutation({
    mutationFn: ({ session, sql, action }: { session: string; sql: string; action: Action }) => {
      const run = (sql: string) => call<ScriptResult>("POST", "sql/run", { session }, { sql });
      return action === "run" ? run(sql) : explain(run, sql, action === "analyze");
    },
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
  const start = (action: Action) => {
    const sql = draft.current.selection || draft.current.text;
    if (sql.trim() && !isPending) script.mutate({ session, sql, action });
  };
  const run = () => start("run");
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
          <Button variant="default" disabled={isPending} onClick={() => start("explain")}>
            Explain
          </Button>
          <Button
            variant="default"
            disabled={isPending}
            onClick={() => start("analyze")}
            title="Runs the statement, and rolls its changes back"
          >
            Explain analyze
          </Button>
          <span className="muted">Ctrl+Enter runs the selection, or everything</span>
          {data?.transaction === "open" && <Pill tone="warn">In a transaction</Pill>}
          {data?.transaction === "failed" && <Pill tone="bad">Failed transaction: ROLLBACK</Pill>}
        </SessionBar>
      </Stack>
      <ErrorNotice error={error ?? (isPending ? cancel.error : null)} />
      {isPending && <Loading />}
      {data && variables?.action === "analyze" && !data.error && (
        <Notice tone="info">The statement has run, and its changes were rolled back.</Notice>
      )}
      {data && <Results result={data} sql={variables?.sql ?? ""} />}
      {!variables && <Empty icon={Table2} title="Results appear here" />}
    </>
  );
}

const NOT_RUN = { data: undefined, error: null, isPending: false, variables: undefined };
