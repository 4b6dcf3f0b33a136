import { Fragment, useContext, useState } from "react";
import { ErrorNote, Note } from "../../components/basics";
import { Icon, IconButton } from "../../components/Icon";
import { percent } from "../../lib/format";
import { useAction, useDebounced } from "../../lib/hooks";
import { exportDimension } from "./exports";
import { Field } from "./fields";
import { BoundMeasure, columnText, measureText, shortTitle } from "./measures";
import { Scope } from "./pageTypes";
import { Entry, useRanking } from "./ranking";
import { ExploreState, toggled } from "./state";
import { Change, EmbeddedContext, Statements, ValueLabel } from "./tileParts";

const BOARD_ROWS = { several: 7, few: 15 };
const TABLE_ROWS = 250;

interface Props {
  scope: Scope;
  dimension: Field;
  update: (change: Partial<ExploreState>) => void;
}

/** The attributes of a value's row, and its first cell: a bar with the button that filters by it. */
function pickable({ scope, dimension, update }: Props, { value, bar }: Entry) {
  const { filters } = scope;
  const filter = filters.find(({ column, values }) => column === dimension.name && values.length);
  const isPicked = !!filter?.values.includes(value);
  const row = {
    className: filter && isPicked === filter.excludes ? "unpicked" : undefined,
    onClick: () => update({ filters: toggled(filters, dimension.name, value) }),
  };
  const cell = (
    <td className="ranked">
      <i style={{ width: `${100 * bar}%` }} />
      <button aria-pressed={isPicked}>
        {isPicked && <Icon name={filter!.excludes ? "close" : "check"} />}
        <ValueLabel value={value} />
      </button>
    </td>
  );
  return { row, cell };
}

/** A click sorts the leaderboards by how much each value changed, or by the measure again. */
function ChangeHeading({ scope: { sortsByChange }, update }: Props) {
  return (
    <th className="number narrow" aria-sort={sortsByChange ? "descending" : undefined}>
      <button
        title="Sort by change"
        aria-label="Sort by change"
        onClick={() => update({ sortsByChange: !sortsByChange })}
      >
        {sortsByChange ? "↓ Change" : "Change"}
      </button>
    </th>
  );
}

/** In the order of the changes, their size says more than their percentage. */
function ChangeCell({ entry, measure, isAbsolute }: { entry: Entry; measure: BoundMeasure; isAbsolute: boolean }) {
  const { compared, previous } = entry;
  if (!isAbsolute || compared == null || previous == null) {
    return (
      <td className="number">
        <Change measure={measure} value={compared} previous={previous} />
      </td>
    );
  }
  const change = compared - previous;
  return (
    <td
      className={change < 0 ? "number change down" : "number change"}
      title={`from ${measureText(measure, previous)}`}
    >
      {change > 0 ? "+" : change < 0 ? "−" : ""}
      {measureText(measure, Math.abs(change), 1_000)}
    </td>
  );
}

/** For each measure, the function that writes its column. */
const columnTexts = ({ measures, entries }: { measures: BoundMeasure[]; entries: Entry[] }, compactFrom?: number) =>
  measures.map((measure, index) => columnText(measure, entries.map(({ numbers }) => numbers[index]), compactFrom));

