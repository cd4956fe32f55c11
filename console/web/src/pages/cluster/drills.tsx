import {
  Anchor,
  Button,
  Checkbox,
  NativeSelect,
  NumberInput,
  SimpleGrid,
  Stack,
} from "@mantine/core";
import { Play, Zap } from "lucide-react";
import { useState } from "react";
import { clusterQuery, createObject, useObjectsOf, usePreview, useSession } from "../../api/hooks";
import type { Cluster, Drill, DrillResult } from "../../api/types";
import { Chart } from "../../components/chart";
import { Dialog } from "../../components/dialog";
import { byUid, Grid } from "../../components/grid";
import { Figures, Panel } from "../../components/layout";
import { Manifest } from "../../components/manifest";
import { Phase } from "../../components/pill";
import { Empty, Loaded, Notice } from "../../components/states";
import { useForm } from "../../lib/form";
import { ago, compact, count, duration, NOTHING, words } from "../../lib/format";
import type { ActionProps } from "./actions";

const WORKLOADS = ["Bank", "Append", "Counter", "Queue", "Shop", "Game", "Ledger", "Content"];

const millis = (ms?: number) => (ms === undefined ? NOTHING : duration(ms / 1000));

export function DrillsTab({ cluster }: { cluster: Cluster }) {
  const drills = useObjectsOf("chaostests", cluster);
  const [starting, setStarting] = useState(false);
  const [chosen, choose] = useState<string>();
  const shown = drills.data?.find((drill) => byUid(drill) === chosen) ?? drills.data?.[0];
  const close = () => {
    setStarting(false);
    choose(undefined);
  };
  const link = (drill: Drill) => (
    <Anchor
      component="button"
      size="sm"
      fw={drill === shown ? 700 : 400}
      onClick={() => choose(byUid(drill))}
    >
      {drill.metadata.name}
    </Anchor>
  );
  return (
    <>
      <Panel
        title="Drills"
        hint="A drill runs a workload, injects faults, and checks that no write was lost"
        actions={
          <Button leftSection={<Play size={14} />} onClick={() => setStarting(true)}>
            Run a drill
          </Button>
        }
      >
        <Loaded query={drills}>
          {(rows) => (
            <Grid
              label="Drills"
              rows={rows}
              id={byUid}
              empty={<Empty icon={Zap} title="No drills yet" />}
              columns={[
                { title: "Name", kind: "short", cell: link },
                { title: "Phase", cell: ({ status }) => <Phase phase={status?.phase} /> },
                { title: "Workload", cell: ({ spec }) => spec.workload?.type },
                { title: "Faults", kind: "number", cell: ({ spec }) => spec.faults?.length ?? 0 },
                {
                  title: "Longest pause",
                  kind: "number",
                  cell: ({ status }) => millis(status?.result?.writeGapMaxMs),
                },
                {
                  title: "Created",
                  kind: "number",
                  cell: ({ metadata }) => ago(metadata.creationTimestamp),
                },
              ]}
            />
          )}
        </Loaded>
      </Panel>
      {shown && <Report key={byUid(shown)} drill={shown} />}
      {starting && <StartDrill cluster={cluster} onClose={close} />}
    </>
  );
}

function Report({ drill: { metadata, spec, status } }: { drill: Drill }) {
  const result = status?.result?.acknowledged === undefined ? undefined : status.result;
  // The spec, the status and the result list the faults in the same order.
  const faults = (spec.faults ?? []).map((fault, i) => ({
    ...fault,
    injected: status?.faults?.[i],
    measured: result?.perFault?.[i],
  }));
  return (
    <Panel title={metadata.name} hint={status?.message} actions={<Phase phase={status?.phase} />}>
      <Stack>
        {result && <Outcome result={result} names={faults.map((fault) => words(fault.type))} />}
        {faults.length > 0 && (
          <Grid
            label="Faults"
            rows={faults}
            columns={[
              { title: "At", cell: (fault) => fault.at },
              { title: "Fault", cell: (fault) => words(fault.type) },
              {
                title: "Target",
                cell: ({ target }) => [target?.role, target?.zone].filter(Boolean).join(" in "),
              },
              {
                title: "Hit",
                cell: ({ injected }) =>
                  injected?.error || injected?.target?.replaceAll(",", ", ") || NOTHING,
              },
              {
                title: "Writes paused for",
                kind: "number",
                cell: ({ measured }) => millis(measured?.writeGapMs),
              },
            ]}
          />
        )}
      </Stack>
    </Panel>
  );
}

function Outcome({ result, names }: { result: DrillResult; names: string[] }) {
  const { stepMs = 0, acknowledged = [] } = result.throughput ?? {};
  return (
    <>
      <Figures
        figures={[
          { label: "Writes acknowledged", value: count(result.acknowledged) },
          { label: "Lost", value: count(result.lost) },
          { label: "Applied twice", value: count(result.duplicated) },
          { label: "Anomalies", value: count(result.anomalies) },
          { label: "Longest pause", value: millis(result.writeGapMaxMs) },
        ]}
      />
      {result.findings?.map((finding) => (
        <Notice key={finding} tone="bad">
          {finding}
        </Notice>
      ))}
      {acknowledged.length > 1 && (
        <Chart
          label="Throughput around the faults"
          height={240}
          xs={acknowledged.map((_, i) => ((i + 0.5) * stepMs) / 1000)}
          lines={[
            {
              label: "Acknowledged writes per second",
              values: acknowledged.map((n) => (1000 * n) / stepMs),
            },
          ]}
          format={compact}
          markers={(result.perFault ?? []).map((f, i) => ({
            x: f.atMs / 1000,
            label: names[i] ?? f.name,
          }))}
        />
      )}
    </>
  );
}

function StartDrill({ cluster, onClose }: ActionProps) {
  const form = useForm({ faults: ["kill-leader"], workload: "Bank", clients: 16, seconds: 30 });
  const { clients, seconds } = form.values;
  const request = { ...form.values, clients: Number(clients), seconds: Number(seconds) };
  const { result, approved } = usePreview("drill", clusterQuery(cluster), request);
  return (
    <Dialog
      wide
      danger
      title={`Run a drill on ${cluster.metadata.name}`}
      verb="Start drill"
      action={approved && (() => createObject("chaostests", approved))}
      onClose={onClose}
    >
      <SimpleGrid cols={{ sm: 2 }} spacing="xl">
        <Stack>
          <Checkbox.Group
            label="Faults"
            description="They are real, and applications notice them"
            {...form.value("faults")}
          >
            <SimpleGrid cols={2} spacing="xs" mt="xs">
              {useSession().faults.map((fault) => (
                <Checkbox key={fault} value={fault} label={words(fault)} />
              ))}
            </SimpleGrid>
          </Checkbox.Group>
          <NativeSelect label="Workload" data={WORKLOADS} {...form.text("workload")} />
          <SimpleGrid cols={2}>
            <NumberInput label="Clients" min={1} {...form.value("clients")} />
            <NumberInput label="Seconds" min={1} {...form.value("seconds")} />
          </SimpleGrid>
        </Stack>
        <Manifest preview={result} />
      </SimpleGrid>
    </Dialog>
  );
}
