import { KeyboardEvent, useEffect, useRef, useState } from "react";
import { Empty, ErrorNote, Tabs } from "../../components/basics";
import { Icon, IconButton } from "../../components/Icon";
import { SaveDialog } from "../../components/Saved";
import { Failure, query, Result } from "../../lib/api";
import { duration, plural } from "../../lib/format";
import { useLoad, useSession, useStored, useWindowEvent } from "../../lib/hooks";
import { Statement } from "../../lib/sql";
import { History, HistoryEntry } from "./History";
import { ResultView } from "./ResultView";
import { SavedQueries } from "./SavedQueries";
import { loadSchema } from "./schema";
import { SchemaTree } from "./SchemaTree";
import { SqlEditor } from "./SqlEditor";

const ROWS_MAX = 100_000;
const HISTORY_MAX = 200;
const FIRST_SCRIPT = "SELECT dataset, state, epochs, rows, bytes\nFROM leibrix.datasets\nORDER BY rows DESC;";

/** Such text is never written to the browser's storage. */
const mayHoldSecret = (sql: string) => /password|secret|token|credential|_key'?\s*=\s*'|:\/\/[^\s/]*@/i.test(sql);

interface Outcome { running?: AbortController; result?: Result; error?: Failure; isCancelled?: boolean }

function Running() {
  const [start] = useState(Date.now);
  const seconds = useLoad(async () => (Date.now() - start) / 1000, [], 100).data ?? 0;
  return <Empty icon="refresh" title="Running">{seconds.toFixed(1)} s · <kbd>Esc</kbd> cancels</Empty>;
}

export function QueryPage({ isShown }: { isShown: boolean }) {
  const { user } = useSession();
  const schema = useLoad(async () => isShown ? loadSchema(user.tenant) : undefined, [isShown]);
  const [script, setScript] = useStored(`script ${user.name}`, FIRST_SCRIPT, (text) => mayHoldSecret(text) ? "" : text);
  const [history, setHistory] = useStored<HistoryEntry[]>(
    `history ${user.name}`, [], (entries) => entries.filter(({ sql }) => !mayHoldSecret(sql)));
  const [{ running, result, error, isCancelled }, setOutcome] = useState<Outcome>({});
  const [panel, setPanel] = useState("Schema");
  const [view, setView] = useState("Table");
  const [search, setSearch] = useState("");
  const [saving, setSaving] = useState<string>();
  const [savedName, setSavedName] = useState("");
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<SqlEditor>(null!);

  useEffect(() => { editor.current = new SqlEditor(host.current!, script, setScript); }, []);
  useEffect(() => { editor.current.relations = schema.data ?? []; }, [schema.data]);
  useEffect(() => { if (isShown) editor.current.focus(); }, [isShown]);
  useEffect(() => () => running?.abort(), [running]);
  useWindowEvent("open-sql", ({ detail }: CustomEvent<string>) => editor.current.show(detail));

  async function execute(statement: Statement, prefix: string, signal: AbortSignal): Promise<Outcome> {
    const sql = prefix + statement.sql;
    const remember = (outcome: string) => setHistory((entries) =>
      [{ sql, at: Date.now(), outcome }, ...entries.filter((entry) => entry.sql !== sql)].slice(0, HISTORY_MAX));
    try {
      const answer = await query(sql, { numbers: "text", max_rows: ROWS_MAX }, signal);
      const { command, elapsed_ms } = answer.statistics;
      remember(`${answer.columns.length ? plural(answer.rows.length, "row") : command} · ${duration(elapsed_ms)}`);
      return { result: answer };
    } catch (thrown) {
      remember(signal.aborted ? "cancelled" : "failed");
      if (signal.aborted) return { isCancelled: true };
      const failure = thrown as Failure;
      const position = (failure.position ?? 0) - prefix.length;
      if (position > 0) failure.message += ` (${editor.current.markError(statement, position)})`;
      return { error: failure };
    }
  }

  /** One after the other, up to the first that fails. */
  async function run(statements: Statement[], prefix = "") {
    if (running || !statements.length) return;
    const controller = new AbortController();
    let outcome: Outcome = { running: controller };
    setOutcome(outcome);
    editor.current.clearError();
    editor.current.focus();
    for (const statement of statements) {
      outcome = await execute(statement, prefix, controller.signal);
      if (!outcome.result) break;
    }
    setOutcome(outcome);
    if (statements.some(({ sql }) => /^(create|alter|drop|import|refresh)/i.test(sql))) schema.reload();
  }

  const runCurrent = (prefix?: string) => run(editor.current.current(), prefix);
  const show = (sql: string) => editor.current.show(sql);
  const startSaving = () => setSaving(editor.current.current().map(({ sql }) => sql).join(";\n") || undefined);

  function onKeyDown(event: KeyboardEvent) {
    if (event.key === "Escape") running?.abort();
    if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    run(event.shiftKey ? editor.current.all() : editor.current.current());
  }

  return (
    <div className="query" hidden={!isShown} onKeyDown={onKeyDown}>
      <aside>
        <div className="toolbar">
          <Tabs label="Panel" options={["Schema", "Saved", "History"]} value={panel} onChange={setPanel} />
          <span className="grow" />
          <IconButton name="refresh" label="Reload the schema" onClick={schema.reload} />
        </div>
        <input placeholder="Search" aria-label="Search" onChange={(e) => setSearch(e.target.value.toLowerCase())} />
        <div className="tree">
          <ErrorNote error={schema.error} />
          {panel === "History" && (
            <History entries={history} search={search} show={show} clear={() => setHistory([])} />
          )}
          {panel === "Saved" && saving === undefined && (
            <SavedQueries search={search} open={({ name, content }) => { setSavedName(name); show(content); }} />
          )}
          {panel === "Schema" && schema.data && (
            <SchemaTree
              relations={schema.data} search={search} insert={(text) => editor.current.insert(text)}
              run={(sql) => { show(sql); runCurrent(); }}
            />
          )}
        </div>
      </aside>
      <div className="workspace">
        <div className="toolbar">
          <button className="primary" disabled={!!running} onClick={() => runCurrent()}><Icon name="run" />Run</button>
          <button disabled={!!running} title="Ctrl+Shift+Enter" onClick={() => run(editor.current.all())}>
            Run all
          </button>
          <button disabled={!!running} onClick={() => runCurrent("EXPLAIN ")}>Explain</button>
          <button disabled={!!running} onClick={() => runCurrent("EXPLAIN ROUTE ")}>Explain route</button>
          <button title="Save the selection, or the statement at the cursor" onClick={startSaving}>
            <Icon name="save" />Save
          </button>
          {running && <button className="danger" onClick={() => running.abort()}>Cancel</button>}
          <small className="grow number muted clip"><kbd>Ctrl Enter</kbd> run <kbd>Ctrl Space</kbd> complete</small>
        </div>
        <div className="editor" ref={host} />
        <ErrorNote error={error} />
        {running && <Running />}
        {result && <ResultView result={result} view={view} setView={setView} />}
        {!running && !result && !error && (
          <Empty icon="query" title={isCancelled ? "Cancelled" : "Results appear here"}>
            <kbd>Ctrl Enter</kbd> runs the selection, or the statement at the cursor.
          </Empty>
        )}
      </div>
      {saving !== undefined && (
        <SaveDialog
          kind="queries" name={savedName} content={saving} onClose={() => setSaving(undefined)}
          about={`All users of the tenant can read it.${mayHoldSecret(saving) ? " It seems to hold a secret." : ""}`}
          onSaved={(name) => { setSavedName(name); setPanel("Saved"); }}
        />
      )}
    </div>
  );
}
