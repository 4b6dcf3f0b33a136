// Publishes a saved page on one screen: its rows, its columns, and what that changes. The server works out each draft.
import { useState } from "react";
import { Dialog, ErrorNote, Field as Input, Note, Select, Warnings } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { relationTitle } from "../../lib/columns";
import { sentence } from "../../lib/format";
import { useAction, useDebounced, useLoad, useSession } from "../../lib/hooks";
import { loadEmbedOrigins } from "./EmbeddedPage";
import { ColumnChoices, leftOutClause, Snippet, ViewAsForm } from "./embedParts";
import { Model } from "./pageTypes";
import {
  admitsVisitors,
  Draft,
  draftPublication,
  frameSnippet,
  Publication,
  publish,
  PublishOptions,
  readPublication,
  tokenSnippet,
  unpublish,
} from "./publication";
import { ExploreState } from "./state";

const ACCESS = {
  locked: "those of one customer, by a locked column",
  unfiltered: "all rows, or those that a role's policies give",
  users: "those that the policies give the token's own user",
};
type Access = keyof typeof ACCESS;

interface Props {
  name: string;
  /** As it is saved. */
  state: ExploreState;
  model?: Model;
  onClose: () => void;
}

interface Stored {
  published: Publication | null;
  /** The draft with the default columns, and without a lock. */
  defaults: Draft;
}

interface Choice {
  access: Access;
  locked: string[];
  role: string;
  columns: string[];
}

/** What is published, so that a new column, or one that took another's name, is opened only by a click. */
function initialChoice({ published, defaults }: Stored): Choice {
  const isForUsers = published && !admitsVisitors(published) && published.relations.some((one) => one.protected);
  return {
    access: published?.unfiltered ? "unfiltered" : isForUsers ? "users" : "locked",
    locked: published?.locked ?? [],
    role: published?.role ?? "",
    columns: published ? defaults.choices.filter((one) => one.published).map(({ name }) => name) : defaults.columns,
  };
}

const optionsOf = ({ access, locked, role, columns }: Choice): PublishOptions => ({
  locked: access === "locked" ? locked : [],
  unfiltered: access === "unfiltered",
  role: (access !== "users" && role.trim()) || null,
  columns,
});

function status(published: Publication | null): string {
  if (!published) return "The page is not published, so no token opens it.";
  if (!admitsVisitors(published)) return "So far the page is published only for this server's users.";
  return `The page is published, ${published.unfiltered ? "unfiltered" : `locked by ${published.locked.join(", ")}`}.`;
}

function exposure({ access }: Choice, { relations }: Draft): string[] {
  const open = relations.filter((one) => !one.protected).map(relationTitle);
  if (access === "locked" || !open.length) return [];
  return [`no lock or row policy restricts ${open.join(", ")}, so a visitor may read other customers' rows`];
}

function RowChoice(props: Stored & { choice: Choice; change: (part: Partial<Choice>) => void }) {
  const { published, defaults, choice, change } = props;
  const { access, locked, role } = choice;
  const lockable = defaults.choices.filter((one) => one.lockable && !locked.includes(one.name));
  const hasRole = access !== "users" && (!!published?.role || defaults.relations.some((one) => one.protected));
  return (
    <div className="row wrap">
      <Select
        label="The rows that a visitor sees"
        options={Object.keys(ACCESS)}
        titles={Object.values(ACCESS)}
        value={access}
        onChange={(value) => change({ access: value as Access })}
      />
      {access === "locked" && (
        <Select
          label="Lock a column"
          none="Choose…"
          options={lockable.map(({ name }) => name)}
          value=""
          onChange={(column) => change({ locked: [...locked, column] })}
        />
      )}
      {optionsOf(choice).locked.map((column) => (
        <button
          key={column}
          aria-label={`Unlock ${column}`}
          onClick={() => change({ locked: locked.filter((other) => other !== column) })}
        >
          Locked: {column}
          <Icon name="close" />
        </button>
      ))}
      {hasRole && (
        <Input label="Role whose row policies apply" value={role} onChange={(e) => change({ role: e.target.value })} />
      )}
    </div>
  );
}

function Changes({ changes }: { changes: string[] }) {
  return (
    <section aria-label="Changes">
      <h2>Changes since it was last published</h2>
      {changes.length ? <ul>{changes.map((one) => <li key={one}>{sentence(one)}</li>)}</ul> : <p>None.</p>}
    </section>
  );
}

