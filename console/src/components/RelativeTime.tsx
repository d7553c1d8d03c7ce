import { Tooltip } from "@mantine/core";
import { useEffect, useState } from "react";

import { getLanguage, useMessages, type Language } from "../i18n";
import { formatDateTime } from "../i18n/time";
import { messages } from "./messages";

export { formatDate, formatDateTime, formatHourMinute, formatTimeOfDay } from "../i18n/time";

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

export function formatRelativeTime(time: Date, now = new Date()): string {
  const seconds = (time.getTime() - now.getTime()) / 1000;
  if (Math.abs(seconds) < 1 && getLanguage() === "zh") return "刚刚"; // Intl says 现在, which is not said of the past
  const [unit, size] = units.find(([, length]) => Math.abs(seconds) >= length) ?? ["second", 1];
  return relative[getLanguage()].format(Math.trunc(seconds / size), unit);
}

// "3 minutes ago", with the exact local time on hover.
export function RelativeTime({ at }: { at: string | undefined }) {
  const t = useMessages(messages);
  const [, setNow] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 30_000);
    return () => clearInterval(timer);
  }, []);
  if (!at) return t("never");
  const time = new Date(at);
  return (
    <Tooltip label={formatDateTime(time)}>
      <time dateTime={at}>{formatRelativeTime(time)}</time>
    </Tooltip>
  );
}
