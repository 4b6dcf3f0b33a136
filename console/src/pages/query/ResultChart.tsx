import { useState } from "react";
import { Empty, Select } from "../../components/basics";
import { Plot, PlotKind, SERIES_MAX } from "../../components/Plot";
import { Result } from "../../lib/api";
import { kindOf } from "../../lib/columns";
import { cellText, count, isNumeric } from "../../lib/format";

const POINTS_MAX = 2_000;

type Row = unknown[];
const numberOf = (value: unknown) => (value == null ? null : Number(value));
const distinct = (rows: Row[], column: number) => [...new Set(rows.map((row) => cellText(row[column])))];

/** One series for each value of `split`, the largest first. Rows of the same label and series are added up. */
function pivot(rows: Row[], x: number, y: number, split: number, isOrdered: boolean) {
  const labels = distinct(rows, x);
  // A result that is ordered by its series has the labels of a later one out of place.
  if (isOrdered) labels.sort((a, b) => Number(a) - Number(b) || (a < b ? -1 : 1));
  const places = new Map(labels.map((label, index) => [label, index]));
  const groups = new Map<string, { size: number; points: Map<number, number> }>();
  let hasSums = false;
  for (const row of rows) {
    const [name, place, value] = [cellText(row[split]), places.get(cellText(row[x]))!, numberOf(row[y])];
    if (value == null) continue;
    const group = groups.get(name) ?? { size: 0, points: new Map() };
    hasSums ||= group.points.has(place);
    group.points.set(place, (group.points.get(place) ?? 0) + value);
    group.size += Math.abs(value);
    groups.set(name, group);
  }
  const series = [...groups]
    .sort(([, a], [, b]) => b.size - a.size)
    .slice(0, SERIES_MAX)
    .map(([name, { points }]) => ({ name, values: labels.map((_, index) => points.get(index) ?? null) }));
  return { labels, series, seriesCount: groups.size, hasSums };
}

export function ResultChart({ result: { columns, rows } }: { result: Result }) {
  const names = columns.map(({ name }) => name);
  const indexes = [...columns.keys()];
  const measures = indexes.filter((index) => isNumeric(columns[index].type));
  // In `month, region, sum` a numeric month is the label too.
  const isFirstLabel =
    measures.length > 1 &&
    measures[0] === 0 &&
    measures.length < columns.length &&
    distinct(rows, 0).length <= rows.length / 2;
  const timeColumn = columns.findIndex((column) => kindOf(column) === "time");
  const [x, setX] = useState(
    timeColumn >= 0 ? timeColumn : isFirstLabel ? 0 : (indexes.find((index) => !measures.includes(index)) ?? 0),
  );
  const [y, setY] = useState("");
  const [chosenSplit, setSplit] = useState<number>();
  const isOrdered = /^(DATE|TIME)/.test(columns[x].type) || measures.includes(x);
  const [kind, setKind] = useState(/^(DATE|TIME)/.test(columns[x].type) || rows.length > 50 ? "line" : "columns");
  if (!measures.length)
    return (
      <Empty icon="explore" title="Nothing to plot">
        A chart needs a numeric column.
      </Empty>
    );

  // Where labels repeat, another column tells their rows apart.
  const repeats = distinct(rows, x).length < rows.length;
  const split = chosenSplit ?? (repeats ? indexes.findIndex((index) => index !== x && !measures.includes(index)) : -1);
  const chosen = measures.filter((index) =>
    y ? names[index] === y : (index !== x && index !== split) || measures.length === 1,
  );
  const { labels, series, seriesCount, hasSums } =
    split >= 0 && chosen.length
      ? pivot(rows, x, chosen[0], split, isOrdered)
      : {
          labels: rows.map((row) => cellText(row[x])),
          seriesCount: chosen.length,
          hasSums: false,
          series: chosen
            .slice(0, SERIES_MAX)
            .map((index) => ({ name: names[index], values: rows.map((row) => numberOf(row[index])) })),
        };
  return (
    <>
      <div className="row filters note">
        <Select label="Type" options={["line", "columns", "stacked", "bars"]} value={kind} onChange={setKind} />
        <Select label="Labels" options={names} value={names[x]} onChange={(name) => setX(names.indexOf(name))} />
        <Select
          label="Values"
          none={split < 0 ? "All numbers" : undefined}
          options={measures.map((index) => names[index])}
          value={split < 0 ? y : names[chosen[0]]}
          onChange={setY}
        />
        <Select
          label="Split by"
          none="Nothing"
          options={names}
          value={names[split] ?? ""}
          onChange={(name) => setSplit(names.indexOf(name))}
        />
        <span className="muted">
          {labels.length > POINTS_MAX && `The first ${count(POINTS_MAX)} labels are plotted. `}
          {seriesCount > SERIES_MAX && `${SERIES_MAX} of ${count(seriesCount)} series are plotted. `}
          {hasSums && "Rows with the same label and series are added up."}
        </span>
      </div>
      <Plot
        kind={kind as PlotKind}
        labels={labels
          .slice(0, POINTS_MAX)
          .map((label) => label.replace(/[ T]00:00:00(Z|\+00(:00)?)?$/, "").slice(0, 60))}
        series={series.map(({ name, values }) => ({ name: name.slice(0, 60), values: values.slice(0, POINTS_MAX) }))}
      />
    </>
  );
}
