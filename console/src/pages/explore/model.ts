// What a relation's page shows when nobody has chosen: measures, dimensions and the time column, from the columns'
// names, types and the statistics of a sample.
import { Column, query, select } from "../../lib/api";
import { isInteger, kindOf, readableColumns, RelationName, relationSQL, relationTitle } from "../../lib/columns";
import { identifier } from "../../lib/sql";
import { Aggregate, Measure } from "./state";
import { Grain, parseTime, resolutionOf } from "./time";

const SAMPLE_ROWS = 20_000;
const SAMPLED_COLUMNS_MAX = 80;
const SAMPLED_TIMES_MAX = 3;
const DEFAULT_MEASURES = 5;
const DEFAULT_DIMENSIONS = 6;

export interface Model {
  columns: Column[];
  /** The best first. */
  times: Column[];
  /** Of the first time columns, by name. */
  resolutions: Map<string, Grain>;
  measures: Measure[];
  dimensions: string[];
  /** Too few rows for a time range to be of use. */
  isSmall: boolean;
}

interface Sampled extends Column {
  filled: number;
  distinct: number;
}

/** `userID` and `User Id` give "user id". */
const words = ({ name }: Column) =>
  name
    .replace(/([a-z])([A-Z])/g, "$1 $2")
    .toLowerCase()
    .replace(/[\W_]+/g, " ")
    .trim();
const isIdentifier = (column: Column) => /(\b(id|uuid|guid|no|nr|number|account|sku)|key)$/.test(words(column));
const isCode = (column: Column) =>
  /\b(code|zip|postcode|phone|year|quarter|month|week|weekday|day|hour|status|type|version|class)$/.test(words(column));
const isCoordinate = (column: Column) => /\b(lat|lon|lng|latitude|longitude)\b/.test(words(column));
const isLatency = (column: Column) => /\b(latency|duration|elapsed|delay|ms|millis|seconds)\b/.test(words(column));
const LEVEL = new RegExp(
  "\\b(price|rate|ratio|per|pct|percent|percentage|score|rating|age|avg|mean|median|min|max|discount|" +
    "temp|temperature|speed|wind|pressure|humidity)\\b",
);
const isLevel = (column: Column) =>
  isLatency(column) || (!/\btotal/.test(words(column)) && LEVEL.test(words(column)));
const isAmount = (column: Column) => /revenue|sales|amount|total|profit|cost|quantity|qty/.test(words(column));

/** A whole number with a handful of values, such as stars or cylinders. */
const isClass = (column: Sampled) =>
  isInteger(column) && !isCode(column) && !isAmount(column) && column.distinct <= Math.min(10, column.filled / 10);

const best = <T>(items: T[], score: (item: T) => number) => [...items].sort((a, b) => score(b) - score(a));

function chooseMeasures(columns: Sampled[]): Measure[] {
  const of =
    (aggregate: Aggregate) =>
    ({ name }: Column): Measure => ({ aggregate, column: name });
  const numbers = columns.filter(
    (column) =>
      kindOf(column) === "number" &&
      column.filled > 0 &&
      !isIdentifier(column) &&
      !isCode(column) &&
      !isCoordinate(column),
  );
  const repeated = columns.filter(
    (column) => isIdentifier(column) && column.distinct > 25 && column.distinct < 0.95 * column.filled,
  );
  const unique = best(repeated, (column) => Number(/user|cust|visitor/.test(words(column))))
    .slice(0, 1)
    .map(of("unique"));
  const percentile = numbers.filter(isLatency).slice(0, 1).map(of("p95"));
  const plain = best(numbers, (column) => Number(isAmount(column)))
    .map((column) => of(isLevel(column) ? "avg" : "sum")(column))
    .slice(0, DEFAULT_MEASURES - 1 - unique.length - percentile.length);
  return [{ aggregate: "count", column: "" }, ...plain, ...unique, ...percentile];
}

