import { createContext, useContext, useEffect, useState } from "react";
import { Failure } from "./api";

export interface User { name: string; tenant: string; is_administrator: boolean }

export const SessionContext = createContext<{ user: User; systemTables: Set<string> }>(null!);
export const ThemeContext = createContext("light");
export const useSession = () => useContext(SessionContext);

export interface Loaded<T> { data?: T; error?: Failure; isLoading: boolean }

/** Loads when `keys` change, and again `everyMS` after each answer while the page is visible. Old data stays shown. */
export function useLoad<T>(load: (signal: AbortSignal) => Promise<T>, keys: unknown[], everyMS?: number) {
  const [state, setState] = useState<Loaded<T>>({ isLoading: true });
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    const controller = new AbortController();
    let timer = 0;
    const schedule = () => { timer = setTimeout(() => document.hidden ? schedule() : run(), everyMS); };
    async function run() {
      const outcome = await load(controller.signal).then((data) => ({ data }), (error: Failure) => ({ error }));
      if (controller.signal.aborted) return;
      setState(({ data }) => ({ data, ...outcome, isLoading: false }));
      if (everyMS) schedule();
    }
    setState((old) => ({ ...old, isLoading: true }));
    run();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [...keys, reloads]);
  return { ...state, reload: () => setReloads((number) => number + 1) };
}

/** For what a button starts. */
export function useAction() {
  const [state, setState] = useState<{ isBusy: boolean; error?: Failure }>({ isBusy: false });
  async function run(action: () => Promise<unknown>) {
    setState({ isBusy: true });
    setState({ isBusy: false, error: await action().then(() => undefined, (error: Failure) => error) });
  }
  return { ...state, run };
}

/** State that this browser remembers; `saved` chooses the part of it that may be stored. */
export function useStored<T>(key: string, initial: T, saved = (value: T) => value) {
  const [value, setValue] = useState<T>(() => JSON.parse(localStorage.getItem(key) ?? "null") ?? initial);
  useEffect(() => {
    try {
      localStorage.setItem(key, JSON.stringify(saved(value)));
    } catch {
      // The storage is full: the value lasts until the page is closed.
    }
  }, [key, value]);
  return [value, setValue] as const;
}

/** The value once it has stopped changing, for a search that asks the server. */
export function useDebounced<T>(value: T): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), 250);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

/** For an error that is to be shown beside the page, not in its place. */
export function attempt<T>(compute: () => T): { value?: T; error?: Failure } {
  try {
    return { value: compute() };
  } catch (error) {
    return { error: error as Failure };
  }
}

export function useWindowEvent<E extends Event>(name: string, listener: (event: E) => void) {
  useEffect(() => {
    addEventListener(name, listener as EventListener);
    return () => removeEventListener(name, listener as EventListener);
  });
}

/** Names the browser's tab while the component is shown. */
export function useTitle(title: string) {
  useEffect(() => {
    const before = document.title;
    document.title = `${title} · Leibrix`;
    return () => {
      if (document.title === `${title} · Leibrix`) document.title = before;
    };
  }, [title]);
}

/** Adds a statement to the editor and shows it. Not through the URL: a link must not put SQL before a user. */
export function openInEditor(sql: string) {
  location.hash = "query";
  dispatchEvent(new CustomEvent("open-sql", { detail: sql }));
}
