// Takes the pictures of docs/users/console.md and its translation: npm run pictures
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { Console } from "./console.ts";

const root = join(import.meta.dirname, "../..");
const samples = join(root, "tests/data/petclinic-config");
const pictures = join(root, "docs/images");

const sample = new Console();
await sample.start();
const { node } = sample;
for (const [name, department, owner] of [
  ["petclinic", "samples", "anna"],
  ["shop", "retail", "li"],
] as const)
  await node.addApplication(name, { department, owner });
for (const environment of ["dev", "staging", "prod"]) {
  for (const file of readdirSync(samples).filter((one) => one.endsWith(".yml")))
    await node.publish(`${environment}/petclinic/default/${file}`, readFileSync(join(samples, file), "utf8"));
}
const gateway = readFileSync(join(samples, "api-gateway.yml"), "utf8");
await node.publish(
  "dev/petclinic/default/api-gateway.yml",
  gateway.replace("8080", "8090"),
  "comment=8080%20is%20taken",
);
await node.ask("PUT", "drafts/staging/petclinic/default/api-gateway.yml", gateway.replace("8080", "8090"));
const pool = "prod/shop/default/application.yaml";
await node.publish(pool, "pool:\n  size: 10\n");
await node.publish(pool, "pool:\n  size: 3\n", "comment=Fewer%20connections%20to%20the%20database");
await node.read(pool);
await node.ask("PUT", `gray/${pool}?gray=canary`, { content: "pool:\n  size: 5\n", percent: 10 });

mkdirSync(pictures, { recursive: true });
for (const language of ["en", "zh"] as const) {
  const take = async (name: string, path: string, shown: string, act?: string) => {
    const page = await sample.open(path, { language });
    await page.getByText(shown).first().waitFor();
    if (act) await page.keyboard.press(act);
    await page.waitForTimeout(3000); // until nothing moves
    await page.screenshot({ path: join(pictures, `console-${name}-${language}.png`), animations: "disabled" });
    await page.context().close();
  };
  await take("start", "/", "8090");
  await take("application", "/apps/petclinic", "api-gateway.yml");
  await take("publish", "/apps/petclinic/staging/default/api-gateway.yml", "8090", "Control+Enter");
  await take("compare", "/compare?from=dev/petclinic/default&to=prod/petclinic/default", "api-gateway.yml");
}
await sample.stop();
