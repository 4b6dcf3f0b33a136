import { ReactNode, useContext, useEffect, useState } from "react";
import { Card, Empty, ErrorNote, Note, Tabs } from "../../components/basics";
import { ColumnProfiles } from "../../components/ColumnProfiles";
import { relationTitle } from "../../lib/columns";
import { attempt, useLoad } from "../../lib/hooks";
import { boundsOfDays, findBounds } from "./bounds";
import { Field } from "./fields";
import { FilterBar } from "./FilterBar";
import { loadModel, ModelOrigin } from "./model";
import { Notices, TileWarnings } from "./Notices";
import { Model, Scope } from "./pageTypes";
import { Pivot } from "./Pivot";
import { resolveScope, timeField } from "./scope";
import { exploreLink, ExploreState } from "./state";
import { ALL_DAYS_MAX, allDaysSQL, datedRowsSQL, edgeDaysSQL } from "./statements";
import { EmbeddedContext } from "./tileParts";
import { TimeColumn, TimeControls } from "./TimeControls";
import { LIVE_MS, pageQuery, tilesSettled } from "./useTile";
import { Overview, Rows } from "./views";

const VIEWS = ["Overview", "Pivot", "Rows", "Columns"];

async function loadBounds(model: Model, field: Field, signal: AbortSignal) {
  // One customer's rows are few, so each statement's own overhead is most of its cost.
  if (model.isPublished) {
    const { rows } = await pageQuery(model, allDaysSQL(model, field), signal);
    if (rows.length < ALL_DAYS_MAX) return boundsOfDays(rows, Date.now());
  }
  const statements = [datedRowsSQL(model, field), edgeDaysSQL(model, field, "ASC"), edgeDaysSQL(model, field, "DESC")];
  const [counts, oldest, newest] = await Promise.all(statements.map((sql) => pageQuery(model, sql, signal)));
  return findBounds(counts.rows[0], oldest.rows, newest.rows, Date.now());
}

/** On a live page each answer is a tick, at which all tiles reload. The next one waits for the slowest of them. */
function useScope(state: ExploreState, model?: Model) {
  const field = model && timeField(state, model);
  const { data, error } = useLoad(
    async (signal) => {
      if (state.isLive) await tilesSettled();
      return { name: field?.name, bounds: field && (await loadBounds(model!, field, signal)), now: Date.now() };
    },
    [field?.name, state.isLive],
    state.isLive ? LIVE_MS : undefined,
  );
  if (!model || !data || data.name !== field?.name) return { error };
  const resolved = attempt(() => resolveScope(state, model, data.bounds, data.now));
  return { scope: resolved.value, error: resolved.error ?? error };
}

interface Props {
  state: ExploreState;
  show: (state: ExploreState) => void;
  origin: ModelOrigin;
  heading: ReactNode;
  /** Beside the views. */
  actions?: (scope: Scope | undefined, reloadModel: () => void) => ReactNode;
  /** Above the tiles. */
  children?: ReactNode;
}

export function Dashboard({ state, show, origin, heading, actions, children }: Props) {
  const isEmbedded = !!useContext(EmbeddedContext);
  const { relation, isLive } = state;
  const joins = JSON.stringify(state.joins);
  const model = useLoad(
    async (signal) => ({ joins, value: await loadModel(relation, state.joins, origin, signal) }),
    [joins, "shown" in origin && JSON.stringify(origin.shown)],
  );
  // Saving a page adds joins that the model already has, and must not blank the page meanwhile.
  const hasJoins = state.joins.every(({ name }) => model.data?.value.joins.some((join) => join.name === name));
  const loaded = hasJoins || model.data?.joins === joins ? model.data?.value : undefined;
  const isNewcomer = isEmbedded && loaded?.isEmpty;
  const { scope, error } = useScope(state, isNewcomer ? undefined : loaded);
  // Nothing else reloads a live page that has no rows yet.
  useEffect(() => {
    const timer = isNewcomer && isLive && !model.isLoading ? setTimeout(model.reload, LIVE_MS) : undefined;
    return () => clearTimeout(timer);
  }, [isNewcomer, isLive, model.isLoading]);
  const [showsAll, setShowsAll] = useState(false);
  const update = (change: Partial<ExploreState>) => show({ ...state, ...change });
  const views = isEmbedded ? VIEWS.slice(0, -1) : VIEWS;
  const view = views.includes(state.view) ? state.view : VIEWS[0];

  if (isNewcomer) {
    return (
      <div className="explore">
        {heading && <header className="controls"><h1 className="row">{heading}</h1></header>}
        <Empty icon="explore" title="Nothing to show yet">Your figures will appear here once there is data.</Empty>
      </div>
    );
  }
  return (
    <div className="explore">
      <header className={showsAll ? "controls" : "controls brief"}>
        <div className="row wrap">
          {heading && <h1 className="row grow">{heading}</h1>}
          <Tabs label="View" options={views} value={view} onChange={(picked) => update({ view: picked })} />
          <button className="more" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? "Less" : "More"}
          </button>
          <div className="row wrap secondary">
            <button
              className="live"
              aria-pressed={isLive}
              title={`Reload every ${LIVE_MS / 1_000} seconds`}
              onClick={() => update({ isLive: !isLive })}
            >
              <i />
              Live
            </button>
            {actions?.(scope, model.reload)}
          </div>
        </div>
        {view !== "Columns" && (
          <div className="row wrap filters">
            {scope?.time && <TimeControls time={scope.time} state={state} update={update} />}
            <FilterBar scope={scope} filters={state.filters} onChange={(filters) => update({ filters })} />
            {loaded && <TimeColumn state={state} model={loaded} update={update} />}
          </div>
        )}
      </header>
      <div className="content">
        <ErrorNote error={model.error ?? error} />
        {error && !scope && !isEmbedded && (
          <p>
            <a href={exploreLink(relation)}>Open {relationTitle(relation)} with its defaults</a>
          </p>
        )}
        {children}
        {scope && view !== "Columns" && <Notices scope={scope} update={update} />}
        {!scope && !model.error && !error && <Note>{isEmbedded ? "Loading…" : "Looking at the columns…"}</Note>}
        <TileWarnings>
          {scope && view === "Overview" && <Overview scope={scope} update={update} expanded={state.expanded} />}
          {scope && view === "Pivot" && <Pivot scope={scope} update={update} />}
          {scope && view === "Rows" && <Rows scope={scope} />}
        </TileWarnings>
        {scope && view === "Columns" && (
          <Card title="Columns, over all rows">
            <ColumnProfiles relation={relation} />
          </Card>
        )}
      </div>
    </div>
  );
}
