// The Chinese sentences of errors, and the times in them, without a browser.
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { test } from "node:test";

import { withoutCommands } from "../src/i18n/commandAdvice.ts";
import { renderErrorMessage } from "../src/i18n/errorMessage.ts";
import { localizeTimes } from "../src/i18n/time.ts";

const templates = { missing: "没有{name:q}；现有：{names}", failed: "第 {step} 步失败：{cause}", again: "；请重试" };
const missing = { reason: "missing", values: { name: "$& {names}", names: ["a", "b"] } };

test("texts, numbers, lists and causes fill the fields", () => {
  const failed = { reason: "failed", values: { step: 0, cause: missing } };
  assert.equal(renderErrorMessage(templates, failed), "第 0 步失败：没有“$& {names}”；现有：a、b");
});

test("the latest context comes first, and advice last", () => {
  const values = { step: 1, cause: "x", context: ["inner", "outer"], advice: [{ reason: "again", values: {} }] };
  assert.equal(renderErrorMessage(templates, { reason: "failed", values }), "outer：inner：第 1 步失败：x；请重试");
});

test("the times of a node become local, and those in a user's text stay", () => {
  process.env["TZ"] = "Asia/Shanghai";
  const [time, local] = ["2027-01-01T20:00:00.000Z", "2027-01-02 04:00:00 UTC+8"];
  assert.equal(localizeTimes(`from ${time} until ${time}. Wait`), `from ${local} until ${local}. Wait`);
  assert.equal(localizeTimes(`直到${time}。`), `直到${local}。`);
  for (const text of [`"${time}" is no number`, `“${time}”`, `dev/shop/${time}`, "2027-13-01T20:00:00.000Z"])
    assert.equal(localizeTimes(text), text);
});

test("an error of another release has no sentence", () => {
  const unknown = { reason: "constructor", values: {} };
  for (const error of [
    undefined,
    { message: "only this" },
    unknown,
    { reason: "failed", values: { step: 1 } },
    { reason: "failed", values: { step: 1, cause: unknown } },
    { reason: "again", values: { advice: [unknown] } },
  ])
    assert.equal(renderErrorMessage(templates, error), undefined);
});

test("errors name a command only for what the console cannot do", () => {
  assert.equal(
    withoutCommands(
      "it is gone; to go further back: config-center rollback dev/a/default/b.yaml 3. Ask config-center.",
    ),
    "it is gone; you can go further back. Ask config-center.",
  );
  const files = `${import.meta.dirname}/../../src/{server/service,store/{encryption,state},model,documents}/**/errors.toml`;
  const sentences = globSync(files)
    .filter((file) => !file.includes("/sqlite/"))
    .flatMap((file) => readFileSync(file, "utf8").split("\n"));
  // The reasons of other protocols, of access keys and of the command line's own requests never reach the console.
  const elsewhere = /^(\w*other_protocol|access_key_undoes|login_code|encrypted_values_advice|reset_user_disabled)/;
  const withCommand = sentences.filter(
    (line) =>
      !elsewhere.test(line) && /config-center (?!app mapping|cluster encryption)[a-z]/.test(withoutCommands(line)),
  );
  assert.ok(sentences.length > 1000);
  assert.deepEqual(withCommand, []);
});
