// Explore pages and queries that are saved on the server, for all users of the tenant.
import { request } from "./api";

export type SavedKind = "pages" | "queries";
export interface SavedItem {
  name: string;
  owner: string;
  saved_at_ms: number;
  content: string;
}

export const DUPLICATE = "LBX-1006";

export async function listSaved(kind: SavedKind): Promise<SavedItem[]> {
  const items: SavedItem[] = await (await request("GET", `/api/v1/saved-${kind}`)).json();
  return items.sort((a, b) => a.name.localeCompare(b.name));
}

export const save = (kind: SavedKind, name: string, content: string, replace: boolean) =>
  request("POST", `/api/v1/saved-${kind}`, { body: JSON.stringify({ name, content, replace }) });

export const deleteSaved = (kind: SavedKind, name: string) =>
  request("DELETE", `/api/v1/saved-${kind}/${encodeURIComponent(name)}`);
