// Takes the pictures of the README and the documentation, in both languages: npm run pictures
// Only some of them: npm run pictures -- start gray
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";

import { Console } from "./console.ts";
import { Fleet } from "./fleet.ts";
import type { Server } from "./node.ts";

const root = join(import.meta.dirname, "../..");
const samples = join(root, "tests/data/petclinic-config");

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

const shop = (place: string, { pool = 10, timeout = 200 } = {}) =>
  `pool:\n  size: ${pool}\nredis:\n  host: redis.${place}.example.com\n  timeout: ${timeout}\n`;

async function fill(node: Server, said: Words) {
  const user = async (name: string, ...grants: object[]) => {
    await node.addUser(name, "a password of pictures", ...grants);
    const token = await node.logIn(name, "a password of pictures");
    return (method: string, path: string, body: string | object) => node.ask(method, path, body, token);
  };
  await node.addApplication("petclinic", { team: "samples", readers: ["spring-boot"] });
  await node.addApplication("shop", { team: "retail" });
  const anna = await user(
    "anna",
    { role: "developer", application: "shop" },
    { role: "publisher", environment: "dev" },
  );
  const lilei = await user("lilei", { role: "publisher" }, { role: "emergency", environment: "prod" });
  await user("maria", { role: "viewer" }, { role: "operator" });
  const comment = (text: string) => `comment=${encodeURIComponent(text)}`;

  for (const place of ["dev", "staging", "prod"]) {
    for (const file of readdirSync(samples).filter((one) => one.endsWith(".yml")))
      await node.publish(`${place}/petclinic/default/${file}`, readFileSync(join(samples, file), "utf8"));
  }
  await node.publish("prod/shop/default/tokens.properties", "api.token=t0ps3cret\n", "secret=true");
  await node.publish("prod/shop/default/limits.yaml", "orders:\n  per-minute: 600\n");
  await node.publish("staging/shop/default/application.yaml", shop("staging", { pool: 20, timeout: 800 }));
  await node.publish("prod/shop/default/application.yaml", shop("prod"));

  const gateway = readFileSync(join(samples, "api-gateway.yml"), "utf8").replace("8080", "8090");
  await anna("PUT", `configs/dev/petclinic/default/api-gateway.yml?${comment(said.taken)}`, gateway);
  await node.ask("PUT", "drafts/staging/petclinic/default/api-gateway.yml", gateway);
  const gray = { content: "orders:\n  per-minute: 900\n", comment: said.sale };
  const limits = "prod/shop/default/limits.yaml";
  const fleets = await Promise.all(
    [limits, "prod/shop/default/application.yaml"].map((key) => new Fleet(node, key).start(10)),
  );
  const steps = { percents: [50, 100], every: "5m", then_promote: true };
  await lilei("PUT", `gray/${limits}?gray=canary`, { ...gray, percent: 25, steps });
  await lilei(
    "PUT",
    `configs/prod/shop/default/application.yaml?${comment(said.slow)}`,
    shop("prod", { timeout: 500 }),
  );
  await node.ask("PUT", "environments/prod", { approvals: 1 });
  await anna("POST", "change-requests", {
    title: said.smaller,
    description: said.why,
    configs: [{ key: "prod/shop/default/application.yaml", content: shop("prod", { pool: 3, timeout: 500 }) }],
  });
  return fleets;
}

// With 256 colours a picture has a third of the size. The most frequent ones stay exact: the octree alone makes light grey
// white. The build of the documentation has installed Pillow.
function reduceColours(file: string) {
  const script = `import sys; from PIL import Image
full = Image.open(sys.argv[1]).convert("RGB")
frequent = [colour for _, colour in sorted(full.getcolors(1 << 24), reverse=True)[:64]]
exact = {colour: 192 + number for number, colour in enumerate(frequent)}
small = full.quantize(192, Image.Quantize.FASTOCTREE)
small.putpalette((small.getpalette() + [0] * 576)[:576] + [part for colour in frequent for part in colour])
small.putdata([exact.get(colour, near) for colour, near in zip(full.get_flattened_data(), small.tobytes())])
small.save(sys.argv[1], optimize=True)`;
  const env = { PYTHONPATH: join(root, "build/release/documentation/packages"), ...process.env };
  execFileSync("/usr/bin/python3", ["-c", script, file], { env });
}

for (const language of ["en", "zh"] as const) {
  const said = words[language];
  const sample = new Console();
  await sample.start();
  const fleets = await fill(sample.node, said);

  const take = async (
    name: string,
    height: number,
    path: string,
    shown: string,
    act?: (page: Page) => Promise<void>,
  ) => {
    if (process.argv.length > 2 && !process.argv.includes(name)) return;
    const page = await sample.open(path, { language });
    await page.setViewportSize({ width: 1280, height });
    await page.getByText(shown).first().waitFor();
    await act?.(page);
    await page.mouse.move(0, 0);
    await page.waitForTimeout(3000); // until nothing moves
    const file = join(root, `docs/images/console-${name}-${language}.png`);
    await page.screenshot({ path: file, animations: "disabled" });
    await page.context().close();
    reduceColours(file);
  };
  const press = (name: string | RegExp) => (page: Page) => page.getByRole("button", { name }).first().click();

  await take("start", 566, "/", "8090");
  await take("rollback", 560, "/", "8090", press(said.rollBack));
  await take("application", 668, "/apps/petclinic", "api-gateway.yml");
  await take("publish", 800, "/apps/petclinic/staging/default/api-gateway.yml", "8090", (page) =>
    page.keyboard.press("Control+Enter"),
  );
  await take("review", 770, "/changes/1", "pool.size");
  await take("gray", 538, "/apps/shop/prod/default/limits.yaml?tab=gray", "shop-10");
  await take("promote", 620, "/compare?from=staging/shop&to=prod/shop", "application.yaml", press(said.promote));
  await take("compare", 500, "/compare?from=staging/shop&to=prod/shop", "application.yaml");
  await take("secret", 500, "/apps/shop/prod/default/tokens.properties", "tokens.properties");
  await take("users", 630, "/access", "maria");
  await Promise.all(fleets.map((fleet) => fleet.stop()));
  await sample.stop();
}
