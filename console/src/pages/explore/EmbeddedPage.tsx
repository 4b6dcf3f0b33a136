// A published page inside another site's frame. The host sends a token in a message, which the server confines.
import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { ErrorNote, Note } from "../../components/basics";
import { Failure, request, setAuthorization } from "../../lib/api";
import { setLocale } from "../../lib/format";
import { attempt, useLoad, useWindowEvent } from "../../lib/hooks";
import { FrameOptions, parseFrameOptions, styleVariables } from "./frameOptions";
import { formatHostFilters, parseHostFilters, parseToken, viewerOf } from "./hostMessages";
import { PublishedPage, View } from "./PublishedPage";
import { Filter } from "./state";
import { EmbeddedContext } from "./tileParts";

/** A page's statements are refused together, and the host is asked once for all of them. */
const ASKING_PAUSE_MS = 1_000;

export const loadEmbedOrigins = async (): Promise<string[]> =>
  (await (await request("GET", "/embed.json")).json()).origins;

/** The browser drops a message for an origin that the parent does not have. */
const tellHost = (origins: string[], message: object) =>
  origins.forEach((origin) => parent.postMessage(message, origin));

function Frame({ origins, options }: { origins: string[]; options: FrameOptions }) {
  const [viewer, setViewer] = useState<string>();
  const [kept, setKept] = useState<{ viewer: string; view: View }>();
  const [hostFilters, setHostFilters] = useState<{ value?: Filter[]; error?: Failure }>({ value: [] });
  const [refusal, setRefusal] = useState<Failure>();
  const host = useRef({ origins, askedAt: -Infinity });

  function askForToken() {
    if (performance.now() - host.current.askedAt < ASKING_PAUSE_MS) return;
    if (viewer !== undefined) host.current.askedAt = performance.now();
    tellHost(host.current.origins, { type: "leibrix:token-needed" });
  }

  useWindowEvent("message", ({ source, origin, data }: MessageEvent) => {
    if (source !== parent || !origins.includes(origin)) return;
    host.current.origins = [origin];
    if (data?.type === "leibrix:filters") setHostFilters(attempt(() => parseHostFilters(data.filters)));
    if (data?.type !== "leibrix:token") return;
    const token = parseToken(data.token);
    if (!token) {
      console.warn("Leibrix: the message leibrix:token must hold the signed token alone, and not a page or JSON.");
      return setRefusal(new Error("Your session has ended. Reload the page to continue."));
    }
    setViewer(viewerOf(token));
    setRefusal(undefined);
    setAuthorization(`Bearer ${token}`);
  });
  useEffect(askForToken, []);
  // The refused requests wait for the next token. If none is accepted, the figures leave the screen.
  useWindowEvent("token-refused", askForToken);
  useWindowEvent("unauthorized", ({ detail }: CustomEvent<Failure>) => setRefusal(detail));

  if (refusal) return <ErrorNote error={refusal} />;
  if (viewer === undefined) return <Note>Loading…</Note>;
  if (!hostFilters.value) return <ErrorNote error={hostFilters.error} />;
  // A renewed token keeps the view. Another viewer's must show nothing of the one before.
  return (
    <PublishedPage
      key={viewer}
      hostFilters={hostFilters.value}
      view={kept?.viewer === viewer ? kept.view : undefined}
      onChange={(view) => setKept({ viewer, view })}
      onFilter={({ filters, range = null }) =>
        tellHost(host.current.origins, { type: "leibrix:filters-changed", filters: formatHostFilters(filters), range })
      }
      hasTitle={options.hasTitle}
      zone={options.zone}
    />
  );
}

function useTheme(theme: FrameOptions["theme"]) {
  useLayoutEffect(() => {
    const dark = matchMedia("(prefers-color-scheme: dark)");
    const apply = () => {
      document.documentElement.dataset.theme = theme !== "auto" ? theme : dark.matches ? "dark" : "light";
    };
    apply();
    dark.addEventListener("change", apply);
    return () => dark.removeEventListener("change", apply);
  }, [theme]);
}

export function EmbeddedPage() {
  const { data: origins, error } = useLoad(loadEmbedOrigins, []);
  const [{ value: options, error: unreadable }] = useState(() => attempt(() => parseFrameOptions(location.search)));
  const main = useRef<HTMLElement>(null);
  useTheme(options?.theme ?? "light");
  useLayoutEffect(() => {
    if (!options) return;
    if (options.locale) setLocale(options.locale);
    const { style } = document.documentElement;
    for (const [name, value] of Object.entries(styleVariables(options))) style.setProperty(name, value);
  }, []);
  useEffect(() => {
    if (!origins || !options?.fitsContent) return undefined;
    const observer = new ResizeObserver(([{ contentRect }]) =>
      tellHost(origins, { type: "leibrix:height", height: Math.ceil(contentRect.height) }),
    );
    observer.observe(main.current!);
    return () => observer.disconnect();
  }, [origins]);

  const misplaced = parent === window ? "This address is for a frame in another site's page." : null;
  return (
    <EmbeddedContext.Provider value={options}>
      <main ref={main} className={options?.fitsContent ? "embedded fitted" : "embedded"}>
        <ErrorNote error={error ?? unreadable ?? misplaced} />
        {origins && options && !misplaced && <Frame origins={origins} options={options} />}
      </main>
    </EmbeddedContext.Provider>
  );
}
