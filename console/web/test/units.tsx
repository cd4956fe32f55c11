// Run by tests/console/test_web.
import assert from "node:assert/strict";
import { test } from "node:test";
import { MantineProvider } from "@mantine/core";
import { renderToStaticMarkup } from "react-dom/server";
import type { PodMetrics, Scrape } from "../src/api/types";
import { differences, needsRestart } from "../src/lib/cluster";
import { toCsv } from "../src/lib/csv";
import { byPod, diskShare, diskUsed, lagOf, latency, rate, total } from "../src/lib/series";
import { Results } from "../src/pages/cluster/sql-results";
import "./pages";
import "./plans";

const [TEXT, NUMERIC] = [25, 1700];

const csvCell = (value: string | null, type = TEXT) =>
  toCsv({ columns: [{ name: "c", type }], rows: [[value]] }).slice('\ufeff"c"\r\n'.length, -2);

test("a CSV cell that could be a formula stays text", () => {
  const formulas = ["=1+1", "+1", "-1", "@SUM(A1)", " =1", "\u00a0=1", "＝1", "=cmd|' /c x'!A0"];
  for (const formula of formulas) assert.equal(csvCell(formula), `"'${formula}"`);
  assert.equal(csvCell("\t=1"), `"'\t'=1"`);
  assert.equal(csvCell("a;=1\n=2"), `"a;'=1\n'=2"`);
  assert.equal(csvCell('a";"=1'), `"a"";'""=1"`);
  assert.equal(csvCell("-Infinity", NUMERIC), `"'-Infinity"`);
  assert.equal(toCsv({ columns: [{ name: "=A1", type: TEXT }], rows: [] }), `\ufeff"'=A1"\r\n`);
});

test("other CSV cells keep their values", () => {
  assert.equal(csvCell('a,"b"\nc-d'), '"a,""b""\nc-d"');
  assert.equal(csvCell("-1.50", NUMERIC), "-1.50");
  assert.equal(csvCell(""), '""');
  assert.equal(csvCell(null), "");
});

test("markup in names, rows and messages is shown as text", () => {
  const markup = "<img src=x onerror=alert(1)>";
  const message = {
    severity: "ERROR",
    sqlstate: "",
    message: markup,
    detail: markup,
    hint: markup,
  };
  const statement = { tag: "SELECT 1", columns: [{ name: markup, type: TEXT }], rowCount: 1 };
  const html = renderToStaticMarkup(
    <MantineProvider>
      <Results
        sql=""
        result={{
          statements: [{ ...statement, rows: [[markup]] }],
          notices: [],
          error: { ...message, position: 0 },
          transaction: "idle",
          lost: false,
          seconds: 0,
        }}
      />
    </MantineProvider>,
  );
  assert.doesNotMatch(html, /<img/);
  assert.equal(html.split("&lt;img src=x").length - 1, 5);
});

function scrape(second: number, ...pods: Partial<PodMetrics>[]): Scrape {
  const timeMs = second * 1000;
  return {
    timeMs,
    pods: pods.map((pod, i) => ({ name: `p${i}`, role: "writer", timeMs, ...pod })),
  };
}

test("rates leave out restarts, silent pods and pauses", () => {
  const scrapes = [
    scrape(0, { commits: 100 }, { commits: 0 }),
    scrape(2, { commits: 300 }, { commits: 20 }),
    scrape(4, { commits: 5 }, { commits: 60 }),
    scrape(6, { error: "down" }, { error: "down" }),
    scrape(8, { commits: 50 }, { commits: 70 }),
    scrape(100, { commits: 900 }, { commits: 900 }),
  ];
  assert.deepEqual(total("", scrapes, rate("commits")).values, [null, 110, 20, null, null, null]);
});

test("percentiles combine pods that expose different buckets", () => {
  const scrapes = [
    scrape(0, { commitTimes: { 1: 10, "+Inf": 10 } }, { commitTimes: { 1: 10, "+Inf": 10 } }),
    scrape(
      1,
      { commitTimes: { 1: 90, "+Inf": 90 } },
      { commitTimes: { 1: 10, 2: 10, 4: 30, "+Inf": 30 } },
    ),
  ];
  assert.deepEqual(latency("commit", 40, scrapes).values, [null, 0.5]);
  assert.deepEqual(latency("commit", 90, scrapes).values, [null, 3]);
});

test("lag is what the leader reports", () => {
  const now = scrape(0, { leader: 0, lag: { 1: 0 } }, { leader: 1, lag: { 1: 7 } });
  assert.equal(lagOf(now, { id: 1, name: "p0" }), 7);
  assert.equal(lagOf(now, { id: 2, name: "p1" }), 0);
  assert.equal(lagOf(scrape(0, { leader: 0 }), { id: 1, name: "p0" }), null);
});

test("disk use is the size of the volume less its free space", () => {
  const scrapes = [
    scrape(
      0,
      { diskBytes: 100, diskFreeBytes: 75 },
      { diskBytes: 100, diskFreeBytes: 0 },
      { diskBytes: 0, diskFreeBytes: 0 },
      { error: "down" },
    ),
  ];
  const latest = (read: typeof diskUsed) =>
    byPod(scrapes, read, () => true).map((line) => line.values[0]);
  assert.deepEqual(latest(diskUsed), [25, 100, null, null]);
  assert.deepEqual(latest(diskShare), [0.25, 1, null, null]);
});

test("parameters differ by their text", () => {
  assert.deepEqual(differences({ a: 1, b: "x" }, { a: "1", constructor: true }), [
    { name: "b", before: "x", after: undefined },
    { name: "constructor", before: undefined, after: "true" },
  ]);
  const names = ["work_mem", "writer.log-level", "storage.block-cache", "max_connections"];
  assert.deepEqual(names.map(needsRestart), [false, false, true, true]);
});
