import {
  Autocomplete,
  Button,
  Checkbox,
  Group,
  NativeSelect,
  NumberInput,
  Radio,
  SimpleGrid,
  Stack,
  TagsInput,
  Text,
  TextInput,
} from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import type { FormEvent } from "react";
import { useLocation } from "wouter";
import { call } from "../api/client";
import { createObject, useChange, useNames, usePreview, useSession } from "../api/hooks";
import type { Cost } from "../api/types";
import { ArchiveFields } from "../components/archive-fields";
import { PageHeading, Panel } from "../components/layout";
import { Manifest } from "../components/manifest";
import { ErrorNotice } from "../components/states";
import { type ArchiveValues, backupOf, NO_ARCHIVE } from "../lib/archive";
import { type Form, useForm } from "../lib/form";
import { money, NOTHING, words } from "../lib/format";

const INITIAL = {
  name: "my-cluster",
  instanceClass: "small",
  writers: 3 as number | string,
  members: "6",
  zones: [] as string[],
  sizeGiB: 20 as number | string,
  storageClass: "",
  parameterGroup: "",
  tls: "Preferred",
  chaos: false,
  readers: 0 as number | string,
  pooled: false,
  poolerPods: 3 as number | string,
};

type Values = typeof INITIAL;
type Section = { form: Form<Values>; namespace: string };

/** Returns the form as the server takes it. An empty number of writers becomes 0, which is refused. */
function requestOf({ pooled, poolerPods, ...values }: Values, archive: ArchiveValues) {
  return {
    ...values,
    writers: Number(values.writers),
    readers: Number(values.readers) || undefined,
    pooler: pooled ? Number(poolerPods) || 1 : undefined,
    members: Number(values.members),
    size: `${Number(values.sizeGiB)}Gi`,
    backup: backupOf(archive),
  };
}

export function CreatePage({ namespace }: { namespace: string }) {
  const navigate = useLocation()[1];
  const form = useForm(INITIAL);
  const archive = useForm(NO_ARCHIVE);
  const request = requestOf(form.values, archive.values);
  const { result, approved } = usePreview("cluster", { namespace }, request);
  const create = useChange(
    (manifest: object) => createObject("multimasterclusters", manifest),
    () => navigate(`/clusters/${namespace}/${form.values.name}`),
  );
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (approved && !create.isPending) create.mutate(approved);
  };
  return (
    <Stack>
      <PageHeading title="Create a cluster" hint={`In the namespace ${namespace}`} />
      <form className="columns" onSubmit={submit}>
        <Stack>
          <Compute form={form} namespace={namespace} />
          <Storage form={form} namespace={namespace} />
          <Connections form={form} namespace={namespace} />
          <Panel title="Backups" hint="A continuous archive, from which any moment can be restored">
            <ArchiveFields form={archive} namespace={namespace} optional />
          </Panel>
          <Settings form={form} namespace={namespace} />
        </Stack>
        <Stack>
          <Panel
            title="Monthly cost"
            hint="An estimate from requests, volumes and the default prices"
          >
            <Stack gap="sm">
              <Estimate cost={result.data?.cost} />
              <ErrorNotice error={create.error} />
              <Button type="submit" disabled={!approved} loading={create.isPending}>
                Create cluster
              </Button>
            </Stack>
          </Panel>
          <Panel title="Manifest" hint="Exactly this is applied">
            <Manifest preview={result} />
          </Panel>
        </Stack>
      </form>
    </Stack>
  );
}

function Estimate({ cost }: { cost?: Cost }) {
  return (
    <div>
      <Text fz="2rem" fw={650} aria-live="polite">
        {cost ? money(cost.monthly, cost.currency) : NOTHING}
      </Text>
      {cost?.items?.map((item) => (
        <Group key={item.name} justify="space-between" py={2}>
          <span className="muted">
            {words(item.name)} {item.count > 0 && `× ${item.count}`}
          </span>
          {money(item.monthly, cost.currency)}
        </Group>
      ))}
    </div>
  );
}

