import { KeyboardEvent, useState } from "react";
import { Note, State, tone } from "../../components/basics";
import { bytes, compact, count, moment, plural } from "../../lib/format";

export interface Epoch {
  epoch_id: string;
  state: string;
  rows: number | null;
  bytes: number | null;
  range_start: string | null;
  range_end: string | null;
  reason: string | null;
  resident?: boolean;
  score?: number | null;
}

const LEGEND = { resident: "in memory", evicted: "not in memory", busy: "changing", bad: "failed" };

function category({ state, resident }: Epoch): string {
  return state === "READY" ? (resident === false ? "evicted" : "resident") : tone(state) || "evicted";
}

function describe(epoch: Epoch): string {
  const range = epoch.range_start ? `${moment(epoch.range_start)} to ${moment(epoch.range_end)}` : epoch.epoch_id;
  const score = epoch.score != null && `score ${compact(epoch.score)}`;
  return [range, plural(epoch.rows ?? 0, "row"), bytes(epoch.bytes), score, epoch.reason].filter(Boolean).join(" · ");
}

/** One bar an epoch, in time order; its height is its number of rows. */
export function Timeline({ epochs }: { epochs: Epoch[] }) {
  const [picked, setPicked] = useState(Infinity);
  if (!epochs.length) return <Note>No epoch has been loaded yet.</Note>;
  const current = Math.max(0, Math.min(picked, epochs.length - 1));
  const tallest = epochs.reduce((most, { rows }) => Math.max(most, rows ?? 0), 1);
  const dated = epochs.filter((epoch) => epoch.range_start);

  function onKeyDown({ key }: KeyboardEvent) {
    if (key === "ArrowLeft" || key === "ArrowRight") setPicked(current + (key === "ArrowLeft" ? -1 : 1));
  }

  return (
    <div className="stack note">
      <div
        className="timeline" role="slider" aria-label="Epochs" tabIndex={0} onKeyDown={onKeyDown}
        hidden={epochs.length === 1}
        aria-valuemax={epochs.length - 1} aria-valuenow={current} aria-valuetext={describe(epochs[current])}
      >
        {epochs.map((epoch, index) => (
          <div key={index} className={index === current ? "current" : ""} onPointerEnter={() => setPicked(index)}>
            <i className={category(epoch)} style={{ height: `${100 * (epoch.rows ?? 0) / tallest}%` }} />
          </div>
        ))}
      </div>
      {dated.length > 0 && (
        <small className="row muted">
          <span className="grow">{moment(dated[0].range_start)}</span>{moment(dated[dated.length - 1].range_end)}
        </small>
      )}
      <div className="row">
        <State state={epochs[current].state} /><span className="grow">{describe(epochs[current])}</span>
        {Object.entries(LEGEND).map(([name, text]) => {
          const amount = epochs.filter((epoch) => category(epoch) === name).length;
          return amount > 0 && <span key={name} className="legend"><i className={name} />{count(amount)} {text}</span>;
        })}
      </div>
    </div>
  );
}
