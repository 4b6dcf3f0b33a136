// Calendar arithmetic. A "wall" time is a zone's clock reading, held as the milliseconds of that reading in UTC, so
// that every day has 24 hours. Only a range's two bounds are converted to instants, for the SQL.
import { locale } from "../../lib/format";

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];

/** Each with its usual length. */
const GRAINS = {
  minute: MINUTE,
  hour: HOUR,
  day: DAY,
  week: 7 * DAY,
  month: 30.44 * DAY,
  quarter: 91.31 * DAY,
  year: 365.25 * DAY,
};
export type Grain = keyof typeof GRAINS;
const MONTHS: Partial<Record<Grain, number>> = { month: 1, quarter: 3, year: 12 };
const BUCKETS_MAX = 1_500;
const BUCKETS_PREFERRED = 200;

/** In wall time; the end is exclusive. */
export interface Period {
  start: number;
  end: number;
}

export function add(wall: number, amount: number, grain: Grain): number {
  const months = MONTHS[grain];
  if (!months) return wall + amount * GRAINS[grain];
  const date = new Date(wall);
  date.setUTCMonth(date.getUTCMonth() + amount * months);
  // 31 March less a month is the end of February, not 3 March.
  return date.getUTCDate() === new Date(wall).getUTCDate() ? date.getTime() : date.setUTCDate(0);
}

/** As date_trunc: weeks begin on Monday. */
export function floor(wall: number, grain: Grain): number {
  const months = MONTHS[grain];
  const monday = grain === "week" ? 4 * DAY : 0;
  if (!months) return Math.floor((wall - monday) / GRAINS[grain]) * GRAINS[grain] + monday;
  const date = new Date(floor(wall, "day"));
  return date.setUTCMonth(date.getUTCMonth() - (date.getUTCMonth() % months), 1);
}

export function buckets({ start, end }: Period, grain: Grain): number[] {
  const starts = [];
  for (let at = floor(start, grain); at < end; at = add(at, 1, grain)) starts.push(at);
  return starts;
}

const clocks = new Map<string, Intl.DateTimeFormat>();

/** Throws for an unknown zone. */
export function toWall(instant: number, zone: string): number {
  if (zone === "UTC") return instant;
  if (!clocks.has(zone)) {
    clocks.set(zone, new Intl.DateTimeFormat("en-US", { timeZone: zone, timeZoneName: "longOffset" }));
  }
  const [, sign, hours, minutes, seconds] = /GMT(?:([+-])(\d+):(\d+)(?::(\d+))?)?/.exec(
    clocks.get(zone)!.format(instant),
  )!;
  return instant + (sign ? Number(`${sign}1`) * (+hours * HOUR + +minutes * MINUTE + +(seconds ?? 0) * 1_000) : 0);
}

/** The first instant at which the zone's clocks show this time or a later one. */
export function toInstant(wall: number, zone: string): number {
  const candidates = [wall - DAY, wall + DAY].map((near) => wall - (toWall(near, zone) - near)).sort((a, b) => a - b);
  const exact = candidates.find((instant) => toWall(instant, zone) === wall);
  if (exact !== undefined) return exact;
  let instant = candidates[0];
  while (toWall(instant, zone) < wall) instant += MINUTE;
  return instant;
}

/** A date or timestamp of the server's or the URL's; without an offset, as in UTC. NaN outside the years 1 to 9999. */
export function parseTime(text: unknown): number {
  const [, day, time = "00:00", offset, minutes = ":00"] =
    /^(\d{4}-\d\d-\d\d)(?:[T ]([\d:.]+))?(?:Z|([+-]\d\d)(:\d\d)?)?$/.exec(String(text)) ?? [];
  return Date.parse(`${day}T${time.slice(0, 12)}${offset ? offset + minutes : "Z"}`);
}

/** To the second, as SQL writes it. */
export const timeText = (time: number) =>
  new Date(time)
    .toISOString()
    .replace(/^\+0*|\.\d+Z$/g, "")
    .replace("T", " ");

export const customRange = ({ start, end }: Period) =>
  [start, end].map((wall) => timeText(wall).slice(0, -3).replace(" ", "T").replace("T00:00", "")).join("/");

interface Preset {
  title: string;
  amount: number;
  unit: Grain;
  isToDate?: boolean;
}

