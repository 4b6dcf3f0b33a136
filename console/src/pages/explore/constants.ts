// The fields that have one value in all of a visitor's rows, such as their own name. They are found before any tile
// loads, so that no statement is sent for a leaderboard that would then be left out.
import { Field, isGroupable, Join } from "./fields";
import { Source } from "./pageTypes";
import { firstRowsSQL, neededJoins } from "./statements";
import { Run } from "./useTile";

export const PROBED_ROWS = 1_000;

const keyFields = ({ parent, columns }: Join) => columns.map((column) => (parent ? `${parent}.${column}` : column));

/** A join by constant keys leads to one row, so all its fields are constant, and so are those of the joins from it. */
function constantFields(fields: Field[], joins: Join[], columns: string[]): Field[] {
  const names = new Set(columns);
  const oneRow = new Set<string | undefined>();
  for (const join of joins) {
    const sides = [keyFields(join), join.referenced.map((column) => `${join.name}.${column}`)];
    if (!oneRow.has(join.parent) && !sides.some((side) => side.every((name) => names.has(name)))) continue;
    oneRow.add(join.name);
    sides[0].forEach((name) => names.add(name));
  }
  return fields.filter(({ name, join }) => names.has(name) || oneRow.has(join));
}

/**
 * `locked` are the fields that the token gives one value, and `grouped` those that tiles group by. Only the relation's
 * own columns are read, which needs no join. `rows` is the number of the visitor's rows, up to `PROBED_ROWS`.
 */
export async function findConstants(run: Run, source: Source, fields: Field[], locked: string[], grouped: string[]) {
  const { relation, joins } = source;
  const known = constantFields(fields, joins, locked);
  const unknown = fields.filter((field) => grouped.includes(field.name) && !known.includes(field));
  const own = unknown.filter((field) => !field.join && !field.path && isGroupable(field)).map(({ column }) => column);
  const keys = neededJoins(joins, new Set(unknown.map(({ join }) => join))).filter(({ parent }) => !parent);
  let columns = [...new Set([...own, ...keys.flatMap(keyFields)])];
  const first = await run(firstRowsSQL(relation, columns, PROBED_ROWS, false));
  // The first rows rule out most columns. Each further round reads all rows, and ends the search or rules out more.
  for (let rows = first; ; rows = await run(firstRowsSQL(relation, columns, PROBED_ROWS, true))) {
    columns = columns.filter((_, index) => rows.every((row) => row[index] === rows[0][index]));
    if (!columns.length || rows.length < PROBED_ROWS) break;
  }
  return { rows: first.length, names: constantFields(fields, joins, [...locked, ...columns]).map(({ name }) => name) };
}
