import { useEffect, useLayoutEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { Failure, hasAuthorization, isEmbedded, select, setAuthorization, systemTables, wasSignedOut } from "./lib/api";
import { SessionContext, ThemeContext, User, useStored, useWindowEvent } from "./lib/hooks";
import { finishSignIn } from "./lib/signIn";
import { EmbeddedPage } from "./pages/explore/EmbeddedPage";
import { isViewAs, ViewAsPage } from "./pages/explore/ViewAsPage";
import { Login } from "./pages/Login";
import { Shell } from "./Shell";
import "./styles/base.css";
import "./styles/explore.css";
import "./styles/pages.css";
import "./styles/query.css";

function App() {
  const [theme, setTheme] = useStored("theme", "");
  const shownTheme = theme || (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light");
  useLayoutEffect(() => { document.documentElement.dataset.theme = shownTheme; }, [shownTheme]);

  // undefined until the server has said whether it trusts this browser without a password.
  const [session, setSession] = useState<{ user: User; systemTables: Set<string> } | null>();
  const [reason, setReason] = useState<Failure>();

  async function connect() {
    const [user] = await select<User>("SELECT * FROM leibrix.users WHERE name = session_user");
    setSession({ user, systemTables: await systemTables() });
  }

  function signOut(error?: Failure) {
    const isFirstVisit = error?.status === 401 && !error.detail && !hasAuthorization();
    setReason(isFirstVisit ? undefined : error);
    if (session || hasAuthorization()) setAuthorization(null);
    setSession(null);
  }

  useEffect(() => {
    finishSignIn().then(() => wasSignedOut && !hasAuthorization() ? signOut() : connect()).catch(signOut);
  }, []);
  useWindowEvent("unauthorized", ({ detail }: CustomEvent<Failure>) => session && signOut(detail));

  const [hash, setHash] = useState(location.hash);
  useWindowEvent("hashchange", () => (isViewAs(hash) || isViewAs(location.hash)) && setHash(location.hash));

  if (session === undefined) return null;
  if (!session) return <Login reason={reason} connect={connect} />;
  if (isViewAs(hash)) return <ViewAsPage key={hash} hash={hash} />;
  return (
    <ThemeContext.Provider value={shownTheme}>
      <SessionContext.Provider value={session}>
        <Shell signOut={() => signOut()} toggleTheme={() => setTheme(shownTheme === "dark" ? "light" : "dark")} />
      </SessionContext.Provider>
    </ThemeContext.Provider>
  );
}

createRoot(document.getElementById("root")!).render(isEmbedded ? <EmbeddedPage /> : <App />);
