// What to do about an obstacle, by its code. The planner's own list gives each code's clause.
import definitions from "../../../../Sources/Plugins/AccelerationBasics/plan/obstacles.def";

const listed = [...definitions.matchAll(/^OBSTACLE\((\w+),\s*"(.*)"\)$/gm)].map(([, code, clause]) => [code, clause]);

/** With `%s` for a subject. Three codes are only a subject in that list, and `ShapePlan` has the last three. */
export const CLAUSES = [
  ...listed.filter(([, clause]) => clause !== "%s"),
  ["NO_REPLICA", "a holder has no current replica of %s"],
  ["FEW_ROWS", "%s has fewer than %s rows"],
  ["MANY_GROUPS", "it has nearly as many groups as rows"],
  ["MANY_GROUPS", "it has too many groups"],
  ["PLAIN_IS_FASTER", "the plain plan of its shape took %s"],
  ["ANSWER_DIFFERED", "an accelerated answer of its shape differed from the plain one"],
  ["ANSWER_DIFFERED", "its shape runs in the reference mode, since accelerated and plain answers differed from that"],
];

const pattern = (clause: string) =>
  new RegExp(`^${clause.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replaceAll("%s", ".+")}$`, "s");
// A subject may be another clause, so the longest clause that fits the whole text is the right one.
const PATTERNS = [...CLAUSES]
  .sort((a, b) => b[1].length - a[1].length)
  .map(([code, clause]) => ({ code, pattern: pattern(clause) }));

export const codeOf = (obstacle: string) => PATTERNS.find(({ pattern }) => pattern.test(obstacle))?.code;

const AT_SOURCE =
  "Compute that part at the source or in a materialized view. Stored subqueries lists those that are kept.";
const UNIQUE_KEY = "Join by a unique key of the smaller relation, or add its columns to the larger one at the source.";
const FASTER_PLAN = "None is needed: the server has chosen the faster plan.";

/** A code is left out unless its cure holds for every statement that can have it. */
export const CURES: Record<string, string | undefined> = {
  VOLATILE: "Use now() or current_date instead of clock_timestamp(), and do not sample with random().",
  UNMERGEABLE: "Build the figure from sums, counts, minima and maxima, which are kept for each epoch.",
  MANY_GROUPS: "Group by fewer keys, or by keys with fewer values.",
  FEW_ROWS: "Its scan is fast, so it needs no rollup.",
  FAILS_ON_HIDDEN_ROWS:
    "Compute the expression as a column at the source. Work that could fail on other customers' rows is not shared.",
  BARRIER: AT_SOURCE,
  NOT_ONE_SCAN: AT_SOURCE,
  UNDERIVABLE: AT_SOURCE,
  NO_JOIN_KEY: UNIQUE_KEY,
  JOIN_KEY_REPEATS: UNIQUE_KEY,
  READS_PARTNERS: UNIQUE_KEY,
  NESTED_KEY: "Group by a field of the value instead.",
  NO_REPLICA: "Give the smaller dataset a copy at each worker: ALTER DATASET … SET (replicas = 'all').",
  NO_AGGREGATE: "Narrow the time range, or index the column that it filters by.",
  TURNED_OFF: "Take it out of disabled_rewrites.",
  ANSWER_DIFFERED: "Report this statement as a bug. It runs without acceleration so that its answers stay right.",
  SMALL_DIMENSIONS: FASTER_PLAN,
  PLAIN_IS_FASTER: FASTER_PLAN,
};

export const cureOf = (obstacle: string): string | undefined => CURES[codeOf(obstacle) ?? ""];
