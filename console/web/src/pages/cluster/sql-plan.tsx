import { CornerDownRight } from "lucide-react";
import type { ReactNode } from "react";
import { type Column, Grid } from "../../components/grid";
import { Panel } from "../../components/layout";
import { Pill } from "../../components/pill";
import { compact, count, duration } from "../../lib/format";
import { estimateRatio, type Plan, type PlanStep } from "../../lib/plan";

const MISESTIMATE_FACTOR = 10;
const INDENT_REM = 1.1;

const time = (ms: number | undefined) => duration(ms && ms / 1000);

function Step({ step }: { step: PlanStep }) {
  return (
    <div className="plan-step" style={{ marginLeft: `${step.depth * INDENT_REM}rem` }}>
      {step.depth > 0 && (
        <CornerDownRight size={14} role="img" aria-label={`Level ${step.depth}`} />
      )}
      <div>
        <b>{step.title}</b>
        {step.details.map((detail, i) => (
          <div key={i} className="mono muted">
            {detail}
          </div>
        ))}
      </div>
    </div>
  );
}

function ActualRows({ step }: { step: PlanStep }) {
  if (step.loops === 0) return <i className="muted">never ran</i>;
  const ratio = estimateRatio(step) ?? 1;
  const factor = Math.max(ratio, 1 / ratio);
  return (
    <>
      {factor >= MISESTIMATE_FACTOR && (
        <Pill tone="warn">{`${compact(factor)}× ${ratio > 1 ? "more" : "fewer"}`}</Pill>
      )}{" "}
      {count(step.actualRows)}
    </>
  );
}

function OwnTime({ step, planMs }: { step: PlanStep; planMs: number }) {
  const share = Math.min(1, planMs && (step.ownMs ?? 0) / planMs);
  return (
    <>
      {time(step.ownMs)}
      <div className="plan-bar" style={{ width: `${100 * share}%` }} />
    </>
  );
}

/** Shows a plan as an indented tree, with the measurements that its EXPLAIN has made. */
export function PlanTree({ plan, children }: { plan: Plan; children: ReactNode }) {
  const { steps, planningMs, executionMs } = plan;
  const planMs = steps[0]?.totalMs ?? 0;
  const measures: [keyof PlanStep, string, (step: PlanStep) => ReactNode][] = [
    ["estimatedRows", "Estimated rows", (step) => count(step.estimatedRows)],
    ["actualRows", "Actual rows", (step) => <ActualRows step={step} />],
    ["loops", "Loops", (step) => count(step.loops)],
    ["rowsRead", "Rows read", (step) => count(step.rowsRead)],
    ["totalMs", "Time", (step) => time(step.totalMs)],
    ["ownMs", "Own time", (step) => <OwnTime step={step} planMs={planMs} />],
  ];
  const columns: Column<PlanStep>[] = [
    { title: "Step", cell: (step) => <Step step={step} /> },
    ...measures
      .filter(([field]) => steps.some((step) => step[field] !== undefined))
      .map(([, title, cell]): Column<PlanStep> => ({ title, cell, kind: "number" })),
  ];
  const hints = [
    planningMs !== undefined && `Planned in ${time(planningMs)}`,
    executionMs !== undefined && `ran in ${time(executionMs)}`,
  ];
  return (
    <Panel title="Plan" hint={hints.filter(Boolean).join(", ")} actions={children}>
      <Grid label="Plan" columns={columns} rows={steps} />
    </Panel>
  );
}
