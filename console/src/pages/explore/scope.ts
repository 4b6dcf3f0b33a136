// A page's state with every default filled in and every name checked against the relation's columns.
import { Column, query } from "../../lib/api";
import { kindOf, RelationName, relationSQL } from "../../lib/columns";
import { identifier } from "../../lib/sql";
import { measuresOf, measureTitle } from "./measures";
import { Model } from "./model";
import { ExploreState, Filter, Measure, measureKey } from "./state";
import { defaultRange, Extent, Grain, grainsFor, parseTime, Period, resolveRange, toWall } from "./time";

export interface TimeScope {
  column: Column;
  zone: string;
  range: string;
  extent: Extent;
  current: Period;
  previous?: Period;
  grain: Grain;
  grains: Grain[];
}

export interface Scope {
  relation: RelationName;
  columns: Column[];
  /** Undefined where there is no time column, or no row with a time. */
  time?: TimeScope;
  measures: Measure[];
  rank: Measure;
  dimensions: string[];
  filters: Filter[];
  isLive: boolean;
  /** What the state names, and this user cannot have. */
  omitted: string[];
}

/** The instants of the first and the last row. */
export interface Bounds {
  column: string;
  first: number;
  last: number;
}

export async function loadBounds(relation: RelationName, name: string, signal: AbortSignal): Promise<Bounds> {
  const column = identifier(name);
  const ask = async (where = "") => {
    const { rows } = await query(
      `SELECT min(${column}), max(${column}) FROM ${relationSQL(relation)}${where}`,
      {},
      signal,
    );
    return rows[0];
  };
  let row = await ask();
  // 'infinity' and 9999-12-31 stand for "open-ended", and must not stretch the axis.
  if (row[0] != null && !row.every((text) => parseTime(text) < Date.UTC(9000, 0))) {
    row = await ask(` WHERE ${column} >= '0001-01-02' AND ${column} < '9000-01-01'`);
  }
  return { column: name, first: parseTime(row[0]), last: parseTime(row[1]) };
}

export const timeColumn = (state: ExploreState, model: Model): Column | undefined =>
  state.time === undefined ? model.times[0] : model.times.find(({ name }) => name === state.time);

function resolveTime(state: ExploreState, model: Model, bounds?: Bounds): TimeScope | undefined {
  const column = timeColumn(state, model);
  if (state.time && !column) throw new Error(`There is no time column "${state.time}" that you may read.`);
  if (!column || !bounds || Number.isNaN(bounds.first)) return undefined;
  const hasClock = column.type !== "DATE";
  const zone = hasClock ? state.zone : "UTC";
  const resolution = model.resolutions.get(column.name) ?? "minute";
  const extent = { first: toWall(bounds.first, zone), last: toWall(bounds.last, zone), hasClock, resolution };
  const range = state.range ?? (model.isSmall ? "all" : defaultRange(extent));
  const { current, previous } = resolveRange(range, extent);
  const { allowed, best } = grainsFor(current, extent);
  const grain = allowed.find((one) => one === state.grain) ?? best;
  return {
    column,
    zone,
    range,
    extent,
    current,
    previous: state.compares ? previous : undefined,
    grain,
    grains: allowed,
  };
}

/** Throws where a filter or the time range cannot be applied: the numbers would be wrong without it. */
export function resolveScope(state: ExploreState, model: Model, bounds?: Bounds): Scope {
  const { columns } = model;
  const isGroupable = (name: string) => columns.some((column) => column.name === name && kindOf(column) !== "other");
  const unknown = state.filters.find(({ column }) => !isGroupable(column));
  if (unknown) throw new Error(`This page filters by "${unknown.column}", which is not a column that you may read.`);
  const known = new Set(["count", ...columns.flatMap(measuresOf).map(measureKey)]);
  const isKnown = (measure: Measure) => known.has(measureKey(measure));
  const chosen = state.measures?.filter(isKnown);
  const measures = chosen?.length ? chosen : model.measures;
  return {
    relation: state.relation,
    columns,
    time: resolveTime(state, model, bounds),
    measures,
    rank: measures.find((measure) => measureKey(measure) === state.rank) ?? measures[0],
    dimensions: state.dimensions?.filter(isGroupable) ?? model.dimensions,
    filters: state.filters,
    isLive: state.isLive,
    omitted: [
      ...(state.measures?.filter((measure) => !isKnown(measure)).map(measureTitle) ?? []),
      ...(state.dimensions?.filter((name) => !isGroupable(name)) ?? []),
    ],
  };
}
