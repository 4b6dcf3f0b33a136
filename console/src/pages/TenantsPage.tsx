import { Card, ErrorNote, Figures, Page, State, Usage } from "../components/basics";
import { Table } from "../components/Table";
import { select } from "../lib/api";
import { bytes, count, duration, sum } from "../lib/format";
import { useLoad, useSession } from "../lib/hooks";
import { lastDay, loadUsage } from "./usage/usage";

type Limits = Record<"memory_bytes" | "concurrency" | "connections" | "max_datasets" | "max_epochs", number | null>;
type Use = Record<"datasets" | "epochs" | "bytes" | "sessions", number>;
interface Tenant extends Limits, Use {
  name: string;
  state: string;
  kept_awake_by: string | null;
  process_memory_bytes: number | null;
  cpu_time_ms: number | null;
}

interface Load { tenant: string; running: number; peak_memory: number | null }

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
const LOADS = `
  SELECT tenant, count(*) FILTER (WHERE state = 'running') AS running, max(peak_memory) AS peak_memory
  FROM leibrix.queries
  WHERE door <> 'http' OR (query NOT LIKE '%FROM leibrix.%' AND query NOT LIKE '%FROM information_schema.%')
  GROUP BY tenant`;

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
  const { user, systemTables } = useSession();
  const state = useLoad(() => Promise.all([select<Tenant>(TENANTS), select<Load>(LOADS)]), [], 3_000);
  const usage = useLoad(() => loadUsage("Tenant", lastDay(Date.now()), user.tenant), [], 30_000);
  const [tenants, loads] = state.data ?? [[], []];
  const loadOf = ({ name }: Tenant) => loads.find(({ tenant }) => tenant === name);
  const usageOf = ({ name }: Tenant) => usage.data?.find(({ tenant, period }) => tenant === name && !period);
  const about = "Use against quotas, and the latency of queries in the last 24 hours.";
  return (
    <Page title="Tenants and cluster" about={about} state={state}>
      <ErrorNote error={usage.error} />
      <Figures figures={{
        Sessions: count(sum(tenants.map((row) => row.sessions))),
        "Running queries": count(sum(loads.map((row) => row.running))),
        Datasets: count(sum(tenants.map((row) => row.datasets))),
        Data: bytes(sum(tenants.map((row) => row.bytes))),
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
          "Peak query memory": (row) => (
            <Usage used={loadOf(row)?.peak_memory ?? 0} limit={row.memory_bytes} format={bytes} />
          ),
          Running: (row) => <Usage used={loadOf(row)?.running ?? 0} limit={row.concurrency} format={count} />,
          Sessions: (row) => <Usage used={row.sessions} limit={row.connections} format={count} />,
          Datasets: (row) => <Usage used={row.datasets} limit={row.max_datasets} format={count} />,
          Epochs: (row) => <Usage used={row.epochs} limit={row.max_epochs} format={count} />,
          Data: (row) => bytes(row.bytes),
          p50: (row) => duration(usageOf(row)?.p50_ms),
          p95: (row) => duration(usageOf(row)?.p95_ms),
          p99: (row) => duration(usageOf(row)?.p99_ms),
        }} />
      </Card>
      {systemTables.has("workers") && <Workers />}
    </Page>
  );
}
