// Records the README's moving picture from `config-center demo`, in both languages: npm run recording
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Page } from "playwright-core";

import { launchBrowser, newContext } from "./browser.ts";
import { eventually, binaryPath, TIMEOUT } from "./node.ts";
import { goTo, waitForIdle, watchRequests } from "./idle.ts";
import { createFakeClock, requireFonts, saveImage } from "./studio.ts";

const words = {
  en: {
    cell: "Edit petclinic.retries in staging",
    publish: "Publish to staging",
    deployment: "Deployment",
    published: "1. Someone publishes a bad value: retries = -1",
    reached: "2. It goes to one instance out of 20",
    stopped: "3. That instance refuses it. The rollout stops, and the other 19 never see it",
  },
  zh: {
    cell: "修改 staging 环境的 petclinic.retries",
    publish: "发布到 staging",
    deployment: "发布进度",
    published: "1. 有人发布了错误的值：retries = -1",
    reached: "2. 变更先下发给 20 个实例中的一个",
    stopped: "3. 该实例拒绝了变更，发布自动停止，其余 19 个实例不受影响",
  },
};

// It covers the console's header.
const showCaption = (page: Page, caption: string) =>
  page.evaluate((textContent) => {
    const bar = document.getElementById("caption") ?? document.body.appendChild(document.createElement("div"));
    Object.assign(bar, { id: "caption", textContent }).style.cssText =
      "position: fixed; inset: 0 0 auto; z-index: 9999; background: #14213d; color: white; text-align: center;" +
      "font-size: 22px; font-weight: 600; line-height: 52px; pointer-events: none";
  }, caption);

requireFonts();
const browser = await launchBrowser();
for (const language of ["en", "zh"] as const) {
  const text = words[language];
  const clock = createFakeClock(190);
  const demo = spawn("setpriv", ["--pdeathsig", "KILL", "--", binaryPath, "demo", "--port", "0", "-o", "json"], {
    env: { ...process.env, ...clock.environment },
    stdio: ["ignore", "pipe", "inherit"],
  });
  let output = "";
  demo.stdout.on("data", (piece) => (output += piece));
  const urls = await eventually("the demo is ready", async () => JSON.parse(output) as { console: string });
  clock.setMinutesAgo(0);

  const page = await (await newContext(browser, { language })).newPage();
  page.setDefaultTimeout(TIMEOUT);
  await page.setViewportSize({ width: 1200, height: 720 });
  watchRequests(page);
  await page.goto(urls.console);
  await goTo(page, "/apps/petclinic-gateway");
  await eventually("the node knows all instances", () =>
    page.evaluate(async () => {
      await new Promise((resolve) => setTimeout(resolve, 1000));
      return !((await (await fetch("/v1/instances?limit=1")).json()) as { filling?: boolean }).filling;
    }),
  );

  const frames: Parameters<typeof saveImage>[1] = [];
  const shoot = async (caption: string, milliseconds: number) => {
    await showCaption(page, caption);
    await page.mouse.move(0, 0);
    frames.push({ png: await page.screenshot({ animations: "disabled" }), milliseconds });
  };
  const frame = (caption: string, milliseconds: number) => waitForIdle(page).then(() => shoot(caption, milliseconds));
  await frame(text.published, 1500);
  await page.getByRole("button", { name: text.cell }).click();
  await frame(text.published, 600);
  await page.keyboard.type("-");
  await frame(text.published, 250);
  await page.keyboard.type("1");
  await frame(text.published, 1000);
  await page.keyboard.press("Enter");
  await page.locator(".cm-line", { hasText: "-1" }).first().waitFor();
  await frame(text.published, 2200);

  // The rollout is over within a second, too soon for a picture. So the instances are paused until its page is open (the
  // node is another process), and the page is kept at the first response in which one of them has the change.
  const rollout = page.getByRole("region", { name: text.deployment });
  demo.kill("SIGSTOP");
  await page.getByRole("button", { name: text.publish }).click();
  await rollout.locator("[data-new]").waitFor();
  await waitForIdle(page);
  const taken = rollout
    .locator("[data-new]")
    .getByRole("img")
    .waitFor()
    .then(() => shoot(text.reached, 3000));
  await page.route(/\/v1\//, (route) => taken.then(() => route.continue()));
  await page.route(
    /\/v1\/instances\?/,
    async (route) => {
      demo.kill("SIGCONT");
      const response = await eventually("an instance has the change", async () => {
        const listed = await route.fetch();
        return (await listed.text()).includes('"has_change":true') && listed;
      });
      await route.fulfill({ response });
    },
    { times: 1 },
  );
  await taken;
  await rollout.locator("[data-new]").waitFor({ state: "detached" });
  await page.getByText("must not be negative").first().waitFor();
  await frame(text.stopped, 5000);

  await page.context().close();
  demo.kill();
  await once(demo, "exit");
  saveImage(`demo-${language}.gif`, frames);
}
await browser.close();
