import { ErrorNote } from "../../components/basics";
import { amount } from "../../lib/format";
import { emptyValue, isSimple, measureTitle } from "./measures";
import { Scope, TimeScope } from "./scope";
import { Measure } from "./state";
import { seriesSQL, totalSQL } from "./statements";
import { Change, Statements } from "./tileParts";
import { add, buckets, floor, parseTime, Period } from "./time";
import { Series, TimeChart } from "./TimeChart";
import { Run, toNumber, useTile } from "./useTile";

interface Props {
  scope: Scope;
  measure: Measure;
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

async function loadMeasure(run: Run, scope: Scope, group: Measure[], measure: Measure) {
  const { time } = scope;
  const place = group.indexOf(measure);
  const total = async (period?: Period) => (await run(totalSQL({ scope, period }, group)))[0][place];

  async function line({ grain, extent }: TimeScope, period: Period) {
    const rows = await run(seriesSQL({ scope, period }, group));
    const found = new Map(rows.map(([start, ...values]) => [parseTime(start), toNumber(values[place])]));
    const starts = buckets(period, grain);
    // Before the first row and after the last nothing is known, which is not the same as zero.
    const isCovered = (start: number) => start <= extent.last && add(start, 1, grain) > extent.first;
    const values = starts.map((start) =>
      found.has(start) ? found.get(start)! : isCovered(start) ? emptyValue(measure) : null,
    );
    return { starts, values, hasUndated: found.has(NaN) };
  }

  const [exact, current, before, previous] = await Promise.all([
    total(),
    time && line(time, time.current),
    time?.previous && total(time.previous),
    time?.previous && line(time, time.previous),
  ]);
  const series: Series | undefined = time &&
    current && { ...current, grain: time.grain, isPartial: partialEnds(time, current.starts), previous };
  return { exact, total: toNumber(exact), before: toNumber(before), series, hasUndated: current?.hasUndated };
}

export function MeasureTile({ scope, measure, ...chart }: Props) {
  const title = measureTitle(measure);
  const group = isSimple(measure) ? scope.measures.filter(isSimple) : [measure];
  // Of the extent only the last bucket counts: on a live page the rest changes with every row.
  const { time } = scope;
  const keys = [totalSQL({ scope }, group), time && { ...time, extent: floor(time.extent.last, time.grain) }];
  const { data, error, isLoading } = useTile(scope, keys, (run) => loadMeasure(run, scope, group, measure));
  const { exact, total = null, before, series, hasUndated } = data?.value ?? {};
  const at = series && chart.hovered !== undefined && chart.hovered < series.starts.length ? chart.hovered : undefined;
  const [value, previous] = at === undefined ? [total, before] : [series!.values[at], series!.previous?.values[at]];
  return (
    <section className="measure" aria-label={title} aria-busy={isLoading}>
      <div className="summary">
        <h2 className="clip" title={title}>
          {title}
        </h2>
        {!error && (
          <>
            <p className={data ? "figure" : "figure skeleton"} title={String(exact ?? "")}>
              {value == null && at === undefined && exact != null ? String(exact) : amount(value)}
            </p>
            {series?.previous && (total != null || exact == null) && (
              <p className="clip">
                {previous ? (
                  <>
                    <Change value={value} previous={previous} /> <span className="muted">from {amount(previous)}</span>
                  </>
                ) : (
                  <span className="muted">{previous === 0 ? "from 0" : "nothing before"}</span>
                )}
              </p>
            )}
            {total == null && exact != null && <small className="muted">The column has NaN or infinite values.</small>}
            {hasUndated && <small className="muted">Rows without a time are counted, but not plotted.</small>}
            <Statements title={title} executed={data?.executed} />
          </>
        )}
      </div>
      <ErrorNote error={error} />
      {series && !error && <TimeChart title={title} series={series} {...chart} />}
    </section>
  );
}
