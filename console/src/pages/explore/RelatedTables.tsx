import { Icon } from "../../components/Icon";
import { Popover } from "../../components/Popover";
import { relationTitle } from "../../lib/columns";
import { plural } from "../../lib/format";
import { Scope } from "./pageTypes";
import { exploreLink } from "./state";

/** The joins that a page follows, and why. */
export function RelatedTables({ scope: { joins } }: { scope: Scope }) {
  if (!joins.length) return null;
  const button = (
    <>
      <Icon name="table" />
      {plural(joins.length, "related table")}
    </>
  );
  return (
    <Popover label="Related tables" button={button}>
      {() => (
        <div className="options">
          {joins.map(({ name, relation, parent, columns, referenced, isProposed }) => (
            <a key={name} className="option related" href={exploreLink(relation)}>
              <strong className="clip">{name}</strong>
              <small className="muted wrapped">
                {parent && `${parent}.`}
                {columns.join(", ")} → {relationTitle(relation)} ({referenced.join(", ")})
                {isProposed && ". Proposed by the names, confirmed by the values."}
              </small>
            </a>
          ))}
        </div>
      )}
    </Popover>
  );
}
