// A dashboard within the console: with its title, its model, and saving and embedding.
import { useState } from "react";
import { Warnings } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { SaveDialog } from "../../components/Saved";
import { relationTitle } from "../../lib/columns";
import { moment } from "../../lib/format";
import { attempt, useLoad, useSession, useTitle } from "../../lib/hooks";
import { SavedItem } from "../../lib/saved";
import { Dashboard } from "./Dashboard";
import { EmbedDialog } from "./EmbedDialog";
import { datasetStatus } from "./model";
import { ModelEditor } from "./ModelEditor";
import { Scope } from "./pageTypes";
import { RelatedTables } from "./RelatedTables";
import { pinned } from "./scope";
import { tipOf } from "./startPage";
import { exploreLink, ExploreState, formatState, parseState, savedPageLink } from "./state";
import { LIVE_MS } from "./useTile";

const SAVING =
  "All users of the tenant see its name and the values of its filters. " +
  "Each opens it with their own privileges and row policies. " +
  "An administrator's save also updates a published page, but opens no further columns.";

interface Props {
  state: ExploreState;
  /** What is saved under the state's title. */
  saved?: SavedItem;
  show: (state: ExploreState) => void;
  onSaved: (state: ExploreState) => void;
}

export function RelationPage({ state, saved, show, onSaved }: Props) {
  const { user } = useSession();
  const { relation, title, isLive } = state;
  const status = useLoad(() => datasetStatus(relation, user.tenant), [isLive], isLive ? LIVE_MS : undefined);
  const [dialog, setDialog] = useState<"model" | "embed" | "save">();
  const [notices, setNotices] = useState<string[]>([]);
  const close = () => setDialog(undefined);
  const savedState = saved && attempt(() => parseState(saved.content)).value;
  const isChanged = savedState && formatState({ ...savedState, title }) !== formatState(state);
  const tip = saved && tipOf(saved);
  useTitle(title ?? relationTitle(relation));

  const heading = (
    <>
      <a href="#explore" className="muted">
        Explore
      </a>
      <Icon name="chevron" />
      <span className="clip">{title ?? relationTitle(relation)}</span>
      {title && (
        <a className="badge clip" href={exploreLink(relation)}>
          {relationTitle(relation)}
        </a>
      )}
      {isChanged && (
        <a className="badge busy" href={savedPageLink(saved.name)} title="Go back to the page as it is saved">
          Changed · Reset
        </a>
      )}
    </>
  );

  function actions(scope: Scope | undefined, reloadModel: () => void) {
    const saving = scope && dialog === "save" && pinned(state, scope, Date.now());
    return (
      <>
        {scope && <RelatedTables scope={scope} />}
        <button disabled={!scope} onClick={() => setDialog("model")}>
          Model
        </button>
        {savedState && <button onClick={() => (setNotices([]), setDialog("embed"))}>Embed</button>}
        <button className="primary" disabled={!scope} onClick={() => setDialog("save")}>
          <Icon name="save" />
          Save
        </button>
        {scope && dialog === "model" && (
          <ModelEditor scope={scope} onSaved={(effects) => (setNotices(effects), reloadModel())} onClose={close} />
        )}
        {savedState && dialog === "embed" && (
          <EmbedDialog name={saved.name} state={savedState} model={scope?.model} onClose={close} />
        )}
        {saving && (
          <SaveDialog
            kind="pages"
            name={title ?? relationTitle(relation)}
            content={formatState(saving)}
            about={SAVING}
            onSaved={(name, reason) => {
              setNotices(reason ? [`saved, but ${reason}. Review and publish it under Embed`] : []);
              onSaved({ ...saving, title: name });
            }}
            onClose={close}
          />
        )}
      </>
    );
  }

  const lastEvent = status.data?.reason ? "successful refresh" : "change";
  return (
    <Dashboard state={state} show={show} origin={{ tenant: user.tenant }} heading={heading} actions={actions}>
      {tip?.text && (
        <p className="tip">
          {tip.text} {tip.next && <>Then see <a href={savedPageLink(tip.next)}>{tip.next}</a>.</>}
        </p>
      )}
      <Warnings clauses={notices} />
      {status.data?.changed_at && <p className="muted">Data as of {moment(status.data.changed_at)} UTC.</p>}
      {(status.data?.stale_since || status.data?.reason) && (
        <p className="warning" role="status">
          <strong>This data may be out of date.</strong>{" "}
          {status.data.stale_since && `Its last ${lastEvent} was at ${moment(status.data.stale_since)} UTC. `}
          {status.data.reason}
        </p>
      )}
    </Dashboard>
  );
}
