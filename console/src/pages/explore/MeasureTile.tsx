import { ErrorNote } from "../../components/basics";
import { BoundMeasure, measureText } from "./measures";
import { Scope, TimeScope } from "./pageTypes";
import { groupOf, SPLIT_VALUES, topValues, toValue } from "./ranking";
import { seriesSQL, totalSQL, withValues } from "./statements";
import { Change, Statements } from "./tileParts";
import { add, buckets, floor, parseTime, Period } from "./time";
import { Series, TimeChart } from "./TimeChart";
import { Run, toNumber, useTile } from "./useTile";

interface Props {
  scope: Scope;
  measure: BoundMeasure;
  hovered?: number;
  onHover: (index?: number) => void;
  onSelect: (period: Period) => void;
}

/** The newest row is seldom in a bucket's last second, so a bucket that is nearly covered counts as whole. */
function partialEnds({ current, extent, grain }: TimeScope, starts: number[]): [boolean, boolean] {
  const isPeriodic = extent.resolution !== "minute";
  const covered = add(extent.last, 1, isPeriodic ? extent.resolution : extent.hasClock ? "minute" : "day");
  // A range that ends with the newest row does not cut off the period that this row stands for.
  const end = isPeriodic && current.end > extent.last ? covered : Math.min(current.end, covered);
  const isPartial = (start: number) => {
    const next = add(start, 1, grain);
    return Math.min(next, end) - Math.max(start, current.start) < 0.97 * (next - start);
  };
  return [isPartial(starts[0]), isPartial(starts[starts.length - 1])];
}

export async function loadMeasure(run: Run, scope: Scope, group: BoundMeasure[], measure: BoundMeasure) {
  const { time, split } = scope;
  const place = group.indexOf(measure);
  const total = async (period?: Period) => (await run(totalSQL({ scope, period }, group)))[0][place];

  /** `rows` begin with their bucket and end with the group's measures. */
  function fill({ grain, extent }: TimeScope, period: Period, rows: unknown[][]) {
    const found = new Map(rows.map((row) => [parseTime(row[0]), toNumber(row.at(place - group.length))]));
    const starts = buckets(period, grain);
    // Before the first row and after the last nothing is known, which is not the same as zero.
    const isCovered = (start: number) => start <= extent.last && add(start, 1, grain) > extent.first;
    const values = starts.map((start) =>
      found.has(start) ? found.get(start)! : isCovered(start) ? measure.empty : null,
    );
    return { starts, values };
  }
  const line = async (period: Period) => fill(time!, period, await run(seriesSQL({ scope, period }, group)));

  async function splitLines() {
    const values = await topValues(run, scope, split!, SPLIT_VALUES);
    const rows = values.length ? await run(seriesSQL({ scope: withValues(scope, split!, values) }, group, split)) : [];
    return values.map(
      (value) =>
        fill(
          time!,
          time!.current,
          rows.filter((row) => toValue(row[1]) === value),
        ).values,
    );
  }

  const [exact, current, compared, before, previous, parts] = await Promise.all([
    total(),
    time && line(time.current),
    time?.compared && total(time.compared),
    time?.previous && total(time.previous),
    time?.previous && line(time.previous),
    split && splitLines(),
  ]);
  const series: Series | undefined = time &&
    current && { ...current, grain: time.grain, isPartial: partialEnds(time, current.starts), previous, parts };
  const after = time?.compared ? (compared ?? measure.empty) : (exact ?? measure.empty);
  return {
    exact,
    total: toNumber(exact ?? measure.empty),
    after: toNumber(after),
    before: toNumber(before ?? measure.empty),
    series,
  };
}

export function MeasureTile({ scope, measure, ...chart }: Props) {
  const { title } = measure;
  const group = groupOf(scope, measure);
  // Of the extent only the last bucket counts: on a live page the rest changes with every row.
  const { time, split, rank } = scope;
  const axis = time && [
    time.current,
    time.previous,
    time.grain,
    time.zone,
    time.field.name,
    floor(time.extent.last, time.grain),
  ];
  const keys = [totalSQL({ scope }, group), axis, split && [split.name, rank.key]];
  const { data, error, isLoading } = useTile(scope, keys, (run) => loadMeasure(run, scope, group, measure));
  const { exact, total = null, after = null, before, series } = data?.value ?? {};
  const text = (value: number | null) => measureText(measure, value);
  const at = series && chart.hovered !== undefined && chart.hovered < series.starts.length ? chart.hovered : undefined;
  const [value, previous] = at === undefined ? [total, before] : [series!.values[at], series!.previous?.values[at]];
  return (
    <section className="measure" aria-label={title} data-ranks={measure === rank} aria-busy={isLoading}>
      <div className="summary">
        <h2>{title}</h2>
        {!error && (
          <>
            <p className={data ? "figure" : "figure skeleton"} title={String(exact ?? "")}>
              {value == null && at === undefined && exact != null ? String(exact) : text(value)}
            </p>
            {series?.previous && (total != null || exact == null) && (
              <p>
                {previous ? (
                  <>
                    <Change measure={measure} value={at === undefined ? after : value} previous={previous} />{" "}
                    <span className="muted">from {text(previous)}</span>
                  </>
                ) : (
                  <span className="muted">{previous === 0 ? "from 0" : "nothing before"}</span>
                )}
              </p>
            )}
            {total == null && exact != null && <small className="muted">The column has NaN or infinite values.</small>}
            <Statements title={title} executed={data?.executed} />
          </>
        )}
      </div>
      <ErrorNote error={error} />
      {series && !error && (
        <TimeChart title={title} series={series} text={text} isPercent={measure.format === "percent"} {...chart} />
      )}
    </section>
  );
}
