import { createContext, useContext, useState } from "react";
import { Dialog, Route, Timing } from "../../components/basics";
import { isVisiting } from "../../lib/api";
import { DEFAULT_LOCALE, duration, locale, signedPercent } from "../../lib/format";
import { openInEditor } from "../../lib/hooks";
import { BoundMeasure } from "./measures";
import { Value } from "./state";
import { localTime } from "./time";
import { Executed } from "./useTile";

/** Set where the page is inside another site, whose visitors see no SQL, timings or links into the console. */
export const EmbeddedContext = createContext<{ exports: boolean } | undefined>(undefined);

/** The time and route of a tile's slowest statement. A click shows all its statements. */
export function Statements({ title, executed }: { title: string; executed?: Executed[] }) {
  const [isOpen, setOpen] = useState(false);
  if (useContext(EmbeddedContext)) return null;
  if (!executed?.length) return <span className="statements" />;
  const { elapsed_ms, route } = executed
    .map(({ result }) => result.statistics)
    .reduce((slowest, other) => (other.elapsed_ms > slowest.elapsed_ms ? other : slowest));
  return (
    <>
      <button className="statements timing" aria-label={`SQL of ${title}`} onClick={() => setOpen(true)}>
        {duration(elapsed_ms)}
        <Route route={route} />
        <span className="link">SQL</span>
      </button>
      {isOpen && (
        <Dialog title={`SQL of ${title}`} isWide onClose={() => setOpen(false)}>
          <div className="stack">
            {executed.map(({ sql, result }, index) => (
              <div key={index} className="statement">
                <div className="row">
                  <Timing result={result} />
                  <span className="grow" />
                  <button className="link" onClick={() => openInEditor(sql)}>
                    Open in the editor
                  </button>
                </div>
                <pre>{sql}</pre>
              </div>
            ))}
          </div>
        </Dialog>
      )}
    </>
  );
}

interface ChangeProps {
  measure: BoundMeasure;
  value: number | null;
  previous?: number | null;
}

/** Neither direction is coloured as good: more latency is not good news. A percentage changes by points. */
export function Change({ measure, value, previous }: ChangeProps) {
  if (value == null || !previous) return <span className="change muted">–</span>;
  const change = (value - previous) / Math.abs(previous);
  const text =
    measure.format === "percent" ? signedPercent(value - previous).replace("%", "pp") : signedPercent(change);
  return <span className={change < 0 ? "change down" : "change"}>{text}</span>;
}

/** Quotes show the spaces at a value's ends, without which two values would look the same. */
export function valueText(value: Value): string {
  if (value === null) return isVisiting() ? "(none)" : "NULL";
  if (locale !== DEFAULT_LOCALE && /^\d{4}-\d\d-\d\d$/.test(value)) return localTime(value, "UTC");
  return value === "" ? "(empty)" : value === value.trim() ? value : `"${value}"`;
}

export const ValueLabel = ({ value }: { value: Value }) => (
  <span className={value ? "clip" : "clip null"} title={value ?? undefined}>
    {valueText(value).slice(0, 200)}
  </span>
);
