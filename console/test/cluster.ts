// An installation as a company has it: three nodes behind the load balancer of examples/three-nodes, and many
// applications. Each request can reach another node.
import { spawn, type ChildProcess } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { eventually, freePort, Server, startCluster, type Node } from "./node.ts";

const example = join(import.meta.dirname, "../../examples/three-nodes/haproxy.cfg");

export class Cluster extends Server {
  nodes: Node[] = [];
  private port = 0;
  private metricsPort = 0;
  private balancer?: ChildProcess;

  async start(settings: Record<string, string> = {}): Promise<this> {
    if (this.nodes.length > 0) await Promise.all(this.nodes.map((node) => node.start(settings)));
    else this.nodes = await startCluster(3, { CONFIG_CENTER_SERVER_TRUSTED_PROXIES: "127.0.0.1", ...settings });
    this.balancer ??= await this.startBalancer();
    await eventually("the load balancer uses all nodes", async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${this.metricsPort}/metrics`)).text();
      return /^haproxy_backend_active_servers\S* 3$/m.test(metrics);
    });
    this.hasStarted = true;
    return this;
  }

  private async startBalancer() {
    [this.port, this.metricsPort] = [await freePort(), await freePort()];
    const [first, second, third] = this.nodes as [Node, Node, Node];
    const ports = { 8800: this.port, 8801: this.metricsPort, 8858: first.port, 8868: second.port, 8878: third.port };
    let text = readFileSync(example, "utf8");
    for (const [from, to] of Object.entries(ports)) text = text.replaceAll(`127.0.0.1:${from}`, `127.0.0.1:${to}`);
    const file = join(first.directory, "haproxy.cfg");
    writeFileSync(file, text);
    return spawn("setpriv", ["--pdeathsig", "KILL", "--", "haproxy", "-f", file], {
      env: { PATH: `${process.env["PATH"]}:/usr/sbin` },
      stdio: ["ignore", "ignore", "inherit"],
    });
  }

  // All nodes. The load balancer goes on, and answers 503.
  async stop(signal?: NodeJS.Signals) {
    await Promise.all(this.nodes.map((node) => node.stop(signal)));
  }

  async remove() {
    this.balancer?.kill("SIGKILL");
    await Promise.all(this.nodes.map((node) => node.remove()));
  }

  get url() {
    return `http://127.0.0.1:${this.port}`;
  }

  get password() {
    return (this.nodes[0] as Node).password;
  }
}

// unit-001 to unit-300
export const manyApplications = Array.from({ length: 300 }, (_, index) => `unit-${String(index + 1).padStart(3, "0")}`);

// Each has default/service.yaml in dev and in prod. That is one revision for each environment.
export async function addManyApplications(server: Server) {
  for (const environment of ["dev", "prod"]) {
    const configs = manyApplications.map((application) => ({
      address: `${environment}/${application}/default/service.yaml`,
      content: `pool:\n  size: 10\nredis:\n  host: redis.${environment}.example\n  timeout: 200\n`,
    }));
    await server.request("POST", "configs", { configs });
  }
}
