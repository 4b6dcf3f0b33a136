import { cellText } from "./format";

/** An apostrophe keeps a spreadsheet from running text as a formula. Signed numbers need none. */
function field(value: unknown): string {
  if (value == null) return "";
  const text = cellText(value);
  const safe = /^[\s\p{Cc}]*[=+\-@]/u.test(text) && Number.isNaN(Number(text)) ? `'${text}` : text;
  return /^$|[",;\p{Cc}]/u.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

export function downloadFile(name: string, parts: BlobPart[]) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/** Saves the rows at hand: running the statement again could repeat a write. */
export function downloadCSV({ columns, rows }: { columns: { name: string }[]; rows: unknown[][] }, title = "result") {
  const lines = [columns.map(({ name }) => name), ...rows].map((row) => `${row.map(field).join(",")}\r\n`);
  // Excel takes a file for UTF-8 only with a byte order mark.
  downloadFile(`${title}.csv`, ["\ufeff", lines.join("")]);
}
