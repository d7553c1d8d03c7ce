// What is particular to Node.js. tests/conformance tests the protocol.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { on, once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { type Middleware, open, type Options } from "config-center";
import { z } from "zod";

const require = createRequire(import.meta.url);
const logger = { info() {}, warn() {}, error() {} };

/** A server whose requests wait until the test answers them. It answers goodbyes by itself. */
async function serve(t: TestContext) {
  const goodbyes: unknown[] = [];
  const server = createServer(async (request, response) => {
    const body = (await json(request).catch(() => {})) as { process: { goodbye?: true } } | undefined;
    if (!body?.process.goodbye) return body && server.emit("poll", request, response);
    goodbyes.push(body);
    response.end();
  }).listen(0, "127.0.0.1");
  const requests = on(server, "poll");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  let revision = 0;
  const next = async () => (await requests.next()).value as [IncomingMessage, ServerResponse];
  const respond = async (values = "{}", members = {}) => {
    const [request, response] = await next();
    response.end(JSON.stringify({ cursor: `c${++revision}`, revision, values: JSON.parse(values), ...members }));
    return request;
  };
  const url = `http://localhost:${(server.address() as AddressInfo).port}`;
  return { next, respond, goodbyes, options: { servers: [url], copies: "none", startTimeoutMs: Infinity, logger } };
}

function run(t: TestContext, options: Options, afterOpen = "") {
  const code = `require(process.argv[1]).open("prod/shop", JSON.parse(process.argv[2])).then((config) => {${afterOpen}})`;
  const text = JSON.stringify({ ...options, logger: undefined, startTimeoutMs: 600_000 });
  const child = spawn(process.execPath, ["-e", code, require.resolve("config-center"), text]);
  t.after(() => child.kill("SIGKILL"));
  return { child, exit: once(child, "exit") };
}

test("a string gets the text as written, and each value has the format of its config", async (t) => {
  const { respond, options } = await serve(t);
  const schema = z.object({ "a/~": z.array(z.string()), port: z.int(), id: z.bigint(), tag: z.coerce.string() });
  const literals = { "/a~1~0/0": "1.10", "/id": "12345678901234567891", "/tag": "1.10" };
  const values = { "a/~": [1.1, false, 2], PORT: "080", id: 12345678901234567891, tag: 1.1 };
  void respond(JSON.stringify(values), { literals, formats: { "": "yaml", "/PORT": "env" } });
  await using config = await open("prod/shop", { ...options, schema });
  assert.deepEqual(config.value, { "a/~": ["1.10", "false", "2"], port: 80, id: 12345678901234567891n, tag: "1.10" });
});

test("only a rollback can bring back a misspelled key", async (t) => {
  const { respond, options } = await serve(t);
  void respond('{"port": 1}');
  await using config = await open("prod/shop", { ...options, schema: z.object({ port: z.int().default(80) }) });
  // Each request shows that the client is done with the response before it.
  await respond('{"prot": 2}', { rollback: true });
  await respond('{"port": 3}');
  assert.equal(config.value.port, 80);
  await respond('{"prot": 4}');
  await respond();
  assert.equal(config.value.port, 3);
});

test("headers have the version of the package and UTF-8, and a logged client shows no token", async (t) => {
  const { respond, options } = await serve(t);
  const request = respond();
  await using config = await open("prod/shop", { ...options, instance: "商店-1", token: "hunter2" });
  const { headers } = await request;
  assert.equal(headers["user-agent"], `config-center-node/${require("config-center/package.json").version}`);
  assert.equal(Buffer.from(String(headers["x-config-instance"]), "latin1").toString(), "商店-1");
  assert.doesNotMatch(inspect(config, { depth: null, showHidden: true }), /hunter2/);
});

test("invalid settings reject, and quote no secret", async () => {
  const cases: Options[] = [
    { token: "hunter2\r\nX-Other: 1" },
    { servers: ["http://user:hunter2@host"] },
    { servers: ["http://user:hunter2/x@host:port"] },
    { servers: "http://host" as never },
    { labels: ["a\nb"] },
    { tokenFile: "/does/not/exist" },
    { caFile: require.resolve("config-center") },
    { startTimeoutMs: NaN },
    { schema: {} as never },
  ];
  for (const options of cases) {
    await assert.rejects(open("prod/shop", options), { code: "settings", message: /^(?!.*hunter2)/s });
  }
});

test("a signal cancels open during a request, a pause and a check", async (t) => {
  for (const during of ["request", "pause", "check"]) {
    const { next, respond, options } = await serve(t);
    const controller = new AbortController();
    const abort = () => void setImmediate(() => controller.abort(new Error(during)));
    const check = () => new Promise<void>(abort);
    if (during === "request") void next().then(abort);
    if (during === "pause") void next().then(([, response]) => response.writeHead(503, { "Retry-After": 60 }).end());
    if (during === "check") void respond();
    const { signal } = controller;
    const opened = open("prod/shop", { ...options, signal, check, logger: { ...logger, warn: abort } });
    await assert.rejects(opened, { message: during });
  }
});

test("the signal has no effect on an open client, which reuses its connection", async (t) => {
  const { respond, options } = await serve(t);
  const controller = new AbortController();
  const first = respond();
  await using config = await open("prod/shop", { ...options, signal: controller.signal });
  controller.abort();
  const changed = new Promise((resolve) => config.onChange((value) => value.n && resolve(value)));
  assert.equal((await respond('{"n":2}')).socket, (await first).socket);
  assert.deepEqual(await changed, { n: 2 });
});

