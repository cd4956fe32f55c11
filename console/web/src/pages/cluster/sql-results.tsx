import { Button } from "@mantine/core";
import { Download } from "lucide-react";
import { memo } from "react";
import type { ScriptResult, ServerMessage, StatementResult } from "../../api/types";
import { type Column, Grid } from "../../components/grid";
import { Panel } from "../../components/layout";
import { Notice } from "../../components/states";
import { isNumberType, toCsv } from "../../lib/csv";
import { count, duration } from "../../lib/format";
import { planOf } from "../../lib/plan";
import { PlanTree } from "./sql-plan";

const CELL_CHARACTERS_MAX = 2000;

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
export const Results = memo(function Results({
  result,
  sql,
}: {
  result: ScriptResult;
  sql: string;
}) {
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
  const exportButton = (
    <Button
      variant="default"
      size="xs"
      leftSection={<Download size={14} />}
      onClick={() => download(statement)}
    >
      Export CSV
    </Button>
  );
  const plan = planOf(statement);
  if (plan) return <PlanTree plan={plan}>{exportButton}</PlanTree>;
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
      actions={exportButton}
    >
      <Grid label={title} columns={columns} rows={rows} />
    </Panel>
  );
}