function Compute({ form }: Section) {
  return (
    <Panel title="Cluster">
      <Stack>
        <SimpleGrid cols={{ sm: 2 }}>
          <TextInput
            label="Name"
            description="Lower-case letters, digits and dashes"
            {...form.text("name")}
          />
          <NumberInput
            label="Writers"
            description="All of them take reads and writes"
            min={1}
            {...form.value("writers")}
          />
        </SimpleGrid>
        <Radio.Group
          label="Instance class"
          description="The CPU cores and the memory that each pod requests. The memory is also its limit, unless one is given."
          {...form.value("instanceClass")}
        >
          <SimpleGrid cols={{ base: 2, sm: 3, lg: 5 }} spacing="xs" mt="xs">
            {useSession().instanceClasses.map((size) => (
              <Radio.Card key={size.name} value={size.name} className="choice">
                <Group gap="xs" mb={6}>
                  <Radio.Indicator size="xs" />
                  <b>{size.name}</b>
                </Group>
                <Text size="xs" c="dimmed">
                  Writer {size.writerCpu} · {size.writerMemory}
                  <br />
                  Member {size.memberCpu} · {size.memberMemory}
                  {size.memoryLimit && (
                    <>
                      <br />
                      Limit {size.memoryLimit}
                    </>
                  )}
                </Text>
              </Radio.Card>
            ))}
          </SimpleGrid>
        </Radio.Group>
      </Stack>
    </Panel>
  );
}

function Storage({ form }: Section) {
  const zones = useQuery({ queryKey: ["zones"], queryFn: () => call<string[]>("GET", "zones") });
  return (
    <Panel title="Storage" hint="Every member has a full copy of the data">
      <SimpleGrid cols={{ sm: 2 }}>
        <NativeSelect
          label="Members"
          data={[
            { value: "6", label: "6: survive the loss of a zone" },
            { value: "3", label: "3: survive the loss of one member" },
            { value: "1", label: "1: for development" },
          ]}
          {...form.text("members")}
        />
        <TagsInput
          label="Zones"
          placeholder={form.values.zones.length ? "" : "Chosen from the nodes' labels"}
          data={zones.data}
          {...form.value("zones")}
        />
        <NumberInput label="Size of each volume (GiB)" min={1} {...form.value("sizeGiB")} />
        <Autocomplete
          label="Storage class"
          placeholder="The default class"
          data={useNames("storageclasses")}
          {...form.value("storageClass")}
        />
      </SimpleGrid>
    </Panel>
  );
}

function Connections({ form }: Section) {
  return (
    <Panel title="Readers and pooler">
      <SimpleGrid cols={{ sm: 2 }}>
        <NumberInput
          label="Readers"
          description="Read-only pods of the writers' size. Without any, writers serve the reader endpoint."
          inputWrapperOrder={["label", "input", "description"]}
          min={0}
          max={9}
          {...form.value("readers")}
        />
        <Stack gap="sm">
          <Checkbox
            label="Pool connections"
            description="Connections then stay open when a writer restarts or is lost"
            {...form.check("pooled")}
          />
          {form.values.pooled && (
            <NumberInput label="Pooler pods" min={1} max={9} {...form.value("poolerPods")} />
          )}
        </Stack>
      </SimpleGrid>
    </Panel>
  );
}

function Settings({ form, namespace }: Section) {
  const groups = useNames("parametergroups", namespace);
  return (
    <Panel title="Settings">
      <SimpleGrid cols={{ sm: 2 }}>
        <NativeSelect
          label="Parameter group"
          data={[{ value: "", label: "None: the defaults" }, ...groups]}
          {...form.text("parameterGroup")}
        />
        <NativeSelect
          label="TLS for clients"
          data={["Preferred", "Required"]}
          {...form.text("tls")}
        />
        <Checkbox
          label="Allow drills"
          description="Lets tests inject faults. Not for production."
          {...form.check("chaos")}
        />
      </SimpleGrid>
    </Panel>
  );
}
