import { Result } from "./api";
import { cellText } from "./format";

/** An apostrophe keeps a spreadsheet from running text as a formula. Signed numbers need none. */
function field(value: unknown): string {
  if (value == null) return "";
  const text = cellText(value);
  const safe = /^[\s\p{Cc}]*[=+\-@]/u.test(text) && Number.isNaN(Number(text)) ? `'${text}` : text;
  return /^$|[",;\p{Cc}]/u.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

/** Saves the rows at hand: running the statement again could repeat a write. */
export function downloadCSV({ columns, rows }: Result) {
  const lines = [columns.map(({ name }) => name), ...rows].map((row) => `${row.map(field).join(",")}\r\n`);
  // Excel takes a file for UTF-8 only with a byte order mark.
  const href = URL.createObjectURL(new Blob(["\ufeff", lines.join("")], { type: "text/csv" }));
  Object.assign(document.createElement("a"), { href, download: "result.csv" }).click();
  URL.revokeObjectURL(href);
}
