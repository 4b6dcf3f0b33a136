// A page's state with every default filled in and every name checked against the fields that the user may read.
import { Bounds, rowsSince } from "./bounds";
import {
  Field,
  isDocument,
  isGroupable,
  isNumber,
  mapField,
  mapValueType,
  nestedField,
  timeResolution,
  timeType,
} from "./fields";
import { bindMeasure, measureTitle } from "./measures";
import { Model, Scope, TimeScope } from "./pageTypes";
import { ExploreState, ROWS } from "./state";
import { neededJoins } from "./statements";
import { defaultRange, Extent, grainsFor, parseTime, resolveRange, timeText, toWall } from "./time";

/** Unquoted names in a model are in lower case. The key of a document or a map may be too rare to be listed. */
export function findField({ fields }: Model, name: string): Field | undefined {
  const listed = fields.find((one) => one.name === name) ?? fields.find((one) => one.name.toLowerCase() === name);
  const map = fields.find((one) => !one.join && mapValueType(one) && name.startsWith(`${one.name}.`));
  if (map) return listed ?? mapField(map, name.slice(map.name.length + 1));
  const document = fields.find((one) => isDocument(one) && name.startsWith(`${one.name}.`));
  const path = document ? name.slice(document.name.length + 1).split(".") : [];
  return listed ?? (document && path.reduce((outer, key) => nestedField(outer, key, "VARCHAR"), document));
}

export const timeField = (state: ExploreState, model: Model): Field | undefined =>
  state.time === undefined ? model.time : model.fields.find(({ name, time }) => time && name === state.time);

function resolveExtent(state: ExploreState, bounds: Bounds, hasClock: boolean, zone: string, now: number): Extent {
  const [first, last] = [toWall(bounds.first, zone), toWall(bounds.last, zone)];
  const extent = { first, last, hasClock, resolution: bounds.resolution, now: toWall(now, zone) };
  if (state.end === undefined || state.range === "all") return extent;
  if (state.end === "now") return { ...extent, last: extent.now, followsClock: true };
  if (Number.isNaN(parseTime(state.end))) throw new Error(`The end "${state.end}" of the time range cannot be read.`);
  return { ...extent, last: Math.max(last, toWall(parseTime(state.end), zone)) };
}

const DEFAULT_RANGE_ROWS_MIN = 200;

/** All time, where a preset would have too few rows to rank anything. */
function chooseRange(model: Model, bounds: Bounds, extent: Extent): string {
  const range = model.isSmall ? "all" : defaultRange(extent);
  return rowsSince(bounds, resolveRange(range, extent, "off").current.start) < DEFAULT_RANGE_ROWS_MIN ? "all" : range;
}

function resolveTime(state: ExploreState, model: Model, bounds: Bounds | undefined, now: number) {
  const field = timeField(state, model);
  if (state.time && !field && !model.isEmpty)
    throw new Error(`There is no time column "${state.time}" that you may read.`);
  if (!field || !bounds || Number.isNaN(bounds.first + bounds.last)) return undefined;
  const hasClock = timeType(field) !== "DATE";
  const zone = hasClock ? state.zone : "UTC";
  // A few years are too few to show by their gaps that they are years.
  const resolution = bounds.resolution === "minute" ? (timeResolution(field) ?? "minute") : bounds.resolution;
  const extent = resolveExtent(state, { ...bounds, resolution }, hasClock, zone, now);
  const range = state.range ?? chooseRange(model, bounds, extent);
  const periods = resolveRange(range, extent, state.comparison);
  const { allowed, best } = grainsFor(periods.current, extent, model.pointsMax);
  const grain = allowed.find((one) => one === state.grain) ?? best;
  const time: TimeScope = { ...periods, field, zone, range, bounds, extent, grain, grains: allowed };
  return time;
}

/** Throws where a filter or the time range cannot be applied: the numbers would be wrong without it. */
export function resolveScope(state: ExploreState, model: Model, bounds: Bounds | undefined, now: number): Scope {
  const groupable = (name?: string) => {
    const field = name === undefined ? undefined : findField(model, name);
    return field && isGroupable(field) ? field : undefined;
  };
  const filters = state.filters.map((filter) => {
    const field = groupable(filter.column);
    if (!field) throw new Error(`This page filters by "${filter.column}", which is not a column that you may read.`);
    if (filter.range && !isNumber(field))
      throw new Error(`This page filters by a range of "${filter.column}", a text.`);
    return { ...filter, field };
  });
  const bind = (name: typeof ROWS) => bindMeasure(name, (column) => findField(model, column), model.file) ?? [];
  const varies = (name: string) => !model.constants?.includes(name);
  const names = (state.measures ?? model.measures).filter((one) => one.aggregate !== "unique" || varies(one.column));
  const dimensionNames = (state.dimensions ?? model.dimensions).filter(varies);
  const measures = [names, model.measures, [ROWS]].map((list) => list.flatMap(bind)).find((list) => list.length)!;
  const dimensions = dimensionNames.flatMap((name) => groupable(name) ?? []);
  const time = resolveTime(state, model, bounds, now);
  const pivotRows = groupable(state.pivotRows) ?? dimensions[0];
  const others = [state.split, state.pivotRows, state.pivotColumns].flatMap((name) => name ?? []);
  return {
    relation: model.relation,
    joins: model.joins,
    isPublished: model.isPublished,
    model,
    fields: model.fields.filter(({ isHidden }) => !isHidden),
    time,
    zone: state.zone,
    measures,
    rank: measures.find(({ key }) => key === state.rank) ?? measures[0],
    sortsByChange: state.sortsByChange && !!time?.previous,
    dimensions,
    split: time && groupable(state.split),
    pivot: [pivotRows, groupable(state.pivotColumns) ?? dimensions.find(({ name }) => name !== pivotRows?.name)],
    filters,
    tick: state.isLive ? now : undefined,
    omitted: [
      ...names.filter((name) => Array.isArray(bind(name))).map((name) => measureTitle(name)),
      ...new Set([...dimensionNames, ...others].filter((name) => !groupable(name))),
    ],
  };
}

const CURRENT_WITHIN_MS = 2 * 86_400_000;

/**
 * The defaults depend on the rows that a user sees, so a saved page names what it shows, its joins, and where its
 * range ends: by the clock if the data is current, and otherwise no earlier than it does for its author.
 */
export function pinned(state: ExploreState, scope: Scope, now: number): ExploreState {
  const { time, measures, dimensions, filters, split, pivot } = scope;
  const [pivotRows, pivotColumns] = state.view === "Pivot" ? pivot : [];
  const used = [
    ...measures.flatMap(({ fields }) => fields),
    ...dimensions,
    ...filters.map(({ field }) => field),
    ...[time?.field, split, pivotRows, pivotColumns].flatMap((field) => field ?? []),
  ];
  const isCurrent = time && Math.abs(now - time.bounds.last) < CURRENT_WITHIN_MS;
  const isRelative = time && time.range !== "all" && !time.range.includes("/");
  return {
    ...state,
    time: time?.field.name ?? state.time ?? (scope.model.time ? undefined : ""),
    range: time?.range,
    end: isRelative ? (state.end ?? (isCurrent ? "now" : timeText(time.bounds.last))) : undefined,
    measures: measures.map(({ name }) => name),
    dimensions: dimensions.map(({ name }) => name),
    pivotRows: pivotRows?.name,
    pivotColumns: pivotColumns?.name,
    joins: neededJoins(scope.joins, new Set(used.map(({ join }) => join))),
    title: undefined,
  };
}
