// A real node in a temporary directory, and what tests do to it beside the browser.
import { spawn, type ChildProcess } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type ListenOptions, type Server as NetServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const binaryPath =
  process.env["CONFIG_CENTER_BINARY"] ?? join(import.meta.dirname, "../../build/release/config-center");

// Only ends a hang: tests wait for events.
export const TIMEOUT = Number(process.env["TIMEOUT"] ?? 120_000);

// Some parser reads each of these as a number, a boolean or null.
export const ambiguousStrings = ["012345", "1.10", "NO", "12:30", "null", "0x1F"];

const listen = (options: ListenOptions) =>
  new Promise<NetServer | undefined>((resolve) => {
    const server: NetServer = createServer().unref();
    server.once("error", () => resolve(undefined)).listen(options, () => resolve(server));
  });

// Node.js 20 fills such names with zeros, so tests in other languages do so, too.
const reservation = (port: number) => ({ path: `\0config-center test, port ${port}`.padEnd(108, "\0") });

async function reservePort(port: number): Promise<boolean> {
  if (!(await listen(reservation(port)))) return false;
  const probe = await listen({ port, host: "127.0.0.1" });
  if (probe) await new Promise((resolve) => probe.close(resolve));
  return !!probe;
}

// Reserved until this process ends, as by tests/harness/ports.py, with the port `offset` above it. The system gives
// these ports to no connection.
export async function freePort(offset = 0): Promise<number> {
  for (;;) {
    const port = randomInt(15_000, 31_000);
    if ((await reservePort(port)) && (!offset || (await reservePort(port + offset)))) return port;
  }
}

