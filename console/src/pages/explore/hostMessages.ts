// What the host of an embedded page sends, and is told.
import { Filter, parseFilter } from "./state";

const TRANSIENT_CLAIMS = ["exp", "iat", "nbf", "jti"];

/** The same for a token and its renewal. Only the server checks a token; this decides whether to clear the screen. */
export function viewerOf(token: string): string {
  try {
    const claims = JSON.parse(atob(token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/")));
    return JSON.stringify(Object.entries(claims).filter(([name]) => !TRANSIENT_CLAIMS.includes(name)));
  } catch {
    return token;
  }
}

const KINDS = ["in", "not", "between", "contains"];

/** From `[{ column: "country", in: ["DE"] }, { column: "price", between: [10, null] }]`. */
export function parseHostFilters(filters: unknown): Filter[] {
  const invalid = Object.assign(new Error("The host page sent filters that cannot be read."), {
    hint: `Each has a column, and one of ${KINDS.join(", ")}.`,
  });
  if (!Array.isArray(filters)) throw invalid;
  const parsed = filters.map((filter) => {
    const { column, ...rest } = filter ?? {};
    const [kind, ...others] = Object.keys(rest);
    if (typeof column !== "string" || !KINDS.includes(kind) || others.length) throw invalid;
    const values = [rest[kind]].flat().map((value) => (typeof value === "object" ? value : String(value)));
    try {
      return parseFilter(kind, JSON.stringify([column, ...values]));
    } catch {
      throw invalid;
    }
  });
  if (new Set(parsed.map(({ column }) => column)).size < parsed.length) throw invalid;
  return parsed;
}

/** In the form that `parseHostFilters` reads, so that a host can keep them and send them back. */
export const formatHostFilters = (filters: Filter[]): object[] =>
  filters.map(({ column, excludes, values, range, text }) => {
    if (range) return { column, between: range };
    return text === undefined ? { column, [excludes ? "not" : "in"]: values } : { column, contains: text };
  });

/** Undefined for anything but a JSON Web Token, such as the login page of a site whose session has ended. */
export const parseToken = (text: unknown): string | undefined =>
  typeof text === "string" ? /^[\w=-]+\.[\w=-]+\.[\w=-]+$/.exec(text.trim())?.[0] : undefined;
