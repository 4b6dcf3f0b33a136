import { Column, query, select } from "../../lib/api";
import { RelationName } from "../../lib/columns";

export interface Relation {
  group: typeof GROUPS[number];
  name: string;
  /** The name as it is written in a statement. */
  sql: string;
  columns: (Column & { sql: string })[];
  preview: string;
  /** Undefined for a stream or a source, which has no rows to select. */
  path?: RelationName;
}

export const GROUPS = ["Datasets", "Tables and views", "Streams", "System"] as const;

const COLUMNS = `
  SELECT table_schema, table_name, quote_ident(table_schema), quote_ident(table_name),
         column_name, quote_ident(column_name), data_type
  FROM information_schema.columns WHERE table_schema NOT IN ('pg_catalog', 'information_schema')
  ORDER BY table_schema, table_name, ordinal_position`;

const STREAMS = `
  SELECT stream AS name, quote_ident(stream) AS sql, kind, "columns" FROM leibrix.streams WHERE tenant = $1
  UNION ALL SELECT source, quote_ident(source), 'source', "columns" FROM leibrix.sources WHERE tenant = $1 ORDER BY 1`;

const shortType = (type: string) =>
  type.replace(" without time zone", "").replace(" with time zone", "tz").replace("character varying", "varchar");

/** From `a INTEGER, b DECIMAL(12,2)`. */
function streamColumns(list: string): Relation["columns"] {
  return [...list.matchAll(/(.+?) ([A-Z][^,(]*(?:\(.*?\)\S*?)?)(?:, |$)/g)].map(([, name, type]) => (
    { name, sql: name, type: shortType(type.toLowerCase()) }
  ));
}

export async function loadSchema(tenant: string): Promise<Relation[]> {
  const [columns, datasets, streams] = await Promise.all([
    query(COLUMNS),
    select<{ dataset: string }>("SELECT dataset FROM leibrix.datasets WHERE tenant = $1", tenant),
    select<{ name: string; sql: string; kind: string; columns: string }>(STREAMS, tenant),
  ]);
  const datasetNames = new Set(datasets.map(({ dataset }) => dataset));
  const firstRows = (sql: string) => `SELECT * FROM ${sql} LIMIT 100`;
  const relations = new Map<string, Relation>();
  for (const [schema, table, schemaSQL, tableSQL, column, columnSQL, type] of columns.rows as string[][]) {
    const [name, sql] = schema === "public" ? [table, tableSQL] : [`${schema}.${table}`, `${schemaSQL}.${tableSQL}`];
    const group = schema === "leibrix" ? "System" : datasetNames.has(name) ? "Datasets" : "Tables and views";
    const path = { schema, name: table };
    if (!relations.has(sql)) relations.set(sql, { group, name, sql, path, columns: [], preview: firstRows(sql) });
    relations.get(sql)!.columns.push({ name: column, sql: columnSQL, type: shortType(type) });
  }
  for (const { name, sql, kind, columns: list } of streams) {
    const preview = kind === "materialized view" ? firstRows(sql) : `DESCRIBE ${sql}`;
    const path = kind === "materialized view" ? relations.get(sql)?.path : undefined;
    relations.set(sql, { group: "Streams", name, sql, path, columns: streamColumns(list), preview });
  }
  return [...relations.values()];
}
