import { Equal } from "lucide-react";
import { type Difference, needsRestart } from "../lib/cluster";
import { Grid } from "./grid";
import { Pill } from "./pill";
import { Empty } from "./states";

export function TakesEffect({ name }: { name: string }) {
  return needsRestart(name) ? (
    <Pill tone="warn">At restart</Pill>
  ) : (
    <Pill tone="none">At once</Pill>
  );
}

const orDefault = (value?: string) => value ?? <i className="muted">default</i>;

export function Differences(props: { rows: Difference[]; before?: string; after?: string }) {
  return (
    <Grid
      label="Differences"
      rows={props.rows}
      empty={<Empty icon={Equal} title="No differences" />}
      columns={[
        { title: "Parameter", kind: "code", cell: (row) => row.name },
        { title: props.before ?? "Before", kind: "code", cell: (row) => orDefault(row.before) },
        { title: props.after ?? "After", kind: "code", cell: (row) => orDefault(row.after) },
        { title: "Takes effect", cell: (row) => <TakesEffect name={row.name} /> },
      ]}
    />
  );
}
