import { Button, NumberInput, Progress, SimpleGrid, Stack, Text, TextInput } from "@mantine/core";
import { Coins, ThumbsUp } from "lucide-react";
import type { FormEvent } from "react";
import { patchObject, useChange } from "../../api/hooks";
import type { Cluster, Cost, CostItem } from "../../api/types";
import { Grid } from "../../components/grid";
import { Panel } from "../../components/layout";
import { Empty, ErrorNotice, Notice } from "../../components/states";
import { useForm } from "../../lib/form";
import { compact, money, NOTHING, words } from "../../lib/format";

export function CostTab({ cluster }: { cluster: Cluster }) {
  const cost = cluster.status?.cost;
  if (!cost) {
    return (
      <div className="panel">
        <Empty icon={Coins} title="No estimate yet">
          The operator writes one once it has seen the cluster.
        </Empty>
      </div>
    );
  }
  return (
    <div className="columns">
      <Stack>
        <Breakdown cost={cost} />
        <Advice cost={cost} />
      </Stack>
      <PriceList cluster={cluster} cost={cost} />
    </div>
  );
}

const amount = (value: number | undefined, unit = "") => (value ? compact(value) + unit : NOTHING);

function Breakdown({ cost }: { cost: Cost }) {
  const share = (item: CostItem) => (100 * Number(item.monthly)) / (Number(cost.monthly) || 1);
  return (
    <Panel
      title="Monthly cost"
      hint="An estimate from requests, volumes and backups, for 730 hours"
    >
      <Text fz="2rem" fw={650} mb="xs">
        {money(cost.monthly, cost.currency)}
      </Text>
      <Grid
        label="Cost by item"
        rows={cost.items ?? []}
        columns={[
          { title: "Item", cell: (item) => words(item.name) },
          {
            title: "Share",
            cell: (item) => (
              <Progress w={140} color="teal.6" aria-label="Share" value={share(item)} />
            ),
          },
          { title: "Count", kind: "number", cell: (item) => amount(item.count) },
          { title: "Cores", kind: "number", cell: (item) => amount(item.cpu) },
          { title: "Memory", kind: "number", cell: (item) => amount(item.memoryGiB, " GiB") },
          { title: "Storage", kind: "number", cell: (item) => amount(item.storageGiB, " GiB") },
          {
            title: "Per month",
            kind: "number",
            cell: (item) => money(item.monthly, cost.currency),
          },
        ]}
      />
    </Panel>
  );
}

function Advice({ cost: { advice = [], currency } }: { cost: Cost }) {
  return (
    <Panel title="Advice" hint="From the use that the operator has measured">
      <Stack gap="sm">
        {advice.length === 0 && <Empty icon={ThumbsUp} title="Nothing to suggest so far" />}
        {advice.map(({ reason, message, monthlySaving = "0" }) => {
          const saving =
            Number(monthlySaving) > 0 && `: save ${money(monthlySaving, currency)} a month`;
          return (
            <Notice key={message} tone="info" title={words(reason) + (saving || "")}>
              {message}
            </Notice>
          );
        })}
      </Stack>
    </Panel>
  );
}

const PRICES = [
  ["cpuHour", "vCPU-hour"],
  ["memoryGiBHour", "GiB-hour of memory"],
  ["volumeGiBMonth", "GiB-month of volumes"],
  ["backupGiBMonth", "GiB-month of backups"],
] as const;

function PriceList({ cluster, cost }: { cluster: Cluster; cost: Cost }) {
  const form = useForm({ ...cost.prices, currency: cost.currency });
  const save = useChange(() => {
    const numbers = Object.fromEntries(PRICES.map(([key]) => [key, Number(form.values[key])]));
    const prices = { ...numbers, currency: form.values.currency };
    return patchObject("multimasterclusters", cluster.metadata, { spec: { cost: { prices } } });
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    save.mutate();
  };
  return (
    <Panel title="Prices" hint="This cluster's spec.cost.prices">
      <form onSubmit={submit}>
        <Stack gap="sm">
          <TextInput label="Currency" required {...form.text("currency")} />
          <SimpleGrid cols={2} verticalSpacing="sm">
            {PRICES.map(([key, label]) => (
              <NumberInput
                key={key}
                label={label}
                required
                allowDecimal
                hideControls
                {...form.value(key)}
              />
            ))}
          </SimpleGrid>
          <ErrorNotice error={save.error} />
          {save.isSuccess && <Notice tone="good">The prices are saved.</Notice>}
          <Button type="submit" variant="default" loading={save.isPending}>
            Save prices
          </Button>
        </Stack>
      </form>
    </Panel>
  );
}
