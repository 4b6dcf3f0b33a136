import { ReactNode, useState } from "react";
import { Note, Select } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { Popover } from "../../components/Popover";
import { plural } from "../../lib/format";
import { Field, isGroupable } from "./fields";
import { measuresOf, measureTitle } from "./measures";
import { Scope } from "./pageTypes";
import { DIMENSIONS_MAX, ExploreState, Measure, measureKey, MEASURES_MAX, ROWS } from "./state";

const SHOWN_MAX = 200;

interface ListProps<T> {
  label: string;
  items: T[];
  text: (item: T) => string;
  children: (item: T) => ReactNode;
}

export function SearchList<T>({ label, items, text, children }: ListProps<T>) {
  const [search, setSearch] = useState("");
  const words = search.toLowerCase().split(" ");
  const found = items.filter((item) => words.every((word) => text(item).toLowerCase().includes(word)));
  return (
    <>
      <input autoFocus aria-label={label} placeholder={label} onChange={(event) => setSearch(event.target.value)} />
      <div className="options">
        {found.slice(0, SHOWN_MAX).map(children)}
        {found.length > SHOWN_MAX && <Note>Search to find the others.</Note>}
        {!found.length && <Note>Nothing has such a name.</Note>}
      </div>
    </>
  );
}

interface ChecklistProps<T> {
  label: string;
  all: T[];
  chosen: T[];
  limits: [least: number, most: number];
  id: (item: T) => string;
  text: (item: T) => string;
  onChange: (chosen: T[]) => void;
}

/** What was chosen when it opened stays on top, so that rows do not move under the pointer. */
function Checklist<T>({ label, all, chosen, limits: [least, most], id, text, onChange }: ChecklistProps<T>) {
  const [items] = useState(() => [...new Map([...chosen, ...all].map((item) => [id(item), item])).values()]);
  return (
    <SearchList label={label} items={items} text={text}>
      {(item) => {
        const others = chosen.filter((other) => id(other) !== id(item));
        const isChosen = others.length < chosen.length;
        return (
          <label key={id(item)} className="option">
            <input
              type="checkbox"
              checked={isChosen}
              disabled={isChosen ? chosen.length <= least : chosen.length >= most}
              onChange={() => onChange(isChosen ? others : [...chosen, item])}
            />
            <span className="clip">{text(item)}</span>
          </label>
        );
      }}
    </SearchList>
  );
}

interface Props {
  scope: Scope;
  update: (change: Partial<ExploreState>) => void;
}

interface Titled {
  name: Measure;
  title: string;
}
const titled = (name: Measure, label?: string): Titled => ({ name, title: measureTitle(name, label) });

export function MeasurePicker({ scope: { fields, measures, model }, update }: Props) {
  const all = (): Titled[] => [
    ...(model.file.model.measures ?? []).map(
      ({ name, label }): Titled => ({
        name: { aggregate: "model", column: name },
        title: label ?? name,
      }),
    ),
    ...[ROWS, ...model.measures.filter(({ aggregate }) => aggregate === "product")].map((name) => titled(name)),
    ...fields.flatMap((field) => measuresOf(field).map((name) => titled(name, field.label))),
  ].filter(({ name }) => name.aggregate !== "unique" || !model.constants?.includes(name.column));
  return (
    <Popover
      label={model.isPublished ? "Figures" : "Measures"}
      className="plain"
      button={
        <>
          {plural(measures.length, model.isPublished ? "figure" : "measure")}
          <Icon name="down" />
        </>
      }
    >
      {() => (
        <Checklist
          label={model.isPublished ? "Search figures" : "Search measures"}
          all={all()}
          chosen={measures}
          limits={[1, MEASURES_MAX]}
          id={({ name }) => measureKey(name)}
          text={({ title }) => title}
          onChange={(chosen) => update({ measures: chosen.map(({ name }) => name) })}
        />
      )}
    </Popover>
  );
}

export function DimensionPicker({ scope: { fields, dimensions, isPublished, model }, update }: Props) {
  return (
    <Popover
      label={isPublished ? "Breakdowns" : "Dimensions"}
      className="plain"
      button={
        <>
          {plural(dimensions.length, isPublished ? "breakdown" : "dimension")}
          <Icon name="down" />
        </>
      }
    >
      {() => (
        <Checklist
          label="Search columns"
          all={fields.filter((field) => isGroupable(field) && !model.constants?.includes(field.name))}
          chosen={dimensions}
          limits={[0, DIMENSIONS_MAX]}
          id={({ name }) => name}
          text={({ label }) => label}
          onChange={(chosen) => update({ dimensions: chosen.map(({ name }) => name) })}
        />
      )}
    </Popover>
  );
}

export function RankSelect({ label, scope: { measures, rank }, update }: Props & { label: string }) {
  return (
    <Select
      label={label}
      options={measures.map(({ key }) => key)}
      titles={measures.map(({ title }) => title)}
      value={rank.key}
      onChange={(key) => update({ rank: key })}
    />
  );
}

interface FieldSelectProps {
  label: string;
  fields: Field[];
  value?: Field;
  none?: string;
  onChange: (name?: string) => void;
}

export function FieldSelect({ label, fields, value, none, onChange }: FieldSelectProps) {
  const all = value && !fields.some(({ name }) => name === value.name) ? [value, ...fields] : fields;
  return (
    <Select
      label={label}
      none={none ?? (value ? undefined : "Choose")}
      options={all.map(({ name }) => name)}
      titles={all.map((field) => field.label)}
      value={value?.name ?? ""}
      onChange={(name) => onChange(name || undefined)}
    />
  );
}
