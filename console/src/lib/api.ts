// Everything the console shows comes from the HTTP API, mostly POST /query, as the user who is signed in.

export interface Column { name: string; type: string }

export interface Result {
  columns: Column[];
  rows: unknown[][];
  truncated?: boolean;
  statistics: { command: string; route: string | null; elapsed_ms: number };
}

export interface QueryOptions {
  params?: unknown[];
  settings?: Record<string, string>;
  numbers?: "text";
  max_rows?: number;
}

/** An error with what the server knows of it. */
export interface Failure extends Error {
  status?: number;
  code?: string;
  detail?: string;
  hint?: string;
  /** From 1, in Unicode characters of the statement. */
  position?: number;
}

/** In a frame the console is one saved page, with only the token that its host hands over. */
export const isEmbedded = typeof window === "object" && (parent !== window || location.pathname.endsWith("/embed"));

/** Stored in the place of credentials, so that a reload does not become whoever loopback trusts. */
const SIGNED_OUT = "none";
const storage = typeof window === "object" && !isEmbedded ? sessionStorage : undefined;

// A token or a ticket expires, so it may outlive a reload. A password is never stored.
const stored = storage?.getItem("authorization") ?? null;
let authorization = stored === SIGNED_OUT ? null : stored;

export const wasSignedOut = stored === SIGNED_OUT;

/** `afterReload` is what replaces a password then. */
export function setAuthorization(value: string | null, afterReload = value?.startsWith("Basic ") ? null : value) {
  authorization = value;
  storage?.setItem("authorization", afterReload ?? SIGNED_OUT);
}

export const hasAuthorization = () => authorization !== null;

interface RequestOptions { body?: string | Blob; accept?: string; signal?: AbortSignal; keepalive?: boolean }

/** Paths are relative, so that the console works below a proxy's prefix. */
export function send(method: string, path: string, options: RequestOptions = {}): Promise<Response> {
  const { body, accept, signal, keepalive } = options;
  const type = body instanceof Blob ? "application/octet-stream" : "application/json";
  const headers = new Headers({ "Content-Type": type, Accept: accept ?? "application/json" });
  if (authorization) headers.set("Authorization", authorization);
  else if (isEmbedded && path !== "/embed.json") return Promise.reject(new Error("The host page has sent no token."));
  // Without credentials the browser shows no password dialog of its own at a 401.
  return fetch(`.${path}`, { method, body, headers, signal, keepalive, credentials: "omit" }).catch(() => {
    throw Object.assign(new Error("The server cannot be reached."), { hint: "Check that it is running." });
  });
}

// A page sends more requests at once than a small tenant has connections, or room in its queue. A request that is
// refused for that has not run, so it is sent again.
const TENANT_BUSY = ["LBX-3004", "LBX-3005"];
const RETRIES_MAX = 8;

/** As `send`, and throws a Failure unless the status is 2xx. */
export async function request(method: string, path: string, options?: RequestOptions, retries = 0): Promise<Response> {
  const sentWith = authorization;
  const response = await send(method, path, options);
  if (response.ok) return response;
  const isJSON = response.headers.get("Content-Type") === "application/json";
  const fields = isJSON ? await response.json() : { error: await response.text() };
  const isRenewed = isEmbedded && response.status === 401 && authorization !== sentWith;
  if ((TENANT_BUSY.includes(fields.code) || isRenewed) && retries < RETRIES_MAX) {
    await new Promise((resolve) => setTimeout(resolve, 50 * 2 ** retries * Math.random()));
    return request(method, path, options, retries + 1);
  }
  const failure = Object.assign(new Error(fields.error), fields, { status: response.status });
  if (response.status === 401) dispatchEvent(new CustomEvent("unauthorized", { detail: failure }));
  throw failure;
}

function interrupted(): never {
  throw Object.assign(new Error("The statement ended before its last row."), {
    hint: "The failed queries on the Tenants page show the reason.",
  });
}

/** Aborting closes the connection, which cancels the statement. */
export async function query(sql: string, options: QueryOptions = {}, signal?: AbortSignal): Promise<Result> {
  const body = JSON.stringify({ sql, statistics: true, ...options });
  return (await request("POST", "/query", { body, signal })).json().catch(interrupted);
}

/** Rows as objects. */
export async function select<Row>(sql: string, ...params: unknown[]): Promise<Row[]> {
  const { columns, rows } = await query(sql, { params });
  return rows.map((row) => Object.fromEntries(columns.map(({ name }, index) => [name, row[index]])) as Row);
}

/** The system tables that this server has and this user sees. */
export async function systemTables(): Promise<Set<string>> {
  const { rows } = await query("SELECT table_name FROM information_schema.tables WHERE table_schema = 'leibrix'");
  return new Set(rows.map(([name]) => String(name)));
}

/** Calls `receive` once when the subscription is open, then with rows as they come. */
export async function subscribe(sql: string, signal: AbortSignal, receive: (rows: Record<string, unknown>[]) => void) {
  const body = JSON.stringify({ sql, numbers: "text" });
  const response = await request("POST", "/query", { body, accept: "application/x-ndjson", signal });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  receive([]);
  for (let rest = ""; ;) {
    const { done, value } = await reader.read().catch(interrupted);
    if (done) return;
    const lines = (rest + value).split("\n");
    rest = lines.pop()!;
    receive(lines.map((line) => JSON.parse(line)));
  }
}
