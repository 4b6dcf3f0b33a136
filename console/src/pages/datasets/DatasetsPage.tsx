import { useState } from "react";
import { Card, Empty, Figures, Page, State } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { Table } from "../../components/Table";
import { select } from "../../lib/api";
import { bytes, compact, count, moment, sum } from "../../lib/format";
import { useLoad, useSession } from "../../lib/hooks";
import { AddDatasets } from "./AddDatasets";
import { Dataset, DatasetDetails } from "./DatasetDetails";

interface Load { dataset: string; progress: number | null; rows_done: number }

export function DatasetsPage() {
  const { user } = useSession();
  const [name, setName] = useState<string>();
  const [isAdding, setAdding] = useState(false);
  const state = useLoad(() => Promise.all([
    select<Dataset>("SELECT * FROM leibrix.datasets WHERE tenant = $1 ORDER BY dataset", user.tenant),
    select<Load>("SELECT * FROM leibrix.loads WHERE tenant = $1 AND finished_at IS NULL", user.tenant),
  ]), [isAdding], 2_000);
  const [datasets, loads] = state.data ?? [[], []];
  const selected = datasets.find(({ dataset }) => dataset === name) ?? [...datasets].sort((a, b) => b.rows - a.rows)[0];
  const add = user.is_administrator && (
    <button className="primary" onClick={() => setAdding(true)}><Icon name="add" />Add datasets</button>
  );

  function status(row: Dataset) {
    const load = loads.find(({ dataset }) => dataset === row.dataset);
    return (
      <span className="row">
        <State state={row.state} />
        {load && <><progress aria-label="Load" value={load.progress ?? 0} />{compact(load.rows_done)} rows loaded</>}
        {!load && row.reason && row.state === "READY" && <span className="busy clip">{row.reason}</span>}
      </span>
    );
  }

  return (
    <Page title="Datasets" about="Tables of your lakes and databases, served from memory." state={state} actions={add}>
      {isAdding && <AddDatasets onClose={() => setAdding(false)} />}
      {!selected ? (
        <Empty icon="datasets" title="No datasets yet" actions={add}>
          {add ? "Connect a catalog, then choose the tables to serve." : "An administrator of your tenant adds them."}
        </Empty>
      ) : (
        <>
          <Figures figures={{
            Ready: `${count(datasets.filter((row) => row.state === "READY").length)} of ${count(datasets.length)}`,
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
          <DatasetDetails key={selected.dataset} dataset={selected} onChange={state.reload} />
        </>
      )}
    </Page>
  );
}
