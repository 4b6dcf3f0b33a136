// Adds a table of files after showing how it is read. The preview is the dataset itself, so it cannot differ from
// what is served: changed options replace it, and closing the dialog or the page without adding drops it.
import { useEffect, useRef, useState } from "react";
import { Dialog, ErrorNote, Field, Form, Note, Select } from "../../components/basics";
import { Column, query, request } from "../../lib/api";
import { datasetName, relationSQL } from "../../lib/columns";
import { cellText, isNumeric, plural } from "../../lib/format";
import { useAction, useSession } from "../../lib/hooks";
import { identifier, withOptions } from "../../lib/sql";
import { exploreLink } from "../explore/state";
import { FileNotes, loadFileNotes } from "./FileNotes";
import { FileTable } from "./sources";

const PREVIEW_ROWS = 50;
const TYPES = [
  "text",
  "bigint",
  "numeric(18,2)",
  "numeric(38,9)",
  "double",
  "boolean",
  "date",
  "time",
  "timestamp",
  "timestamptz",
  "json",
];
const ENCODINGS = [
  "utf-8",
  "windows-1252",
  "latin1",
  "utf-16le",
  "utf-16be",
  "windows-1250",
  "windows-1251",
  "latin2",
  "latin9",
  "macintosh",
  "cp850",
  "koi8-r",
  "shift_jis",
  "gbk",
  "big5",
  "euc-kr",
];

/** Each option with its label, and its values where they are few. */
const OPTIONS: [name: string, label: string, values?: string[]][] = [
  ["delimiter", "Delimiter"],
  ["header", "Header row", ["true", "false"]],
  ["skip", "Lines before it"],
  ["encoding", "Encoding", ENCODINGS],
  ["decimal_separator", "Decimal separator", [".", ","]],
  ["date_order", "Date order", ["dmy", "mdy", "ymd"]],
];
const MORE_OPTIONS: typeof OPTIONS = [
  ["quote", "Quote", ['"', "'", "none"]],
  ["escape", "Escape", ['"', "\\"]],
  ["header_rows", "Rows of the header"],
  ["skip_footer", "Rows of the footer"],
  ["skip_totals", "Leave out totals", ["true", "false"]],
  ["short_rows", "Allow short rows", ["true", "false"]],
  ["first_year", "Two-digit years from"],
  ["null_values", "Texts that mean NULL"],
  ["records", "JSON key of the rows"],
  ["union_files", "All files as one table", ["true", "false"]],
];

interface Settings {
  name: string;
  options: Record<string, string>;
  types: Map<string, string>;
}

/** The dataset that the dialog has created, until it is kept or discarded. */
class Draft {
  private relation?: string;

  async define(relation: string, definition: string) {
    if (this.relation !== relation) await this.discard();
    // OR REPLACE only for the dialog's own dataset: another of this name must stay.
    await query(`CREATE ${this.relation ? "OR REPLACE " : ""}DATASET ${relation} ${definition}`);
    this.relation = relation;
  }

  keep() {
    this.relation = undefined;
  }

  async discard() {
    // The request must outlive a page that is being closed.
    const body = JSON.stringify({ sql: `DROP DATASET IF EXISTS ${this.relation}` });
    if (this.relation) await request("POST", "/query", { body, keepalive: true });
    this.relation = undefined;
  }
}

async function load({ name, options, types }: Settings, source: string, draft: Draft) {
  const relation = relationSQL(datasetName(name));
  const list = [...types]
    .filter(([, type]) => type)
    .map(([column, type]) => `${identifier(column)} ${type}`)
    .join(", ");
  const given = withOptions({ ...options, types: list, dialect: "postgres", refresh: "1 minute" });
  await draft.define(relation, `FROM ${source}${given}`);
  await query(`REFRESH DATASET ${relation}`);
  const [{ columns, rows }, total] = await Promise.all([
    query(`SELECT * FROM ${relation} LIMIT ${PREVIEW_ROWS}`, { numbers: "text" }),
    query(`SELECT count(*) FROM ${relation}`),
  ]);
  return { columns, rows, total: Number(total.rows[0][0]) };
}

interface RowsProps {
  columns: Column[];
  rows: unknown[][];
  types: Settings["types"];
  onChange?: (types: Settings["types"]) => void;
}

