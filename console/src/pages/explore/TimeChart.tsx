// One measure over time. The charts of a page share the hovered bucket, and a drag across one selects a time range.
import { KeyboardEvent, PointerEvent, useLayoutEffect, useRef, useState } from "react";
import { compact } from "../../lib/format";
import { add, bucketLabel, Grain, Period } from "./time";

export interface Series {
  grain: Grain;
  starts: number[];
  values: (number | null)[];
  /** Whether the first and the last bucket reach beyond the range or the data. */
  isPartial: [boolean, boolean];
  previous?: { starts: number[]; values: (number | null)[] };
  /** Lines that are drawn instead, one for each value of a dimension. */
  parts?: (number | null)[][];
}

interface Props {
  title: string;
  series: Series;
  /** A value as the measure shows it. */
  text: (value: number) => string;
  /** Whether the axis is in percent. */
  isPercent: boolean;
  hovered?: number;
  onHover: (index?: number) => void;
  onSelect: (period: Period) => void;
}

const MARGIN = { top: 20, right: 48, bottom: 20, left: 8 };
const LABEL_WIDTH = { short: 80, year: 100 };

/** Round values from zero, or below it, to the largest. */
function ticks(values: number[]): number[] {
  const [least, most] = values.reduce(([a, b], value) => [Math.min(a, value), Math.max(b, value)], [0, 0]);
  const rough = Math.max((most - least || 1) / 3, values.every(Number.isInteger) ? 1 : 0);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ((power === 1 ? [1, 2, 5] : [1, 2, 2.5, 5]).find((factor) => factor * power >= rough) ?? 10);
  const first = Math.floor(least / step);
  return Array.from({ length: Math.max(2, Math.ceil(most / step) - first + 1) }, (_, index) => (first + index) * step);
}

/** The stretches between missing values, as lists of indexes. */
function runs(values: (number | null)[], from: number, to: number): number[][] {
  const found: number[][] = [[]];
  for (let index = from; index <= to; index++) {
    if (values[index] == null) found.push([]);
    else found[found.length - 1].push(index);
  }
  return found.filter((run) => run.length);
}

