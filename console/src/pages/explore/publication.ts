// What an administrator has opened to a page's tokens, and the code that a site needs to show it.
import { Failure, request } from "../../lib/api";
import { RelationName } from "../../lib/columns";

/** With neither locked columns nor `unfiltered`, only the tokens of users open the page. */
export interface PublishOptions {
  locked: string[];
  unfiltered: boolean;
  role: string | null;
  /** The columns that visitors may read. */
  columns: string[];
}

export interface Publication extends PublishOptions {
  content: string;
  relations: (RelationName & { columns: string[]; protected: boolean })[];
  /** Why the page no longer opens. */
  problem: string | null;
  /** The tiles and controls that need a column which is not published. */
  left_out: { kind: "measure" | "dimension" | "time" | "filter"; name: string; needs: string[] }[];
  warnings?: string[];
}

export interface ColumnChoice {
  name: string;
  join: string | null;
  column: string;
  lockable: boolean;
  /** A join needs it, so it is always published. */
  key: boolean;
  hidden: boolean;
  /** Whether visitors can read it now. */
  published: boolean;
}

/** What publishing would do. */
export interface Draft extends Publication {
  choices: ColumnChoice[];
  changes: string[];
}

const path = (name: string) => `/api/v1/published-pages/${encodeURIComponent(name)}`;

/** Null for a page that is not published. */
export async function readPublication(name: string): Promise<Publication | null> {
  try {
    return await (await request("GET", path(name))).json();
  } catch (error) {
    if ((error as Failure).status === 404) return null;
    throw error;
  }
}

export const listPublications = async (): Promise<(Publication & { name: string })[]> =>
  (await request("GET", "/api/v1/published-pages")).json();

export const draftPublication = async (name: string, options: Partial<PublishOptions>): Promise<Draft> =>
  (await request("POST", `${path(name)}?dry_run=true`, { body: JSON.stringify(options) })).json();

export const publish = (name: string, options: PublishOptions) =>
  request("POST", path(name), { body: JSON.stringify(options) });

export const unpublish = (name: string) => request("DELETE", path(name));

export const admitsVisitors = ({ locked, unfiltered }: PublishOptions) => unfiltered || locked.length > 0;

/** In Python, with PyJWT. `values` are by locked column. */
export function tokenSnippet(name: string, options: PublishOptions, values: Record<string, string>): string {
  const filters = options.locked.map((one) => `${JSON.stringify(one)}: ${JSON.stringify(values[one] || "…")}`);
  const isSite = admitsVisitors(options);
  const claims = [
    `"leibrix_page": ${JSON.stringify(name)}`,
    ...(filters.length ? [`"leibrix_filters": {${filters.join(", ")}}`] : []),
    isSite ? '"sub": visitor_id' : '"sub": user_name, "iss": issuer, "aud": audience',
    '"exp": int(time.time()) + 600',
  ];
  const lines = claims.map((claim) => `    ${claim},\n`).join("");
  return `token = jwt.encode({\n${lines}}, ${isSite ? 'secret, "HS256"' : 'private_key, "RS256"'})`;
}

export const frameSnippet = (url: URL) => `<iframe id="page" style="width: 100%; border: 0"></iframe>
<script>
  const frame = document.getElementById("page");
  addEventListener("message", async ({ source, origin, data }) => {
    if (source !== frame.contentWindow || origin !== "${url.origin}") return;
    if (data.type === "leibrix:height") frame.height = data.height;
    if (data.type !== "leibrix:token-needed") return;
    // Your site answers with the signed token as plain text.
    const token = await (await fetch("/token")).text();
    source.postMessage({ type: "leibrix:token", token }, origin);
  });
  // Optional: &accent=0a7d55&font=Georgia,serif&locale=de-DE&timezone=Europe/Berlin&title=off
  frame.src = "${url}?height=auto";
</script>`;
