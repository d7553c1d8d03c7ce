// Takes pictures of pages, to look at them:
//
//   npx tsx test/screenshot.ts http://127.0.0.1:5173 admin PASSWORD-FILE out /apps '/apps/shop?tab=instances'
//
// writes out/apps-en-1280.png, …-zh-1280.png, …-zh-390-dark.png, and prints what the browser complained about.
import { mkdirSync, readFileSync } from "node:fs";

import { launchBrowser, newContext, type ViewOptions } from "./browser.ts";

const [url, username, passwordFile, directory, ...pages] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
  ...string[],
];
const views: ViewOptions[] = [
  { language: "en" },
  { language: "zh" },
  { language: "en", dark: true },
  { language: "zh", width: 390 },
];

mkdirSync(directory, { recursive: true });
const browser = await launchBrowser();
for (const view of views) {
  const context = await newContext(browser, view);
  const response = await context.request.post(`${url}/v1/session`, {
    data: { username, password: readFileSync(passwordFile, "utf8").trim() },
    headers: { "X-Requested-With": "config-center-console" },
  });
  if (!response.ok()) throw new Error(await response.text());
  const page = await context.newPage();
  page.on(
    "console",
    (line) => ["error", "warning"].includes(line.type()) && console.log(`${line.type()}: ${line.text()}`),
  );
  page.on("pageerror", (error) => console.log(`exception: ${error.message}`));
  for (const path of pages) {
    await page.goto(`${url}/console${path}`);
    await page
      .locator("h1")
      .first()
      .waitFor({ timeout: 15_000 })
      .catch(() => console.log(`${path}: no title`));
    await page.waitForTimeout(600); // pictures only; tests wait for what they look for
    const name = path.replace(/[^\w]+/g, "-").replace(/^-|-$/g, "") || "start";
    const file = `${directory}/${name}-${view.language}-${view.width ?? 1280}${view.dark ? "-dark" : ""}.png`;
    await page.screenshot({ path: file });
    console.log(file);
  }
  await context.close();
}
await browser.close();
