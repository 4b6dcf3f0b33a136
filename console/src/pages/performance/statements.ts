// Logged statements in an operator's words: who sent one, which tile it is, and what would make it faster.
import { select } from "../../lib/api";
import { count } from "../../lib/format";
import { attempt } from "../../lib/hooks";
import { codeOf, cureOf } from "./obstacles";

export interface Sender {
  tenant: string;
  user: string;
  page: string | null;
  /** The claims of the page's token, as JSON. */
  visitor: string | null;
}

/** A shape with its totals, or a single run. Columns that this user may not see are null. */
export interface Statement extends Sender {
  fingerprint: string;
  query: string | null;
  route: string;
  obstacle: string | null;
  error: string | null;
  calls: number;
  cpu_ms: number | null;
  mean_elapsed_ms: number;
  max_elapsed_ms: number;
  /** Of a shape: the most that one of its recent runs read. */
  scanned_rows?: number | null;
}

const REDACTED = "<insufficient privilege>";

/** Rows of a system table, with null for what this user may not see. */
export async function selectVisible<Row>(sql: string): Promise<Row[]> {
  const visible = ([name, value]: [string, unknown]) => [name, String(value).startsWith(REDACTED) ? null : value];
  return (await select<object>(sql)).map((row) => Object.fromEntries(Object.entries(row).map(visible)));
}

/** In a cluster, the same query over the rows of all workers. */
export const atAllWorkers = (sql: string, systemTables: Set<string>): string =>
  sql.replace(/FROM leibrix\.(\w+)/g, (from, name) =>
    systemTables.has(`cluster_${name}`) ? `FROM leibrix.cluster_${name}` : from,
  );

export const shapeKey = ({ tenant, user, page, fingerprint }: Statement): string =>
  JSON.stringify([tenant, user, page, fingerprint]);

/** Adds up what several workers have counted of a shape. Its text and reader are those of the slowest run. */
export function mergeShapes(shapes: Statement[]): Statement[] {
  const merged = new Map<string, Statement>();
  for (const shape of shapes) {
    const other = merged.get(shapeKey(shape));
    if (!other) {
      merged.set(shapeKey(shape), shape);
      continue;
    }
    const calls = shape.calls + other.calls;
    merged.set(shapeKey(shape), {
      ...(shape.max_elapsed_ms > other.max_elapsed_ms ? shape : other),
      calls,
      cpu_ms: (shape.cpu_ms ?? 0) + (other.cpu_ms ?? 0),
      mean_elapsed_ms: (shape.mean_elapsed_ms * shape.calls + other.mean_elapsed_ms * other.calls) / calls,
    });
  }
  return [...merged.values()];
}

/** The tokens of an embedding site all have this user. */
export const isSiteVisitor = ({ user }: Sender): boolean => user.startsWith("visitor\t");

export const claimsOf = ({ visitor }: Sender): Record<string, unknown> =>
  attempt(() => JSON.parse(visitor ?? "{}")).value ?? {};

/** A visitor is known by their locked filters, or else by their other claims. */
export function readerText(sender: Sender): string {
  const { leibrix_filters: filters, sub, ...others } = claimsOf(sender);
  const claims = Object.entries(filters ?? others).filter(([name]) => name !== "iss" && name !== "aud");
  const names = [isSiteVisitor(sender) ? sub : sender.user, ...claims.map(([name, value]) => `${name} = ${value}`)];
  return names.filter(Boolean).join(", ") || "a visitor";
}

export const senderText = (sender: Sender): string => [sender.page, readerText(sender)].filter(Boolean).join(": ");

