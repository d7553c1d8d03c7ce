// How a change reaches a node, without a browser.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { offlineSince, fetchWithRetry } from "../src/api/transport.ts";

// Sends a change, and lets the time pass that it waits between its attempts: at most `seconds`.
async function change(t: TestContext, seconds: number, respond: () => Response) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  t.mock.method(globalThis, "fetch", () => Promise.resolve(respond()));
  const responses: Response[] = [];
  void fetchWithRetry(new Request("http://node/v1/configs", { method: "POST", body: "{}" })).then((last) =>
    responses.push(last),
  );
  for (let second = 0; second <= seconds && responses.length === 0; second++) {
    await new Promise((resolve) => setImmediate(resolve));
    t.mock.timers.tick(1000);
  }
  return responses[0];
}

test("a node without a leader is asked again until it has one", async (t) => {
  let attempts = 0;
  const noLeader = () => Response.json({ error: { code: "unavailable" } }, { status: 503 });
  const response = await change(t, 60, () => (++attempts < 5 ? noLeader() : Response.json({ revision: 7 })));
  assert.deepEqual(await response?.json(), { revision: 7 });
});

test("the user sees why a node cannot make a change", async (t) => {
  const reason = { error: { code: "unavailable", message: "only 1 MiB is free on the disk" } };
  const response = await change(t, 60, () => Response.json(reason, { status: 503 }));
  assert.deepEqual(await response?.json(), reason);
  assert.equal(offlineSince.get(), null);
});

test("while no node responds, a change waits for as long as it takes", async (t) => {
  assert.equal(await change(t, 600, () => new Response("no server is available", { status: 503 })), undefined);
  assert.notEqual(offlineSince.get(), null);
});
