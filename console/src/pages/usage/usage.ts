// Sums and percentiles of leibrix.usage, for each unit: over a whole range, and for each of its periods.
import { select } from "../../lib/api";

const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;

/**
 * What a row of `u` is counted under, within its tenant. `$3` is the viewer's tenant, whose group roles are `g`.
 * A user of several groups counts in each, and one of none as a unit of their own.
 */
export const GROUPINGS = {
  Unit: "CASE WHEN u.tenant = $3 THEN coalesce(g.name, u.role, '') END",
  Tenant: "NULL::text",
  User: "coalesce(u.role, '')",
  Application: "CASE WHEN u.role IS NULL THEN '' ELSE coalesce(nullif(u.application, ''), 'unnamed') END",
};
export type Grouping = keyof typeof GROUPINGS;
const GROUP_ROLES = `LEFT JOIN (SELECT rolname::text AS name FROM pg_catalog.pg_roles WHERE NOT rolcanlogin) g
  ON u.tenant = $3 AND g.name = ANY (u.roles)`;

/** In milliseconds since 1970. The end is not included. */
export interface Range { start: number; end: number }

export interface UsageRow {
  tenant: string;
  /** Null for a whole tenant, and empty for its background work. */
  name: string | null;
  /** Null in the row of the whole range. */
  period: string | null;
  statements: number;
  queries: number;
  failures: number;
  cpu_ms: number;
  queued_ms: number;
  scanned_rows: number;
  dataset_bytes: number | null;
  p50_ms?: number;
  p95_ms?: number;
  p99_ms?: number;
}

const GRAINS = { hour: "YYYY-MM-DD HH24:MI", day: "YYYY-MM-DD", month: "YYYY-MM" };

export const grainOf = ({ start, end }: Range): keyof typeof GRAINS =>
  end - start <= 3 * DAY_MS ? "hour" : end - start <= 120 * DAY_MS ? "day" : "month";

/** Every period of the range as the rows spell it, so that a chart shows the empty ones too. */
export function periodsOf(range: Range): string[] {
  const grain = grainOf(range);
  const length = GRAINS[grain].replace("24", "").length;
  const periods = new Set<string>();
  for (let time = range.start; time < range.end; time += grain === "hour" ? HOUR_MS : DAY_MS) {
    periods.add(new Date(time).toISOString().replace("T", " ").slice(0, length));
  }
  return [...periods];
}

/** The first and the last day of each, as a month and a day of this year. Date.UTC carries what is out of range. */
const PRESET_DAYS: Record<string, (month: number, day: number) => [number, number][]> = {
  Today: (month, day) => [[month, day], [month, day]],
  "Last 7 days": (month, day) => [[month, day - 6], [month, day]],
  "This month": (month, day) => [[month, 1], [month, day]],
  "Last month": (month) => [[month - 1, 1], [month, 0]],
  "Last 12 months": (month, day) => [[month - 11, 1], [month, day]],
};
export const PRESETS = Object.keys(PRESET_DAYS);

/** The first and the last day, in UTC. */
export function presetDays(preset: string, now: Date): [string, string] {
  const [first, last] = PRESET_DAYS[preset](now.getUTCMonth(), now.getUTCDate()).map(([month, day]) =>
    new Date(Date.UTC(now.getUTCFullYear(), month, day)).toISOString().slice(0, 10),
  );
  return [first, last];
}

const RANGE_YEARS_MAX = 20;

export function rangeOfDays([first, last]: [string, string]): Range {
  const range = { start: Date.parse(first), end: Date.parse(last) + DAY_MS };
  if (range.start < range.end && range.end - range.start <= RANGE_YEARS_MAX * 366 * DAY_MS) return range;
  throw new Error(`Choose a first day that is not after the last, and at most ${RANGE_YEARS_MAX} years before it.`);
}

/** The current hour and the 23 before it. */
export function lastDay(now: number): Range {
  const end = (Math.floor(now / HOUR_MS) + 1) * HOUR_MS;
  return { start: end - DAY_MS, end };
}

export async function loadUsage(grouping: Grouping, range: Range, ownTenant: string): Promise<UsageRow[]> {
  const key = `u.tenant, ${GROUPINGS[grouping]} AS name,
    to_char(u.hour AT TIME ZONE 'UTC', '${GRAINS[grainOf(range)]}') AS period`;
  const rows = `FROM leibrix.usage u ${grouping === "Unit" ? GROUP_ROLES : ""}
    WHERE u.hour >= $1::timestamptz AND u.hour < $2::timestamptz`;
  // Each worker has its own rows, so the bytes of an hour are added before their peak is taken.
  const sums = `
    SELECT tenant, name, period, sum(statements)::bigint AS statements, coalesce(sum(queries), 0)::bigint AS queries,
      sum(failures)::bigint AS failures, sum(cpu_ms) AS cpu_ms, sum(queued_ms) AS queued_ms,
      sum(scanned_rows)::bigint AS scanned_rows, nullif(max(bytes), 0)::bigint AS dataset_bytes
    FROM (SELECT ${key}, u.hour, sum(statements) AS statements,
            sum(statements) FILTER (WHERE kind = 'query') AS queries,
            sum(failures) AS failures, sum(cpu_ms) AS cpu_ms, sum(queued_ms) AS queued_ms,
            sum(scanned_rows) AS scanned_rows, sum(dataset_bytes) AS bytes
          ${rows} GROUP BY 1, 2, 3, 4) hours
    GROUP BY GROUPING SETS ((tenant, name, period), (tenant, name)) ORDER BY period NULLS FIRST, cpu_ms DESC`;
  const percentiles = `
    WITH buckets AS (
      SELECT tenant, name, period, ms, sum(n) AS n
      FROM (SELECT ${key}, unnest(latency_ms) AS ms, unnest(latency_counts) AS n ${rows} AND kind = 'query') found
      GROUP BY GROUPING SETS ((tenant, name, period, ms), (tenant, name, ms))),
    ranked AS (
      SELECT *, 100 * sum(n) OVER (PARTITION BY tenant, name, period ORDER BY ms) AS below,
        sum(n) OVER (PARTITION BY tenant, name, period) AS total
      FROM buckets)
    SELECT tenant, name, period,
      ${[50, 95, 99].map((percent) => `min(ms) FILTER (WHERE below >= ${percent} * total) AS p${percent}_ms`)}
    FROM ranked GROUP BY 1, 2, 3`;
  const params = [range.start, range.end].map((time) => new Date(time).toISOString());
  if (grouping === "Unit") params.push(ownTenant);
  const [totals, latencies] = await Promise.all([sums, percentiles].map((sql) => select<UsageRow>(sql, ...params)));
  const keyOf = (row: UsageRow) => JSON.stringify([row.tenant, row.name, row.period]);
  const byKey = new Map(latencies.map((row) => [keyOf(row), row]));
  return totals.map((row) => ({ ...row, ...byKey.get(keyOf(row)) }));
}

export function unitTitle({ tenant, name }: UsageRow, ownTenant: string): string {
  if (name === null) return `Tenant ${tenant}`;
  return (name || "Background work") + (tenant === ownTenant ? "" : ` · ${tenant}`);
}
