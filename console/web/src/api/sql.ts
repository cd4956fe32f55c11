import { useEffect, useState } from "react";
import { call } from "./client";
import { clusterQuery } from "./hooks";
import type { Cluster } from "./types";

export type Login = { database: string } & (
  | { secret: string }
  | { user: string; password: string }
);

export interface SqlSession {
  id: string;
  user: string;
  database: string;
}

export type SqlConnection = ReturnType<typeof useSqlConnection>;

/** Holds one session on the server, and closes it with the component or the browser's tab. */
export function useSqlConnection(cluster: Cluster) {
  const [session, setSession] = useState<SqlSession>();
  const [whyEnded, setWhyEnded] = useState("");

  useEffect(() => {
    if (!session) return;
    // If this fails, the server closes the session once it has been idle for long enough.
    const close = () => void call("DELETE", "sql/session", { session: session.id }).catch(() => {});
    addEventListener("pagehide", close);
    return () => {
      removeEventListener("pagehide", close);
      close();
    };
  }, [session]);

  return {
    session,
    whyEnded,
    open: async (login: Login) =>
      setSession(await call<SqlSession>("POST", "sql/session", clusterQuery(cluster), login)),
    end: (why = "") => {
      setSession(undefined);
      setWhyEnded(why);
    },
  };
}
