// The values of a dimension in the order of the page's ranking measure, or of its change.
import { cellText } from "../../lib/format";
import { Field } from "./fields";
import { BoundMeasure } from "./measures";
import { Scope } from "./pageTypes";
import { Value } from "./state";
import { moversSQL, Slice, topSQL, totalSQL, twoValuesSQL, withoutValues, withText, withValues } from "./statements";
import { Period } from "./time";
import { Run, toNumber, useTile } from "./useTile";

export interface Entry {
  value: Value;
  /** One for each measure that was asked for. */
  numbers: (number | null)[];
  /** The rest are of the ranking measure. The change is from `previous` to `compared`. */
  compared: number | null;
  previous?: number | null;
  share?: number;
  /** Relative to the largest. */
  bar: number;
}

interface Request {
  dimension: Field;
  measures: BoundMeasure[];
  limit: number;
  search?: string;
}

export const toValue = (cell: unknown): Value => (cell == null ? null : cellText(cell));
const valueOf = ([cell]: unknown[]) => toValue(cell);
const numbersOf = (rows: unknown[][]) => new Map(rows.map((row) => [valueOf(row), row.slice(1).map(toNumber)]));

/** The measures that share a statement with this one. */
export const groupOf = ({ measures }: Scope, measure: BoundMeasure) =>
  measure.isSimple ? measures.filter(({ isSimple }) => isSimple) : [measure];

const UNFILTERED_VALUES_MAX = 200;

/** The rows of these values in a period. For a visitor all of a related table's cost less than a filter on it. */
async function fetchValues(run: Run, slice: Slice, dimension: Field, measures: BoundMeasure[], values: Value[]) {
  if (!values.length) return [];
  if (slice.scope.isPublished && dimension.join) {
    const all = await run(topSQL(slice, dimension, measures, UNFILTERED_VALUES_MAX));
    const found = all.filter((row) => values.includes(valueOf(row)));
    if (all.length < UNFILTERED_VALUES_MAX || found.length === values.length) return found;
  }
  const scope = withValues(slice.scope, dimension, values);
  return run(topSQL({ ...slice, scope }, dimension, measures, values.length));
}

export async function loadRanking(run: Run, page: Scope, { dimension, measures, limit, search }: Request) {
  const { rank, time, sortsByChange } = page;
  const scope = withoutValues(page, dimension);
  const found = withText(scope, dimension, search);
  const place = measures.indexOf(rank);
  // The same statement as the measure tile's, unless this dimension has a filter.
  const group = groupOf(scope, rank);
  const [top, totals] = await Promise.all([
    run(
      sortsByChange
        ? moversSQL(found, dimension, limit + 1)
        : topSQL({ scope: found }, dimension, measures, limit + 1, place),
    ),
    rank.isAdditive ? run(totalSQL({ scope }, group)) : undefined,
  ]);
  const listed = top.slice(0, limit).map(valueOf);
  const picked = search ? [] : (page.filters.find(({ column }) => column === dimension.name)?.values ?? []);
  const values = [...new Set([...listed, ...picked])];
  const rows = sortsByChange ? [] : top.slice(0, limit);
  const fetch = (list: Value[], wanted: BoundMeasure[], period?: Period) =>
    fetchValues(run, { scope, period }, dimension, wanted, isOneValue ? [] : list);
  // In all rows, so that a board does not come and go with the filters.
  const isOneValue = !!page.isPublished && top.length === 1 && (await run(twoValuesSQL(page, dimension))).length === 1;
  const [others, previous, compared] = await Promise.all([
    fetch(values.slice(rows.length), measures),
    time?.previous && fetch(values, [rank], time.previous).then(numbersOf),
    time?.compared && fetch(values, [rank], time.compared).then(numbersOf),
  ]);
  const current = numbersOf([...rows, ...others]);
  const ranked = [...current.values()].map((numbers) => numbers[place] ?? 0);
  const largest = Math.max(0, ...ranked.map(Math.abs));
  const total = ranked.some((number) => number < 0) ? null : toNumber(totals?.[0][group.indexOf(rank)]);
  const entries = values.map((value): Entry => {
    const numbers = current.get(value) ?? measures.map(({ empty }) => empty);
    const own = numbers[place] ?? 0;
    return {
      value,
      numbers,
      compared: compared ? (compared.get(value)?.[0] ?? rank.empty) : numbers[place],
      previous: previous && (previous.get(value)?.[0] ?? rank.empty),
      share: total && total > 0 ? own / total : undefined,
      bar: largest && Math.abs(own) / largest,
    };
  });
  const hasShares = entries.some(({ share }) => share !== undefined);
  const hasMore = top.length > limit;
  return { entries, measures, place, hasMore, hasShares, isOneValue, compares: !!previous, sortsByChange };
}

export function useRanking(scope: Scope, request: Request) {
  const { dimension, measures, limit, search } = request;
  const { rank, time, sortsByChange } = scope;
  const keys = [topSQL({ scope }, dimension, measures, limit), rank.key, time?.previous, sortsByChange, search];
  return useTile(scope, keys, (run) => loadRanking(run, scope, request));
}

export const SPLIT_VALUES = 5;

/** The first values of a dimension among the rows that the page shows. */
export const topValues = async (run: Run, scope: Scope, dimension: Field, limit: number) =>
  (await run(topSQL({ scope }, dimension, [scope.rank], limit))).map(valueOf);
