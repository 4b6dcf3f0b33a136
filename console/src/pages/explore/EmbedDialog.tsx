// Publishes a saved page, and shows what its tokens can read and what the host site needs.
import { useState } from "react";
import { Dialog, ErrorNote, Field as Input, Form, Note, Select } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { select } from "../../lib/api";
import { RelationName, relationSQL, relationTitle } from "../../lib/columns";
import { useAction, useLoad, useSession } from "../../lib/hooks";
import { loadEmbedOrigins } from "./EmbeddedPage";
import { Field } from "./fields";
import {
  admitsVisitors,
  frameSnippet,
  Publication,
  publish,
  readPublication,
  tokenSnippet,
  unpublish,
} from "./publication";
import { ExploreState } from "./state";
import { viewAsLink } from "./ViewAsPage";

const ACCESS = {
  locked: "those that match the locked filters in its token",
  unfiltered: "all rows",
  users: "those that the row policies give its token's user",
};
type Access = keyof typeof ACCESS;

const PROTECTION = `
  SELECT c.relrowsecurity AS has_policy, c.relkind = 'v' AS is_view
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  WHERE n.nspname = $1 AND c.relname = $2`;

/** The warning about a relation; undefined where row policies apply. */
async function exposure(relation: RelationName): Promise<string | undefined> {
  const [found] = await select<{ has_policy: boolean; is_view: boolean }>(PROTECTION, relation.schema, relation.name);
  if (found?.has_policy) return undefined;
  const title = relationTitle(relation);
  return found?.is_view
    ? `${title} is a view: it reads its tables as its owner, to whom their row policies may not apply. ` +
        "Check that it shows each viewer only their rows."
    : `${title} has no row policy: every viewer can read all its rows.`;
}

function audience(published: Publication | null): string {
  if (!published) return "The page is not published, so no token opens it.";
  return admitsVisitors(published)
    ? "The page is published."
    : "The page is published only for this server's users. Publish it below to let your site's tokens open it.";
}

interface FormProps {
  name: string;
  published: Publication | null;
  /** The names of the fields that can be locked. */
  columns: string[];
  /** One for each relation without row policies. */
  warnings: string[];
  needsRole: boolean;
  onChanged: () => void;
}

function PublishForm({ name, published, columns, warnings, needsRole, onChanged }: FormProps) {
  const isForUsers = needsRole && !(published && admitsVisitors(published));
  const [access, setAccess] = useState<Access>(published?.unfiltered ? "unfiltered" : isForUsers ? "users" : "locked");
  const [chosen, setChosen] = useState(published?.locked ?? []);
  const [role, setRole] = useState(published?.role ?? "");
  const action = useAction();
  const locked = access === "locked" ? chosen : [];
  const hasRole = access !== "users" && (needsRole || !!published?.role);
  const options = { locked, unfiltered: access === "unfiltered", role: (hasRole && role.trim()) || null };
  return (
    <Form onSubmit={() => action.run(() => publish(name, options).then(onChanged))}>
      <Select
        label="The rows that a visitor sees"
        options={Object.keys(ACCESS)}
        titles={Object.values(ACCESS)}
        value={access}
        onChange={(value) => setAccess(value as Access)}
      />
      {access === "locked" && (
        <div className="row wrap">
          <Select
            label="Lock a column"
            none="Choose…"
            options={columns.filter((column) => !chosen.includes(column))}
            value=""
            onChange={(column) => setChosen([...chosen, column])}
          />
          {chosen.map((column) => (
            <button
              key={column}
              type="button"
              aria-label={`Unlock ${column}`}
              onClick={() => setChosen(chosen.filter((other) => other !== column))}
            >
              {column}
              <Icon name="close" />
            </button>
          ))}
        </div>
      )}
      {hasRole && (
        <Input label="Role whose row policies apply" value={role} onChange={(event) => setRole(event.target.value)} />
      )}
      {!locked.length &&
        warnings.map((warning) => (
          <p key={warning} className="warning" role="status">
            {warning}
          </p>
        ))}
      <ErrorNote error={action.error} />
      <div className="row">
        <button className="primary" disabled={action.isBusy || (access === "locked" && !locked.length)}>
          Publish
        </button>
        {published && (
          <button type="button" className="danger" onClick={() => action.run(() => unpublish(name).then(onChanged))}>
            Unpublish
          </button>
        )}
      </div>
    </Form>
  );
}