function PublishForm({ name, state, model, stored, reload }: Props & { stored: Stored; reload: () => void }) {
  const { published, defaults } = stored;
  const [choice, setChoice] = useState(() => initialChoice(stored));
  const [values, setValues] = useState<Record<string, string>>({});
  const change = (part: Partial<Choice>) => setChoice({ ...choice, ...part });
  const action = useAction();
  const settled = useDebounced(choice);
  const { data: draft = defaults, error, isLoading } = useLoad(
    () => draftPublication(name, optionsOf(settled)),
    [settled, published],
  );
  const lacksLock = choice.access === "locked" && !choice.locked.length;
  const lacksFilter = draft.left_out.some(({ kind }) => kind === "filter");
  const isReviewed = settled === choice && !isLoading && !error;
  // A first save publishes for users, which is no news to someone who has come to lock the page.
  const current = published && (admitsVisitors(published) || choice.access === "users") ? published : undefined;
  const warnings = [
    ...draft.left_out.map((part) => leftOutClause(part, model)),
    ...(draft.warnings ?? []),
    ...exposure(choice, defaults),
    ...(draft.problem && !lacksFilter ? [`the page would be closed: ${draft.problem}`] : []),
  ];
  return (
    <>
      <div className="sides">
        <div className="stack">
          <RowChoice {...stored} choice={choice} change={change} />
          <p className="muted">Visitors can read every checked column of their rows, even if no tile shows it.</p>
          <ColumnChoices
            state={state}
            choices={defaults.choices}
            checked={choice.columns}
            onChange={(columns) => change({ columns })}
          />
        </div>
        <div className="stack">
          {!published?.problem && <p role="status">{status(published)}</p>}
          <ErrorNote error={published?.problem && `The page is closed to visitors: ${published.problem}.`} />
          {current && draft !== defaults && <Changes changes={draft.changes} />}
          {draft !== defaults && <Warnings clauses={warnings} />}
          <ErrorNote error={error ?? action.error} />
          {lacksLock && <p className="muted">Lock the column that tells your customers apart.</p>}
          <div className="row">
            <button
              className="primary"
              disabled={action.isBusy || !isReviewed || lacksLock || lacksFilter}
              onClick={() => action.run(() => publish(name, optionsOf(choice)).then(reload))}
            >
              Publish
            </button>
            {current && (
              <button className="danger" onClick={() => action.run(() => unpublish(name).then(reload))}>
                Unpublish
              </button>
            )}
          </div>
          <h2>View the published page as a customer</h2>
          {current && <ViewAsForm name={name} published={current} values={values} onChange={setValues} />}
          {!current && <p className="muted">Publish it first.</p>}
        </div>
      </div>
      {current && (
        <details>
          <summary>Code for your site</summary>
          <div className="halves">
            <Snippet title="Your server answers /token with this" text={tokenSnippet(name, current, values)} />
            <Snippet title="Your page shows the frame" text={frameSnippet(new URL("embed", location.href))} />
          </div>
        </details>
      )}
    </>
  );
}

export function EmbedDialog(props: Props) {
  const { name, onClose } = props;
  const { user } = useSession();
  const { data, error, reload } = useLoad(async () => {
    if (!user.is_administrator) return undefined;
    return Promise.all([loadEmbedOrigins(), readPublication(name)]);
  }, []);
  const defaults = useLoad(async () => (user.is_administrator ? draftPublication(name, {}) : undefined), []);
  const [origins, published = null] = data ?? [];
  const action = useAction();
  return (
    <Dialog title={`Embed ${name}`} isWide onClose={onClose}>
      <div className="stack embed-dialog">
        <ErrorNote error={error ?? action.error ?? defaults.error} />
        {!user.is_administrator && <Note>Only an administrator can publish a page for another site.</Note>}
        {defaults.error && published && (
          <button className="danger" onClick={() => action.run(() => unpublish(name).then(reload))}>Unpublish</button>
        )}
        {origins && defaults.data && (
          <>
            <PublishForm {...props} stored={{ published, defaults: defaults.data }} reload={reload} />
            <p className={origins.length ? "muted" : "warning"}>
              {origins.length
                ? `It may be framed by ${origins.join(", ")}.`
                : "No site may frame it yet. Start the server with --embed-origins and --embed-secret-file."}
            </p>
          </>
        )}
      </div>
    </Dialog>
  );
}
