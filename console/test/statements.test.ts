import assert from "node:assert/strict";
import test from "node:test";
import { columnField } from "../src/pages/explore/fields";
import { parseHostFilters } from "../src/pages/explore/hostMessages";
import { joinName, proposeKeys, reach } from "../src/pages/explore/keys";
import { measureTitle, repeatedSummand } from "../src/pages/explore/measures";
import { loadRanking } from "../src/pages/explore/ranking";
import { findField, pinned, resolveScope } from "../src/pages/explore/scope";
import { formatState, parseState, ROWS } from "../src/pages/explore/state";
import { topSQL, totalSQL } from "../src/pages/explore/statements";
import { customRange, parseTime } from "../src/pages/explore/time";

const relation = (name) => ({ schema: "public", name });
const join = (name, table, parent, column) => {
  return { name, relation: relation(table), parent, columns: [column], referenced: ["id"], isConstrained: true };
};
const joins = [
  join("order", "orders", "", "order_id"),
  join("product", "products", "", "product_id"),
  join("order.customer", "customers", "order", "customer_id"),
];
const field = (name, type, of?) => columnField({ name, type }, of);
const model = {
  relation: relation("lines"),
  joins,
  fields: [
    field("n", "INTEGER"),
    field("no'te\"", "VARCHAR"),
    field("at", "TIMESTAMP", joins[0]),
    field("Cost", "DOUBLE", joins[1]),
    field("country", "VARCHAR", joins[2]),
  ],
  file: {
    model: { measures: [{ name: "cost", sql: "never sent" }] },
    expressions: { cost: { parts: ["sum(", ["n"], " * ", ["product", "cost"], ")"], is_additive: true } },
  },
  measures: [ROWS],
  dimensions: [],
};

const NOW = parseTime("2026-06-10 12:00");
const stateOf = (...parameters) => parseState(new URLSearchParams([["from", "lines"], ...parameters]).toString());
const scopeOf = (state, last = NOW) =>
  resolveScope(state, model, { first: 0, last, resolution: "minute", recent: [] }, NOW);
const oneLine = (sql) => sql.replace(/\s+/g, " ");

function total(...parameters) {
  const scope = scopeOf(stateOf(...parameters));
  return oneLine(totalSQL({ scope }, scope.measures));
}

test("a statement joins only what it reads", () => {
  assert.equal(total(["measure", "sum:n"]), 'SELECT sum("n") AS "Total n" FROM "public"."lines"');
  assert.equal(
    total(["measure", "model:cost"]),
    'SELECT sum("lines"."n" * "product"."Cost") AS "cost" FROM "public"."lines" ' +
      'LEFT JOIN "public"."products" AS "product" ON "product"."id" = "lines"."product_id"',
  );
  const scope = scopeOf(stateOf(["dimension", "order.customer.country"]));
  assert.equal(
    oneLine(topSQL({ scope }, scope.dimensions[0], scope.measures, 8)),
    'SELECT "order.customer"."country", count(*) AS "Rows" FROM "public"."lines" ' +
      'LEFT JOIN "public"."orders" AS "order" ON "order"."id" = "lines"."order_id" ' +
      'LEFT JOIN "public"."customers" AS "order.customer" ON "order.customer"."id" = "order"."customer_id" ' +
      "GROUP BY 1 ORDER BY 2 DESC NULLS LAST, 1 LIMIT 8",
  );
});

test("a visitor's board filters a related table only if it must", async () => {
  const state = stateOf(["time", "order.at"], ["range", "7d"], ["dimension", "order.customer.country"]);
  const scope = { ...scopeOf(state), isPublished: true };
  const others = Array.from({ length: 200 }, (_, index) => [`C${index}`, 50]);
  const cases = [
    { before: [["DE", 4]], previous: [4, 0] },
    { before: [["FR", 99], ["DE", 98], ...others.slice(2)], previous: [98, 99] },
    { before: others, previous: [2, 0] },
  ];
  for (const { before, previous } of cases) {
    const current = ["DE", "FR"].map((country) => [country, 9]);
    const run = async (sql) => (sql.includes(" IN (") ? [["DE", 2]] : sql.endsWith("LIMIT 200") ? before : current);
    const request = { dimension: scope.dimensions[0], measures: [scope.rank], limit: 7 };
    const { entries } = await loadRanking(run, scope, request);
    assert.deepEqual(
      entries.map((entry) => entry.previous),
      previous,
    );
  }
});

test("a related table's number is not summed, even if a link asks", () => {
  assert.deepEqual(scopeOf(stateOf(["measure", "sum:product.Cost"])).omitted, ["Total product.Cost"]);
});

