// The SQL of the tiles: what a BI tool would send, with constant time bounds and filters in a fixed order, so that
// the result cache, partials and rollups apply. Names are quoted, and values are literals.
//
// An embedded page sends these too, so they must stay within the grammar of Sources/SQL/ExploreSQL.
import { isInteger, kindOf, RelationName, relationSQL } from "../../lib/columns";
import { identifier, literal } from "../../lib/sql";
import { EDGE_DAYS } from "./bounds";
import { Field, Join, labelOf, numberSQL, Reference, timeSQL, timeType, valueSQL } from "./fields";
import { BoundMeasure } from "./measures";
import { BoundFilter, Scope, Source, TimeScope } from "./pageTypes";
import { Value } from "./state";
import { Period, timeText, toInstant } from "./time";

/** The joins of these names, and those on the way to them. */
export function neededJoins(joins: Join[], names: Set<string | undefined>): Join[] {
  const needed = new Set(names);
  for (const { name, parent } of [...joins].reverse()) if (needed.has(name)) needed.add(parent);
  return joins.filter(({ name }) => needed.has(name));
}

export const joinHead = ({ relation, name }: Join) => `LEFT JOIN ${relationSQL(relation)} AS ${identifier(name)}`;

function joinSQL(join: Join, root: string): string {
  const conditions = join.columns.map(
    (column, index) =>
      `${valueSQL({ column: join.referenced[index] }, join.name)} = ${valueSQL({ column }, join.parent || root)}`,
  );
  return `\n  ${joinHead(join)} ON ${conditions.join(" AND ")}`;
}

/** `write` runs once to learn which fields the statement reads, so that it joins only their tables. */
function compose({ relation, joins }: Source, write: (reference: Reference, from: string) => string): string {
  const used = new Set<string | undefined>();
  const plain = write((field) => (used.add(field.join), valueSQL(field)), `FROM ${relationSQL(relation)}`);
  const needed = neededJoins(joins, used);
  if (!needed.length) return plain;
  const from = `FROM ${relationSQL(relation)}${needed.map((join) => joinSQL(join, relation.name)).join("")}`;
  return write((field) => valueSQL(field, field.join ?? relation.name), from);
}

/** A timestamp without a zone is taken to be in UTC. */
function timeLiteral({ field, zone }: TimeScope, wall: number): string {
  const type = timeType(field);
  if (type === "DATE") return `DATE '${timeText(wall).split(" ")[0]}'`;
  return `${type} '${timeText(toInstant(wall, zone))}${type === "TIMESTAMPTZ" ? "+00" : ""}'`;
}

function periodSQL(time: TimeScope, { start, end }: Period, reference: Reference): string[] {
  const value = timeSQL(time.field, reference);
  return [`${value} >= ${timeLiteral(time, start)}`, `${value} < ${timeLiteral(time, end)}`];
}

/** The start of a row's bucket, in wall time. */
function bucketSQL({ field, zone, grain }: TimeScope, reference: Reference): string {
  const type = timeType(field);
  let time = timeSQL(field, reference);
  if (type === "DATE") return grain === "day" ? time : `date_trunc('${grain}', CAST(${time} AS timestamp))`;
  if (zone !== "UTC") time += `${type === "TIMESTAMP" ? " AT TIME ZONE 'UTC'" : ""} AT TIME ZONE ${literal(zone)}`;
  return `date_trunc('${grain}', ${time})`;
}

/** NULL is a value like any other here: excluding 'DE' keeps the rows that have no country. */
function valuesSQL({ field, excludes, values }: BoundFilter, name: string): string {
  const list = values.flatMap((value) =>
    value === null ? [] : isInteger(field) && /^-?\d+$/.test(value) ? value : literal(value),
  );
  const hasNull = values.includes(null);
  if (!list.length) return `${name} IS ${excludes ? "NOT " : ""}NULL`;
  const test =
    list.length === 1
      ? `${name} ${excludes ? "<>" : "="} ${list[0]}`
      : `${name} ${excludes ? "NOT IN" : "IN"} (${list.sort().join(", ")})`;
  return hasNull === excludes ? test : `(${test} OR ${name} IS NULL)`;
}

