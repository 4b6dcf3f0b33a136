import { memo, useState } from "react";
import { Empty, Note, Select, Tabs, Timing } from "../../components/basics";
import { Grid } from "../../components/Grid";
import { Icon } from "../../components/Icon";
import { Plot, PlotKind, SERIES_MAX } from "../../components/Plot";
import { Result } from "../../lib/api";
import { downloadCSV } from "../../lib/csv";
import { cellText, count, isNumeric, plural } from "../../lib/format";

const POINTS_MAX = 2_000;

function ResultChart({ result: { columns, rows: all } }: { result: Result }) {
  const names = columns.map(({ name }) => name);
  const [x, setX] = useState(Math.max(0, columns.findIndex(({ type }) => !isNumeric(type))));
  const [y, setY] = useState("");
  const [kind, setKind] = useState(/^(DATE|TIME)/.test(columns[x].type) || all.length > 50 ? "line" : "columns");
  const measures = [...columns.keys()].filter((index) => isNumeric(columns[index].type));
  if (!measures.length) return <Empty icon="dashboard" title="Nothing to plot">A chart needs a numeric column.</Empty>;

  const rows = all.slice(0, POINTS_MAX);
  const chosen = measures.filter((index) => y ? names[index] === y : index !== x || measures.length === 1);
  const series = chosen.slice(0, SERIES_MAX).map((index) => (
    { name: names[index], values: rows.map((row) => row[index] == null ? null : Number(row[index])) }
  ));
  const labels = rows.map((row) => cellText(row[x]).replace(/[ T]00:00:00$/, "").slice(0, 60));
  return (
    <>
      <div className="row filters note">
        <Select label="Type" options={["line", "columns", "bars"]} value={kind} onChange={setKind} />
        <Select label="Labels" options={names} value={names[x]} onChange={(name) => setX(names.indexOf(name))} />
        <Select label="Values" none="All numbers" options={measures.map((index) => names[index])} onChange={setY} />
        {all.length > POINTS_MAX && <span className="muted">The first {count(POINTS_MAX)} rows are plotted.</span>}
      </div>
      <Plot kind={kind as PlotKind} labels={labels} series={series} />
    </>
  );
}

interface Props { result: Result; view: string; setView: (view: string) => void }

function Content({ result, view }: Props) {
  const { columns, rows, statistics } = result;
  if (!columns.length) return <Empty icon="query" title={statistics.command}>The statement succeeded.</Empty>;
  if (!rows.length) return <Note>No rows. The columns are {columns.map(({ name }) => name).join(", ")}.</Note>;
  if (columns[0].name === "QUERY PLAN") return <pre>{rows.map(([line]) => cellText(line)).join("\n")}</pre>;
  return view === "Chart" ? <ResultChart result={result} /> : <Grid columns={columns} rows={rows} />;
}

export const ResultView = memo(function ResultView(props: Props) {
  const { result, view, setView } = props;
  const hasRows = result.columns.length > 0;
  return (
    <>
      <div className="toolbar">
        {hasRows && <Tabs label="View" options={["Table", "Chart"]} value={view} onChange={setView} />}
        <span className="row grow" role="status">
          {hasRows && <strong>{plural(result.rows.length, "row")}</strong>}
          {result.truncated && <span className="badge busy">more rows were not fetched</span>}
          <Timing result={result} />
        </span>
        {hasRows && <button onClick={() => downloadCSV(result)}><Icon name="download" />CSV</button>}
      </div>
      <Content {...props} />
    </>
  );
});
