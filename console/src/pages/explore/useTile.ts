import { query, Result } from "../../lib/api";
import { useLoad } from "../../lib/hooks";
import { Scope } from "./scope";

export const LIVE_MS = 5_000;

export interface Executed {
  sql: string;
  result: Result;
}
export type Run = (sql: string) => Promise<unknown[][]>;

// The statements name the page's zone themselves, and must not depend on the one that the user's role has set.
const OPTIONS = { numbers: "text", settings: { timezone: "UTC" } } as const;

const running = new Map<string, { result: Promise<Result>; controller: AbortController; readers: number }>();

/** Tiles that need the same statement at the same time share its request, which ends when the last has left. */
function sharedQuery(sql: string, signal: AbortSignal): Promise<Result> {
  signal.throwIfAborted();
  const controller = new AbortController();
  const entry = running.get(sql) ?? { result: query(sql, OPTIONS, controller.signal), controller, readers: 0 };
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

/** Loads when `keys` change, and repeatedly on a live page. Keeps the statements that it ran, for the tile's footer. */
export function useTile<T>(scope: Scope, keys: unknown[], load: (run: Run) => Promise<T>) {
  return useLoad(
    async (signal) => {
      const started: Promise<Executed>[] = [];
      const value = await load(async (sql) => {
        const executed = sharedQuery(sql, signal).then((result) => ({ sql, result }));
        started.push(executed);
        return (await executed).result.rows;
      });
      return { value, executed: await Promise.all(started) };
    },
    [JSON.stringify(keys), scope.isLive],
    scope.isLive ? LIVE_MS : undefined,
  );
}

/** Null also for NaN and the infinities, which have no place on an axis. */
export const toNumber = (value: unknown) => (value != null && Number.isFinite(Number(value)) ? Number(value) : null);