/** Columns whose values repeat: few values before many, names before codes. */
function chooseDimensions(columns: Sampled[], rows: number): string[] {
  const candidates = columns.filter(
    (column) =>
      column.filled > 0 &&
      (kindOf(column) === "category" ||
        (isInteger(column) && (isCode(column) || isIdentifier(column) || isClass(column)))),
  );
  const repeats = ({ distinct, filled }: Sampled) => distinct <= filled / 2;
  const score = (column: Sampled) =>
    (column.distinct > 1 ? 4 : 0) +
    (column.distinct <= 100 ? 1 : 0) +
    (isIdentifier(column) || isClass(column) ? 0 : 2);
  const useful = candidates.filter((column) => repeats(column) || (rows <= 200 && !isIdentifier(column)));
  return best(useful.length ? useful : candidates, score)
    .slice(0, DEFAULT_DIMENSIONS)
    .map(({ name }) => name);
}

async function sample(relation: RelationName, columns: Column[], signal: AbortSignal) {
  const names = columns.map(({ name }) => identifier(name));
  const counts = ["count(*)", ...names.flatMap((name) => [`count(${name})`, `count(DISTINCT ${name})`])];
  const rows = `SELECT ${names.join(", ") || "1"} FROM ${relationSQL(relation)} LIMIT ${SAMPLE_ROWS}`;
  const answer = await query(`SELECT ${counts.join(", ")} FROM (${rows}) AS "sample"`, {}, signal);
  const [total, ...values] = answer.rows[0] as number[];
  const sampled = columns.map((column, index) => ({
    ...column,
    filled: values[2 * index],
    distinct: values[2 * index + 1],
  }));
  return { total, sampled };
}

async function resolution(relation: RelationName, { name }: Column, signal: AbortSignal): Promise<[string, Grain]> {
  const column = identifier(name);
  const rows = `SELECT ${column} FROM ${relationSQL(relation)} LIMIT ${SAMPLE_ROWS}`;
  const sql = `SELECT DISTINCT ${column} FROM (${rows}) AS "sample" ORDER BY 1 DESC LIMIT 50`;
  const answer = await query(sql, {}, signal);
  return [name, resolutionOf(answer.rows.map(([text]) => parseTime(text)).filter(Number.isFinite))];
}

export interface DatasetStatus {
  time_column: string | null;
  reason: string | null;
}

/** Undefined for a table or a view. */
export async function datasetStatus(relation: RelationName, tenant: string): Promise<DatasetStatus | undefined> {
  const sql = "SELECT time_column, reason FROM leibrix.datasets WHERE tenant = $1 AND dataset = $2";
  return (await select<DatasetStatus>(sql, tenant, relationTitle(relation)))[0];
}

export async function loadModel(relation: RelationName, tenant: string, signal: AbortSignal): Promise<Model> {
  const [columns, dataset] = await Promise.all([readableColumns(relation, signal), datasetStatus(relation, tenant)]);
  const simple = columns.filter((column) => kindOf(column) !== "other").slice(0, SAMPLED_COLUMNS_MAX);
  const { total, sampled } = await sample(relation, simple, signal);
  const filled = ({ name }: Column) => (sampled.find((column) => column.name === name)?.filled ?? 0) / (total || 1);
  const times = best(
    columns.filter((column) => kindOf(column) === "time"),
    (column) =>
      (column.name === dataset?.time_column ? 4 : 0) +
      filled(column) -
      (/birth|updated|modified/.test(words(column)) ? 0.5 : 0),
  );
  const resolutions = times.slice(0, SAMPLED_TIMES_MAX).map((column) => resolution(relation, column, signal));
  return {
    columns,
    times,
    resolutions: new Map(await Promise.all(resolutions)),
    measures: chooseMeasures(sampled),
    dimensions: chooseDimensions(sampled, total),
    isSmall: total < 1_000,
  };
}
