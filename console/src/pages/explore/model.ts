// All that a page knows of its relation before it shows anything: fields, joins, the owner's model, and defaults.
import { Column, Failure, query, select } from "../../lib/api";
import { readableColumns, RelationName, relationTitle } from "../../lib/columns";
import { attempt } from "../../lib/hooks";
import { classify } from "./classify";
import { findConstants } from "./constants";
import { chooseDimensions, chooseMeasures, chooseTime } from "./defaults";
import {
  columnField,
  documentFields,
  Field,
  isDocument,
  isGroupable,
  isNumber,
  Join,
  mapField,
  mapValueType,
  sharedPrefix,
  structFields,
} from "./fields";
import { columnSettings, ParsedModel, readModel } from "./modelFile";
import { Model, Source } from "./pageTypes";
import { findTable, followKeys, loadTables, Related, withSavedJoins } from "./related";
import { makeSample } from "./sample";
import { Measure, ROWS } from "./state";
import { documentsSQL, mapKeysSQL, SAMPLE_ROWS, sampleSQL, SCANNED_ROWS_MAX, scannedRowsSQL } from "./statements";
import { QUERY_OPTIONS } from "./useTile";

/** Of the relation itself, and again of all related ones. */
const SAMPLED_FIELDS_MAX = 80;
const DOCUMENT_COLUMNS_MAX = 4;
const MODEL_MEASURES_SHOWN = 5;

export interface DatasetStatus {
  time_column: string | null;
  reason: string | null;
  stale_since: string | null;
  changed_at: string | null;
}

/** Undefined for a table or a view. */
export async function datasetStatus(relation: RelationName, tenant: string): Promise<DatasetStatus | undefined> {
  const sql = `SELECT time_column, reason, stale_since, changed_at FROM leibrix.datasets
    WHERE tenant = $1 AND dataset = $2`;
  return (await select<DatasetStatus>(sql, tenant, relationTitle(relation)))[0];
}

async function loadFields(
  relation: RelationName,
  columns: Column[],
  related: Related[],
  visit: Visit | undefined,
  signal: AbortSignal,
) {
  const prefix = sharedPrefix(columns);
  const own = columns.map((column) => columnField(column, undefined, prefix));
  const inDocuments = own
    .filter(isDocument)
    .slice(0, DOCUMENT_COLUMNS_MAX)
    .map(async (field) => {
      const { rows } = await query(documentsSQL(relation, field.column), {}, signal);
      const documents = rows.map(([text]) => attempt(() => JSON.parse(String(text))).value);
      return documentFields(field, documents);
    });
  const named = visit ? [...visit.grouped, ...visit.shown] : [];
  const inMaps = own
    .filter(mapValueType)
    .slice(0, DOCUMENT_COLUMNS_MAX)
    .map(async (map) => {
      const prefix = `${map.name}.`;
      const keys = visit
        ? named.flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : []))
        : (await query(mapKeysSQL(relation, map.column), {}, signal)).rows.map(([key]) => String(key));
      return keys.map((key) => mapField(map, key));
    });
  const all = [
    ...own,
    ...own.flatMap(structFields),
    ...(await Promise.all([...inDocuments, ...inMaps])).flat(),
    ...related.flatMap(({ join, columns }) => {
      const shared = sharedPrefix(columns);
      const others = columns.filter(({ name }) => !join.referenced.includes(name));
      return others.map((column) => columnField(column, join, shared));
    }),
  ];
  const [names, labels] = [new Set<string>(), new Set<string>()];
  return all.flatMap((field) => {
    if (names.has(field.name)) return [];
    const label = labels.has(field.label) ? field.name : field.label;
    names.add(field.name);
    labels.add(label);
    return [{ ...field, label }];
  });
}

async function loadSamples(source: Source, fields: Field[], signal: AbortSignal) {
  const groupable = fields.filter(isGroupable);
  const sampled = [false, true].flatMap((isRelated) =>
    groupable.filter(({ join }) => !!join === isRelated).slice(0, SAMPLED_FIELDS_MAX),
  );
  const scanned = Number((await query(scannedRowsSQL(source.relation), {}, signal)).rows[0][0]);
  const read = async (limit: number): Promise<unknown[][]> => {
    try {
      return (await query(sampleSQL(source, sampled, Math.min(scanned, limit), limit), QUERY_OPTIONS, signal)).rows;
    } catch (error) {
      // Every shard sends so many rows, which may exceed cluster.exchange.
      if ((error as Failure).code !== "LBX-5005" || limit <= SAMPLE_ROWS) throw error;
      return read(limit / 10);
    }
  };
  const rows = await read(SCANNED_ROWS_MAX);
  return {
    scanned,
    samples: sampled.map((field, index) =>
      makeSample(
        field,
        rows.map((row) => row[index + 1]),
      ),
    ),
  };
}

