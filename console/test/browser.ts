// Debian's Chromium, driven by playwright-core.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import type { Browser, BrowserContext } from "playwright-core";

// An import would have Node.js and tsx scan megabytes of CommonJS for exports, in each test file.
const { chromium } = createRequire(import.meta.url)("playwright-core") as typeof import("playwright-core");

function findChromium(): string {
  const directories = (process.env["PATH"] ?? "").split(":");
  // The headless shell takes a third less processor time: it has no windows, tabs and extensions.
  const names = ["chromium-headless-shell", "chromium"];
  const result = [
    process.env["CHROMIUM"],
    ...names.flatMap((name) => directories.map((directory) => `${directory}/${name}`)),
  ].find((path) => path && existsSync(path));
  if (!result) throw new Error("chromium is not in PATH: run script/bootstrap, or set CHROMIUM");
  return result;
}

export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({
    executablePath: findChromium(),
    args: [
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      "--host-resolver-rules=MAP node.example 127.0.0.1",
    ],
  });

export interface ViewOptions {
  language?: "en" | "zh";
  width?: number;
  dark?: boolean;
}

export const newContext = (
  browser: Browser,
  { language = "en", width = 1280, dark = false }: ViewOptions = {},
): Promise<BrowserContext> =>
  browser.newContext({
    locale: language === "zh" ? "zh-CN" : "en-US",
    viewport: { width, height: width < 600 ? 844 : 800 },
    colorScheme: dark ? "dark" : "light",
    timezoneId: "Asia/Shanghai",
    reducedMotion: "reduce",
  });
