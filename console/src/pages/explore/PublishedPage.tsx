// A published page as its visitor sees it. The server decides which page and which rows that is.
import { ErrorNote, Note } from "../../components/basics";
import { request } from "../../lib/api";
import { useLoad } from "../../lib/hooks";
import { Dashboard } from "./Dashboard";
import { ModelOrigin } from "./model";
import { ParsedModel } from "./modelFile";
import { ExploreState, factorsOf, Filter, parseState, withFilter } from "./state";

interface Page {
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
}

/** With the fields whose values must be seen to read them as times or numbers. */
function originOf(state: ExploreState, hostFilters: Filter[], file: ParsedModel): ModelOrigin {
  const { time = file.model.time, measures, dimensions } = state;
  const ranges = [...state.filters, ...hostFilters].flatMap(({ column, range }) => (range ? column : []));
  const measured = (measures ?? []).flatMap(({ aggregate, column }) =>
    aggregate === "product" ? factorsOf(column) : aggregate === "model" || aggregate === "unique" ? [] : column,
  );
  const needsDefaults = time === undefined || !measures || !dimensions;
  return { file, shown: [time ?? "", ...measured, ...ranges], needsDefaults };
}

/** New filters from the host replace its earlier ones, and the visitor's. */
export function PublishedPage({ hostFilters, view, onChange }: Props) {
  const { data, error } = useLoad(async (signal) => {
    const page: Page = await (await request("GET", "/api/v1/embedded-page", { signal })).json();
    return { ...page, state: parseState(page.content)! };
  }, []);
  if (!data) return error ? <ErrorNote error={error} /> : <Note>Loading…</Note>;
  const filters =
    view?.hostFilters === hostFilters ? view.state.filters : hostFilters.reduce(withFilter, data.state.filters);
  return (
    <Dashboard
      state={{ ...(view?.state ?? data.state), filters }}
      show={(state) => onChange({ state, hostFilters })}
      origin={originOf(data.state, hostFilters, data.model)}
      heading={<span className="clip">{data.name}</span>}
    />
  );
}
