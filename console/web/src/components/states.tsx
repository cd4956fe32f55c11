// What a page shows instead of its data: loading, empty, refused or failed.
import { Button, Skeleton, Stack, Text } from "@mantine/core";
import type { UseQueryResult } from "@tanstack/react-query";
import { CloudOff, Info, Lock, type LucideIcon, SearchX, TriangleAlert } from "lucide-react";
import { type ReactNode, useState } from "react";
import { hasStatus } from "../api/client";
import type { Tone } from "./pill";

export function Notice(props: { tone: Tone; title?: string; children?: ReactNode }) {
  const Icon = props.tone === "bad" || props.tone === "warn" ? TriangleAlert : Info;
  return (
    <div className="notice" data-tone={props.tone} role={props.tone === "bad" ? "alert" : "status"}>
      <Icon size={16} />
      <div>
        {props.title && <div style={{ fontWeight: 600 }}>{props.title}</div>}
        {props.children}
      </div>
    </div>
  );
}

export function ErrorNotice({ error }: { error: Error | null }) {
  return error && <Notice tone="bad">{error.message}</Notice>;
}

interface EmptyProps {
  icon: LucideIcon;
  title: string;
  children?: ReactNode;
  action?: ReactNode;
}

export function Empty({ icon: Icon, title, children, action }: EmptyProps) {
  return (
    <Stack align="center" gap={6} py="xl" ta="center">
      <Icon size={28} strokeWidth={1.5} className="muted" />
      <Text fw={600}>{title}</Text>
      <Text size="sm" c="dimmed" maw="36rem" mb={action ? "xs" : 0}>
        {children}
      </Text>
      {action}
    </Stack>
  );
}

export function Loading() {
  return (
    <Stack gap="sm" py="xs" role="status" aria-label="Loading">
      {["100%", "92%", "64%"].map((width) => (
        <Skeleton key={width} height={22} width={width} />
      ))}
    </Stack>
  );
}

export function Failure({ error, retry }: { error: Error; retry: () => void }) {
  const [icon, title] = hasStatus(error, 401, 403)
    ? [Lock, "You do not have access to this"]
    : hasStatus(error, 404)
      ? [SearchX, "Not found"]
      : [CloudOff, "This could not be loaded"];
  const again = (
    <Button variant="default" size="xs" onClick={() => retry()}>
      Try again
    </Button>
  );
  return (
    <div role="alert">
      <Empty icon={icon} title={title} action={again}>
        {error.message}
      </Empty>
    </div>
  );
}

/** Shows a query's data. After a passing failure the last data stays, marked as out of date. */
export function Loaded<T>(props: { query: UseQueryResult<T>; children: (data: T) => ReactNode }) {
  const { data, isPending, refetch } = props.query;
  // A query without data forgets its error at each new attempt, which would make the page flicker.
  const [error, setError] = useState(props.query.error);
  const stillFailing = isPending && props.query.errorUpdateCount > 0;
  if (error !== props.query.error && !stillFailing) setError(props.query.error);

  if (error && (data === undefined || hasStatus(error, 401, 403, 404))) {
    return <Failure error={error} retry={refetch} />;
  }
  if (data === undefined) return <Loading />;
  return (
    <Stack>
      {error && (
        <Notice tone="warn" title="This may be out of date">
          {error.message}
        </Notice>
      )}
      {props.children(data)}
    </Stack>
  );
}
