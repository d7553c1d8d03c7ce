// The documentation that a node serves: each page is found, searched in both languages, and read without anything from
// elsewhere. Its links are checked when it is built (docs/site/build.py).
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { setUpConsole } from "./console.ts";
import { questions } from "./questions.ts";

delete process.env["CONSOLE"]; // it is in the program only
const console = setUpConsole();

async function openSearch(path: string) {
  const page = await console.open(path, {});
  await page.locator(".md-search__button").click();
  return page;
}

// The first three results. An empty question removes the earlier results first.
async function request(page: Page, question: string) {
  const [field, results] = [page.getByRole("combobox"), page.getByRole("option")];
  await field.fill("");
  await results.first().waitFor({ state: "detached" });
  await field.fill(question);
  await results.first().waitFor();
  return results.evaluateAll((links) =>
    links.slice(0, 3).map((link) => ({
      page: /([\w-]+)\.html/.exec(link.getAttribute("href") ?? "")?.[1] ?? "",
      title: link.querySelector("h2")?.textContent,
      marked: [...link.querySelectorAll("mark")].map((mark) => mark.textContent.toLowerCase()),
    })),
  );
}

test("the console leads to the documentation in its language", async () => {
  for (const [language, account, name, title] of [
    ["en", "Account", "Documentation", "config-center"],
    ["zh", "账号", "使用文档", "config-center 配置中心"],
  ] as const) {
    const page = await console.open("/apps", { language });
    await page.getByRole("button", { name: new RegExp(`^${account}`) }).click();
    const opened = page.waitForEvent("popup");
    await page.getByRole("menuitem", { name, exact: true }).click();
    const documentation = await opened;
    await documentation.waitForLoadState("domcontentloaded");
    assert.equal(await documentation.title(), title);
  }
});

for (const [language, path] of [
  ["English", "/../docs/"],
  ["Chinese", "/../docs/zh/"],
] as const)
  test(`everyday questions in ${language} find their page among the first three results`, async () => {
    const page = await openSearch(path);
    const missed: string[] = [];
    for (const [english, chinese, ...expectedPages] of questions) {
      const question = language === "English" ? english : chinese;
      const result = (await request(page, question)).map((result) => result.page);
      if (!result.some((name) => expectedPages.includes(name))) missed.push(`${question}: ${result.join(", ")}`);
    }
    assert.deepEqual(missed, []);
  });

test("a runbook is found by its alert and shows its name, but guides come first", async () => {
  const page = await openSearch("/../docs/");
  for (const question of ["ConfigCenterNoLeader", "configcenternoleader"])
    assert.equal((await request(page, question))[0]?.title, "ConfigCenterNoLeader");
  assert.equal((await request(page, "ping exporter"))[0]?.title, "HostDown", "by the text below its other headings");
  assert.ok((await request(page, "backup")).every((result) => result.page !== "runbooks"));
});

test("search completes a word, corrects a typing mistake, and marks what it found", async () => {
  const page = await openSearch("/../docs/");
  for (const question of ["kubern", "kuberentes"]) {
    const [first] = await request(page, question);
    assert.ok(first?.marked.includes("kubernetes"), question);
  }
});

test("a page leads to itself in the other language, and asks nobody but the node", async () => {
  const page = await console.open("/../docs/backup.html", {});
  const requested: string[] = [];
  page.on("request", (request) => requested.push(new URL(request.url()).origin));
  const other = page.locator("a.md-select__link[hreflang=zh]");
  await page.goto(new URL((await other.getAttribute("href")) ?? "", page.url()).href);
  assert.equal(new URL(page.url()).pathname, "/docs/zh/backup.html");
  assert.equal(await page.locator("html").getAttribute("lang"), "zh");
  assert.deepEqual([...new Set(requested)], [console.url]);
});

test("a picture is served as it was taken: only studio.ts reduces its colors", async () => {
  const path = "docs/images/console-publish-en.png";
  const served = await (await fetch(`${console.url}/${path}`)).arrayBuffer();
  assert.ok(readFileSync(`${import.meta.dirname}/../../${path}`).equals(Buffer.from(served)));
});
