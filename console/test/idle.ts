// When a page is quiet: all that it asked for has come, and is drawn. Only a request that waits for news goes on.
import type { AnyRouter } from "@tanstack/react-router";
import type { Page, Request } from "playwright-core";

import { eventually } from "./node.ts";

// In a worker that all tabs share, whose script never counts as loaded.
const isLongPoll = (request: Request) => /[?&](wait|after)=|\.worker/.test(request.url());

const open = new WeakMap<Page, Set<Request>>();

// To be called before the page is loaded.
export function watchRequests(page: Page) {
  const requests = new Set<Request>();
  open.set(page, requests);
  page.on("request", (request) => !isLongPoll(request) && requests.add(request));
  page.on("requestfinished", (request) => requests.delete(request));
  page.on("requestfailed", (request) => requests.delete(request));
}

// What still goes on; nothing: it is drawn. Who waits for an event outside says so as a status.
const findPendingWork = async () => {
  // After all other tasks. Chromium may never call requestIdleCallback() after the window's size has changed.
  await scheduler.postTask(() => undefined, { priority: "background" });
  await new Promise(requestAnimationFrame);
  const moves = document
    .getAnimations()
    .filter(({ playState, effect }) => playState === "running" && effect?.getTiming().iterations !== Infinity);
  const waits = document.querySelectorAll(
    ".mantine-Loader-root:not([role=status] *), .mantine-Skeleton-root, [aria-busy=true]",
  );
  return [...moves.map(({ effect }) => (effect as KeyframeEffect).target), ...waits].map(
    (element) => element?.outerHTML.slice(0, 200) ?? "",
  );
};

// As a link does. Loading the console again would take most of the time of a test that visits all pages.
export async function goTo(page: Page, path: string) {
  await waitForIdle(page);
  await page.evaluate(async (href) => {
    const { __TSR_ROUTER__: router } = window as unknown as { __TSR_ROUTER__: AnyRouter };
    await router.navigate({ href });
  }, `/console${path}`);
  await waitForIdle(page);
}

export async function waitForIdle(page: Page) {
  const requests = open.get(page) as Set<Request>;
  const urls = () => [...requests].map((request) => request.url());
  await page.locator("h1, .mantine-EmptyState-root").first().waitFor();
  await eventually("the page is quiet", async () => {
    const left = [...urls(), ...(await page.evaluate(findPendingWork)), ...urls()];
    if (left.length > 0) throw new Error(`${page.url()} waits for ${left.join(" ")}`);
    return true;
  });
}
