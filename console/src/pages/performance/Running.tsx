import { Card, ErrorNote, Route } from "../../components/basics";
import { Table } from "../../components/Table";
import { query } from "../../lib/api";
import { duration } from "../../lib/format";
import { openInEditor, useAction, useLoad, useSession } from "../../lib/hooks";
import { atAllWorkers, selectVisible, Sender, senderText } from "./statements";

interface Run extends Sender { session: number; query: string | null; route: string; elapsed_ms: number }

const RUNNING = `
  SELECT session, tenant, q."user", page, visitor, query, route, elapsed_ms FROM leibrix.queries q
  WHERE state = 'running' AND (protocol <> 'http' OR coalesce(query, '') NOT LIKE '%FROM leibrix.%')
  ORDER BY elapsed_ms DESC`;

/** Nothing while no statement runs. */
export function Running() {
  const { systemTables } = useSession();
  const { data = [], reload } = useLoad(() => selectVisible<Run>(atAllWorkers(RUNNING, systemTables)), [], 3_000);
  const action = useAction();
  if (!data.length) return null;
  const cancel = ({ session }: Run) => action.run(() => query(`SELECT pg_cancel_backend(${session})`).then(reload));
  return (
    <Card title="Running now">
      <ErrorNote error={action.error} />
      <Table rows={data} numeric={["Time"]} columns={{
        Statement: ({ query: sql }) => sql === null
          ? <span className="muted">Hidden</span>
          : <button className="link sql" title={sql} onClick={() => openInEditor(sql)}>{sql}</button>,
        User: (row) => <>{senderText(row)} <span className="muted">· {row.tenant}</span></>,
        Route: (row) => <Route route={row.route} />,
        Time: (row) => duration(row.elapsed_ms),
        "": (row) => <button className="danger" onClick={() => cancel(row)}>Cancel</button>,
      }} />
    </Card>
  );
}
