// Parts of the console are loaded from a node when they are needed. vite.config.ts passes each import() through here.
import { offlineSince } from "./transport";
import { basePath } from "./basePath";

const sleep = (milliseconds: number) => new Promise((resolve) => setTimeout(resolve, milliseconds));

const isReachable = () =>
  fetch(`${basePath}/v1/session`).then(
    (response) => response.ok,
    () => false,
  );

// Meanwhile the page stays as it is, and says that no node responds.
async function waitUntilReachable() {
  while (!(await isReachable())) {
    offlineSince.set(offlineSince.get() ?? new Date());
    await sleep(1000);
  }
  offlineSince.set(null);
}

const loaded = new Set<string>();

// Waits while no node answers. A browser does not repeat an import that has failed, and after an upgrade of the node the
// file no longer exists: then the page is reloaded, as soon as that is possible. The editor keeps unsaved texts.
export async function loadModule<T>(name: string, load: () => Promise<T>): Promise<T> {
  if (offlineSince.get() && !loaded.has(name)) await waitUntilReachable();
  try {
    const module = await load();
    loaded.add(name);
    return module;
  } catch (error) {
    await waitUntilReachable();
    if (Date.now() - Number(sessionStorage.getItem("reloaded") ?? 0) < 30_000) throw error;
    sessionStorage.setItem("reloaded", String(Date.now()));
    window.location.reload();
    return new Promise(() => undefined);
  }
}
