import assert from "node:assert/strict";
import test from "node:test";
import { listDifference } from "../src/lib/sql";
import { policiesOf } from "../src/pages/access/access";
import { periodsOf, presetDays, rangeOfDays } from "../src/pages/usage/usage";

test("presets cross the end of a year, and a range has each of its periods", () => {
  const now = new Date("2027-01-03T23:30:00Z");
  assert.deepEqual(presetDays("Last month", now), ["2026-12-01", "2026-12-31"]);
  assert.deepEqual(presetDays("Last 7 days", now), ["2026-12-28", "2027-01-03"]);
  const ends = (preset) => {
    const periods = periodsOf(rangeOfDays(presetDays(preset, now)));
    return [periods.length, periods[0], periods.at(-1)];
  };
  assert.deepEqual(ends("Today"), [24, "2027-01-03 00:00", "2027-01-03 23:00"]);
  assert.deepEqual(ends("Last month"), [31, "2026-12-01", "2026-12-31"]);
  assert.deepEqual(ends("Last 12 months"), [12, "2026-02", "2027-01"]);
  for (const first of ["2027-01-04", "", "0002-01-01"]) assert.throws(() => rangeOfDays([first, "2027-01-03"]));
});

test("a reader gets the policies for reading of PUBLIC and of all their groups", () => {
  const roles = [{ name: "ana", groups: ["team"] }, { name: "team", groups: ["unit"] }];
  const policy = (policy, role, changes = {}) =>
    ({ schema: "s", name: "t", policy, roles: [role], command: "ALL", condition: "x", is_permissive: true,
       ...changes });
  const policies = [
    policy("a", "unit"),
    policy("b", "public", { is_permissive: false }),
    policy("c", "other"),
    policy("d", "ana", { command: "UPDATE" }),
    policy("e", "ana", { schema: "public" }),
  ];
  const found = policiesOf({ schema: "s", name: "t", role: "ana" }, roles, policies);
  assert.deepEqual(found, { permissive: [policies[0]], restrictive: [policies[1]] });
});

test("two lists of columns give their difference", () => {
  const before = 'id BIGINT, "a, b" DECIMAL(10,2), day DATE';
  assert.deepEqual(listDifference(before, `${before}, note VARCHAR`), [[], ["note VARCHAR"]]);
  assert.deepEqual(listDifference(before, before.replace("10", "12")),
    [['"a, b" DECIMAL(10,2)'], ['"a, b" DECIMAL(12,2)']]);
  assert.deepEqual(listDifference("a DATE, b DATE, c DATE", "a DATE, c DATE, b DATE")[1], ["c DATE", "b DATE"]);
});
