// An administrator's look at a published page as one of its visitors. The server answers as it would a token's request.
import { useLayoutEffect, useState } from "react";
import { ErrorNote } from "../../components/basics";
import { setViewAs } from "../../lib/api";
import { attempt } from "../../lib/hooks";
import { PublishedPage, View } from "./PublishedPage";
import { Filter, savedPageLink } from "./state";
import { EmbeddedContext } from "./tileParts";

const PREFIX = "#view-as?";
const NO_FILTERS: Filter[] = [];
const OPTIONS = { exports: true };

export const isViewAs = (hash: string) => hash.startsWith(PREFIX);

/** `claims` is JSON. Without a user the token is one of the embedding site. */
export const viewAsLink = (page: string, claims: string, user?: string) =>
  PREFIX + new URLSearchParams({ page, claims, ...(user ? { user } : {}) });

function parseLink(hash: string) {
  const given = new URLSearchParams(hash.slice(PREFIX.length));
  const [page, user] = [given.get("page") ?? "", given.get("user") ?? undefined];
  const { value: claims, error } = attempt(() => JSON.parse(given.get("claims") || "{}"));
  const values = Object.entries(claims?.leibrix_filters ?? claims ?? {}).map(([name, value]) => `${name} = ${value}`);
  return {
    page,
    token: { user, claims: { ...claims, leibrix_page: page } },
    title: [user ?? "a visitor", values.join(", ")].filter(Boolean).join(" with "),
    error: error && "The claims are not JSON.",
  };
}

export function ViewAsPage({ hash }: { hash: string }) {
  const { page, token, title, error } = parseLink(hash);
  const [view, setView] = useState<View>();
  // Before the effects in which the page sends its first request.
  useLayoutEffect(() => {
    setViewAs(token);
    return () => setViewAs();
  }, []);
  return (
    <EmbeddedContext.Provider value={OPTIONS}>
      <main className="embedded">
        <p className="row view-as" role="status">
          <span className="grow">You see this page as {title}.</span>
          <a href={savedPageLink(page)}>Back to Explore</a>
        </p>
        <ErrorNote error={error} />
        {!error && <PublishedPage hostFilters={NO_FILTERS} view={view} onChange={setView} />}
      </main>
    </EmbeddedContext.Provider>
  );
}