function Published({ published }: { published: Publication }) {
  const { relations, locked, role, problem } = published;
  const rows = (isProtected: boolean, isRoot: boolean) =>
    [
      locked.length ? (isRoot ? `locked by ${locked.join(", ")}` : "only through the locked rows") : "",
      isProtected ? `row policies${role ? ` of ${role}` : ""}` : "",
    ].filter(Boolean);
  return (
    <>
      <h2>What is published</h2>
      <ErrorNote error={problem && `The page is closed to visitors: ${problem}. Check it, and publish it again.`} />
      <table aria-label="Published relations">
        <thead>
          <tr>
            <th>Relation</th>
            <th>Columns</th>
            <th>Rows</th>
          </tr>
        </thead>
        <tbody>
          {relations.map((relation, index) => (
            <tr key={relationSQL(relation)}>
              <td>{relationTitle(relation)}</td>
              <td>{relation.columns.join(", ")}</td>
              <td>{rows(relation.protected, !index).join("; ") || "not protected"}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

function Snippet({ title, text }: { title: string; text: string }) {
  const [copied, setCopied] = useState<string>();
  const action = useAction();
  // Browsers have no clipboard for a page under plain HTTP.
  const copy = () => action.run(() => navigator.clipboard.writeText(text).then(() => setCopied(text)));
  return (
    <section className="stack" aria-label={title}>
      <div className="row">
        <h2 className="grow">{title}</h2>
        {isSecureContext && <button onClick={copy}>{copied === text ? "Copied" : "Copy"}</button>}
      </div>
      <ErrorNote error={action.error} />
      <pre className="card">{text}</pre>
    </section>
  );
}

function Usage({ name, published }: { name: string; published: Publication }) {
  const [values, setValues] = useState<Record<string, string>>({});
  function view({ user, claims = "{}" }: Record<string, string>) {
    const filters = Object.fromEntries(published.locked.map((column) => [column, values[column]]));
    const given = published.locked.length ? JSON.stringify({ leibrix_filters: filters }) : claims;
    location.hash = viewAsLink(name, given, user);
  }
  return (
    <>
      <h2>Try it</h2>
      <Form onSubmit={view}>
        <div className="row wrap">
          {published.locked.map((column) => (
            <Input
              key={column}
              label={column}
              required
              onChange={(event) => setValues({ ...values, [column]: event.target.value })}
            />
          ))}
          {!admitsVisitors(published) && (
            <>
              <Input label="User" name="user" required />
              <Input label="Claims" name="claims" placeholder='{"customer": 7}' />
            </>
          )}
          <button>View as</button>
        </div>
      </Form>
      <Snippet title="Your server signs a token" text={tokenSnippet(name, published, values)} />
      <Snippet title="Your page shows the frame" text={frameSnippet(new URL("embed", location.href))} />
    </>
  );
}

interface Props {
  name: string;
  /** As it is saved. */
  state: ExploreState;
  fields: Field[];
  onClose: () => void;
}

export function EmbedDialog({ name, state, fields, onClose }: Props) {
  const { user } = useSession();
  const all = [state.relation, ...state.joins.map(({ relation }) => relation)];
  const relations = [...new Map(all.map((relation) => [relationSQL(relation), relation])).values()];
  const { data, error, reload } = useLoad(async () => {
    if (!user.is_administrator) return undefined;
    const [origins, published, warnings] = await Promise.all([
      loadEmbedOrigins(),
      readPublication(name),
      Promise.all(relations.map(exposure)),
    ]);
    return { origins, published, warnings: warnings.flatMap((warning) => warning ?? []) };
  }, []);
  const lockable = fields.filter(({ join, path }) => !path && (!join || state.joins.some((one) => one.name === join)));
  return (
    <Dialog title={`Embed ${name}`} onClose={onClose}>
      <div className="stack embed-dialog">
        <ErrorNote error={error} />
        {!user.is_administrator && <Note>Only an administrator can publish a page for another site.</Note>}
        {data && (
          <>
            <p className={data.origins.length ? undefined : "warning"}>
              {audience(data.published)}{" "}
              {data.origins.length
                ? `It may be framed by ${data.origins.join(", ")}.`
                : "No site may frame it yet. Name yours in the server's setting embed_origins."}
            </p>
            <PublishForm
              name={name}
              published={data.published}
              columns={lockable.map((field) => field.name)}
              warnings={data.warnings}
              needsRole={
                data.warnings.length < relations.length || !!data.published?.relations.some((one) => one.protected)
              }
              onChanged={reload}
            />
            {data.published && <Published published={data.published} />}
            {data.published && <Usage name={name} published={data.published} />}
          </>
        )}
      </div>
    </Dialog>
  );
}
