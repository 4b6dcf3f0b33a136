// Reads the catalog, and follows a relation's to-one keys to the tables that the user may read.
import { Column, Failure, query } from "../../lib/api";
import { readableColumns, RelationName, relationSQL } from "../../lib/columns";
import { Join } from "./fields";
import { isConstrained, joinName, Key, keysOf, Table } from "./keys";
import { JOINS_MAX } from "./state";
import { duplicateKeySQL, keyMatchesSQL } from "./statements";

const DEPTH_MAX = 3;
const CATALOG_COLUMNS_MAX = 20_000;
/** Files often lack some of the rows that others refer to. */
const MATCHED_SHARE_MIN = 0.8;

const COLUMNS = `
  SELECT c.oid, n.nspname, c.relname, c.relkind::text, a.attnum, a.attname, format_type(a.atttypid, NULL)
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid
  WHERE n.nspname NOT IN ('pg_catalog', 'information_schema', 'leibrix') AND c.relkind IN ('r', 'p', 'v', 'm', 'f')
    AND a.attnum > 0 AND NOT a.attisdropped AND NOT c.relispartition
  ORDER BY n.nspname = $1 DESC, c.oid, a.attnum LIMIT ${CATALOG_COLUMNS_MAX}`;
const CONSTRAINTS = `
  SELECT contype::text, conrelid, conkey, confrelid, confkey FROM pg_catalog.pg_constraint
  WHERE contype IN ('p', 'u', 'f') ORDER BY conrelid, conkey[1], conname`;

type ColumnRow = [oid: number, schema: string, table: string, kind: string, attnum: number, name: string, type: string];
type ConstraintRow = [kind: string, oid: number, numbers: number[], targetOID: number, targetNumbers: number[]];

/** Of a very large catalog, those of `firstSchema` come first. */
export async function loadTables(firstSchema: string, signal?: AbortSignal): Promise<Table[]> {
  const [columns, constraints] = await Promise.all([
    query(COLUMNS, { params: [firstSchema] }, signal),
    query(CONSTRAINTS, {}, signal),
  ]);
  const tables = new Map<number, Table>();
  const names = new Map<string, string>();
  for (const [oid, schema, name, kind, number, column, type] of columns.rows as ColumnRow[]) {
    if (!tables.has(oid)) {
      tables.set(oid, { schema, name, isView: kind === "v", columns: [], uniqueKeys: [], foreignKeys: [] });
    }
    tables.get(oid)!.columns.push({ name: column, type });
    names.set(`${oid} ${number}`, column);
  }
  const named = (oid: number, numbers: number[]) => numbers.map((number) => names.get(`${oid} ${number}`) ?? "");
  for (const [kind, oid, numbers, targetOID, targetNumbers] of constraints.rows as ConstraintRow[]) {
    const [table, target] = [tables.get(oid), tables.get(targetOID)];
    if (kind !== "f") table?.uniqueKeys.push(named(oid, numbers));
    else if (target) {
      table?.foreignKeys.push({ columns: named(oid, numbers), target, referenced: named(targetOID, targetNumbers) });
    }
  }
  return [...tables.values()];
}

export const findTable = (tables: Table[], { schema, name }: RelationName) =>
  tables.find((table) => table.schema === schema && table.name === name);

export interface Related {
  join: Join;
  /** Those that the user may read. */
  columns: Column[];
}

/** No right to it, or it is gone or not loaded. Any other failure must not pass for "not related". */
function unlessUnavailable(error: Failure): undefined {
  if (!/^LBX-(7002|100[237]|500[14])$/.test(error.code ?? "")) throw error;
  return undefined;
}

const hasAll = (columns: Column[], names: string[]) => names.every((name) => columns.some((one) => one.name === name));