test("close does not wait for a check, and its value is dropped", async (t) => {
  const { respond, options } = await serve(t);
  let check = (): Promise<void> | void => {};
  void respond();
  const config = await open("prod/shop", { ...options, check: () => check() });
  const checking = new Promise<() => void>((started) => (check = () => new Promise((finish) => started(finish))));
  await respond();
  const finish = await checking;
  await config.close();
  finish();
  await new Promise(setImmediate);
  assert.equal(config.snapshot.revision, 1);
});

test("a pending open keeps the process alive, and a waiting client does not", async (t) => {
  const { next, respond, options } = await serve(t);
  const { child, exit } = run(t, options, "process.stdin.resume()");
  (await next())[1].writeHead(503).end();
  await respond();
  await next();
  child.stdin.end();
  assert.deepEqual(await exit, [0, null]);
});

test("a persistent client keeps the process alive until close", async (t) => {
  const { next, respond, options } = await serve(t);
  const afterOpen = "config.onChange(({ n }) => n && config.close().then(() => (process.exitCode = 7)))";
  const { exit } = run(t, { ...options, persistent: true }, afterOpen);
  await respond();
  (await next())[1].writeHead(503).end();
  await respond('{"n":2}');
  assert.deepEqual(await exit, [7, null]);
});

const TERMINATE = "process.kill(process.pid); setTimeout(() => {}, 600_000);";
// As signal-exit does, it ends the process only if it is the last listener.
const RAISE_AGAIN = `const timer = setTimeout(() => {}, 600_000);
  process.on("SIGTERM", function own() {
    if (process.listenerCount("SIGTERM") > 1) return;
    clearTimeout(timer);
    process.off("SIGTERM", own).kill(process.pid);
  });
  process.kill(process.pid);`;
const closeAndExit = (status: number) =>
  `process.on("uncaughtException", () => config.close().then(() => process.exit(${status}))); throw new Error()`;

for (const [name, code, end, count] of [
  ["an empty event loop", "", 0, 1],
  ["exit right after close", "config.close(); process.exit()", 0, 1],
  ["SIGTERM", TERMINATE, "SIGTERM", 1],
  ["SIGTERM with a listener", `process.once("SIGTERM", () => setImmediate(process.exit)); ${TERMINATE}`, 0, 1],
  ["SIGTERM that a listener raises again", RAISE_AGAIN, "SIGTERM", 1],
  ["close with an error status", "process.exitCode = 2; config.close()", 2, 0],
  ["an uncaught exception", "throw new Error()", 1, 0],
  ["close in a handler of uncaught exceptions", closeAndExit(1), 1, 0],
  ["close after an uncaught exception that is survived", closeAndExit(0), 0, 1],
  ["SIGTERM after close, in a busy loop", `config.close().then(() => { ${TERMINATE} for (;;); })`, "SIGTERM", 1],
] as const) {
  test(`${name} ends the process as usual, ${count ? "with" : "without"} a goodbye`, async (t) => {
    const { respond, goodbyes, options } = await serve(t);
    const { exit } = run(t, options, code);
    await respond();
    const [status, signal] = await exit;
    assert.deepEqual([status ?? signal, goodbyes.length], [end, count]);
  });
}

test("the middleware counts a request once, when its response starts, and skips probes", async (t) => {
  const { respond, goodbyes, options } = await serve(t);
  const server = createServer((request, response) =>
    middleware(request, response, () => {
      response.statusCode = Number(request.url!.slice(-3));
      if (response.statusCode === 304) response.end();
      else response.write("the start of a stream");
    }),
  );
  let middleware: Middleware = (_, response) => response.end();
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [config] = await Promise.all([open("prod/shop", { ...options, healthUrl: `${url}/ping?200` }), respond()]);
  middleware = config.middleware();
  for (const path of ["200", "304", "404", "503", "ping?500", "q/health/live?500"]) await fetch(`${url}/${path}`);
  config.recordRequest(NaN);
  config.recordRequest(500);
  await config.close();
  const [{ process, unused_keys }] = goodbyes as [any];
  const { duration_ms, slow, ...counts } = process.requests;
  assert.deepEqual([counts, unused_keys], [{ completed: 6, failed: 1, declined: 1 }, undefined]);
  assert.ok(Number.isInteger(duration_ms) && duration_ms >= 500);
});

test("a restart key has changed even if its old and new integers round to the same number", async (t) => {
  const { next, respond, options } = await serve(t);
  const warnings: string[] = [];
  const warn = (message: string) => warnings.push(message);
  const publish = (id: string) => respond(`{"id": ${id}}`, { literals: { "/id": id } });
  const schema = z.object({ id: z.bigint() });
  const opening = open("prod/shop", { ...options, schema, restartKeys: ["id"], logger: { ...logger, warn } });
  await publish("9007199254740992");
  const config = await opening;
  t.after(() => config.close());
  await publish("9007199254740993");
  await next(); // The client asks again after it has applied the change.
  assert.equal(config.value.id, 9007199254740993n);
  assert.match(warnings.join(), /need a restart: id/);
});
