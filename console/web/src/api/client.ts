// Calls the console's server. The token is kept in sessionStorage, which unlike a cookie is private
// to this port and is never sent by the browser on its own.
const TOKEN_KEY = "borealis-token";

export type Query = Record<string, string>;

export class ApiError extends Error {
  /** `status` is 0 if the server did not answer. */
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export function hasStatus(error: unknown, ...statuses: number[]): boolean {
  return error instanceof ApiError && statuses.includes(error.status);
}

export function hasToken(): boolean {
  return sessionStorage.getItem(TOKEN_KEY) !== null;
}

/** Reloads the page, so that nothing that was read with another token stays in memory. */
export function signIn(token: string | null) {
  if (token === null) sessionStorage.clear();
  else sessionStorage.setItem(TOKEN_KEY, token);
  location.reload();
}

/** Moves the token from the address bar into storage. Returns whether there was one. */
export function takeTokenFromLink(): boolean {
  const token = location.hash.match(/^#token=([0-9a-f]{64})$/)?.[1];
  if (!token) return false;
  sessionStorage.setItem(TOKEN_KEY, token);
  history.replaceState(null, "", location.pathname);
  return true;
}

export async function call<T>(
  method: "GET" | "POST" | "PATCH" | "DELETE",
  path: string,
  query: Query = {},
  body?: unknown,
): Promise<T> {
  const response = await fetch(`/api/${path}?${new URLSearchParams(query)}`, {
    method,
    headers: { Authorization: `Bearer ${sessionStorage.getItem(TOKEN_KEY)}` },
    body: body === undefined ? undefined : JSON.stringify(body),
    keepalive: method === "DELETE", // closes SQL sessions while the tab closes
  }).catch(() => {
    throw new ApiError(0, "The console's server does not answer. Is it still running?");
  });
  const answer = await response.json().catch(() => undefined);
  if (response.ok && answer !== undefined) return answer;
  throw new ApiError(response.status, answer?.error ?? `HTTP ${response.status}`);
}
