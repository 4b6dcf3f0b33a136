// What the server has built from the statements that it saw, and what holds its memory.
import { ReactNode, useState } from "react";
import { Card, ErrorNote, Note, State, Tabs } from "../../components/basics";
import { Table } from "../../components/Table";
import { select } from "../../lib/api";
import { bytes, count, duration, sum } from "../../lib/format";
import { useLoad, useSession } from "../../lib/hooks";
import { atAllWorkers, selectVisible } from "./statements";

export const REFRESH_MS = 10_000;

type Amounts = Record<"bytes" | "hits" | "saved_ms", number | null>;
type Learning = Amounts & Record<"relation" | "what" | "state" | "reason", string | null> & { worker?: string };
type Holding = Amounts & { kind: string; relation: string | null; budget: string; entries: number | null };

const LEARNED: Record<string, string> = {
  Rollups: `SELECT dataset AS relation, measures || ' by ' || dimensions AS what, state, reason, bytes, hits, saved_ms
            FROM leibrix.rollups ORDER BY saved_ms DESC NULLS LAST`,
  "Stored subqueries": `SELECT datasets AS relation, query AS what, state, reason, bytes, hits, saved_ms
                        FROM leibrix.stored_subqueries ORDER BY saved_ms DESC NULLS LAST`,
  Indexes: `SELECT dataset AS relation, column_name AS what, origin AS state, bytes, hits
            FROM leibrix.dataset_indexes ORDER BY hits DESC`,
};

// Workers list all epochs of a sharded or spread dataset, whichever they hold.
const MEMORY = `
  WITH divided AS (SELECT * FROM leibrix.datasets WHERE shard_by IS NOT NULL OR spread IS NOT NULL)
  SELECT kind, relation, budget, sum(entries)::bigint AS entries, sum(bytes)::bigint AS bytes,
         sum(hits)::bigint AS hits, sum(saved_ms) AS saved_ms
  FROM leibrix.memory WHERE bytes > 0 GROUP BY tenant, kind, relation, budget
  UNION ALL
  SELECT 'epochs', dataset, 'dataset_memory', count(*), sum(bytes)::bigint, NULL, NULL
  FROM leibrix.epochs e WHERE resident AND state = 'READY'
    AND NOT EXISTS (SELECT 1 FROM divided d WHERE d.tenant = e.tenant AND d.dataset = e.dataset)
  GROUP BY tenant, dataset
  UNION ALL
  SELECT 'epochs', dataset, 'dataset_memory', epochs * replicas, bytes * replicas, NULL, NULL FROM divided
  UNION ALL
  SELECT 'table or mirror', concat_ws('.', nullif(t.schema, 'public'), t."table"), 'table_memory', row_groups, bytes,
         NULL, NULL
  FROM leibrix.tables t WHERE bytes > 0
  ORDER BY bytes DESC`;

const AMOUNTS: Record<string, (row: Amounts) => ReactNode> = {
  Size: (row) => bytes(row.bytes),
  Uses: (row) => count(row.hits),
  "Time saved": (row) => duration(row.saved_ms),
};

export function Learned() {
  const [kind, setKind] = useState<string>();
  const kinds = Object.keys(LEARNED);
  const { systemTables } = useSession();
  const isCluster = systemTables.has("cluster_rollups");
  const spelled = (sql: string) =>
    atAllWorkers(isCluster ? sql.replace("SELECT", "SELECT worker,") : sql, systemTables);
  const load = () => Promise.all(kinds.map((one) => selectVisible<Learning>(spelled(LEARNED[one]))));
  const { data, error } = useLoad(load, [], REFRESH_MS);
  const shown = kind ?? kinds.find((_, index) => data?.[index].length) ?? kinds[0];
  const tabs = <Tabs label="Kind" options={kinds} value={shown} onChange={setKind} />;
  const empty = data ? "None yet. They are built when costly statements repeat." : "Loading…";
  return (
    <Card title="What the server has learned" actions={tabs}>
      <ErrorNote error={error} />
      <Table rows={data?.[kinds.indexOf(shown)] ?? []} empty={empty} numeric={Object.keys(AMOUNTS)} columns={{
        Relation: (row) => row.relation ?? "–",
        ...(isCluster ? { Worker: (row: Learning) => row.worker } : {}),
        Holds: (row) => (
          <>
            <span className="sql" title={row.what ?? undefined}>{row.what ?? "–"}</span>
            {row.reason && <small className="wrapped muted">{row.reason}</small>}
          </>
        ),
        State: (row) => row.state && <State state={row.state} />,
        ...AMOUNTS,
      }} />
    </Card>
  );
}

export function Memory() {
  const { user, systemTables } = useSession();
  const isShown = user.is_administrator;
  const sql = atAllWorkers(MEMORY, systemTables);
  const { data = [], error } = useLoad(async () => (isShown ? select<Holding>(sql) : []), [], REFRESH_MS);
  const totals = [...new Set(data.map(({ budget }) => budget))].map(
    (budget) =>
      `${budget === "process" ? "other caches" : budget}: ` +
      bytes(sum(data.filter((row) => row.budget === budget).map((row) => row.bytes))),
  );
  return (
    <Card title="What holds memory" actions={<span className="muted">{totals.join(" · ")}</span>}>
      <ErrorNote error={error} />
      {!isShown ? <Note>Only administrators see this.</Note> : (
        <Table rows={data} numeric={["Entries", ...Object.keys(AMOUNTS)]} columns={{
          Kind: (row) => row.kind,
          Relation: (row) => row.relation ?? "–",
          "Counts against": (row) => <code>{row.budget}</code>,
          Entries: (row) => count(row.entries),
          ...AMOUNTS,
        }} />
      )}
    </Card>
  );
}
