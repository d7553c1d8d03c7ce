// Tells a planned end of the process from a crash, without changing how the process ends.
import { isMainThread, Worker } from "node:worker_threads";
import type { PreparedRequest } from "./transport.js";

export const GOODBYE_TIMEOUT_MS = 1000;
// On a busy machine, starting a thread alone can take longer than a goodbye may.
const THREAD_START_TIMEOUT_MS = 5000;

type Goodbye = () => PreparedRequest | undefined;

interface PendingGoodbyes {
  add(goodbye: Goodbye): void;
  delete(goodbye: Goodbye): void;
  /** Whether the process may be ending with an error. A program can also survive an uncaught exception. */
  mayBeFailing(): boolean;
}

// The two builds of this package share it. Each would take the other's listener for one of the program.
const shared = globalThis as { [key: symbol]: PendingGoodbyes | undefined };
const GOODBYES = Symbol.for("config-center.goodbyes");

// Process 1 ignores a signal without a listener, and a worker thread gets no signals.
const canHandleSigterm = () => isMainThread && process.pid !== 1 && process.platform !== "win32";

/** Returns the goodbyes that a planned end will send. The first call starts to watch for that end. */
export function pendingGoodbyes(): PendingGoodbyes {
  return (shared[GOODBYES] ??= watchExits());
}

/** Whether an end by SIGTERM will send the goodbyes. A program's own listener is expected to lead to an exit. */
export function seesSigterm(): boolean {
  return canHandleSigterm() || (isMainThread && process.listenerCount("SIGTERM") > 0);
}

function isSuccess(status: number | string | null | undefined): boolean {
  return [0, 128 + 15].includes(Number(status ?? 0));
}

function watchExits(): PendingGoodbyes {
  const goodbyes = new Set<Goodbye>();
  const sayGoodbyes = () => {
    sendSync([...goodbyes].flatMap((goodbye) => goodbye() ?? []));
    goodbyes.clear();
  };
  process.on("exit", (status) => isSuccess(status) && sayGoodbyes());
  let hasUncaughtException = false;
  process.on("uncaughtExceptionMonitor", () => (hasUncaughtException = true));

  // This listener stands in for the default action, so it is there only while the program has none. Packages such as
  // signal-exit count the listeners to decide whether they end the process. It also goes with the last client, because
  // a listener cannot end a process whose event loop is busy.
  const onSigterm = () => {
    sayGoodbyes();
    process.off("SIGTERM", onSigterm).kill(process.pid, "SIGTERM");
  };
  const update = () => {
    if (!canHandleSigterm()) return;
    const count = process.listenerCount("SIGTERM");
    if (count > 1 || goodbyes.size === 0) process.off("SIGTERM", onSigterm);
    if (count > 0 || goodbyes.size === 0) return;
    process.on("SIGTERM", onSigterm);
    // The program may be about to raise the signal again, and only a running event loop delivers it.
    setImmediate(() => setImmediate(() => {}));
  };
  process.on("newListener", (event) => event === "SIGTERM" && queueMicrotask(update));
  process.on("removeListener", (event) => event === "SIGTERM" && update());
  return {
    add(goodbye) {
      goodbyes.add(goodbye);
      update();
    },
    delete(goodbye) {
      goodbyes.delete(goodbye);
      update();
    },
    mayBeFailing: () => hasUncaughtException || !isSuccess(process.exitCode),
  };
}

const SENDER = `
  const { requests, stage } = require("node:worker_threads").workerData;
  const send = ({ url, body, ...options }) => new Promise((resolve) => {
    require("node:" + new URL(url).protocol.slice(0, -1))
      .request(url, { ...options, method: "POST", agent: false }, resolve)
      .on("error", resolve)
      .end(Buffer.from(body));
  });
  const advance = () => (Atomics.add(stage, 0, 1), Atomics.notify(stage, 0));
  Promise.allSettled(requests.map(send)).then(advance);
  advance();
`;

// The event loop no longer runs during an exit, so another thread sends the requests.
function sendSync(requests: PreparedRequest[]): void {
  if (requests.length === 0) return;
  try {
    const stage = new Int32Array(new SharedArrayBuffer(4));
    new Worker(SENDER, { eval: true, execArgv: [], env: {}, workerData: { requests, stage } }).unref();
    if (Atomics.wait(stage, 0, 0, THREAD_START_TIMEOUT_MS) !== "timed-out")
      Atomics.wait(stage, 0, 1, GOODBYE_TIMEOUT_MS);
  } catch {
    // The permission model can forbid threads.
  }
}
