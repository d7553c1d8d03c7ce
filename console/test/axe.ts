// WCAG 2.2 AA, as far as a program can tell: assert.deepEqual(await findViolations(page), [])
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";

const source = readFileSync(new URL(import.meta.resolve("axe-core/axe.min.js")), "utf8");
const rules = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];

// `within`: a selector; the whole page without.
export async function findViolations(page: Page, within = "html"): Promise<string[]> {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(source);
  return page.evaluate(
    async ([within, tags]) => {
      const { axe } = window as unknown as { axe: typeof import("axe-core") };
      // Colors in the middle of a transition have another contrast.
      const transitions = document.getAnimations().filter((animation) => animation instanceof CSSTransition);
      for (const transition of transitions) transition.finish();
      const result = await axe.run(within, { runOnly: tags, resultTypes: ["violations"] });
      return result.violations.flatMap(({ id, nodes }) =>
        nodes.map(
          (node) =>
            `${id}: ${node.target.join(" ")} ${node.html.slice(0, 160)} (${node.failureSummary?.split("\n").at(-1)?.trim()})`,
        ),
      );
    },
    [within, rules] as const,
  );
}
