import assert from "node:assert/strict";
import test from "node:test";
import { amount, DEFAULT_LOCALE, percent, setLocale } from "../src/lib/format";
import { findConstants, PROBED_ROWS } from "../src/pages/explore/constants";
import { columnField } from "../src/pages/explore/fields";
import { parseFrameOptions } from "../src/pages/explore/frameOptions";
import { formatHostFilters, parseHostFilters } from "../src/pages/explore/hostMessages";
import { columnText } from "../src/pages/explore/measures";
import { diagnose, tileTitle } from "../src/pages/performance/statements";

test("the frame takes a colour, fonts, a locale and a zone, and nothing else in their place", () => {
  const given = "?accent=%230a5&font='Open Sans',serif&locale=de-de&timezone=europe/berlin";
  const { accent, font, locale, zone } = parseFrameOptions(given);
  assert.deepEqual([accent, font, locale, zone], ["#00aa55", '"Open Sans", serif', "de-DE", "Europe/Berlin"]);
  for (const name of ["accent", "font", "locale", "timezone", "title"]) {
    for (const value of ["", "fff;top:0", 'a"}', "url(x)", "<b>", "+01:00", "a\\", "a".repeat(201)]) {
      assert.throws(() => parseFrameOptions(`?${new URLSearchParams({ [name]: value })}`), new RegExp(name));
    }
  }
});

test("a browser that does not know its zone gets UTC", () => {
  const before = process.env.TZ;
  for (const [system, zone] of [["Asia/Tokyo", "Asia/Tokyo"], ["Etc/Unknown", "UTC"], ["", "UTC"]]) {
    process.env.TZ = system;
    assert.equal(parseFrameOptions("?timezone=auto").zone, zone);
  }
  process.env.TZ = before ?? "UTC";
});

test("a statement that mostly waited is not blamed on its obstacle", () => {
  const run = { route: "local", obstacle: "dataset t has fewer than 50000 rows", calls: 1, mean_elapsed_ms: 520 };
  assert.equal(diagnose({ ...run, cpu_ms: 12 }).cause, "it mostly waited");
  assert.match(diagnose({ ...run, cpu_ms: 12 }).cure, /has fewer than/);
  assert.equal(diagnose({ ...run, cpu_ms: 500 }).cause, run.obstacle);
  assert.equal(diagnose({ ...run, cpu_ms: 700, mean_elapsed_ms: 4_900 }).cause, run.obstacle);
});

test("much CPU time for few rows is blamed on what is computed for each", () => {
  const run = { route: "local", calls: 2, cpu_ms: 616, mean_elapsed_ms: 400 };
  assert.match(diagnose({ ...run, scanned_rows: 400_000 }).cause, /for each row/);
  assert.equal(diagnose({ ...run, scanned_rows: 40_000_000 }).cause, "it scanned 40,000,000 rows");
});

test("the statements of one leaderboard have different titles", () => {
  const rows = `FROM  (SELECT "#0"."risk" FROM "public"."sales" AS "#0" WHERE "#0"."risk" = 'low') AS "sales"`;
  const board = (where) => `SELECT "risk",\n  sum("n") AS "Total"\n${rows}\nWHERE ${where}\nGROUP BY 1\nLIMIT 8`;
  assert.equal(tileTitle(board(`"n" > 1`)), "Total by risk");
  assert.equal(tileTitle(board(`"risk" IN ('low', 'high')`)), "Total by risk, for the comparison");
  assert.match(tileTitle(`SELECT "risk" ${rows} LIMIT 1000`), /one value/);
});

test("a host can send back the filters that it was told", () => {
  const filters = [
    { column: "a", in: ["x", null] },
    { column: "b", not: ["y"] },
    { column: "c", between: ["1", null] },
    { column: "d", contains: "z" },
  ];
  assert.deepEqual(formatHostFilters(parseHostFilters(filters)), filters);
});

test("a column has one number of decimals, and German thousands are not rounded", () => {
  const column = (format, ...figures) => figures.map(columnText({ format }, figures));
  assert.deepEqual(column("EUR", 1038.2, 972.93), ["€1,038", "€973"]);
  assert.deepEqual(column("EUR", 1038.2, 0.4, null), ["€1,038.20", "€0.40", "–"]);
  assert.deepEqual(column("EUR", 2_910_000, 94_407), ["€2.91M", "€94.4K"]);
  assert.deepEqual(column(undefined, 12, 3), ["12", "3"]);
  assert.deepEqual(column(undefined, 1_230_000, 50_266), ["1.23M", "50.3K"]);
  assert.deepEqual(column(undefined, 211.4, 140), ["211.4", "140.0"]);
  setLocale("de-DE");
  const texts = [amount(123_456, 1_000), amount(2_500_000), percent(0.025)];
  assert.deepEqual(texts, ["123.456", "2,50\xa0Mio.", "2,5\xa0%"]);
  setLocale(DEFAULT_LOCALE);
});

test("a field is constant if the lock determines it, or if all rows agree and not just the first", async () => {
  const relation = { schema: "public", name: "t" };
  const join = { name: "shop", relation, parent: "", columns: ["shop_id"], referenced: ["id"] };
  const fields = [["shop_id"], ["same"], ["late"], ["city", join]].map(([name, of]) =>
    columnField({ name, type: "VARCHAR" }, of),
  );
  const answers = [Array(PROBED_ROWS).fill(["a", "b"]), [["a", "b"], ["a", "c"]]];
  const [source, grouped] = [{ relation, joins: [join] }, ["same", "late", "shop.city"]];
  const { names } = await findConstants(async () => answers.shift(), source, fields, ["shop_id"], grouped);
  assert.deepEqual(names, ["shop_id", "same", "shop.city"]);
});
