// The parameters of /embed. Each is checked against a closed form, so none can carry markup or a style of its own.
import { attempt } from "../../lib/hooks";

export interface FrameOptions {
  theme: "light" | "dark" | "auto";
  exports: boolean;
  /** The page is as high as its content, and tells the host how high that is. */
  fitsContent: boolean;
  hasTitle: boolean;
  /** As `#rrggbb`. */
  accent?: string;
  /** A CSS list of font families. */
  font?: string;
  locale?: string;
  zone?: string;
}

const LENGTH_MAX = 200;
const GENERIC_FAMILY = /^((ui-)?(serif|sans-serif|monospace)|ui-rounded|system-ui|cursive|-apple-system)$/i;

function parseAccent(text: string): string | undefined {
  const digits = /^#?([\da-f]{3}|[\da-f]{6})$/i.exec(text)?.[1];
  return digits && `#${digits.length === 3 ? digits.replace(/./g, "$&$&") : digits}`;
}

function parseFont(text: string): string | undefined {
  const names = text.split(",").map((name) => /^(["']?)([\p{L}\p{N} _-]+)\1$/u.exec(name.trim())?.[2] ?? "");
  if (names.includes("")) return undefined;
  return names.map((name) => (GENERIC_FAMILY.test(name) ? name : `"${name}"`)).join(", ");
}

const parseLocale = (text: string): string | undefined =>
  text === "auto" ? navigator.language : Intl.NumberFormat.supportedLocalesOf(text)[0];

/** Browsers also take offsets such as +01:00, whose sign SQL reads the other way round. */
function parseZone(text: string): string | undefined {
  if (text === "auto") {
    // A browser that cannot tell its zone reports none, or Etc/Unknown, which it then refuses itself.
    return attempt(() => parseZone(new Intl.DateTimeFormat().resolvedOptions().timeZone ?? "")).value ?? "UTC";
  }
  if (!/^[a-z][\w/+-]*$/i.test(text)) return undefined;
  return new Intl.DateTimeFormat("en-US", { timeZone: text }).resolvedOptions().timeZone;
}

/** From the frame's URL: `?theme=dark&accent=0a7d55&locale=de-DE`. Other parameters may be a proxy's. */
export function parseFrameOptions(search: string): FrameOptions {
  const given = new URLSearchParams(search);
  function checked<T>(name: string, parse: (text: string) => T | undefined, expected: string): T | undefined {
    const text = given.get(name);
    if (text === null) return undefined;
    const value = text.length <= LENGTH_MAX && attempt(() => parse(text)).value;
    if (!value) throw new Error(`The frame's parameter ${name} must be ${expected}.`);
    return value;
  }
  const choice = <T extends string>(name: string, ...values: T[]): T =>
    checked(name, (text) => values.find((one) => one === text), `one of ${values.join(", ")}`) ?? values[0];
  return {
    theme: choice("theme", "light", "dark", "auto"),
    exports: choice("export", "on", "off") === "on",
    fitsContent: choice("height", "frame", "auto") === "auto",
    hasTitle: choice("title", "on", "off") === "on",
    accent: checked("accent", parseAccent, "a hexadecimal colour without its #, such as 0a7d55"),
    font: checked("font", parseFont, "a list of font families, such as Georgia,serif"),
    locale: checked("locale", parseLocale, "auto, or a language tag such as de-DE"),
    zone: checked("timezone", parseZone, "auto, or the name of a time zone such as Europe/Berlin"),
  };
}

/** The values of the style sheets' variables. */
export function styleVariables({ accent, font }: FrameOptions): Record<string, string> {
  const variables: Record<string, string> = font ? { "--font": `${font}, system-ui, sans-serif` } : {};
  if (!accent) return variables;
  const [red, green, blue] = [1, 3, 5].map((start) => parseInt(accent.slice(start, start + 2), 16));
  const isLight = 0.299 * red + 0.587 * green + 0.114 * blue > 150;
  const button = { "--brand": accent, "--on-brand": isLight ? "#000" : "#fff" };
  return { ...variables, ...button, "--accent": accent, "--accent-soft": `${accent}22` };
}
