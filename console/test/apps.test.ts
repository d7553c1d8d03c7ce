// The list of applications, and the page of an application.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { strToU8, zipSync } from "fflate";

import { setUpConsole } from "./console.ts";
import { eventually } from "./node.ts";

const console = setUpConsole({
  empty: true,
  async prepare(node) {
    for (const [order, env] of ["dev", "test", "prod"].entries())
      await node.request("PUT", `environments/${env}`, { order: order + 1 });
  },
});
const { node } = console;

const markup = "<img src=x onerror=document.title='hacked'>";

const getRevision = async (key: string) => {
  const { items } = await node.request<{ items: { revision: number; author: string }[] }>("GET", `releases/${key}`);
  return items[0]?.revision;
};

test("an empty console shows the next step, and an application is created with three clicks", async () => {
  for (const { language, path, create, name, app } of [
    { language: "en", path: "/", create: "New application", name: "Name", app: "shop" },
    { language: "zh", path: "/apps", create: "新建应用", name: "名称", app: "cart" },
  ] as const) {
    const page = await console.open(path, { language });
    await page.getByRole("button", { name: create }).click();
    await page.getByRole("dialog").getByLabel(name).fill(app);
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { level: 1, name: app }).waitFor();
    assert.match(page.url(), new RegExp(`/console/apps/${app}$`));
  }
});

test("applications are found while one types, and a star puts one first", async () => {
  await node.addApplication("billing", { team: "finance" });
  const page = await console.open("/apps");
  const names = () => page.getByRole("table").getByRole("link").allTextContents();
  await page.getByRole("button", { name: "Add shop to favorites" }).click();
  await eventually("shop is first", async () => (await names())[0] === "shop");
  await page.keyboard.press("Tab");
  await page.getByRole("searchbox").fill("finance");
  await eventually("only billing is left", async () => (await names()).join() === "billing");
  assert.match(page.url(), /q=finance/);
  await page.reload();
  await page.getByRole("searchbox").fill("shop");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { level: 1, name: "shop" }).waitFor();
});

test("the table shows what differs; one click opens a config or the comparison", async () => {
  for (const [env, port] of [
    ["dev", 2],
    ["test", 1],
    ["prod", 1],
  ])
    await node.publish(`${env}/shop/default/application.yaml`, `port: ${port}\n`);
  const page = await console.open("/apps/shop");
  await page.getByRole("link", { name: "application.yaml: dev differs from test. Compare" }).click();
  await page.waitForURL(/\/compare\?/);
  const { searchParams } = new URL(page.url());
  assert.equal(searchParams.get("from"), "dev/shop/default/application.yaml");
  assert.equal(searchParams.get("to"), "test/shop/default/application.yaml");
  await page.goBack();
  assert.equal(await page.getByRole("link", { name: /test differs/ }).count(), 0);
  await page.getByRole("link", { name: "application.yaml in prod" }).click();
  await page.waitForURL(/\/apps\/shop\/prod\/default\/application\.yaml/);
});

