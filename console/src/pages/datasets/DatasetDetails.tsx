import { useState } from "react";
import { Card, Dialog, ErrorNote, Form, State } from "../../components/basics";
import { Table } from "../../components/Table";
import { query, select } from "../../lib/api";
import { bytes, count, duration, sum } from "../../lib/format";
import { openInEditor, useAction, useLoad, useSession } from "../../lib/hooks";
import { identifier } from "../../lib/sql";
import { Epoch, Timeline } from "./Timeline";

interface Stored { state: string; epochs: number; rows: number; bytes: number; reason: string | null }

export interface Dataset extends Stored {
  tenant: string;
  dataset: string;
  source: string;
  time_column: string | null;
  granularity: string | null;
  refreshed_at: string | null;
}

interface Rollup extends Stored {
  name: string;
  origin: string;
  dimensions: string | string[];
  measures: string | string[];
  hits: number;
  saved_ms: number;
}

function Rollups({ dataset: { tenant, dataset } }: { dataset: Dataset }) {
  const sql = "SELECT * FROM leibrix.rollups WHERE tenant = $1 AND dataset = $2 ORDER BY saved_ms DESC, name";
  const { data: rows = [], error } = useLoad(() => select<Rollup>(sql, tenant, dataset), [], 3_000);
  const saved = sum(rows.map((row) => row.saved_ms));
  const list = (items: string | string[]) => <code title={String(items)}>{[items].flat().join(", ") || "–"}</code>;
  return (
    <Card title="Rollups" actions={saved > 0 && <span className="badge good">{duration(saved)} saved</span>}>
      <ErrorNote error={error} />
      <Table
        rows={rows} numeric={["Epochs", "Rows", "Size", "Hits", "Saved"]}
        empty="None yet. Rollups are built for aggregates that are asked for repeatedly."
        columns={{
          Rollup: (row) => <>{row.name} <small className="muted">{row.origin}</small></>,
          State: (row) => <span title={row.reason ?? ""}><State state={row.state} /> {row.reason}</span>,
          Dimensions: (row) => list(row.dimensions),
          Measures: (row) => list(row.measures),
          Epochs: (row) => count(row.epochs),
          Rows: (row) => count(row.rows),
          Size: (row) => bytes(row.bytes),
          Hits: (row) => count(row.hits),
          Saved: (row) => duration(row.saved_ms),
        }}
      />
    </Card>
  );
}

export function DatasetDetails({ dataset, onChange }: { dataset: Dataset; onChange: () => void }) {
  const { user, systemTables } = useSession();
  const sql = "SELECT * FROM leibrix.epochs WHERE tenant = $1 AND dataset = $2 ORDER BY range_start, epoch_id";
  const epochs = useLoad(() => select<Epoch>(sql, dataset.tenant, dataset.dataset), [dataset.state], 3_000);
  const [isDropping, setDropping] = useState(false);
  const action = useAction();
  // Outside the schema public a dataset is listed as schema.name.
  const name = identifier(dataset.dataset).replace(".", '"."');
  const run = (verb: string) => action.run(() => query(`${verb} DATASET ${name}`).then(onChange));
  const actions = (
    <>
      {dataset.time_column && <span className="muted">by {dataset.granularity} of {dataset.time_column}</span>}
      <button onClick={() => openInEditor(`SELECT * FROM ${name} LIMIT 100`)}>Query</button>
      {user.is_administrator && <button disabled={action.isBusy} onClick={() => run("REFRESH")}>Refresh</button>}
      {user.is_administrator && <button className="danger" onClick={() => setDropping(true)}>Drop</button>}
    </>
  );
  return (
    <>
      <Card title={`Epochs of ${dataset.dataset}`} actions={actions}>
        <ErrorNote error={action.error ?? epochs.error ?? dataset.reason} />
        {epochs.data && <Timeline epochs={epochs.data} />}
      </Card>
      {systemTables.has("rollups") && <Rollups dataset={dataset} />}
      {isDropping && (
        <Dialog title={`Drop ${dataset.dataset}?`} onClose={() => setDropping(false)}>
          <Form onSubmit={() => { setDropping(false); run("DROP"); }}>
            <p>Queries that read it will fail. Its source, {dataset.source}, is not changed.</p>
            <button className="danger">Drop dataset</button>
          </Form>
        </Dialog>
      )}
    </>
  );
}