export function TimeChart({ title, series, text, isPercent, hovered, onHover, onSelect }: Props) {
  const { grain, starts, isPartial, parts = [] } = series;
  const [values, previous] = series.parts ? [[], undefined] : [series.values, series.previous];
  const box = useRef<HTMLDivElement>(null);
  const [{ width, height }, setSize] = useState({ width: 0, height: 0 });
  const [anchor, setAnchor] = useState<number>();
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect }]) => setSize(contentRect));
    observer.observe(box.current!);
    return () => observer.disconnect();
  }, []);

  const last = starts.length - 1;
  const earlier = previous?.values.slice(0, starts.length) ?? [];
  const levels = ticks([...values, ...earlier, ...parts.flat()].filter((value): value is number => value != null));
  // Some locales write 250.000 where English has 250K.
  const axisWidth = Math.max(MARGIN.right, ...levels.map((level) => 10 + 6.5 * compact(level).length));
  const [right, bottom] = [width - axisWidth, height - MARGIN.bottom];
  const x = (index: number) => MARGIN.left + (right - MARGIN.left) * (last ? index / last : 0.5);
  const y = (value: number) => bottom - ((bottom - MARGIN.top) * (value - levels[0])) / (levels.at(-1)! - levels[0]);
  const points = (list: Series["values"], run: number[]) =>
    run.map((index) => `${x(index)},${y(list[index]!)}`).join("L");
  // "h0" makes a lone point visible, as its line's round cap.
  const line = (list: Series["values"], from = 0, to = last) =>
    runs(list, from, to)
      .map((run) => `M${points(list, run)}h0`)
      .join("");
  const area = runs(values, 0, last)
    .map((run) => `M${x(run[0])},${y(0)}L${points(values, run)}V${y(0)}z`)
    .join("");
  const axisForm = add(starts[0], 6, "month") < starts[last] ? "year" : "short";
  const labels = Math.max(axisForm === "year" ? 1 : 2, Math.floor((right - MARGIN.left) / LABEL_WIDTH[axisForm]));
  const labelStep = Math.ceil(starts.length / labels);
  const at = hovered !== undefined && hovered <= last ? hovered : undefined;

  const clamp = (index: number) => Math.min(last, Math.max(0, Math.round(index)));
  const indexAt = ({ clientX }: PointerEvent) =>
    clamp((last * (clientX - box.current!.getBoundingClientRect().left - MARGIN.left)) / (right - MARGIN.left));
  const select = (a: number, b: number) =>
    onSelect({ start: starts[Math.min(a, b)], end: add(starts[Math.max(a, b)], 1, grain) });

  function onPointerDown(event: PointerEvent) {
    if (event.button) return;
    event.currentTarget.setPointerCapture(event.pointerId);
    setAnchor(indexAt(event));
  }

  function onPointerUp(event: PointerEvent) {
    if (anchor !== undefined && anchor !== indexAt(event)) select(anchor, indexAt(event));
    setAnchor(undefined);
  }

  function onKeyDown({ key }: KeyboardEvent) {
    if (key === "ArrowLeft" || key === "ArrowRight") onHover(clamp((at ?? last + 1) + (key === "ArrowLeft" ? -1 : 1)));
    if (key === "Enter" && at !== undefined) select(at, at);
  }

  const dot = (className: string, index: number, value?: number | null) =>
    value != null && (
      <circle key={index} className={className} cx={x(index)} cy={y(value)} r={index === at ? 4 : 2.5} />
    );
  const isPartialAt = (at === 0 && isPartial[0]) || (at === last && isPartial[1]);
  return (
    <div
      ref={box}
      className="time-chart"
      role="img"
      aria-label={`${title} by ${grain}`}
      tabIndex={0}
      onPointerMove={(event) => onHover(indexAt(event))}
      onPointerLeave={() => onHover()}
      onBlur={() => onHover()}
      onPointerDown={onPointerDown}
      onPointerUp={onPointerUp}
      onPointerCancel={() => setAnchor(undefined)}
      onKeyDown={onKeyDown}
    >
      {width > 0 && (
        <svg width={width} height={height}>
          {levels.map((level) => (
            <g key={level}>
              <path className={level ? "level" : "zero"} d={`M${MARGIN.left},${y(level)}H${right}`} />
              <text x={right + 8} y={y(level) + 4}>
                {isPercent ? `${compact(100 * level)}%` : compact(level)}
              </text>
            </g>
          ))}
          {starts.map(
            (start, index) =>
              index % labelStep === 0 && (
                <text key={start} x={x(index)} y={height - 4} textAnchor={index || !last ? "middle" : "start"}>
                  {bucketLabel(start, grain, axisForm)}
                </text>
              ),
          )}
          <path className="area" d={area} />
          <path className="previous" d={line(earlier)} />
          {isPartial[0] && <path className="current partial" d={line(values, 0, 1)} />}
          {isPartial[1] && last > Number(isPartial[0]) && (
            <path className="current partial" d={line(values, last - 1)} />
          )}
          <path className="current" d={line(values, Number(isPartial[0]), last - Number(isPartial[1]))} />
          {values.map(
            (value, index) =>
              (last < 16 || (values[index - 1] == null && values[index + 1] == null)) && dot("dot", index, value),
          )}
          {parts.map((part, index) => (
            <g key={index} className={`part part-${index}`}>
              <path d={line(part, Number(isPartial[0]), last - Number(isPartial[1]))} />
              <path className="partial" d={line(part)} />
              {at !== undefined && part[at] != null && (
                <text
                  x={x(at) + (at > last / 2 ? -8 : 8)}
                  y={MARGIN.top + 8 + 12 * index}
                  textAnchor={at > last / 2 ? "end" : "start"}
                >
                  {text(part[at]!)}
                </text>
              )}
            </g>
          ))}
          {at !== undefined && (
            <>
              {anchor !== undefined && (
                <path className="selection" d={`M${x(anchor)},${MARGIN.top}H${x(at)}V${bottom}H${x(anchor)}z`} />
              )}
              <path className="zero" d={`M${x(at)},${MARGIN.top - 4}V${bottom}`} />
              <g>{dot("dot earlier", at, earlier[at])}</g>
              <g>{dot("dot", at, values[at])}</g>
              <text
                className="pointed"
                x={x(at)}
                y={11}
                textAnchor={at > last * 0.7 ? "end" : at < last * 0.3 ? "start" : "middle"}
              >
                {bucketLabel(starts[at], grain, "full")}
                {isPartialAt && " (incomplete)"}
                {previous?.starts[at] !== undefined && (
                  <tspan> vs {bucketLabel(previous.starts[at], grain, "year")}</tspan>
                )}
              </text>
            </>
          )}
        </svg>
      )}
    </div>
  );
}
