import { useState } from "react";
import { Card, ErrorNote, Note, Tabs } from "../../components/basics";
import { ColumnProfiles } from "../../components/ColumnProfiles";
import { Icon } from "../../components/Icon";
import { SaveDialog } from "../../components/Saved";
import { relationTitle } from "../../lib/columns";
import { attempt, useLoad, useSession } from "../../lib/hooks";
import { FilterBar } from "./FilterBar";
import { datasetStatus, loadModel, Model } from "./model";
import { loadBounds, resolveScope, Scope, timeColumn } from "./scope";
import { exploreLink, ExploreState, formatState } from "./state";
import { TimeColumn, TimeControls } from "./TimeControls";
import { LIVE_MS } from "./useTile";
import { Overview, Rows } from "./views";

const VIEWS = ["Overview", "Rows", "Columns"];
const SAVING =
  "All users of the tenant see its name and the values of its filters. " +
  "Each opens it with their own privileges and row policies.";

/** The defaults depend on the rows that a user sees, so a saved page names what it shows. */
const pinned = (state: ExploreState, { time, measures, dimensions }: Scope): ExploreState => ({
  ...state,
  time: time?.column.name ?? state.time,
  range: time?.range,
  measures,
  dimensions,
  title: undefined,
});

function useScope(state: ExploreState, model?: Model) {
  const name = model && timeColumn(state, model)?.name;
  const bounds = useLoad(
    async (signal) => (name === undefined ? undefined : loadBounds(state.relation, name, signal)),
    [name, state.isLive],
    state.isLive ? LIVE_MS : undefined,
  );
  if (!model || bounds.data?.column !== name) return { error: bounds.error };
  const { value: scope, error } = attempt(() => resolveScope(state, model, bounds.data));
  return { scope, error: error ?? bounds.error };
}

export function Dashboard({ state, show }: { state: ExploreState; show: (state: ExploreState) => void }) {
  const { user } = useSession();
  const { relation, title, view, isLive } = state;
  const model = useLoad((signal) => loadModel(relation, user.tenant, signal), []);
  const status = useLoad(() => datasetStatus(relation, user.tenant), [isLive], isLive ? LIVE_MS : undefined);
  const { scope, error } = useScope(state, model.data);
  const [isSaving, setSaving] = useState(false);
  const update = (change: Partial<ExploreState>) => show({ ...state, ...change });

  return (
    <div className="explore">
      <header className="controls">
        <div className="row wrap">
          <h1 className="row grow">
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
          </h1>
          <Tabs label="View" options={VIEWS} value={view} onChange={(picked) => update({ view: picked })} />
          <button
            className="live"
            aria-pressed={isLive}
            title={`Reload every ${LIVE_MS / 1_000} seconds`}
            onClick={() => update({ isLive: !isLive })}
          >
            <i />
            Live
          </button>
          <button className="primary" disabled={!scope} onClick={() => setSaving(true)}>
            <Icon name="save" />
            Save
          </button>
        </div>
        {view !== "Columns" && (
          <>
            {!!model.data?.times.length && (
              <div className="row wrap filters">
                {scope?.time && <TimeControls time={scope.time} compares={state.compares} update={update} />}
                <span className="grow" />
                <TimeColumn state={state} model={model.data} update={update} />
              </div>
            )}
            <FilterBar scope={scope} filters={state.filters} onChange={(filters) => update({ filters })} />
          </>
        )}
      </header>
      <div className="content">
        <ErrorNote error={model.error ?? error} />
        {error && !scope && (
          <p>
            <a href={exploreLink(relation)}>Open {relationTitle(relation)} with its defaults</a>
          </p>
        )}
        {status.data?.reason && (
          <p className="warning" role="status">
            <strong>This data may be out of date.</strong> {status.data.reason}
          </p>
        )}
        {!!scope?.omitted.length && (
          <p className="warning" role="status">
            Left out, because you cannot read their columns: {scope.omitted.join(", ")}.
          </p>
        )}
        {!scope && !model.error && !error && <Note>Looking at the columns…</Note>}
        {scope && view === "Rows" && <Rows scope={scope} />}
        {scope && view === "Columns" && (
          <Card title="Columns, over all rows">
            <ColumnProfiles relation={relation} />
          </Card>
        )}
        {scope && view !== "Rows" && view !== "Columns" && (
          <Overview scope={scope} update={update} expanded={state.expanded} />
        )}
      </div>
      {isSaving && scope && (
        <SaveDialog
          kind="pages"
          name={title ?? relationTitle(relation)}
          content={formatState(pinned(state, scope))}
          about={SAVING}
          onSaved={(name) => show({ ...pinned(state, scope), title: name })}
          onClose={() => setSaving(false)}
        />
      )}
    </div>
  );
}
