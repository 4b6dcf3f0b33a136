import { Column } from "../../lib/api";
import { kindOf } from "../../lib/columns";
import { identifier } from "../../lib/sql";
import { Aggregate, AGGREGATES, Measure } from "./state";

const percentile = (fraction: number) => (column: string) =>
  `percentile_cont(${fraction}) WITHIN GROUP (ORDER BY ${column})`;

const DEFINITIONS: Record<Aggregate, { title: string; sql: (column: string) => string }> = {
  count: { title: "Rows", sql: () => "count(*)" },
  sum: { title: "Total", sql: (column) => `sum(${column})` },
  avg: { title: "Average", sql: (column) => `avg(${column})` },
  min: { title: "Minimum", sql: (column) => `min(${column})` },
  max: { title: "Maximum", sql: (column) => `max(${column})` },
  unique: { title: "Unique", sql: (column) => `count(DISTINCT ${column})` },
  p50: { title: "Median", sql: percentile(0.5) },
  p90: { title: "p90", sql: percentile(0.9) },
  p95: { title: "p95", sql: percentile(0.95) },
  p99: { title: "p99", sql: percentile(0.99) },
};

export const measureTitle = ({ aggregate, column }: Measure) => `${DEFINITIONS[aggregate].title} ${column}`.trim();
export const measureSQL = ({ aggregate, column }: Measure) => DEFINITIONS[aggregate].sql(identifier(column));

/** The parts add up to the whole, so a share of the total means something. */
export const isAdditive = ({ aggregate }: Measure) => aggregate === "count" || aggregate === "sum";

/** Its value where there are no rows. */
export const emptyValue = (measure: Measure) => (isAdditive(measure) || measure.aggregate === "unique" ? 0 : null);

/** Rollups hold these, so they share one statement. Each other measure has its own, and delays no other tile. */
export const isSimple = ({ aggregate }: Measure) => ["count", "sum", "avg", "min", "max"].includes(aggregate);

export function measuresOf(column: Column): Measure[] {
  const kind = kindOf(column);
  const aggregates = kind === "number" ? AGGREGATES.slice(1) : kind === "other" ? [] : ["unique" as const];
  return aggregates.map((aggregate) => ({ aggregate, column: column.name }));
}
