import { useState } from "react";
import { ErrorNote, Field, Form, Select } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { Popover } from "../../components/Popover";
import { Model } from "./model";
import { SearchList } from "./pickers";
import { timeColumn, TimeScope } from "./scope";
import { ExploreState } from "./state";
import { add, customRange, parseTime, periodLabel, PRESETS, timeText } from "./time";

interface Props {
  time: TimeScope;
  update: (change: Partial<ExploreState>) => void;
}

const rangeTitle = (range: string) => (range === "all" ? "All time" : (PRESETS.get(range)?.title ?? "Custom"));

function zones(): string[] {
  const all = (Intl as { supportedValuesOf?: (key: string) => string[] }).supportedValuesOf?.("timeZone") ?? [];
  return [...new Set(["UTC", Intl.DateTimeFormat().resolvedOptions().timeZone, ...all])];
}

function RangePicker({
  time: { range, current, extent },
  onPick,
}: {
  time: TimeScope;
  onPick: (range: string) => void;
}) {
  const [error, setError] = useState<string>();
  const presets = [...PRESETS].filter(([, { unit }]) => extent.hasClock || (unit !== "minute" && unit !== "hour"));
  const day = (wall: number) => timeText(wall).split(" ")[0];

  function apply({ from, through }: Record<string, string>) {
    const [start, last] = [parseTime(from), parseTime(through)];
    if (start <= last) onPick(customRange({ start, end: add(last, 1, "day") }));
    else setError("The last day is before the first.");
  }

  return (
    <div className="pair ranges">
      <div className="options">
        {[...presets.map(([key]) => key), "all"].map((key) => (
          <button key={key} className="option" aria-pressed={key === range} onClick={() => onPick(key)}>
            {rangeTitle(key)}
          </button>
        ))}
      </div>
      <Form onSubmit={apply}>
        <Field label="First day" name="from" type="date" max="8999-12-31" required defaultValue={day(current.start)} />
        <Field
          label="Last day"
          name="through"
          type="date"
          max="8999-12-31"
          required
          defaultValue={day(current.end - 1)}
        />
        <ErrorNote error={error} />
        <button className="primary">Apply</button>
        <small className="muted">
          Presets end with the newest row, on {day(extent.last)}. Drag across a chart to zoom in.
        </small>
      </Form>
    </div>
  );
}

export function TimeControls({ time, update, compares }: Props & { compares: boolean }) {
  const { range, current, previous, zone, extent } = time;
  const button = (
    <>
      <Icon name="calendar" />
      <strong>{rangeTitle(range)}</strong>
      <span className="muted">{periodLabel(current)}</span>
      <Icon name="down" />
    </>
  );
  return (
    <>
      <Popover label="Time range" button={button}>
        {(close) => (
          <RangePicker
            time={time}
            onPick={(picked) => {
              update({ range: picked, grain: undefined });
              close();
            }}
          />
        )}
      </Popover>
      {extent.hasClock && (
        <Popover
          label="Time zone"
          button={
            <>
              <Icon name="globe" />
              {zone.replaceAll("_", " ")}
              <Icon name="down" />
            </>
          }
        >
          {(close) => (
            <SearchList label="Search zones" items={zones()} text={(name) => name.replaceAll("_", " ")}>
              {(name) => (
                <button
                  key={name}
                  className="option"
                  aria-pressed={name === zone}
                  onClick={() => {
                    update({ zone: name });
                    close();
                  }}
                >
                  {name.replaceAll("_", " ")}
                </button>
              )}
            </SearchList>
          )}
        </Popover>
      )}
      {range !== "all" && (
        <label className="row switch">
          <input type="checkbox" role="switch" checked={compares} onChange={() => update({ compares: !compares })} />
          Compare<span className="muted">with {previous ? periodLabel(previous) : "the previous period"}</span>
        </label>
      )}
    </>
  );
}

export function TimeColumn({ state, model, update }: { state: ExploreState; model: Model; update: Props["update"] }) {
  if (!model.times.length) return null;
  return (
    <Select
      label="Time column"
      none="None"
      options={model.times.map(({ name }) => name)}
      value={timeColumn(state, model)?.name ?? ""}
      onChange={(time) => update({ time, range: undefined, grain: undefined })}
    />
  );
}