/** The target's columns, if the user may follow the key and no row would be multiplied. */
async function confirm(table: Table, key: Key, signal: AbortSignal): Promise<Column[] | undefined> {
  const { target, referenced } = key;
  const columns = await readableColumns(target, signal);
  if (!hasAll(columns, referenced)) return undefined;
  const rows = async (sql: string) => (await query(sql, {}, signal)).rows;
  if (!isConstrained(key) && (await rows(duplicateKeySQL(target, referenced))).length) return undefined;
  if (!key.isProposed) return columns;
  const [counts] = await rows(keyMatchesSQL(table, key.columns[0], target, referenced[0]));
  const [sampled, matched, distinct] = counts as number[];
  // The row numbers of unrelated files match too. A reference repeats its values.
  if (key.isNamesake && distinct === sampled) return undefined;
  return matched > 0 && matched >= MATCHED_SHARE_MIN * sampled ? columns : undefined;
}

interface Step {
  table: Table;
  columns: Column[];
  name: string;
  path: Table[];
  /** Those that were put off; otherwise all of the table's. */
  keys?: Key[];
}

/** Breadth first, so that the limit cuts off the farthest tables, but before them the longer ways to nearer ones. */
export async function followKeys(root: Table, columns: Column[], tables: Table[], signal: AbortSignal) {
  const found: Related[] = [];
  const queue: Step[] = [{ table: root, columns, name: "", path: [] }];
  const detours: Step[] = [];
  const depths = new Map<Table, number>();
  for (let step; (step = queue.shift() ?? detours.shift()); ) {
    const { table, columns, name: parent, path } = step;
    // A table may refer to itself once, as an employee to a manager.
    if (path.length >= DEPTH_MAX || path.includes(table) || found.length >= JOINS_MAX) continue;
    const usable = keysOf(table, tables).filter((key) => hasAll(columns, key.columns) && !path.includes(key.target));
    const isDetour = ({ target }: Key) => (depths.get(target) ?? Infinity) < path.length;
    const keys = step.keys ?? usable.filter((key) => !isDetour(key));
    if (!step.keys) detours.push({ ...step, keys: usable.filter(isDetour) });
    const confirmed = await Promise.all(keys.map((key) => confirm(table, key, signal).catch(unlessUnavailable)));
    keys.forEach((key, index) => {
      const targetColumns = confirmed[index];
      const isFollowed = ({ join }: Related) => join.parent === parent && `${join.columns}` === `${key.columns}`;
      if (!targetColumns || found.length >= JOINS_MAX || found.some(isFollowed)) return;
      let name = (parent && `${parent}.`) + joinName(key);
      const taken = [root.name, ...found.map(({ join }) => join.name)].map((one) => one.toLowerCase());
      while (taken.includes(name.toLowerCase())) name += "_";
      const { target, referenced, isProposed } = key;
      const relation = { schema: target.schema, name: target.name };
      const join = { name, relation, parent, columns: key.columns, referenced, isConstrained: isConstrained(key) };
      found.push({ join: { ...join, isProposed }, columns: targetColumns });
      if (!depths.has(target)) depths.set(target, path.length);
      queue.push({ table: target, columns: targetColumns, name, path: [...path, table] });
    });
  }
  return found;
}

/** The joins that a saved page names, where the user may read them. They replace those of the same name. */
export async function withSavedJoins(found: Related[], saved: Join[], own: Column[], signal: AbortSignal) {
  const signature = ({ name, relation, columns, referenced }: Join) =>
    JSON.stringify([name, relationSQL(relation), columns, referenced]);
  const missing = saved.filter((join) => !found.some((one) => signature(one.join) === signature(join)));
  const described = await Promise.all(
    missing.map((join) => readableColumns(join.relation, signal).catch(unlessUnavailable)),
  );
  const isReplaced = ({ join }: Related) => missing.some(({ name }) => `${join.name}.`.startsWith(`${name}.`));
  const candidates = [
    ...found.filter((one) => !isReplaced(one)),
    ...missing.map((join, index) => ({ join, columns: described[index] ?? [] })),
  ];
  const usable: Related[] = [];
  for (const { join, columns } of candidates) {
    const source = join.parent ? usable.find((one) => one.join.name === join.parent)?.columns : own;
    if (source && hasAll(source, join.columns) && hasAll(columns, join.referenced)) usable.push({ join, columns });
  }
  return usable;
}
