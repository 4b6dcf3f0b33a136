// The SQL of the tiles: what a BI tool would send, with constant time bounds and filters in a fixed order, so that
// the result cache, partials and rollups apply. Names are quoted, and values are literals.
import { Column } from "../../lib/api";
import { isInteger, relationSQL } from "../../lib/columns";
import { identifier, literal } from "../../lib/sql";
import { measureSQL, measureTitle } from "./measures";
import { Scope, TimeScope } from "./scope";
import { Filter, Measure } from "./state";
import { Period, timeText, toInstant } from "./time";

const hasZone = ({ type }: Column) => /TZ$|WITH TIME ZONE/i.test(type);

/** A timestamp without a zone is taken to be in UTC. */
function timeLiteral({ column, zone, extent }: TimeScope, wall: number): string {
  if (!extent.hasClock) return `DATE '${timeText(wall).split(" ")[0]}'`;
  const text = timeText(toInstant(wall, zone));
  return hasZone(column) ? `TIMESTAMPTZ '${text}+00'` : `TIMESTAMP '${text}'`;
}

/** The start of a row's bucket, in wall time. */
function bucketSQL({ column, zone, grain, extent }: TimeScope): string {
  let time = identifier(column.name);
  if (!extent.hasClock) return grain === "day" ? time : `date_trunc('${grain}', CAST(${time} AS timestamp))`;
  if (zone !== "UTC") time = `${time}${hasZone(column) ? "" : " AT TIME ZONE 'UTC'"} AT TIME ZONE ${literal(zone)}`;
  return `date_trunc('${grain}', ${time})`;
}

/** NULL is a value like any other here: excluding 'DE' keeps the rows that have no country. */
function filterSQL({ column, excludes, values }: Filter, columns: Column[]): string {
  const name = identifier(column);
  const isWhole = isInteger(columns.find((one) => one.name === column)!);
  const list = values.flatMap((value) =>
    value === null ? [] : isWhole && /^-?\d+$/.test(value) ? value : literal(value),
  );
  const hasNull = values.includes(null);
  if (!list.length) return `${name} IS ${excludes ? "NOT " : ""}NULL`;
  const test =
    list.length === 1
      ? `${name} ${excludes ? "<>" : "="} ${list[0]}`
      : `${name} ${excludes ? "NOT IN" : "IN"} (${list.sort().join(", ")})`;
  return hasNull === excludes ? test : `(${test} OR ${name} IS NULL)`;
}

/** The rows of a tile. */
export interface Slice {
  scope: Scope;
  /** The current one unless given. */
  period?: Period;
  /** Further conditions. */
  where?: string[];
}

function fromSQL({ scope: { relation, time, filters, columns }, period, where = [] }: Slice): string {
  const conditions = [...filters.map((filter) => filterSQL(filter, columns)).sort(), ...where];
  if (time && time.range !== "all") {
    const [name, { start, end }] = [identifier(time.column.name), period ?? time.current];
    conditions.unshift(`${name} >= ${timeLiteral(time, start)}`, `${name} < ${timeLiteral(time, end)}`);
  }
  return `FROM ${relationSQL(relation)}${conditions.length ? `\nWHERE ${conditions.join("\n  AND ")}` : ""}`;
}

const selection = (measures: Measure[]) =>
  measures.map((measure) => `${measureSQL(measure)} AS ${identifier(measureTitle(measure))}`).join(",\n  ");

export const totalSQL = (slice: Slice, measures: Measure[]) => `SELECT ${selection(measures)}\n${fromSQL(slice)}`;

export const seriesSQL = (slice: Slice, measures: Measure[]) =>
  `SELECT ${bucketSQL(slice.scope.time!)},\n  ${selection(measures)}\n${fromSQL(slice)}\nGROUP BY 1\nORDER BY 1`;

/** Ordered by the measure at `rank`. */
export const topSQL = (slice: Slice, dimension: string, measures: Measure[], limit: number, rank = 0) =>
  `SELECT ${identifier(dimension)},\n  ${selection(measures)}\n${fromSQL(slice)}\n` +
  `GROUP BY 1\nORDER BY ${rank + 2} DESC NULLS LAST, 1\nLIMIT ${limit}`;

export function rowsSQL(scope: Scope, limit: number): string {
  const order = scope.time ? `\nORDER BY ${identifier(scope.time.column.name)} DESC NULLS LAST` : "";
  const names = scope.columns.map(({ name }) => identifier(name));
  return `SELECT ${names.join(", ")}\n${fromSQL({ scope })}${order}\nLIMIT ${limit}`;
}

export const containsSQL = (dimension: string, text: string) =>
  `strpos(lower(CAST(${identifier(dimension)} AS text)), lower(${literal(text)})) > 0`;

/** A dimension's own filter does not narrow its list, so that more of its values can be picked. */
export const withoutFilter = (scope: Scope, dimension: string): Scope => ({
  ...scope,
  filters: scope.filters.filter(({ column }) => column !== dimension),
});

export const withValues = (scope: Scope, column: string, values: Filter["values"]): Scope => ({
  ...scope,
  filters: [...withoutFilter(scope, column).filters, { column, excludes: false, values }],
});
