import { Note } from "../../components/basics";

export interface HistoryEntry { sql: string; at: number; outcome: string }

interface Props { entries: HistoryEntry[]; search: string; show: (sql: string) => void; clear: () => void }

export function History({ entries, search, show, clear }: Props) {
  if (!entries.length) return <Note>Statements that you run are listed here, and kept in this browser.</Note>;
  return (
    <>
      {entries.filter(({ sql }) => sql.toLowerCase().includes(search)).map(({ sql, at, outcome }) => (
        <button key={sql} className="item past" title={sql} onClick={() => show(sql)}>
          <code className="clip">{sql}</code>
          <small className="muted clip">{new Date(at).toLocaleTimeString()} · {outcome}</small>
        </button>
      ))}
      <button className="link note" onClick={clear}>Clear history</button>
    </>
  );
}
