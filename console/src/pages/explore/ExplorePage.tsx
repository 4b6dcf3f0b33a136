import { useMemo, useState } from "react";
import { ErrorNote } from "../../components/basics";
import { relationSQL } from "../../lib/columns";
import { attempt, useWindowEvent } from "../../lib/hooks";
import { Dashboard } from "./Dashboard";
import { ExploreHome } from "./ExploreHome";
import { ExploreState, formatState, parseState } from "./state";

const parameters = () => location.hash.replace(/^[^?]*\??/, "");

/** The URL is the state: every change is an entry in the browser's history, and a link opens the same page. */
export function ExplorePage() {
  const [text, setText] = useState(parameters);
  useWindowEvent("hashchange", () => setText(parameters()));
  const { value: state, error } = useMemo(() => attempt(() => parseState(text)), [text]);

  // The state is set at once as well, so that a second click does not start from the one before.
  function show(next: ExploreState) {
    location.hash = `explore?${formatState(next)}`;
    setText(parameters());
  }

  if (error) return <ErrorNote error={error} />;
  return state ? <Dashboard key={relationSQL(state.relation)} state={state} show={show} /> : <ExploreHome />;
}
