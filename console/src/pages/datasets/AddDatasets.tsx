import { useState } from "react";
import { Dialog, ErrorNote, Field, Form, Note, Select, Tabs } from "../../components/basics";
import { Failure, query, select } from "../../lib/api";
import { datasetName, relationSQL } from "../../lib/columns";
import { plural } from "../../lib/format";
import { useAction, useLoad, useSession } from "../../lib/hooks";
import { identifier, literal, withOptions } from "../../lib/sql";
import { fileTable, FileTable, listCatalogs, listTables, qualified, SourceTable } from "./sources";
import { UploadFile } from "./UploadFile";

const SYNTAX_ERROR = "LBX-1001";
const EXAMPLE_URIS: Record<string, string> = {
  files: "/data/exports or s3://bucket/exports",
  iceberg: "s3://bucket/warehouse",
  delta: "s3://bucket/tables",
  parquet: "file:///data/lake",
  postgres: "postgresql://user@host:5432/database",
  mysql: "mysql://user@host:3306/database",
  starrocks: "mysql://user@host:9030/database",
  trino: "https://host:8443",
  flightsql: "grpc+tls://host:9408",
  jdbc: "jdbc:sqlserver://host:1433;databaseName=shop",
};

function NewCatalog({ onCreated }: { onCreated: (name: string) => void }) {
  const [type, setType] = useState("files");
  const action = useAction();

  async function connect({ name, uri, more }: Record<string, string>) {
    const options: Record<string, string> = { type, uri };
    for (const line of more.split("\n").filter((text) => text.trim())) {
      const [, option, value] = /^\s*([\w.-]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
      if (!option) throw new Error("Write each option as name = value, one a line.");
      options[literal(option)] = value.replace(/^'(.*)'$/, "$1");
    }
    await query(`CREATE CATALOG ${identifier(name)}${withOptions(options)}`);
    onCreated(name);
  }

  return (
    <Form onSubmit={(fields) => action.run(() => connect(fields))}>
      <div className="pair">
        <Field label="Name" name="name" placeholder="lake" required />
        <Select label="Type" options={Object.keys(EXAMPLE_URIS)} value={type} onChange={setType} />
      </div>
      <Field label="URI" name="uri" placeholder={EXAMPLE_URIS[type]} required />
      <label className="field">
        More options, one a line
        <textarea name="more" rows={3} spellCheck={false} placeholder="region = eu-west-1" />
      </label>
      <ErrorNote error={action.error} />
      <button className="primary" disabled={action.isBusy}>Connect</button>
    </Form>
  );
}

/** An import reports the tables that failed in its rows, and goes on with the others. */
async function create(sql: string) {
  const report = await select<{ source: string; status: string; reason: string }>(sql);
  const failed = report.filter(({ status }) => status === "FAILED" || status === "SKIPPED");
  if (failed.length) throw new Error(failed.map(({ source, reason }) => `${source}: ${reason}`).join("\n"));
}

/** Asks for PostgreSQL's dialect; a worker of an earlier release, during an upgrade, does not know the option. */
function createWith(statement: string, options: Record<string, string>) {
  return create(statement + withOptions({ ...options, dialect: "postgres" })).catch((error: Failure) => {
    if (!/option.*"dialect"/.test(error.message)) throw error;
    return create(statement + withOptions(options));
  });
}

interface PickerProps { catalog: string; onDone: () => void; onPreview?: (table: FileTable) => void }

function TablePicker({ catalog, onDone, onPreview }: PickerProps) {
  const tables = useLoad(() => listTables(catalog), []);
  const [chosen, setChosen] = useState<SourceTable[]>([]);
  const action = useAction();
  if (tables.isLoading) return <Note>Listing tables…</Note>;
  const isListed = !!tables.data?.length;
  const toggle = (table: SourceTable) =>
    setChosen(chosen.includes(table) ? chosen.filter((other) => other !== table) : [...chosen, table]);

  function add({ table, name, time_column, granularity, refresh }: Record<string, string>) {
    const paths = isListed ? chosen.map(({ path }) => path) : [table.split(".")];
    if (isListed && !name && !time_column) {
      const list = paths.map(qualified).join(", ");
      return createWith(`IMPORT DATASETS FROM ${identifier(catalog)} LIMIT TO (${list})`, { refresh });
    }
    return createWith(
      `CREATE DATASET ${identifier(name || paths[0].at(-1)!)} FROM ${qualified([catalog, ...paths[0]])}`,
      { time_column, granularity: time_column && granularity, refresh });
  }

  return (
    <Form onSubmit={(fields) => action.run(() => add(fields).then(onDone))}>
      {isListed ? (
        <div className="choices" role="group" aria-label="Tables">
          {tables.data!.map((table, index) => (
            <label key={index} className="row">
              <input type="checkbox" checked={chosen.includes(table)} onChange={() => toggle(table)} />
              <span className="grow clip">{table.path.filter(Boolean).join(".")}</span>
              {table.dataset && <small className="muted">served as {table.dataset}</small>}
            </label>
          ))}
        </div>
      ) : (
        <>
          {tables.error?.code !== SYNTAX_ERROR && <ErrorNote error={tables.error} />}
          <p className="muted">This catalog lists no tables. Enter the name of one.</p>
          <Field label="Table" name="table" placeholder="namespace.table" required />
        </>
      )}
      <div className="pair">
        {chosen.length < 2 && (
          <>
            <Field label="Time column" name="time_column" placeholder="optional" />
            <Select label="One epoch per" name="granularity" options={["month", "week", "day", "hour"]} />
            <Field label="Dataset name" name="name" placeholder="as the table" />
          </>
        )}
        <Field label="Refresh every" name="refresh" defaultValue="1 minute" />
      </div>
      <ErrorNote error={action.error} />
      {onPreview && chosen.length === 1 && (
        <button type="button" onClick={() => onPreview(fileTable(catalog, chosen[0].path))}>
          Preview, and set types and options
        </button>
      )}
      <button className="primary" disabled={action.isBusy || (isListed && !chosen.length)}>
        {isListed && !chosen.length ? "Choose the tables to add" : `Add ${plural(chosen.length || 1, "dataset")}`}
      </button>
    </Form>
  );
}

const WAYS = ["Upload a file", "From a catalog"];

export function AddDatasets({ onClose, onPreview }: { onClose: () => void; onPreview: (table: FileTable) => void }) {
  const { user } = useSession();
  const [way, setWay] = useState(WAYS[0]);
  const [picked, setPicked] = useState<string>();
  const catalogs = useLoad(() => listCatalogs(user.tenant), [picked]);
  const names = catalogs.data?.map((row) => row.catalog);
  const catalog = picked ?? names?.[0] ?? "";
  const isFiles = catalogs.data?.find((row) => row.catalog === catalog)?.type === "files";

  async function onUploaded(name: string) {
    const tables = await listTables(name);
    const served = await select<{ dataset: string }>(
      "SELECT dataset FROM leibrix.datasets WHERE tenant = $1 AND starts_with(source, $2)", user.tenant, `${name}.`);
    for (const { dataset } of served) await query(`REFRESH DATASET ${relationSQL(datasetName(dataset))}`);
    if (served.length) return onClose();
    if (tables.length === 1) return onPreview(fileTable(name, tables[0].path));
    // A workbook with several sheets.
    setPicked(name);
    setWay(WAYS[1]);
  }

  return (
    <Dialog title="Add datasets" onClose={onClose}>
      <div className="stack">
        <Tabs label="Way" options={WAYS} value={way} onChange={setWay} />
        <ErrorNote error={catalogs.error} />
        {way === WAYS[0] && <UploadFile onUploaded={onUploaded} />}
        {way === WAYS[1] && names && (
          <>
            <Select label="Catalog" none="New catalog…" options={names} value={catalog} onChange={setPicked} />
            {!catalog && <NewCatalog onCreated={setPicked} />}
            {catalog && (
              <TablePicker
                key={catalog} catalog={catalog} onDone={onClose} onPreview={isFiles ? onPreview : undefined}
              />
            )}
          </>
        )}
      </div>
    </Dialog>
  );
}
