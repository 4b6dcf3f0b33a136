// A dashboard over the demo's data. Each tile sends the plain SQL that a BI tool would.
import { ReactNode, useState } from "react";
import { Card, ErrorNote, Note, Page, Select, Tabs, Timing } from "../components/basics";
import { IconButton } from "../components/Icon";
import { Plot, PlotKind } from "../components/Plot";
import { query } from "../lib/api";
import { cellText, compact, count, duration } from "../lib/format";
import { openInEditor, useLoad } from "../lib/hooks";
import { literal } from "../lib/sql";

const DAYS = 180;
const RANGES = [7, 30, 90, DAYS].map((days) => `${days} days`);
const WITH_PRODUCTS = "visits JOIN products ON products.product_id = visits.product_id";
const FILTERS = { country: "Country", device: "Device", channel: "Channel" };

const day = (index: number) => new Date(Date.UTC(2026, 0, 1 + index)).toISOString().slice(0, 10);

export async function hasSampleData(): Promise<boolean> {
  const { rows } = await query(`
    SELECT 1 FROM information_schema.columns WHERE table_schema = 'public' AND table_name || '.' || column_name
      IN ('visits.visited_at', 'visits.channel', 'visits.duration_ms', 'visits.revenue', 'products.category')`);
  return rows.length === 5;
}

function loadChoices(): Promise<string[][]> {
  return Promise.all(Object.keys(FILTERS).map(async (column) => {
    const { rows } = await query(`SELECT ${column}, count(*) FROM visits GROUP BY 1 ORDER BY 1`);
    return rows.flatMap(([value]) => value == null ? [] : [String(value)]);
  }));
}

function Tile({ title, sql, draw }: { title: string; sql: string; draw: (rows: unknown[][]) => ReactNode }) {
  const { data, error, isLoading } = useLoad((signal) => query(sql, {}, signal), [sql]);
  const actions = (
    <>
      {data && !error && <Timing result={data} />}
      <IconButton name="api" label="Open its SQL" onClick={() => openInEditor(sql)} />
    </>
  );
  return (
    <Card title={title} actions={actions}>
      <div className="tile" aria-busy={isLoading}>
        <ErrorNote error={error} />
        {data && !error && (data.rows.length ? draw(data.rows) : <Note>No visits match the filters.</Note>)}
      </div>
    </Card>
  );
}

export function DashboardPage() {
  const choices = useLoad(loadChoices, []);
  const [range, setRange] = useState("90 days");
  const [filters, setFilters] = useState<Record<string, string>>({});
  const start = day(DAYS - parseInt(range));
  const where = [
    `WHERE visited_at >= TIMESTAMP '${start}' AND visited_at < TIMESTAMP '${day(DAYS)}'`,
    ...Object.entries(filters).filter(([, value]) => value).sort().map(([key, value]) => `${key} = ${literal(value)}`),
  ].join("\n  AND ");
  const toggle = (column: string, value: string) =>
    setFilters((old) => ({ ...old, [column]: old[column] === value ? "" : value }));

  const figure = (title: string, measure: string, format: (value: number) => string) => (
    <Tile
      title={title} sql={`SELECT ${measure}\nFROM visits\n${where}`}
      draw={([[value]]) => <p className="figure">{value == null ? "–" : format(Number(value))}</p>}
    />
  );

  function chart(title: string, kind: PlotKind, dimension: string, measure: string, from = "visits") {
    const order = kind === "line" ? "1" : "2 DESC NULLS LAST LIMIT 8";
    const sql = `SELECT ${dimension}, ${measure}\nFROM ${from}\n${where}\nGROUP BY 1 ORDER BY ${order}`;
    const draw = (rows: unknown[][]) => (
      <Plot
        kind={kind} firstColor={measure.includes("revenue") ? 1 : 0}
        labels={rows.map(([label]) => cellText(label).slice(0, kind === "line" ? 10 : 24))}
        series={[{ name: title, values: rows.map(([, value]) => Number(value)) }]}
        onPick={dimension in FILTERS ? (label) => toggle(dimension, label) : undefined}
      />
    );
    return <Tile title={title} sql={sql} draw={draw} />;
  }

  const controls = (
    <div className="row filters">
      {Object.entries(FILTERS).map(([column, label], index) => (
        <Select
          key={column} label={label} none="All" options={choices.data?.[index] ?? []} value={filters[column] ?? ""}
          onChange={(value) => toggle(column, value)}
        />
      ))}
      <Tabs label="Range" options={RANGES} value={range} onChange={setRange} />
    </div>
  );
  const about = `${start} to ${day(DAYS - 1)}. Each tile shows its query's time and route.`;
  return (
    <Page title="Web shop" about={about} state={choices} actions={controls}>
      <div className="figures">
        {figure("Visits", "count(*)", count)}
        {figure("Revenue", "sum(revenue)", (value) => `$${compact(value)}`)}
        {figure("Largest order", "max(revenue)", (value) => `$${count(value)}`)}
        {figure("Average visit", "avg(duration_ms)", duration)}
      </div>
      <div className="tiles">
        {chart("Visits by day", "line", "date_trunc('day', visited_at)", "count(*)")}
        {chart("Revenue by category", "bars", "category", "sum(revenue)", WITH_PRODUCTS)}
        {chart("Visits by country", "bars", "country", "count(*)")}
        {chart("Revenue by channel", "columns", "channel", "sum(revenue)")}
        {chart("Visits by device", "columns", "device", "count(*)")}
      </div>
    </Page>
  );
}
