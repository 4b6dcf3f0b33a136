// Edits a relation's model, in a form or as its file. The preview runs only what the server has checked.
import { useState } from "react";
import { Dialog, ErrorNote, Note, Tabs } from "../../components/basics";
import { Icon, IconButton } from "../../components/Icon";
import { Failure } from "../../lib/api";
import { relationTitle } from "../../lib/columns";
import { downloadFile } from "../../lib/csv";
import { attempt, useAction, useDebounced, useLoad } from "../../lib/hooks";
import { isNumber } from "./fields";
import { bindMeasure, measureText, repeatedSummand } from "./measures";
import { checkModel, columnKey, columnSettings, ModelColumn, ModelFile, ModelMeasure, writeModel } from "./modelFile";
import { Scope } from "./pageTypes";
import { FieldSelect } from "./pickers";
import { findField } from "./scope";
import { totalSQL } from "./statements";
import { pageQuery, toNumber } from "./useTile";

const FORMATS = ["integer", "decimal", "percent", "USD", "EUR", "GBP", "JPY", "CHF", "INR", "CNY"];
const fileText = (model: ModelFile) => `${JSON.stringify(model, null, 2)}\n`;

interface Preview {
  title: string;
  value?: string;
  warning?: string;
  error?: Failure;
}

/** Each measure over the rows that the page shows. */
async function loadPreview(scope: Scope, text: string, signal: AbortSignal) {
  const file = await checkModel(scope.relation, text, signal);
  const find = (name: string) => findField(scope.model, name);
  const previews = (file.model.measures ?? []).map(async ({ name, label: title = name }): Promise<Preview> => {
    const measure = bindMeasure({ aggregate: "model", column: name }, find, file);
    if (!measure) {
      const paths = file.expressions[name].parts.flatMap((part) => (typeof part === "string" ? [] : part.join(".")));
      return { title, error: new Error(`There is no column "${paths.find((path) => !find(path))}".`) };
    }
    const repeated = repeatedSummand(file.expressions[name].parts, find);
    const warning = repeated && `${repeated.name} is added once for each row of ${scope.relation.name} that has it.`;
    return pageQuery(scope, totalSQL({ scope }, [measure]), signal).then(
      ({ rows: [[value]] }) =>
        value != null && toNumber(value) === null && typeof value !== "number"
          ? { title, error: new Error(`A measure must be a number, not ${JSON.stringify(value).slice(0, 50)}.`) }
          : { title, value: measureText(measure, toNumber(value)), warning },
      (error: Failure) => ({ title, error }),
    );
  });
  return { text, model: file.model, previews: await Promise.all(previews) };
}

interface PartProps {
  scope: Scope;
  draft: ModelFile;
  onChange: (draft: ModelFile) => void;
}

function FormatSelect({
  label,
  value,
  onChange,
}: {
  label: string;
  value?: string;
  onChange: (format?: string) => void;
}) {
  return (
    <select aria-label={label} value={value ?? ""} onChange={(event) => onChange(event.target.value || undefined)}>
      <option value="">automatic</option>
      {[...new Set([...FORMATS, value ?? FORMATS[0]])].map((format) => (
        <option key={format}>{format}</option>
      ))}
    </select>
  );
}

function Measures({ draft, onChange }: PartProps) {
  const measures = draft.measures ?? [];
  const set = (list: ModelMeasure[]) => onChange({ ...draft, measures: list });
  return (
    <>
      {measures.map((measure, index) => {
        const change = (part: Partial<ModelMeasure>) =>
          set(measures.map((one) => (one === measure ? { ...one, ...part } : one)));
        const input = (member: "name" | "label" | "sql", label: string, placeholder: string) => (
          <input
            className={member === "sql" ? "grow expression" : undefined}
            aria-label={`${label} of measure ${index + 1}`}
            placeholder={placeholder}
            spellCheck={false}
            value={measure[member] ?? ""}
            onChange={({ target: { value } }) => change({ [member]: value || (member === "label" ? undefined : "") })}
          />
        );
        return (
          <div key={index} className="row wrap">
            {input("name", "Name", "name")}
            {input("label", "Label", "label")}
            {input("sql", "Expression", "sum(quantity * (price - product.cost))")}
            <FormatSelect
              label={`Format of measure ${index + 1}`}
              value={measure.format}
              onChange={(format) => change({ format })}
            />
            <IconButton
              name="trash"
              label={`Remove measure ${index + 1}`}
              onClick={() => set(measures.filter((one) => one !== measure))}
            />
          </div>
        );
      })}
      <p>
        <button onClick={() => set([...measures, { name: `measure_${measures.length + 1}`, sql: "count(*)" }])}>
          <Icon name="add" />
          Add a measure
        </button>
      </p>
    </>
  );
}

