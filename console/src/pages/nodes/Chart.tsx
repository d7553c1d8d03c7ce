import { useEffect, useEffectEvent, useMemo, useRef, useState } from "react";
import { Text, useComputedColorScheme } from "@mantine/core";
import { useElementSize } from "@mantine/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

import { language, useTexts } from "../../i18n";
import { clock, formatFigure, summarise, type Figure, type Recent } from "./figures";
import classes from "./Nodes.module.css";
import { texts } from "./texts";

const height = 130;
const colorOf = (name: string, isDark: boolean) =>
  getComputedStyle(document.documentElement)
    .getPropertyValue(`--mantine-color-${name}-${isDark ? 4 : 7}`)
    .trim();

// So that sizes are labelled 64 MiB, not 61.
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power);

interface Props {
  figure: Figure;
  recent: Recent;
  times: number[];
}

// All charts show the values at the pointer, or without a pointer the latest.
export default function Chart({ figure, recent, times }: Props) {
  const t = useTexts(texts);
  const isDark = useComputedColorScheme("light", { getInitialValueInEffect: false }) === "dark";
  const { ref: frame, width } = useElementSize();
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [at, setAt] = useState<number | null>(null);
  const data = useMemo<uPlot.AlignedData>(
    () => [times, ...figure.lines.map(({ series }) => recent.series[series])],
    [figure, recent, times],
  );

  // New figures go into the chart that there is, below. Only another language needs new labels.
  const newest = useEffectEvent(() => ({ data, t }));
  const shownLanguage = language();
  useEffect(() => {
    if (width === 0 || !box.current) return;
    const { data, t } = newest();
    const axis = {
      stroke: colorOf("gray", isDark),
      grid: { stroke: isDark ? "#ffffff18" : "#00000012", width: 1 },
      ticks: { show: false },
      font: "11px system-ui, sans-serif",
    };
    const made = new uPlot(
      {
        width,
        height,
        padding: [8, 4, 0, 0],
        legend: { show: false },
        cursor: { y: false, drag: { x: false, y: false }, sync: { key: "nodes" }, points: { size: 6 } },
        scales: { y: { range: (_, __, highest) => [0, Math.max(highest * 1.1, Number.MIN_VALUE) || 1] } },
        axes: [
          { ...axis, size: 24, space: 60, values: (_, splits) => splits.map(clock) },
          {
            ...axis,
            size: 66,
            space: 32,
            ...(figure.unit === "size" && { incrs: powersOfTwo }),
            values: (_, splits) => splits.map((value) => formatFigure(t, figure.unit, value)),
          },
        ],
        series: [
          {},
          ...figure.lines.map(({ label, color }) => ({
            label: t(label),
            stroke: colorOf(color, isDark),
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
    plot.current = made;
    return () => {
      made.destroy();
      plot.current = null;
    };
  }, [width, isDark, figure, shownLanguage]);

  useEffect(() => plot.current?.setData(data), [data]);

  const name = t(figure.title);
  const spoken = figure.lines.map(({ series, label }) => {
    const found = summarise(recent.series[series], times);
    const show = (value: number | null | undefined) => formatFigure(t, figure.unit, value);
    return found
      ? t("summary", {
          name: t(label),
          now: show(found.now),
          highest: show(found.highest.value),
          time: clock(found.highest.time),
        })
      : t(label);
  });
  return (
    <figure className={classes.chart}>
      <Text component="figcaption" size="sm" fw={600}>
        {name}
      </Text>
      <div className={classes.legend}>
        {figure.lines.map(({ series, label, color }) => (
          <span key={series}>
            <i style={{ background: colorOf(color, isDark) }} />
            {figure.lines.length > 1 && `${t(label)} `}
            {formatFigure(t, figure.unit, at === null ? recent.series[series].at(-1) : recent.series[series][at])}
          </span>
        ))}
        {at !== null && <span>{t("at", { time: clock(times[at] ?? 0) })}</span>}
      </div>
      <div ref={frame} role="img" aria-label={`${name}. ${spoken.join(". ")}`} style={{ height }}>
        <div ref={box} />
      </div>
    </figure>
  );
}
