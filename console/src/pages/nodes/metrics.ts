// What the charts and their table show.
import type { Schemas } from "../../api/client";
import { formatSize } from "../../components/size";
import { formatHourMinute } from "../../components/RelativeTime";
import { getLanguage, type Translate } from "../../i18n";
import type { messages } from "./messages";

export type RecentMetrics = Schemas["RecentMetrics"];
type Name = keyof RecentMetrics["series"];
type Key = typeof messages extends { key?: infer K } ? Extract<K, string> : never;

export interface Line {
  series: Name;
  label: Key;
  color: "blue" | "failure" | "teal" | "gray";
}

export interface Metric {
  title: Key;
  unit: "per_second" | "milliseconds" | "size" | "number";
  lines: Line[];
}

export const metrics: Metric[] = [
  {
    title: "requests",
    unit: "per_second",
    lines: [
      { series: "requests_per_second", label: "requests", color: "blue" },
      { series: "errors_per_second", label: "errors", color: "failure" },
    ],
  },
  {
    title: "publishes",
    unit: "per_second",
    lines: [{ series: "publishes_per_second", label: "publishes", color: "blue" }],
  },
  {
    title: "latency",
    unit: "milliseconds",
    lines: [
      { series: "request_p99_ms", label: "request_latency", color: "blue" },
      { series: "commit_p99_ms", label: "commit_latency", color: "teal" },
    ],
  },
  { title: "watchers", unit: "number", lines: [{ series: "watchers", label: "watchers", color: "blue" }] },
  { title: "memory", unit: "size", lines: [{ series: "memory_bytes", label: "memory", color: "blue" }] },
  {
    title: "disk",
    unit: "size",
    lines: [
      { series: "disk_used_bytes", label: "used", color: "blue" },
      { series: "disk_free_bytes", label: "free", color: "gray" },
    ],
  },
];

export function formatMetric(t: Translate<Key>, unit: Metric["unit"], value: number | null | undefined): string {
  if (value === null || value === undefined) return t("no_value");
  if (unit === "size") return formatSize(value);
  const number = value.toLocaleString(getLanguage(), { maximumFractionDigits: value < 10 ? 1 : 0 });
  return unit === "number" ? number : t(unit, { value: number });
}

export const formatClockTime = (seconds: number) => formatHourMinute(new Date(seconds * 1000));

export const sampleTimes = ({ start, step_seconds, series }: RecentMetrics): number[] =>
  series.requests_per_second.map((_, index) => Date.parse(start) / 1000 + index * step_seconds);

// The latest, the mean, and the highest with its time.
export function summarize(values: (number | null)[], times: number[]) {
  const known = values.flatMap((value, index) => (value === null ? [] : [{ value, time: times[index] ?? 0 }]));
  if (known.length === 0) return undefined;
  return {
    latest: values.at(-1),
    mean: known.reduce((sum, { value }) => sum + value, 0) / known.length,
    max: known.reduce((a, b) => (b.value > a.value ? b : a)),
  };
}
