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
