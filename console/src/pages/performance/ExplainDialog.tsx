// A statement's route depends on who sends it, so it is explained both as its own user and as the one signed in.
import { useState } from "react";
import { Dialog, ErrorNote, Form, Note, Warnings } from "../../components/basics";
import { Table } from "../../components/Table";
import { request } from "../../lib/api";
import { openInEditor, useLoad, useSession } from "../../lib/hooks";
import { claimsOf, isSiteVisitor, Sender, senderText, Statement, tileTitle } from "./statements";

/** Without a sender, as the user who is signed in. The server decides who may act as whom. */
async function explain(sql: string, signal: AbortSignal, sender?: Sender): Promise<Map<string, string>> {
  const user = sender && !isSiteVisitor(sender) ? sender.user : undefined;
  const as = sender?.page ? { user, claims: { ...claimsOf(sender), leibrix_page: sender.page } } : undefined;
  const settings = as ? { timezone: "UTC" } : { role: user };
  async function routeOf(text: string): Promise<Map<string, string>> {
    const body = JSON.stringify({ sql: `EXPLAIN ROUTE ${text}`, settings });
    return new Map((await (await request("POST", "/query", { body, signal, as })).json()).rows);
  }
  let report = await routeOf(sql);
  // A logged statement's result is usually cached, which would hide its cost. With one more column it is not.
  if (report.get("route") === "cache") {
    report = await routeOf(`SELECT *, 1 AS "#uncached" FROM (${sql.replace(/[;\s]+$/, "")}\n) AS "statement"`);
  }
  return new Map([...report].filter(([name]) => !/snapshot|result kept|not cache/.test(name)));
}

/** Why the text cannot be explained as it stands. */
function obstacleToExplaining(sql: string): string | undefined {
  if (sql.endsWith("…")) return "the log has only the beginning of this statement: paste all of it above";
  const hasParameters = /\$\d/.test(sql.replace(/'[^']*'|"[^"]*"/g, ""));
  return hasParameters ? "the log has no values of parameters: write values in the place of $1, $2 above" : undefined;
}

export function ExplainDialog({ statement, onClose }: { statement: Statement; onClose: () => void }) {
  const { user } = useSession();
  const [sql, setSQL] = useState(statement.query!);
  const isOwn = statement.user === user.name && !statement.page;
  const obstacle =
    statement.tenant === user.tenant
      ? obstacleToExplaining(sql)
      : `sign in as a user of the tenant ${statement.tenant} to explain its statements`;
  const theirs = useLoad(async (signal) => (obstacle || isOwn ? undefined : explain(sql, signal, statement)), [sql]);
  const own = useLoad(async (signal) => (obstacle ? undefined : explain(sql, signal)), [sql]);
  const [first, second] = [theirs, own].map(({ data, error }) => (error ? undefined : data));
  const properties = [...new Set([...(first?.keys() ?? []), ...(second?.keys() ?? [])])];
  const differs = first && second && ["route", "fast paths"].some((name) => first.get(name) !== second.get(name));
  const warning =
    "it runs differently for its own user, so its time in your editor says little. " +
    "A lock or a row policy rules out work that could tell of hidden rows";
  const isKeptNow = (first ?? second)?.get("route") === "partials" && statement.route === "local";
  const kept = "the logged run computed these rows, and they are cached now. Change a filter above to see such a run";
  return (
    <Dialog title={tileTitle(statement.query!) ?? "Statement"} isWide onClose={onClose}>
      <div className="stack explained">
        <Form onSubmit={({ text }) => (setSQL(text.trim()), theirs.reload(), own.reload())}>
          <textarea name="text" aria-label="Statement" rows={7} spellCheck={false} defaultValue={sql} />
          <div className="row">
            <button>Explain again</button>
            <button type="button" className="link" onClick={() => openInEditor(sql)}>Open in the editor</button>
          </div>
        </Form>
        <Warnings clauses={obstacle ? [obstacle] : differs ? [warning] : isKeptNow ? [kept] : []} />
        <ErrorNote error={theirs.error ?? own.error} />
        {theirs.isLoading || own.isLoading ? <Note>Explaining…</Note> : (
          <Table rows={properties} columns={{
            Property: (name) => name,
            ...(first && { [`As ${senderText(statement)}`]: (name: string) => first.get(name) }),
            ...(second && { "As you": (name: string) => second.get(name) }),
          }} />
        )}
        <small className="muted">
          This is how it would run now, without the result cache.
          {!isOwn && !statement.page && " It has that user's role, but not their session's settings or token."}
        </small>
      </div>
    </Dialog>
  );
}