const CHORES: [statement: RegExp, title: string][] = [
  [/^SELECT 1 AS "repeated key"/, "Check that a join's key is unique"],
  [/^SELECT (count\(\*\), count\(|CAST\(.* AS date\), min\().*\nFROM +["(]/, "A page's first and last dates"],
  [/^SELECT "#row"/, "A page's sample of rows"],
  [/^SELECT [^\n]* FROM +\(SELECT "#0"[^\n]* LIMIT 1000$/, "A page's search for columns with one value"],
];

/** The tile that a statement of Explore is for, by its form in explore/statements.ts. Undefined for any other. */
export function tileTitle(logged: string): string | undefined {
  // The server wraps a visitor's statement whose result has an enum.
  const sql = / FROM \((SELECT .*)\) AS "#result" /s.exec(logged)?.[1] ?? logged;
  const chore = CHORES.find(([pattern]) => pattern.test(sql));
  if (chore) return chore[1];
  const items = /^SELECT ((?:(?!\nFROM ).)*)\nFROM +["(]/s.exec(sql)?.[1].split(",\n  ") ?? [];
  const titles = items.map((item) => /\(.* AS "((?:[^"]|"")*)"$/s.exec(item)?.[1].replaceAll('""', '"'));
  const measures = titles.filter(Boolean).join(", ");
  if (!measures || sql.includes('"is_current"')) return undefined;
  if (sql.endsWith("\nORDER BY 1")) return `${measures} over time`;
  const keys = items.filter((_, index) => !titles[index]);
  if (!keys.length) return measures;
  // A leaderboard filters by its own values only to fetch their figures for the comparison.
  const where = sql.split("\nWHERE ")[1] ?? "";
  const isFollowUp = /\nLIMIT \d+$/.test(sql) && [" IN (", " = "].some((test) => where.includes(keys[0] + test));
  return `${measures} by ${keys.join(" and ").replace(/["()]/g, "")}${isFollowUp ? ", for the comparison" : ""}`;
}

const WAIT_MS_MIN = 100;
/** Plain columns take about a tenth of this. Below the least time, planning would count too much. */
const COSTLY_ROWS = { msPerMillion: 250, msMin: 100 };
const REUSING_ROUTES = ["cache", "rollup", "partials", "point"];
/** CPU time of a run that nobody would notice. */
const CHEAP_MS_MAX = 10;
const CATALOG = /\b(FROM|JOIN)\s+\(*"?((pg_catalog|information_schema|leibrix)"?\.|pg_\w+)/i;

/** The likeliest cause of its time. */
export function diagnose(statement: Statement): { cause: string; cure?: string } {
  const { obstacle, route, error, calls, cpu_ms, mean_elapsed_ms, scanned_rows, query } = statement;
  if (error) return { cause: `it failed: ${error}` };
  if (route === "source" || route === "split") {
    return { cause: "it read the source", cure: "Raise dataset_memory, load fewer columns, or set retain." };
  }
  // An obstacle costs CPU time, so its cure would not help a statement that used little. One that used much keeps
  // its own cause on a busy server too, since it is what the others wait for.
  const runMS = (cpu_ms ?? 0) / calls;
  if (cpu_ms !== null && runMS < COSTLY_ROWS.msMin && mean_elapsed_ms > WAIT_MS_MIN + 4 * runMS) {
    const cure = "See under Usage what else ran, and under Tenants whether a quota is used up.";
    return { cause: "it mostly waited", cure: obstacle ? `${cure} Besides, ${obstacle}.` : cure };
  }
  if (CATALOG.test(query ?? "")) return { cause: "it read the catalog, as tools do to list tables and columns" };
  if (!obstacle && REUSING_ROUTES.includes(route)) return { cause: "its latest run reused earlier work" };
  if (cpu_ms !== null && runMS < CHEAP_MS_MAX) return { cause: "each run is cheap", cure: "No cure is needed." };
  if (obstacle && codeOf(obstacle) === "NO_AGGREGATE" && !/\b(WHERE|LIMIT)\b/i.test(query ?? "")) {
    return { cause: "it returns all of its rows", cure: "Aggregate them in the query, or add a filter or a LIMIT." };
  }
  if (obstacle) return { cause: obstacle, cure: cureOf(obstacle) };
  if (/percentile_|median\(|count\(DISTINCT/i.test(query ?? "")) {
    return {
      cause: "no rollup holds a percentile or a large distinct count, so each run reads its rows",
      cure: "Shorten the time range, or show a sum or an average instead.",
    };
  }
  if (scanned_rows && runMS > Math.max(COSTLY_ROWS.msMin, (COSTLY_ROWS.msPerMillion * scanned_rows) / 1e6)) {
    return {
      cause: "it computes much for each row that it reads",
      cure: "Look for a costly expression, join or window in it or in its view, and compute that at the source.",
    };
  }
  if (scanned_rows === 0) return { cause: "it scanned no stored rows, so its time went into planning and computing" };
  const cause = `it scanned ${scanned_rows ? count(scanned_rows) : "its"} rows`;
  if (calls === 1) return { cause, cure: "Rollups and indexes are built only for a statement that repeats." };
  return { cause, cure: "Open it to see why no rollup or index was used." };
}
