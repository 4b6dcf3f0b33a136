// CSV files of all that matches a page, not only of what it shows.
import { request } from "../../lib/api";
import { isInteger, relationTitle } from "../../lib/columns";
import { downloadCSV, downloadFile } from "../../lib/csv";
import { count } from "../../lib/format";
import { Field } from "./fields";
import { Scope } from "./pageTypes";
import { toValue } from "./ranking";
import { rowsSQL, topSQL, withoutValues, withText } from "./statements";
import { customRange, Period } from "./time";
import { checkJoins, pageQuery, QUERY_OPTIONS } from "./useTile";

const VALUES_MAX = 100_000;

function fileName({ relation, time }: Scope, what: string): string {
  const period = time && time.range !== "all" ? customRange(time.current).replace("/", " to ") : "";
  return `${relationTitle(relation)} ${what} ${period}`.trim();
}

export async function exportRows(scope: Scope) {
  const sql = rowsSQL(scope);
  await checkJoins(scope, sql, new AbortController().signal);
  const body = JSON.stringify({ sql, settings: QUERY_OPTIONS.settings });
  const response = await request("POST", "/query", { body, accept: "text/csv" });
  const rows = await response.blob().catch(() => Promise.reject(new Error("The export ended before its last row.")));
  downloadFile(`${fileName(scope, "rows")}.csv`, ["\ufeff", rows]);
}

/** Every value with all measures, in the current and the previous period. */
export async function exportDimension(page: Scope, dimension: Field, search: string) {
  const scope = withText(withoutValues(page, dimension), dimension, search);
  const { measures, rank, time } = scope;
  async function load(period?: Period) {
    const sql = topSQL({ scope, period }, dimension, measures, VALUES_MAX + 1, measures.indexOf(rank));
    const { columns, rows } = await pageQuery(scope, sql, new AbortController().signal);
    if (rows.length > VALUES_MAX) {
      const error = new Error(`An export is limited to ${count(VALUES_MAX)} values.`);
      throw Object.assign(error, { hint: "Filter the page, or export its rows." });
    }
    // The last digits of a floating-point sum are noise: 45568.23909999996.
    const rounded = (cell: unknown, index: number) =>
      typeof cell === "number" && !isInteger(columns[index + 1]) ? Number(cell.toPrecision(12)) : cell;
    return new Map(rows.map(([value, ...cells]) => [toValue(value), cells.map(rounded)]));
  }
  const periods = [
    { suffix: "", period: undefined },
    ...(time?.compared ? [{ suffix: " (complete part)", period: time.compared }] : []),
    ...(time?.previous ? [{ suffix: " (previous)", period: time.previous }] : []),
  ];
  const tables = await Promise.all(periods.map(({ period }) => load(period)));
  const values = new Set(tables.flatMap((table) => [...table.keys()]));
  const empty = measures.map((measure) => measure.empty);
  const names = [dimension.label, ...periods.flatMap(({ suffix }) => measures.map(({ title }) => title + suffix))];
  const rows = [...values].map((value) => [value, ...tables.flatMap((table) => table.get(value) ?? empty)]);
  downloadCSV({ columns: names.map((name) => ({ name })), rows }, fileName(scope, `by ${dimension.label}`));
}
