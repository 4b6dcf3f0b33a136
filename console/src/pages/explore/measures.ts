// A measure's name in a page's state, bound to fields and to its SQL.
import { isInteger } from "../../lib/columns";
import { amount, decimalsOf, fixed, formatted } from "../../lib/format";
import { Field, isGroupable, isNumber, numberSQL, Reference } from "./fields";
import { ParsedModel } from "./modelFile";
import { Aggregate, AGGREGATES, factorsOf, Measure, measureKey } from "./state";

export interface BoundMeasure {
  name: Measure;
  key: string;
  title: string;
  format?: string;
  fields: Field[];
  sql: (reference: Reference) => string;
  /** The parts add up to the whole, so a share of the total means something. */
  isAdditive: boolean;
  /** Rollups hold these, so they share one statement. Each other measure has its own, and delays no other tile. */
  isSimple: boolean;
  /** Its value where there are no rows. */
  empty: 0 | null;
}

const percentile = (fraction: number) => (column: string) =>
  `percentile_cont(${fraction}) WITHIN GROUP (ORDER BY ${column})`;

const DEFINITIONS: Record<Aggregate, { title: string; sql: (column: string) => string }> = {
  count: { title: "Rows", sql: () => "count(*)" },
  sum: { title: "Total", sql: (column) => `sum(${column})` },
  avg: { title: "Average", sql: (column) => `avg(${column})` },
  min: { title: "Minimum", sql: (column) => `min(${column})` },
  max: { title: "Maximum", sql: (column) => `max(${column})` },
  unique: { title: "Unique", sql: (column) => `count(DISTINCT ${column})` },
  p50: { title: "Median", sql: percentile(0.5) },
  p90: { title: "p90", sql: percentile(0.9) },
  p95: { title: "p95", sql: percentile(0.95) },
  p99: { title: "p99", sql: percentile(0.99) },
};

/** "Total Discharges" needs no second "Total". */
export function measureTitle({ aggregate, column }: Measure, label = column): string {
  if (aggregate === "model") return label;
  if (aggregate === "product") return `Total ${factorsOf(column).join(" × ")}`;
  const { title } = DEFINITIONS[aggregate];
  return new RegExp(`^${title}($|[ _.])`, "i").test(label) ? label : `${title} ${label}`.trim();
}

/** A related table's number repeats in every row that refers to it, so its sum is not offered. */
export function measuresOf(field: Field): Measure[] {
  const numeric = AGGREGATES.slice(1).filter((aggregate) => aggregate !== "sum" || !field.join);
  const aggregates = isNumber(field) ? numeric : isGroupable(field) ? ["unique" as const] : [];
  return aggregates.map((aggregate) => ({ aggregate, column: field.name }));
}

type FindField = (name: string) => Field | undefined;
type Binding = Omit<BoundMeasure, "name" | "key" | "empty"> & { isCount?: boolean };

function bindExpression(name: string, find: FindField, { model, expressions }: ParsedModel): Binding | undefined {
  const measure = model.measures?.find((one) => one.name === name);
  if (!measure) return undefined;
  const parts = expressions[name].parts.map((part) => (typeof part === "string" ? part : find(part.join("."))));
  if (parts.includes(undefined)) return undefined;
  const partSQL = (part: string | Field, reference: Reference) =>
    typeof part === "string" ? part : part.isInDocument ? numberSQL(part, reference) : reference(part);
  return {
    title: measure.label ?? name,
    format: measure.format,
    fields: parts.filter((part): part is Field => typeof part === "object"),
    sql: (reference) => parts.map((part) => partSQL(part!, reference)).join(""),
    isAdditive: expressions[name].is_additive,
    isSimple: false,
    isCount: /^\s*count\([^()]*\)\s*$/i.test(measure.sql),
  };
}

