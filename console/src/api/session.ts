// The current login. The token is in a cookie that scripts cannot read.
import { createStore, useStore } from "./store";
import { ConsoleError, parseApiError } from "./errors";
import type { components } from "./schema";
import { loginRequiredAt } from "./transport";
import { consoleBasePath, basePath } from "./basePath";

export interface Session {
  user: null | { name: string; display_name?: string; expires_at: string; grants: components["schemas"]["Grant"][] };
  password: boolean;
  sso: null | { name: string };
  version: string;
  shared_application?: string;
  development?: boolean;
  ldap?: boolean;
}

// A page belongs to the user who opened it. If another user logs in on another tab, with the same cookie, that user gets
// pages of their own.
export const session = createStore<Session | null>(null);

// Returns the header that makes the server reject a request if another user has logged in since. The name is
// URL-encoded.
export const userHeader = (): Record<string, string> => {
  const name = session.get()?.user?.name;
  return name === undefined ? {} : { "X-Config-User": encodeURIComponent(name) };
};

const send = (method: string, body?: object, headers?: Record<string, string>) =>
  fetch(`${basePath}/v1/session`, {
    method,
    headers: { "X-Requested-With": "config-center-console", "Content-Type": "application/json", ...headers },
    body: body && JSON.stringify(body),
    signal: AbortSignal.timeout(60_000),
  }).catch(() => {
    throw new ConsoleError("no_response");
  });

// Takes over what a node says about the login, unless that is another user's.
export function updateSession(current: Session) {
  const known = session.get();
  const isOwn = !known?.user || known.user.name === current.user?.name;
  if (isOwn && JSON.stringify(known) !== JSON.stringify(current)) session.set(current);
  return current;
}

async function request(...args: Parameters<typeof send>): Promise<Session> {
  const response = await send(...args);
  if (!response.ok) throw await parseApiError(response);
  return updateSession((await response.json()) as Session);
}

// The current login, which can be that of another user.
export const loadSession = () => request("GET");

// `config-center demo` prints an address that ends with #demo=PASSWORD. It leaves the address bar at once.
function takeDemoPassword(): string | null {
  const { hash, hostname, pathname, search } = window.location;
  const password = new URLSearchParams(hash.slice(1)).get("demo");
  if (password) window.history.replaceState(null, "", pathname + search);
  // Links must not log in to real installations: they could lock out the administrator.
  return ["127.0.0.1", "localhost"].includes(hostname) ? password : null;
}

// The login when the console is opened.
export async function loadInitialSession(): Promise<Session> {
  const password = takeDemoPassword();
  const current = await loadSession();
  return current.user || !password ? current : request("POST", { username: "admin", password }).catch(() => current);
}

export async function logIn(username: string, password: string) {
  await request("POST", { username, password });
  loginRequiredAt.set(null);
}

// Extends the session, up to its maximum lifetime.
export const renewSession = () => request("PUT", undefined, userHeader());

export async function logOut() {
  const response = await send("DELETE"); // logs out any user
  if (!response.ok) throw await parseApiError(response);
  window.location.assign(consoleBasePath); // nothing that was shown stays in memory
}

// The application whose configs all others can read, if there is one.
export const useSharedApplication = () => useStore(session)?.shared_application;

export const useHasLdap = () => useStore(session)?.ldap === true;

export function useUser() {
  const user = useStore(session)?.user;
  if (!user) throw new Error("not logged in");
  return user;
}
