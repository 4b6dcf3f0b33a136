import assert from "node:assert/strict";
import test from "node:test";
import { signedPercent } from "../src/lib/format";
import { boundsOfDays, findBounds } from "../src/pages/explore/bounds";
import { bucketLabel, customRange, defaultRange, parseTime, resolveRange, timeText } from "../src/pages/explore/time";

const DAY = 86_400_000;
const NOW = parseTime("2026-12-01 10:30");

const extent = (first, last, more = {}) => ({
  first: parseTime(first),
  last: parseTime(last),
  hasClock: last.includes(":"),
  resolution: last.includes(":") ? "minute" : "day",
  now: NOW,
  ...more,
});

function periods(range, of, comparison = "previous") {
  const { current, previous, compared } = resolveRange(range, of, comparison);
  return [current, previous, compared].flatMap((period) => (period ? customRange(period) : []));
}

test("the previous period ends as far into its last day as the newest row is", () => {
  const live = extent("2026-03-01 00:00", "2026-03-15 01:50");
  assert.equal(defaultRange(live), "7d");
  assert.deepEqual(periods("7d", live), ["2026-03-09/2026-03-16", "2026-03-02/2026-03-08T01:51"]);
});

test("a constant rate has the same number of rows in both periods", () => {
  const times = Array.from({ length: 30_000 }, (_, index) => parseTime("2026-03-01") + index * 600_000);
  const live = extent("2026-03-01 00:00", timeText(times.at(-1)));
  const rows = ({ start, end }) => times.filter((time) => time >= start && time < end).length;
  for (const range of ["1h", "24h", "7d", "14d", "30d", "90d", "mtd", "2026-09-20/2026-09-30"]) {
    const { current, previous } = resolveRange(range, live, "previous");
    assert.equal(rows(previous), rows(current), range);
  }
});

test("days are compared with the same weekdays, and months with months", () => {
  const daily = extent("2023-01-01", "2026-02-28");
  assert.deepEqual(periods("30d", daily), ["2026-01-30/2026-03-01", "2025-12-26/2026-01-25"]);
  assert.deepEqual(periods("7d", daily, "year"), ["2026-02-22/2026-03-01", "2025-02-23/2025-03-02"]);
  assert.deepEqual(periods("mtd", daily), ["2026-02-01/2026-03-01", "2026-01-01/2026-01-29"]);
  assert.equal(periods("2025-06-01/2025-07-01", daily, "year")[1], "2024-06-01/2024-07-01");
  assert.equal(periods("12m", extent("2023-01-01", "2026-02-10"))[1], "2024-03-01/2025-02-11");
  assert.equal(periods("12m", extent("2020-01-31", "2025-02-28", { resolution: "month" }))[1], "2023-03-01/2024-03-01");
  assert.equal(periods("7d", daily, "off").length, 1);
});

test("a date column's today is shown, but not compared", () => {
  const expected = ["2026-11-25/2026-12-02", "2026-11-18/2026-11-24", "2026-11-25/2026-12-01"];
  assert.deepEqual(periods("7d", extent("2026-01-01", "2026-12-01")), expected);
  assert.deepEqual(periods("7d", extent("2026-01-01 00:00", "2026-12-01 10:30", { followsClock: true })), expected);
});

test("the default range has a whole previous period", () => {
  assert.equal(defaultRange(extent("2024-01-20", "2025-12-31")), "90d");
  assert.equal(defaultRange(extent("2024-01-02", "2025-12-31")), "12m");
  assert.equal(defaultRange(extent("2025-12-20", "2025-12-31")), "all");
});

/** 100 rows on each of 40 days up to `last`, and these other days with their rows. */
function bounds(last, others, undated = 0) {
  const usual = Array.from({ length: 40 }, (_, index) => [timeText(parseTime(last) - index * DAY).slice(0, 10), 100]);
  const days = [...usual, ...others].sort().map(([day, rows]) => [day, day, day, rows]);
  const dated = days.reduce((total, day) => total + day[3], 0);
  const { recent: _, ...found } = findBounds([dated + undated, dated], days, [...days].reverse(), NOW);
  return { ...found, first: timeText(found.first).slice(0, 10), last: timeText(found.last).slice(0, 10) };
}

test("a few rows far from the others do not move the bounds", () => {
  const odd = [
    ["2204-01-01", 1],
    ["2025-06-01", 2],
    ["9999-12-31", 900],
    ["infinity", 1],
    ["1970-01-01", 3],
  ];
  const expected = { first: "2024-01-22", last: "2024-03-01", resolution: "day", undated: 7, earlier: 3, later: 904 };
  assert.deepEqual(bounds("2024-03-01", odd, 7), expected);
  assert.equal(bounds("2026-12-01", [["2026-12-10", 1]]).last, "2026-12-01");
});

test("stray rows on the days beside a file's own do not move the bounds, and a quiet day does", () => {
  const { first, last, earlier, later } = bounds("2024-03-01", [
    ["2024-01-21", 2],
    ["2024-03-02", 9],
    ["2024-03-03", 1],
  ]);
  assert.deepEqual([first, last, earlier, later], ["2024-01-22", "2024-03-01", 2, 10]);
  assert.equal(bounds("2024-03-01", [["2024-03-02", 20]]).last, "2024-03-02");
});

test("many rows, and today's rows after a pause, are no outliers", () => {
  assert.equal(bounds("2024-03-01", [["2027-06-01", 500]]).last, "2027-06-01");
  assert.equal(bounds("2024-03-01", [["2026-11-30", 1]]).last, "2026-11-30");
});

test("labels", () => {
  assert.equal(bucketLabel(parseTime("2025-03-03"), "week", "year"), "Mar 3, 2025");
  assert.deepEqual([-0.0001, 0, 0.25, -0.013].map(signedPercent), ["≈0%", "0%", "+25%", "−1.3%"]);
});

test("one list of all days gives the bounds, and counts the rows without a time", () => {
  const days = Array.from({ length: 120 }, (_, index) => {
    const day = new Date(Date.UTC(2020, 0, 1 + index)).toISOString().slice(0, 10);
    return [day, `${day} 01:30:00`, `${day} 22:10:00`, "10"];
  });
  const fromEdges = findBounds([1_207, 1_200], days.slice(0, 50), days.slice(70).reverse(), NOW);
  assert.deepEqual(boundsOfDays([...days, [null, null, null, "7"]], NOW), fromEdges);
  assert.equal(fromEdges.undated, 7);
  assert.ok(Number.isNaN(boundsOfDays([], NOW).first));
});
