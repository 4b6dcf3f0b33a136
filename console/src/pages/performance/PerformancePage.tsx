// Everything here is read from system tables as the user who is signed in, so they decide what each user sees.
import { useState } from "react";
import { Card, ErrorNote, Page, Route, Select, Tabs } from "../../components/basics";
import { Table } from "../../components/Table";
import { count, duration, sentence } from "../../lib/format";
import { useLoad, useSession } from "../../lib/hooks";
import { ExplainDialog } from "./ExplainDialog";
import { Learned, Memory, REFRESH_MS } from "./Learned";
import { Running } from "./Running";
import {
  atAllWorkers,
  diagnose,
  mergeShapes,
  readerText,
  selectVisible,
  shapeKey,
  Statement,
  tileTitle,
} from "./statements";

const SHAPES = `
  SELECT tenant, s."user", page, visitor, fingerprint, slowest_query AS query, route, obstacle, NULL AS error, calls,
         cpu_ms, mean_elapsed_ms, max_elapsed_ms
  FROM leibrix.query_shapes s ORDER BY cpu_ms DESC`;

const RUNS = `
  SELECT tenant, q."user", page, visitor, fingerprint, query, route, error, 1 AS calls, cpu_ms, scanned_rows,
         elapsed_ms AS mean_elapsed_ms, elapsed_ms AS max_elapsed_ms,
         CASE WHEN route_reason LIKE '%is volatile%' THEN 'the query is volatile' END AS obstacle
  FROM leibrix.queries q
  WHERE state <> 'running' AND route <> 'stream' AND coalesce(query, '') NOT LIKE '%FROM leibrix.%'
  ORDER BY elapsed_ms DESC`;

const RUNS_SHOWN_MAX = 500;
const LISTS = ["By CPU time", "Slowest recent runs", "Failed or refused"];

/** Not a definition, nor one of the console's own looks at the catalog. */
const isQuery = ({ query }: Statement) =>
  !query ||
  (/^\s*(SELECT|WITH|FROM|TABLE|\(|--|\/\*)/i.test(query) &&
    !/FROM (leibrix|pg_catalog|information_schema)\./.test(query));

/** The server keeps no totals of volatile or failed statements, so theirs are added up from the recent runs. */
function withUncounted(shapes: Statement[], runs: Statement[]): Statement[] {
  const counted = new Set(shapes.map(shapeKey));
  const others = new Map<string, Statement>();
  for (const run of runs.filter((one) => one.query && one.route !== "cache" && !counted.has(shapeKey(one)))) {
    const total = others.get(shapeKey(run)) ?? { ...run, calls: 0, cpu_ms: null };
    total.mean_elapsed_ms += (run.mean_elapsed_ms - total.mean_elapsed_ms) / ++total.calls;
    if (run.cpu_ms !== null) total.cpu_ms = (total.cpu_ms ?? 0) + run.cpu_ms;
    others.set(shapeKey(run), total);
  }
  return [...shapes, ...others.values()].sort((a, b) => (b.cpu_ms ?? 0) - (a.cpu_ms ?? 0));
}

async function loadLists(systemTables: Set<string>): Promise<Statement[][]> {
  const load = (sql: string) => selectVisible<Statement>(atAllWorkers(sql, systemTables));
  const [shapes, runs] = await Promise.all([load(SHAPES).then(mergeShapes), load(RUNS)]);
  const byKey = new Map(shapes.map((shape) => [shapeKey(shape), shape]));
  for (const run of runs) {
    const shape = byKey.get(shapeKey(run));
    // Only the shapes have obstacles, and only the runs show users the texts of their own statements.
    if (shape?.route === run.route) run.obstacle ??= shape.obstacle;
    if (!shape) continue;
    shape.query ??= run.query;
    if (run.scanned_rows == null || run.route === "cache") continue;
    shape.scanned_rows = Math.max(shape.scanned_rows ?? 0, run.scanned_rows);
  }
  const failed = withUncounted([], runs.filter((run) => run.error));
  return [withUncounted(shapes, runs).filter(isQuery), runs.filter(isQuery).slice(0, RUNS_SHOWN_MAX), failed];
}

function StatementCell({ query, fingerprint, onOpen }: Statement & { onOpen: () => void }) {
  if (!query) return <span className="muted">Hidden · <code>{fingerprint}</code></span>;
  const title = tileTitle(query);
  return (
    <button className="link statement-name" title="Explain it as its own user" onClick={onOpen}>
      {title && <strong className="wrapped">{title}</strong>}
      <span className={title ? "sql muted" : "sql"}>{query}</span>
    </button>
  );
}

function Cause({ statement }: { statement: Statement }) {
  const { cause, cure } = diagnose(statement);
  return (
    <span className="wrapped cause">
      {/^\w+\(/.test(cause) ? `${cause}.` : sentence(cause)} {cure && <span className="muted">{cure}</span>}
    </span>
  );
}

function UnreachableWorkers() {
  const load = () => selectVisible<{ worker: string }>("SELECT worker FROM leibrix.unreachable_workers");
  const { data = [], error } = useLoad(load, [], REFRESH_MS);
  const names = data.map(({ worker }) => worker).join(", ");
  return <ErrorNote error={names ? `These figures lack the workers that did not answer: ${names}.` : error} />;
}

export function PerformancePage() {
  const { systemTables } = useSession();
  const state = useLoad(() => loadLists(systemTables), [], REFRESH_MS);
  const [list, setList] = useState(LISTS[0]);
  const [page, setPage] = useState("");
  const [opened, setOpened] = useState<Statement>();
  const pages = [...new Set(state.data?.flat().flatMap((row) => row.page ?? []))].sort();
  const rows = state.data?.[LISTS.indexOf(list)].filter((row) => !page || row.page === page) ?? [];
  const isCluster = systemTables.has("unreachable_workers");
  const actions = (
    <div className="row filters">
      {pages.length > 0 && <Select label="Published page" none="Any" options={pages} value={page} onChange={setPage} />}
      <Tabs label="List" options={LISTS} value={list} onChange={setList} />
    </div>
  );
  const empty = list === LISTS[2] ? "No recent statement has failed." : "No query has run yet.";
  const about = "Where the time of the last 30 days went. Open a statement to explain it as its own user.";
  return (
    <div className="performance">
      <Page title="Performance" about={about} state={state}>
        {isCluster && <UnreachableWorkers />}
        <Running />
        <Card title="Statements" actions={actions}>
          <div className="statement-list">
            <Table rows={rows} empty={empty} numeric={["CPU", "Runs", "Mean", "Slowest"]} columns={{
              "Tile or statement": (row) => <StatementCell {...row} onOpen={() => setOpened(row)} />,
              CPU: (row) => <strong>{duration(row.cpu_ms)}</strong>,
              Runs: (row) => count(row.calls),
              Mean: (row) => duration(row.mean_elapsed_ms),
              Slowest: (row) => duration(row.max_elapsed_ms),
              "Page and slowest reader": (row) => (
                <>
                  {row.page && <p className="clip">{row.page}</p>}
                  <p className="clip muted" title={row.visitor ?? undefined}>{readerText(row)}</p>
                </>
              ),
              Route: (row) => <Route route={row.route} />,
              "Cause and cure": (row) => row.query && <Cause statement={row} />,
            }} />
          </div>
        </Card>
        <Learned />
        {systemTables.has("memory") && <Memory />}
        {opened && <ExplainDialog statement={opened} onClose={() => setOpened(undefined)} />}
      </Page>
    </div>
  );
}
