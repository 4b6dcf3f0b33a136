import { useState } from "react";
import { ErrorNote, Field as Input, Form, Note, Tabs } from "../../components/basics";
import { Icon, IconButton } from "../../components/Icon";
import { Popover } from "../../components/Popover";
import { compact } from "../../lib/format";
import { useDebounced } from "../../lib/hooks";
import { Field, isGroupable, isNumber } from "./fields";
import { bindMeasure } from "./measures";
import { Scope } from "./pageTypes";
import { SearchList } from "./pickers";
import { toValue } from "./ranking";
import { Filter, isNumeral, ROWS, toggled, withFilter } from "./state";
import { topSQL, withText } from "./statements";
import { ValueLabel, valueText } from "./tileParts";
import { useTile } from "./useTile";

const VALUES_MAX = 100;

interface Props {
  scope?: Scope;
  filters: Filter[];
  onChange: (filters: Filter[]) => void;
}
type EditorProps = Props & { scope: Scope; field: Field; close: () => void };

function ValuePicker({ scope, filters, onChange, field, close }: EditorProps) {
  const column = field.name;
  const [search, setSearch] = useState("");
  const sought = useDebounced(search);
  const others = { ...scope, filters: scope.filters.filter((one) => one.column !== column) };
  const rowCount = bindMeasure(ROWS, () => undefined, scope.model.file)!;
  const sql = topSQL({ scope: withText(others, field, sought) }, field, [rowCount], VALUES_MAX);
  const { data, error } = useTile(scope, [sql], (run) => run(sql));
  const filter = filters.find((one) => one.column === column && one.values.length);
  const counts = new Map(data?.value.map(([value, rows]) => [toValue(value), Number(rows)]));
  const values = [...(filter?.values.filter((value) => !sought && !counts.has(value)) ?? []), ...counts.keys()];

  function keepMatches() {
    onChange(withFilter(filters, { column, excludes: false, values: [], text: search }));
    close();
  }

  return (
    <>
      <input
        autoFocus
        aria-label={`Search ${field.label}`}
        placeholder={`Search ${field.label}`}
        onChange={(event) => setSearch(event.target.value)}
      />
      <ErrorNote error={error} />
      <div className="options">
        {search && (
          <button className="option link" onClick={keepMatches}>
            <span className="clip">All that contain “{search}”</span>
          </button>
        )}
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
          onChange={(mode) => onChange(withFilter(filters, { ...filter, excludes: mode === "Exclude" }))}
        />
      )}
    </>
  );
}

function RangePicker({ filters, onChange, field, close }: EditorProps) {
  const [error, setError] = useState<string>();
  const old = filters.find(({ column }) => column === field.name)?.range;

  function apply(given: Record<string, string>) {
    const [least, most] = [given.least, given.most].map((text) => text.trim() || null);
    const bounds = [least, most].flatMap((bound) => bound ?? []);
    if (!bounds.length || !bounds.every(isNumeral)) return setError("Give one number or two, such as 10 or -2.5.");
    if (Number(bounds[0]) > Number(bounds[1])) return setError("The first number is above the second.");
    onChange(withFilter(filters, { column: field.name, excludes: false, values: [], range: [least, most] }));
    close();
  }

  return (
    <Form onSubmit={apply}>
      <div className="pair bounds">
        <Input label="At least" name="least" inputMode="decimal" autoFocus defaultValue={old?.[0] ?? ""} />
        <Input label="At most" name="most" inputMode="decimal" defaultValue={old?.[1] ?? ""} />
      </div>
      <ErrorNote error={error} />
      <button className="primary">Apply</button>
    </Form>
  );
}

function FilterEditor(props: EditorProps) {
  const { scope, filters, field } = props;
  const old = filters.find(({ column }) => column === field.name);
  const isRanked = scope.dimensions.some(({ name }) => name === field.name);
  const [kind, setKind] = useState((old ? old.range : isNumber(field) && !isRanked) ? "Range" : "Values");
  return (
    <>
      {isNumber(field) && <Tabs label="Kind of filter" options={["Range", "Values"]} value={kind} onChange={setKind} />}
      {kind === "Range" ? <RangePicker {...props} /> : <ValuePicker {...props} />}
    </>
  );
}

function NewFilter(props: Omit<EditorProps, "field">) {
  const [field, setField] = useState<Field>();
  if (field) return <FilterEditor {...props} field={field} />;
  return (
    <SearchList label="Search columns" items={props.scope.fields.filter(isGroupable)} text={({ label }) => label}>
      {(one) => (
        <button key={one.name} className="option" onClick={() => setField(one)}>
          <span className="clip">{one.label}</span>
          {!props.scope.isPublished && <small className="grow number muted clip">{one.type.toLowerCase()}</small>}
        </button>
      )}
    </SearchList>
  );
}

function condition({ excludes, values, range, text }: Filter): [verb: string, operand: string] {
  if (text !== undefined) return ["contains", valueText(text)];
  if (!range) return [excludes ? "is not" : "is", values.slice(0, 2).map(valueText).join(", ")];
  const [least, most] = range;
  return least === null ? ["≤", `${most}`] : most === null ? ["≥", least] : ["is", `${least} to ${most}`];
}

/** Without a scope, the filters can only be removed. */
export function FilterBar(props: Props) {
  const { scope, filters, onChange } = props;
  function chip(filter: Filter) {
    const field = scope?.filters.find(({ column }) => column === filter.column)?.field;
    const label = field?.label ?? filter.column;
    const [verb, operand] = condition(filter);
    const button = (
      <>
        <span className="clip">{label}</span>
        <span className="muted">{verb}</span>
        <strong className="clip">{operand}</strong>
        {filter.values.length > 2 && <span>+{filter.values.length - 2}</span>}
      </>
    );
    return (
      <span key={filter.column} className={filter.excludes ? "chip excludes" : "chip"}>
        <Popover label={`Filter by ${label}`} button={button}>
          {(close) => scope && field && <FilterEditor {...props} scope={scope} field={field} close={close} />}
        </Popover>
        <IconButton
          name="close"
          label={`Remove the filter by ${label}`}
          onClick={() => onChange(filters.filter((other) => other !== filter))}
        />
      </span>
    );
  }
  const addButton = (
    <>
      <Icon name="filter" />
      Filter
    </>
  );
  return (
    <div className="row wrap grow" role="group" aria-label="Filters">
      {scope && (
        <Popover label="Add a filter" button={addButton}>
          {(close) => <NewFilter {...props} scope={scope} close={close} />}
        </Popover>
      )}
      {filters.map(chip)}
      {filters.length > 1 && (
        <button className="link" onClick={() => onChange([])}>
          Clear all
        </button>
      )}
      {scope && !filters.length && <span className="muted secondary">or click a value below</span>}
    </div>
  );
}
