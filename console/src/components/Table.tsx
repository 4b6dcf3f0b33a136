import { ReactNode, useState } from "react";
import { count } from "../lib/format";
import { Note } from "./basics";

const PAGE_ROWS = 100;

interface Props<Row> {
  rows: Row[];
  /** Each heading with its cell. */
  columns: Record<string, (row: Row) => ReactNode>;
  /** Headings of the columns that are aligned to the right. */
  numeric?: string[];
  empty?: string;
  selected?: Row;
}

export function Table<Row>({ rows, columns, numeric = [], empty, selected }: Props<Row>) {
  const [limit, setLimit] = useState(PAGE_ROWS);
  if (!rows.length) return <Note>{empty}</Note>;
  const headings = Object.keys(columns);
  const align = (heading: string) => numeric.includes(heading) ? "number" : undefined;
  return (
    <div className="table">
      <table>
        <thead><tr>{headings.map((heading) => <th key={heading} className={align(heading)}>{heading}</th>)}</tr></thead>
        <tbody>
          {rows.slice(0, limit).map((row, index) => (
            <tr key={index} className={row === selected ? "selected" : undefined}>
              {headings.map((heading) => (
                <td key={heading} className={align(heading)} data-heading={heading}>{columns[heading](row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > limit && (
        <button className="link note" onClick={() => setLimit(limit * 2)}>Show more of {count(rows.length)}</button>
      )}
    </div>
  );
}
