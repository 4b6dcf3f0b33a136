// Statements and requests about catalogs, their tables, and uploaded files.
import { Failure, query, request, select } from "../../lib/api";
import { bytes } from "../../lib/format";
import { identifier, withOptions } from "../../lib/sql";

const PART_BYTES = 1 << 20;

export interface Catalog {
  catalog: string;
  type: string;
  uri: string | null;
}

export const listCatalogs = (tenant: string) =>
  select<Catalog>("SELECT * FROM leibrix.catalogs WHERE tenant = $1 ORDER BY 2", tenant);

/** A table's path within its catalog, and the dataset that serves it already. */
export interface SourceTable {
  path: string[];
  dataset: string | null;
}

export async function listTables(catalog: string): Promise<SourceTable[]> {
  const rows = await select<Record<string, string | null>>(`SHOW TABLES FROM ${identifier(catalog)}`);
  return rows.map((row) => ({ path: [...(row.namespace?.split(".") ?? []), row.name!], dataset: row.datasets }));
}

export const qualified = (path: string[]) => path.filter(Boolean).map(identifier).join(".");

/** `Price List` gives `price_list`. */
export const simpleName = (text: string) =>
  text
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, "_")
    .slice(0, 40)
    .replace(/^_|_$/g, "") || "data";

/** A table of a catalog of files, as SQL, with a name for its dataset. */
export interface FileTable {
  source: string;
  name: string;
}

export const fileTable = (catalog: string, path: string[]): FileTable => ({
  source: qualified([catalog, ...path]),
  name: simpleName(path.at(-1)!),
});

export interface Uploads {
  folder: string;
  files: { name: string; bytes: number }[];
  file_bytes_max: number;
}

export const listUploads = async (): Promise<Uploads> => (await request("GET", "/api/v1/uploads")).json();

const uploadPath = (name: string) => `/api/v1/uploads/${encodeURIComponent(name)}`;

export async function upload(file: File, uploads: Uploads, signal: AbortSignal, onProgress: (bytes: number) => void) {
  if (!file.size) throw new Error(`${file.name} is empty.`);
  if (file.size > uploads.file_bytes_max) {
    throw Object.assign(new Error(`An upload is limited to ${bytes(uploads.file_bytes_max)}.`), {
      hint: "Compress the file with gzip, or serve it from a folder or a bucket.",
    });
  }
  const replace = uploads.files.some(({ name }) => name === file.name);
  for (let offset = 0, id = ""; offset < file.size; offset += PART_BYTES) {
    const path = `${uploadPath(file.name)}?size=${file.size}&offset=${offset}&replace=${replace}${id && `&id=${id}`}`;
    const body = file.slice(offset, offset + PART_BYTES);
    const answer = await (await request("POST", path, { body, signal })).json();
    id = answer.id;
    onProgress(answer.bytes);
  }
}

/** Each upload has a catalog of its own, so that its options and its removal concern no other. */
export async function catalogOfUpload(name: string, { folder }: Uploads, tenant: string): Promise<string> {
  const [catalogs, uri] = [await listCatalogs(tenant), `${folder}/${name}`];
  const known = catalogs.find((one) => one.uri === uri);
  if (known) return known.catalog;
  const stem = `upload_${simpleName(name)}`;
  let free = stem;
  for (let number = 2; catalogs.some(({ catalog }) => catalog === free); number++) free = `${stem}_${number}`;
  await query(`CREATE CATALOG ${identifier(free)}${withOptions({ type: "files", uri })}`);
  return free;
}

/** Refused while a dataset reads the file, as its catalog cannot be dropped then. */
export async function deleteUpload(name: string, { folder }: Uploads, tenant: string) {
  for (const { catalog, uri } of await listCatalogs(tenant)) {
    if (uri === `${folder}/${name}`) await query(`DROP CATALOG ${identifier(catalog)}`);
  }
  await request("DELETE", uploadPath(name));
}

/** A cluster takes no uploads. */
export const isUnsupported = (error?: Failure) => error?.status === 501;
