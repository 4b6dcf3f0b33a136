// A relation's model as its owner wrote it. The server checks and parses the expressions.
import { request } from "../../lib/api";
import { RelationName, relationSQL } from "../../lib/columns";

export interface ModelMeasure {
  name: string;
  label?: string;
  sql: string;
  format?: string;
}

export interface ModelColumn {
  label?: string;
  format?: string;
  hidden?: boolean;
}

export interface ModelFile {
  time?: string;
  measures?: ModelMeasure[];
  columns?: Record<string, ModelColumn>;
}

export interface ParsedModel {
  model: ModelFile;
  /** By measure name. A part is SQL text, or a column's path. Only these reach a statement, never `sql`. */
  expressions: Record<string, { parts: (string | string[])[]; is_additive: boolean }>;
}

const path = (relation: RelationName) => `/api/v1/models/${encodeURIComponent(relationSQL(relation))}`;

export const readModel = async (relation: RelationName, signal: AbortSignal): Promise<ParsedModel> =>
  (await request("GET", `${path(relation)}?parsed=true`, { signal })).json();

export const checkModel = async (relation: RelationName, body: string, signal: AbortSignal): Promise<ParsedModel> =>
  (await request("POST", `${path(relation)}?dry_run=true`, { body, signal })).json();

export const writeModel = (relation: RelationName, body: string) => request("POST", path(relation), { body });

/** A column may be called `constructor`. */
export const columnSettings = ({ columns = {} }: ModelFile, name: string): ModelColumn =>
  Object.hasOwn(columns, name) ? columns[name] : {};
