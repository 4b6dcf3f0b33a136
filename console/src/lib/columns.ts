// The columns of a relation that the user may read, and what kind of value each holds.
import { Column, Failure, isEmbedded, query } from "./api";
import { isNumeric } from "./format";
import { identifier } from "./sql";

export interface RelationName {
  schema: string;
  name: string;
}

export const relationSQL = ({ schema, name }: RelationName) => `${identifier(schema)}.${identifier(name)}`;
export const relationTitle = ({ schema, name }: RelationName) => (schema === "public" ? name : `${schema}.${name}`);

/** Outside the schema public, system tables list a dataset as schema.name. */
export function datasetName(listed: string): RelationName {
  const dot = listed.indexOf(".");
  return dot < 0 ? { schema: "public", name: listed } : { schema: listed.slice(0, dot), name: listed.slice(dot + 1) };
}

/** Values of the kind "other" are nested, binary or documents: they are shown, but not grouped or compared. */
export function kindOf({ type }: Column): "number" | "time" | "category" | "other" {
  if (isNumeric(type)) return "number";
  if (type.endsWith("]")) return "other";
  if (/^(DATE|TIMESTAMP)/i.test(type)) return "time";
  return /^(VARCHAR|TEXT|CITEXT|B?P?CHAR|BOOLEAN|ENUM|UUID|TIME)/i.test(type) ? "category" : "other";
}

export const isInteger = ({ type }: Column) => /^U?(\w+INT|INTEGER)$/i.test(type);

const PERMISSION_DENIED = "LBX-7002";
const GRANTED = `
  SELECT column_name, has_column_privilege($3::text, column_name::text, 'SELECT') FROM information_schema.columns
  WHERE table_schema = $1 AND table_name = $2 ORDER BY ordinal_position`;

/** With the engine's full type names, where pg_catalog has only `record` or `ARRAY`. */
export async function readableColumns(relation: RelationName, signal?: AbortSignal): Promise<Column[]> {
  const describe = async (list: string) =>
    (await query(`SELECT ${list} FROM ${relationSQL(relation)} LIMIT 0`, {}, signal)).columns;
  const unlessDenied = (error: Failure): Column[] => {
    if (error.code !== PERMISSION_DENIED) throw error;
    return [];
  };
  return describe("*").catch(async (denial: Failure) => {
    unlessDenied(denial);
    if (isEmbedded) throw denial;
    // The user may have been granted some of the columns.
    const { rows } = await query(GRANTED, { params: [relation.schema, relation.name, relationSQL(relation)] }, signal);
    const names = rows.flatMap(([name, isGranted]) => (isGranted ? identifier(String(name)) : []));
    if (names.length) return describe(names.join(", "));
    // Not every release reports the column grants of datasets.
    const granted = await Promise.all(rows.map(([name]) => describe(identifier(String(name))).catch(unlessDenied)));
    if (!granted.flat().length) throw denial;
    return granted.flat();
  });
}