function filterSQL(filter: BoundFilter, reference: Reference): string {
  const { field, range, text } = filter;
  if (text !== undefined) return `strpos(lower(CAST(${reference(field)} AS text)), lower(${literal(text)})) > 0`;
  if (!range) return valuesSQL(filter, reference(field));
  const number = numberSQL(field, reference);
  return range
    .flatMap((bound, index) => (bound === null ? [] : `${number} ${index ? "<=" : ">="} ${bound}`))
    .join(" AND ");
}

/** The rows of a tile. */
export interface Slice {
  scope: Scope;
  /** The current one unless given. */
  period?: Period;
}

const whereSQL = (conditions: string[]) => (conditions.length ? `\nWHERE ${conditions.join("\n  AND ")}` : "");
const filtersSQL = ({ filters }: Scope, reference: Reference) => filters.map((one) => filterSQL(one, reference)).sort();

function selectSQL({ scope, period }: Slice, items: (reference: Reference) => string[], tail = ""): string {
  const { time } = scope;
  return compose(scope, (reference, from) => {
    const during = time && time.range !== "all" ? periodSQL(time, period ?? time.current, reference) : [];
    const where = whereSQL([...during, ...filtersSQL(scope, reference)]);
    return `SELECT ${items(reference).join(",\n  ")}\n${from}${where}${tail}`;
  });
}

const selection = (measures: BoundMeasure[], reference: Reference) =>
  measures.map(({ sql, title }) => `${sql(reference)} AS ${identifier(title)}`);

export const totalSQL = (slice: Slice, measures: BoundMeasure[]) =>
  selectSQL(slice, (reference) => selection(measures, reference));

/** By bucket, and by the values of `split` if given. */
export const seriesSQL = (slice: Slice, measures: BoundMeasure[], split?: Field) =>
  selectSQL(
    slice,
    (reference) => [
      bucketSQL(slice.scope.time!, reference),
      ...(split ? [reference(split)] : []),
      ...selection(measures, reference),
    ],
    `\nGROUP BY 1${split ? ", 2" : ""}\nORDER BY 1`,
  );

/** Ordered by the measure at `rank`. */
export const topSQL = (slice: Slice, dimension: Field, measures: BoundMeasure[], limit: number, rank = 0) =>
  selectSQL(
    slice,
    (reference) => [reference(dimension), ...selection(measures, reference)],
    `\nGROUP BY 1\nORDER BY ${rank + 2} DESC NULLS LAST, 1\nLIMIT ${limit}`,
  );

export const pivotSQL = (scope: Scope, rows: Field, columns: Field) =>
  selectSQL(
    { scope },
    (reference) => [reference(rows), reference(columns), ...selection([scope.rank], reference)],
    "\nGROUP BY 1, 2",
  );

/** The values whose ranking measure changed most, up or down, including those that are only in one period. */
export function moversSQL(scope: Scope, dimension: Field, limit: number): string {
  const time = scope.time!;
  const [current, previous] = [time.compared ?? time.current, time.previous!];
  const periods = compose(scope, (reference, from) => {
    const [isCurrent, isPrevious] = [current, previous].map((one) => periodSQL(time, one, reference).join(" AND "));
    const where = whereSQL([`(${isCurrent} OR ${isPrevious})`, ...filtersSQL(scope, reference)]);
    const items = `${reference(dimension)} AS "value", ${isCurrent} AS "is_current", ${scope.rank.sql(reference)}`;
    return `SELECT ${items} AS "measure"\n${from}${where}\nGROUP BY 1, 2`;
  });
  const [after, before] = ['"is_current"', 'NOT "is_current"'].map((test) => {
    const value = `max(CASE WHEN ${test} THEN "measure" END)`;
    return scope.rank.empty === 0 ? `coalesce(${value}, 0)` : value;
  });
  const order = `GROUP BY 1\nORDER BY 2 DESC NULLS LAST, 1\nLIMIT ${limit}`;
  return `SELECT "value", abs(${after} - ${before})\nFROM (${periods}) AS "periods"\n${order}`;
}

