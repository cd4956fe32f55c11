import { Autocomplete, Button, Group, PasswordInput, Radio, Stack, TextInput } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import type { FormEvent, ReactNode } from "react";
import type { SqlConnection } from "../../api/sql";
import type { Cluster } from "../../api/types";
import { Panel } from "../../components/layout";
import { ErrorNotice, Notice } from "../../components/states";
import { useForm } from "../../lib/form";

interface LoginProps {
  cluster: Cluster;
  connection: SqlConnection;
  hint: string;
  suggest: "application" | "superuser";
}

export function LoginForm({ cluster, connection, hint, suggest }: LoginProps) {
  const superuser = `${cluster.metadata.name}-superuser`;
  const application = cluster.status?.appSecret ?? superuser;
  const form = useForm({
    how: "secret",
    secret: suggest === "superuser" ? superuser : application,
    user: "",
    password: "",
    database: "",
  });
  const { how, secret, user, password, database } = form.values;
  const login = useMutation({ mutationFn: connection.open, gcTime: 0 });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    login.mutate(how === "secret" ? { secret, database } : { user, password, database });
  };
  return (
    <form onSubmit={submit} style={{ width: "100%", maxWidth: "30rem", margin: "1.5rem auto" }}>
      <Panel title="Log in to the database" hint={hint}>
        <Stack gap="sm">
          {connection.whyEnded && <Notice tone="warn">{connection.whyEnded}</Notice>}
          <Radio.Group label="Log in with" {...form.value("how")}>
            <Group mt={6}>
              <Radio value="secret" label="A connection Secret" />
              <Radio value="password" label="A role and its password" />
            </Group>
          </Radio.Group>
          {how === "secret" ? (
            <Autocomplete
              label="Secret"
              description="Its password stays on the console's server"
              required
              data={[...new Set([application, superuser])]}
              filter={({ options }) => options}
              {...form.value("secret")}
            />
          ) : (
            <>
              <TextInput label="Role" required autoComplete="off" {...form.text("user")} />
              <PasswordInput label="Password" required {...form.text("password")} />
            </>
          )}
          <TextInput
            label="Database"
            placeholder={how === "secret" ? "The Secret's" : "postgres"}
            {...form.text("database")}
          />
          <ErrorNotice error={login.error} />
          <Button type="submit" loading={login.isPending}>
            Log in
          </Button>
        </Stack>
      </Panel>
    </form>
  );
}

export function SessionBar(props: { connection: SqlConnection; children?: ReactNode }) {
  const { session, end } = props.connection;
  return (
    <Group gap="sm">
      {props.children}
      <span className="muted" style={{ marginLeft: "auto" }}>
        Role <b>{session?.user}</b> in the database <b>{session?.database}</b>
      </span>
      <Button variant="default" size="xs" onClick={() => end()}>
        Log out
      </Button>
    </Group>
  );
}
