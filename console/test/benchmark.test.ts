// The benchmark's workload `explore` runs the statements that are recorded here. LEIBRIX_UPDATE=1 records them anew.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import test from "node:test";
import { columnField } from "../src/pages/explore/fields";
import { loadMeasure } from "../src/pages/explore/MeasureTile";
import { groupOf, loadRanking } from "../src/pages/explore/ranking";
import { resolveScope } from "../src/pages/explore/scope";
import { parseState } from "../src/pages/explore/state";
import { datedRowsSQL, duplicateKeySQL, edgeDaysSQL, pivotSQL, rowsSQL } from "../src/pages/explore/statements";
import { parseTime } from "../src/pages/explore/time";

const FILE = "../benchmarks/applications/workloads/explore.json";
const BOARD_ROWS = 7;

const relation = (name) => ({ schema: "public", name });
const join = (name, table) => {
  const path = name.split(".");
  const key = [`${path.pop()}_key`];
  return { name, relation: relation(table), parent: path.join("."), columns: key, referenced: key };
};
const joins = [
  join("customer", "customers"),
  join("store", "stores"),
  join("product", "products"),
  join("product.subcategory", "subcategories"),
  join("product.subcategory.category", "categories"),
];
const [customer, store, product, , category] = joins;
const field = (name, type = "VARCHAR", of?) => columnField({ name, type }, of);
const numbered = (prefix) => Array.from({ length: BOARD_ROWS }, (_, index) => prefix + index);

/** Each with the values that its leaderboard is taken to list. */
const boards = new Map([
  [field("channel"), ["web", "app", "shop", "phone", "partner"]],
  [field("country", "VARCHAR", customer), numbered("C")],
  [field("region", "VARCHAR", store), numbered("Region ")],
  [field("name", "VARCHAR", product), numbered("Product ")],
  [field("brand", "VARCHAR", product), numbered("Brand ")],
  [field("name", "VARCHAR", category), numbered("Category ")],
]);
const dimensions = [...boards.keys()];
const time = field("ordered_at", "TIMESTAMPTZ");
const margin = ["sum(", ["amount"], " - ", ["quantity"], " * ", ["product", "cost"], ")"];
const model = {
  relation: relation("items"),
  joins,
  fields: [
    ...[time, field("customer_key"), field("quantity", "INTEGER"), field("amount", "DECIMAL(12,2)"), ...dimensions],
    ...[field("cost", "DECIMAL(12,2)", product), field("segment", "VARCHAR", customer)],
  ],
  file: { model: { measures: [{ name: "margin" }] }, expressions: { margin: { parts: margin, is_additive: true } } },
  time,
  measures: [],
  dimensions: dimensions.map(({ name }) => name),
};

const [first, last] = ["2024-01-01", "2025-12-31 23:59"].map(parseTime);
const MEASURES = ["sum:amount", "sum:quantity", "count", "model:margin", "unique:customer_key"];

function scopeOf(more) {
  const state = parseState(`from=items&range=90d&${MEASURES.map((key) => `measure=${key}`).join("&")}&${more}`);
  return resolveScope(state, model, { first, last, resolution: "minute", recent: [] }, parseTime("2026-06-01"));
}

/** By tile, and within a tile in the order in which they are sent. One that tiles share is listed once. */
async function record() {
  const statements = {};
  const add = (tile, sql) => {
    const number = Object.keys(statements).filter((name) => name.startsWith(`${tile}-`)).length + 1;
    if (!Object.values(statements).includes(sql)) statements[`${tile}-${number}`] = sql;
  };
  const run = (tile, values) => async (sql) => (add(tile, sql), values.map((value) => [value, 1]));
  const measureTile = (name, scope, measure) =>
    loadMeasure(run(name, boards.get(scope.split) ?? [0]), scope, groupOf(scope, measure), measure);
  const board = (name, scope, dimension) =>
    loadRanking(run(name, boards.get(dimension)), scope, { dimension, measures: [scope.rank], limit: BOARD_ROWS });

  for (const sql of [datedRowsSQL(model, time), edgeDaysSQL(model, time, "ASC"), edgeDaysSQL(model, time, "DESC")]) {
    add("bounds", sql);
  }
  for (const one of joins) add("keys", duplicateKeySQL(one.relation, one.referenced));
  for (const [page, more] of Object.entries({ first: "", filtered: 'in=["customer.segment","Segment 0"]' })) {
    const scope = scopeOf(more);
    for (const measure of scope.measures) await measureTile(`${page}.${measure.name.column}`, scope, measure);
    for (const dimension of dimensions) await board(`${page}.${dimension.name}`, scope, dimension);
  }
  const split = scopeOf("split=customer.country");
  await measureTile("split", split, split.rank);
  await board("movers", scopeOf("sort=change"), dimensions[4]);
  add("pivot", pivotSQL(split, dimensions[2], dimensions[5]));
  add("rows", rowsSQL(split, 1_000));
  return statements;
}

test("the benchmark has the statements that a page of related tables sends", async () => {
  const statements = await record();
  if (process.env.LEIBRIX_UPDATE) writeFileSync(FILE, `${JSON.stringify(statements, null, 2)}\n`);
  assert.deepEqual(JSON.parse(readFileSync(FILE, "utf8")), statements);
});
