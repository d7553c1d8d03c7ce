import { Chart } from "../../components/Chart";
import { useMessages } from "../../i18n";
import { formatClockTime, formatMetric, summarize, type Metric, type RecentMetrics } from "./metrics";
import { messages } from "./messages";

// So that sizes are labelled 64 MiB, not 61.
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power);

interface Props {
  metric: Metric;
  recent: RecentMetrics;
  times: number[];
}

export default function MetricChart({ metric, recent, times }: Props) {
  const t = useMessages(messages);
  const format = (value: number | null | undefined) => formatMetric(t, metric.unit, value);
  const lines = metric.lines.map(({ series, label, color }) => ({
    label: t(label),
    color,
    values: recent.series[series],
  }));
  const summaries = lines.map(({ label, values }) => {
    const result = summarize(values, times);
    return result
      ? t("summary", {
          name: label,
          now: format(result.latest),
          highest: format(result.max.value),
          time: formatClockTime(result.max.time),
        })
      : label;
  });
  return (
    <Chart
      title={t(metric.title)}
      description={summaries.join(". ")}
      height={130}
      lines={lines}
      times={times}
      // With less than five minutes, the labels of a node that has just started would all be the same.
      timeAxis={{ format: formatClockTime, minSeconds: 300 }}
      valueAxis={{ format, ...(metric.unit === "size" && { increments: powersOfTwo }) }}
      spansGaps
    />
  );
}
