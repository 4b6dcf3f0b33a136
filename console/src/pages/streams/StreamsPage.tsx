import { useEffect, useRef, useState } from "react";
import { Card, Empty, ErrorNote, Page } from "../../components/basics";
import { Table } from "../../components/Table";
import { bytes, count, plural } from "../../lib/format";
import { openInEditor, useLoad, useSession } from "../../lib/hooks";
import { Graph } from "./Graph";
import { LiveTail } from "./LiveTail";
import { loadTopology, StreamNode, Topology } from "./topology";

const EXAMPLE = `CREATE SOURCE clicks (page text, ts timestamp, WATERMARK FOR ts);
CREATE MATERIALIZED VIEW clicks_by_page AS SELECT page, count(*) AS clicks FROM clicks GROUP BY page;
INSERT INTO clicks VALUES ('/home', now()), ('/pricing', now());
SELECT * FROM clicks_by_page`;

const hasTail = ({ kind }: StreamNode) => !["source", "sink", "table"].includes(kind);

function Details({ node }: { node: StreamNode }) {
  return (
    <Card title={node.name} actions={node.rows != null && <span className="muted">{plural(node.rows, "row")}</span>}>
      <ErrorNote error={node.error} />
      {node.definition && <pre>{node.definition}</pre>}
      <Table
        rows={node.operators} empty={`This ${node.kind} has no operators.`}
        numeric={["In", "Out", "Filtered", "Late", "Buffered", "Failed", "State"]}
        columns={{
          Operator: (row) => row.operator,
          In: (row) => count(row.rows_in),
          Out: (row) => count(row.rows_out),
          Filtered: (row) => count(row.filtered),
          Late: (row) => count(row.late),
          Buffered: (row) => count(row.buffered),
          Failed: (row) => count(row.failed),
          State: (row) => bytes(row.state_bytes),
        }}
      />
    </Card>
  );
}

export function StreamsPage() {
  const { user } = useSession();
  const last = useRef<Topology>();
  const state = useLoad(() => loadTopology(user.tenant, last.current), [], 2_000);
  useEffect(() => { last.current = state.data; }, [state.data]);
  const [name, setName] = useState<string>();
  const nodes = state.data?.nodes ?? [];
  const selected = nodes.find((node) => node.name === name) ?? nodes.find(hasTail) ?? nodes[0];
  const example = <button className="primary" onClick={() => openInEditor(EXAMPLE)}>Open an example</button>;
  return (
    <Page title="Streams" about="Continuous queries, from their sources to their sinks." state={state}>
      {!selected ? (
        <Empty icon="streams" title="No streams yet" actions={example}>
          A source takes events. Streams and materialized views keep results current as they arrive.
        </Empty>
      ) : (
        <>
          <div className="card"><Graph nodes={nodes} selected={selected} onSelect={setName} /></div>
          <div className="halves">
            <Details node={selected} />
            {hasTail(selected) && <LiveTail key={selected.name} stream={selected.name} />}
          </div>
        </>
      )}
    </Page>
  );
}
