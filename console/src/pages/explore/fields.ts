// What a page can group, filter or measure: a column of its relation or of a related one, or a field inside a column.
import { Column } from "../../lib/api";
import { kindOf, RelationName } from "../../lib/columns";
import { identifier, listItems, literal } from "../../lib/sql";

/** A to-one join from the page's relation, or from the join whose name is `parent`. */
export interface Join {
  /** Its path, such as `order.customer`, and its alias in SQL. */
  name: string;
  relation: RelationName;
  /** Empty for the page's relation. */
  parent: string;
  columns: string[];
  referenced: string[];
  /** Whether a constraint keeps the referenced columns unique. Otherwise each use checks that they still are. */
  isConstrained: boolean;
  /** Found by names and values, where no foreign key is declared. */
  isProposed?: boolean;
}

export type TimeEncoding = "native" | "year" | "yyyymm" | "yyyymmdd" | "month" | "iso" | "seconds" | "milliseconds";

/** Its name is the one in URLs and models: `country`, `order.customer.country`, `properties.magnitude`. */
export interface Field extends Column {
  label: string;
  column: string;
  /** What the names of all columns of the page's relation begin with. */
  prefix?: string;
  join?: string;
  /** Within a struct, a map or a JSON document. */
  path?: string[];
  isInDocument?: boolean;
  isInMap?: boolean;
  /** Text such as `$1,200.50` or `57%`. */
  isNumberText?: boolean;
  time?: TimeEncoding;
  /** The column with the month, beside one with the year. */
  monthColumn?: string;
  format?: string;
  isHidden?: boolean;
}

/** A field's SQL, qualified if the statement has joins. */
export type Reference = (field: Pick<Field, "column" | "join" | "path" | "isInDocument" | "isInMap">) => string;

export const isDocument = ({ type }: Column) => /^JSONB?$/i.test(type);
export const isNumber = (field: Field) => kindOf(field) === "number" || !!field.isNumberText;
export const isGroupable = (field: Field) => kindOf(field) !== "other";

/** `unit_price` and `unitPrice` give "unit price". Other capitals stay: `Customer ID`. */
export const labelOf = (name: string) =>
  name
    .replace(/(?<=\p{Ll}{2})\p{Lu}(?=\p{Ll})/gu, (letter) => ` ${letter.toLowerCase()}`)
    .replace(/(?<=\p{Ll}{2})(?=\p{Lu}{2})/gu, " ")
    .replace(/[_ ]+/g, " ")
    .trim() || name;

const PREFIXED_COLUMNS_MIN = 3;

/** An abbreviation before all of a table's columns, such as `l_` in `l_tax`. A word is part of a name: `temp_min`. */
export function sharedPrefix(columns: Column[]): string {
  const prefixes = new Set(columns.map(({ name }) => /^(?!is_|no_)\p{L}{1,2}_(?=\p{L})/iu.exec(name)?.[0] ?? ""));
  return prefixes.size === 1 && columns.length >= PREFIXED_COLUMNS_MIN ? [...prefixes][0] : "";
}

/** Its label is without the table's `prefix`. */
export function columnField({ name, type }: Column, join?: Join, prefix = ""): Field {
  const time = kindOf({ name, type }) === "time" ? "native" : undefined;
  const bare = name.slice(prefix.length);
  if (!join) return { name, type, label: labelOf(bare), column: name, prefix, time };
  const table = join.name.slice(join.parent ? join.parent.length + 1 : 0);
  const label = bare.toLowerCase().startsWith(table.toLowerCase()) ? bare : `${table} ${bare}`;
  return { name: `${join.name}.${name}`, type, label: labelOf(label), column: name, join: join.name, time };
}

export function nestedField(outer: Field, key: string, type: string): Field {
  return {
    ...outer,
    name: `${outer.name}.${key}`,
    label: `${outer.label} ${labelOf(key)}`,
    type,
    path: [...(outer.path ?? []), key],
    isInDocument: outer.isInDocument || isDocument(outer),
    time: kindOf({ name: key, type }) === "time" ? "native" : undefined,
  };
}

/** The type of a map's values, if its keys are texts and its values can be grouped. */
export function mapValueType({ name, type }: Column): string | undefined {
  const value = /^MAP\(VARCHAR, (.*)\)$/is.exec(type)?.[1];
  return value && kindOf({ name, type: value }) !== "other" ? value : undefined;
}

export const mapField = (map: Field, key: string): Field => ({
  ...nestedField(map, key, mapValueType(map)!),
  isInMap: true,
});

const NESTING_MAX = 3;

/** The scalar fields of `STRUCT(a INTEGER, "b c" STRUCT(…))`; none for another type. */
export function structFields(outer: Field): Field[] {
  const body = /^STRUCT\((.*)\)$/is.exec(outer.type)?.[1];
  if (body === undefined || (outer.path?.length ?? 0) >= NESTING_MAX) return [];
  return listItems(body).flatMap((member) => {
    const [, quoted, plain, type] = /^\s*(?:"((?:[^"]|"")*)"|(\S+)) (.*)$/s.exec(member) ?? [];
    if (!type) return [];
    const field = nestedField(outer, plain ?? quoted.replaceAll('""', '"'), type);
    return isGroupable(field) ? [field] : structFields(field);
  });
}

