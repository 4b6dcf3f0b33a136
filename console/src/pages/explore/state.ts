// All of an Explore page's state, and its form in the URL. A saved page is that same text, so these parameters are a
// stored format. They hold names, values and keywords, never SQL: a link must not run its author's SQL as its reader.
import { RelationName } from "../../lib/columns";
import { Join } from "./fields";
import { Comparison } from "./time";

export const AGGREGATES = ["count", "sum", "avg", "min", "max", "unique", "p50", "p90", "p95", "p99"] as const;
export type Aggregate = (typeof AGGREGATES)[number];

/** The count of rows has no column. A model's measure has its name there, and a sum of products its two factors. */
export interface Measure {
  aggregate: Aggregate | "model" | "product";
  column: string;
}

export const ROWS: Measure = { aggregate: "count", column: "" };
export const productMeasure = (...factors: string[]): Measure => ({
  aggregate: "product",
  column: JSON.stringify(factors),
});
export const factorsOf = (column: string) => parseList(column, "a measure").map(String);

export type Value = string | null;

/** By values, by a range or by a text. The last two have no values. */
export interface Filter {
  column: string;
  excludes: boolean;
  values: Value[];
  /** Numerals, inclusive; null leaves that end open. */
  range?: [least: Value, most: Value];
  /** What the value contains, in any case. */
  text?: string;
}

