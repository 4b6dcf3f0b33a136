import { select } from "../../lib/api";
import { bytes, duration, plural } from "../../lib/format";

export interface Operator {
  stream: string;
  operator: string;
  rows_in: number;
  rows_out: number;
  filtered: number;
  late: number;
  buffered: number;
  failed: number;
  state_bytes: number;
}

export interface StreamNode {
  name: string;
  kind: string;
  inputs: string[];
  operators: Operator[];
  state?: string | null;
  error?: string | null;
  definition?: string | null;
  /** Rows that have left it, and how many a second since the last look. */
  rows?: number;
  rate?: number;
  lag?: string;
}

interface Common { state: string | null; error: string | null; rows: number }
interface Source extends Common { source: string; columns: string }
interface Sink extends Common { sink: string; reads: string; target: string; epoch: number }
interface Stream extends Common {
  stream: string;
  kind: string;
  reads: string;
  query: string | null;
  epoch: number;
  watermark: number | null;
  table_lag_bytes: number | null;
}

export interface Topology { nodes: StreamNode[]; at: number }

function streamLag({ watermark, table_lag_bytes }: Stream): string | undefined {
  if (table_lag_bytes) return bytes(table_lag_bytes);
  return watermark && watermark > 0 ? duration(Math.max(0, Date.now() - watermark / 1_000)) : undefined;
}

export async function loadTopology(tenant: string, previous?: Topology): Promise<Topology> {
  const own = (table: string) => `SELECT * FROM leibrix.${table} WHERE tenant = $1 ORDER BY created_at`;
  const [sources, streams, sinks, operators] = await Promise.all([
    select<Source>(own("sources"), tenant),
    select<Stream>(own("streams"), tenant),
    select<Sink>(own("sinks"), tenant),
    select<Operator>(`SELECT * FROM leibrix.operators ORDER BY "position"`),
  ]);
  const at = performance.now();
  const known = new Set([...sources.map((row) => row.source), ...streams.map((row) => row.stream)]);

  function node(name: string, kind: string, reads: string, { state, error, rows: total }: Common): StreamNode {
    const steps = operators.filter(({ stream }) => stream === name);
    const rows = steps.at(-1)?.rows_out ?? total;
    const before = previous?.nodes.find((other) => other.name === name)?.rows;
    const rate = before == null ? undefined : Math.max(0, rows - before) * 1_000 / (at - previous!.at);
    const inputs = known.has(reads) ? [reads] : [...new Set(reads.split(", "))].filter(Boolean);
    return { name, kind, inputs, operators: steps, state, error, rows, rate };
  }

  const nodes: StreamNode[] = [
    ...sources.map((row) => ({ ...node(row.source, "source", "", row), definition: row.columns })),
    ...streams.map((row) => (
      { ...node(row.stream, row.kind, row.reads, row), definition: row.query, lag: streamLag(row) }
    )),
    ...sinks.map((row) => {
      const behind = (streams.find(({ stream }) => stream === row.reads)?.epoch ?? 0) - row.epoch;
      const lag = behind > 0 ? plural(behind, "epoch") : undefined;
      return { ...node(row.sink, "sink", row.reads ?? "", row), definition: row.target, lag };
    }),
  ];
  // A stream without operators counts nothing: it passes its input on.
  for (const each of nodes) each.rate ??= nodes.find(({ name }) => name === each.inputs[0])?.rate;
  const tables = new Set(nodes.flatMap(({ inputs }) => inputs).filter((name) => !known.has(name)));
  return { at, nodes: [...[...tables].map((name) => ({ name, kind: "table", inputs: [], operators: [] })), ...nodes] };
}
