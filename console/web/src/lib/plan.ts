import type { StatementResult } from "../api/types";

/** One node of a plan. Rows are for one loop, as in EXPLAIN; times are for all loops. */
export interface PlanStep {
  depth: number;
  title: string;
  details: string[];
  estimatedRows?: number;
  actualRows?: number;
  loops?: number;
  rowsRead?: number;
  totalMs?: number;
  /** Without the time of the steps that feed it. */
  ownMs?: number;
}

export interface Plan {
  /** Each step is followed by those below it. */
  steps: PlanStep[];
  planningMs?: number;
  executionMs?: number;
}

type Node = Record<string, unknown>;

const JSON_TYPE = 114;
const IN_TITLE = ["Node Type", "Join Type", "Index Name", "Relation Name", "Alias", "Subplan Name"];
const NO_DETAIL = /^(Actual |Plan |Plans$|Parent Relationship$|Rows Read$|(Startup|Total) Cost$)/;

const isNode = (value: unknown): value is Node => typeof value === "object" && value !== null;
const numberOf = (value: unknown) => (typeof value === "number" ? value : undefined);
const textOf = (value: unknown): string =>
  Array.isArray(value)
    ? value.map(textOf).join(", ")
    : isNode(value)
      ? JSON.stringify(value)
      : String(value ?? "");

function titleOf(node: Node): string {
  const [type, join, index, table, alias, subplan] = IN_TITLE.map((key) => textOf(node[key]));
  const parts = [
    subplan && `${subplan}:`,
    type,
    join && `(${join})`,
    index && `using ${index}`,
    table && `on ${table}`,
    alias !== table && alias,
  ];
  return parts.filter(Boolean).join(" ");
}

function totalMs(node: Node): number | undefined {
  const perLoop = numberOf(node["Actual Total Time"]);
  return perLoop && perLoop * (numberOf(node["Actual Loops"]) ?? 1);
}

function stepsOf(node: Node, depth: number): PlanStep[] {
  const children = Array.isArray(node.Plans) ? node.Plans.filter(isNode) : [];
  // Sub-selects are listed under the root, whichever step runs them, so their time stays in that.
  const inputs = children.filter((child) => child["Parent Relationship"] !== "SubPlan");
  const inputMs = inputs.reduce((sum, input) => sum + (totalMs(input) ?? 0), 0);
  const total = totalMs(node);
  const step: PlanStep = {
    depth,
    title: titleOf(node),
    details: Object.entries(node)
      .filter(([key]) => !IN_TITLE.includes(key) && !NO_DETAIL.test(key))
      .map(([key, value]) => `${key}: ${textOf(value)}`),
    estimatedRows: numberOf(node["Plan Rows"]),
    actualRows: numberOf(node["Actual Rows"]),
    loops: numberOf(node["Actual Loops"]),
    rowsRead: numberOf(node["Rows Read"]),
    totalMs: total,
    ownMs: total && Math.max(0, total - inputMs),
  };
  return [step, ...children.flatMap((child) => stepsOf(child, depth + 1))];
}

/** Returns the plan in the result of EXPLAIN (FORMAT JSON), and nothing for any other result. */
export function planOf({ tag, columns, rows }: StatementResult): Plan | undefined {
  const text = rows[0]?.[0];
  if (tag !== "EXPLAIN" || columns[0]?.type !== JSON_TYPE || !text) return undefined;
  let query: unknown;
  try {
    query = JSON.parse(text)[0];
  } catch {
    return undefined; // The result is then shown as it is.
  }
  if (!isNode(query) || !isNode(query.Plan)) return undefined;
  return {
    steps: stepsOf(query.Plan, 0),
    planningMs: numberOf(query["Planning Time"]),
    executionMs: numberOf(query["Execution Time"]),
  };
}

/** Returns actual over estimated rows, or nothing for a step that has not run. */
export function estimateRatio({ estimatedRows, actualRows, loops }: PlanStep): number | undefined {
  if (!loops || estimatedRows === undefined || actualRows === undefined) return undefined;
  return Math.max(actualRows, 1) / Math.max(estimatedRows, 1);
}
