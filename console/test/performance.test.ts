import assert from "node:assert/strict";
import test from "node:test";
import { CLAUSES, codeOf, cureOf, CURES } from "../src/pages/performance/obstacles";
import { atAllWorkers, diagnose, mergeShapes, Statement } from "../src/pages/performance/statements";

test("a query reads the tables of all workers where there are such", () => {
  const sql = "SELECT 1 FROM leibrix.memory UNION SELECT 2 FROM leibrix.tables";
  assert.equal(atAllWorkers(sql, new Set(["memory"])), sql);
  assert.equal(atAllWorkers(sql, new Set(["cluster_memory"])), sql.replace("memory", "cluster_memory"));
});

test("workers' totals of a shape add up, and keep the slowest text", () => {
  const shape = (fingerprint: string, calls: number, ms: number) =>
    ({ fingerprint, calls, query: `${ms}`, cpu_ms: ms, mean_elapsed_ms: ms, max_elapsed_ms: ms } as Statement);
  assert.deepEqual(mergeShapes([shape("a", 1, 50), shape("b", 1, 7), shape("a", 3, 10)]), [
    { ...shape("a", 4, 50), cpu_ms: 60, mean_elapsed_ms: 20 },
    shape("b", 1, 7),
  ]);
});

test("each obstacle's clause gives its own code, whatever its subject, and each cure has an obstacle", () => {
  assert.ok(CLAUSES.length > 50);
  for (const [code, clause] of CLAUSES) assert.equal(codeOf(clause.replaceAll("%s", "volatile_joins")), code);
  const few = "a join or subquery cannot be looked up by a key, and without that table t has fewer than 50000 rows";
  assert.equal(codeOf(few), "FEW_ROWS_BELOW_JOIN");
  assert.deepEqual(Object.keys(CURES).filter((code) => !CLAUSES.some(([known]) => known === code)), []);
});

test("an obstacle gets no other's cure", () => {
  assert.match(cureOf("mode() cannot be merged from sums and counts"), /^Build the figure/);
  assert.match(cureOf("dataset hits has fewer than 50000 rows"), /^Its scan is fast/);
  const ofJoin = "a join or subquery cannot be looked up by a key, and grouped by its columns it has too many groups";
  const withoutCure = [ofJoin, "policy_facts has too many rows", "it is new"];
  assert.deepEqual(withoutCure.map(cureOf), [undefined, undefined, undefined]);
});

test("a cure fits its statement, and catalog queries and cheap ones get none", () => {
  const slow = { query: "SELECT sum(x) FROM t", route: "local", calls: 2, cpu_ms: 400, mean_elapsed_ms: 200 };
  const cure = (changes) => diagnose({ ...slow, ...changes } as Statement).cure;
  const obstacle = "no aggregate reads its rows";
  const cures = [
    cure({}),
    cure({ calls: 1 }),
    cure({ obstacle, query: "SELECT * FROM t" }),
    cure({ obstacle, query: "SELECT * FROM t WHERE x = 1" }),
  ];
  assert.equal(new Set(cures.filter(Boolean)).size, cures.length);
  for (const query of ["select * from pg_class", "SELECT 1\nFROM\n  information_schema.columns"]) {
    assert.equal(cure({ query }), undefined);
  }
  assert.equal(cure({ query: "SELECT pg_catalog.sum(x) FROM t" }), cures[0]);
  assert.equal(cure({ obstacle, cpu_ms: 4, mean_elapsed_ms: 2 }), "No cure is needed.");
  assert.equal(cure({ scanned_rows: 0 }), undefined);
});
