import {
  ActionIcon,
  Autocomplete,
  Button,
  Group,
  Stack,
  Text,
  useComputedColorScheme,
  useMantineColorScheme,
} from "@mantine/core";
import { useSessionStorage } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";
import { LogOut, Moon, SearchX, Sun } from "lucide-react";
import { Component, type ReactNode, useEffect, useState } from "react";
import { Link, Route, Switch, useLocation } from "wouter";
import { call, hasStatus, hasToken, signIn } from "./api/client";
import { SessionContext, useNames, useSession } from "./api/hooks";
import type { Session } from "./api/types";
import { PageHeading, Tabs } from "./components/layout";
import { Empty, Failure, Loaded } from "./components/states";
import logo from "./logo.svg";
import { ClusterPage } from "./pages/cluster/page";
import { ClustersPage } from "./pages/clusters";
import { CreatePage } from "./pages/create";
import { GroupsPage } from "./pages/groups";
import { SignInPage } from "./pages/sign-in";

export function App() {
  const session = useQuery({
    queryKey: ["session"],
    queryFn: () => call<Session>("GET", "session"),
    enabled: hasToken(),
    refetchInterval: (query) => (query.state.data ? 60_000 : false), // notices an expired token
  });
  if (!hasToken() || hasStatus(session.error, 401, 403)) {
    return <SignInPage error={session.error} />;
  }
  if (!session.data) {
    return (
      <main className="page">
        <Loaded query={session}>{() => null}</Loaded>
      </main>
    );
  }
  return (
    <SessionContext value={session.data}>
      <Shell />
    </SessionContext>
  );
}

function Shell() {
  const [path, navigate] = useLocation();
  const [chosen, choose] = useSessionStorage({
    key: "borealis-namespace",
    defaultValue: useSession().namespace,
    getInitialValueInEffect: false,
  });
  const ofCluster = path.match(/^\/clusters\/([^/]+)\//)?.[1];
  useEffect(() => {
    if (path) scrollTo(0, 0);
  }, [path]);
  const changeNamespace = (namespace: string) => {
    choose(namespace);
    if (ofCluster) navigate("/");
  };
  return (
    <>
      <a className="skip" href="#main">
        Skip to the content
      </a>
      <Header namespace={ofCluster ?? chosen} onNamespace={changeNamespace} />
      <main id="main" className="page" tabIndex={-1}>
        <Boundary key={ofCluster ? "cluster" : path}>
          <Pages namespace={chosen} />
        </Boundary>
      </main>
    </>
  );
}

function Pages({ namespace }: { namespace: string }) {
  const fallback = useSession().namespace;
  return (
    <Switch>
      <Route path="/">
        <ClustersPage namespace={namespace} />
      </Route>
      <Route path="/create">
        <CreatePage namespace={namespace || fallback} />
      </Route>
      <Route path="/parameter-groups">
        <GroupsPage namespace={namespace || fallback} />
      </Route>
      <Route path="/clusters/:namespace/:name/:tab?">
        {(route) => <ClusterPage key={`${route.namespace}/${route.name}`} {...route} />}
      </Route>
      <Route>
        <Stack>
          <PageHeading title="Not found" />
          <Empty
            icon={SearchX}
            title="There is no such page"
            action={
              <Button component={Link} href="/">
                Show the clusters
              </Button>
            }
          />
        </Stack>
      </Route>
    </Switch>
  );
}

interface NamespaceProps {
  namespace: string;
  onNamespace: (namespace: string) => void;
}

function Header(props: NamespaceProps) {
  const { user, context } = useSession();
  const inGroups = useLocation()[0] === "/parameter-groups";
  const dark = useComputedColorScheme() === "dark";
  const { setColorScheme } = useMantineColorScheme();
  return (
    <header className="top">
      <Group gap="xs" py="sm">
        <img src={logo} alt="" width={28} height={28} />
        <Text fw={700} size="lg">
          Borealis
        </Text>
      </Group>
      <Tabs
        label="Console"
        tabs={[
          { label: "Clusters", href: "/", current: !inGroups },
          { label: "Parameter groups", href: "/parameter-groups", current: inGroups },
        ]}
      />
      <Group gap="xs" ml="auto" py={6}>
        <Text size="xs" c="dimmed" visibleFrom="md" maw="26rem" truncate>
          {[user, context].filter(Boolean).join(" · ")}
        </Text>
        <NamespacePicker {...props} />
        <ActionIcon
          variant="default"
          size={30}
          aria-label={dark ? "Use the light theme" : "Use the dark theme"}
          onClick={() => setColorScheme(dark ? "light" : "dark")}
        >
          {dark ? <Sun size={15} /> : <Moon size={15} />}
        </ActionIcon>
        <ActionIcon variant="default" size={30} aria-label="Sign out" onClick={() => signIn(null)}>
          <LogOut size={15} />
        </ActionIcon>
      </Group>
    </header>
  );
}

const ALL = "All namespaces";

/** Takes typed names too, since many users may work in a namespace but not list namespaces. */
function NamespacePicker({ namespace, onNamespace }: NamespaceProps) {
  const current = namespace || ALL;
  const [text, setText] = useState(current);
  useEffect(() => setText(current), [current]);
  const commit = (name: string) => {
    if (name !== current) onNamespace(name === ALL ? "" : name.trim());
  };
  return (
    <Autocomplete
      aria-label="Namespace"
      size="xs"
      w={230}
      leftSection={<span className="muted">Namespace</span>}
      leftSectionWidth={86}
      leftSectionPointerEvents="none"
      leftSectionProps={{ style: { fontSize: "0.75rem" } }}
      data={[ALL, ...useNames("namespaces")]}
      {...(text === current && { filter: ({ options }) => options })}
      value={text}
      onChange={setText}
      onOptionSubmit={commit}
      onBlur={() => commit(text)}
      onKeyDown={(event) => event.key === "Enter" && commit(text)}
    />
  );
}

/** Keeps the header usable if a page cannot render what it was given. */
class Boundary extends Component<{ children: ReactNode }, { error?: Error }> {
  state: { error?: Error } = {};

  static getDerivedStateFromError(error: Error) {
    return { error };
  }

  render() {
    const { error } = this.state;
    if (!error) return this.props.children;
    return <Failure error={error} retry={() => this.setState({ error: undefined })} />;
  }
}
