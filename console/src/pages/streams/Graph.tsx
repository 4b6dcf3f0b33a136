import { State } from "../../components/basics";
import { compact } from "../../lib/format";
import { StreamNode } from "./topology";

const NODE = { width: 228, height: 84 };
const STEP = { x: 304, y: 104 };

/** A node stands to the right of all that it reads, and no higher than the highest of them. Inputs come first. */
function layOut(nodes: StreamNode[]) {
  const places = new Map<string, { left: number; top: number }>();
  const taken = new Set<string>();
  for (const { name, inputs } of nodes) {
    const before = inputs.flatMap((input) => places.get(input) ?? []);
    const left = Math.max(0, ...before.map((place) => place.left + STEP.x));
    let top = before.length ? Math.min(...before.map((place) => place.top)) : 0;
    while (taken.has(`${left} ${top}`)) top += STEP.y;
    taken.add(`${left} ${top}`);
    places.set(name, { left, top });
  }
  return places;
}

export function Graph(props: { nodes: StreamNode[]; selected: StreamNode; onSelect: (name: string) => void }) {
  const { nodes, selected, onSelect } = props;
  const places = layOut(nodes);
  const width = Math.max(...[...places.values()].map(({ left }) => left)) + NODE.width;
  const height = Math.max(...[...places.values()].map(({ top }) => top)) + NODE.height;

  function edge(input: string, node: StreamNode) {
    const [from, to] = [places.get(input)!, places.get(node.name)!];
    const [y1, y2, bend] = [from.top + NODE.height / 2, to.top + NODE.height / 2, to.left - (STEP.x - NODE.width) / 2];
    const path = `M${from.left + NODE.width} ${y1}C${bend} ${y1} ${bend} ${y2} ${to.left - 8} ${y2}h6m-5-4l5 4-5 4`;
    return <path key={input} d={path} className={node.rate ? "flowing" : ""} />;
  }

  return (
    <div className="graph">
      <div style={{ width, height }}>
        <svg width={width} height={height} aria-hidden>
          {nodes.map((node) => <g key={node.name}>{node.inputs.map((input) => edge(input, node))}</g>)}
        </svg>
        {nodes.map((node) => (
          <button
            key={node.name} className="node" style={{ ...NODE, ...places.get(node.name) }} title={node.name}
            aria-pressed={node === selected} onClick={() => onSelect(node.name)}
          >
            <span className="row">
              <small className="grow muted clip">{node.kind}</small>
              {node.error ? <State state="ERROR" /> : node.state && <State state={node.state} />}
            </span>
            <strong className="clip">{node.name}</strong>
            {node.kind !== "table" && (
              <small className="muted clip">{compact(node.rate)} rows/s{node.lag && ` · lag ${node.lag}`}</small>
            )}
          </button>
        ))}
      </div>
    </div>
  );
}
