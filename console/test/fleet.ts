// Programs that wait for one config and report on it, as the agent does.
import { eventually, type Server } from "./node.ts";

export const refusalReason = "<b>pool</b> must be positive";

// They refuse a content with "pool: 0". Their names are shop-1, shop-2, …
export class Fleet {
  private readonly stopped = new AbortController();
  private readonly running: Promise<void>[] = [];
  private accessKey = "";
  private readonly served = new Map<string, { content: string; completed: number; failed: number }>();
  // If it is set before start(), the instances report their requests. All of those fail while it returns true.
  failsWith?: (content: string) => boolean;

  constructor(
    private readonly node: Server,
    private readonly key: string,
  ) {}

  // Returns when all are listed. Without `waits`, each reads and reports only once.
  async start(count: number, { waits = true } = {}): Promise<this> {
    const application = this.key.split("/")[1]!;
    this.accessKey = (await this.node.request<{ key: string }>("POST", "keys", { application })).key;
    for (let number = 1; number <= count; number++) {
      const name = `${application}-${number}`;
      const revision = await this.fetchAndReport(name);
      if (waits) this.running.push(this.watch(name, revision));
    }
    await eventually("all instances are listed", async () => {
      const { items } = await this.node.request<{ items: { instances: number }[] }>(
        "GET",
        `instances/counts?address=${this.key}`,
      );
      return items.reduce((sum, { instances }) => sum + instances, 0) >= count;
    });
    return this;
  }

  async stop() {
    this.stopped.abort();
    await Promise.all(this.running);
  }

  // Reads the config, and reports. Returns its revision.
  async fetchAndReport(name: string) {
    const config = await this.send(name, `configs/${this.key}`);
    const revision = Number(config.headers.get("X-Config-Revision"));
    const content = await config.text();
    const verdict = content.includes("pool: 0") ? { state: "refused", reason: refusalReason } : { state: "applied" };
    await this.send(name, "instances/reports", {
      ...verdict,
      process: this.serveRequests(name, content),
      configs: [{ address: this.key, revision }],
    });
    return revision;
  }

  // The requests since the last report were served with the content of that time.
  private serveRequests(name: string, content: string) {
    if (!this.failsWith) return undefined;
    const last = this.served.get(name) ?? { content, completed: 0, failed: 0 };
    const requests = {
      completed: last.completed + 100,
      failed: last.failed + (this.failsWith(last.content) ? 100 : 0),
    };
    this.served.set(name, { content, ...requests });
    return { id: name, requests };
  }

  private async watch(name: string, revision: number) {
    const wait = this.failsWith ? "1s" : "30s";
    try {
      for (;;) {
        await (await this.send(name, "watch", { wait, items: [{ address: this.key, revision }] })).text();
        revision = await this.fetchAndReport(name);
      }
    } catch (error) {
      if (!this.stopped.signal.aborted) throw error;
    }
  }

  private async send(name: string, path: string, body?: object) {
    const response = await fetch(`${this.node.url}/v1/${path}`, {
      method: body ? "POST" : "GET",
      headers: {
        Authorization: `Bearer ${this.accessKey}`,
        "X-Config-Instance": name,
        "Content-Type": "application/json",
      },
      body: body && JSON.stringify(body),
      signal: path.startsWith("watch") ? this.stopped.signal : undefined,
    });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response;
  }
}
