// What a page leaves out, what its comparison covers, and what the server warns of.
import { ReactNode, useCallback, useState } from "react";
import { Warnings } from "../../components/basics";
import { count } from "../../lib/format";
import { Scope, TimeScope } from "./pageTypes";
import { ExploreState } from "./state";
import { beginsWithin, bucketLabel, periodLabel } from "./time";
import { WarningsContext } from "./useTile";

const rowsHave = (rows: number) => (rows === 1 ? "1 row has" : `${count(rows)} rows have`);

function leftOut({ bounds: { undated, earlier, later }, field, range }: TimeScope): string[] {
  const fate = range === "all" ? "counted, but not plotted" : "not in this range";
  const outliers = later + (range === "all" ? earlier : 0);
  return [
    ...(undated ? [`${rowsHave(undated)} no ${field.label}: ${fate}.`] : []),
    ...(outliers && !range.includes("/") ? [`${rowsHave(outliers)} an outlying ${field.label}: ${fate}.`] : []),
  ];
}

function comparison({ previous, compared, extent }: TimeScope): string[] {
  const first = bucketLabel(extent.first, "day", "year");
  return [
    ...(compared ? [`Changes cover ${periodLabel(compared)}, as the rest is incomplete.`] : []),
    ...(previous && beginsWithin(previous, extent)
      ? [`The data begins on ${first}, after the previous period does.`]
      : []),
  ];
}

export function Notices({ scope, update }: { scope: Scope; update: (change: Partial<ExploreState>) => void }) {
  const { omitted, time } = scope;
  const [missing, compared] = time ? [leftOut(time), comparison(time)] : [[], []];
  return (
    <>
      {omitted.length > 0 && (
        <p className="warning" role="status">
          Left out, because you cannot read their columns or they no longer exist: {omitted.join(", ")}.
        </p>
      )}
      {missing.length + compared.length > 0 && (
        <p className="remarks muted" role="status">
          {[...compared, ...missing].join(" ")}{" "}
          {missing.length > 0 && time?.range !== "all" && (
            <button className="link" onClick={() => update({ range: "all", grain: undefined })}>
              Show all time
            </button>
          )}
        </p>
      )}
    </>
  );
}

/** Shows the warnings of the tiles inside above them. Those that differ only in an age count as one. */
export function TileWarnings({ children }: { children: ReactNode }) {
  const [lists, setLists] = useState<string[][]>([]);
  const warn = useCallback((messages: string[]) => {
    setLists((all) => [...all, messages]);
    return () => setLists((all) => all.filter((list) => list !== messages));
  }, []);
  const bySubject = new Map(lists.flat().map((message) => [message.split(": ")[0], message]));
  return (
    <WarningsContext.Provider value={warn}>
      <Warnings clauses={[...bySubject.values()]} />
      {children}
    </WarningsContext.Provider>
  );
}
