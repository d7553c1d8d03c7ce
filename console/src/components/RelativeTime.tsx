import { Tooltip } from "@mantine/core";
import { useEffect, useState } from "react";

import { getLanguage, useMessages, type Language } from "../i18n";
import { messages } from "./messages";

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

const padTwoDigits = (number: number) => String(number).padStart(2, "0");

function formatTimeZone(time: Date) {
  const offsetMinutes = -time.getTimezoneOffset();
  if (offsetMinutes === 0) return "UTC";
  const [hours, minutes] = [Math.floor(Math.abs(offsetMinutes) / 60), Math.abs(offsetMinutes) % 60];
  return `UTC${offsetMinutes > 0 ? "+" : "-"}${hours}${minutes > 0 ? `:${padTwoDigits(minutes)}` : ""}`;
}

// Parts of formatDateTime(), for a gutter or the axis of a chart.
export const formatDate = (time: Date) =>
  `${time.getFullYear()}-${padTwoDigits(time.getMonth() + 1)}-${padTwoDigits(time.getDate())}`;
export const formatHourMinute = (time: Date) => `${padTwoDigits(time.getHours())}:${padTwoDigits(time.getMinutes())}`;
export const formatTimeOfDay = (time: Date) => `${formatHourMinute(time)}:${padTwoDigits(time.getSeconds())}`;

// "2026-01-02 15:04:05 UTC+8" in every language, in the browser's time zone.
export const formatDateTime = (time: Date) => `${formatDate(time)} ${formatTimeOfDay(time)} ${formatTimeZone(time)}`;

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