function PreviewRows({ columns, rows, types, onChange }: RowsProps) {
  const heading = ({ name, type }: Column) => (
    <th key={name} className={isNumeric(type) ? "number" : undefined}>
      <strong className="clip" title={name}>
        {name}
      </strong>
      {!onChange ? (
        type.toLowerCase()
      ) : (
        <select
          aria-label={`Type of ${name}`}
          value={types.get(name) ?? ""}
          onChange={({ target }) => onChange(new Map(types).set(name, target.value))}
        >
          <option value="">{types.get(name) ? "detect" : `${type.toLowerCase()} (detected)`}</option>
          {TYPES.map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
      )}
    </th>
  );
  const cell = (value: unknown, index: number) => (
    <td key={index} className={`${isNumeric(columns[index].type) ? "number" : ""} ${value == null ? "null" : ""}`}>
      {cellText(value).slice(0, 200)}
    </td>
  );
  return (
    <div className="table preview">
      <table aria-label="Preview">
        <thead>
          <tr>{columns.map(heading)}</tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={index}>{row.map(cell)}</tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function FilePreview({ table, onClose }: { table: FileTable; onClose: () => void }) {
  const { user, systemTables } = useSession();
  // A worker of an earlier release, during an upgrade, has neither the notes nor the options that came with them.
  const hasAllOptions = systemTables.has("file_notes");
  const [settings, setSettings] = useState<Settings>({ name: table.name, options: {}, types: new Map() });
  const [shown, setShown] = useState<Awaited<ReturnType<typeof preview>>>();
  const action = useAction();
  const [draft] = useState(() => new Draft());
  const pending = useRef<Promise<unknown>>();

  async function preview(applied: Settings) {
    const loaded = await load(applied, table.source, draft);
    return { ...loaded, applied, notes: hasAllOptions ? await loadFileNotes(user.tenant, applied.name) : [] };
  }

  function apply(next: Settings) {
    setSettings(next);
    pending.current = action.run(() => preview(next).then(setShown));
  }

  function keep() {
    draft.keep();
    onClose();
  }

  useEffect(() => {
    apply(settings);
    // If the drop fails, the dataset stays in the list, where it can be dropped.
    const discard = () => draft.discard().catch(() => undefined);
    addEventListener("pagehide", discard);
    return () => {
      removeEventListener("pagehide", discard);
      pending.current!.then(discard, discard);
    };
  }, []);

  const field = ([name, label, values]: (typeof OPTIONS)[number]) => {
    const value = settings.options[name] ?? "";
    const changed = (text: string) => ({ ...settings, options: { ...settings.options, [name]: text } });
    return values ? (
      <Select
        key={name}
        label={label}
        none="detect"
        options={values}
        value={value}
        onChange={(text) => apply(changed(text))}
      />
    ) : (
      <Field
        key={name}
        label={label}
        placeholder="detect"
        value={value}
        onChange={({ target }) => setSettings(changed(target.value))}
      />
    );
  };
  const isCurrent = shown?.applied === settings && !action.isBusy && !action.error;
  return (
    <Dialog title={`Add ${table.name}`} isWide onClose={onClose}>
      <Form onSubmit={() => apply(settings)}>
        <fieldset className="stack" disabled={action.isBusy}>
          <div className="file-options">
            <Field
              label="Dataset name"
              required
              value={settings.name}
              onChange={({ target }) => setSettings({ ...settings, name: target.value })}
            />
            {OPTIONS.map(field)}
          </div>
          {hasAllOptions && (
            <details>
              <summary>More options</summary>
              <div className="file-options">{MORE_OPTIONS.map(field)}</div>
            </details>
          )}
          <ErrorNote error={action.error} />
          {!shown && action.isBusy && <Note>Reading the file…</Note>}
          {shown && (
            <div className="stack" aria-busy={!isCurrent}>
              <PreviewRows
                {...shown}
                types={settings.types}
                onChange={hasAllOptions ? (types) => apply({ ...settings, types }) : undefined}
              />
              {shown.notes.length > 0 && (
                <div className="preview notes">
                  <FileNotes notes={shown.notes} />
                </div>
              )}
            </div>
          )}
          <div className="row">
            <span className="grow muted" role="status">
              {isCurrent && `${plural(shown.total, "row")}, ${plural(shown.columns.length, "column")}`}
            </span>
            {!isCurrent && <button className="primary">Read again</button>}
            {isCurrent && (
              <button type="button" onClick={keep}>
                Add
              </button>
            )}
            {isCurrent && (
              <button
                type="button"
                className="primary"
                onClick={() => {
                  keep();
                  location.hash = exploreLink(datasetName(settings.name));
                }}
              >
                Add and explore
              </button>
            )}
          </div>
        </fieldset>
      </Form>
    </Dialog>
  );
}
