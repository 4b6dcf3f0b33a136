import { useMemo, useState } from "react";
import { ErrorNote, Note } from "../../components/basics";
import { relationSQL } from "../../lib/columns";
import { attempt, useLoad, useSession, useWindowEvent } from "../../lib/hooks";
import { listSaved } from "../../lib/saved";
import { ExploreHome } from "./ExploreHome";
import { RelationPage } from "./RelationPage";
import { startPageOf } from "./startPage";
import { ExploreState, formatState, parseState, savedPageLink } from "./state";

const parameters = () => location.hash.replace(/^[^?]*\??/, "");

/**
 * The URL is the state: every change is an entry in the browser's history, and a link opens the same page.
 * `page=NAME` stands for what is saved under that name, until something is changed.
 */
export function ExplorePage() {
  const [text, setText] = useState(parameters);
  useWindowEvent("hashchange", () => setText(parameters()));
  const { user } = useSession();
  const opening = useLoad(async () => {
    const start = location.hash ? undefined : startPageOf(await listSaved("pages"), user.name);
    // Unless the user has gone elsewhere meanwhile.
    if (start && !location.hash) location.replace(savedPageLink(start.name));
    setText(parameters());
  }, []);
  const given = new URLSearchParams(text);
  const address = given.get("page");
  const name = address ?? given.get("title");
  const lookup = useLoad(
    async () => ({
      name,
      item: name === null ? undefined : (await listSaved("pages")).find((one) => one.name === name),
    }),
    [name, address],
  );
  const saved = lookup.data?.name === name ? lookup.data.item : undefined;
  const content = address === null ? text : saved?.content;
  const { value: parsed, error } = useMemo(() => attempt(() => parseState(content ?? "")), [content]);
  const state = parsed && { ...parsed, title: name ?? undefined };

  // The state is set at once as well, so that a second click does not start from the one before.
  function show(next: ExploreState) {
    location.hash = `explore?${formatState(next)}`;
    setText(parameters());
  }

  function showSaved(next: ExploreState) {
    history.pushState(null, "", savedPageLink(next.title!));
    setText(formatState(next));
    lookup.reload();
  }

  if (error) return <ErrorNote error={error} />;
  if (state) {
    return (
      <RelationPage key={relationSQL(state.relation)} state={state} saved={saved} show={show} onSaved={showSaved} />
    );
  }
  if (address === null) return opening.isLoading && !location.hash ? null : <ExploreHome />;
  if (!lookup.error && lookup.data?.name !== name) return <Note>Loading…</Note>;
  return <ErrorNote error={lookup.error ?? `There is no saved page "${address}", or it cannot be read.`} />;
}
