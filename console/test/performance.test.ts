import assert from "node:assert/strict";
import test from "node:test";
import { atAllWorkers, mergeShapes, Statement } from "../src/pages/performance/statements";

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
