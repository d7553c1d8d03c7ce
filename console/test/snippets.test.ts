// The snippets of Connect work with names that need quotes. No browser is needed.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";

import { renderSnippet } from "../src/pages/app/connect/snippet.ts";
import { binaryPath, Node } from "./node.ts";

const guide = readFileSync(join(import.meta.dirname, "../../docs/users/connect.md"), "utf8");
const names = { environment: "qa eu", application: 'Li\'s "shop" #1 $HOME `id` \\', config: "my app.properties" };
const scope = `${names.environment}/${names.application}`;
const node = new Node();
let token: string;

before(async () => {
  await node.start();
  const { environment, application, config } = names;
  await node.request("PUT", `environments/${encodeURIComponent(environment)}`, {});
  await node.publish([environment, application, "default", config].map(encodeURIComponent).join("/"), "word=hello\n");
  token = (await node.request<{ key: string }>("POST", "keys", { application, environment })).key;
});
after(() => node.remove());

function render(section: string, syntax: string, more = {}) {
  const [, code = ""] = guide.split(`\n## ${section}\n`)[1]!.split(`\`\`\`${syntax}\n`);
  return renderSnippet(code.split("```")[0]!, syntax, { ...names, server: new URL(node.url), key: "word", ...more });
}

const run = (script: string) =>
  execFileSync("bash", ["--norc", "-euc", script], {
    cwd: node.directory,
    env: { PATH: `${dirname(binaryPath)}:${process.env["PATH"]}`, HOME: node.directory, CONFIG_CENTER_TOKEN: token },
    encoding: "utf8",
  });

test("the commands read the config", () => {
  const once = (section: string) => render(section, "sh").replace("config-center agent", "$& --once");
  assert.equal(run(render("curl", "sh")), "word=hello\n");
  assert.equal(run(render("Shell", "sh")), "hello\n");
  assert.equal(run(`${once("Files")}cat 'my app.properties'`), "word=hello\n");
  assert.deepEqual(JSON.parse(run(`${once(".NET")}cat appsettings.json`)), { word: "hello" });
});

test("a parser of YAML finds the names in the settings", async () => {
  const parse = async (text: string) => {
    await node.publish("dev/parsed/default/application.yaml", text.replace(/^ *password:.*/m, ""));
    return JSON.stringify(await node.readValues("dev/parsed/default"));
  };
  assert.ok((await parse(render("Spring Cloud Config", "yaml"))).includes(JSON.stringify(names.application)));
  assert.match(render("Spring Boot", "yaml", { application: "a: b" }), /import: "config-center:qa eu\/a: b"\n/);
  const nacos = render("Nacos", "yaml", { environment: "no", application: "r&d" });
  assert.match(nacos, /import: nacos:my%20app.properties\?group=r%26d&refreshEnabled=true\n/);
  assert.match(nacos, /namespace: "no"\n/);
});

test("programs have the names in string literals", () => {
  for (const [section, syntax] of Object.entries({
    Java: "java",
    Go: "go",
    Python: "python",
    "Node.js": "js",
    "C++": "cpp",
  }))
    assert.ok(render(section, syntax).includes(JSON.stringify(scope)), section);
  for (const text of [JSON.stringify(names.application), '/apollo/qa%20eu"', 'getConfig("my app")'])
    assert.ok(render("Apollo", "java").includes(text), text);
});
