// A published page as its visitor sees it. The server decides which page and which rows that is.
import { ErrorNote, Note } from "../../components/basics";
import { request } from "../../lib/api";
import { useLoad } from "../../lib/hooks";
import { Dashboard } from "./Dashboard";
import { Visit } from "./model";
import { ParsedModel } from "./modelFile";
import { ExploreState, factorsOf, Filter, parseState, withFilter } from "./state";

interface Page extends Pick<Visit, "columns" | "locked" | "constant"> {
  name: string;
  content: string;
  model: ParsedModel;
}

/** What the visitor has made of the page, and the host's filters at that time. */
export interface View {
  state: ExploreState;
  hostFilters: Filter[];
}

interface Props {
  hostFilters: Filter[];
  view?: View;
  onChange: (view: View) => void;
  /** Called when the visitor has changed the filters or the time range. */
  onFilter?: (state: ExploreState) => void;
  hasTitle?: boolean;
  /** It replaces the zone that the page was saved with. */
  zone?: string;
}

/** With the fields whose values must be seen to read them as times or numbers. */
function originOf(state: ExploreState, hostFilters: Filter[], page: Page): Visit {
  // During an upgrade, a worker of the last release sends none of these lists.
  const { model: file, columns, locked = [], constant = [] } = page;
  const { time = file.model.time, measures, dimensions } = state;
  const ranges = [...state.filters, ...hostFilters].flatMap(({ column, range }) => (range ? column : []));
  const measured = (measures ?? []).flatMap(({ aggregate, column }) =>
    aggregate === "product" ? factorsOf(column) : aggregate === "model" || aggregate === "unique" ? [] : column,
  );
  const needsDefaults = time === undefined || !measures || !dimensions;
  const counted = (measures ?? []).flatMap(({ aggregate, column }) => (aggregate === "unique" ? column : []));
  const [shown, grouped] = [[time ?? "", ...measured, ...ranges], [...(dimensions ?? []), ...counted]];
  return { file, time, shown, needsDefaults, grouped, columns, locked, constant };
}

/** New filters from the host replace its earlier ones, and the visitor's. */
export function PublishedPage({ hostFilters, view, onChange, onFilter, hasTitle = true, zone }: Props) {
  const { data, error } = useLoad(async (signal) => {
    const page: Page = await (await request("GET", "/api/v1/embedded-page", { signal })).json();
    return { ...page, state: { ...parseState(page.content)!, ...(zone && { zone }) } };
  }, []);
  if (!data) return error ? <ErrorNote error={error} /> : <Note>Loading…</Note>;
  const filters =
    view?.hostFilters === hostFilters ? view.state.filters : hostFilters.reduce(withFilter, data.state.filters);
  const state = { ...(view?.state ?? data.state), filters };
  function show(next: ExploreState) {
    onChange({ state: next, hostFilters });
    if (next.filters !== filters || next.range !== state.range) onFilter?.(next);
  }
  return (
    <Dashboard
      state={state}
      show={show}
      origin={originOf(data.state, hostFilters, data)}
      heading={hasTitle && <span className="clip">{data.name}</span>}
    />
  );
}
