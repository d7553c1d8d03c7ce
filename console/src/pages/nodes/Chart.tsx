import { useEffect, useEffectEvent, useMemo, useRef, useState } from "react";
import { Text, useComputedColorScheme } from "@mantine/core";
import { useElementSize } from "@mantine/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

import { getLanguage, useMessages } from "../../i18n";
import { formatClockTime, formatMetric, summarize, type Metric, type RecentMetrics } from "./metrics";
import classes from "./Nodes.module.css";
import { messages } from "./messages";

const height = 130;
const resolveColor = (name: string, isDark: boolean) =>
  getComputedStyle(document.documentElement)
    .getPropertyValue(`--mantine-color-${name}-${isDark ? 4 : 7}`)
    .trim();

// So that sizes are labelled 64 MiB, not 61.
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power);

// At least five minutes, so that the labels of a node that has just started differ.
function timeRange({ data: [times] }: uPlot): [number, number] {
  const last = times[times.length - 1] ?? Date.now() / 1000;
  return [Math.min(times[0] ?? last, last - 300), last];
}

interface Props {
  metric: Metric;
  recent: RecentMetrics;
  times: number[];
}

// All charts show the values at the pointer, or without a pointer the latest.
export default function Chart({ metric, recent, times }: Props) {
  const t = useMessages(messages);
  const isDark = useComputedColorScheme("light", { getInitialValueInEffect: false }) === "dark";
  const { ref: frame, width } = useElementSize();
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [at, setAt] = useState<number | null>(null);
  const data = useMemo<uPlot.AlignedData>(
    () => [times, ...metric.lines.map(({ series }) => recent.series[series])],
    [metric, recent, times],
  );

  // New figures go into the chart that there is, below. Only another language needs new labels.
  const latest = useEffectEvent(() => ({ data, t }));
  const currentLanguage = getLanguage();
  useEffect(() => {
    if (width === 0 || !box.current) return;
    const { data, t } = latest();
    const axis = {
      stroke: resolveColor("gray", isDark),
      grid: { stroke: isDark ? "#ffffff18" : "#00000012", width: 1 },
      ticks: { show: false },
      font: "11px system-ui, sans-serif",
    };
    const created = new uPlot(
      {
        width,
        height,
        padding: [8, 18, 0, 0], // A time at the right edge is centered on it.
        legend: { show: false },
        cursor: { y: false, drag: { x: false, y: false }, sync: { key: "nodes" }, points: { size: 6 } },
        scales: {
          x: { range: timeRange },
          y: { range: (_, __, highest) => [0, Math.max(highest * 1.1, Number.MIN_VALUE) || 1] },
        },
        axes: [
          { ...axis, size: 24, space: 60, values: (_, splits) => splits.map(formatClockTime) },
          {
            ...axis,
            size: 66,
            space: 32,
            ...(metric.unit === "size" && { incrs: powersOfTwo }),
            values: (_, splits) => splits.map((value) => formatMetric(t, metric.unit, value)),
          },
        ],
        series: [
          {},
          ...metric.lines.map(({ label, color }) => ({
            label: t(label),
            stroke: resolveColor(color, isDark),
            width: 1.5,
            spanGaps: true,
            points: { show: false },
          })),
        ],
        hooks: { setCursor: [(self) => setAt(self.cursor.idx ?? null)] },
      },
      data,
      box.current,
    );
    plot.current = created;
    return () => {
      created.destroy();
      plot.current = null;
    };
  }, [width, isDark, metric, currentLanguage]);

  useEffect(() => plot.current?.setData(data), [data]);

  const name = t(metric.title);
  const ariaSummaries = metric.lines.map(({ series, label }) => {
    const result = summarize(recent.series[series], times);
    const show = (value: number | null | undefined) => formatMetric(t, metric.unit, value);
    return result
      ? t("summary", {
          name: t(label),
          now: show(result.latest),
          highest: show(result.max.value),
          time: formatClockTime(result.max.time),
        })
      : t(label);
  });
  return (
    <figure className={classes.chart}>
      <Text component="figcaption" size="sm" fw={600}>
        {name}
      </Text>
      <div className={classes.legend}>
        {metric.lines.map(({ series, label, color }) => (
          <span key={series}>
            <i style={{ background: resolveColor(color, isDark) }} />
            {metric.lines.length > 1 && `${t(label)} `}
            {formatMetric(t, metric.unit, at === null ? recent.series[series].at(-1) : recent.series[series][at])}
          </span>
        ))}
        {at !== null && <span>{t("at", { time: formatClockTime(times[at] ?? 0) })}</span>}
      </div>
      <div ref={frame} role="img" aria-label={`${name}. ${ariaSummaries.join(". ")}`} style={{ height }}>
        <div ref={box} />
      </div>
    </figure>
  );
}
