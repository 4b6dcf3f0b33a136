import { memo } from "react";
import { Empty, Note, Tabs, Timing, Warnings } from "../../components/basics";
import { Grid } from "../../components/Grid";
import { Icon } from "../../components/Icon";
import { Result } from "../../lib/api";
import { downloadCSV } from "../../lib/csv";
import { cellText, plural } from "../../lib/format";
import { ResultChart } from "./ResultChart";

interface Props { result: Result; view: string; setView: (view: string) => void }

const planText = (line: unknown) => typeof line === "object" ? JSON.stringify(line, null, 2) : cellText(line);

function Content({ result, view }: Props) {
  const { columns, rows, statistics } = result;
  if (!columns.length) return <Empty icon="query" title={statistics.command}>The statement succeeded.</Empty>;
  if (!rows.length) return <Note>No rows. The columns are {columns.map(({ name }) => name).join(", ")}.</Note>;
  if (columns[0].name === "QUERY PLAN") return <pre>{rows.map(([line]) => planText(line)).join("\n")}</pre>;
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
      <Warnings clauses={result.warnings?.map(({ message }) => message) ?? []} />
      <Content {...props} />
    </>
  );
});
