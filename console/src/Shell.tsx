import { Component, ReactNode, useLayoutEffect, useState } from "react";
import { ErrorNote } from "./components/basics";
import { Icon, IconButton } from "./components/Icon";
import { useSession, useWindowEvent } from "./lib/hooks";
import { ApiPage } from "./pages/ApiPage";
import { DatasetsPage } from "./pages/datasets/DatasetsPage";
import { ExplorePage } from "./pages/explore/ExplorePage";
import { PerformancePage } from "./pages/performance/PerformancePage";
import { QueryPage } from "./pages/query/QueryPage";
import { StreamsPage } from "./pages/streams/StreamsPage";
import { TenantsPage } from "./pages/TenantsPage";

const PAGES = [
  { id: "explore", title: "Explore", content: <ExplorePage /> },
  { id: "query", title: "Query", content: null },
  { id: "datasets", title: "Datasets", content: <DatasetsPage /> },
  { id: "streams", title: "Streams", content: <StreamsPage /> },
  { id: "tenants", title: "Tenants", content: <TenantsPage /> },
  { id: "api", title: "API", content: <ApiPage /> },
  { id: "performance", title: "Performance", content: <PerformancePage /> },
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

  // Before the effect with which a page may set a more specific title.
  useLayoutEffect(() => { document.title = `${page.title} · Leibrix`; }, [page]);
  useWindowEvent("hashchange", () => setHash(location.hash));
  useWindowEvent("keydown", (event: KeyboardEvent) => {
    const target = event.altKey && PAGES[Number(event.key) - 1];
    if (!target) return;
    event.preventDefault();
    location.hash = target.id;
  });

  return (
    <div className="shell">
      <header className="top">
        <span className="brand"><img src="icon.svg" alt="" />Leibrix</span>
        <nav>
          {PAGES.map(({ id, title }, index) => (
            <a key={id} href={`#${id}`} title={`Alt+${index + 1}`} aria-current={id === page.id ? "page" : undefined}>
              <Icon name={id} />{title}
            </a>
          ))}
        </nav>
        <span className="who clip">{user.name} <span className="muted">· {user.tenant}</span></span>
        <IconButton name="theme" label="Switch between light and dark" onClick={toggleTheme} />
        <IconButton name="exit" label="Sign out" onClick={signOut} />
      </header>
      <main>
        {/* Always mounted: a statement keeps running while the user looks at another page. */}
        <QueryPage isShown={page.id === "query"} />
        <ErrorBoundary key={page.id}>{page.content}</ErrorBoundary>
      </main>
    </div>
  );
}
