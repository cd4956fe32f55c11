import { Group, useComputedColorScheme } from "@mantine/core";
import { useElementSize } from "@mantine/hooks";
import { useEffect, useEffectEvent, useRef, useState } from "react";
import uPlot from "uplot";
import type { Line } from "../lib/series";

const COLORS = ["#14b8a6", "#8b5cf6", "#3b82f6", "#f59e0b", "#ec4899", "#84cc16"];
const colorOf = (i: number) => COLORS[i % COLORS.length] as string;
const FONT = "11px Inter, sans-serif";
const CLOCK_SPAN_MIN_SECONDS = 60;

export interface Marker {
  x: number;
  label: string;
}

interface ChartProps {
  label: string;
  /** In seconds: since 1970, or since the start if there are markers. */
  xs: number[];
  lines: Line[];
  format: (value: number | null | undefined) => string;
  /** The steps that the y axis may take, for units that are not decimal or not divisible. */
  steps?: number[];
  markers?: Marker[];
  height?: number;
}

const cssColor = (name: string) => getComputedStyle(document.body).getPropertyValue(name);

function drawMarkers(plot: uPlot, markers: Marker[]) {
  const { ctx, bbox } = plot;
  const pixel = devicePixelRatio;
  ctx.save();
  ctx.strokeStyle = ctx.fillStyle = cssColor("--bad");
  ctx.lineWidth = pixel;
  ctx.font = `600 ${11 * pixel}px Inter, sans-serif`;
  ctx.textAlign = "center";
  ctx.textBaseline = "bottom";
  ctx.setLineDash([4 * pixel, 4 * pixel]);
  for (const { x, label } of markers) {
    const left = plot.valToPos(x, "x", true);
    ctx.beginPath();
    ctx.moveTo(left, bbox.top);
    ctx.lineTo(left, bbox.top + bbox.height);
    ctx.stroke();
    ctx.fillText(label, left, bbox.top - 3 * pixel);
  }
  ctx.restore();
}

function plotOptions({ lines, format, steps, markers }: ChartProps): Partial<uPlot.Options> {
  const axis = { font: FONT, stroke: cssColor("--muted"), ticks: { show: false } };
  const xLabel = (x: number) =>
    markers ? `${x} s` : new Date(x * 1000).toTimeString().slice(0, 8);
  return {
    padding: [markers ? 20 : 8, 24, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: {
        time: !markers,
        range: (_, min, max) => [markers ? 0 : Math.min(min, max - CLOCK_SPAN_MIN_SECONDS), max],
      },
      y: { range: (_, _min, max) => [0, max > 0 ? max * 1.15 : 1] },
    },
    axes: [
      { ...axis, size: 26, space: 80, grid: { show: false }, values: (_, xs) => xs.map(xLabel) },
      {
        ...axis,
        size: 60,
        ...(steps && { incrs: steps }),
        grid: { stroke: cssColor("--line"), width: 1 },
        values: (_, ys) => ys.map(format),
      },
    ],
    series: [
      {},
      ...lines.map((_, i) => ({
        stroke: colorOf(i),
        fill: lines.length <= 2 ? `${colorOf(i)}1c` : undefined,
        width: 2,
        points: { show: false },
      })),
    ],
  };
}

/** A line chart. Its legend has the values under the pointer, or else the latest. */
export function Chart(props: ChartProps) {
  const { label, xs, lines, format, markers, height = 170 } = props;
  const { ref, width } = useElementSize<HTMLDivElement>();
  const target = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [pointed, setPointed] = useState<number | null>();
  const scheme = useComputedColorScheme();

  const create = useEffectEvent((element: HTMLElement) => {
    const hooks = {
      setCursor: [(self: uPlot) => setPointed(self.cursor.idx)],
      draw: [(self: uPlot) => drawMarkers(self, markers ?? [])],
    };
    const options = { series: [], ...plotOptions(props), width, height, hooks };
    return new uPlot(options, [xs, ...lines.map((line) => line.values)], element);
  });

  // uPlot cannot change its colours or the number of lines in place.
  useEffect(() => {
    // The colours are read from the page, which takes a new scheme only after this effect.
    const frame = requestAnimationFrame(() => {
      if (target.current && width > 0) plot.current = create(target.current);
    });
    return () => {
      cancelAnimationFrame(frame);
      plot.current?.destroy();
      plot.current = null;
    };
  }, [width, scheme, lines.length]);

  useEffect(() => plot.current?.setData([xs, ...lines.map((line) => line.values)]), [xs, lines]);

  const shown = pointed ?? (markers ? undefined : xs.length - 1);
  return (
    <div ref={ref}>
      <div ref={target} role="img" aria-label={`Chart: ${label}`} style={{ height }} />
      <Group gap="2px 14px" mt={4} fz="xs">
        {lines.map((line, i) => (
          <span key={line.label}>
            <span className="swatch" style={{ background: colorOf(i) }} />
            <span className="muted">{line.label}</span>{" "}
            {shown !== undefined && <b>{format(line.values[shown])}</b>}
          </span>
        ))}
      </Group>
    </div>
  );
}
