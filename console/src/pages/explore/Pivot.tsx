// The ranking measure by two dimensions. Totals come from the server, since averages and unique counts do not add up.
import { Empty, ErrorNote, Note } from "../../components/basics";
import { Field, isGroupable } from "./fields";
import { columnText } from "./measures";
import { Scope } from "./pageTypes";
import { FieldSelect, RankSelect } from "./pickers";
import { toValue } from "./ranking";
import { ExploreState } from "./state";
import { pivotSQL, topSQL, totalSQL, withValues } from "./statements";
import { Statements, ValueLabel } from "./tileParts";
import { Run, toNumber, useTile } from "./useTile";

const [ROWS_MAX, COLUMNS_MAX] = [50, 12];

async function loadPivot(run: Run, scope: Scope, rowField: Field, columnField: Field) {
  const { rank } = scope;
  async function axis(field: Field, limit: number) {
    const found = await run(topSQL({ scope }, field, [rank], limit + 1));
    const entries = found.slice(0, limit).map(([value, total]) => ({ value: toValue(value), total: toNumber(total) }));
    return { entries, values: entries.map(({ value }) => value), hasMore: found.length > limit };
  }
  const [rows, columns, [[total]]] = await Promise.all([
    axis(rowField, ROWS_MAX),
    axis(columnField, COLUMNS_MAX),
    run(totalSQL({ scope }, [rank])),
  ]);
  const shown = withValues(withValues(scope, rowField, rows.values), columnField, columns.values);
  const found = rows.values.length ? await run(pivotSQL(shown, rowField, columnField)) : [];
  const cells = new Map(found.map(([a, b, number]) => [JSON.stringify([a, b].map(toValue)), toNumber(number)]));
  const largest = Math.max(0, ...[...cells.values()].map((number) => Math.abs(number ?? 0)));
  return { rank, rows, columns, cells, largest, total: toNumber(total) };
}

function PivotTable({ scope, rowField, columnField }: { scope: Scope; rowField: Field; columnField: Field }) {
  const keys = [pivotSQL(scope, rowField, columnField)];
  const { data, error, isLoading } = useTile(scope, keys, (run) => loadPivot(run, scope, rowField, columnField));
  if (error || !data) return error ? <ErrorNote error={error} /> : <Note>Loading…</Note>;
  const { rank, rows, columns, cells, largest, total } = data.value;
  if (!rows.entries.length) return <Note>No rows match.</Note>;
  const text = columnText(rank, [...cells.values()]);
  const cell = (key: string, number: number | null | undefined, isShaded = false) => (
    <td key={key} className={isShaded ? "number shaded" : "number total"} title={String(number ?? "")}>
      {isShaded && <i style={{ opacity: largest && (0.4 * Math.abs(number ?? 0)) / largest }} />}
      {text(number)}
    </td>
  );
  return (
    <div aria-busy={isLoading}>
      <div className="scroller">
        <table>
          <thead>
            <tr>
              <th>{rowField.label}</th>
              {columns.values.map((value) => (
                <th key={JSON.stringify(value)} className="number" scope="col">
                  <ValueLabel value={value} />
                </th>
              ))}
              <th className="number">All</th>
            </tr>
          </thead>
          <tbody>
            {rows.entries.map((row) => (
              <tr key={JSON.stringify(row.value)}>
                <td>
                  <ValueLabel value={row.value} />
                </td>
                {columns.values
                  .map((value) => JSON.stringify([row.value, value]))
                  .map((key) => cell(key, cells.get(key), true))}
                {cell("all", row.total)}
              </tr>
            ))}
            <tr>
              <td className="total">All</td>
              {columns.entries.map((column) => cell(JSON.stringify(column.value), column.total))}
              {cell("all", total)}
            </tr>
          </tbody>
        </table>
      </div>
      <footer className="row note muted">
        <span className="grow">
          {(rows.hasMore || columns.hasMore) &&
            `Up to ${ROWS_MAX} rows and ${COLUMNS_MAX} columns are shown. "All" includes the others.`}
        </span>
        <Statements title="the pivot" executed={data.executed} />
      </footer>
    </div>
  );
}

export function Pivot({ scope, update }: { scope: Scope; update: (change: Partial<ExploreState>) => void }) {
  const [rows, columns] = scope.pivot;
  const fields = scope.fields.filter(isGroupable);
  return (
    <section className="card pivot" aria-label="Pivot">
      <header className="row filters">
        <RankSelect label={scope.isPublished ? "Figure" : "Measure"} scope={scope} update={update} />
        <FieldSelect label="Down" fields={fields} value={rows} onChange={(pivotRows) => update({ pivotRows })} />
        <FieldSelect
          label="Across"
          fields={fields}
          value={columns}
          onChange={(pivotColumns) => update({ pivotColumns })}
        />
      </header>
      {rows && columns && rows.name !== columns.name ? (
        <PivotTable scope={scope} rowField={rows} columnField={columns} />
      ) : (
        <Empty icon="table" title={`Choose two ${scope.isPublished ? "breakdowns" : "dimensions"}`}>
          One goes down, and another across.
        </Empty>
      )}
    </section>
  );
}