/** The first sum or count comes first, since it ranks the leaderboards. */
function modelMeasures({ model, expressions }: ParsedModel): Measure[] {
  const names = (model.measures ?? []).slice(0, MODEL_MEASURES_SHOWN).map(({ name }) => name);
  const all = [...names.map((name): Measure => ({ aggregate: "model", column: name })), ROWS];
  const first = all.find((one) => one === ROWS || expressions[one.column].is_additive)!;
  return names.length ? [first, ...all.filter((one) => one !== first)] : [];
}

/**
 * An embedded page may not read the catalog: it is given its model, and follows only the joins that it names. Of the
 * hidden fields it samples only those that are `shown` as its time, in a measure or in a range; and of the related ones
 * too, unless it `needsDefaults`.
 */
export interface Visit {
  file: ParsedModel;
  time?: string;
  shown: string[];
  needsDefaults: boolean;
  /** The fields of its leaderboards and unique counts. */
  grouped: string[];
  /** The published columns, the locked ones, and those that the token locks to one value. */
  columns?: string[];
  locked: string[];
  constant: string[];
}

export type ModelOrigin = { tenant: string } | Visit;

const PHONE = { widthMax: 560, pointsMax: 45 };

/** A relation is described with the columns of all its joins, of which each may have only some. */
const published = (columns: Column[], visit?: Visit, join?: Join) =>
  columns.filter((column) => !visit?.columns || visit.columns.includes(columnField(column, join).name));

/** The server closes a locked page whose keys repeat, unless several locks keep the repeated keys apart. */
const hasCheckedKeys = ({ locked, constant }: Visit) =>
  locked.length === 1 || (locked.length > 1 && constant.length === locked.length);

/** Whether the types of the page's fields leave anything to be learned from their values. */
const needsSample = ({ needsDefaults, shown, time }: Visit, fields: Field[]) =>
  needsDefaults ||
  fields.some((field) => shown.includes(field.name) && !(field.name === time ? field.time : isNumber(field)));

async function readCatalog(relation: RelationName, origin: ModelOrigin, signal: AbortSignal) {
  if ("file" in origin) return { file: origin.file, tables: [], dataset: undefined };
  const [file, tables, dataset] = await Promise.all([
    readModel(relation, signal),
    loadTables(relation.schema, signal),
    datasetStatus(relation, origin.tenant),
  ]);
  return { file, tables, dataset };
}

export async function loadModel(relation: RelationName, saved: Join[], origin: ModelOrigin, signal: AbortSignal) {
  const [columns, { file, tables, dataset }] = await Promise.all([
    readableColumns(relation, signal),
    readCatalog(relation, origin, signal),
  ]);
  const table = findTable(tables, relation);
  const found = table ? await followKeys(table, columns, tables, signal) : [];
  const visit = "file" in origin ? origin : undefined;
  const related = (await withSavedJoins(found, saved, columns, signal)).map(({ join, columns }) => ({
    join: visit && hasCheckedKeys(visit) ? { ...join, isConstrained: true } : join,
    columns: published(columns, visit, join),
  }));
  const joins = related.map(({ join }) => join);
  const plain = await loadFields(relation, published(columns, visit), related, visit, signal);
  const run = async (sql: string) => (await query(sql, QUERY_OPTIONS, signal)).rows;
  const constants = visit && (await findConstants(run, { relation, joins }, plain, visit.constant, visit.grouped));
  const isSampled = ({ name, join }: Field) =>
    !("file" in origin) ||
    origin.shown.includes(name) ||
    (!columnSettings(file.model, name).hidden && (!join || origin.needsDefaults));
  const { scanned, samples } =
    constants && !(constants.rows && needsSample(visit, plain))
      ? { scanned: constants.rows, samples: [] }
      : await loadSamples({ relation, joins }, plain.filter(isSampled), signal);

  const joined = new Set(
    joins.flatMap(({ parent, columns }) => columns.map((name) => (parent && `${parent}.`) + name)),
  );
  const keys = new Set([...joined, ...(table?.uniqueKeys.flat() ?? [])]);
  const classified = classify(samples, scanned, keys, Date.now());
  const fields = plain.map((field): Field => {
    const { label = field.label, format, hidden } = columnSettings(file.model, field.name);
    const known = classified.find((one) => one.field.name === field.name);
    return { ...(known?.field ?? field), label, format, isHidden: hidden };
  });
  const shown = classified.filter(({ field }) => !columnSettings(file.model, field.name).hidden);
  const dimensions = chooseDimensions(shown, joined);
  const named = modelMeasures(file);
  const timeNamed = (name?: string) => fields.find((field) => field.time && field.name === name);
  const model: Model = {
    relation,
    joins,
    isPublished: "file" in origin,
    fields,
    file,
    time: timeNamed(file.model.time) ?? timeNamed(chooseTime(shown, dataset?.time_column, relation.name)?.name),
    measures: named.length ? named : chooseMeasures(shown, dimensions),
    dimensions: dimensions.map(({ field }) => field.name),
    isSmall: scanned < 1_000,
    isEmpty: !scanned,
    constants: constants?.names,
    pointsMax: visit && innerWidth <= PHONE.widthMax ? PHONE.pointsMax : undefined,
  };
  return model;
}
