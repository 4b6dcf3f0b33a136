import { useState } from "react";
import { Card, Field, Note, Page, Select, Tabs } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { Plot, PlotKind, SERIES_MAX } from "../../components/Plot";
import { Table } from "../../components/Table";
import { downloadCSV } from "../../lib/csv";
import { bytes, count, duration } from "../../lib/format";
import { useLoad, useSession } from "../../lib/hooks";
import {
  grainOf,
  Grouping,
  GROUPINGS,
  loadUsage,
  periodsOf,
  presetDays,
  PRESETS,
  Range,
  rangeOfDays,
  unitTitle,
  UsageRow,
} from "./usage";

const REFRESH_MS = 30_000;
const CHARTS: [title: string, kind: PlotKind, value: (row: UsageRow) => number | undefined][] = [
  ["CPU seconds", "stacked", (row) => row.cpu_ms / 1_000],
  ["95th percentile of queries, in ms", "line", (row) => row.p95_ms],
  ["Statements", "stacked", (row) => row.statements],
  ["Failures", "stacked", (row) => row.failures],
];
const CSV_FIGURES = [
  "statements", "queries", "failures", "cpu_ms", "queued_ms", "scanned_rows", "dataset_bytes", "p50_ms", "p95_ms",
  "p99_ms",
] as const;

interface Report { rows: UsageRow[]; range: Range; grouping: Grouping; days: [string, string] }

function Charts({ rows, range }: Report) {
  const { tenant } = useSession().user;
  const periods = periodsOf(range);
  const units = rows.filter(({ period }) => period === null);
  const shown = units.slice(0, SERIES_MAX).map((unit) => {
    const own = rows.filter((row) => row.tenant === unit.tenant && row.name === unit.name);
    return { name: unitTitle(unit, tenant), points: periods.map((period) => own.find((row) => row.period === period)) };
  });
  return (
    <>
      <div className="halves usage-charts">
        {CHARTS.map(([title, kind, value]) => (
          <Card key={title} title={title}>
            <Plot kind={kind} labels={periods} series={shown.map(({ name, points }) => (
              { name, values: points.map((row) => (row && value(row)) ?? null) }
            ))} />
          </Card>
        ))}
      </div>
      {units.length > shown.length && <Note>The charts show the {SERIES_MAX} that used the most CPU time.</Note>}
    </>
  );
}

function Totals({ rows, range, grouping, days }: Report) {
  const { tenant } = useSession().user;
  const totals = rows.filter(({ period }) => period === null);
  function download(saved: UsageRow[]) {
    const columns = ["period", "tenant", "name", ...CSV_FIGURES].map((name) => ({ name }));
    const lines = saved.map((row) => [
      row.period ?? days.join("/"), row.tenant, row.name === "" ? "(background)" : row.name,
      ...CSV_FIGURES.map((name) => row[name]),
    ]);
    downloadCSV({ columns, rows: lines }, `usage-${days.join("-")}`);
  }
  const actions = totals.length > 0 && (
    <>
      <button onClick={() => download(totals)}><Icon name="download" />CSV</button>
      <button onClick={() => download(rows.slice(totals.length))}>
        <Icon name="download" />CSV by {grainOf(range)}
      </button>
    </>
  );
  const figures = {
    "CPU time": (row: UsageRow) => <strong>{duration(row.cpu_ms)}</strong>,
    Statements: (row: UsageRow) => count(row.statements),
    Failures: (row: UsageRow) => count(row.failures),
    p50: (row: UsageRow) => duration(row.p50_ms),
    p95: (row: UsageRow) => duration(row.p95_ms),
    p99: (row: UsageRow) => duration(row.p99_ms),
    Queued: (row: UsageRow) => duration(row.queued_ms),
    "Rows scanned": (row: UsageRow) => count(row.scanned_rows),
    "Peak data": (row: UsageRow) => bytes(row.dataset_bytes),
  };
  return (
    <Card title="Totals" actions={actions}>
      <Table rows={totals} empty="Nothing ran in this period." numeric={Object.keys(figures)}
        columns={{ [grouping]: (row) => <strong>{unitTitle(row, tenant)}</strong>, ...figures }} />
    </Card>
  );
}

export function UsagePage() {
  const { user } = useSession();
  const [days, setDays] = useState(presetDays("Last 7 days", new Date()));
  const [grouping, setGrouping] = useState<Grouping>("Unit");
  const state = useLoad<Report>(async () => {
    const range = rangeOfDays(days);
    return { rows: await loadUsage(grouping, range, user.tenant), range, grouping, days };
  }, [...days, grouping], REFRESH_MS);
  const preset = PRESETS.find((one) => `${presetDays(one, new Date())}` === `${days}`) ?? "";
  const actions = (
    <div className="row filters">
      <Tabs label="Group by" options={Object.keys(GROUPINGS)} value={grouping}
        onChange={(chosen) => setGrouping(chosen as Grouping)} />
      <Select label="Period" none={preset ? undefined : "Custom"} options={PRESETS} value={preset}
        onChange={(chosen) => setDays(presetDays(chosen, new Date()))} />
      <Field label="From" type="date" value={days[0]} onChange={({ target }) => setDays([target.value, days[1]])} />
      <Field label="To" type="date" value={days[1]} onChange={({ target }) => setDays([days[0], target.value])} />
    </div>
  );
  const about = user.is_administrator
    ? "A unit is a group role or another tenant. Times are in UTC."
    : "Cost and latency of your own statements, in UTC.";
  return (
    <Page title="Usage" about={about} actions={actions} state={state}>
      {state.data && !state.error && (
        <>
          <Totals {...state.data} />
          {state.data.rows.length > 0 && <Charts {...state.data} />}
        </>
      )}
    </Page>
  );
}