/** They end with the newest data, not with today, so that a file of last year does not open as an empty page. */
export const PRESETS = new Map<string, Preset>([
  ["1h", { title: "Last hour", amount: 60, unit: "minute" }],
  ["24h", { title: "Last 24 hours", amount: 24, unit: "hour" }],
  ["7d", { title: "Last 7 days", amount: 7, unit: "day" }],
  ["14d", { title: "Last 14 days", amount: 14, unit: "day" }],
  ["30d", { title: "Last 30 days", amount: 30, unit: "day" }],
  ["90d", { title: "Last 90 days", amount: 90, unit: "day" }],
  ["12m", { title: "Last 12 months", amount: 12, unit: "month" }],
  ["mtd", { title: "Month to date", amount: 1, unit: "month", isToDate: true }],
  ["ytd", { title: "Year to date", amount: 1, unit: "year", isToDate: true }],
]);

/** The wall times of the first and the newest row. */
export interface Extent {
  first: number;
  last: number;
  hasClock: boolean;
  /** Of monthly figures, the month. */
  resolution: Grain;
  now: number;
  /** Whether `last` is the present, so that presets are the same for every viewer. */
  followsClock?: boolean;
}

/** The coarsest grain that keeps these times apart. They are in descending order. */
export function resolutionOf(times: number[]): Grain {
  const gap = Math.min(...times.slice(1).map((time, index) => times[index] - time));
  // February is shorter than the usual month, and a few times may be far apart by chance.
  const fitting = (Object.keys(GRAINS) as Grain[]).filter((grain) => times.length > 4 && GRAINS[grain] <= 1.1 * gap);
  return fitting.at(-1) ?? "minute";
}

/** The longest preset whose previous period has data too. */
export function defaultRange(extent: Extent): string {
  const { first, resolution } = extent;
  if (GRAINS[resolution] > GRAINS.month) return "all";
  const covers = (key: string) => {
    const { previous } = resolveRange(key, extent, "previous");
    return !!previous && !beginsWithin(previous, extent) && first < previous.end;
  };
  return ["12m", "90d", "30d", "14d", "7d"].find(covers) ?? "all";
}

/** Whether a noticeable part of the period lies before the first row. */
export const beginsWithin = ({ start, end }: Period, { first, resolution }: Extent) =>
  floor(first, resolution) - start > 0.005 * (end - start);

/** The end of the time that the newest row stands for: its minute, its day, or the month of a monthly figure. */
export function coveredEnd({ last, hasClock, resolution }: Extent): number {
  const unit = resolution === "week" || (!hasClock && GRAINS[resolution] < DAY) ? "day" : resolution;
  return add(floor(last, unit), 1, unit);
}

/** Up to when all rows have arrived. Later ones are shown, but not compared. */
function completeEnd(extent: Extent, isClockRange: boolean): number {
  const { last, now, hasClock, resolution, followsClock } = extent;
  // Data may be loaded only once a day, and a viewer's own newest row says nothing about that.
  if (followsClock) return floor(now, isClockRange ? "minute" : MONTHS[resolution] ? resolution : "day");
  const end = coveredEnd(extent);
  if (hasClock && resolution === "minute") return end;
  // A date has no zone, and ends up to 12 hours later than in UTC.
  const isOpen = end > now - (hasClock ? 0 : 12 * HOUR);
  return isOpen ? floor(last, MONTHS[resolution] || resolution === "hour" ? resolution : "day") : end;
}

export type Comparison = "previous" | "year" | "off";

export interface Periods {
  current: Period;
  /** As long as the complete part of the current one. */
  previous?: Period;
  /** That part, where the current period has further rows. */
  compared?: Period;
}

function currentPeriod(range: string, extent: Extent): Period {
  const finest = extent.hasClock ? "minute" : "day";
  const through = (unit: Grain) => add(floor(extent.last, unit), 1, unit);
  if (range === "all") return { start: floor(extent.first, finest), end: through(finest) };
  const preset = PRESETS.get(range);
  if (preset?.isToDate) return { start: floor(extent.last, preset.unit), end: through("day") };
  const [start, end] = preset
    ? [add(through(preset.unit), -preset.amount, preset.unit), through(preset.unit)]
    : range.split("/").map(parseTime);
  if (!(start < end) || [start, end].some((wall) => wall !== floor(wall, finest))) {
    throw new Error(`The time range "${range}" does not fit this time column.`);
  }
  return { start, end };
}

