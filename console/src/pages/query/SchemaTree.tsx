import { useState } from "react";
import { Dialog, Note } from "../../components/basics";
import { ColumnProfiles } from "../../components/ColumnProfiles";
import { Icon, IconButton } from "../../components/Icon";
import { readableColumns } from "../../lib/columns";
import { count } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { GROUPS, Relation } from "./schema";

const SHOWN_MAX = 300;
const ICONS = { Datasets: "datasets", "Tables and views": "table", Streams: "streams", System: "table" } as const;

interface Actions { insert: (text: string) => void; run: (sql: string) => void }

/** pg_catalog has generated names for structs, one name for all lists, and calls a map json. */
const isNested = (type: string) => /^(_|struct_|(record|ARRAY|USER-DEFINED|json)$)/.test(type);

function Leaves({ relation: { path, columns }, insert }: { relation: Relation; insert: Actions["insert"] }) {
  const hasNested = columns.some(({ type }) => isNested(type));
  const { data } = useLoad(async (signal) => path && hasNested ? readableColumns(path, signal) : [], [columns]);
  const leaves = columns.map(({ name, sql, type: listed }) => {
    const type = isNested(listed) && data?.find((column) => column.name === name)?.type || listed;
    return (
      <button
        key={name} className={type.length > 24 ? "item leaf long" : "item leaf"} title={`Insert ${name}`}
        onClick={() => insert(sql)}
      >
        <span className="grow clip">{name}</span><small className="muted clip" title={type}>{type}</small>
      </button>
    );
  });
  return <>{leaves}</>;
}

function Branch({ relation, insert, run }: { relation: Relation } & Actions) {
  const { name, path } = relation;
  const [isOpen, setOpen] = useState(false);
  const [isProfiling, setProfiling] = useState(false);
  return (
    <>
      <div className="branch">
        <button className="item" aria-expanded={isOpen} title={name} onClick={() => setOpen(!isOpen)}>
          <Icon name="chevron" /><Icon name={ICONS[relation.group]} /><span className="clip">{name}</span>
        </button>
        {path && <IconButton name="explore" label={`Profile ${name}`} onClick={() => setProfiling(true)} />}
        <IconButton name="run" label={`Preview ${name}`} onClick={() => run(relation.preview)} />
      </div>
      {isOpen && <Leaves relation={relation} insert={insert} />}
      {isProfiling && path && (
        <Dialog title={name} isWide onClose={() => setProfiling(false)}><ColumnProfiles relation={path} /></Dialog>
      )}
    </>
  );
}

export function SchemaTree({ relations, search, ...actions }: { relations: Relation[]; search: string } & Actions) {
  const matches = ({ name }: { name: string }) => name.toLowerCase().includes(search);
  const found = relations.filter((relation) => matches(relation) || relation.columns.some(matches));
  return (
    <>
      {!found.length && <Note>No table or column has such a name.</Note>}
      {relations.every(({ group }) => group === "System") && (
        <Note>No data yet. <a href="#datasets">Add a dataset</a> or create a table.</Note>
      )}
      {GROUPS.map((title) => {
        const members = found.filter(({ group }) => group === title);
        return members.length > 0 && (
          <details key={title} open={title !== "System" || search !== ""}>
            <summary>{title} <span>{count(members.length)}</span></summary>
            {members.slice(0, SHOWN_MAX).map((one) => <Branch key={one.sql} relation={one} {...actions} />)}
            {members.length > SHOWN_MAX && <Note>Search to find the others.</Note>}
          </details>
        );
      })}
    </>
  );
}
