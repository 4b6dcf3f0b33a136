// A saved page inside another site's frame. The host sends a token in a message; the server confines it to the page.
import { useEffect, useRef, useState } from "react";
import { ErrorNote, Note } from "../../components/basics";
import { Failure, request, setAuthorization } from "../../lib/api";
import { attempt, useLoad, useWindowEvent } from "../../lib/hooks";
import { Dashboard } from "./Dashboard";
import { parseHostFilters, viewerOf } from "./hostMessages";
import { ParsedModel } from "./modelFile";
import { ExploreState, Filter, parseState, withFilter } from "./state";
import { EmbeddedContext } from "./tileParts";

export const loadEmbedOrigins = async (): Promise<string[]> =>
  (await (await request("GET", "/embed.json")).json()).origins;

interface Page {
  name: string;
  content: string;
  model: ParsedModel;
}

/** New filters from the host replace its earlier ones, and the viewer's. */
function SavedPage({ hostFilters }: { hostFilters: Filter[] }) {
  const { data, error } = useLoad(async (signal) => {
    const page: Page = await (await request("GET", "/api/v1/embedded-page", { signal })).json();
    return { ...page, state: parseState(page.content)! };
  }, []);
  const [changed, setChanged] = useState<{ state: ExploreState; hostFilters: Filter[] }>();
  if (!data) return error ? <ErrorNote error={error} /> : <Note>Loading…</Note>;
  const filters =
    changed?.hostFilters === hostFilters ? changed.state.filters : hostFilters.reduce(withFilter, data.state.filters);
  return (
    <Dashboard
      state={{ ...(changed?.state ?? data.state), filters }}
      show={(state) => setChanged({ state, hostFilters })}
      origin={{ file: data.model }}
      heading={<span className="clip">{data.name}</span>}
    />
  );
}

function Frame({ origins }: { origins: string[] }) {
  const [viewer, setViewer] = useState<string>();
  const [hostFilters, setHostFilters] = useState<{ value?: Filter[]; error?: Failure }>({ value: [] });
  const [refusal, setRefusal] = useState<Failure>();
  const hostOrigin = useRef<string>();

  // Until the host has spoken its origin is not known; a message to any other one is dropped by the browser.
  function askForToken() {
    for (const origin of hostOrigin.current ? [hostOrigin.current] : origins) {
      parent.postMessage({ type: "leibrix:token-needed" }, origin);
    }
  }

  useWindowEvent("message", ({ source, origin, data }: MessageEvent) => {
    if (source !== parent || !origins.includes(origin)) return;
    hostOrigin.current = origin;
    if (data?.type === "leibrix:filters") setHostFilters(attempt(() => parseHostFilters(data.filters)));
    if (data?.type !== "leibrix:token" || typeof data.token !== "string") return;
    setAuthorization(`Bearer ${data.token}`);
    setViewer(viewerOf(data.token));
  });

  // A host that answers with another bad token is not asked again at once.
  useWindowEvent("unauthorized", ({ detail }: CustomEvent<Failure>) => {
    setAuthorization(null);
    setViewer(undefined);
    setRefusal(detail);
  });
  useEffect(() => {
    if (viewer !== undefined) return;
    const timer = setTimeout(askForToken, refusal ? 1_000 : 0);
    return () => clearTimeout(timer);
  }, [viewer]);

  if (viewer === undefined) return refusal ? <ErrorNote error={refusal} /> : <Note>Waiting for the host page…</Note>;
  if (!hostFilters.value) return <ErrorNote error={hostFilters.error} />;
  // A renewed token keeps the page as it is. Another viewer's must show nothing of the one before.
  return <SavedPage key={viewer} hostFilters={hostFilters.value} />;
}

export function EmbeddedPage() {
  const { data, error } = useLoad(loadEmbedOrigins, []);
  return (
    <EmbeddedContext.Provider value={true}>
      <main className="embedded">
        <ErrorNote
          error={error ?? (parent === window ? "This address is for a frame in another site's page." : null)}
        />
        {data && parent !== window && <Frame origins={data} />}
      </main>
    </EmbeddedContext.Provider>
  );
}
