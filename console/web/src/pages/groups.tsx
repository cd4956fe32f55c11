import { Anchor, Button, Group, NativeSelect, SimpleGrid, Stack, Text } from "@mantine/core";
import { Plus, SlidersHorizontal } from "lucide-react";
import { useState } from "react";
import { Link } from "wouter";
import { deleteObject, useObjects } from "../api/hooks";
import type { Cluster, ParameterGroup } from "../api/types";
import { Dialog } from "../components/dialog";
import { Differences } from "../components/differences";
import { byUid, Grid } from "../components/grid";
import { PageHeading, Panel } from "../components/layout";
import { Empty, Loaded, Notice } from "../components/states";
import { differences, pathOf } from "../lib/cluster";
import { ago, NOTHING } from "../lib/format";
import { GroupEditor } from "./group-editor";

type Task = { verb: "create" } | { verb: "edit" | "copy" | "delete"; group: ParameterGroup };

export function GroupsPage({ namespace }: { namespace: string }) {
  const groups = useObjects("parametergroups", namespace);
  const clusters = useObjects("multimasterclusters", namespace).data ?? [];
  const usersOf = (group: ParameterGroup) =>
    clusters.filter(({ spec }) => spec.parameters?.groupRef?.name === group.metadata.name);
  const [task, setTask] = useState<Task>();
  const close = () => setTask(undefined);
  return (
    <Stack>
      <PageHeading
        title="Parameter groups"
        hint={`Settings that clusters in the namespace ${namespace} can share`}
        actions={
          <Button leftSection={<Plus size={16} />} onClick={() => setTask({ verb: "create" })}>
            Create group
          </Button>
        }
      />
      <div className="panel">
        <Loaded query={groups}>
          {(rows) => <GroupList rows={rows} usersOf={usersOf} onTask={setTask} />}
        </Loaded>
      </div>
      {!!groups.data?.length && <Comparison groups={groups.data} />}
      {task?.verb === "delete" && (
        <DeleteGroup group={task.group} users={usersOf(task.group)} onClose={close} />
      )}
      {task && task.verb !== "delete" && (
        <GroupEditor
          namespace={namespace}
          existing={task.verb === "edit" ? task.group : undefined}
          initial={task.verb === "create" ? undefined : task.group.spec?.parameters}
          users={task.verb === "edit" ? usersOf(task.group) : []}
          onClose={close}
        />
      )}
    </Stack>
  );
}

interface ListProps {
  rows: ParameterGroup[];
  usersOf: (group: ParameterGroup) => Cluster[];
  onTask: (task: Task) => void;
}

function GroupList({ rows, usersOf, onTask }: ListProps) {
  const users = (group: ParameterGroup) =>
    usersOf(group).map((cluster) => (
      <Anchor
        key={byUid(cluster)}
        component={Link}
        href={pathOf(cluster, "parameters")}
        size="sm"
        mr="xs"
      >
        {cluster.metadata.name}
      </Anchor>
    ));
  const buttons = (group: ParameterGroup) => (
    <Group gap={6} justify="end" wrap="nowrap">
      {(["edit", "copy", "delete"] as const).map((verb) => (
        <Button
          key={verb}
          variant="default"
          size="compact-sm"
          tt="capitalize"
          aria-label={`${verb} ${group.metadata.name}`}
          onClick={() => onTask({ verb, group })}
        >
          {verb}
        </Button>
      ))}
    </Group>
  );
  return (
    <Grid
      label="Parameter groups"
      rows={rows}
      id={byUid}
      empty={
        <Empty icon={SlidersHorizontal} title="No parameter groups yet">
          Clusters without a group run with the defaults.
        </Empty>
      }
      columns={[
        { title: "Name", cell: ({ metadata }) => <b>{metadata.name}</b> },
        { title: "Parameters", cell: ({ spec }) => Object.keys(spec?.parameters ?? {}).length },
        { title: "Used by", cell: (group) => (usersOf(group).length ? users(group) : NOTHING) },
        {
          title: "Created",
          kind: "short",
          cell: ({ metadata }) => ago(metadata.creationTimestamp),
        },
        { title: "", cell: buttons },
      ]}
    />
  );
}

function Comparison({ groups }: { groups: ParameterGroup[] }) {
  const names = groups.map((group) => group.metadata.name);
  const [left, setLeft] = useState(names.length > 1 ? names[0] : "");
  const [right, setRight] = useState(names[1] ?? names[0]);
  const valuesOf = (name?: string) =>
    groups.find((g) => g.metadata.name === name)?.spec?.parameters;
  const data = [{ value: "", label: "The defaults" }, ...names];
  return (
    <Panel title="Compare" hint="To try a group on a clone, open a cluster's Parameters">
      <SimpleGrid cols={2} mb="sm" maw="40rem">
        <NativeSelect
          label="From"
          data={data}
          value={left}
          onChange={(e) => setLeft(e.target.value)}
        />
        <NativeSelect
          label="To"
          data={data}
          value={right}
          onChange={(e) => setRight(e.target.value)}
        />
      </SimpleGrid>
      <Differences
        rows={differences(valuesOf(left), valuesOf(right))}
        before={left || "The defaults"}
        after={right || "The defaults"}
      />
    </Panel>
  );
}

function DeleteGroup(props: { group: ParameterGroup; users: Cluster[]; onClose: () => void }) {
  const { metadata } = props.group;
  return (
    <Dialog
      title={`Delete ${metadata.name}?`}
      verb="Delete"
      danger
      action={() => deleteObject("parametergroups", metadata)}
      onClose={props.onClose}
    >
      <Text size="sm">This cannot be undone.</Text>
      {props.users.length > 0 && (
        <Notice tone="warn">
          It is in use by {props.users.map((cluster) => cluster.metadata.name).join(", ")}.
        </Notice>
      )}
    </Dialog>
  );
}
