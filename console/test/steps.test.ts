// The steps of a gray release in its picture and in its form, without a browser.
import assert from "node:assert/strict";
import { test } from "node:test";

import api from "../../src/contract/openapi.json" with { type: "json" };
import type { GrayRelease } from "../src/api/gray.ts";
import { formatCountdown, listSteps, timeLeft } from "../src/components/gray/progress.ts";
import { toRuleForm, toChange, type RuleForm } from "../src/pages/config/gray/rule.ts";

const steps = { instances: 1, percents: [100], every: "1m", then_promote: true, on_failure: "hold" as const };
const gray = {
  name: "canary",
  percent: 50,
  labels: [],
  addresses: [],
  steps: { ...steps, passed: [10] },
} as unknown as GrayRelease;

const defaultSteps = api.components.schemas.Environment.properties.steps["x-default"];

// As the node gets it.
const sent = (changed: Partial<RuleForm>, of?: GrayRelease) =>
  JSON.parse(JSON.stringify(toChange({ ...toRuleForm(of, defaultSteps), ...changed }, of))) as ReturnType<
    typeof toChange
  >;

test("the steps are the passed ones, the present one, and those to come", () => {
  assert.deepEqual(listSteps(gray), [
    { instances: 1, phase: "passed" },
    { percent: 10, phase: "passed" },
    { percent: 50, phase: "present" },
    { percent: 100, phase: "coming" },
    { promotion: true, phase: "coming" },
  ]);
  assert.deepEqual(listSteps({ percent: 0, steps })[0], { instances: 1, phase: "present" });
  assert.deepEqual(listSteps({ percent: 20 }), []);
});

test("the time left is within the step, also if the browser's clock is wrong", () => {
  const due = "2026-01-02T03:04:05Z";
  const before = (seconds: number) => timeLeft({ due, every: "1m30s" }, Date.parse(due) - 1000 * seconds);
  assert.deepEqual(before(45), { seconds: 45, fraction: 0.5 });
  assert.deepEqual(before(600), { seconds: 90, fraction: 1 });
  assert.deepEqual(before(-5), { seconds: 0, fraction: 0 });
  assert.deepEqual([42, 3900].map(formatCountdown), ["0:42", "1:05:00"]);
});

test("the form proposes the default steps, and no share", () => {
  assert.deepEqual(sent({}), { labels: [], addresses: [], members: [], steps: { ...steps, percents: [10, 50, 100] } });
});

test("a share or ticked instances replace the first steps", () => {
  const later: Partial<typeof steps> = { ...steps };
  delete later.instances;
  assert.deepEqual(sent({ percent: 50 }).steps, later);
  assert.deepEqual(sent({ members: ["shop-1"] }).steps, { ...later, percents: [10, 50, 100] });
});

test("a text for a label reaches all its instances, and is not promoted unasked", () => {
  assert.deepEqual(sent({ labels: ["blue"] }), {
    percent: 100,
    labels: ["blue"],
    addresses: [],
    members: [],
    steps: null,
  });
});

test("of a running gray release only the changed part is sent", () => {
  assert.deepEqual(sent({}, gray), {});
  assert.deepEqual(sent({ percent: 60 }, gray), { percent: 60, labels: [], addresses: [], members: [] });
});
