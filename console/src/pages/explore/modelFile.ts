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

/** Returns what the model does to published pages. */
export const writeModel = async (relation: RelationName, body: string): Promise<string[]> =>
  (await (await request("POST", path(relation), { body })).json()).notices ?? [];

/** As in SQL, the case of a name counts only where two differ in nothing else. */
export function columnKey({ columns = {} }: ModelFile, name: string): string | undefined {
  const keys = Object.keys(columns);
  return keys.find((key) => key === name) ?? keys.find((key) => key.toLowerCase() === name.toLowerCase());
}

export function columnSettings(model: ModelFile, name: string): ModelColumn {
  const key = columnKey(model, name);
  return key === undefined ? {} : model.columns![key];
}