/** The relation's own columns, and the related ones that the page shows. Without a limit, all rows in any order. */
export function rowsSQL(scope: Scope, limit?: number): string {
  const { time, dimensions } = scope;
  const related = [...(time ? [time.field] : []), ...dimensions].filter(({ join }) => join);
  const fields = [...new Set([...scope.fields.filter(({ join, path }) => !join && !path), ...related])];
  const place = fields.findIndex(({ name }) => name === time?.field.name);
  const order = place < 0 ? "" : `\nORDER BY ${place + 1} DESC NULLS LAST`;
  // Programs read the export, so a column keeps its name unless the model gives it a label.
  const isLabelled = ({ label, column, prefix = "" }: Field) => label !== labelOf(column.slice(prefix.length));
  const item = (field: Field, reference: Reference) =>
    reference(field) + (isLabelled(field) ? ` AS ${identifier(field.label)}` : "");
  const tail = limit === undefined ? "" : `${order}\nLIMIT ${limit}`;
  return selectSQL({ scope }, (reference) => fields.map((field) => item(field, reference)), tail);
}

/** A dimension's own list of values does not narrow its leaderboard, so that more of them can be picked. */
export const withoutValues = (scope: Scope, { name }: Field): Scope => ({
  ...scope,
  filters: scope.filters.filter(({ field, values }) => field.name !== name || !values.length),
});

export const withValues = (scope: Scope, field: Field, values: Value[]): Scope => ({
  ...scope,
  filters: [...withoutValues(scope, field).filters, { column: field.name, field, excludes: false, values }],
});

export const withText = (scope: Scope, field: Field, text?: string): Scope =>
  text
    ? { ...scope, filters: [...scope.filters, { column: field.name, field, excludes: false, values: [], text }] }
    : scope;

export const twoValuesSQL = (source: Source, field: Field) =>
  compose(source, (reference, from) => `SELECT ${reference(field)}\n${from}\nGROUP BY 1\nLIMIT 2`);

export const datedRowsSQL = (source: Source, field: Field) =>
  compose(source, (reference, from) => `SELECT count(*), count(${timeSQL(field, reference)})\n${from}`);

/** The oldest or newest days that have rows. */
export const edgeDaysSQL = (source: Source, field: Field, order: "ASC" | "DESC") =>
  compose(source, (reference, from) => {
    const time = timeSQL(field, reference);
    const tail = `WHERE ${time} IS NOT NULL\nGROUP BY 1\nORDER BY 1 ${order}\nLIMIT ${EDGE_DAYS}`;
    return `SELECT CAST(${time} AS date), min(${time}), max(${time}), count(*)\n${from}\n${tail}`;
  });

export const ALL_DAYS_MAX = 1_000;

/** The rows of `edgeDaysSQL` for all days in order, and one for the rows without a time. */
export const allDaysSQL = (source: Source, field: Field) =>
  compose(source, (reference, from) => {
    const time = timeSQL(field, reference);
    const tail = `GROUP BY 1\nORDER BY 1\nLIMIT ${ALL_DAYS_MAX}`;
    return `SELECT CAST(${time} AS date), min(${time}), max(${time}), count(*)\n${from}\n${tail}`;
  });

export const SCANNED_ROWS_MAX = 200_000;
export const SAMPLE_ROWS = 2_000;

export const scannedRowsSQL = (relation: RelationName) =>
  `SELECT count(*) FROM (SELECT 1 FROM ${relationSQL(relation)} LIMIT ${SCANNED_ROWS_MAX}) AS "scanned"`;

