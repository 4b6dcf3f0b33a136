// What an embedded page's token will be able to read, and what the host page needs.
import { Dialog, ErrorNote } from "../../components/basics";
import { select } from "../../lib/api";
import { RelationName, relationSQL, relationTitle } from "../../lib/columns";
import { useLoad } from "../../lib/hooks";
import { loadEmbedOrigins } from "./EmbeddedPage";
import { ExploreState } from "./state";

const PROTECTION = `
  SELECT c.relrowsecurity AS has_policy, c.relkind = 'v' AS is_view
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  WHERE n.nspname = $1 AND c.relname = $2`;

/** The warning about a relation; undefined where row policies apply. */
async function exposure(relation: RelationName): Promise<string | undefined> {
  const [found] = await select<{ has_policy: boolean; is_view: boolean }>(PROTECTION, relation.schema, relation.name);
  if (found?.has_policy) return undefined;
  const title = relationTitle(relation);
  return found?.is_view
    ? `${title} is a view: it reads its tables as its owner, to whom their row policies may not apply. ` +
        "Check that it shows each viewer only their rows."
    : `${title} has no row policy: every viewer can read all its rows and columns.`;
}

export function EmbedDialog({ name, state, onClose }: { name: string; state: ExploreState; onClose: () => void }) {
  const all = [state.relation, ...state.joins.map(({ relation }) => relation)];
  const relations = [...new Map(all.map((relation) => [relationSQL(relation), relation])).values()];
  const { data, error } = useLoad(async () => {
    const [origins, warnings] = await Promise.all([loadEmbedOrigins(), Promise.all(relations.map(exposure))]);
    return { origins, warnings: warnings.flatMap((warning) => warning ?? []) };
  }, []);
  const url = new URL("embed", location.href);
  const message = `frame.contentWindow.postMessage({ type: "leibrix:token", token }, "${url.origin}");`;
  const example = `<iframe src="${url}"></iframe>\n\n// When the frame sends leibrix:token-needed\n${message}`;
  return (
    <Dialog title={`Embed ${name}`} onClose={onClose}>
      <div className="stack">
        <ErrorNote error={error} />
        <p>
          A token with the claim <code>{JSON.stringify({ leibrix_page: name })}</code> opens this page as it is saved.
          It can query {relations.map(relationTitle).join(", ")}, under its user's privileges and row policies, and
          nothing else. The page's filters do not restrict it.
        </p>
        {data?.warnings.map((warning) => (
          <p key={warning} className="warning" role="status">
            {warning}
          </p>
        ))}
        {data && (
          <p className={data.origins.length ? undefined : "warning"}>
            {data.origins.length
              ? `It may be framed by ${data.origins.join(", ")}.`
              : "No site may frame it yet. Name yours in the server's setting embed_origins."}
          </p>
        )}
        <pre className="card">{example}</pre>
      </div>
    </Dialog>
  );
}
