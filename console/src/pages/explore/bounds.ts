// Where a time column's rows begin and end, without the few whose dates are mistyped, stand for "open-ended", or
// have strayed into a file from the days beside its own.
import { sum } from "../../lib/format";
import { Grain, parseTime, resolutionOf } from "./time";

const [HOUR, DAY] = [3_600_000, 86_400_000];
/** How many of the first and of the last days with rows are counted. */
export const EDGE_DAYS = 50;
const OUTLIER_SHARE_MAX = 0.01;
/** Of the rows of a usual day. */
const STRAY_SHARE_MAX = 0.1;

/** The instants of the first and the last row. NaN where no row has a time. */
export interface Bounds {
  first: number;
  last: number;
  resolution: Grain;
  /** Rows without a time, and rows before `first` and after `last`. */
  undated: number;
  earlier: number;
  later: number;
  /** The newest days that have rows, the last one first. */
  recent: Day[];
}

interface Day {
  first: number;
  last: number;
  rows: number;
}

/** From the rows of `edgeDaysSQL`. Infinity and the years from 9000 are NaN. */
const parseDays = (rows: unknown[][]): Day[] =>
  rows.map(([, first, last, count]) => {
    const isReal = parseTime(last) < Date.UTC(9000, 0) && parseTime(first) >= Date.parse("0001-01-02");
    return { first: isReal ? parseTime(first) : NaN, last: isReal ? parseTime(last) : NaN, rows: Number(count) };
  });

/** How many of these days, from the outermost on, are outliers: few rows that are future, remote or stray. */
function countOutliers(days: Day[], datedRows: number, now: number): number {
  const unreal = days.findIndex(({ last }) => !Number.isNaN(last));
  if (unreal < 0) return days.length;
  const gaps = days.slice(1).map((day, index) => Math.abs(day.last - days[index].last));
  const known = gaps.filter(Number.isFinite).sort((a, b) => a - b);
  const longGap = Math.max(31 * DAY, 10 * (known[(known.length - 1) >> 1] ?? 0));
  const allowed = Math.max(Number(datedRows >= 20), OUTLIER_SHARE_MAX * datedRows);
  const usual = days.map((day) => day.rows).sort((a, b) => a - b)[days.length >> 1];
  let [outliers, rows] = [unreal, 0];
  for (let index = unreal; index < gaps.length; index++) {
    const { last } = days[index];
    rows += days[index].rows;
    // Rows of the last few days are real, even after a long pause.
    if (rows > allowed || (last > now - 7 * DAY && last <= now + DAY)) break;
    const isStray = outliers === index && days[index].rows < STRAY_SHARE_MAX * usual;
    const isFuture = last > now + DAY && days[index + 1].last <= now + DAY;
    if (isStray || isFuture || gaps[index] > longGap) outliers = index + 1;
  }
  return outliers;
}

function resolution(days: Day[]): Grain {
  if (days.every(({ first, last }) => first === last)) return resolutionOf(days.map(({ last }) => last));
  return days.every(({ first, last }) => first % HOUR === 0 && last % HOUR === 0) ? "hour" : "minute";
}

/** `counts` are those of all rows and of the rows with a time. */
export function findBounds(counts: unknown[], oldest: unknown[][], newest: unknown[][], now: number): Bounds {
  const [all, dated] = counts.map(Number);
  const [start, end] = [oldest, newest].map(parseDays).map((days) => {
    const outliers = countOutliers(days, dated, now);
    const rows = days.slice(0, outliers).reduce((total, day) => total + day.rows, 0);
    return { days: days.slice(outliers).filter(({ last }) => !Number.isNaN(last)), rows };
  });
  const [first, last] = [start.days[0]?.first ?? NaN, end.days[0]?.last ?? NaN];
  const leftOut = { undated: all - dated, earlier: start.rows, later: end.rows };
  return { first, last, resolution: resolution(end.days), ...leftOut, recent: end.days };
}

/** The same from the rows of `allDaysSQL`. */
export function boundsOfDays(all: unknown[][], now: number): Bounds {
  const dated = all.filter(([day]) => day !== null);
  const counts = [all, dated].map((days) => sum(days.map((day) => Number(day[3]))));
  return findBounds(counts, dated.slice(0, EDGE_DAYS), dated.slice(-EDGE_DAYS).reverse(), now);
}

/** About how many rows are this new. Before the days that are known, rows are taken to have come at their rate. */
export function rowsSince({ recent, last }: Bounds, start: number): number {
  const rows = sum(recent.filter((day) => day.last >= start).map((day) => day.rows));
  const oldest = recent.at(-1)?.first ?? start;
  return oldest <= start ? rows : (rows * (last - start + DAY)) / (last - oldest + DAY);
}
