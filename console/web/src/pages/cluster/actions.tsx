import { Button, Menu, NumberInput, Text, TextInput } from "@mantine/core";
import { ChevronDown } from "lucide-react";
import { type ComponentType, useRef, useState } from "react";
import { useLocation } from "wouter";
import { createAction, deleteObject, patchObject } from "../../api/hooks";
import type { Cluster } from "../../api/types";
import { Dialog } from "../../components/dialog";
import { Notice } from "../../components/states";

export interface ActionProps {
  cluster: Cluster;
  onClose: () => void;
}

export function ClusterActions({ cluster }: { cluster: Cluster }) {
  const actions: Record<string, ComponentType<ActionProps>> = {
    "Scale writers": Scale,
    "Fail over": FailOver,
    Restart,
    [cluster.spec.hibernate ? "Resume" : "Hibernate"]: Hibernate,
    Delete,
  };
  const [chosen, choose] = useState("");
  const button = useRef<HTMLButtonElement>(null);
  const open = (name: string) => {
    button.current?.focus(); // The dialog returns the focus here; the menu's item will be gone.
    choose(name);
  };
  const Action = actions[chosen];
  return (
    <>
      <Menu position="bottom-end" returnFocus={!Action} withInitialFocusPlaceholder={false}>
        <Menu.Target>
          <Button ref={button} variant="default" rightSection={<ChevronDown size={15} />}>
            Actions
          </Button>
        </Menu.Target>
        <Menu.Dropdown>
          {Object.keys(actions).map((name) => (
            <Menu.Item key={name} onClick={() => open(name)}>
              {name}
            </Menu.Item>
          ))}
        </Menu.Dropdown>
      </Menu>
      {Action && <Action cluster={cluster} onClose={() => choose("")} />}
    </>
  );
}

function Scale({ cluster, onClose }: ActionProps) {
  const [replicas, setReplicas] = useState<number | string>(cluster.spec.writers?.replicas ?? 3);
  const scale = () =>
    patchObject("multimasterclusters", cluster.metadata, { spec: { writers: { replicas } } });
  return (
    <Dialog
      title="Scale writers"
      verb="Scale"
      action={replicas === "" ? undefined : scale}
      onClose={onClose}
    >
      <NumberInput
        label="Writers"
        description="A writer that goes lets its transactions finish first"
        data-autofocus
        value={replicas}
        onChange={setReplicas}
      />
      {cluster.spec.writers?.autoscaling && (
        <Notice tone="warn">Autoscaling is on, and will set the number again.</Notice>
      )}
    </Dialog>
  );
}

function FailOver({ cluster, onClose }: ActionProps) {
  const action = () =>
    createAction("clusteroperations", cluster, "failover", { type: "TransferLeadership" });
  return (
    <Dialog title="Fail over?" verb="Fail over" action={action} onClose={onClose}>
      <Text size="sm">
        Another member takes over the log. Commits pause briefly; sessions stay.
      </Text>
    </Dialog>
  );
}

function Restart({ cluster, onClose }: ActionProps) {
  const action = () => createAction("clusteroperations", cluster, "restart", { type: "Restart" });
  return (
    <Dialog title="Restart all pods?" verb="Restart" action={action} onClose={onClose}>
      <Text size="sm">
        They restart one at a time. Each writer's sessions have to connect again.
      </Text>
    </Dialog>
  );
}

function Hibernate({ cluster, onClose }: ActionProps) {
  const hibernate = !cluster.spec.hibernate;
  const verb = hibernate ? "Hibernate" : "Resume";
  const action = () =>
    patchObject("multimasterclusters", cluster.metadata, { spec: { hibernate } });
  return (
    <Dialog
      title={`${verb} ${cluster.metadata.name}?`}
      verb={verb}
      danger={hibernate}
      action={action}
      onClose={onClose}
    >
      <Text size="sm">
        {hibernate
          ? "All pods stop, and the database is unavailable until you resume it. The volumes stay."
          : "The pods start again on their volumes."}
      </Text>
    </Dialog>
  );
}

const FATES = {
  Retain: "Its volumes are kept.",
  Delete: "Its volumes and all data on them are deleted.",
  Snapshot: "Its volumes are deleted after a last backup.",
};

function Delete({ cluster: { metadata, spec }, onClose }: ActionProps) {
  const navigate = useLocation()[1];
  const [typed, setTyped] = useState("");
  const action = () => deleteObject("multimasterclusters", metadata).then(() => navigate("/"));
  return (
    <Dialog
      title={`Delete ${metadata.name}?`}
      verb="Delete"
      danger
      action={typed === metadata.name ? action : undefined}
      onClose={onClose}
    >
      <Text size="sm">The database stops. {FATES[spec.deletionPolicy ?? "Retain"]}</Text>
      <TextInput
        label="Type the cluster's name to confirm"
        data-autofocus
        value={typed}
        onChange={(event) => setTyped(event.target.value)}
      />
    </Dialog>
  );
}
