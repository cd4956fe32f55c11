import { ActionIcon, Button, Group, Stack, TextInput } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import { useState } from "react";
import { createObject, patchObject } from "../api/hooks";
import type { Cluster, ParameterGroup, Parameters } from "../api/types";
import { Dialog } from "../components/dialog";
import { Differences } from "../components/differences";
import { Notice } from "../components/states";
import { differences } from "../lib/cluster";

interface EditorProps {
  namespace: string;
  /** The group to change. Without it, a new one is created. */
  existing?: ParameterGroup;
  initial?: Parameters;
  users: Cluster[];
  onClose: () => void;
}

type Row = { name: string; value: string };

export function GroupEditor({ namespace, existing, initial, users, onClose }: EditorProps) {
  const [name, setName] = useState("");
  const [rows, setRows] = useState<Row[]>(() =>
    Object.entries(initial ?? { "": "" }).map(([name, value]) => ({ name, value: String(value) })),
  );
  const filled = rows.filter((row) => row.name.trim() !== "" || row.value !== "");
  const parameters = Object.fromEntries(filled.map((row) => [row.name.trim(), row.value]));
  const valid = Object.keys(parameters).length === filled.length && !("" in parameters);
  const changes = differences(existing?.spec?.parameters, parameters);

  const save = () => {
    if (!existing) {
      return createObject("parametergroups", {
        metadata: { namespace, name },
        spec: { parameters },
      });
    }
    // The resource version makes this fail if somebody has changed the group since it was opened.
    return patchObject("parametergroups", existing.metadata, {
      metadata: { resourceVersion: existing.metadata.resourceVersion },
      spec: { parameters: Object.fromEntries(changes.map((c) => [c.name, c.after ?? null])) },
    });
  };
  return (
    <Dialog
      wide
      title={existing ? `Edit ${existing.metadata.name}` : "Create a parameter group"}
      verb="Save"
      action={valid && (existing ? changes.length > 0 : name) ? save : undefined}
      onClose={onClose}
    >
      {!existing && (
        <TextInput
          label="Group name"
          data-autofocus
          value={name}
          onChange={(e) => setName(e.target.value)}
        />
      )}
      <Rows rows={rows} onChange={setRows} />
      {!valid && <Notice tone="warn">Each parameter needs a name of its own.</Notice>}
      {changes.length > 0 && <Differences rows={changes} />}
      {users.length > 0 && (
        <Notice tone="info">
          Saving changes {users.map((cluster) => cluster.metadata.name).join(", ")}. To try the
          change on a clone first, make it in a copy of the group.
        </Notice>
      )}
    </Dialog>
  );
}

function Rows({ rows, onChange }: { rows: Row[]; onChange: (rows: Row[]) => void }) {
  return (
    <Stack gap="xs" align="start">
      {rows.map((row, i) => (
        <Group key={i} gap="xs" w="100%" wrap="nowrap">
          {(["name", "value"] as const).map((field) => (
            <TextInput
              key={field}
              flex={1}
              classNames={{ input: "mono" }}
              aria-label={`Parameter ${i + 1}: ${field}`}
              placeholder={field === "name" ? "work_mem" : "16MB"}
              value={row[field]}
              onChange={(event) => onChange(rows.with(i, { ...row, [field]: event.target.value }))}
            />
          ))}
          <ActionIcon
            variant="subtle"
            color="gray"
            aria-label={`Remove parameter ${i + 1}`}
            onClick={() => onChange(rows.toSpliced(i, 1))}
          >
            <Trash2 size={15} />
          </ActionIcon>
        </Group>
      ))}
      <Button
        variant="default"
        size="xs"
        leftSection={<Plus size={14} />}
        onClick={() => onChange([...rows, { name: "", value: "" }])}
      >
        Add parameter
      </Button>
    </Stack>
  );
}
