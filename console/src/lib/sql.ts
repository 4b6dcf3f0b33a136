export const identifier = (name: string) => `"${name.replaceAll('"', '""')}"`;
export const literal = (text: string) => `'${text.replaceAll("'", "''")}'`;

/** `WITH (…)` of the options that have a value; empty if none has. */
export function withOptions(options: Record<string, string>): string {
  const given = Object.entries(options).filter(([, value]) => value);
  return given.length ? ` WITH (${given.map(([name, value]) => `${name} = ${literal(value)}`).join(", ")})` : "";
}

export interface Statement { sql: string; offset: number }

// Comments, escape strings, strings, quoted names, dollar quotes, words, and any other character.
const TOKEN = /--.*|\/\*[^]*?\*\/|e'(?:\\[^]|''|[^'\\])*'|'[^']*'|"[^"]*"|(\$(?:[a-z_]\w*)?\$)[^]*?\1|\w[\w$]*|\S/gi;

/** The statements of a script, without the comments around them. */
export function splitStatements(script: string): Statement[] {
  const statements: Statement[] = [];
  let current: Statement | undefined;
  for (const { 0: token, index = 0 } of script.matchAll(TOKEN)) {
    if (token === ";") current = undefined;
    else if (!token.startsWith("--") && !token.startsWith("/*")) {
      if (!current) statements.push(current = { sql: "", offset: index });
      current.sql = script.slice(current.offset, index + token.length);
    }
  }
  return statements;
}

/** The items of a list such as `id BIGINT, "a, b" DECIMAL(10,2)`. */
export function listItems(list: string): string[] {
  const items = [""];
  let depth = 0;
  for (const [token] of list.matchAll(/"[^"]*"|'[^']*'|./gs)) {
    depth += Number(token === "(") - Number(token === ")");
    if (token === "," && !depth) items.push("");
    else items[items.length - 1] += token;
  }
  return items.map((item) => item.trim());
}

/** The items that only the first list has, and those that only the second has. Of a new order, all that moved. */
export function listDifference(before: string, after: string): [string[], string[]] {
  const [old, now] = [listItems(before), listItems(after)];
  const [removed, added] = [old.filter((item) => !now.includes(item)), now.filter((item) => !old.includes(item))];
  if (removed.length || added.length) return [removed, added];
  return [old.filter((item, index) => item !== now[index]), now.filter((item, index) => item !== old[index])];
}
