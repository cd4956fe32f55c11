import { Button, Center, Code, PasswordInput, Stack, Text, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { type FormEvent, useState } from "react";
import { signIn } from "../api/client";
import { ErrorNotice, Loaded } from "../components/states";
import logo from "../logo.svg";

export function SignInPage({ error }: { error: Error | null }) {
  const method = useQuery({
    queryKey: ["sign-in"],
    queryFn: async (): Promise<"link" | "token"> => (await fetch("/sign-in.json")).json(),
  });
  return (
    <Center component="main" mih="90vh" p="md">
      <Stack className="panel" w="28rem" p="xl">
        <img src={logo} alt="" width={44} height={44} />
        <Title order={1}>Sign in to Borealis</Title>
        <ErrorNotice error={error} />
        <Loaded query={method}>
          {(how) =>
            how === "token" ? (
              <TokenForm />
            ) : (
              <Text size="sm">
                Open the link that <Code>kubectl borealis console</Code> printed. It holds a token
                that changes each time the command starts.
              </Text>
            )
          }
        </Loaded>
      </Stack>
    </Center>
  );
}

function TokenForm() {
  const [text, setText] = useState("");
  const token = text.trim();
  const valid = /^[!-~]*$/.test(token);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (valid) signIn(token);
  };
  return (
    <form onSubmit={submit}>
      <Stack>
        <Text size="sm">
          The console acts with your own Kubernetes rights. Paste your identity provider's token, or
          one from <Code>kubectl create token</Code>. It is kept in this tab only.
        </Text>
        <PasswordInput
          label="Kubernetes token"
          autoComplete="off"
          required
          value={text}
          error={!valid && "A token has no spaces or accented characters."}
          onChange={(event) => setText(event.target.value)}
        />
        <Button type="submit">Sign in</Button>
      </Stack>
    </form>
  );
}
