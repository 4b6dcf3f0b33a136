import { Card, State } from "../../components/basics";
import { Table } from "../../components/Table";
import { select } from "../../lib/api";
import { Catalog, fileTable, FileTable, listCatalogs, listTables } from "./sources";

/** A table or a file of a catalog that no dataset serves. */
export interface Missing {
  source: string;
  state: string;
  reason: string;
  table?: FileTable;
}

interface Import {
  catalog: string;
  source: string;
  dataset: string | null;
  state: string;
  error: string;
  hint: string | null;
}

/** Where the server keeps no record of imports, a catalog's listing tells what is missing, but not why. */
async function unlisted({ catalog }: Catalog): Promise<Missing[]> {
  try {
    return (await listTables(catalog))
      .filter(({ dataset }) => !dataset)
      .map(({ path }) => ({
        source: [catalog, ...path].filter(Boolean).join("."),
        state: "NOT IMPORTED",
        table: fileTable(catalog, path),
        reason: "Its import failed, or was never tried.",
      }));
  } catch (error) {
    return [{ source: catalog, state: "ERROR", reason: (error as Error).message }];
  }
}

export async function loadMissing(tenant: string, hasImports: boolean): Promise<Missing[]> {
  const catalogs = (await listCatalogs(tenant)).filter(({ type }) => type === "files");
  if (!hasImports) return (await Promise.all(catalogs.map(unlisted))).flat();
  const imports = await select<Import>(
    "SELECT * FROM leibrix.imports WHERE tenant = $1 ORDER BY state, source",
    tenant,
  );
  return imports.map(({ catalog, source, dataset, state, error, hint }) => ({
    source,
    state,
    reason: [error, hint].filter(Boolean).join("\n"),
    table: dataset && catalogs.some((one) => one.catalog === catalog) ? { source, name: dataset } : undefined,
  }));
}

export function NotImported({ rows, onPreview }: { rows: Missing[]; onPreview: (table: FileTable) => void }) {
  return (
    <Card title="Not imported">
      <Table
        rows={rows}
        numeric={[" "]}
        columns={{
          Source: ({ source }) => <code title={source}>{source}</code>,
          State: ({ state }) => <State state={state} />,
          Reason: ({ reason }) => <span className="wrapped">{reason}</span>,
          " ": ({ table }) => table && <button onClick={() => onPreview(table)}>Preview and add</button>,
        }}
      />
    </Card>
  );
}