/** What is undefined is chosen from the data. */
export interface ExploreState {
  relation: RelationName;
  /** Empty for none. */
  time?: string;
  /** A preset's key, or two wall-clock times joined by "/". */
  range?: string;
  /** Where presets end: "now", or a time in UTC unless there are newer rows. By default, with the newest row. */
  end?: string;
  grain?: string;
  zone: string;
  comparison: Comparison;
  measures?: Measure[];
  dimensions?: string[];
  /** The key of the measure that orders the leaderboards. */
  rank?: string;
  sortsByChange: boolean;
  /** The dimension whose first values get a line each in the charts. */
  split?: string;
  pivotRows?: string;
  pivotColumns?: string;
  /** Of a saved page. The server reads them too: they are the relations that its embedded view may query. */
  joins: Join[];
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
export const JOINS_MAX = 12;

export const measureKey = ({ aggregate, column }: Measure) => (column ? `${aggregate}:${column}` : aggregate);

const unreadable = (what: string) =>
  Object.assign(new Error(`This link has ${what} that cannot be read.`), { hint: "It may have been cut off." });

/** A JSON list of two or more texts or nulls. */
function parseList(text: string, what: string): Value[] {
  let list: unknown;
  try {
    list = JSON.parse(text);
  } catch {
    throw unreadable(what);
  }
  const isValid =
    Array.isArray(list) && list.length > 1 && list.every((one) => one === null || typeof one === "string");
  if (!isValid) throw unreadable(what);
  return list as Value[];
}

export function parseMeasure(key: string): Measure {
  const [aggregate, ...rest] = key.split(":") as [Measure["aggregate"], ...string[]];
  const column = rest.join(":");
  const isKnown = [...AGGREGATES, "model", "product"].includes(aggregate);
  if (!isKnown || (aggregate === "count") !== !column) throw unreadable("a measure");
  return aggregate === "product" ? productMeasure(...factorsOf(column)) : { aggregate, column };
}

/** It goes into SQL without quotes. */
export const isNumeral = (text: string) => /^-?\d{1,38}(\.\d{1,38})?$/.test(text);

/** From `in=["country", "DE", null]`, `between=["price", "10", null]` or `contains=["name", "tea"]`. */
export function parseFilter(key: string, text: string): Filter {
  const [column, ...values] = parseList(text, "a filter");
  if (column === null) throw unreadable("a filter");
  const filter = { column, excludes: key === "not", values: [] };
  if (key === "in" || key === "not") return { ...filter, values };
  if (key === "contains" && values.length === 1 && values[0]) return { ...filter, text: values[0] };
  const bounds = values.flatMap((value) => value ?? []);
  if (key !== "between" || values.length !== 2 || !bounds.length || !bounds.every(isNumeral))
    throw unreadable("a filter");
  return { ...filter, range: [values[0], values[1]] };
}

/** From `[name, schema, relation, parent, …columns, …referenced columns]`. A link is not trusted to be to-one. */
function parseJoin(text: string): Join {
  const list = parseList(text, "a join");
  if (list.includes(null) || list.length < 6 || list.length % 2 || !list[0]) throw unreadable("a join");
  const [name, schema, table, parent, ...keys] = list as string[];
  const [columns, referenced] = [keys.slice(0, keys.length / 2), keys.slice(keys.length / 2)];
  return { name, relation: { schema, name: table }, parent, columns, referenced, isConstrained: false };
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
    .filter(([key]) => ["in", "not", "between", "contains"].includes(key))
    .map(([key, value]) => parseFilter(key, value));
  if (new Set(filters.map(({ column }) => column)).size < filters.length) throw unreadable("a filter");
  return {
    relation: { schema: one("schema") ?? "public", name },
    time: one("time"),
    range: one("range"),
    end: one("end"),
    grain: one("grain"),
    zone: one("zone") ?? "UTC",
    comparison: (["off", "year"] as const).find((word) => word === one("compare")) ?? "previous",
    measures: list("measure", MEASURES_MAX)?.map(parseMeasure),
    dimensions: list("dimension", DIMENSIONS_MAX),
    rank: one("rank"),
    sortsByChange: one("sort") === "change",
    split: one("split"),
    pivotRows: one("rows"),
    pivotColumns: one("columns"),
    joins: list("join", JOINS_MAX)?.map(parseJoin) ?? [],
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
  add("end", state.end);
  add("grain", state.grain);
  add("zone", state.zone !== "UTC" && state.zone);
  add("compare", state.comparison !== "previous" && state.comparison);
  measures?.forEach((measure) => add("measure", measureKey(measure)));
  (dimensions?.length === 0 ? [""] : dimensions)?.forEach((name) => add("dimension", name));
  add("rank", state.rank);
  add("sort", state.sortsByChange && "change");
  add("split", state.split);
  add("rows", state.pivotRows);
  add("columns", state.pivotColumns);
  add("expand", state.expanded);
  add("view", state.view !== "Overview" && state.view);
  add("live", state.isLive && "on");
  for (const { column, excludes, values, range, text } of state.filters) {
    const key = range ? "between" : text !== undefined ? "contains" : excludes ? "not" : "in";
    add(key, JSON.stringify([column, ...(range ?? (text === undefined ? values : [text]))]));
  }
  for (const { name, relation, parent, columns, referenced } of state.joins) {
    add("join", JSON.stringify([name, relation.schema, relation.name, parent, ...columns, ...referenced]));
  }
  return given.toString();
}

export const exploreLink = ({ schema, name }: RelationName) =>
  `#explore?${new URLSearchParams(schema === "public" ? { from: name } : { from: name, schema })}`;

/** It opens the page as it was last saved. */
export const savedPageLink = (name: string) => `#explore?${new URLSearchParams({ page: name })}`;

/** A column has one filter. */
export const withFilter = (filters: Filter[], filter: Filter): Filter[] =>
  filters.some(({ column }) => column === filter.column)
    ? filters.map((old) => (old.column === filter.column ? filter : old))
    : [...filters, filter];

/** Adds a value to its column's filter, or takes it out. */
export function toggled(filters: Filter[], column: string, value: Value): Filter[] {
  const old = filters.find((filter) => filter.column === column);
  if (!old?.values.length) return withFilter(filters, { column, excludes: false, values: [value] });
  const values = old.values.includes(value) ? old.values.filter((other) => other !== value) : [...old.values, value];
  return filters
    .map((filter) => (filter === old ? { ...old, values } : filter))
    .filter((filter) => filter.column !== column || values.length);
}
