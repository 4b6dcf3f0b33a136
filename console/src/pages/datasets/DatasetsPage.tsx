import { useState } from "react";
import { Card, Empty, ErrorNote, Figures, Page, State } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { Table } from "../../components/Table";
import { select } from "../../lib/api";
import { bytes, compact, count, moment, sum } from "../../lib/format";
import { useLoad, useSession } from "../../lib/hooks";
import { AddDatasets } from "./AddDatasets";
import { Dataset, DatasetDetails, health } from "./DatasetDetails";
import { FilePreview } from "./FilePreview";
import { InvalidDefinitions } from "./InvalidDefinitions";
import { loadMissing, NotImported } from "./NotImported";
import { FileTable } from "./sources";
import { UploadedFiles } from "./UploadedFiles";

interface Load { dataset: string; progress: number | null; rows_done: number }

export function DatasetsPage() {
  const { user, systemTables } = useSession();
  const [name, setName] = useState<string>();
  const [isAdding, setAdding] = useState(false);
  const [previewed, setPreviewed] = useState<FileTable>();
  const isIdle = !isAdding && !previewed;
  const state = useLoad(() => Promise.all([
    select<Dataset>("SELECT * FROM leibrix.datasets WHERE tenant = $1 ORDER BY dataset", user.tenant),
    select<Load>("SELECT * FROM leibrix.loads WHERE tenant = $1 AND finished_at IS NULL", user.tenant),
  ]), [isIdle], 2_000);
  const [datasets, loads] = state.data ?? [[], []];
  const missing = useLoad(
    async () => user.is_administrator ? loadMissing(user.tenant, systemTables.has("imports")) : [],
    [isIdle, datasets.length], 30_000);
  const ready = datasets.filter((row) => health(row) === "READY").length;
  const wanted = datasets.length + (missing.data?.filter((row) => row.state !== "SKIPPED").length ?? 0);
  const selected = datasets.find(({ dataset }) => dataset === name) ?? [...datasets].sort((a, b) => b.rows - a.rows)[0];
  const add = user.is_administrator && (
    <button className="primary" onClick={() => setAdding(true)}><Icon name="add" />Add datasets</button>
  );

  function status(row: Dataset) {
    const load = loads.find(({ dataset }) => dataset === row.dataset);
    return (
      <span className="row">
        <State state={health(row)} />
        {load && <><progress aria-label="Load" value={load.progress ?? 0} />{compact(load.rows_done)} rows loaded</>}
        {!load && row.reason && <span className="muted clip" title={row.reason}>{row.reason}</span>}
      </span>
    );
  }

  return (
    <Page title="Datasets" about="Your files, lakes and databases, served from memory." state={state} actions={add}>
      {isAdding && (
        <AddDatasets
          onClose={() => setAdding(false)} onPreview={(table) => { setAdding(false); setPreviewed(table); }}
        />
      )}
      {previewed && <FilePreview table={previewed} onClose={() => setPreviewed(undefined)} />}
      <ErrorNote error={missing.error} />
      {!selected ? (
        <Empty icon="datasets" title="No datasets yet" actions={add}>
          {add ? "Upload a file, or connect a lake or a database." : "An administrator of your tenant adds them."}
        </Empty>
      ) : (
        <>
          <Figures figures={{
            Ready: `${count(ready)} of ${count(wanted)}`,
            Rows: compact(sum(datasets.map((row) => row.rows))),
            Size: bytes(sum(datasets.map((row) => row.bytes))),
            Epochs: count(sum(datasets.map((row) => row.epochs))),
          }} />
          <Card title="All datasets">
            <Table rows={datasets} selected={selected} numeric={["Epochs", "Rows", "Size"]} columns={{
              Dataset: (row) => <button className="link" onClick={() => setName(row.dataset)}>{row.dataset}</button>,
              State: status,
              Source: (row) => <code>{row.source}</code>,
              "Refreshed (UTC)": (row) => moment(row.refreshed_at),
              Epochs: (row) => count(row.epochs),
              Rows: (row) => count(row.rows),
              Size: (row) => bytes(row.bytes),
            }} />
          </Card>
        </>
      )}
      {systemTables.has("invalid_definitions") && <InvalidDefinitions />}
      {!!missing.data?.length && <NotImported rows={missing.data} onPreview={setPreviewed} />}
      {selected && <DatasetDetails key={selected.dataset} dataset={selected} onChange={state.reload} />}
      {user.is_administrator && isIdle && <UploadedFiles onChange={missing.reload} />}
    </Page>
  );
}
