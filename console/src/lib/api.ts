// Everything the console shows comes from the HTTP API, mostly POST /query, as the user who is signed in.

export interface Column { name: string; type: string }

export interface Result {
  columns: Column[];
  rows: unknown[][];
  truncated?: boolean;
  warnings?: { message: string }[];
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
  if (isEmbedded) dispatchEvent(new Event("token"));
}

let viewAs: PageToken | undefined;

export interface PageToken { user?: string; claims: object }

/** Whether the page is shown as its visitors see it, who should read no database terms. */
export const isVisiting = () => isEmbedded || viewAs !== undefined;

/** From now on an administrator's requests are answered as those of this page token. */
export function setViewAs(token?: PageToken) {
  viewAs = token;
}

export const hasAuthorization = () => authorization !== null;

interface RequestOptions {
  body?: string | Blob;
  accept?: string;
  signal?: AbortSignal;
  keepalive?: boolean;
  as?: PageToken;
}

/** Paths are relative, so that the console works below a proxy's prefix. */
export function send(method: string, path: string, options: RequestOptions = {}): Promise<Response> {
  const { body, accept, signal, keepalive, as = viewAs } = options;
  const type = body instanceof Blob ? "application/octet-stream" : "application/json";
  const headers = new Headers({ "Content-Type": type, Accept: accept ?? "application/json" });
  if (authorization) headers.set("Authorization", authorization);
  else if (isEmbedded && path !== "/embed.json") return Promise.reject(new Error("The host page has sent no token."));
  if (as) headers.set("Leibrix-View-As", encodeURIComponent(JSON.stringify(as)));
  // Without credentials the browser shows no password dialog of its own at a 401.
  return fetch(`.${path}`, { method, body, headers, signal, keepalive, credentials: "omit" }).catch(() => {
    const hint = isEmbedded ? undefined : "Check that it is running.";
    throw Object.assign(new Error("The server cannot be reached."), { hint });
  });
}

// A page sends more requests at once than a small tenant has connections, or room in its queue. A request that is
// refused for that has not run, so it is sent again.
const TENANT_BUSY = ["LBX-3004", "LBX-3005"];
const RETRIES_MAX = 8;

const RENEWAL_MS = 3_000;
const RENEWALS_MAX = 2;

/** Asks the host page for a token. False if it sends no other one in time. */
async function renewed(refused: string | null): Promise<boolean> {
  if (authorization !== refused) return true;
  await new Promise((resolve) => {
    addEventListener("token", resolve, { once: true });
    setTimeout(resolve, RENEWAL_MS);
    dispatchEvent(new Event("token-refused"));
  });
  return authorization !== refused;
}

const VISITOR_MESSAGES: [code: RegExp, message: string][] = [
  [/7001/, "Your session has ended. Reload the page to continue."],
  [/7002/, "This page is not available to you."],
  [/3002/, "This took too long. Try a shorter period, or add a filter."],
  [/300[16]/, "This is too much to show. Try a shorter period, or add a filter."],
  [/300[45]|0004|500[45]|8005/, "The data is not available right now. Try again in a moment."],
];

/** A visitor can do nothing with a code or a hint. The site's developer finds them in the browser's console. */
function forVisitor(failure: Failure): Failure {
  console.warn("Leibrix:", ...[failure.code, failure.message, failure.detail, failure.hint].filter(Boolean));
  const message = VISITOR_MESSAGES.find(([code]) => code.test(failure.code ?? ""))?.[1] ?? "This could not be loaded.";
  return Object.assign(new Error(message), { status: failure.status, code: failure.code });
}

/** As `send`, and throws a Failure unless the status is 2xx. */
export async function request(method: string, path: string, options?: RequestOptions, retries = 0): Promise<Response> {
  const sentWith = authorization;
  const response = await send(method, path, options);
  if (response.ok) return response;
  const isJSON = response.headers.get("Content-Type") === "application/json";
  const fields = isJSON ? await response.json() : { error: await response.text() };
  const isRenewed = isEmbedded && response.status === 401 && retries < RENEWALS_MAX && (await renewed(sentWith));
  if ((TENANT_BUSY.includes(fields.code) || isRenewed) && retries < RETRIES_MAX) {
    await new Promise((resolve) => setTimeout(resolve, 50 * 2 ** retries * Math.random()));
    return request(method, path, options, retries + 1);
  }
  const given = Object.assign(new Error(fields.error), fields, { status: response.status });
  const failure = isEmbedded ? forVisitor(given) : given;
  if (response.status === 401) dispatchEvent(new CustomEvent("unauthorized", { detail: failure }));
  throw failure;
}

function interrupted(): never {
  if (isEmbedded) throw new Error("This could not be loaded.");
  throw Object.assign(new Error("The statement ended before its last row."), {
    hint: "Under Performance, Failed or refused shows the reason.",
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
