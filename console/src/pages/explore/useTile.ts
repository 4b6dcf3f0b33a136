import { createContext, useContext, useEffect } from "react";
import { query, Result } from "../../lib/api";
import { relationTitle } from "../../lib/columns";
import { useLoad } from "../../lib/hooks";
import { Scope, Source } from "./pageTypes";
import { duplicateKeySQL, joinedRowsSQL, joinHead } from "./statements";

export const LIVE_MS = 5_000;

export interface Executed {
  sql: string;
  result: Result;
}
export type Run = (sql: string) => Promise<unknown[][]>;

// The statements name the page's zone themselves, and must not depend on the one that the user's role has set.
export const QUERY_OPTIONS = { numbers: "text", settings: { timezone: "UTC" } } as const;

const running = new Map<string, { result: Promise<Result>; controller: AbortController; readers: number }>();

/** Tiles that need the same statement at the same time share its request, which ends when the last has left. */
function sharedQuery(sql: string, signal: AbortSignal): Promise<Result> {
  signal.throwIfAborted();
  const controller = new AbortController();
  const entry = running.get(sql) ?? { result: query(sql, QUERY_OPTIONS, controller.signal), controller, readers: 0 };
  const forget = () => running.get(sql) === entry && running.delete(sql);
  const leave = () => --entry.readers === 0 && forget() && entry.controller.abort();
  running.set(sql, entry);
  entry.readers++;
  signal.addEventListener("abort", leave);
  return entry.result.finally(() => {
    signal.removeEventListener("abort", leave);
    forget();
  });
}

/** False also if rows were written between the two counts. */
async function keepsRowCount({ relation, joins }: Source, signal: AbortSignal): Promise<boolean> {
  const counts = [[], joins].map((list) => sharedQuery(joinedRowsSQL(relation, list), signal));
  const [own, joined] = await Promise.all(counts);
  return own.rows[0][0] === joined.rows[0][0];
}

/** A key that no constraint keeps unique may have got a duplicate since the page opened, which would multiply sums. */
export async function checkJoins(source: Source, sql: string, signal: AbortSignal) {
  const unsure = source.joins.filter((join) => !join.isConstrained && sql.includes(joinHead(join)));
  if (unsure.length && source.isPublished && (await keepsRowCount(source, signal))) return;
  const checks = unsure.map(async ({ relation, referenced }) => {
    if (!(await sharedQuery(duplicateKeySQL(relation, referenced), signal)).rows.length) return;
    const error = new Error(`${relationTitle(relation)} has several rows with the same ${referenced.join(", ")}.`);
    throw Object.assign(error, {
      hint: "Joining it would count rows twice. Remove the duplicates, or its columns here.",
    });
  });
  await Promise.all(checks);
}

export async function pageQuery(source: Source, sql: string, signal: AbortSignal): Promise<Result> {
  return (await Promise.all([sharedQuery(sql, signal), checkJoins(source, sql, signal)]))[0];
}

/** Tells the page of a shown result's warnings. Returns the function that withdraws them. */
export const WarningsContext = createContext<(messages: string[]) => (() => void) | void>(() => {});

const loading = new Set<Promise<unknown>>();

/** When no tile that is loading now still is. */
export const tilesSettled = () => Promise.allSettled([...loading]);

/**
 * Loads when `keys` change, and at each tick of a live page, whose tiles then show their answers together. Keeps the
 * statements that it ran, for the tile's footer.
 */
export function useTile<T>(scope: Scope, keys: unknown[], load: (run: Run) => Promise<T>) {
  const key = JSON.stringify(keys);
  const loaded = useLoad(
    async (signal) => {
      const started: Promise<Executed>[] = [];
      const work = load(async (sql) => {
        const executed = pageQuery(scope, sql, signal).then((result) => ({ sql, result }));
        started.push(executed);
        return (await executed).result.rows;
      });
      loading.add(work);
      const value = await work.finally(() => loading.delete(work));
      if (scope.tick) await tilesSettled();
      return { key, value, executed: await Promise.all(started) };
    },
    [key, scope.tick],
  );
  const warn = useContext(WarningsContext);
  useEffect(() => {
    const warnings = loaded.data?.executed.flatMap(({ result }) => result.warnings ?? []) ?? [];
    return warnings.length ? warn(warnings.map(({ message }) => message)) : undefined;
  }, [loaded.data]);
  return { ...loaded, isLoading: loaded.isLoading && loaded.data?.key !== key };
}

/** Null also for NaN and the infinities, which have no place on an axis. */
export const toNumber = (value: unknown) => (value != null && Number.isFinite(Number(value)) ? Number(value) : null);