const DOCUMENT_FIELDS_MAX = 30;
const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** The keys that a fifth of these documents or more have, with scalar values. They are read as text. */
export function documentFields(outer: Field, documents: unknown[], total = documents.length): Field[] {
  if ((outer.path?.length ?? 0) >= NESTING_MAX) return [];
  const byKey = new Map<string, unknown[]>();
  for (const [key, value] of documents.filter(isObject).flatMap((document) => Object.entries(document))) {
    if (value !== null) (byKey.get(key) ?? byKey.set(key, []).get(key)!).push(value);
  }
  // The engine reads a key that begins with $ or / as a path.
  const common = [...byKey].filter(([key, values]) => values.length >= total / 5 && /^[^$/]/.test(key));
  const fields = common.flatMap(([key, values]) => {
    const field = nestedField(outer, key, "VARCHAR");
    if (values.some((value) => typeof value === "object")) return documentFields(field, values, total);
    return [{ ...field, isNumberText: values.every((value) => typeof value === "number") }];
  });
  return fields.slice(0, DOCUMENT_FIELDS_MAX);
}

export function valueSQL(field: Parameters<Reference>[0], alias?: string): string {
  const { column, path = [], isInDocument, isInMap } = field;
  const name = (alias === undefined ? "" : `${identifier(alias)}.`) + identifier(column);
  if (!path.length) return name;
  if (isInMap) return `${name}[${literal(path[0])}]`;
  if (!isInDocument) return `(${name}).${path.map(identifier).join(".")}`;
  return `(${name}${path.map((key, index) => ` ${index < path.length - 1 ? "->" : "->>"} ${literal(key)}`).join("")})`;
}

/** Text that is no number is an error, since leaving it out would make a sum wrong. */
export function numberSQL(field: Field, reference: Reference): string {
  const value = reference(field);
  if (!field.isNumberText) return value;
  return `CAST(${field.isInDocument ? value : `nullif(translate(${value}, '$€£¥%, ', ''), '')`} AS double precision)`;
}

export function timeType({ time, type }: Field): "DATE" | "TIMESTAMP" | "TIMESTAMPTZ" {
  if (time === "native")
    return type === "DATE" ? "DATE" : /TZ$|WITH TIME ZONE/i.test(type) ? "TIMESTAMPTZ" : "TIMESTAMP";
  return time === "iso" || time === "seconds" || time === "milliseconds" ? "TIMESTAMPTZ" : "DATE";
}

/** What a value stands for, if that is more than a day. */
export function timeResolution({ time, monthColumn }: Field): "year" | "month" | undefined {
  if (time === "year") return monthColumn ? "month" : "year";
  return time === "yyyymm" || time === "month" ? "month" : undefined;
}

/** NULL for a value that is not a time in the field's encoding. The page counts such rows in a note. */
export function timeSQL(field: Field, reference: Reference): string {
  const value = field.time === "native" ? reference(field) : numberSQL(field, reference);
  const whole = (number: string) => `CAST(${number} AS integer)`;
  const digits = (divisor: number) => whole(`floor(${value} / ${divisor}.0)`);
  const when = (condition: string, time: string) => `CASE WHEN ${condition} THEN ${time} END`;
  switch (field.time) {
    case "year": {
      const month = field.monthColumn && reference({ column: field.monthColumn, join: field.join });
      const isValid = `${value} BETWEEN 1 AND 9999${month ? ` AND ${month} BETWEEN 1 AND 12` : ""}`;
      return when(isValid, `make_date(${whole(value)}, ${month ? whole(month) : 1}, 1)`);
    }
    case "yyyymm":
      return when(
        `${value} BETWEEN 100001 AND 999912 AND ${digits(1)} % 100 BETWEEN 1 AND 12`,
        `make_date(${digits(100)}, ${digits(1)} % 100, 1)`,
      );
    case "yyyymmdd":
      return when(
        `${value} BETWEEN 10000101 AND 99991231 AND ${digits(100)} % 100 BETWEEN 1 AND 12 ` +
          `AND ${digits(1)} % 100 BETWEEN 1 AND 31`,
        `make_date(${digits(10_000)}, ${digits(100)} % 100, ${digits(1)} % 100)`,
      );
    case "month":
      return when(`${value} ~ '^[0-9]{4}-(0[1-9]|1[0-2])$'`, `CAST(${value} || '-01' AS date)`);
    case "iso":
      return when(`${value} ~ '^[0-9]{4}-[01][0-9]-[0-3][0-9].*$'`, `CAST(${value} AS timestamptz)`);
    case "seconds":
      return when(`${value} BETWEEN 1 AND 1e11`, `to_timestamp(CAST(${value} AS double precision))`);
    case "milliseconds":
      return when(`${value} BETWEEN 1 AND 1e14`, `to_timestamp(CAST(${value} AS double precision) / 1000)`);
    default:
      return value;
  }
}