/** Rows spread over the first ones, since files are often sorted, and the same at each visit. Row numbers first. */
export function sampleSQL({ relation, joins }: Source, fields: Field[], scanned: number, limit: number): string {
  const needed = neededJoins(joins, new Set(fields.map(({ join }) => join)));
  const columns = new Set([
    ...fields.filter(({ join }) => !join).map(({ column }) => column),
    ...needed.filter(({ parent }) => !parent).flatMap((join) => join.columns),
  ]);
  const numbered = [...[...columns].map(identifier), 'row_number() OVER () AS "#row"'].join(", ");
  const items = fields.map((field) => {
    const value = valueSQL(field, field.join ?? relation.name);
    return kindOf(field) === "category" ? `left(CAST(${value} AS text), 100)` : value;
  });
  // Multiplying by the golden ratio of a prime avoids falling in step with a pattern in the rows.
  const isPicked = `"#row" * 40493 % 65521 < ${Math.ceil((65_521 * SAMPLE_ROWS) / Math.max(scanned, SAMPLE_ROWS))}`;
  const rows = `(SELECT ${numbered} FROM ${relationSQL(relation)} LIMIT ${limit})`;
  const from = `${rows} AS ${identifier(relation.name)}${needed.map((join) => joinSQL(join, relation.name)).join("")}`;
  const tail = `WHERE ${isPicked}\nORDER BY 1\nLIMIT ${2 * SAMPLE_ROWS}`;
  return `SELECT ${['"#row"', ...items].join(", ")}\nFROM ${from}\n${tail}`;
}

export const documentsSQL = (relation: RelationName, column: string) =>
  `SELECT left(CAST(${identifier(column)} AS text), 10000) FROM ${relationSQL(relation)} ` +
  `WHERE ${identifier(column)} IS NOT NULL LIMIT 200`;

const MAP_KEYS_MAX = 30;

/** A map's commonest keys in the first rows. Embedded pages do not send this: they have the keys that they name. */
export function mapKeysSQL(relation: RelationName, column: string): string {
  const name = identifier(column);
  const maps = `SELECT ${name} FROM ${relationSQL(relation)} WHERE ${name} IS NOT NULL LIMIT ${10 * SAMPLE_ROWS}`;
  const keys = `SELECT unnest(map_keys(${name})) AS "key" FROM (${maps}) AS "maps"`;
  return `SELECT "key" FROM (${keys}) AS "keys" GROUP BY 1 ORDER BY count(*) DESC, 1 LIMIT ${MAP_KEYS_MAX}`;
}

/** The first rows of the relation's own columns, or their first different combinations. */
export function firstRowsSQL(relation: RelationName, columns: string[], limit: number, isDistinct: boolean): string {
  const names = columns.map(identifier).join(", ") || "1";
  return `SELECT ${names} FROM ${relationSQL(relation)}${isDistinct ? ` GROUP BY ${names}` : ""} LIMIT ${limit}`;
}

/** A row if a join on these columns could multiply rows. */
export function duplicateKeySQL(relation: RelationName, columns: string[]): string {
  const names = columns.map(identifier);
  const where = names.map((name) => `${name} IS NOT NULL`).join(" AND ");
  const tail = `GROUP BY ${names.join(", ")} HAVING count(*) > 1 LIMIT 1`;
  return `SELECT 1 FROM ${relationSQL(relation)} WHERE ${where} ${tail}`;
}

/** The number of rows after these joins, which must include their parents. */
export const joinedRowsSQL = (relation: RelationName, joins: Join[]) =>
  `SELECT count(*) FROM ${relationSQL(relation)}${joins.map((join) => joinSQL(join, relation.name)).join("")}`;

/** How many values of a column were sampled, how many of them the target has, and how many are distinct. */
export function keyMatchesSQL(relation: RelationName, column: string, target: RelationName, key: string): string {
  const name = identifier(column);
  const values = `SELECT ${name} FROM ${relationSQL(relation)} WHERE ${name} IS NOT NULL LIMIT ${SAMPLE_ROWS}`;
  const join = `LEFT JOIN ${relationSQL(target)} AS "target" ON "target".${identifier(key)} = "sample".${name}`;
  const counts = `count(*), count("target".${identifier(key)}), count(DISTINCT "sample".${name})`;
  return `SELECT ${counts} FROM (${values}) AS "sample" ${join}`;
}
