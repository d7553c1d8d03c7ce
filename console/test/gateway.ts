// A reverse proxy that serves a node below /tools/config, removes that path, and has nothing elsewhere.
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";

const path = "/tools/config";

// `outside` lists the requests that have left the path.
export async function startGateway(node: () => string) {
  const outside: string[] = [];
  const server = createServer((incoming, response) => {
    const target = incoming.url ?? "";
    if (!target.startsWith(`${path}/`)) {
      outside.push(target);
      return void response.writeHead(404).end();
    }
    const options = { method: incoming.method, headers: incoming.headers };
    const outgoing = request(node() + target.slice(path.length), options, (upstream) => {
      response.writeHead(upstream.statusCode ?? 502, upstream.headers);
      upstream.pipe(response);
    });
    outgoing.on("error", () => response.destroy());
    response.on("close", () => outgoing.destroy());
    incoming.pipe(outgoing);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
  return { url, outside, stop: () => server.close().closeAllConnections() };
}
