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
const relative: Record<Language, Intl.RelativeTimeFormat> = {
  en: new Intl.RelativeTimeFormat("en", { numeric: "auto" }),
  zh: new Intl.RelativeTimeFormat("zh", { numeric: "auto" }),
};

export function ago(time: Date, now = new Date()): string {
  const seconds = (time.getTime() - now.getTime()) / 1000;
  if (Math.abs(seconds) < 1 && language() === "zh") return "刚刚"; // Intl says 现在, which is not said of the past
  const [unit, size] = units.find(([, length]) => Math.abs(seconds) >= length) ?? ["second", 1];
  return relative[language()].format(Math.trunc(seconds / size), unit);
}

const two = (number: number) => String(number).padStart(2, "0");

function zoneOf(time: Date) {
  const east = -time.getTimezoneOffset();
  if (east === 0) return "UTC";
  const [hours, minutes] = [Math.floor(Math.abs(east) / 60), Math.abs(east) % 60];
  return `UTC${east > 0 ? "+" : "-"}${hours}${minutes > 0 ? `:${two(minutes)}` : ""}`;
}

// Parts of exactTime(), for a gutter or the axis of a chart.
export const dayOf = (time: Date) => `${time.getFullYear()}-${two(time.getMonth() + 1)}-${two(time.getDate())}`;
export const minuteOf = (time: Date) => `${two(time.getHours())}:${two(time.getMinutes())}`;

// "2026-01-02 15:04:05 UTC+8" in every language, in the browser's time zone.
export const exactTime = (time: Date) => `${dayOf(time)} ${minuteOf(time)}:${two(time.getSeconds())} ${zoneOf(time)}`;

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
