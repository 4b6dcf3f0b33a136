// The values of a dimension in the order of the page's ranking measure.
import { cellText } from "../../lib/format";
import { emptyValue, isAdditive, isSimple } from "./measures";
import { Scope } from "./scope";
import { Measure, Value } from "./state";
import { containsSQL, topSQL, totalSQL, withoutFilter, withValues } from "./statements";
import { Run, toNumber, useTile } from "./useTile";

export interface Entry {
  value: Value;
  /** One for each measure that was asked for. */
  numbers: (number | null)[];
  /** These three are of the ranking measure. `bar` is relative to the largest. */
  previous?: number | null;
  share?: number;
  bar: number;
}

interface Request {
  dimension: string;
  measures: Measure[];
  limit: number;
  search?: string;
}

const valueOf = ([value]: unknown[]): Value => (value == null ? null : cellText(value));

async function loadRanking(run: Run, page: Scope, { dimension, measures, limit, search }: Request) {
  const { rank, time } = page;
  const scope = withoutFilter(page, dimension);
  const place = measures.indexOf(rank);
  const where = search ? [containsSQL(dimension, search)] : [];
  // The same statement as the measure tiles', unless this dimension has a filter.
  const simple = scope.measures.filter(isSimple);
  const [top, totals] = await Promise.all([
    run(topSQL({ scope, where }, dimension, measures, limit + 1, place)),
    isAdditive(rank) ? run(totalSQL({ scope }, simple)) : undefined,
  ]);
  const rows = top.slice(0, limit);
  const picked = search ? [] : (page.filters.find(({ column }) => column === dimension)?.values ?? []);
  const missing = picked.filter((value) => !rows.some((row) => valueOf(row) === value));
  const values = [...rows.map(valueOf), ...missing];
  const [below, before] = await Promise.all([
    missing.length
      ? run(topSQL({ scope: withValues(scope, dimension, missing) }, dimension, measures, missing.length, place))
      : [],
    time?.previous && values.length
      ? run(
          topSQL(
            { scope: withValues(scope, dimension, values), period: time.previous },
            dimension,
            [rank],
            values.length,
          ),
        )
      : undefined,
  ]);
  const numbersOf = (list: unknown[][]) => new Map(list.map((row) => [valueOf(row), row.slice(1).map(toNumber)]));
  const [current, previous] = [numbersOf([...rows, ...below]), before && numbersOf(before)];
  const ranked = [...current.values()].map((numbers) => numbers[place] ?? 0);
  const largest = Math.max(0, ...ranked.map(Math.abs));
  const total = ranked.some((number) => number < 0) ? null : toNumber(totals?.[0][simple.indexOf(rank)]);
  const entries = values.map((value): Entry => {
    const numbers = current.get(value) ?? measures.map(emptyValue);
    const own = numbers[place] ?? 0;
    const share = total && total > 0 ? own / total : undefined;
    return { value, numbers, previous: previous?.get(value)?.[0], share, bar: largest && Math.abs(own) / largest };
  });
  const hasShares = entries.some(({ share }) => share !== undefined);
  return { entries, measures, place, hasMore: top.length > limit, hasShares, compares: !!time?.previous };
}

export function useRanking(scope: Scope, request: Request) {
  const keys = [totalSQL({ scope }, [scope.rank]), scope.time?.previous, request];
  return useTile(scope, keys, (run) => loadRanking(run, scope, request));
}
