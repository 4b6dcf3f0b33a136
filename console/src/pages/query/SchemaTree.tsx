import { useState } from "react";
import { Note } from "../../components/basics";
import { Icon, IconButton } from "../../components/Icon";
import { count } from "../../lib/format";
import { GROUPS, Relation } from "./schema";

const SHOWN_MAX = 300;
const ICONS = { Datasets: "datasets", "Tables and views": "table", Streams: "streams", System: "table" } as const;

interface Actions { insert: (text: string) => void; run: (sql: string) => void }

function Branch({ relation, insert, run }: { relation: Relation } & Actions) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <div className="branch">
        <button className="item" aria-expanded={isOpen} title={relation.name} onClick={() => setOpen(!isOpen)}>
          <Icon name="chevron" /><Icon name={ICONS[relation.group]} /><span className="clip">{relation.name}</span>
        </button>
        <IconButton name="run" label={`Preview ${relation.name}`} onClick={() => run(relation.preview)} />
      </div>
      {isOpen && relation.columns.map(({ name, sql, type }) => (
        <button key={name} className="item leaf" title={`Insert ${name}`} onClick={() => insert(sql)}>
          <span className="grow clip">{name}</span><small className="muted clip">{type}</small>
        </button>
      ))}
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
