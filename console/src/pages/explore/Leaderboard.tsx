import { Fragment, useState } from "react";
import { ErrorNote, Note } from "../../components/basics";
import { Icon, IconButton } from "../../components/Icon";
import { downloadCSV } from "../../lib/csv";
import { amount, percent } from "../../lib/format";
import { useDebounced } from "../../lib/hooks";
import { measureTitle } from "./measures";
import { Entry, useRanking } from "./ranking";
import { Scope } from "./scope";
import { ExploreState, measureKey, toggled } from "./state";
import { Change, Statements, ValueLabel } from "./tileParts";

const BOARD_ROWS = { several: 7, few: 15 };
const TABLE_ROWS = 250;

interface Props {
  scope: Scope;
  dimension: string;
  update: (change: Partial<ExploreState>) => void;
}

/** The attributes of a value's row, and its first cell: a bar with the button that filters by it. */
function pickable({ scope, dimension, update }: Props, { value, bar }: Entry) {
  const filter = scope.filters.find(({ column }) => column === dimension);
  const isPicked = !!filter?.values.includes(value);
  const row = {
    className: filter && isPicked === filter.excludes ? "unpicked" : undefined,
    onClick: () => update({ filters: toggled(scope.filters, dimension, value) }),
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

export function Leaderboard(props: Props) {
  const { scope, dimension, update } = props;
  const limit = scope.dimensions.length > 2 ? BOARD_ROWS.several : BOARD_ROWS.few;
  const { data, error, isLoading } = useRanking(scope, { dimension, measures: [scope.rank], limit });
  const board = error ? undefined : data?.value;
  const expand = () => update({ expanded: dimension });
  return (
    <section className="board" aria-label={dimension} aria-busy={isLoading}>
      <table className="ranking">
        <thead>
          <tr>
            <th>
              <button className="heading" title="Show as a table" onClick={expand}>
                <span className="clip">{dimension}</span>
                <Icon name="expand" />
              </button>
            </th>
            <th className="number" title={measureTitle(scope.rank)}>
              #
            </th>
            {board?.hasShares && (
              <th className="number narrow" title="Share of the total">
                %
              </th>
            )}
            {board?.compares && (
              <th className="number narrow" title="Change from the previous period">
                Δ %
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {board?.entries.map((entry) => {
            const { row, cell } = pickable(props, entry);
            return (
              <tr key={JSON.stringify(entry.value)} {...row}>
                {cell}
                <td className="number" title={String(entry.numbers[0] ?? "")}>
                  {amount(entry.numbers[0], 100_000)}
                </td>
                {board.hasShares && <td className="number muted">{percent(entry.share)}</td>}
                {board.compares && (
                  <td className="number">
                    <Change value={entry.numbers[0]} previous={entry.previous} />
                  </td>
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
          <Statements title={dimension} executed={data!.executed} />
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

  function download() {
    const { result } = data!.executed[0];
    downloadCSV({ ...result, rows: result.rows.slice(0, TABLE_ROWS) });
  }

  return (
    <section className="card dimension" aria-label={dimension} aria-busy={isLoading}>
      <header className="row">
        <IconButton name="back" label="All dimensions" onClick={() => update({ expanded: undefined })} />
        <h2 className="grow clip">{dimension}</h2>
        {table && <Statements title={dimension} executed={data!.executed} />}
        <input
          aria-label={`Search ${dimension}`}
          placeholder="Search"
          onChange={(event) => setSearch(event.target.value)}
        />
        {table && <IconButton name="download" label="Download as CSV" onClick={download} />}
      </header>
      <ErrorNote error={error} />
      {table && (
        <div className="scroller">
          <table className="ranking">
            <thead>
              <tr>
                <th />
                {table.measures.map((measure, index) => (
                  <Fragment key={index}>
                    <th className="number" aria-sort={index === table.place ? "descending" : undefined}>
                      <button className="heading" onClick={() => update({ rank: measureKey(measure) })}>
                        {index === table.place && "↓ "}
                        {measureTitle(measure)}
                      </button>
                    </th>
                    {index === table.place && table.hasShares && <th className="number">%</th>}
                    {index === table.place && table.compares && <th className="number">Δ %</th>}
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
                          {amount(number)}
                        </td>
                        {index === table.place && table.hasShares && (
                          <td className="number muted">{percent(entry.share)}</td>
                        )}
                        {index === table.place && table.compares && (
                          <td className="number">
                            <Change value={number} previous={entry.previous} />
                          </td>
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
