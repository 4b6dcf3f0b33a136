// Which tables a table refers to: by its foreign keys, or else by names that suggest one. Values confirm those later.
import { RelationName } from "../../lib/columns";

export interface Table extends RelationName {
  isView: boolean;
  columns: { name: string; type: string }[];
  /** The columns of each primary key and unique constraint. */
  uniqueKeys: string[][];
  foreignKeys: Key[];
}

export interface Key {
  columns: string[];
  target: Table;
  referenced: string[];
  isProposed?: boolean;
  /** Proposed only because the columns have one name, which is not the target's. */
  isNamesake?: boolean;
}

const PROPOSALS_MAX = 12;
const NAMESAKE = 2;
const KEY_SUFFIX = /(id|key|code|no|nr)$/;

/** `Customer ID`, `customer_id` and TPC-H's `o_customerid` are the same. */
const folded = (name: string) =>
  name
    .toLowerCase()
    .replace(/^[a-z]{1,2}_(?=.*key$)/, "")
    .replace(/[^\p{L}\p{N}]/gu, "");

/** What a table's name may be in the singular, without a warehouse's prefix. */
export function stems(table: string): string[] {
  const name = folded(table.replace(/^(dim|fct|fact|tbl|stg|raw)_/i, ""));
  const forms = [name, name.replace(/ies$/, "y"), name.replace(/e?s$|e?n$/, ""), name.replace(/[sen]$/, "")];
  return [...new Set(forms)].filter((form) => form.length > 1);
}

function family(type: string): string | undefined {
  if (/^(small|big)?int(eger)?$/.test(type)) return "integer";
  return /^(text|character)/.test(type) ? "text" : type === "uuid" ? type : undefined;
}

/** How strongly the names suggest that `column` refers to the target's `key`; 0 for not at all. */
function likeness(column: string, key: string, isFirst: boolean, targetStems: string[]): number {
  const isGeneric = /^(id|key|code|no|nr|name|index|column\d*|unnamed\d*)$/.test(key);
  const namesTable = (name: string) =>
    targetStems.some((stem) => name === stem || name.replace(KEY_SUFFIX, "") === stem);
  if (!isGeneric && column === key) return namesTable(key) ? 4 : isFirst ? NAMESAKE : 0;
  if (!(isGeneric ? isFirst || key === "id" : namesTable(key))) return 0;
  if (namesTable(column)) return key === "id" ? 3.5 : 3;
  // ship_address_id
  return KEY_SUFFIX.test(column) && targetStems.some((stem) => column.replace(KEY_SUFFIX, "").endsWith(stem)) ? 1 : 0;
}

/** For each column the two likeliest, the better one first. Views are left out, as checking one may be costly. */
export function proposeKeys(table: Table, tables: Table[]): Key[] {
  const targets = tables
    .filter((other) => other !== table && other.schema === table.schema && !other.isView)
    .flatMap((target) => {
      const targetStems = stems(target.name);
      return target.columns.slice(0, 3).map((key, index) => {
        return { target, key, name: folded(key.name), kind: family(key.type), isFirst: !index, targetStems };
      });
    });
  const ownStems = stems(table.name);
  const proposals = table.columns.flatMap((column, index) => {
    const [name, kind] = [folded(column.name), family(column.type)];
    // Its own key is what others refer to.
    if (!kind || (!index && ownStems.includes(name.replace(KEY_SUFFIX, "")))) return [];
    return targets
      .filter((one) => one.kind === kind)
      .map((one) => ({ one, score: likeness(name, one.name, one.isFirst, one.targetStems) }))
      .filter(({ score }) => score)
      .sort((a, b) => b.score - a.score)
      .slice(0, 2)
      .map(({ one: { target, key }, score }) => {
        const isNamesake = score === NAMESAKE;
        return { columns: [column.name], target, referenced: [key.name], isProposed: true, isNamesake };
      });
  });
  return proposals.slice(0, PROPOSALS_MAX);
}

export const keysOf = (table: Table, tables: Table[]): Key[] =>
  table.foreignKeys.length ? table.foreignKeys : proposeKeys(table, tables);

export const isConstrained = ({ target, referenced }: Key) =>
  target.uniqueKeys.some((key) => key.every((column) => referenced.includes(column)));

/** `customer_id` gives `customer`. It is part of field names in saved pages and models, so it must not change. */
export function joinName({ columns, target }: Key): string {
  const name = columns[0].replace(/[ _-]*(id|key|code)$/i, "").replace(/^[a-z]{1,2}_(?=.)/, "");
  const isTelling = columns.length === 1 && name.length > 1 && !/key$/.test(columns[0]);
  return (isTelling ? name : target.name).replaceAll(".", "_");
}

/** For each table, how many others it reaches. Fact tables reach the most. */
export function reach(tables: Table[]): Map<Table, number> {
  const targets = new Map(tables.map((table) => [table, keysOf(table, tables).map(({ target }) => target)]));
  const count = (table: Table) => {
    const reached = new Set([table]);
    for (const one of reached) targets.get(one)?.forEach((target) => reached.add(target));
    return reached.size - 1;
  };
  return new Map(tables.map((table) => [table, count(table)]));
}