function Columns({ scope, draft, onChange }: PartProps) {
  const { fields } = scope.model;
  function change(name: string, part: ModelColumn) {
    const key = columnKey(draft, name) ?? name;
    const columns = Object.entries({ ...draft.columns, [key]: { ...columnSettings(draft, name), ...part } });
    onChange({ ...draft, columns: Object.fromEntries(columns.filter(([, one]) => Object.values(one).some(Boolean))) });
  }
  return (
    <>
      <FieldSelect
        label="Default time column"
        none="automatic"
        fields={fields.filter(({ time }) => time)}
        value={fields.find(({ name }) => name === draft.time)}
        onChange={(time) => onChange({ ...draft, time })}
      />
      <div className="table card">
        <table>
          <thead>
            <tr>
              {["Column", "Label", "Format", "Hidden"].map((heading) => (
                <th key={heading}>{heading}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {fields.map((field) => {
              const { name } = field;
              const { label = "", format, hidden = false } = columnSettings(draft, name);
              return (
                <tr key={name}>
                  <td>{name}</td>
                  <td>
                    <input
                      aria-label={`Label of ${name}`}
                      value={label}
                      onChange={({ target }) => change(name, { label: target.value || undefined })}
                    />
                  </td>
                  <td>
                    {isNumber(field) && (
                      <FormatSelect
                        label={`Format of ${name}`}
                        value={format}
                        onChange={(picked) => change(name, { format: picked })}
                      />
                    )}
                  </td>
                  <td>
                    <input
                      type="checkbox"
                      aria-label={`Hide ${name}`}
                      checked={hidden}
                      onChange={() => change(name, { hidden: !hidden || undefined })}
                    />
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </>
  );
}

interface Props {
  scope: Scope;
  onSaved: (notices: string[]) => void;
  onClose: () => void;
}

export function ModelEditor({ scope, onSaved, onClose }: Props) {
  const title = relationTitle(scope.relation);
  const [tab, setTab] = useState("Measures");
  const [text, setText] = useState(fileText(scope.model.file.model));
  const settled = useDebounced(text);
  const preview = useLoad((signal) => loadPreview(scope, settled, signal), [settled]);
  const action = useAction();
  const isChecked = preview.data?.text === text && !preview.error;
  const isSound = isChecked && !preview.data!.previews.some(({ error }) => error);
  // The form writes only text that it can read again. A file that was typed must pass the server's check first.
  const [isTyped, setTyped] = useState(false);
  const draft: ModelFile | undefined = isTyped && !isChecked ? undefined : attempt(() => JSON.parse(text)).value;
  const edit = (next: string, byHand: boolean) => (setText(next), setTyped(byHand));
  const parts = draft && { scope, draft, onChange: (next: ModelFile) => edit(fileText(next), false) };
  const save = () => action.run(() => writeModel(scope.relation, text).then(onSaved).then(onClose));

  return (
    <Dialog title={`Model of ${title}`} isWide onClose={onClose}>
      <div className="stack model">
        <div className="row">
          <Tabs label="Part of the model" options={["Measures", "Columns", "File"]} value={tab} onChange={setTab} />
          <span className="grow" />
          <IconButton
            name="download"
            label="Download the model"
            onClick={() => downloadFile(`${title}.model.json`, [text])}
          />
        </div>
        {tab === "File" && (
          <textarea
            aria-label="Model file"
            rows={16}
            spellCheck={false}
            value={text}
            onChange={({ target }) => edit(target.value, true)}
          />
        )}
        {tab !== "File" && !parts && <Note>Correct the file first.</Note>}
        {tab === "Measures" && parts && <Measures {...parts} />}
        {tab === "Columns" && parts && <Columns {...parts} />}
        <ErrorNote error={preview.error ?? action.error} />
        {!preview.error && (
          <div className="previews" aria-label="Preview" role="group" aria-busy={!isChecked}>
            {preview.data?.previews.map(({ title: name, value, warning, error }, index) => (
              <div key={index} className="card">
                <h2 className="clip muted">{name}</h2>
                {error ? <ErrorNote error={error} /> : <p className="figure">{value}</p>}
                {warning && <p className="warning">{warning}</p>}
              </div>
            ))}
          </div>
        )}
        <div className="row">
          <p className="grow muted">
            All users of the tenant get this model; only the owner of {title} or an administrator can save it. The
            preview is over the rows that the page shows. Hiding a column also removes it from published pages.
          </p>
          <button className="primary" disabled={!isSound || action.isBusy} onClick={save}>
            Save the model
          </button>
        </div>
      </div>
    </Dialog>
  );
}