/** How far back the comparison lies. Days go back by whole weeks, so that Mondays meet Mondays. */
function offset({ start, end }: Period, preset: Preset | undefined, comparison: Comparison): [number, Grain] {
  const isMonths = preset ? !!MONTHS[preset.unit] : [start, end].every((wall) => wall === floor(wall, "month"));
  const roundUp = (length: number, step: number) => Math.ceil(length / step) * step;
  if (isMonths) {
    const months = preset?.isToDate ? MONTHS[preset.unit]! : Math.round((end - start) / GRAINS.month);
    return [roundUp(months, comparison === "year" ? 12 : 1), "month"];
  }
  const step = comparison === "year" ? 364 * DAY : end - start > DAY ? GRAINS.week : MINUTE;
  return [roundUp(end - start, step) / MINUTE, "minute"];
}

export function resolveRange(range: string, extent: Extent, comparison: Comparison): Periods {
  const current = currentPeriod(range, extent);
  if (range === "all" || comparison === "off") return { current };
  const preset = PRESETS.get(range);
  const complete = completeEnd(extent, preset?.unit === "minute" || preset?.unit === "hour");
  const isMonthly = !!MONTHS[extent.resolution];
  const end = isMonthly && preset?.isToDate ? complete : Math.min(current.end, complete);
  if (end <= current.start) return { current };
  const [amount, unit] = offset(current, preset, comparison);
  // Through 28 February is compared with through 28 January, not with all of January.
  const last = preset?.isToDate && !isMonthly ? 1 : 0;
  const previous = { start: add(current.start, -amount, unit), end: add(end - last, -amount, unit) + last };
  const hasLaterRows = end < current.end && end <= extent.last;
  return { current, previous, compared: hasLaterRows ? { start: current.start, end } : undefined };
}

/** The grains that give a readable chart of the period, and the best of them. */
export function grainsFor(
  { start, end }: Period,
  { hasClock, resolution }: Extent,
  pointsMax = BUCKETS_PREFERRED,
): { allowed: Grain[]; best: Grain } {
  const count = (grain: Grain) => (end - start) / GRAINS[grain];
  const usable = (Object.keys(GRAINS) as Grain[])
    .slice(hasClock ? 0 : 2)
    .filter((grain) => count(grain) <= BUCKETS_MAX || grain === "year");
  const allowed = usable.filter((grain, index) => index === 0 || count(grain) > 1);
  const isWholeMonths = count("month") > 11 && start === floor(start, "month");
  const best = allowed.find(
    (grain) =>
      GRAINS[grain] >= GRAINS[resolution] &&
      count(grain) <= Math.min(pointsMax, grain === "hour" ? 96 : Infinity) &&
      !(grain === "week" && isWholeMonths && resolution !== "week"),
  );
  return { allowed, best: best ?? allowed[allowed.length - 1] };
}

// Buckets are Gregorian months, whatever calendar the locale prefers.
const WALL = { timeZone: "UTC", hourCycle: "h23", calendar: "gregory" } as const;
const format = (wall: number, options: Intl.DateTimeFormatOptions) =>
  new Date(wall).toLocaleString(locale, { ...WALL, ...options });
const DATE = { month: "short", day: "numeric" } as const;
const CLOCK = { hour: "2-digit", minute: "2-digit" } as const;
const YEAR = { year: "numeric" } as const;

/** Short for an axis, with the year for a long axis, or in full. */
export function bucketLabel(wall: number, grain: Grain, form: "short" | "year" | "full" = "short"): string {
  const isFull = form === "full";
  if (grain === "year") return format(wall, YEAR);
  if (grain === "quarter") return `Q${new Date(wall).getUTCMonth() / 3 + 1} ${format(wall, YEAR)}`;
  if (grain === "month") return format(wall, { month: "short", ...YEAR });
  if (GRAINS[grain] < DAY) return format(wall, isFull ? { ...DATE, ...CLOCK } : wall % DAY ? CLOCK : DATE);
  if (!isFull) return format(wall, form === "year" ? { ...DATE, ...YEAR } : DATE);
  return grain === "week"
    ? `Week of ${format(wall, { ...DATE, ...YEAR })}`
    : format(wall, { weekday: "short", ...DATE, ...YEAR });
}

export function periodLabel({ start, end }: Period): string {
  const isDays = start % DAY === 0 && end % DAY === 0;
  const options = { ...WALL, ...DATE, ...YEAR, ...(isDays ? {} : CLOCK) } as const;
  return new Intl.DateTimeFormat(locale, options).formatRange(start, isDays ? end - DAY : end);
}

/** A date or timestamp of the server's in the page's locale and zone. Any other text stays as it is. */
export function localTime(text: string, zone: string): string {
  const time = parseTime(text);
  if (Number.isNaN(time)) return text;
  const day = { dateStyle: "medium" } as const;
  return text.includes(":") ? format(toWall(time, zone), { ...day, timeStyle: "medium" }) : format(time, day);
}
