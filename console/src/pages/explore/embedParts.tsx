// The parts of the dialog that publishes a page.
import { useState } from "react";
import { ErrorNote, Field as Input, Form } from "../../components/basics";
import { relationTitle } from "../../lib/columns";
import { useAction } from "../../lib/hooks";
import { bindMeasure } from "./measures";
import { Model } from "./pageTypes";
import { admitsVisitors, ColumnChoice, Publication } from "./publication";
import { findField } from "./scope";
import { ExploreState, parseMeasure } from "./state";
import { viewAsLink } from "./ViewAsPage";

interface ColumnsProps {
  state: ExploreState;
  choices: ColumnChoice[];
  checked: string[];
  onChange: (checked: string[]) => void;
}

/** A checkbox for each column of the page's relation, and of each join. */
export function ColumnChoices({ state, choices, checked, onChange }: ColumnsProps) {
  const without = (names: string[]) => checked.filter((name) => !names.includes(name));
  const box = ({ name, column, key, hidden }: ColumnChoice) => (
    <label key={name} className="option" title={key ? "A join needs this column, so it is always published." : name}>
      <input
        type="checkbox"
        aria-label={`Publish ${name}`}
        checked={key || checked.includes(name)}
        disabled={key}
        onChange={({ target }) => onChange(target.checked ? [...checked, name] : without([name]))}
      />
      <span className="clip">{column}</span>
      {(key || hidden) && <span className="badge">{key ? "join key" : "hidden"}</span>}
    </label>
  );
  return (
    <div className="card stack column-choices">
      {[...new Set(choices.map(({ join }) => join))].map((alias) => {
        const own = choices.filter(({ join }) => join === alias);
        const relation = state.joins.find(({ name }) => name === alias)?.relation;
        return (
          <fieldset key={alias ?? ""}>
            <legend className="row">
              <strong className="clip">{alias ?? relationTitle(state.relation)}</strong>
              <span className="grow muted clip">{relation && `from ${relationTitle(relation)}`}</span>
              <button className="link" onClick={() => onChange(without(own.map(({ name }) => name)))}>
                Uncheck all
              </button>
            </legend>
            <div>{own.map(box)}</div>
          </fieldset>
        );
      })}
    </div>
  );
}

/** Names a tile as the page does. */
export function leftOutClause({ kind, name, needs }: Publication["left_out"][number], model?: Model): string {
  const find = (field: string) => model && findField(model, field);
  const measure = kind === "measure" && model ? bindMeasure(parseMeasure(name), find, model.file) : undefined;
  const title = measure?.title ?? find(name)?.label ?? name;
  if (kind === "filter") return `the page filters by ${name}: check that column, or save the page without the filter`;
  if (kind === "time") return `the time range and the charts are not published, because they need ${name}`;
  return `the tile “${title}” is not published, because it needs ${needs.join(", ")}`;
}

interface ViewAsProps {
  name: string;
  published: Publication;
  /** By locked column. */
  values: Record<string, string>;
  onChange: (values: Record<string, string>) => void;
}

export function ViewAsForm({ name, published, values, onChange }: ViewAsProps) {
  const { locked, role } = published;
  const action = useAction();
  async function view({ user, claims }: Record<string, string>) {
    const filters = Object.fromEntries(locked.map((column) => [column, values[column]]));
    const all = { ...JSON.parse(claims || "{}"), ...(locked.length ? { leibrix_filters: filters } : {}) };
    location.hash = viewAsLink(name, JSON.stringify(all), user);
  }
  return (
    <Form onSubmit={(fields) => action.run(() => view(fields))}>
      <div className="row wrap">
        {locked.map((column) => (
          <Input
            key={column}
            label={column}
            required
            value={Object.hasOwn(values, column) ? values[column] : ""}
            onChange={(event) => onChange({ ...values, [column]: event.target.value })}
          />
        ))}
        {!admitsVisitors(published) && <Input label="User" name="user" required />}
        {(role || !admitsVisitors(published)) && <Input label="Claims" name="claims" placeholder='{"customer": 7}' />}
        <button>View as</button>
      </div>
      <ErrorNote error={action.error && "The claims are not JSON."} />
    </Form>
  );
}

export function Snippet({ title, text }: { title: string; text: string }) {
  const [copied, setCopied] = useState<string>();
  const action = useAction();
  // Browsers have no clipboard for a page under plain HTTP.
  const copy = () => action.run(() => navigator.clipboard.writeText(text).then(() => setCopied(text)));
  return (
    <section className="stack" aria-label={title}>
      <div className="row">
        <h2 className="grow">{title}</h2>
        {isSecureContext && <button onClick={copy}>{copied === text ? "Copied" : "Copy"}</button>}
      </div>
      <ErrorNote error={action.error} />
      <pre className="card">{text}</pre>
    </section>
  );
}
