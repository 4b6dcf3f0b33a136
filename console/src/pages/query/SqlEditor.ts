import CodeMirror from "codemirror";
import "codemirror/addon/comment/comment";
import "codemirror/addon/edit/matchbrackets";
import "codemirror/addon/hint/show-hint";
import "codemirror/addon/hint/show-hint.css";
import "codemirror/lib/codemirror.css";
import "codemirror/mode/sql/sql";
import { splitStatements, Statement } from "../../lib/sql";
import { Relation } from "./schema";

// CodeMirror's list for PostgreSQL has every unreserved word, which would colour most column names.
const KEYWORDS = `all alter analyze and as asc between by cascade case cast catalog create cross dataset datasets
  default delete desc describe distinct drop else end epochs except exists explain filter for from full grant group
  having ilike import in index inner insert intersect interval into is join key lateral left like limit materialized
  not offset on or order outer over partition policy primary qualify recursive references refresh returning revoke
  right rollup route select set show sink source stream subscribe table tenant then to union unique update user using
  values view watermark when where window with`.split(/\s+/);
const FUNCTIONS = `abs array_agg avg coalesce count date_trunc extract generate_series greatest lag lead least length
  lower max min now nullif percentile_cont rank round row_number string_agg substring sum to_char upper`.split(/\s+/);

const wordSet = (words: string[]) => Object.fromEntries(words.map((word) => [word, true]));
const MODE = {
  name: "sql", keywords: wordSet(KEYWORDS), builtin: wordSet(FUNCTIONS), atoms: wordSet(["true", "false", "null"]),
  support: wordSet(["escapeConstant", "decimallessFloat"]), backslashStringEscapes: false, dateSQL: {},
  hooks: { '"': (stream: CodeMirror.StringStream) => stream.match(/^[^"]*"?/) && "variable-2" },
};

export class SqlEditor {
  relations: Relation[] = [];
  private view: CodeMirror.Editor;

  constructor(parent: HTMLElement, value: string, onChange: (text: string) => void) {
    const complete = () => this.view.showHint({ hint: () => this.completions(), completeSingle: false });
    this.view = CodeMirror(parent, {
      value, mode: MODE, theme: "leibrix", lineNumbers: true, matchBrackets: true, screenReaderLabel: "SQL",
      // Tab leaves the editor, as it does any other field.
      extraKeys: {
        "Ctrl-Space": complete, "Ctrl-/": "toggleComment", "Cmd-/": "toggleComment", Tab: false, "Shift-Tab": false,
      },
    });
    this.view.on("change", () => {
      this.clearError();
      onChange(this.view.getValue());
    });
    this.view.on("inputRead", (_, { text, origin }) => {
      if (origin === "+input" && /^\w*\.?$/.test(text.join("\n")) && /[a-z_][\w.]$/i.test(this.before())) complete();
    });
    new ResizeObserver(() => this.view.refresh()).observe(parent);
  }

  focus() { this.view.focus(); }

  insert(text: string) {
    this.view.replaceSelection(text);
    this.focus();
  }

  /** Makes this SQL what Run runs. It is added at the end unless the script has it. */
  show(sql: string) {
    const script = this.view.getValue().trimEnd();
    const known = splitStatements(script).find((statement) => statement.sql === sql);
    const gap = !script ? "" : script.endsWith(";") ? "\n\n" : /--.*$/.test(script) ? "\n;\n" : ";\n\n";
    if (!known) this.view.setValue(`${script}${gap}${sql};`);
    const start = known?.offset ?? script.length + gap.length;
    const [from, to] = [start, start + sql.length].map((index) => this.view.posFromIndex(index));
    this.view.setSelection(splitStatements(sql).length > 1 ? from : to, to);
    this.focus();
  }

  all(): Statement[] { return splitStatements(this.view.getValue()); }

  /** The selected statements, or else the one at the cursor. */
  current(): Statement[] {
    const start = this.view.indexFromPos(this.view.getCursor("from"));
    if (this.view.somethingSelected()) {
      return splitStatements(this.view.getSelection()).map(({ sql, offset }) => ({ sql, offset: start + offset }));
    }
    // A cursor in the indentation belongs to its own line's statement, not to the one above.
    const { line, ch } = this.view.getCursor();
    const position = start + Math.max(0, this.view.getLine(line).search(/\S/) - ch);
    return this.all().filter(({ offset }, index) => offset <= position || index === 0).slice(-1);
  }

  clearError() { this.view.getAllMarks().forEach((mark) => mark.clear()); }

  /** Underlines the word at an error's position, and says where that is. */
  markError({ sql, offset }: Statement, position: number): string {
    // The server counts characters, and JavaScript UTF-16 units.
    const index = Math.min(sql.length - 1, [...sql].slice(0, position - 1).join("").length);
    const [word] = /^(\w+|"[^"]*"|'[^']*'|[^])/u.exec(sql.slice(index))!;
    const [from, to] = [index, index + word.length].map((at) => this.view.posFromIndex(offset + at));
    this.view.markText(from, to, { className: "sql-error" });
    this.view.scrollIntoView(from);
    return `line ${from.line + 1}, column ${from.ch + 1}`;
  }

  private before(): string {
    const { line, ch } = this.view.getCursor();
    return this.view.getLine(line).slice(Math.max(0, ch - 200), ch);
  }

  /** Columns of the relations that the statement names come first. */
  private completions(): CodeMirror.Hints {
    const to = this.view.getCursor();
    const [, qualifier = "", prefix] = /(\w+\.)?(\w*)$/.exec(this.before().toLowerCase())!;
    const statement = this.current()[0]?.sql.toLowerCase() ?? "";
    const words = new Set(statement.match(/("[^"]*"|[\w.])+/g));
    const named = this.relations.filter(({ sql }) => words.has(sql.toLowerCase()));
    const candidates = [
      ...named.flatMap(({ columns }) => columns.map(({ sql }) => sql)),
      ...this.relations.filter(({ sql }) => sql.startsWith(qualifier)).map(({ sql }) => sql.slice(qualifier.length)),
      ...qualifier ? [] : [...KEYWORDS.map((word) => word.toUpperCase()), ...FUNCTIONS],
    ];
    const list = [...new Set(candidates)].filter((text) => text.replace(/^"/, "").toLowerCase().startsWith(prefix));
    // After a whole word, Enter must start a new line.
    const isWhole = list.some((text) => text.toLowerCase() === prefix);
    const isQuiet = isWhole || /string|comment/.test(this.view.getTokenTypeAt(to));
    return { list: isQuiet ? [] : list.slice(0, 50), from: { line: to.line, ch: to.ch - prefix.length }, to };
  }
}
