// Each column's missing values, distinct values, range and distribution. A column is profiled when it scrolls into
// view, so a table of a thousand columns costs no more than a screen of them.
import { useEffect, useRef, useState } from "react";
import { Column, query } from "../lib/api";
import { isInteger, kindOf, readableColumns, RelationName, relationSQL } from "../lib/columns";
import { amount, cellText, count, percent, plural } from "../lib/format";
import { useLoad } from "../lib/hooks";
import { identifier } from "../lib/sql";
import { ErrorNote, Note } from "./basics";

/** Above this, distinct values are estimated; the most frequent ones are listed only for fewer of them. */
const EXACT_ROWS_MAX = 1_000_000;
const BINS = 32;
const TOP_VALUES = 3;

interface Profile {
  rows: number;
  filled: number;
  distinct?: number;
  least?: string;
  most?: string;
  mean?: number;
  bins?: { rows: number; about: string }[];
  top?: [value: string, rows: number][];
}

type Run = (sql: string) => Promise<unknown[][]>;

async function histogram(run: Run, from: string, column: Column): Promise<Profile["bins"]> {
  const isTime = kindOf(column) === "time";
  const name = identifier(column.name);
  const value = `CAST(${isTime ? `date_part('epoch', ${name})` : name} AS double precision)`;
  // Leaves out NULL, NaN and the infinities.
  const finite = `${from} WHERE ${value} BETWEEN -1e300 AND 1e300`;
  const [least, most] = (await run(`SELECT min(${value}), max(${value}) ${finite}`))[0].map(Number);
  if (!(least < most)) return undefined;
  const unit = isInteger(column) ? 1 : column.type === "DATE" ? 86_400 : 0;
  // Bins of whole units, or some would hold one value more than their neighbours.
  const width = unit ? unit * Math.ceil((most - least + unit) / unit / BINS) : (most - least) / BINS;
  const length = unit ? Math.floor((most - least) / width) + 1 : BINS;
  const bin = `least(floor((${value} - (${least.toExponential()})) / ${width.toExponential()}), ${length - 1})`;
  const found = new Map(
    (await run(`SELECT ${bin}, count(*) ${finite} GROUP BY 1`)).map(([a, b]) => [Number(a), Number(b)]),
  );
  const label = (at: number) => (isTime ? new Date(at * 1_000).toUTCString().slice(5, 22) : amount(at));
  return Array.from({ length }, (_, index) => {
    const rows = found.get(index) ?? 0;
    return { rows, about: `${plural(rows, "row")} from ${label(least + index * width)}` };
  });
}

async function loadProfile(
  relation: RelationName,
  column: Column,
  rowCount: number,
  signal: AbortSignal,
): Promise<Profile> {
  const run: Run = async (sql) => (await query(sql, { numbers: "text" }, signal)).rows;
  const [kind, name, from] = [kindOf(column), identifier(column.name), `FROM ${relationSQL(relation)}`];
  const parts = ["count(*)", `count(${name})`];
  if (kind !== "other")
    parts.push(rowCount > EXACT_ROWS_MAX ? `approx_count_distinct(${name})` : `count(DISTINCT ${name})`);
  if (kind === "number" || kind === "time") parts.push(`min(${name})`, `max(${name})`);
  if (kind === "number") parts.push(`avg(${name})`);
  const [rows, filled, distinct, least, most, mean] = (await run(`SELECT ${parts.join(", ")} ${from}`))[0] as string[];
  const profile: Profile = { rows: Number(rows), filled: Number(filled) };
  if (kind === "other" || !profile.filled) return profile;
  profile.distinct = Math.min(Number(distinct), profile.filled);
  if (kind !== "category") {
    const bins = await histogram(run, from, column);
    return {
      ...profile,
      least: cellText(least),
      most: cellText(most),
      mean: mean == null ? undefined : Number(mean),
      bins,
    };
  }
  if (profile.distinct > EXACT_ROWS_MAX) return profile;
  const top = await run(
    `SELECT ${name}, count(*) ${from} WHERE ${name} IS NOT NULL GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${TOP_VALUES}`,
  );
  return { ...profile, top: top.map(([value, times]) => [cellText(value), Number(times)]) };
}

