import assert from "node:assert/strict";
import test from "node:test";
import { classify } from "../src/pages/explore/classify";
import { chooseDimensions, chooseMeasures, chooseTime } from "../src/pages/explore/defaults";
import { columnField, documentFields, labelOf, sharedPrefix, structFields } from "../src/pages/explore/fields";
import { makeSample } from "../src/pages/explore/sample";
import { measureKey } from "../src/pages/explore/state";

const ROWS = 1_500;

/** From 0 to 1, the same in every run. */
const random = (row, salt) => Math.abs(Math.sin(row * 12.9898 + salt * 78.233) * 43_758.5453) % 1;
const below = (limit, salt) => (row) => Math.floor(limit * random(row, salt));
const money = (salt) => (row) => Math.round(100 * Math.exp(2 + 5 * random(row, salt))) / 100;
const word = (limit, salt) => (row) => `w${below(limit, salt)(row)}`;

/** Each column is a function of the row's number. */
function page(columns, table?) {
  const samples = Object.entries(columns).map(([name, value]) => {
    const values = Array.from({ length: ROWS }, (_, row) => value(row));
    const type = typeof values[0] === "string" ? "VARCHAR" : values.every(Number.isInteger) ? "BIGINT" : "DOUBLE";
    return makeSample(columnField({ name, type }), values);
  });
  const all = classify(samples, ROWS, new Set(), Date.UTC(2026, 0));
  const dimensions = chooseDimensions(all, new Set());
  return {
    roles: all.map(({ role }) => role),
    time: chooseTime(all, null, table),
    measures: chooseMeasures(all, dimensions).map(measureKey),
    dimensions: dimensions.map(({ field }) => field.name),
  };
}

test("values alone tell keys, codes, coordinates, rates and amounts apart", () => {
  const cases = [
    ["key", (row) => 10_000 + row],
    ["code", below(90, 1)],
    ["code", (row) => 10_000 + ((below(200, 2)(row) * 7_919) % 89_000)],
    ["code", (row) => 1 + Math.floor(60 * random(row, 3) ** 3)],
    ["code", (row) => 100_000_000 + below(800_000_000, 4)(row)],
    ["code", (row) => 11 + Math.floor(8_000 * random(below(1_500, 11)(row), 12) ** 3)],
    ["coordinate", (row) => 40.5 + random(row, 5) / 3],
    ["coordinate", (row) => -74.2 + random(row, 6) / 2],
    ["rate", (row) => Math.round(100 * random(row, 7)) / 100],
    ["rate", (row) => Math.round(1_000 + 4 * row + 20 * random(row, 8)) / 10],
    ["amount", money(9)],
    ["amount", (row) => Math.round(100 * money(10)(row))],
  ];
  const { roles } = page(Object.fromEntries(cases.map(([, value], index) => [`c${index}`, value])));
  assert.deepEqual(
    roles,
    cases.map(([role]) => role),
  );
});

test("folded keys are not summed, and the amount ranks the boards", () => {
  const { measures } = page({ orderid: (row) => row, customerid: below(90, 1), PLZ: below(99_999, 2), Wert: money(3) });
  assert.deepEqual(measures, ["sum:Wert", "count", "unique:customerid"]);
});

test("a name does not make an amount of a row number, a key's twin, or an order's total in each line", () => {
  const order = (row) => Math.floor(row / 3);
  const { measures } = page({
    count: (row) => row + 1,
    order_id: order,
    "count.y": (row) => (order(row) * 7) % 500,
    order_total: (row) => money(1)(order(row)),
    total_before_tax: money(2),
    line_amount: money(3),
  });
  assert.deepEqual(
    measures.filter((key) => key.startsWith("sum")),
    ["sum:line_amount", "sum:total_before_tax"],
  );
});

test("a plural settles that counts from 1 are no keys, and an occasional count does not rank the boards", () => {
  const counts = (row) => 1 + Math.floor(60 * random(row, 3) ** 3);
  assert.deepEqual(page({ visits: counts, status: counts, shop: counts }).roles, ["amount", "code", "code"]);
  assert.equal(page({ total_extras: below(3, 1), kind: (row) => `k${counts(row)}` }).measures[0], "count");
});

test("text in two currencies, or with dots between thousands, is no number", () => {
  const isNumber = (...texts) => !!makeSample(columnField({ name: "a", type: "VARCHAR" }), texts).field.isNumberText;
  assert.deepEqual([isNumber("$5", "€5"), isNumber("950 €", "1.200 €")], [false, false]);
  assert.ok(isNumber("9 €", "1.20 €"));
});

test("a number that stands for a text is its key, and only the text gets a board", () => {
  const code = (row) => Math.floor(Math.exp(3 + 4 * (below(40, 1)(row) / 40)));
  const { roles, dimensions } = page({
    DRG: code,
    what: (row) => `d${code(row)}`,
    only: () => "one",
    state: word(9, 2),
  });
  assert.equal(roles[0], "key");
  assert.deepEqual(dimensions, ["what", "state"]);
});

