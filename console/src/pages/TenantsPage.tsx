import { useState } from "react";
import { Card, ErrorNote, Figures, Page, Route, State, Tabs, Usage } from "../components/basics";
import { Table } from "../components/Table";
import { query, select } from "../lib/api";
import { bytes, count, duration, moment, sum } from "../lib/format";
import { openInEditor, useAction, useLoad, useSession } from "../lib/hooks";
import { Sender, senderText } from "./performance/statements";

type Limits = Record<"memory_bytes" | "concurrency" | "connections" | "max_datasets" | "max_epochs", number | null>;
type Use = Record<"datasets" | "epochs" | "bytes" | "sessions", number>;
interface Tenant extends Limits, Use {
  name: string;
  state: string;
  kept_awake_by: string | null;
  process_memory_bytes: number | null;
  cpu_time_ms: number | null;
}

interface LoggedQuery extends Sender {
  session: number;
  state: string;
  query: string;
  started_at: string;
  elapsed_ms: number;
  rows: number;
  route: string;
  peak_memory: number | null;
  error: string | null;
}

interface Worker {
  worker: string;
  address: string;
  draining: boolean;
  used_bytes: number;
  capacity_bytes: number;
  version: string;
}

const TENANTS = `
  SELECT t.*, coalesce(d.datasets, 0) AS datasets, coalesce(d.epochs, 0) AS epochs, coalesce(d.bytes, 0) AS bytes,
         coalesce(s.sessions, 0) AS sessions
  FROM leibrix.tenants t
  LEFT JOIN (SELECT tenant, count(*) AS datasets, sum(epochs)::bigint AS epochs, sum(bytes)::bigint AS bytes
             FROM leibrix.datasets GROUP BY tenant) d ON d.tenant = t.name
  LEFT JOIN (SELECT tenant, count(*) AS sessions FROM leibrix.sessions GROUP BY tenant) s ON s.tenant = t.name
  ORDER BY t.name`;

// The console's own polling would swamp the figures.
const QUERIES = `
  SELECT session, tenant, q."user", state, query, started_at, elapsed_ms, rows, route, peak_memory, error,
         page, visitor
  FROM leibrix.queries q
  WHERE door <> 'http' OR (query NOT LIKE '%FROM leibrix.%' AND query NOT LIKE '%FROM information_schema.%')
  ORDER BY started_at DESC LIMIT 5000`;

const running = (queries: LoggedQuery[]) => queries.filter(({ state }) => state === "running");

/** Slowest first. A subscription lasts as long as its client likes, so it has no latency. */
const finished = (queries: LoggedQuery[]) => queries
  .filter(({ state, route }) => state === "finished" && route !== "stream").sort((a, b) => b.elapsed_ms - a.elapsed_ms);

function percentile(queries: LoggedQuery[], percent: number): string {
  const sorted = finished(queries);
  return duration(sorted[Math.floor(sorted.length * (100 - percent) / 100)]?.elapsed_ms);
}

function Queries({ queries, onChange }: { queries: LoggedQuery[]; onChange: () => void }) {
  const [list, setList] = useState("Slowest");
  const action = useAction();
  const lists: Record<string, LoggedQuery[]> = {
    Running: running(queries),
    Slowest: finished(queries),
    Failed: queries.filter(({ error }) => error),
    Recent: queries,
  };
  const cancel = ({ session }: LoggedQuery) =>
    action.run(() => query(`SELECT pg_cancel_backend(${session})`).then(onChange));
  return (
    <Card title="Queries" actions={<Tabs label="List" options={Object.keys(lists)} value={list} onChange={setList} />}>
      <ErrorNote error={action.error} />
      <Table rows={lists[list]} empty="No such queries in the log." numeric={["Time", "Rows", "Memory"]} columns={{
        Query: (row) => (
          <>
            <button className="link sql" title={row.query} onClick={() => openInEditor(row.query)}>{row.query}</button>
            {row.error && <p className="clip bad" title={row.error}>{row.error}</p>}
          </>
        ),
        User: (row) => <>{senderText(row)} <span className="muted">· {row.tenant}</span></>,
        "Started (UTC)": (row) => moment(row.started_at),
        Route: (row) => <Route route={row.route} />,
        Time: (row) => duration(row.elapsed_ms),
        Rows: (row) => count(row.rows),
        Memory: (row) => bytes(row.peak_memory),
        State: (row) => row.state === "running"
          ? <button className="danger" onClick={() => cancel(row)}>Cancel</button> : <State state={row.state} />,
      }} />
    </Card>
  );
}

function Workers() {
  const workers = useLoad(() => select<Worker>("SELECT * FROM leibrix.workers ORDER BY worker"), [], 3_000);
  return (
    <Card title="Workers">
      <ErrorNote error={workers.error} />
      <Table rows={workers.data ?? []} columns={{
        Worker: (row) => <strong>{row.worker}</strong>,
        State: (row) => <State state={row.draining ? "DRAINING" : "SERVING"} />,
        Address: (row) => <code>{row.address}</code>,
        "Dataset memory": (row) => <Usage used={row.used_bytes} limit={row.capacity_bytes} format={bytes} />,
        Version: (row) => row.version,
      }} />
    </Card>
  );
}

export function TenantsPage() {
  const { systemTables } = useSession();
  const state = useLoad(() => Promise.all([select<Tenant>(TENANTS), select<LoggedQuery>(QUERIES)]), [], 3_000);
  const [tenants, queries] = state.data ?? [[], []];
  const queriesOf = ({ name }: Tenant) => queries.filter(({ tenant }) => tenant === name);
  const peakMemory = (row: Tenant) => Math.max(0, ...queriesOf(row).map(({ peak_memory }) => peak_memory ?? 0));
  const scope = systemTables.has("assignments") ? "at the worker that answers" : "in the server's log";
  return (
    <Page title="Tenants and cluster" about={`Use against quotas, and the recent queries ${scope}.`} state={state}>
      <Figures figures={{
        Sessions: count(sum(tenants.map((row) => row.sessions))),
        "Running queries": count(running(queries).length),
        "Median latency": percentile(queries, 50),
        "95th percentile": percentile(queries, 95),
        "99th percentile": percentile(queries, 99),
      }} />
      <Card title="Tenants">
        <Table rows={tenants} numeric={["Memory", "CPU time", "Data", "p50", "p95", "p99"]} columns={{
          Tenant: (row) => <strong>{row.name}</strong>,
          State: (row) => (
            <>
              <State state={row.state.toUpperCase()} />
              {row.kept_awake_by && <span className="muted"> for {row.kept_awake_by}</span>}
            </>
          ),
          Memory: (row) => bytes(row.process_memory_bytes),
          "CPU time": (row) => duration(row.cpu_time_ms),
          "Peak query memory": (row) => <Usage used={peakMemory(row)} limit={row.memory_bytes} format={bytes} />,
          Running: (row) => <Usage used={running(queriesOf(row)).length} limit={row.concurrency} format={count} />,
          Sessions: (row) => <Usage used={row.sessions} limit={row.connections} format={count} />,
          Datasets: (row) => <Usage used={row.datasets} limit={row.max_datasets} format={count} />,
          Epochs: (row) => <Usage used={row.epochs} limit={row.max_epochs} format={count} />,
          Data: (row) => bytes(row.bytes),
          p50: (row) => percentile(queriesOf(row), 50),
          p95: (row) => percentile(queriesOf(row), 95),
          p99: (row) => percentile(queriesOf(row), 99),
        }} />
      </Card>
      {systemTables.has("workers") && <Workers />}
      <Queries queries={queries} onChange={state.reload} />
    </Page>
  );
}