function Distribution({ profile: { bins, top, filled } }: { profile: Profile }) {
  if (top) {
    const values = top.map(([value, rows]) => (
      <div key={value} className="row ranked">
        <i style={{ width: `${(100 * rows) / filled}%` }} />
        <span className="grow clip">{value.slice(0, 200) || "(empty)"}</span>
        <span className="muted">{percent(rows / filled)}</span>
      </div>
    ));
    return <div className="top-values">{values}</div>;
  }
  const tallest = Math.max(...(bins?.map(({ rows }) => rows) ?? []));
  const bars = bins?.map(({ rows, about }, index) => (
    <div key={index} title={about}>
      {rows > 0 && <i style={{ height: `${(100 * rows) / tallest}%` }} />}
    </div>
  ));
  return bars ? (
    <div className="histogram" role="img" aria-label="Histogram">
      {bars}
    </div>
  ) : null;
}

function ColumnRow({ relation, column, rowCount }: { relation: RelationName; column: Column; rowCount: number }) {
  const row = useRef<HTMLTableRowElement>(null);
  const [wasSeen, setSeen] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => entries.some((entry) => entry.isIntersecting) && setSeen(true),
    );
    observer.observe(row.current!);
    return () => observer.disconnect();
  }, []);
  const { data, error } = useLoad(
    async (signal) => (wasSeen ? loadProfile(relation, column, rowCount, signal) : undefined),
    [wasSeen],
  );
  const bound = (text?: string) => (
    <td className="number" title={text}>
      {text?.replace(/(:\d\d)\.\d+/, "$1")}
    </td>
  );
  return (
    <tr ref={row} aria-label={column.name}>
      <td title={column.type}>
        <strong className="clip">{column.name}</strong>
        <small className="muted clip">{column.type}</small>
      </td>
      {!data ? (
        <td colSpan={6} className={error ? "bad" : "muted"}>
          {error?.message ?? "…"}
        </td>
      ) : (
        <>
          <td
            className={data.filled < data.rows ? "number busy" : "number muted"}
            title={plural(data.rows - data.filled, "row")}
          >
            {percent(1 - data.filled / data.rows)}
          </td>
          <td className="number">
            {data.distinct !== undefined && `${rowCount > EXACT_ROWS_MAX ? "≈ " : ""}${count(data.distinct)}`}
          </td>
          {bound(data.least)}
          {bound(data.most)}
          <td className="number">{data.mean !== undefined && amount(data.mean)}</td>
          <td>
            <Distribution profile={data} />
          </td>
        </>
      )}
    </tr>
  );
}

export function ColumnProfiles({ relation }: { relation: RelationName }) {
  const { data, error } = useLoad(async (signal) => {
    const columns = await readableColumns(relation, signal);
    const { rows } = await query(`SELECT count(*) FROM ${relationSQL(relation)}`, {}, signal);
    return { columns, rowCount: Number(rows[0][0]) };
  }, []);
  if (!data) return error ? <ErrorNote error={error} /> : <Note>Loading…</Note>;
  return (
    <div className="profiles">
      <table>
        <thead>
          <tr>
            <th>
              {plural(data.columns.length, "column")}, {plural(data.rowCount, "row")}
            </th>
            {["NULL", "Distinct", "Minimum", "Maximum", "Mean"].map((title) => (
              <th key={title} className="number">
                {title}
              </th>
            ))}
            <th>Distribution</th>
          </tr>
        </thead>
        <tbody>
          {data.columns.map((column) => (
            <ColumnRow key={column.name} relation={relation} column={column} rowCount={data.rowCount} />
          ))}
        </tbody>
      </table>
    </div>
  );
}