test("one customer's name, street and town are one board", () => {
  const customer = below(80, 1);
  const text = (prefix, groups) => (row) => prefix + (customer(row) % groups);
  const { dimensions } = page({ a: text("n", 80), b: text("s", 80), c: text("t", 70), d: text("c", 12) });
  assert.equal(dimensions.length, 2);
  assert.ok(dimensions.includes("d"));
});

test("money and percentages in text are numbers", () => {
  const { measures, dimensions } = page({
    a: (row) => `$${money(1)(row).toLocaleString("en-US")}`,
    "Same Day": (row) => `${below(100, 2)(row)}%`,
  });
  assert.deepEqual([measures, dimensions], [["sum:a", "avg:Same Day", "count"], []]);
});

test("a price and a quantity are multiplied", () => {
  const { measures } = page({ unitPrice: money(1), quantity: (row) => 1 + below(20, 2)(row) });
  assert.deepEqual(measures.slice(0, 2), ['product:["unitPrice","quantity"]', "sum:quantity"]);
});

test("an outcome in the last column gets a board", () => {
  const columns = Object.fromEntries(Array.from({ length: 12 }, (_, index) => [`c${index}`, word(3, index)]));
  assert.ok(page({ ...columns, left: word(2, 99) }).dimensions.includes("left"));
});

test("years, months and epoch numbers are time; serial numbers of that size are not", () => {
  const encoding = (value) => page({ t: value }).time?.time;
  assert.equal(
    encoding((row) => 1952 + 5 * (row % 12)),
    "year",
  );
  assert.equal(
    encoding((row) => `${2000 + (row % 9)}-0${1 + (row % 7)}`),
    "month",
  );
  assert.equal(
    encoding((row) => 20_240_101 + (row % 28)),
    "yyyymmdd",
  );
  assert.equal(
    encoding((row) => 1_700_000_000 + 977 * row),
    "seconds",
  );
  assert.equal(
    encoding((row) => 1_700_000_000_000 + 977_123 * row),
    "milliseconds",
  );
  assert.equal(
    encoding((row) => 1_700_000_000 + row),
    undefined,
  );
  assert.equal(page({ a: (row) => 2000 + (row % 5), b: (row) => 1 + (row % 12) }).time.monthColumn, "b");
});

test("an average never ranks the boards, also where every value has as many rows", () => {
  const { measures } = page({ customer_age: (row) => 18 + below(50, 1)(row), channel: (row) => `c${row % 5}` });
  assert.deepEqual(measures, ["count", "avg:customer_age"]);
});

test("of two equally complete times, that of the table itself dates its rows", () => {
  const customer = below(80, 1);
  const day = (number) => new Date(Date.UTC(2024, 0, 1 + number)).toISOString().slice(0, 10);
  const ofCustomer = (row) => day(customer(row));
  const own = (row) => day(below(300, 2)(row));
  assert.equal(page({ customer_id: customer, joined: ofCustomer, billed: own }).time.name, "billed");
  assert.equal(page({ joined: ofCustomer, InvoiceDate: own }, "invoices").time.name, "InvoiceDate");
});

test("labels are words", () => {
  const names = ["unit_price", "unitPrice", "Customer ID", "customerID", "PLZ", "kWh", "_"];
  assert.deepEqual(names.map(labelOf), ["unit price", "unit price", "Customer ID", "customer ID", "PLZ", "kWh", "_"]);
});

test("a struct's fields and a document's common keys are fields", () => {
  const type = 'STRUCT(a DECIMAL(9,2), "b, ""c" STRUCT(d VARCHAR), e INTEGER[], f STRUCT(g INTEGER)[])';
  assert.deepEqual(
    structFields(columnField({ name: "s", type })).map(({ name }) => name),
    ["s.a", 's.b, "c.d'],
  );
  const documents = Array.from({ length: 20 }, (_, n) => ({ n, user: { plan: "free" }, tags: [], [`k${n}`]: 1 }));
  const fields = documentFields(columnField({ name: "j", type: "JSON" }), documents);
  assert.deepEqual(
    fields.map(({ name, isNumberText }) => [name, isNumberText]),
    [
      ["j.n", true],
      ["j.user.plan", false],
    ],
  );
});

test("a label leaves out the prefix that all columns share", () => {
  const prefix = (...names) => sharedPrefix(names.map((name) => ({ name, type: "DATE" })));
  assert.equal(prefix("l_tax", "l_ship_date", "l_comment"), "l_");
  for (const names of [["l_tax", "l_day", "id"], ["q_1", "q_2", "q_3"], ["shop_id", "shop_name"], []]) {
    assert.equal(prefix(...names), "");
  }
  assert.equal(prefix("ps_cost", "ps_part", "ps_supplier"), "ps_");
  for (const word of ["temp", "max", "is"]) assert.equal(prefix(`${word}_min`, `${word}_max`, `${word}_avg`), "");
  const join = { name: "order.customer", parent: "order" };
  const field = columnField({ name: "c_segment", type: "VARCHAR" }, join, "c_");
  assert.deepEqual([field.name, field.label], ["order.customer.c_segment", "customer segment"]);
});
