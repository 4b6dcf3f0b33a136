// All of an Explore page's state, and its form in the URL. A saved page is that same text, so these parameters are a
// stored format. They hold names, values and keywords, never SQL: a link must not run its author's SQL as its reader.
import { RelationName } from "../../lib/columns";

export const AGGREGATES = ["count", "sum", "avg", "min", "max", "unique", "p50", "p90", "p95", "p99"] as const;
export type Aggregate = (typeof AGGREGATES)[number];

/** The count of rows has no column. */
export interface Measure {
  aggregate: Aggregate;
  column: string;
}

export type Value = string | null;
export interface Filter {
  column: string;
  excludes: boolean;
  values: Value[];
}

/** What is undefined is chosen from the data. */
export interface ExploreState {
  relation: RelationName;
  /** Empty for none. */
  time?: string;
  /** A preset's key, or two wall-clock times joined by "/". */
  range?: string;
  grain?: string;
  zone: string;
  compares: boolean;
  measures?: Measure[];
  dimensions?: string[];
  /** The key of the measure that orders the leaderboards. */
  rank?: string;
  filters: Filter[];
  /** The dimension that is shown as a table. */
  expanded?: string;
  view: string;
  isLive: boolean;
  /** The name under which the page was saved. */
  title?: string;
}

export const MEASURES_MAX = 12;
export const DIMENSIONS_MAX = 24;

export const measureKey = ({ aggregate, column }: Measure) => (column ? `${aggregate}:${column}` : aggregate);

const unreadable = (what: string) =>
  Object.assign(new Error(`This link has ${what} that cannot be read.`), { hint: "It may have been cut off." });

function parseMeasure(key: string): Measure {
  const [aggregate, ...rest] = key.split(":") as [Aggregate, ...string[]];
  const column = rest.join(":");
  if (!AGGREGATES.includes(aggregate) || (aggregate === "count") !== !column) throw unreadable("a measure");
  return { aggregate, column };
}

/** From `["country", "DE", null]`. */
function parseFilter(text: string, excludes: boolean): Filter {
  let list: unknown;
  try {
    list = JSON.parse(text);
  } catch {
    throw unreadable("a filter");
  }
  const isValid =
    Array.isArray(list) &&
    list.length > 1 &&
    typeof list[0] === "string" &&
    list.every((value) => value === null || typeof value === "string");
  if (!isValid) throw unreadable("a filter");
  const [column, ...values] = list as [string, ...Value[]];
  return { column, excludes, values };
}

/** Undefined where the text names no relation. Throws rather than show a page without one of its filters. */
export function parseState(text: string): ExploreState | undefined {
  const given = new URLSearchParams(text);
  const one = (name: string) => given.get(name) ?? undefined;
  const list = (name: string, most: number) =>
    given.has(name) ? [...new Set(given.getAll(name))].filter(Boolean).slice(0, most) : undefined;
  const name = one("from");
  if (!name) return undefined;
  const filters = [...given]
    .filter(([key]) => key === "in" || key === "not")
    .map(([key, value]) => parseFilter(value, key === "not"));
  if (new Set(filters.map(({ column }) => column)).size < filters.length) throw unreadable("a filter");
  return {
    relation: { schema: one("schema") ?? "public", name },
    time: one("time"),
    range: one("range"),
    grain: one("grain"),
    zone: one("zone") ?? "UTC",
    compares: one("compare") !== "off",
    measures: list("measure", MEASURES_MAX)?.map(parseMeasure),
    dimensions: list("dimension", DIMENSIONS_MAX),
    rank: one("rank"),
    filters,
    expanded: one("expand"),
    view: one("view") ?? "Overview",
    isLive: one("live") === "on",
    title: one("title"),
  };
}

export function formatState(state: ExploreState): string {
  const { relation, measures, dimensions } = state;
  const given = new URLSearchParams({ from: relation.name });
  const add = (name: string, value?: string | false) => typeof value === "string" && given.append(name, value);
  add("schema", relation.schema !== "public" && relation.schema);
  add("title", state.title);
  add("time", state.time);
  add("range", state.range);
  add("grain", state.grain);
  add("zone", state.zone !== "UTC" && state.zone);
  add("compare", !state.compares && "off");
  measures?.forEach((measure) => add("measure", measureKey(measure)));
  (dimensions?.length === 0 ? [""] : dimensions)?.forEach((name) => add("dimension", name));
  add("rank", state.rank);
  add("expand", state.expanded);
  add("view", state.view !== "Overview" && state.view);
  add("live", state.isLive && "on");
  for (const { column, excludes, values } of state.filters) {
    add(excludes ? "not" : "in", JSON.stringify([column, ...values]));
  }
  return given.toString();
}

export const exploreLink = (relation: RelationName) =>
  `#explore?${formatState({ relation, zone: "UTC", compares: true, filters: [], view: "Overview", isLive: false })}`;

/** Adds a value to its column's filter, or takes it out. */
export function toggled(filters: Filter[], column: string, value: Value): Filter[] {
  const old = filters.find((filter) => filter.column === column);
  if (!old) return [...filters, { column, excludes: false, values: [value] }];
  const values = old.values.includes(value) ? old.values.filter((other) => other !== value) : [...old.values, value];
  return filters
    .map((filter) => (filter === old ? { ...old, values } : filter))
    .filter((filter) => filter.values.length);
}
