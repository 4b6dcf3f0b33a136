import { useState } from "react";
import { Card, ErrorNote, Note, State } from "../../components/basics";
import { Grid } from "../../components/Grid";
import { subscribe } from "../../lib/api";
import { useLoad } from "../../lib/hooks";
import { identifier } from "../../lib/sql";

const ROWS_KEPT = 500;

export function LiveTail({ stream }: { stream: string }) {
  const [isOn, setOn] = useState(false);
  // Newest first; undefined until the subscription is open.
  const [rows, setRows] = useState<Record<string, unknown>[]>();
  const { error } = useLoad(async (signal) => isOn && subscribe(`SUBSCRIBE ${identifier(stream)}`, signal, (added) => {
    setRows((old = []) => [...added.slice(-ROWS_KEPT).reverse(), ...old].slice(0, ROWS_KEPT));
  }), [isOn]);
  const actions = (
    <>
      {isOn && rows && !error && <State state="LIVE" />}
      <button onClick={() => setOn(!isOn)}>{isOn ? "Stop" : "Start"}</button>
    </>
  );
  return (
    <Card title="Live tail" actions={actions}>
      <ErrorNote error={error} />
      {rows?.length
        ? <Grid columns={Object.keys(rows[0]).map((name) => ({ name, type: "" }))} rows={rows.map(Object.values)} />
        : <Note>{isOn ? "Waiting for rows…" : `Shows rows as they leave ${stream}, newest first.`}</Note>}
    </Card>
  );
}
