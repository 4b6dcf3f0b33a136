import { useState } from "react";
import { ErrorNote, Note, Tabs } from "../../components/basics";
import { Icon, IconButton } from "../../components/Icon";
import { Popover } from "../../components/Popover";
import { kindOf } from "../../lib/columns";
import { cellText, compact } from "../../lib/format";
import { useDebounced } from "../../lib/hooks";
import { SearchList } from "./pickers";
import { Scope } from "./scope";
import { Filter, toggled } from "./state";
import { containsSQL, topSQL, withoutFilter } from "./statements";
import { ValueLabel, valueText } from "./tileParts";
import { useTile } from "./useTile";

const VALUES_MAX = 100;

interface Props {
  scope?: Scope;
  filters: Filter[];
  onChange: (filters: Filter[]) => void;
}

function ValuePicker({ scope, filters, onChange, column }: Props & { scope: Scope; column: string }) {
  const [search, setSearch] = useState("");
  const sought = useDebounced(search);
  const slice = { scope: withoutFilter(scope, column), where: sought ? [containsSQL(column, sought)] : [] };
  const sql = topSQL(slice, column, [{ aggregate: "count", column: "" }], VALUES_MAX);
  const { data, error } = useTile(scope, [sql], (run) => run(sql));
  const filter = filters.find((one) => one.column === column);
  const counts = new Map(data?.value.map(([value, rows]) => [value == null ? null : cellText(value), Number(rows)]));
  const values = [...(filter?.values.filter((value) => !sought && !counts.has(value)) ?? []), ...counts.keys()];
  const setMode = (mode: string) =>
    onChange(filters.map((one) => (one === filter ? { ...one, excludes: mode === "Exclude" } : one)));
  return (
    <>
      <input
        autoFocus
        aria-label={`Search ${column}`}
        placeholder={`Search ${column}`}
        onChange={(event) => setSearch(event.target.value)}
      />
      <ErrorNote error={error} />
      <div className="options">
        {values.map((value) => (
          <label key={JSON.stringify(value)} className="option">
            <input
              type="checkbox"
              checked={!!filter?.values.includes(value)}
              onChange={() => onChange(toggled(filters, column, value))}
            />
            <ValueLabel value={value} />
            <small className="grow number muted">{compact(counts.get(value))}</small>
          </label>
        ))}
        {!error && !values.length && <Note>{data ? "No value matches." : "Loading…"}</Note>}
      </div>
      {filter && (
        <Tabs
          label="Mode"
          options={["Include", "Exclude"]}
          value={filter.excludes ? "Exclude" : "Include"}
          onChange={setMode}
        />
      )}
    </>
  );
}

function NewFilter(props: Props & { scope: Scope }) {
  const [column, setColumn] = useState<string>();
  if (column !== undefined) return <ValuePicker {...props} column={column} />;
  const columns = props.scope.columns.filter((one) => kindOf(one) !== "other");
  return (
    <SearchList label="Search columns" items={columns} text={({ name }) => name}>
      {({ name, type }) => (
        <button key={name} className="option" onClick={() => setColumn(name)}>
          <span className="clip">{name}</span>
          <small className="grow number muted clip">{type.toLowerCase()}</small>
        </button>
      )}
    </SearchList>
  );
}

/** Without a scope, the filters can only be removed. */
export function FilterBar(props: Props) {
  const { scope, filters, onChange } = props;
  const chip = ({ column, excludes, values }: Filter) => (
    <>
      <span className="clip">{column}</span>
      <span className="muted">{excludes ? "is not" : "is"}</span>
      <strong className="clip">{values.slice(0, 2).map(valueText).join(", ")}</strong>
      {values.length > 2 && <span>+{values.length - 2}</span>}
    </>
  );
  return (
    <div className="row wrap grow" role="group" aria-label="Filters">
      {scope && (
        <Popover
          label="Add a filter"
          button={
            <>
              <Icon name="filter" />
              Filter
            </>
          }
        >
          {() => <NewFilter {...props} scope={scope} />}
        </Popover>
      )}
      {filters.map((filter) => (
        <span key={filter.column} className={filter.excludes ? "chip excludes" : "chip"}>
          <Popover label={`Filter by ${filter.column}`} button={chip(filter)}>
            {() => scope && <ValuePicker {...props} scope={scope} column={filter.column} />}
          </Popover>
          <IconButton
            name="close"
            label={`Remove the filter by ${filter.column}`}
            onClick={() => onChange(filters.filter((other) => other !== filter))}
          />
        </span>
      ))}
      {filters.length > 1 && (
        <button className="link" onClick={() => onChange([])}>
          Clear all
        </button>
      )}
      {!filters.length && <span className="muted">Click a value in a leaderboard to filter the page by it.</span>}
    </div>
  );
}
