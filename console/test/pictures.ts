// Takes the pictures of the documentation, in both languages: npm run pictures
// Only some of them: npm run pictures -- start gray
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";

import { ConsoleFixture } from "./console.ts";
import { Fleet } from "./fleet.ts";
import { eventually, type Server } from "./node.ts";
import { waitForIdle } from "./idle.ts";
import { createFakeClock, requireFonts, root, saveImage } from "./studio.ts";

const samples = join(root, "tests/data/spring-services");

// What the people in the pictures have written, and the buttons that are pressed.
const words = {
  en: {
    taken: "8080 is taken",
    slow: "Redis is slow at night",
    sale: "More orders during the sale",
    smaller: "Smaller pool",
    why: "The database is at its limit of connections.",
    rollBack: /^Roll back/,
    promote: "Promote to prod",
  },
  zh: {
    taken: "8080 已被占用",
    slow: "夜间 Redis 响应较慢",
    sale: "大促期间放宽下单限制",
    smaller: "缩小连接池",
    why: "数据库连接数已接近上限。",
    rollBack: /^回滚(?!到时间点)/,
    promote: "同步到 prod",
  },
};
type Words = (typeof words)["en"];

const shop = (environment: string, { pool = 10, timeout = 200 } = {}) =>
  `pool:\n  size: ${pool}\nredis:\n  host: redis.${environment}.example.com\n  timeout: ${timeout}\n`;

const HOUR = 60;
const DAY = 24 * HOUR;

async function seed(node: Server, text: Words, setMinutesAgo: (minutes: number) => void) {
  const user = async (name: string, ...grants: object[]) => {
    await node.addUser(name, "a password of pictures", ...grants);
    const token = await node.logIn(name, "a password of pictures");
    return (method: string, path: string, body: string | object) =>
      node.request<{ number: number }>(method, path, body, token);
  };
  await node.addApplication("parcels", { team: "logistics", parsers: ["spring-boot"] });
  await node.addApplication("shop", { team: "retail" });
  const anna = await user(
    "anna",
    { role: "developer", application: "shop" },
    { role: "publisher", environment: "dev" },
  );
  const lilei = await user("lilei", { role: "publisher" }, { role: "emergency", environment: "prod" });
  await user("maria", { role: "viewer" }, { role: "operator" });
  const comment = (text: string) => `comment=${encodeURIComponent(text)}`;

  for (const [environment, days] of Object.entries({ dev: 6, staging: 5, prod: 4 })) {
    setMinutesAgo(days * DAY);
    for (const file of readdirSync(samples).filter((item) => item.endsWith(".yml")))
      await node.publish(`${environment}/parcels/default/${file}`, readFileSync(join(samples, file), "utf8"));
  }
  setMinutesAgo(3 * DAY);
  await node.publish("prod/shop/default/tokens.properties", "api.token=t0ps3cret\n", "secret=true");
  await node.publish("prod/shop/default/limits.yaml", "orders:\n  per-minute: 600\n");
  setMinutesAgo(2 * DAY);
  await node.publish("staging/shop/default/application.yaml", shop("staging", { pool: 20, timeout: 800 }));
  setMinutesAgo(DAY);
  await node.publish("prod/shop/default/application.yaml", shop("prod"));

  setMinutesAgo(5 * HOUR);
  const storefront = readFileSync(join(samples, "storefront.yml"), "utf8").replace("8080", "8090");
  await anna("PUT", `configs/dev/parcels/default/storefront.yml?${comment(text.taken)}`, storefront);
  await node.request("PUT", "drafts/staging/parcels/default/storefront.yml", storefront);
  setMinutesAgo(47);
  const limits = "prod/shop/default/limits.yaml";
  const gray = await lilei("POST", "changes", {
    title: text.sale,
    edits: [{ address: limits, content: "orders:\n  per-minute: 900\n" }],
    targeting: { percent: 25, steps: { percents: [50, 100], interval: "1h", then_publish: true } },
  });
  setMinutesAgo(26);
  await lilei(
    "PUT",
    `configs/prod/shop/default/application.yaml?${comment(text.slow)}`,
    shop("prod", { timeout: 500 }),
  );
  setMinutesAgo(12);
  await node.request("PUT", "environments/prod", { approvals: 1 });
  const review = await anna("POST", "changes", {
    title: text.smaller,
    description: text.why,
    edits: [{ address: "prod/shop/default/application.yaml", content: shop("prod", { pool: 3, timeout: 500 }) }],
  });
  setMinutesAgo(0);
  const fleets = await Promise.all(
    [limits, "prod/shop/default/application.yaml"].map((key) => new Fleet(node, key).start(10)),
  );
  return { fleets, gray: gray.number, review: review.number };
}

requireFonts();
for (const language of ["en", "zh"] as const) {
  const text = words[language];
  const sample = new ConsoleFixture();
  const clock = createFakeClock(7 * DAY);
  await sample.start({ ...clock.environment, CONFIG_CENTER_SECURITY_JWT_EXPIRATION: "8d" });
  const { fleets, gray, review } = await seed(sample.node, text, clock.setMinutesAgo);
  await eventually(
    "the node knows all instances",
    async () => !(await sample.node.request<{ filling?: boolean }>("GET", "instances?limit=1")).filling,
  );

  const take = async (
    name: string,
    height: number,
    path: string,
    visible: string,
    run?: (page: Page) => Promise<void>,
  ) => {
    if (process.argv.length > 2 && !process.argv.includes(name)) return;
    const page = await sample.open(path, { language });
    await page.setViewportSize({ width: 1280, height });
    await page.getByText(visible).first().waitFor();
    await run?.(page);
    await page.mouse.move(0, 0);
    await waitForIdle(page);
    saveImage(`console-${name}-${language}.png`, [{ png: await page.screenshot({ animations: "disabled" }) }]);
    await page.context().close();
  };
  const press = (name: string | RegExp) => (page: Page) => page.getByRole("button", { name }).first().click();

  await take("start", 624, "/", "8090");
  await take("rollback", 560, "/", "8090", press(text.rollBack));
  await take("application", 720, "/apps/shop", "per-minute");
  await take("publish", 800, "/apps/parcels/staging/default/storefront.yml", "8090", (page) =>
    page.keyboard.press("Control+Enter"),
  );
  await take("review", 760, `/changes/${review}`, "pool.size");
  await take("gray", 900, `/changes/${gray}`, "shop-10");
  await take("promote", 700, "/compare?from=staging/shop&to=prod/shop", "application.yaml", async (page) => {
    await press(text.promote)(page);
    await page.getByRole("dialog").getByText("pool.size").first().waitFor();
  });
  await take("compare", 500, "/compare?from=staging/shop&to=prod/shop", "application.yaml");
  await take("secret", 500, "/apps/shop/prod/default/tokens.properties", "tokens.properties");
  await take("users", 630, "/access", "maria");
  await Promise.all(fleets.map((fleet) => fleet.stop()));
  await sample.stop();
}
