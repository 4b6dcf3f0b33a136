import { Component, ReactNode, useLayoutEffect, useState } from "react";
import { ErrorNote } from "./components/basics";
import { Icon, IconButton } from "./components/Icon";
import { request } from "./lib/api";
import { useLoad, useSession, useWindowEvent } from "./lib/hooks";
import { AccessPage } from "./pages/access/AccessPage";
import { ApiPage } from "./pages/ApiPage";
import { DatasetsPage } from "./pages/datasets/DatasetsPage";
import { ExplorePage } from "./pages/explore/ExplorePage";
import { PerformancePage } from "./pages/performance/PerformancePage";
import { QueryPage } from "./pages/query/QueryPage";
import { StreamsPage } from "./pages/streams/StreamsPage";
import { TenantsPage } from "./pages/TenantsPage";
import { UsagePage } from "./pages/usage/UsagePage";

const PAGES = [
  { id: "explore", title: "Explore", help: "guides/explore.html", content: <ExplorePage /> },
  { id: "query", title: "Query", help: "reference/sql.html", content: null },
  { id: "datasets", title: "Datasets", help: "reference/datasets.html", content: <DatasetsPage /> },
  { id: "streams", title: "Streams", help: "reference/streams.html", content: <StreamsPage /> },
  { id: "tenants", title: "Tenants", help: "operate/tenants.html", content: <TenantsPage /> },
  { id: "api", title: "API", help: "clients/http.html", content: <ApiPage /> },
  { id: "performance", title: "Performance", help: "guides/slow-dashboards.html", content: <PerformancePage /> },
  { id: "usage", title: "Usage", help: "guides/business-units.html", content: <UsagePage /> },
  { id: "access", title: "Access", help: "operate/access.html", content: <AccessPage /> },
] as const;

/** A page that fails to render must not take the editor's text with it. */
class ErrorBoundary extends Component<{ children: ReactNode }, { error?: Error }> {
  static getDerivedStateFromError(error: Error) { return { error }; }
  render() { return this.state?.error ? <ErrorNote error={this.state.error} /> : this.props.children; }
}

export function Shell({ signOut, toggleTheme }: { signOut: () => void; toggleTheme: () => void }) {
  const { user } = useSession();
  const [hash, setHash] = useState(location.hash);
  const page = PAGES.find(({ id }) => hash.split("?")[0] === `#${id}`) ?? PAGES[0];
  // Only a narrow screen has a menu.
  const [isMenuOpen, setMenuOpen] = useState(false);
  const manual = useLoad<{ present: boolean }>(async () => (await request("GET", "/manual.json")).json(), []);

  // Before the effect with which a page may set a more specific title.
  useLayoutEffect(() => { document.title = `${page.title} · Leibrix`; }, [page]);
  useWindowEvent("hashchange", () => setHash(location.hash));
  useWindowEvent("keydown", (event: KeyboardEvent) => {
    if (event.key === "Escape") setMenuOpen(false);
    const target = event.altKey && PAGES[Number(event.key) - 1];
    if (!target) return;
    event.preventDefault();
    location.hash = target.id;
  });

  return (
    <div className="shell">
      <header className="top">
        <span className="brand"><img src="icon.svg" alt="" />Leibrix</span>
        <button className="menu" aria-label="Menu" aria-expanded={isMenuOpen} onClick={() => setMenuOpen(!isMenuOpen)}>
          <Icon name="menu" />{page.title}
        </button>
        <nav onClick={() => setMenuOpen(false)}>
          {PAGES.map(({ id, title }, index) => (
            <a key={id} href={`#${id}`} title={`Alt+${index + 1}`} aria-current={id === page.id ? "page" : undefined}>
              <Icon name={id} />{title}
            </a>
          ))}
        </nav>
        <span className="who clip">{user.name} <span className="muted">· {user.tenant}</span></span>
        {manual.data?.present && (
          <a className="help" href={`manual/${page.help}`} target="_blank" rel="noreferrer" aria-label="Help">
            <Icon name="help" /><span>Help</span>
          </a>
        )}
        <IconButton name="theme" label="Switch between light and dark" onClick={toggleTheme} />
        <IconButton name="exit" label="Sign out" onClick={signOut} />
      </header>
      <main onPointerDown={() => setMenuOpen(false)}>
        {/* Always mounted: a statement keeps running while the user looks at another page. */}
        <QueryPage isShown={page.id === "query"} />
        <ErrorBoundary key={page.id}>{page.content}</ErrorBoundary>
      </main>
    </div>
  );
}
