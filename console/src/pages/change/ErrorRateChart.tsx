import type { Change } from "../../api/changes";
import { Chart } from "../../components/Chart";
import { formatTimeOfDay } from "../../components/RelativeTime";
import { getLanguage, useMessages } from "../../i18n";
import { messages } from "./messages";

type Windows = NonNullable<NonNullable<Change["evidence"]>["requests"]>;

const groups = [
  ["canaries", "violet"],
  ["controls", "gray"],
] as const;

const formatPercent = (value: number | null | undefined) =>
  typeof value === "number" ? `${value.toLocaleString(getLanguage(), { maximumSignificantDigits: 2 })}%` : "–";

// The share of failed requests in each window. A group without requests has no rate, so its line has a gap.
export default function ErrorRateChart({ windows }: { windows: Windows }) {
  const t = useMessages(messages);
  const lines = groups.map(([group, color]) => {
    const counts = windows.map((window) => window[group]);
    const sum = (name: "completed" | "failed") => counts.reduce((total, count) => total + (count[name] ?? 0), 0);
    return {
      label: t(group),
      color,
      values: counts.map(({ completed, failed = 0 }) => (completed > 0 ? (100 * failed) / completed : null)),
      summary: t("failed_requests", { name: t(group), failed: sum("failed"), completed: sum("completed") }),
    };
  });
  return (
    <Chart
      title={t("error_rate")}
      description={lines.map(({ summary }) => summary).join(". ")}
      height={190}
      lines={lines}
      times={windows.map(({ time }) => Date.parse(time) / 1000)}
      timeAxis={{
        label: t("time"),
        format: (seconds) => formatTimeOfDay(new Date(seconds * 1000)),
        increments: [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 86_400],
        minSeconds: 2,
      }}
      valueAxis={{ label: t("failed_share"), format: formatPercent }}
    />
  );
}
