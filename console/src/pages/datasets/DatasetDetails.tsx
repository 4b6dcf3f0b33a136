import { useState } from "react";
import { Card, Dialog, ErrorNote, Form, State } from "../../components/basics";
import { ColumnProfiles } from "../../components/ColumnProfiles";
import { Table } from "../../components/Table";
import { query, select } from "../../lib/api";
import { datasetName, relationSQL } from "../../lib/columns";
import { bytes, count, duration, moment, sum } from "../../lib/format";
import { openInEditor, useAction, useLoad, useSession } from "../../lib/hooks";
import { listDifference } from "../../lib/sql";
import { exploreLink } from "../explore/state";
import { FileNotes, loadFileNotes } from "./FileNotes";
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

/** READY with a reason is not healthy: the dataset serves old rows, or lacks a file. */
export function health({ state, reason }: Dataset): string {
  if (state !== "READY" || !reason) return state;
  return reason.startsWith("left out: ") ? "INCOMPLETE" : "STUCK";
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

interface Index {
  name: string | null;
  origin: string;
  column_name: string | null;
  epochs: number;
  bytes: number;
  hits: number;
}

function Indexes({ dataset: { tenant, dataset } }: { dataset: Dataset }) {
  const sql = "SELECT * FROM leibrix.dataset_indexes WHERE tenant = $1 AND dataset = $2 ORDER BY hits DESC, name";
  const { data: rows = [], error } = useLoad(() => select<Index>(sql, tenant, dataset), [], 3_000);
  return (
    <Card title="Indexes">
      <ErrorNote error={error} />
      <Table
        rows={rows} numeric={["Epochs", "Size", "Hits"]}
        empty="None yet. A column gets one when queries filter it for a few of its values, or by CREATE INDEX."
        columns={{
          Index: (row) => <>{row.name} <small className="muted">{row.origin}</small></>,
          Column: (row) => <code>{row.column_name ?? "–"}</code>,
          Epochs: (row) => count(row.epochs),
          Size: (row) => bytes(row.bytes),
          Hits: (row) => count(row.hits),
        }}
      />
    </Card>
  );
}

interface ColumnChange { version: number; finished_at: string; columns_before: string; columns_after: string }

/** Only the columns that differ, since they may be the last of hundreds. */
function ChangedColumns({ change, side }: { change: ColumnChange; side: 0 | 1 }) {
  const changed = listDifference(change.columns_before, change.columns_after)[side];
  return <code className="wrapped">{changed.join("\n") || "–"}</code>;
}

/** Nothing until a load has changed the dataset's columns. */
function ColumnChanges({ dataset: { tenant, dataset } }: { dataset: Dataset }) {
  const sql = "SELECT * FROM leibrix.loads WHERE tenant = $1 AND dataset = $2 AND columns_after IS NOT NULL "
    + "ORDER BY load_id DESC";
  const { data: rows = [] } = useLoad(() => select<ColumnChange>(sql, tenant, dataset), [], 3_000);
  if (!rows.length) return null;
  return (
    <Card title="Changes of its columns">
      <Table
        rows={rows} numeric={["Version"]} empty="None."
        columns={{
          Version: (row) => count(row.version),
          "Loaded (UTC)": (row) => moment(row.finished_at),
          Before: (row) => <ChangedColumns change={row} side={0} />,
          After: (row) => <ChangedColumns change={row} side={1} />,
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
  const [isProfiling, setProfiling] = useState(false);
  // Only administrators can act on the notes, and users under a row policy get them without their text.
  const hasNotes = user.is_administrator && systemTables.has("file_notes");
  const notes = useLoad(
    async () => hasNotes ? loadFileNotes(dataset.tenant, dataset.dataset) : [],
    [dataset.refreshed_at, dataset.reason]);
  const relation = datasetName(dataset.dataset);
  const name = relationSQL(relation);
  const edit = () => action.run(async () => {
    const { rows } = await query(`SHOW CREATE DATASET ${name}`);
    openInEditor(String(rows[0].at(-1)).replace(/^CREATE/, "CREATE OR REPLACE").replace(/;$/, ""));
  });
  const run = (verb: string) => action.run(() => query(`${verb} DATASET ${name}`).then(onChange));
  const actions = (
    <>
      {dataset.time_column && <span className="muted">by {dataset.granularity} of {dataset.time_column}</span>}
      <button onClick={() => { location.hash = exploreLink(relation); }}>Explore</button>
      <button onClick={() => setProfiling(true)}>Profile</button>
      <button onClick={() => openInEditor(`SELECT * FROM ${name} LIMIT 100`)}>Query</button>
      {user.is_administrator && <button title="Open its definition in the editor" onClick={edit}>Edit</button>}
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
      {!!notes.data?.length && <Card title="How its files were read"><FileNotes notes={notes.data} /></Card>}
      {isProfiling && (
        <Dialog title={dataset.dataset} isWide onClose={() => setProfiling(false)}>
          <ColumnProfiles relation={relation} />
        </Dialog>
      )}
      {systemTables.has("loads") && <ColumnChanges dataset={dataset} />}
      {systemTables.has("rollups") && <Rollups dataset={dataset} />}
      {systemTables.has("dataset_indexes") && <Indexes dataset={dataset} />}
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
