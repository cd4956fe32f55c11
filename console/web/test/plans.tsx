// Run with units.tsx.
import assert from "node:assert/strict";
import { test } from "node:test";
import { MantineProvider } from "@mantine/core";
import { renderToStaticMarkup } from "react-dom/server";
import type { ScriptResult } from "../src/api/types";
import { explain, isOneStatement } from "../src/lib/explain";
import { planOf } from "../src/lib/plan";
import { Results } from "../src/pages/cluster/sql-results";

const MARKUP = "<img src=x onerror=alert(1)>";
const DONE: ScriptResult = {
  statements: [],
  notices: [],
  transaction: "idle",
  lost: false,
  seconds: 0,
};

const node = (type: string, estimated: number, actual: number, loops: number, ms: number) => ({
  "Node Type": type,
  "Plan Rows": estimated,
  "Actual Rows": actual,
  "Actual Loops": loops,
  "Actual Total Time": ms,
});
const outer = { ...node("Seq Scan", 1, 4, 1, 2), "Relation Name": MARKUP, Filter: MARKUP };
const join = {
  ...node("Nested Loop", 2, 100, 1, 10),
  Plans: [outer, node("Index Scan", 20, 25, 4, 1.5), node("Sort", 500, 0, 0, 0)],
};
const EXPLAINED = {
  tag: "EXPLAIN",
  columns: [{ name: "QUERY PLAN", type: 114 }],
  rows: [[JSON.stringify([{ Plan: join, "Execution Time": 11 }])]],
  rowCount: 1,
};

test("a step's own time leaves out all loops of its inputs", () => {
  const times = planOf(EXPLAINED)?.steps.map((step) => [step.depth, step.totalMs, step.ownMs]);
  assert.deepEqual(times, [
    [0, 10, 2],
    [1, 2, 2],
    [1, 6, 6],
    [1, 0, 0],
  ]);
  assert.equal(planOf({ ...EXPLAINED, tag: "SELECT 1" }), undefined);
  assert.equal(planOf({ ...EXPLAINED, rows: [['[{"Plan": {']] }), undefined);
});

test("a plan marks bad estimates, and shows markup as text", () => {
  const html = renderToStaticMarkup(
    <MantineProvider>
      <Results sql="" result={{ ...DONE, statements: [EXPLAINED] }} />
    </MantineProvider>,
  );
  assert.deepEqual(html.match(/\d+× (more|fewer)|never ran/g), ["50× more", "never ran"]);
  assert.doesNotMatch(html, /<img/);
  assert.equal(html.split("&lt;img src=x").length - 1, 2);
});

test("only one statement is explained", () => {
  for (const sql of ["SELECT 1;\n", "SELECT ';a', \"b;c\" -- d;e", "SELECT $1; -- done"]) {
    assert.ok(isOneStatement(sql), sql);
  }
  const hidden = ["E'\\''", "$$'$$", "1 /* ' */", "1 -- '\r"];
  for (const value of ["1", ...hidden]) {
    assert.ok(!isOneStatement(`SELECT ${value}; DELETE FROM t; COMMIT -- '`), value);
  }
});

/** Returns what EXPLAIN ANALYZE sends after it has asked for the state, and its result. */
async function analyzed(transaction: "idle" | "open", fails: boolean) {
  const sent: string[] = [];
  const error = { severity: "ERROR", sqlstate: "", message: "", detail: "", hint: "" };
  const run = async (sql: string): Promise<ScriptResult> => {
    sent.push(sql);
    if (!fails || !sql.includes("DELETE")) return { ...DONE, transaction };
    return {
      ...DONE,
      transaction: "failed",
      error: { ...error, position: sql.indexOf("t -") + 1 },
    };
  };
  return { result: await explain(run, "DELETE FROM t -- all", true), sent: sent.slice(1) };
}

test("EXPLAIN ANALYZE is rolled back, and keeps an open transaction", async () => {
  const statement = "EXPLAIN (ANALYZE, FORMAT JSON) DELETE FROM t -- all\n;";
  assert.deepEqual((await analyzed("idle", false)).sent, ["BEGIN", `${statement}ROLLBACK`]);
  const { sent, result } = await analyzed("open", true);
  const undo = "ROLLBACK TO console_explain; RELEASE console_explain";
  assert.deepEqual(sent, ["SAVEPOINT console_explain", statement + undo, undo]);
  assert.deepEqual([result.transaction, result.error?.position], ["open", 13]);
  await assert.rejects(
    explain(() => assert.fail("sent"), "SELECT 1; COMMIT", true),
    /one statement/,
  );
});
