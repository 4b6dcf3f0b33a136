import { ReactNode, useState } from "react";
import { Note } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { Popover } from "../../components/Popover";
import { kindOf } from "../../lib/columns";
import { plural } from "../../lib/format";
import { measuresOf, measureTitle } from "./measures";
import { Scope } from "./scope";
import { DIMENSIONS_MAX, ExploreState, Measure, measureKey, MEASURES_MAX } from "./state";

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

export function MeasurePicker({ scope: { columns, measures }, update }: Props) {
  const all = (): Measure[] => [{ aggregate: "count", column: "" }, ...columns.flatMap(measuresOf)];
  return (
    <Popover
      label="Measures"
      className="plain"
      button={
        <>
          {plural(measures.length, "measure")}
          <Icon name="down" />
        </>
      }
    >
      {() => (
        <Checklist
          label="Search measures"
          all={all()}
          chosen={measures}
          limits={[1, MEASURES_MAX]}
          id={measureKey}
          text={measureTitle}
          onChange={(chosen) => update({ measures: chosen })}
        />
      )}
    </Popover>
  );
}

export function DimensionPicker({ scope: { columns, dimensions }, update }: Props) {
  const all = columns.filter((column) => kindOf(column) !== "other").map(({ name }) => name);
  return (
    <Popover
      label="Dimensions"
      className="plain"
      button={
        <>
          {plural(dimensions.length, "dimension")}
          <Icon name="down" />
        </>
      }
    >
      {() => (
        <Checklist
          label="Search columns"
          all={all}
          chosen={dimensions}
          limits={[0, DIMENSIONS_MAX]}
          id={String}
          text={String}
          onChange={(chosen) => update({ dimensions: chosen })}
        />
      )}
    </Popover>
  );
}
