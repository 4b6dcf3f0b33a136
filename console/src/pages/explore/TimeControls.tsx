import { useState } from "react";
import { ErrorNote, Field, Form, Select } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { Popover } from "../../components/Popover";
import { Model, TimeScope } from "./pageTypes";
import { FieldSelect, SearchList } from "./pickers";
import { timeField } from "./scope";
import { ExploreState } from "./state";
import { add, Comparison, customRange, parseTime, periodLabel, PRESETS, timeText } from "./time";

interface Props {
  time: TimeScope;
  state: ExploreState;
  update: (change: Partial<ExploreState>) => void;
}

const COMPARISONS: Comparison[] = ["previous", "year", "off"];
const rangeTitle = (range: string) => (range === "all" ? "All time" : (PRESETS.get(range)?.title ?? "Custom"));

function zones(): string[] {
  const all = (Intl as { supportedValuesOf?: (key: string) => string[] }).supportedValuesOf?.("timeZone") ?? [];
  return [...new Set(["UTC", Intl.DateTimeFormat().resolvedOptions().timeZone, ...all])];
}

function RangePicker({ time, state, update, onPick }: Props & { onPick: (range: string) => void }) {
  const { range, current, extent } = time;
  const ends = [...new Set(["", "now", state.end ?? ""])];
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
        <Select
          label="Presets end"
          options={ends}
          titles={["with the newest row", "now", `on ${state.end?.slice(0, 10)} or later`]}
          value={state.end ?? ""}
          onChange={(end) => update({ end: end || undefined })}
        />
        <small className="muted">Drag across a chart to zoom in.</small>
      </Form>
    </div>
  );
}

export function TimeControls(props: Props) {
  const { time, state, update } = props;
  const { range, current, previous, zone, extent } = time;
  const button = (
    <>
      <Icon name="calendar" />
      <strong>{rangeTitle(range)}</strong>
      <span className="muted secondary">{periodLabel(current)}</span>
      <Icon name="down" />
    </>
  );
  return (
    <>
      <Popover label="Time range" button={button}>
        {(close) => (
          <RangePicker
            {...props}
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
          className="secondary"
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
        <span className="secondary" title={previous && periodLabel(previous)}>
          <Select
            label="Compare with"
            options={COMPARISONS}
            titles={["previous period", "last year", "nothing"]}
            value={state.comparison}
            onChange={(picked) => update({ comparison: picked as Comparison })}
          />
        </span>
      )}
    </>
  );
}

export function TimeColumn({ state, model, update }: Omit<Props, "time"> & { model: Model }) {
  const fields = model.fields.filter(({ time, isHidden }) => time && !isHidden);
  if (fields.length < (model.isPublished ? 2 : 1)) return null;
  return (
    <span className="secondary">
      <FieldSelect
        label={model.isPublished ? "Dates by" : "Time column"}
        none={model.isPublished ? undefined : "None"}
        fields={fields}
        value={timeField(state, model)}
        onChange={(time = "") => update({ time, range: undefined, end: undefined, grain: undefined })}
      />
    </span>
  );
}
