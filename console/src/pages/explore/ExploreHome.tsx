import { useState } from "react";
import { Empty, ErrorNote, Note, Page, State } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { DeleteSaved } from "../../components/Saved";
import { select } from "../../lib/api";
import { RelationName, relationTitle } from "../../lib/columns";
import { plural } from "../../lib/format";
import { attempt, useLoad, useSession } from "../../lib/hooks";
import { listSaved, SavedItem } from "../../lib/saved";
import { Dataset, health } from "../datasets/DatasetDetails";
import { reach } from "./keys";
import { admitsVisitors, listPublications, Publication } from "./publication";
import { loadTables } from "./related";
import { exploreLink, parseState, savedPageLink } from "./state";

const SHOWN_MAX = 120;
/** Proposing keys compares every table with every other. */
const RANKED_MAX = 300;
const RELATIONS = `
  SELECT table_schema AS "schema", table_name AS name, table_type AS type FROM information_schema.tables
  WHERE table_schema NOT IN ('pg_catalog', 'information_schema', 'leibrix')
    AND has_any_column_privilege(quote_ident(table_schema) || '.' || quote_ident(table_name), 'SELECT')
  ORDER BY 1, 2`;

interface Relation extends RelationName {
  type: string;
  dataset?: Dataset;
}

async function loadRelations(tenant: string): Promise<Relation[]> {
  const [relations, datasets] = await Promise.all([
    select<Relation>(RELATIONS),
    select<Dataset>("SELECT * FROM leibrix.datasets WHERE tenant = $1", tenant),
  ]);
  const byName = new Map(datasets.map((dataset) => [dataset.dataset, dataset]));
  return relations.map((relation) => ({ ...relation, dataset: byName.get(relationTitle(relation)) }));
}

/** By each relation's link, how many others its keys lead to. */
async function loadReach(signal: AbortSignal): Promise<Map<string, number>> {
  const counts = reach((await loadTables("public", signal)).slice(0, RANKED_MAX));
  return new Map([...counts].map(([table, count]) => [exploreLink(table), count]));
}

function RelationCard({ relation }: { relation: Relation }) {
  const { dataset, type } = relation;
  const state = dataset && health(dataset);
  // A row policy may hide some of the rows from others.
  const isCounted = useSession().user.is_administrator && dataset?.state === "READY";
  const size = isCounted ? ` · ${plural(dataset.rows, "row")}` : "";
  return (
    <a className="card entry" href={exploreLink(relation)}>
      <Icon name={dataset ? "datasets" : "table"} />
      <span className="grow clip">
        <strong className="clip">{relationTitle(relation)}</strong>
        <small className="muted clip">{dataset ? `Dataset${size}` : type.includes("VIEW") ? "View" : "Table"}</small>
      </span>
      {state && state !== "READY" && <State state={state} />}
    </a>
  );
}

function PublishedBadge({ item, published }: { item: SavedItem; published: Publication }) {
  if (published.problem) return <span className="badge bad" title={published.problem}>Closed</span>;
  if (!admitsVisitors(published)) {
    return <span className="badge" title="Published only for the tokens of this server's users">Users only</span>;
  }
  if (published.content === item.content) return <span className="badge good">Published</span>;
  return <span className="badge busy" title="Visitors have an earlier version">Published earlier</span>;
}

function SavedCard(props: { item: SavedItem; published?: Publication; onDeleted: () => void }) {
  const { item, published, onDeleted } = props;
  const { value: state } = attempt(() => parseState(item.content));
  const about = state ? relationTitle(state.relation) : "cannot be read";
  return (
    <div className="card entry">
      <Icon name="explore" />
      <a className="grow clip" href={state && savedPageLink(item.name)}>
        <strong className="clip">{item.name}</strong>
        <small className="muted clip">
          {about} · {item.owner} · {new Date(item.saved_at_ms).toLocaleDateString()}
        </small>
      </a>
      {published && <PublishedBadge item={item} published={published} />}
      <DeleteSaved kind="pages" item={item} onDeleted={onDeleted} />
    </div>
  );
}

export function ExploreHome() {
  const { user } = useSession();
  const [search, setSearch] = useState("");
  const relations = useLoad(() => loadRelations(user.tenant), [], 5_000);
  const reached = useLoad(loadReach, [relations.data?.length]);
  const saved = useLoad(() => listSaved("pages"), []);
  const publications = useLoad(async () => (user.is_administrator ? listPublications() : []), []);
  const matches = (name: string) => name.toLowerCase().includes(search.toLowerCase());
  const found = relations.data?.filter((relation) => matches(relationTitle(relation))) ?? [];
  // Fact tables first.
  const reachOf = (relation: Relation) => reached.data?.get(exploreLink(relation)) ?? 0;
  found.sort((a, b) => reachOf(b) - reachOf(a));
  const pages = saved.data?.filter(({ name }) => matches(name)) ?? [];
  const isEmpty = !relations.data?.length;
  const actions = !isEmpty && (
    <input
      aria-label="Search pages and data"
      placeholder="Search"
      onChange={(event) => setSearch(event.target.value)}
    />
  );
  return (
    <Page
      title="Explore"
      about="A dashboard for any dataset, table or view, with no set-up."
      state={reached.data || reached.error ? relations : { ...relations, data: undefined }}
      actions={actions}
    >
      <ErrorNote error={saved.error ?? publications.error} />
      {pages.length > 0 && (
        <>
          <h2>Saved pages</h2>
          <div className="entries">
            {pages.map((item) => (
              <SavedCard
                key={item.name}
                item={item}
                published={publications.data?.find(({ name }) => name === item.name)}
                onDeleted={saved.reload}
              />
            ))}
          </div>
        </>
      )}
      {isEmpty ? (
        <Empty
          icon="explore"
          title="No data yet"
          actions={user.is_administrator && <a href="#datasets">Add a file or connect a source</a>}
        >
          Every dataset, table and view that you may read appears here.
        </Empty>
      ) : (
        <>
          <h2>Your data</h2>
          <div className="entries">
            {found.slice(0, SHOWN_MAX).map((relation) => (
              <RelationCard key={exploreLink(relation)} relation={relation} />
            ))}
          </div>
          {found.length > SHOWN_MAX && <Note>Search to find the others.</Note>}
          {!found.length && <Note>Nothing has such a name.</Note>}
        </>
      )}
    </Page>
  );
}