/** A related table's number that an expression sums by itself, and so once for each row that refers to it. */
export function repeatedSummand(parts: (string | string[])[], find: FindField): Field | undefined {
  // For each open parenthesis, the fields in it, if it is a sum's.
  const open: (Field[] | undefined)[] = [];
  for (const part of parts) {
    if (typeof part !== "string") {
      const field = find(part.join("."));
      if (field) open.find(Boolean)?.push(field);
      continue;
    }
    for (const [token] of part.matchAll(/'[^']*'|\bsum\s*\((?!\s*distinct\b)|[()]/gi)) {
      if (token.endsWith("(")) open.push(token === "(" ? undefined : []);
      const numbers = token === ")" ? open.pop()?.filter(isNumber) : undefined;
      if (numbers?.length && numbers.every(({ join }) => join)) return numbers[0];
    }
  }
  return undefined;
}

function bindProduct(column: string, find: FindField): Binding | undefined {
  const fields = factorsOf(column).flatMap((name) => find(name) ?? []);
  if (fields.length !== 2 || !fields.every(isNumber)) return undefined;
  // In PostgreSQL's dialect a product of small integers has their type, and overflows.
  const isNarrow = fields.every((one) => isInteger(one) && !/BIG|HUGE/i.test(one.type));
  const sql = (reference: Reference) => {
    const [first, second] = fields.map((field) => numberSQL(field, reference));
    return `sum(${isNarrow ? `CAST(${first} AS bigint)` : first} * ${second})`;
  };
  return {
    title: `Total ${fields.map(({ label }) => label).join(" × ")}`,
    format: fields[0].format,
    fields,
    sql,
    isAdditive: true,
    isSimple: true,
  };
}

function bindAggregate(aggregate: Aggregate, column: string, find: FindField): Binding | undefined {
  const { title, sql } = DEFINITIONS[aggregate];
  if (aggregate === "count") return { title, fields: [], sql: () => sql(""), isAdditive: true, isSimple: true };
  const field = find(column);
  if (!field || !measuresOf(field).some((one) => one.aggregate === aggregate)) return undefined;
  return {
    title: measureTitle({ aggregate, column }, field.label),
    format: aggregate === "unique" ? undefined : field.format,
    fields: [field],
    sql: (reference) => sql(aggregate === "unique" ? reference(field) : numberSQL(field, reference)),
    isAdditive: aggregate === "sum",
    isCount: aggregate === "unique",
    isSimple: ["sum", "avg", "min", "max"].includes(aggregate),
  };
}

/** Undefined where it needs a field that this user does not have. */
export function bindMeasure(name: Measure, find: FindField, file: ParsedModel): BoundMeasure | undefined {
  const { aggregate, column } = name;
  const binding =
    aggregate === "model"
      ? bindExpression(column, find, file)
      : aggregate === "product"
        ? bindProduct(column, find)
        : bindAggregate(aggregate, column, find);
  const empty = binding?.isAdditive || binding?.isCount ? 0 : null;
  return binding && { ...binding, name, key: measureKey(name), empty };
}

/** One word for the head of a narrow column. */
export const shortTitle = ({ name: { aggregate }, isAdditive }: BoundMeasure) =>
  aggregate === "model" || aggregate === "product" ? (isAdditive ? "Total" : "Value") : DEFINITIONS[aggregate].title;

export const measureText = ({ format }: BoundMeasure, value: number | null | undefined, compactFrom?: number) =>
  format && value != null ? formatted(value, format, compactFrom) : amount(value, compactFrom);

type Figure = number | null | undefined;

/** Writes the figures of one column alike, where each by itself would have its own decimals or short form. */
export function columnText(measure: BoundMeasure, figures: Figure[], compactFrom = 1_000_000) {
  const { format } = measure;
  const sizes = figures.flatMap((figure) => (figure ? Math.abs(figure) : []));
  const least = Math.min(...sizes);
  const hasOwnDecimals = ["integer", "decimal", "percent"].includes(format ?? "") || (!format && least < 0.1);
  const isWhole = Math.max(...sizes) >= 1_000 && least >= 10;
  const hasTenths = !format && sizes.every((size) => size.toFixed(2).endsWith("0"));
  const decimals = isWhole || sizes.every(Number.isInteger) ? 0 : hasTenths ? 1 : decimalsOf(format);
  const shortFrom = Math.max(...sizes) >= compactFrom ? 1_000 : Infinity;
  return (figure: Figure): string =>
    figure == null || hasOwnDecimals || Math.abs(figure) >= shortFrom
      ? measureText(measure, figure, shortFrom)
      : fixed(figure, decimals, format);
}
