// Who can read what. The server's own functions decide the privileges, and the policies are matched to roles here.
import { select } from "../../lib/api";
import { RelationName } from "../../lib/columns";
import { count, duration } from "../../lib/format";

export interface Role {
  name: string;
  can_login: boolean;
  is_administrator: boolean;
  /** The roles that it is a direct member of. */
  groups: string[];
  read_only?: boolean | null;
  statement_timeout_ms?: number | null;
  max_result_rows?: number | null;
  max_scan_rows?: number | null;
  concurrency?: number | null;
  cpu_quota_ms?: number | null;
  cpu_quota_period?: string | null;
}

export interface Policy extends RelationName {
  policy: string;
  is_permissive: boolean;
  roles: string[];
  command: string;
  condition: string | null;
  is_enabled: boolean;
}

export interface Reader extends RelationName {
  role: string;
  is_view: boolean;
  /** Row security is on, and the role is not exempt from it as the owner. */
  is_restricted: boolean;
  /** Null for all of them. */
  columns: string[] | null;
}

export const READERS_MAX = 5_000;
const RELATIONS = `
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    AND c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'leibrix')`;
const TITLE = "CASE n.nspname WHEN 'public' THEN '' ELSE n.nspname || '.' END || c.relname";
const READERS = `
  SELECT n.nspname AS schema, c.relname AS name, r.rolname AS role, c.relkind = 'v' AS is_view,
    c.relrowsecurity AND (c.relforcerowsecurity OR NOT pg_has_role(r.oid, c.relowner, 'USAGE')) AS is_restricted,
    CASE WHEN NOT has_table_privilege(r.oid, c.oid, 'SELECT') THEN (
      SELECT array_agg(a.attname::text ORDER BY a.attnum) FROM pg_catalog.pg_attribute a
      WHERE a.attrelid = c.oid AND a.attnum > 0 AND has_column_privilege(r.oid, c.oid, a.attnum, 'SELECT'))
    END AS columns
  ${RELATIONS} AND $1::text IN ('', ${TITLE})
  JOIN pg_catalog.pg_roles r ON NOT r.rolsuper AND $2::text IN ('', r.rolname::text)
  WHERE has_schema_privilege(r.oid, n.oid, 'USAGE') AND has_any_column_privilege(r.oid, c.oid, 'SELECT')
  ORDER BY 1, 2, 3 LIMIT ${READERS_MAX + 1}`;
const ROLES = `
  SELECT r.rolname AS name, r.rolcanlogin AS can_login, r.rolsuper AS is_administrator,
    ARRAY(SELECT g.rolname::text FROM pg_catalog.pg_auth_members m JOIN pg_catalog.pg_roles g ON g.oid = m.roleid
          WHERE m.member = r.oid ORDER BY 1) AS groups
  FROM pg_catalog.pg_roles r ORDER BY 1`;
const POLICIES = `
  SELECT n.nspname AS schema, c.relname AS name, p.policyname AS policy, p.permissive = 'PERMISSIVE' AS is_permissive,
    p.roles, p.cmd AS command, p.qual AS condition, c.relrowsecurity AS is_enabled
  ${RELATIONS} JOIN pg_catalog.pg_policies p ON p.schemaname = n.nspname AND p.tablename = c.relname ORDER BY 1, 2, 3`;

/** `relation` is a title, and `role` a name. An empty one stands for all. */
export async function loadAccess(tenant: string, relation: string, role: string) {
  const [readers, roles, limits, policies, titles] = await Promise.all([
    select<Reader>(READERS, relation, role),
    select<Role>(ROLES),
    select<Partial<Role>>("SELECT * FROM leibrix.users WHERE tenant = $1", tenant),
    select<Policy>(POLICIES),
    select<{ title: string }>(`SELECT ${TITLE} AS title ${RELATIONS} ORDER BY 1`),
  ]);
  const byName = new Map(limits.map((one) => [one.name, one]));
  const relations = titles.map(({ title }) => title);
  return { readers, roles: roles.map((one) => ({ ...byName.get(one.name), ...one })), policies, relations };
}

/** The names by which a policy can apply to a role. */
export function memberships(role: string, roles: Role[]): Set<string> {
  const names = new Set(["public", role]);
  for (const name of names) roles.find((one) => one.name === name)?.groups.forEach((group) => names.add(group));
  return names;
}

/** A restricted reader sees the rows that meet one of the permissive policies, and all of the restrictive ones. */
export function policiesOf(reader: Reader, roles: Role[], policies: Policy[]) {
  const names = memberships(reader.role, roles);
  const applied = policies.filter(
    (one) =>
      one.schema === reader.schema && one.name === reader.name && one.condition !== null &&
      ["ALL", "SELECT"].includes(one.command) && one.roles.some((name) => names.has(name)),
  );
  return {
    permissive: applied.filter(({ is_permissive }) => is_permissive),
    restrictive: applied.filter(({ is_permissive }) => !is_permissive),
  };
}

/** Those that are set on the role itself. */
export const limitsText = (role: Role): string =>
  [
    role.read_only && "read-only",
    role.statement_timeout_ms && `${duration(role.statement_timeout_ms)} a statement`,
    role.max_result_rows && `${count(role.max_result_rows)} rows a result`,
    role.max_scan_rows && `${count(role.max_scan_rows)} rows scanned`,
    role.concurrency && `${count(role.concurrency)} at a time`,
    role.cpu_quota_ms && `${duration(role.cpu_quota_ms)} of CPU each ${role.cpu_quota_period}`,
  ].filter(Boolean).join(", ");
