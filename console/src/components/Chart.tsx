// A line chart over time. Import it only from modules that are loaded lazily, because uPlot is large.
import { useEffect, useEffectEvent, useRef, useState } from "react";
import { Text, useComputedColorScheme } from "@mantine/core";
import { useElementSize } from "@mantine/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

import { getLanguage, useMessages } from "../i18n";
import classes from "./Chart.module.css";
import { messages } from "./messages";

const resolveColor = (name: string, isDark: boolean) =>
  getComputedStyle(document.documentElement)
    .getPropertyValue(`--mantine-color-${name}-${isDark ? 4 : 7}`)
    .trim();

interface Axis<Value> {
  label?: string;
  format: (value: Value) => string;
  increments?: number[]; // the possible distances between ticks
}

interface Props {
  title: string;
  description: string; // what the lines show, for screen readers
  height: number;
  times: number[]; // in seconds since 1970, ascending
  lines: { label: string; color: string; values: (number | null)[] }[]; // with a value for each time
  timeAxis: Axis<number> & { minSeconds: number };
  valueAxis: Axis<number | null | undefined>;
  spansGaps?: boolean; // Otherwise a line is interrupted at null, and each value is marked.
}

const toData = ({ times, lines }: Props): uPlot.AlignedData => [times, ...lines.map(({ values }) => values)];

// The legends of all charts on a page show the values at the pointer, or without a pointer the latest.
// Only `times` and the values of `lines` may change, unless the language changes too.
export function Chart(props: Props) {
  const { title, description, height, times, lines, timeAxis, valueAxis } = props;
  const t = useMessages(messages);
  const isDark = useComputedColorScheme("light", { getInitialValueInEffect: false }) === "dark";
  const { ref: frame, width } = useElementSize();
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [at, setAt] = useState<number | null>(null);

  // New figures go into the chart that there is, below. Only another language needs new labels.
  const latest = useEffectEvent(() => props);
  const currentLanguage = getLanguage();
  useEffect(() => {
    if (width === 0 || !box.current) return;
    const { height, lines, timeAxis, valueAxis, spansGaps = false } = latest();
    const font = "11px system-ui, sans-serif";
    const toAxis = ({ label, format, increments }: Axis<number>): uPlot.Axis => ({
      label,
      values: (_, splits) => splits.map(format),
      ...(increments && { incrs: increments }),
      stroke: resolveColor("gray", isDark),
      grid: { stroke: isDark ? "#ffffff18" : "#00000012", width: 1 },
      ticks: { show: false },
      font,
      labelFont: font,
      labelSize: 16,
    });
    const timeRange = ({ data: [times] }: uPlot): [number, number] => {
      const last = times[times.length - 1] ?? Date.now() / 1000;
      return [Math.min(times[0] ?? last, last - timeAxis.minSeconds), last];
    };
    const created = new uPlot(
      {
        width,
        height,
        padding: [8, 24, 0, 0], // A time at the right edge is centered on it.
        legend: { show: false },
        cursor: { y: false, drag: { x: false, y: false }, sync: { key: "page" }, points: { size: 6 } },
        scales: { x: { range: timeRange }, y: { range: (_, __, highest) => [0, highest * 1.1 || 1] } },
        axes: [
          { ...toAxis(timeAxis), size: 24, space: 72 },
          { ...toAxis(valueAxis), size: valueAxis.label ? 44 : 66, space: 32 }, // Without a label, values have units.
        ],
        series: [
          {},
          ...lines.map(({ label, color }) => ({
            label,
            stroke: resolveColor(color, isDark),
            width: 1.5,
            spanGaps: spansGaps,
            points: spansGaps ? { show: false } : { size: 4, space: 0, fill: resolveColor(color, isDark) },
          })),
        ],
        hooks: { setCursor: [(self) => setAt(self.cursor.idx ?? null)] },
      },
      toData(latest()),
      box.current,
    );
    plot.current = created;
    return () => {
      created.destroy();
      plot.current = null;
    };
  }, [width, isDark, currentLanguage]);

  useEffect(() => plot.current?.setData(toData(props)), [props]);

  return (
    <figure className={classes.chart}>
      <Text component="figcaption" size="sm" fw={600}>
        {title}
      </Text>
      <div className={classes.legend}>
        {lines.map(({ label, color, values }) => (
          <span key={label}>
            <i style={{ background: resolveColor(color, isDark) }} />
            {lines.length > 1 && `${label} `}
            {valueAxis.format(values.at(at ?? -1))}
          </span>
        ))}
        {at !== null && <span>{t("at", { time: timeAxis.format(times[at] ?? 0) })}</span>}
      </div>
      <div ref={frame} role="img" aria-label={`${title}. ${description}`} style={{ height }}>
        <div ref={box} />
      </div>
    </figure>
  );
}
