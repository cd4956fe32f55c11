import { Group, SimpleGrid, Text, Title } from "@mantine/core";
import { useDocumentTitle } from "@mantine/hooks";
import type { ReactNode } from "react";
import { Link } from "wouter";

interface Heading {
  title: string;
  hint?: ReactNode;
  actions?: ReactNode;
}

export function PageHeading({ title, hint, actions, badge }: Heading & { badge?: ReactNode }) {
  useDocumentTitle(`${title} · Borealis`);
  return (
    <Group justify="space-between">
      <div>
        <Group gap="sm">
          <Title order={1}>{title}</Title>
          {badge}
        </Group>
        <div className="muted">{hint}</div>
      </div>
      <Group gap="xs">{actions}</Group>
    </Group>
  );
}

export function Panel({ title, hint, actions, children }: Heading & { children: ReactNode }) {
  return (
    <section className="panel" aria-label={title}>
      <Group justify="space-between" align="start" mb="sm">
        <div style={{ flex: 1 }}>
          <Title order={2}>{title}</Title>
          <Text component="div" size="xs" c="dimmed">
            {hint}
          </Text>
        </div>
        {actions && <Group gap="xs">{actions}</Group>}
      </Group>
      {children}
    </section>
  );
}

export interface Figure {
  label: string;
  value: string;
  note?: string;
}

export function Figures({ figures }: { figures: Figure[] }) {
  return (
    <SimpleGrid cols={{ base: 2, md: figures.length }}>
      {figures.map(({ label, value, note }) => (
        <div key={label} className="panel" style={{ paddingBlock: "0.7rem" }}>
          <Text size="xs" c="dimmed" fw={550}>
            {label}
          </Text>
          <Text fz="1.4rem" fw={650} lh={1.35}>
            {value}
          </Text>
          <Text size="xs" c="dimmed">
            {note}
          </Text>
        </div>
      ))}
    </SimpleGrid>
  );
}

interface TabsProps {
  label: string;
  tabs: { label: string; href: string; current: boolean }[];
}

export function Tabs({ label, tabs }: TabsProps) {
  return (
    <nav className="tabs" aria-label={label}>
      {tabs.map((tab) => (
        <Link key={tab.label} href={tab.href} aria-current={tab.current ? "page" : undefined}>
          {tab.label}
        </Link>
      ))}
    </nav>
  );
}
