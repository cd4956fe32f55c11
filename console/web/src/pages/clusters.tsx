import { Anchor, Button, Stack } from "@mantine/core";
import { Database, Plus } from "lucide-react";
import { Link } from "wouter";
import { useObjects } from "../api/hooks";
import type { Cluster } from "../api/types";
import { byUid, type Column, Grid } from "../components/grid";
import { PageHeading } from "../components/layout";
import { Pill } from "../components/pill";
import { Empty, Loaded } from "../components/states";
import { healthOf, pathOf } from "../lib/cluster";
import { ago, money, NOTHING } from "../lib/format";

const readyOf = (pods?: { ready: number; desired: number }) =>
  pods ? `${pods.ready} of ${pods.desired}` : NOTHING;

const COLUMNS: Column<Cluster>[] = [
  {
    title: "Name",
    kind: "short",
    cell: (cluster) => (
      <Anchor component={Link} href={pathOf(cluster)} fw={600} size="sm">
        {cluster.metadata.name}
      </Anchor>
    ),
  },
  { title: "Namespace", cell: ({ metadata }) => metadata.namespace },
  {
    title: "Health",
    cell: (cluster) => <Pill tone={healthOf(cluster).tone}>{healthOf(cluster).label}</Pill>,
  },
  { title: "Status", cell: ({ status }) => <span className="muted">{status?.summary}</span> },
  {
    title: "Alarms",
    cell: ({ status }) =>
      status?.alarms?.length ? <Pill tone="bad">{status.alarms.length} firing</Pill> : NOTHING,
  },
  { title: "Writers", kind: "number", cell: ({ status }) => readyOf(status?.writers) },
  { title: "Members", kind: "number", cell: ({ status }) => readyOf(status?.storage) },
  { title: "Version", kind: "number", cell: ({ status }) => status?.version ?? NOTHING },
  {
    title: "Monthly cost",
    kind: "number",
    cell: ({ status }) =>
      status?.cost ? money(status.cost.monthly, status.cost.currency) : NOTHING,
  },
  { title: "Created", kind: "number", cell: ({ metadata }) => ago(metadata.creationTimestamp) },
];

export function ClustersPage({ namespace }: { namespace: string }) {
  const clusters = useObjects("multimasterclusters", namespace);
  return (
    <Stack>
      <PageHeading
        title="Clusters"
        hint={namespace ? `In the namespace ${namespace}` : "In all namespaces"}
        actions={
          <Button component={Link} href="/create" leftSection={<Plus size={16} />}>
            Create cluster
          </Button>
        }
      />
      <div className="panel">
        <Loaded query={clusters}>
          {(rows) => (
            <Grid
              label="Clusters"
              columns={COLUMNS}
              rows={rows}
              id={byUid}
              empty={
                <Empty icon={Database} title="No clusters yet">
                  Create one, or choose another namespace.
                </Empty>
              }
            />
          )}
        </Loaded>
      </div>
    </Stack>
  );
}
