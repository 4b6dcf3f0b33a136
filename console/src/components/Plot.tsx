import { Chart, ChartOptions, registerables } from "chart.js";
import { useContext, useEffect, useRef } from "react";
import { compact } from "../lib/format";
import { ThemeContext } from "../lib/hooks";

Chart.register(...registerables);

const COLORS = [
  "#6470e8", "#17a889", "#e69a2e", "#d95f8d", "#3aa5dc", "#9567d8", "#8aa82e", "#d9634a", "#7c8798", "#b08a5a",
];
export const SERIES_MAX = COLORS.length;

export type PlotKind = "line" | "columns" | "stacked" | "bars";

interface Props {
  kind: PlotKind;
  labels: string[];
  series: { name: string; values: (number | null)[] }[];
}

function options({ kind, series }: Props): ChartOptions<"line" | "bar"> {
  const style = getComputedStyle(document.body);
  Chart.defaults.font.family = style.fontFamily;
  const color = style.getPropertyValue("--muted");
  const stacked = kind === "stacked";
  const labelAxis = {
    stacked,
    grid: { display: false, drawBorder: false },
    ticks: { color, maxRotation: 0, autoSkipPadding: kind === "line" ? 40 : 2 },
  };
  const valueAxis = {
    stacked,
    beginAtZero: true,
    grid: { color: style.getPropertyValue("--line"), drawBorder: false },
    ticks: { color, maxTicksLimit: 5, maxRotation: 0, callback: (value: string | number) => compact(Number(value)) },
  };
  const axis = kind === "bars" ? "y" : "x";
  return {
    animation: false,
    maintainAspectRatio: false,
    locale: "en-US",
    indexAxis: axis,
    interaction: { mode: "index", axis, intersect: false },
    scales: kind === "bars" ? { x: valueAxis, y: labelAxis } : { x: labelAxis, y: valueAxis },
    plugins: { legend: { display: series.length > 1, align: "end", labels: { color, boxWidth: 12 } } },
  };
}

export function Plot(props: Props) {
  const { kind, labels, series } = props;
  const canvas = useRef<HTMLCanvasElement>(null);
  const chart = useRef<Chart<"line" | "bar", (number | null)[]>>();
  // A change of theme renders this again, and the colours are then read anew.
  useContext(ThemeContext);

  useEffect(() => {
    const type = kind === "line" ? "line" : "bar";
    chart.current = new Chart(canvas.current!, { type, data: { datasets: [] }, options: options(props) });
    return () => chart.current!.destroy();
  }, [kind]);

  useEffect(() => {
    const datasets = series.map(({ name, values }, index) => {
      const color = COLORS[index % COLORS.length];
      // A value between two gaps has no line.
      const isAlone = (at: number) => values[at - 1] == null && values[at + 1] == null;
      const pointRadius = values.map((_, at) => (labels.length < 32 || isAlone(at) ? 2 : 0));
      const line = { backgroundColor: `${color}22`, borderWidth: 2, pointRadius };
      const borderRadius = kind === "stacked" ? 0 : 3;
      const bar = { backgroundColor: color, borderRadius, maxBarThickness: kind === "bars" ? 18 : 48 };
      const style = kind === "line" ? line : bar;
      return { label: name, data: values, borderColor: color, fill: series.length === 1, ...style };
    });
    Object.assign(chart.current!, { data: { labels, datasets }, options: options(props) }).update();
  });

  return (
    <div className="plot">
      <canvas ref={canvas} role="img" aria-label={`Chart of ${series.map(({ name }) => name).join(", ")}`} />
    </div>
  );
}
