import { Tooltip } from "@mantine/core";
import { useEffect, useState } from "react";

import { language, useTexts, type Language } from "../i18n";
import { texts } from "./texts";

const units = [
  ["year", 365 * 86_400],
  ["month", 30 * 86_400],
  ["day", 86_400],
  ["hour", 3600],
  ["minute", 60],
  ["second", 1],
] as const;

// Making a format takes a hundred times as long as using it.
const formats = new Map<Language, { relative: Intl.RelativeTimeFormat; exact: Intl.DateTimeFormat }>();
function formatsOf(language: Language) {
  let found = formats.get(language);
  if (!found) {
    found = {
      relative: new Intl.RelativeTimeFormat(language, { numeric: "auto" }),
      exact: new Intl.DateTimeFormat(language, { dateStyle: "medium", timeStyle: "medium" }),
    };
    formats.set(language, found);
  }
  return found;
}

export function ago(time: Date, now = new Date()): string {
  const seconds = (time.getTime() - now.getTime()) / 1000;
  if (Math.abs(seconds) < 1 && language() === "zh") return "刚刚"; // Intl says 现在, which is not said of the past
  const [unit, size] = units.find(([, length]) => Math.abs(seconds) >= length) ?? ["second", 1];
  return formatsOf(language()).relative.format(Math.trunc(seconds / size), unit);
}

export const exactTime = (time: Date) => formatsOf(language()).exact.format(time);

// "3 minutes ago", with the exact local time on hover.
export function Time({ at }: { at: string | undefined }) {
  const t = useTexts(texts);
  const [, setNow] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 30_000);
    return () => clearInterval(timer);
  }, []);
  if (!at) return t("never");
  const time = new Date(at);
  return (
    <Tooltip label={exactTime(time)}>
      <time dateTime={at}>{ago(time)}</time>
    </Tooltip>
  );
}
