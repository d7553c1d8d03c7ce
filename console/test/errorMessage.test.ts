// The Chinese sentences of errors, without a browser.
import assert from "node:assert/strict";
import { test } from "node:test";

import { renderErrorMessage } from "../src/i18n/errorMessage.ts";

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