export function Leaderboard(props: Props) {
  const { scope, dimension, update } = props;
  const limit = scope.dimensions.length > 2 ? BOARD_ROWS.several : BOARD_ROWS.few;
  const { data, error, isLoading } = useRanking(scope, { dimension, measures: [scope.rank], limit });
  const board = error ? undefined : data?.value;
  const expand = () => update({ expanded: dimension.name });
  // Such as the visitor's own name.
  if (board?.isOneValue) return null;
  const [text] = board ? columnTexts(board, 100_000) : [];
  return (
    <section className="board" aria-label={dimension.label} aria-busy={isLoading}>
      <table className="ranking">
        <thead>
          <tr>
            <th>
              <button className="heading" title="Show as a table" onClick={expand}>
                <span>{dimension.label}</span>
                <Icon name="expand" />
              </button>
            </th>
            <th className="number" title={scope.rank.title}>
              {shortTitle(scope.rank)}
            </th>
            {board?.hasShares && (
              <th className="number narrow" title="Share of the total">
                Share
              </th>
            )}
            {board?.compares && <ChangeHeading {...props} />}
          </tr>
        </thead>
        <tbody>
          {board?.entries.map((entry) => {
            const { row, cell } = pickable(props, entry);
            return (
              <tr key={JSON.stringify(entry.value)} {...row}>
                {cell}
                <td className="number" title={String(entry.numbers[0] ?? "")}>
                  {text!(entry.numbers[0])}
                </td>
                {board.hasShares && <td className="number muted">{percent(entry.share)}</td>}
                {board.compares && (
                  <ChangeCell entry={entry} measure={board.measures[0]} isAbsolute={board.sortsByChange} />
                )}
              </tr>
            );
          })}
        </tbody>
      </table>
      <ErrorNote error={error} />
      {!data && !error && <div className="skeleton" />}
      {board?.entries.length === 0 && <Note>No rows match.</Note>}
      {board && (
        <footer className="row">
          <span className="grow">
            {board.hasMore && (
              <button className="link" onClick={expand}>
                Show more
              </button>
            )}
          </span>
          <Statements title={dimension.label} executed={data!.executed} />
        </footer>
      )}
    </section>
  );
}

/** One dimension with all measures. */
export function DimensionTable(props: Props) {
  const { scope, dimension, update } = props;
  const [search, setSearch] = useState("");
  const request = { dimension, measures: scope.measures, limit: TABLE_ROWS, search: useDebounced(search) };
  const { data, error, isLoading } = useRanking(scope, request);
  const table = error ? undefined : data?.value;
  const texts = table ? columnTexts(table) : [];
  const sorted = table?.sortsByChange ? undefined : table?.place;
  const exporting = useAction();
  const exports = useContext(EmbeddedContext)?.exports ?? true;
  const download = () => exporting.run(() => exportDimension(scope, dimension, search));

  return (
    <section className="card dimension" aria-label={dimension.label} aria-busy={isLoading}>
      <header className="row">
        <IconButton name="back" label="All dimensions" onClick={() => update({ expanded: undefined })} />
        <h2 className="grow">{dimension.label}</h2>
        {table && <Statements title={dimension.label} executed={data!.executed} />}
        <input
          aria-label={`Search ${dimension.label}`}
          placeholder="Search"
          onChange={(event) => setSearch(event.target.value)}
        />
        {table && exports && <IconButton name="download" label="Download as CSV" onClick={download} />}
      </header>
      <ErrorNote error={error ?? exporting.error} />
      {table && (
        <div className="scroller">
          <table className="ranking">
            <thead>
              <tr>
                <th />
                {table.measures.map((measure, index) => (
                  <Fragment key={index}>
                    <th className="number" aria-sort={index === sorted ? "descending" : undefined}>
                      <button className="heading" onClick={() => update({ rank: measure.key, sortsByChange: false })}>
                        {index === sorted && "↓ "}
                        {measure.title}
                      </button>
                    </th>
                    {index === table.place && table.hasShares && <th className="number">Share</th>}
                    {index === table.place && table.compares && <ChangeHeading {...props} />}
                  </Fragment>
                ))}
              </tr>
            </thead>
            <tbody>
              {table.entries.map((entry) => {
                const { row, cell } = pickable(props, entry);
                return (
                  <tr key={JSON.stringify(entry.value)} {...row}>
                    {cell}
                    {entry.numbers.map((number, index) => (
                      <Fragment key={index}>
                        <td className="number" title={String(number ?? "")}>
                          {texts[index](number)}
                        </td>
                        {index === table.place && table.hasShares && (
                          <td className="number muted">{percent(entry.share)}</td>
                        )}
                        {index === table.place && table.compares && (
                          <ChangeCell entry={entry} measure={table.measures[index]} isAbsolute={table.sortsByChange} />
                        )}
                      </Fragment>
                    ))}
                  </tr>
                );
              })}
            </tbody>
          </table>
          {!table.entries.length && <Note>No value matches.</Note>}
          {table.hasMore && <Note>These are the first {TABLE_ROWS}. Search to find the others.</Note>}
        </div>
      )}
    </section>
  );
}