test("an expression that sums only a related table's number is found", () => {
  const cost = ["product", "cost"];
  const found = (...parts) => repeatedSummand(parts, (name) => findField(model, name))?.name;
  assert.equal(found("sum(", ["n"], ") / SUM (coalesce(", cost, ", 0))"), "product.Cost");
  assert.equal(found("sum(abs(", cost, ") * length(')') * ", ["n"], ")"), undefined);
  assert.equal(found("max(", cost, ") + sum(DISTINCT ", cost, ")"), undefined);
});

test("a product of small integers does not overflow", () => {
  assert.match(total(["measure", 'product:["n","n"]']), /sum\(CAST\("n" AS bigint\) \* /);
});

test("the default range is all time where a preset has few rows, or the values are years", () => {
  const range = (rows, step, time = model.fields[2]) => {
    const recent = [0, 1, 2].map((index) => ({ first: NOW - index * step, last: NOW - index * step, rows }));
    const bounds = { first: NOW - 1e11, last: NOW, resolution: "minute", recent };
    return resolveScope(stateOf(), { ...model, time }, bounds, NOW).time.range;
  };
  const day = 86_400_000;
  assert.deepEqual([range(1, day), range(1, 5 * day), range(50, 400 * day)], ["12m", "all", "all"]);
  assert.equal(range(900, 730 * day, { ...model.fields[0], time: "year" }), "all");
});

test("names and values stay text in filters", () => {
  const where = (key, list) => total([key, JSON.stringify(list)]).split(" WHERE ")[1];
  assert.equal(where("between", ["n", "-2.5", "10"]), '"n" >= -2.5 AND "n" <= 10');
  assert.equal(where("contains", ["no'te\"", "'%"]), `strpos(lower(CAST("no'te""" AS text)), lower('''%')) > 0`);
  assert.equal(where("not", ["n", "1", "x"]), `("n" NOT IN ('x', 1) OR "n" IS NULL)`);
  for (const list of [
    ["n", "1 OR true", null],
    ["n", null, null],
    ["n", "1"],
    ["no'te\"", "1", "2"],
  ]) {
    assert.throws(() => where("between", list));
  }
});

test("a saved page names only the joins that it needs, and ends at the same time for every viewer", () => {
  const state = stateOf(["time", "order.at"], ["range", "7d"], ["dimension", "order.customer.country"]);
  const saved = parseState(formatState(pinned(state, scopeOf(state), NOW)));
  assert.deepEqual(
    saved.joins,
    [joins[0], joins[2]].map((one) => ({ ...one, isConstrained: false })),
  );
  const longAgo = parseTime("2026-01-05");
  assert.equal(customRange(scopeOf(saved, longAgo).time.current), "2026-06-04/2026-06-11");
  const old = pinned(state, scopeOf(state, parseTime("2026-03-31 09:00")), NOW);
  assert.equal(customRange(scopeOf(old, longAgo).time.current), "2026-03-25/2026-04-01");
});

test("links of earlier releases are read and written as they were", () => {
  const link =
    "from=t&schema=s&title=A+b&time=at&range=30d&grain=week&zone=Asia%2FTokyo&compare=off&measure=count" +
    "&measure=p95%3Aa%3Ab&dimension=c&rank=count&expand=c&view=Rows&live=on&not=%5B%22c%22%2C%22x%22%2Cnull%5D";
  assert.equal(formatState(parseState(link)), link);
});

test("a title does not repeat its aggregate", () => {
  assert.equal(measureTitle({ aggregate: "sum", column: "Total Discharges" }), "Total Discharges");
});

test("a host's filters are checked like a link's", () => {
  assert.deepEqual(parseHostFilters([{ column: "n", between: [1, null] }])[0].range, ["1", null]);
  for (const filters of [
    null,
    [null],
    [{ column: "n" }],
    [{ column: "n", in: [] }],
    [{ column: "n", between: ["x", 1] }],
  ]) {
    assert.throws(() => parseHostFilters(filters), /cannot be read/);
  }
});

test("names propose keys, and fact tables reach the most", () => {
  const table = (name, ...columns) => ({
    ...relation(name),
    columns: columns.map((column) => ({ name: column, type: /name/.test(column) ? "text" : "bigint" })),
    uniqueKeys: [],
    foreignKeys: [],
  });
  const tables = [
    table("categories", "id", "name"),
    table("products", "productID", "name", "category_id"),
    table("orders", "o_orderkey", "total"),
    table("lines", "id", "l_orderkey", "productID", "total"),
  ];
  const proposed = (of) =>
    proposeKeys(of, tables).map((key) => `${joinName(key)}: ${key.target.name}.${key.referenced}`);
  assert.deepEqual(tables.map(proposed), [
    [],
    ["category: categories.id"],
    [],
    ["orders: orders.o_orderkey", "product: products.productID"],
  ]);
  assert.deepEqual([...reach(tables).values()], [0, 1, 0, 3]);
});
