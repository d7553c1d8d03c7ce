// A node with its console, and browsers that are logged in. Of a test file:
//
//   const console = setUpConsole();
//   test("…", async () => {
//     const page = await console.open("/apps", { language: "zh" });
//
// With CONSOLE=vite the pages come from the sources, not from the program; with CONSOLE=built or
// CONSOLE=DIR they are as shipped, built from the sources now or before: that draws quicker.
//
// With CLUSTER=1 every test file gets what `cluster: true` gives.
import { after, afterEach, before } from "node:test";
import type { Browser, BrowserContext, Page } from "playwright-core";
import type { ViteDevServer } from "vite";

import { launchBrowser, newContext, type ViewOptions } from "./browser.ts";
import { addManyApplications, Cluster } from "./cluster.ts";
import { Node, TIMEOUT, type Server } from "./node.ts";
import { watchRequests } from "./idle.ts";

export class ConsoleFixture {
  browser!: Browser;
  private vite?: ViteDevServer;
  private built?: { url: string; stop(): Promise<void> };
  private readonly browserErrors: string[] = [];
  private contexts: BrowserContext[] = [];

  constructor(readonly node: Server = new Node()) {}

  async start(settings?: Record<string, string>) {
    const from = process.env["CONSOLE"];
    await this.node.start(settings);
    this.browser = await launchBrowser();
    if (from && from !== "vite") {
      const { serveBuild } = await import("./serveBuild.ts");
      this.built = await serveBuild(this.node.url, from?.includes("/") ? from : undefined);
      return;
    }
    if (from !== "vite") return;
    // Loading Vite takes as long as a short test.
    const { createServer } = await import("vite");
    this.vite = await createServer({
      root: `${import.meta.dirname}/..`,
      logLevel: "error",
      server: { port: 0, host: "127.0.0.1", hmr: false, proxy: { "/v1": this.node.url, "/healthz": this.node.url } },
    });
    await this.vite.listen();
  }

  async stop() {
    await this.browser?.close();
    await this.vite?.close();
    await this.built?.stop();
    await this.node.remove();
    if (this.browserErrors.length > 0) throw new Error(`the browser complained:\n${this.browserErrors.join("\n")}`);
  }

  get url() {
    return this.built?.url ?? this.vite?.resolvedUrls?.local[0]?.replace(/\/console\/$/, "") ?? this.node.url;
  }

  // `path` behind /console. Exceptions and refused styles or scripts on the page fail the test file.
  async open(path: string, view: ViewOptions & { username?: string; password?: string } = {}): Promise<Page> {
    const context = await newContext(this.browser, view);
    this.contexts.push(context);
    const response = await context.request.post(`${this.url}/v1/session`, {
      data: { username: view.username ?? "admin", password: view.password ?? this.node.password },
      headers: { "X-Requested-With": "config-center-console" },
    });
    if (!response.ok()) throw new Error(await response.text());
    return this.openIn(context, path);
  }

  async closePages() {
    const contexts = this.contexts;
    this.contexts = [];
    await Promise.all(contexts.map((context) => context.close()));
  }

  // On another tab of the same browser.
  async openIn(context: BrowserContext, path: string): Promise<Page> {
    const page = await context.newPage();
    page.setDefaultTimeout(TIMEOUT);
    page.on("pageerror", (error) => this.browserErrors.push(error.stack ?? error.message));
    page.on(
      "console",
      (line) =>
        /Content Security Policy|React/.test(line.text()) &&
        line.type() === "error" &&
        this.browserErrors.push(line.text()),
    );
    watchRequests(page);
    await page.goto(`${this.url}/console${path}`);
    return page;
  }
}

interface Options {
  settings?: Record<string, string>; // environment variables of the node
  cluster?: boolean; // three nodes behind a load balancer, with 300 applications
  empty?: boolean; // the tests need an installation without applications, also in a cluster
  prepare?: (node: Server) => Promise<unknown>; // what it has before the first test; a second before() would not wait for this one
  keepPages?: boolean; // pages stay open from one test to the next. An open page draws each change again
}

export function setUpConsole({
  settings,
  cluster = Boolean(process.env["CLUSTER"]),
  empty = false,
  prepare,
  keepPages = false,
}: Options = {}): ConsoleFixture {
  const console = new ConsoleFixture(cluster ? new Cluster() : new Node());
  before(async () => {
    await console.start(settings);
    if (cluster && !empty) await addManyApplications(console.node);
    await prepare?.(console.node);
  });
  if (!keepPages) afterEach(() => console.closePages());
  after(() => console.stop());
  return console;
}
