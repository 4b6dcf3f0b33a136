type Amount = number | null | undefined;

const formatter = (format: (value: number) => string) => (value: Amount) => value == null ? "–" : format(value);

export const DEFAULT_LOCALE = "en-US";
/** The locale of numbers and dates. The host of an embedded page may choose another before anything is shown. */
export let locale = DEFAULT_LOCALE;
export const setLocale = (tag: string) => void (locale = tag);

const formats = new Map<string, Intl.NumberFormat>();

function formatOf(options: Intl.NumberFormatOptions): Intl.NumberFormat {
  const key = locale + JSON.stringify(options);
  return formats.get(key) ?? formats.set(key, new Intl.NumberFormat(locale, options)).get(key)!;
}

const numberFormat = (options: Intl.NumberFormatOptions) => (value: number) => formatOf(options).format(value);
const places = (decimals: number) => ({ minimumFractionDigits: decimals, maximumFractionDigits: decimals });
const currencyOf = (format = "") => (/^[A-Z]{3}$/.test(format) ? { style: "currency", currency: format } : {});

/** German has no short form for thousands, and a rounded 123.000 would pass for the exact number. */
function abbreviated(value: number, format?: string, minimumSignificantDigits?: number): string {
  const currency = currencyOf(format);
  const short = formatOf({ ...currency, notation: "compact", minimumSignificantDigits, maximumSignificantDigits: 3 });
  const isShort = Math.abs(value) < 1_000 || short.formatToParts(value).some(({ type }) => type === "compact");
  return (isShort ? short : formatOf({ ...currency, ...places(0) })).format(value);
}

export const count = formatter(numberFormat({ maximumFractionDigits: 0 }));
export const compact = formatter(abbreviated);
export const fixed = (value: number, decimals: number, format?: string) =>
  numberFormat({ ...currencyOf(format), ...places(decimals) })(value);
export const decimalSeparator = () => formatOf({}).formatToParts(0.5).find(({ type }) => type === "decimal")!.value;
/** Two, or as many as the currency has. */
export const decimalsOf = (format?: string) =>
  "currency" in currencyOf(format) ? formatOf(currencyOf(format)).resolvedOptions().maximumFractionDigits : 2;

const short = (value: number) => abbreviated(value, undefined, 3);
const [cents, digits] = [numberFormat({ maximumFractionDigits: 2 }), numberFormat({ maximumSignificantDigits: 3 })];
const percentage = (fraction: number, decimals = 0) =>
  numberFormat({ style: "percent", ...places(decimals) })(fraction);

/** A measure's value: in full below `compactFrom`, with fewer decimals the larger it is. */
export function amount(value: Amount, compactFrom = 1_000_000): string {
  if (value == null) return "–";
  const size = Math.abs(value);
  if (size >= 1e15 || size > 0 && size < 1e-4) return value.toExponential(2);
  return (size >= compactFrom ? short : size >= 1_000 ? count : size >= 1 ? cents : digits)(value);
}

export const percent = formatter((fraction) => {
  if (!Number.isFinite(fraction)) return "–";
  if (fraction > 0 && fraction < 0.0005) return `<${percentage(0.001, 1)}`;
  if (fraction < 1 && fraction >= 0.995) return `>${percentage(0.99)}`;
  if (fraction >= 10) return `${compact(100 * fraction)}%`;
  return percentage(fraction, fraction && fraction < 0.0995 ? 1 : 0);
});

export function signedPercent(fraction: number): string {
  if (Math.abs(fraction) < 0.0005) return (fraction ? "≈" : "") + percentage(0);
  return (fraction > 0 ? "+" : "−") + percent(Math.abs(fraction));
}

/** In a model's format: integer, decimal, percent, or a currency's code. */
export function formatted(value: number, format: string, compactFrom = 1_000_000): string {
  if (format === "percent") return numberFormat({ style: "percent", maximumFractionDigits: 1 })(value);
  if (Math.abs(value) >= compactFrom) return abbreviated(value, format);
  const hasDecimals = format === "decimal" || (format !== "integer" && Math.abs(value) < 1_000);
  return fixed(value, hasDecimals ? decimalsOf(format) : 0, format);
}

export const bytes = formatter((value) => {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${Number((value / 1024 ** power).toFixed(1))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
});

export const duration = formatter((ms) => {
  const units = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "min"], [1_000, "s"]] as const;
  const [size, unit] = units.find(([least]) => ms >= least) ?? [1, "ms"];
  return `${Number((ms / size).toFixed(ms < 1 ? 2 : ms < 10 * size ? 1 : 0))} ${unit}`;
});

export const plural = (amount: number, noun: string) => `${count(amount)} ${noun}${amount === 1 ? "" : "s"}`;

/** The server words its reasons as clauses. */
export const sentence = (clause: string) => `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;

/** A timestamp of the server's, to the second; midnight is left out. */
export const moment = (time: string | null) => time?.slice(0, 19).replace("T", " ").replace(" 00:00:00", "") ?? "–";

export const cellText = (value: unknown) =>
  value == null ? "NULL" : typeof value === "object" ? JSON.stringify(value) : String(value);

export const isNumeric = (type: string) =>
  /^(U?(TINY|SMALL|BIG|HUGE)INT|U?INTEGER|FLOAT|DOUBLE|(DECIMAL|\w*NUMERIC)(\(.*\))?)$/i.test(type);

export const sum = (values: Amount[]) => values.reduce<number>((total, value) => total + (value ?? 0), 0);
