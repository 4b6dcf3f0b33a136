// What the host of an embedded page sends.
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

export interface FrameOptions {
  theme: "light" | "dark" | "auto";
  exports: boolean;
  /** The page is as high as its content, and tells the host how high that is. */
  fitsContent: boolean;
}

/** From the frame's URL: `?theme=dark&export=off&height=auto`. Other parameters may be a proxy's. */
export function parseFrameOptions(search: string): FrameOptions {
  const given = new URLSearchParams(search);
  function choice<T extends string>(name: string, ...values: T[]): T {
    const value = values.find((one) => one === (given.get(name) ?? values[0]));
    if (!value) throw new Error(`The frame's parameter ${name} must be one of ${values.join(", ")}.`);
    return value;
  }
  return {
    theme: choice("theme", "light", "dark", "auto"),
    exports: choice("export", "on", "off") === "on",
    fitsContent: choice("height", "frame", "auto") === "auto",
  };
}
