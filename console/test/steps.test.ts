// The steps of a change in its picture and in its form, without a browser.
import assert from "node:assert/strict";
import { test } from "node:test";

import api from "../../src/contract/openapi.json" with { type: "json" };
import type { Change } from "../src/api/changes.ts";
import { toTargeting, toTargetingForm, type TargetingForm } from "../src/components/audience/form.ts";
import { defaultBakeTime, formatCountdown, listSteps, timeLeft } from "../src/components/changes/steps.ts";

const steps = { instances: 1, percents: [10, 50, 100], interval: "1m", auto_rollback: true, then_publish: true };
const gray = { state: "rolling_out", name: "canary", audience: { percent: 50 }, steps } as Change;

const defaultSteps = api.components.schemas.EnvironmentChange.properties.steps["x-default"];

// A new gray release names all fields, because it could inherit others.
const whole = { ...steps, bake_time: "", guard: null };

// As the node gets it.
const sent = (changed: Partial<TargetingForm>, of?: Change) =>
  JSON.parse(JSON.stringify(toTargeting({ ...toTargetingForm(of, defaultSteps), ...changed }, of))) as ReturnType<
    typeof toTargeting
  >;

test("the steps are the passed ones, the present one, and those to come", () => {
  assert.deepEqual(listSteps(gray), [
    { instances: 1, phase: "passed" },
    { percent: 10, phase: "passed" },
    { percent: 50, phase: "present" },
    { percent: 100, phase: "coming" },
    { publish: true, phase: "coming" },
  ]);
  assert.deepEqual(listSteps({ ...gray, audience: { percent: 0 } })[0], { instances: 1, phase: "present" });
  assert.deepEqual(listSteps({ state: "rolling_out", audience: { percent: 20 } }), []);
});

test("the time left is within the step, also if the browser's clock is wrong", () => {
  const due = "2026-01-02T03:04:05Z";
  const change = { ...gray, step_due_at: due, steps: { ...steps, interval: "1m30s", bake_time: "10m" } };
  assert.equal(timeLeft({ ...change, audience: { percent: 100 } }, 0)?.seconds, 90, "the last step is like the others");
  const before = (seconds: number) => timeLeft(change, Date.parse(due) - 1000 * seconds);
  assert.deepEqual(before(45), { seconds: 45, fraction: 0.5 });
  assert.deepEqual(before(600), { seconds: 90, fraction: 1 });
  assert.deepEqual(before(-5), { seconds: 0, fraction: 0 });
  assert.deepEqual([42, 3900].map(formatCountdown), ["0:42", "1:05:00"]);
});

test("baking follows the publish, and lasts until the time that the node names", () => {
  const until = "2026-01-02T03:04:05Z";
  const baking: Change = { ...gray, state: "published", audience: { percent: 100 }, baking_until: until };
  assert.deepEqual(listSteps(gray, { bakes: true }).at(-1), { bake: true, phase: "coming" });
  assert.deepEqual(listSteps(baking, { bakes: true }).slice(-2), [
    { publish: true, phase: "passed" },
    { bake: true, phase: "present" },
  ]);
  assert.deepEqual(timeLeft(baking, Date.parse(until) - 300_000), { seconds: 300, fraction: 0.5 });
  assert.deepEqual(timeLeft(baking, Date.parse(until) - 900_000), { seconds: 900, fraction: 1 });
  assert.deepEqual(["4s", "1m30s", "30m", "soon"].map(defaultBakeTime), ["40s", "15m", "1h", ""]);
});

test("the form proposes the default steps, and no share", () => {
  assert.deepEqual(sent({}), { labels: [], ip_ranges: [], members: [], steps: whole });
});

test("a share or ticked instances replace the first steps", () => {
  const later = { ...whole, instances: 0 };
  assert.deepEqual(sent({ percent: 50 }).steps, { ...later, percents: [100] });
  assert.deepEqual(sent({ members: ["shop-1"] }).steps, later);
});

test("a text for a label reaches all its instances, and is not published unasked", () => {
  assert.deepEqual(sent({ labels: ["blue"] }), {
    percent: 100,
    labels: ["blue"],
    ip_ranges: [],
    members: [],
    steps: null,
  });
});

test("of a running gray release only the changed part is sent", () => {
  assert.deepEqual(sent({}, gray), {});
  assert.deepEqual(sent({ percent: 60 }, gray), { percent: 60 });
  const guards = [{ webhook_url: "https://ops.example/…", on_failure: "stop" as const }];
  const guarded = { ...gray, steps: { ...steps, guards } };
  const sentSteps = (changed: Partial<TargetingForm["steps"]>) =>
    sent({ steps: { ...toTargetingForm(guarded).steps, ...changed } }, guarded);
  assert.deepEqual(sentSteps({ interval: "5m" }), { steps: { interval: "5m" } });
  assert.deepEqual(sentSteps({ token: "new" }), { steps: { guard: { token: "new" } } });
  assert.deepEqual(sentSteps({ guard: "none" }), { steps: { guard: null } });
});