export async function eventually<T>(description: string, check: () => Promise<T | undefined | false>): Promise<T> {
  let lastError: unknown;
  for (const end = Date.now() + TIMEOUT; Date.now() < end;) {
    const result = await check().catch((error: unknown) => void (lastError = error));
    if (result) return result;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  throw new Error(`this did not happen: ${description}`, { cause: lastError });
}

// What answers requests: one node, or a cluster behind its load balancer.
export abstract class Server {
  private token = "";
  protected hasStarted = false;

  abstract get url(): string;
  abstract get password(): string; // of the administrator
  // With the ports and settings that it had when it was started before.
  abstract start(settings?: Record<string, string>): Promise<this>;
  // Its data stays, until remove().
  abstract stop(signal?: NodeJS.Signals): Promise<void>;
  abstract remove(): Promise<void>;

  async logIn(username: string, password: string): Promise<string> {
    const response = await fetch(`${this.url}/v1/login`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ username, password }),
    });
    if (!response.ok) throw new Error(await response.text());
    return ((await response.json()) as { token: string }).token;
  }

  // The merged values that a client library gets for "environment/application/cluster".
  async readValues(scope: string): Promise<unknown> {
    return (await this.request<{ values: unknown }>("POST", `merged/${scope}`, {})).values;
  }

  // As a program that is listed as an instance.
  async read(address: string, instance = "instance-1"): Promise<void> {
    this.token ||= await this.logIn("admin", this.password);
    const headers = { Authorization: `Bearer ${this.token}`, "X-Config-Instance": instance };
    const response = await fetch(`${this.url}/v1/configs/${address}`, { headers });
    if (!response.ok) throw new Error(`${address}: ${response.status} ${await response.text()}`);
  }

  // As the administrator; throws what is refused. `path` begins behind /v1/.
  async request<T = unknown>(method: string, path: string, body?: string | object, token?: string): Promise<T> {
    // node:test runs all "before" hooks of a file at the same time.
    if (!this.hasStarted) await eventually("the node has started", async () => this.hasStarted);
    this.token ||= await this.logIn("admin", this.password);
    const response = await fetch(`${this.url}/v1/${path}`, {
      method,
      headers: {
        Authorization: `Bearer ${token ?? this.token}`,
        "Content-Type": typeof body === "object" ? "application/json" : "application/octet-stream",
      },
      body: typeof body === "object" ? JSON.stringify(body) : body,
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return (response.headers.get("Content-Type")?.startsWith("application/json") ? JSON.parse(text) : text) as T;
  }

  async addApplication(name: string, options: { team?: string; [member: string]: unknown } = {}) {
    if (options.team) await this.request("PUT", `teams/${encodeURIComponent(options.team)}`, {});
    await this.request("PUT", `applications/${name}`, options);
  }

  async publish(address: string, content: string, query = "") {
    await this.request("PUT", `configs/${address}${query && `?${query}`}`, content);
  }

  // Opens a change of one config and returns its number. With `targeting`, it starts as a gray release.
  async openChange(address: string, content: string, more: { title?: string; targeting?: object }, token?: string) {
    return (
      await this.request<{ number: number }>("POST", "changes", { ...more, edits: [{ address, content }] }, token)
    ).number;
  }

  async activeChanges(config: string) {
    type Item = { number: number; audience?: { percent: number; members?: string[] } };
    return (await this.request<{ items: Item[] }>("GET", `changes?state=active&config=${config}`)).items;
  }

  async addUser(name: string, password: string, ...grants: object[]) {
    await this.request("PUT", `users/${name}`, { password });
    for (const grant of grants) await this.request("POST", `users/${name}/grants`, grant);
  }
}

export class Node extends Server {
  readonly directory = mkdtempSync(join(tmpdir(), "console-"));
  port = 0;
  private metricsPort = 0;
  private process?: ChildProcess;
  private log = "";
  private settings: Record<string, string> = {};

  async start(settings: Record<string, string> = {}): Promise<this> {
    if (this.process && !this.hasExited) return this;
    this.settings = { ...this.settings, ...settings };
    this.port ||= await freePort(1000); // clients of Nacos use the second
    this.metricsPort ||= await freePort();
    // It dies with the test.
    this.process = spawn("setpriv", ["--pdeathsig", "KILL", "--", binaryPath, "serve"], {
      env: {
        ...process.env,
        DATA_DIR: join(this.directory, "data"),
        CONFIG_CENTER_SERVER_PORT: String(this.port),
        CONFIG_CENTER_MONITORING_PROMETHEUS_PORT: String(this.metricsPort),
        ...this.settings,
      },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.process.stdout?.on("data", (text) => (this.log += text));
    this.process.stderr?.on("data", (text) => (this.log += text));
    const isReady = async () => this.hasExited || (await fetch(`${this.url}/readyz?for=writes`)).ok;
    await eventually("the node serves", isReady).catch((error: Error) => {
      throw new Error(`${error.message}\n${this.log}`);
    });
    if (this.hasExited) throw new Error(`the node has ended:\n${this.log}`);
    this.hasStarted = true;
    return this;
  }

  private get hasExited() {
    return this.process?.exitCode !== null || this.process.signalCode !== null;
  }

  async stop(signal: NodeJS.Signals = "SIGTERM") {
    const { process } = this;
    if (!process || this.hasExited) return;
    const ended = new Promise((resolve) => process.once("exit", resolve));
    process.kill(signal);
    await ended;
  }

  async remove() {
    await this.stop("SIGKILL");
    rmSync(this.directory, { recursive: true, force: true });
  }

  get url() {
    return `http://127.0.0.1:${this.port}`;
  }

  get password() {
    return (
      this.settings["CONFIG_CENTER_ADMIN_PASSWORD"] ??
      readFileSync(join(this.directory, "data", "admin-password"), "utf8").trim()
    );
  }
}

// Nodes 1, 2, … of one group.
export async function startCluster(count: number, settings: Record<string, string> = {}): Promise<Node[]> {
  const nodes = Array.from({ length: count }, () => new Node());
  const ports = await Promise.all(nodes.map(() => freePort()));
  const common = {
    CONFIG_CENTER_RAFT_PEERS: ports.map((port, index) => `${index + 1}@127.0.0.1:${port}`).join(),
    CONFIG_CENTER_RAFT_SECRET: "a secret of tests, known to everybody",
    CONFIG_CENTER_RAFT_ELECTION_TIMEOUT: "5s", // the leader stays, also on a busy machine
    CONFIG_CENTER_ADMIN_PASSWORD: "a password of tests",
    ...settings,
  };
  const starts = nodes.map((node, index) => node.start({ ...common, CONFIG_CENTER_RAFT_NODE_ID: String(index + 1) }));
  return Promise.all(starts).catch(async (error) => {
    await Promise.all(nodes.map((node) => node.remove()));
    throw error;
  });
}