test("several drafts are published together in one revision, each with its difference", async () => {
  await node.publish("dev/shop/default/limits.properties", "rate=1\n");
  await node.request("PUT", "drafts/dev/shop/default/limits.properties", "rate=2\n");
  await node.request("PUT", "drafts/dev/shop/default/application.yaml", "port: 3\n");
  const page = await console.open("/apps/shop", { language: "zh" });
  await page.getByRole("button", { name: "2 个草稿" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("rate=2").waitFor();
  await dialog.getByRole("button", { name: "发布 2 个配置到 dev" }).click();
  await page.getByText("已发布 2 个配置").waitFor();
  assert.equal(await node.request("GET", "configs/dev/shop/default/limits.properties"), "rate=2\n");
  const revision = await getRevision("dev/shop/default/limits.properties");
  assert.equal(await getRevision("dev/shop/default/application.yaml"), revision);
  await page.getByRole("button", { name: "撤销" }).click();
  await eventually(
    "both are as before",
    async () => (await node.request("GET", "configs/dev/shop/default/limits.properties")) === "rate=1\n",
  );
});

test("an import shows what it would change, and then does it", async () => {
  const page = await console.open("/apps/shop");
  await page.getByRole("button", { name: "Import" }).click();
  const dialog = page.getByRole("dialog");
  await page
    .locator("input[type=file]")
    .first()
    .setInputFiles([
      { name: "limits.properties", mimeType: "text/plain", buffer: Buffer.from("rate=7\n") },
      { name: "routes.json", mimeType: "application/json", buffer: Buffer.from('{"a": 1}\n') },
    ]);
  await dialog.getByRole("row", { name: "routes.json json new" }).waitFor();
  await dialog.getByRole("button", { name: "limits.properties" }).click();
  await dialog.getByText("rate=7").waitFor();
  assert.equal(await node.request("GET", "configs/dev/shop/default/limits.properties"), "rate=1\n");
  await dialog.getByRole("button", { name: "Import 2 configs into dev" }).click();
  await page.getByText("2 configs imported").waitFor();
  assert.equal(await node.request("GET", "configs/dev/shop/default/limits.properties"), "rate=7\n");
});

test("the preview of an outdated export shows only its own edits", async () => {
  const key = "dev/exported/default/a.properties";
  await node.publish(key, "mine=1\ntheirs=1\n");
  const exported = await fetch(`${node.url}/v1/export/dev/exported`, {
    headers: { Authorization: `Bearer ${await node.logIn("admin", node.password)}` },
  });
  const editArchive = `import io, sys, zipfile
old = zipfile.ZipFile(io.BytesIO(sys.stdin.buffer.read()))
with zipfile.ZipFile(packed := io.BytesIO(), "w") as files:
    for name in old.namelist():
        files.writestr(name, old.read(name).replace(b"mine=1", b"mine=2"))
sys.stdout.buffer.write(packed.getvalue())`;
  const buffer = execFileSync("python3", ["-c", editArchive], { input: Buffer.from(await exported.arrayBuffer()) });
  const access = { application: "exported", environment: "dev", role: "publisher" };
  const { key: token } = (await node.request("POST", "keys", access)) as { key: string };
  const headers = { Authorization: `Bearer ${token}` };
  await fetch(`${node.url}/v1/configs/${key}`, { method: "PUT", headers, body: "mine=1\ntheirs=7\n" });

  const page = await console.open("/apps/exported");
  await page.getByRole("button", { name: "Import" }).click();
  const dialog = page.getByRole("dialog");
  await page.locator("input[type=file]").first().setInputFiles({ name: "a.zip", mimeType: "application/zip", buffer });
  await dialog.getByText("Keeps later releases").waitFor();
  await dialog.getByRole("button", { name: "a.properties" }).click();
  await dialog.getByText("mine=2").waitFor();
  assert.equal(await dialog.getByText("theirs=7").count(), 0);
  await dialog.getByRole("button", { name: "Import 1 config into dev" }).click();
  await page.getByText("1 config imported").waitFor();
  assert.equal(await node.request("GET", `configs/${key}`), "mine=2\ntheirs=7\n");
});

test("a directory, its zip, and exports show where each file goes, and create no cluster unasked", async (t) => {
  const page = await console.open("/apps");
  const dialog = page.getByRole("dialog");
  const row = (name: string) => dialog.getByRole("row", { name }).waitFor();
  const chooseOthers = () => dialog.getByRole("button", { name: "Choose different files" }).click();
  const choose = (buffer: Buffer) =>
    dialog.locator("input[type=file]").first().setInputFiles({ name: "a.zip", mimeType: "application/zip", buffer });
  const chooseZip = (files: Record<string, string>) =>
    choose(
      Buffer.from(zipSync(Object.fromEntries(Object.entries(files).map(([path, text]) => [path, strToU8(text)])))),
    );
  await page.getByRole("button", { name: "Import" }).click();

  // Only the browser itself can drop a directory.
  const parent = await mkdtemp(`${tmpdir()}/dropped-`);
  t.after(() => rm(parent, { recursive: true }));
  await mkdir(`${parent}/exported/db`, { recursive: true });
  await writeFile(`${parent}/exported/db/pool.yaml`, "size: 1\n");
  await dialog.getByText("Drop files").hover();
  const { x = 0, y = 0 } = (await dialog.getByText("Drop files").boundingBox()) ?? {};
  const browser = await page.context().newCDPSession(page);
  const data = { items: [], files: [`${parent}/exported`], dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"] as const)
    await browser.send("Input.dispatchDragEvent", { type, x: x + 5, y: y + 5, data });
  await row("dev/exported/default/db/pool.yaml from exported/db/pool.yaml yaml new");
  await chooseOthers();
  await chooseZip({ "exported/db/pool.yaml": "size: 1\n" });
  await row("dev/exported/default/db/pool.yaml from exported/db/pool.yaml yaml new");

  await chooseOthers();
  await chooseZip({ "top.yaml": "a: 1\n" });
  await dialog.getByRole("combobox", { name: "Application" }).click();
  await page.getByRole("option", { name: "exported" }).click();
  await row("dev/exported/default/top.yaml yaml new");

  await chooseOthers();
  await choose(Buffer.from("no zip"));
  await dialog.getByText("The files cannot be read.").waitFor();
  const exported = await page.request.get(`${console.url}/v1/export/dev/exported`);
  await choose(await exported.body());
  await dialog.getByText("All configs are already up to date.").waitFor();
  await dialog.getByRole("combobox", { name: "Target environment" }).click();
  await page.getByRole("option", { name: "test" }).click();
  await row("test/exported/default/a.properties");

  // As Nacos 2 and the portal of Apollo 2 write them.
  await chooseOthers();
  await chooseZip({
    "exported/orders": "pool: 5\n",
    ".metadata.yml": "metadata:\n- appName: ''\n  dataId: orders\n  desc: null\n  group: exported\n  type: yaml\n",
  });
  await row("test/exported/default/orders yaml new");
  await chooseOthers();
  await chooseZip({
    "apollo/exported/app.metadata": '{"appId":"exported"}',
    "apollo/exported/DEV/exported.DEV.eu.cluster.metadata": '{"name":"eu"}',
    "apollo/exported/DEV/exported+default+application.properties": '[{"key":"a","value":"1","lineNum":1}]',
    "apollo/exported/DEV/exported+eu+application.properties": '[{"key":"a","value":"2","lineNum":1}]',
  });
  await row("test/exported/eu/application.properties");
  const submit = dialog.getByRole("button", { name: "Import 2 configs into test" });
  assert.ok(await submit.isDisabled());
  await dialog.getByRole("checkbox", { name: "Create the cluster test/exported/eu" }).check();
  await submit.click();
  await page.getByText("2 configs imported").waitFor();
  assert.match(await node.request<string>("GET", "configs/test/exported/eu/application.properties"), /^a ?= ?2\n$/);
});

test("a new config has the format that was chosen for it", async () => {
  const page = await console.open("/apps/shop");
  await page.getByRole("button", { name: "New config" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Name" }).fill("gateway");
  await dialog.getByRole("combobox", { name: "Format" }).click();
  await page.getByRole("option", { name: "YAML" }).click();
  await dialog.getByRole("button", { name: "Create and edit" }).click();
  await page.locator(".cm-content").click();
  await page.keyboard.type("port: 1");
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByRole("button", { name: "Publish to dev" }).click();
  await page.getByText("Release 1 is live in dev.").waitFor();
  const { items } = await node.request<{ items: { format: string }[] }>("GET", "releases/dev/shop/default/gateway");
  assert.equal(items[0]?.format, "yaml");
});

test("ticked configs are promoted to another environment, and deleted where one says so", async () => {
  const page = await console.open("/apps/shop");
  await page.getByRole("checkbox", { name: "Select routes.json" }).check();
  await page.getByRole("button", { name: "Promote to environment" }).click();
  await page.getByRole("combobox", { name: "To" }).click();
  await page.getByRole("option", { name: "prod" }).click();
  await page.getByRole("button", { name: "Save as drafts" }).click();
  await page.getByText("1 draft saved in prod").waitFor();
  await node.request("PUT", "configs/prod/shop/default/routes.json?from=draft");

  await page.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("dialog").getByRole("checkbox", { name: "dev" }).check();
  await page.getByRole("button", { name: "Delete 1 config from dev" }).click();
  await page.getByRole("link", { name: "Create routes.json in dev" }).waitFor();
  assert.deepEqual(await node.request("GET", "configs/prod/shop/default/routes.json"), { a: 1 });
});

test("a role is granted to several people at once", async () => {
  await node.addUser("li", "a password of li");
  await node.addUser("wang", "a password of wang");
  const page = await console.open("/apps/shop?tab=access");
  const usernames = page.getByRole("combobox", { name: "Users" });
  for (const name of ["li", "wang"]) {
    await usernames.fill(name);
    await page.getByRole("option", { name }).click();
  }
  await page.getByRole("button", { name: "Grant", exact: true }).click();
  for (const name of ["li", "wang"]) await page.getByRole("row", { name: `${name} Developer` }).waitFor();
});

test("an auditor exports who has access, and is offered no change", async () => {
  await node.addUser("zhou", "a password of zhou", { role: "auditor" });
  await node.request("POST", "keys", { application: "shop", environment: "dev", role: "publisher", name: "shop-ci" });
  const page = await console.open("/apps/shop?tab=access", { username: "zhou", password: "a password of zhou" });
  await page.getByRole("row", { name: /key:shop-ci:.*access key created by admin/ }).waitFor();
  assert.equal(await page.getByRole("button", { name: /Grant|Revoke/ }).count(), 0);
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export as CSV" }).click();
  assert.equal((await download).suggestedFilename(), "access-shop.csv");
});

test("the lines to connect a program have its key, and the page says when it has read", async () => {
  await node.addApplication("unread");
  const page = await console.open("/apps/unread?tab=connect");
  await page.getByText("Waiting for the first request").waitFor();
  await page.getByRole("button", { name: "Create an access key" }).click();
  const exported = await page.getByText("export CONFIG_CENTER_TOKEN=").first().textContent();
  const key = /'(ck_\w+)'/.exec(exported ?? "")?.[1];
  await page.getByText("spring.config.import: config-center:dev/unread").waitFor();
  await page.getByText(`config-center.server: ${console.url}`).waitFor();
  await node.publish("dev/unread/default/application.yaml", "port: 1\n");
  await node.request("GET", "configs/dev/unread/default/application.yaml", undefined, key);
  await page.getByText("1 instance is connected").waitFor();
});

test("the lines to connect a program name a config and a key that exist; refusals are shown", async () => {
  await node.addApplication("guided");
  const page = await console.open("/apps/guided?tab=connect");
  await page.getByText("guided has no published config in dev yet").waitFor();
  await node.publish("dev/guided/default/shop-prod.yaml", "pool:\n  max-size: 3\n");
  await node.publish("dev/guided/default/nginx.conf", "events {}\n");
  const codeOf = async (name: string) => {
    await page.getByRole("tab", { name, exact: true }).click();
    return page.getByRole("tabpanel", { name, exact: true });
  };
  for (const name of [".NET", "Files", "curl"])
    await (await codeOf(name)).getByText("dev/guided/default/shop-prod.yaml").waitFor();
  await (await codeOf("Nacos")).getByText("nacos:shop-prod.yaml?group=guided").waitFor();
  await (await codeOf("Apollo")).getByText('getConfig("shop-prod")').waitFor();
  await (await codeOf("Spring Cloud Config")).getByText("Set spring.config.import to shop-prod.yaml").waitFor();
  for (const name of ["Java", "Go", "Python", "Node.js", "C++"]) {
    await (await codeOf(name)).getByText('"dev/guided"').waitFor();
    await (await codeOf(name)).getByText(`CONFIG_CENTER_SERVER=${console.url}`).waitFor();
    await (await codeOf(name)).getByText(`see the library for ${name}.`).waitFor();
  }
  await (await codeOf(".NET")).getByText('config["pool:max-size"]').waitFor();
  await (await codeOf("Shell")).getByText(`run dev/guided -- sh -c 'echo "$POOL_MAXSIZE"'`).waitFor();

  await page.getByRole("combobox", { name: "Config" }).selectOption("nginx.conf");
  for (const name of ["Spring Boot", "Spring Cloud Config", "Go", "Shell"])
    await (await codeOf(name)).getByText("nginx.conf has none").waitFor();
  await (await codeOf("Files")).getByText("dev/guided/default/nginx.conf=nginx.conf").waitFor();

  const { key } = await node.request<{ key: string }>("POST", "keys", { application: "guided", environment: "prod" });
  await assert.rejects(node.request("GET", "configs/dev/guided/default/nginx.conf", undefined, key), /403/);
  await page.getByText("which cannot read guided in dev").waitFor();
  await assert.rejects(node.request("GET", "configs/dev/guided/default/nginx.conf", undefined, "ck_wrong"), /401/);
  await page.getByText("did not send a valid access key").waitFor();
});

test("the name of a config opens it, and a missing one can be created in its cell", async () => {
  await node.addApplication("partial");
  await node.publish("staging/partial/default/a.properties", "a=1\n");
  const page = await console.open("/apps/partial");
  await page.getByRole("link", { name: "a.properties", exact: true }).click();
  await page.waitForURL(/partial\/staging\/default\/a.properties/);
  await page.goBack();
  await page.getByRole("link", { name: "Create a.properties in dev" }).click();
  await page.locator(".cm-content").fill("a=2");
  await page.getByRole("button", { name: "Save draft" }).click();
  await eventually("the draft is saved", () => node.request("GET", "drafts/dev/partial/default/a.properties"));
});

test("a new access key is not lost by leaving the page", async () => {
  const page = await console.open("/apps/shop?tab=keys");
  await page.getByRole("button", { name: "New access key" }).click();
  await page.getByRole("dialog").getByRole("combobox", { name: "Environment" }).click();
  await page.getByRole("option", { name: "dev", exact: true }).click();
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByText("It will not be shown again").waitFor();
  page.once("dialog", (question) => void question.dismiss());
  await page.getByRole("tab", { name: "Configs" }).click();
  await page.getByText("It will not be shown again").waitFor();
  await page.getByRole("button", { name: "I have copied it" }).click();
  await page.getByRole("tab", { name: "Configs" }).click();
  await page.getByRole("link", { name: "application.yaml in dev" }).waitFor();
});

test("keys to connect a program are not lost by choosing another environment or leaving the tab", async () => {
  const page = await console.open("/apps/shop?tab=connect");
  const keys = page.getByText("export CONFIG_CENTER_TOKEN='ck_");
  for (const env of ["dev", "prod"]) {
    await page.getByRole("combobox", { name: "Environment" }).selectOption(env);
    await page.getByRole("button", { name: "Create an access key" }).click();
    await page.getByText(`Access key for ${env}`).waitFor();
  }
  assert.equal(await keys.count(), 2);
  const requested = page.waitForEvent("dialog").then((question) => question.dismiss());
  await page.getByRole("tab", { name: "Configs" }).click();
  await requested;
  assert.equal(await keys.count(), 2);
});

test("10,000 configs are loaded in pages, and each is found by its name", async () => {
  const name = (index: number) => `service-${String(index).padStart(5, "0")}.properties`;
  for (let start = 0; start < 10_000; start += 1000) {
    const configs = Array.from({ length: 1000 }, (_, index) => ({
      address: `dev/large/default/${name(start + index)}`,
      content: `a=${index}\n`,
    }));
    await node.request("POST", "configs", { configs });
  }
  const page = await console.open("/apps/large");
  await page.getByRole("link", { name: `${name(0)} in dev` }).waitFor();
  await page.getByText("Showing 20 of 10000 configs").waitFor();
  await page.getByRole("button", { name: "Load more configs" }).click();
  await page.getByRole("button", { name: "Edit a in dev: 59" }).waitFor();
  const loaded = await page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
  assert.ok(loaded.filter((url) => url.includes("/v1/releases/")).length <= 60);
  await page.getByRole("searchbox").fill("09999");
  await page.getByRole("link", { name: `${name(9999)} in dev` }).waitFor();
  await page.getByText("Searched the keys in 60 of 10000 configs").waitFor();
});

test("names full of markup are only text, and long ones break nothing", async () => {
  const long = `${"long-".repeat(49)}name.yaml`;
  await node.addApplication(encodeURIComponent(markup), { description: markup });
  const scope = `dev/${encodeURIComponent(markup)}/default`;
  await node.publish(`${scope}/${encodeURIComponent(markup)}.txt`, markup);
  await node.publish(`${scope}/${long}`, "a: 1\n");
  const page = await console.open("/apps");
  await page.getByRole("link", { name: markup }).click();
  await page.getByText(`${markup}.txt`, { exact: true }).waitFor();
  assert.match(await page.title(), /^<img/);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page scrolls sideways");
});

test("the shared application is marked in the list, on its page and in a picker", async () => {
  await node.addApplication("application");
  const page = await console.open("/apps");
  const marked = page.getByRole("row").filter({ has: page.getByText("shared", { exact: true }) });
  await marked.getByRole("link", { name: "application" }).waitFor();
  assert.equal(await marked.count(), 1);
  await marked.getByRole("link").click();
  await page.getByRole("heading", { level: 1 }).getByText("shared").waitFor();

  const instances = await console.open("/instances");
  await instances.getByPlaceholder("All applications").click();
  await instances.getByRole("option", { name: "application (shared)" }).waitFor();
});

test("an application shows its part of a Nacos group", async () => {
  await node.addApplication("order", {});
  await node.request("PUT", "mappings/nacos-group/DEFAULT_GROUP/order*", { target: "order" });
  await node.request("PUT", "mappings/nacos-group/DEFAULT_GROUP/pay*", { target: "pay" });
  const page = await console.open("/apps/order?tab=connect");
  await page.getByText("DEFAULT_GROUP/order*").waitFor();
  assert.equal(await page.getByText("DEFAULT_GROUP/pay*").count(), 0);
});

test("an application is opened for reading without a credential", async () => {
  await node.publish("dev/opened/default/a.yaml", "a: 1");
  const page = await console.open("/apps/opened?tab=access");
  await page.getByText("Allow anonymous reads in").click();
  await page.getByRole("option", { name: "dev" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("The application or its environment allows anonymous reads").waitFor();
  assert.equal((await fetch(`${node.url}/v1/configs/dev/opened/default/a.yaml`)).status, 200);
});

test("the declaration of what is merged starts with a proposal", async () => {
  await node.request("PUT", "configs/prod/layered/default/config.yaml", "a: 1\n");
  await node.request("PUT", "configs/prod/layered/default/config.docker.yaml", "a: 2\n");
  const page = await console.open("/apps/layered");
  await page.getByRole("button", { name: "New config" }).click();
  await page.getByRole("button", { name: "Declare which configs are merged" }).click();
  await page.getByRole("button", { name: "Create and edit" }).click();
  await page.locator(".cm-content").getByText("config.{profile}.yaml").waitFor();
});
