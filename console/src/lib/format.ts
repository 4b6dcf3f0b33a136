type Amount = number | null | undefined;

const formatter = (format: (value: number) => string) => (value: Amount) => value == null ? "–" : format(value);

export const count = formatter(new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 }).format);
export const compact = formatter(
  new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 }).format);

const numberFormat = (options: Intl.NumberFormatOptions) => new Intl.NumberFormat("en-US", options).format;
const short = numberFormat({ notation: "compact", minimumSignificantDigits: 3, maximumSignificantDigits: 3 });
const [cents, digits] = [numberFormat({ maximumFractionDigits: 2 }), numberFormat({ maximumSignificantDigits: 3 })];

/** A measure's value: in full below `compactFrom`, with fewer decimals the larger it is. */
export function amount(value: Amount, compactFrom = 1_000_000): string {
  if (value == null) return "–";
  const size = Math.abs(value);
  if (size >= 1e15 || size > 0 && size < 1e-4) return value.toExponential(2);
  return (size >= compactFrom ? short : size >= 1_000 ? count : size >= 1 ? cents : digits)(value);
}

export const percent = formatter((fraction) => {
  if (!Number.isFinite(fraction)) return "–";
  if (fraction > 0 && fraction < 0.0005) return "<0.1%";
  if (fraction < 1 && fraction >= 0.995) return ">99%";
  if (fraction >= 10) return `${compact(100 * fraction)}%`;
  return `${(100 * fraction).toFixed(fraction && fraction < 0.0995 ? 1 : 0)}%`;
});

export function signedPercent(fraction: number): string {
  if (Math.abs(fraction) < 0.0005) return fraction ? "≈0%" : "0%";
  return (fraction > 0 ? "+" : "−") + percent(Math.abs(fraction));
}

/** In a model's format: integer, decimal, percent, or a currency's code. */
export function formatted(value: number, format: string, compactFrom = 1_000_000): string {
  if (format === "percent") return numberFormat({ style: "percent", maximumFractionDigits: 1 })(value);
  const currency = /^[A-Z]{3}$/.test(format) ? { style: "currency", currency: format } : undefined;
  if (Math.abs(value) >= compactFrom) {
    return numberFormat({ ...currency, notation: "compact", maximumSignificantDigits: 3 })(value);
  }
  if (currency && Math.abs(value) < 1_000) return numberFormat(currency)(value);
  const decimals = format === "decimal" ? 2 : 0;
  return numberFormat({ ...currency, minimumFractionDigits: decimals, maximumFractionDigits: decimals })(value);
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

/** A timestamp of the server's, to the second; midnight is left out. */
export const moment = (time: string | null) => time?.slice(0, 19).replace("T", " ").replace(" 00:00:00", "") ?? "–";

export const cellText = (value: unknown) =>
  value == null ? "NULL" : typeof value === "object" ? JSON.stringify(value) : String(value);

export const isNumeric = (type: string) =>
  /^(U?(TINY|SMALL|BIG|HUGE)INT|U?INTEGER|FLOAT|DOUBLE|(DECIMAL|\w*NUMERIC)(\(.*\))?)$/i.test(type);

export const sum = (values: Amount[]) => values.reduce<number>((total, value) => total + (value ?? 0), 0);
