import { useState } from "react";
import { Card, Note, Page, Select } from "../../components/basics";
import { Table } from "../../components/Table";
import { relationTitle } from "../../lib/columns";
import { count } from "../../lib/format";
import { useLoad, useSession } from "../../lib/hooks";
import { limitsText, loadAccess, memberships, policiesOf, Policy, Reader, READERS_MAX, Role } from "./access";

const REFRESH_MS = 30_000;

function VisibleRows({ reader, roles, policies }: { reader: Reader; roles: Role[]; policies: Policy[] }) {
  if (reader.is_view) return <span className="muted">Those of its query, to which policies may apply</span>;
  if (!reader.is_restricted) return <>All</>;
  const { permissive, restrictive } = policiesOf(reader, roles, policies);
  if (!permissive.length) return <span className="bad">None: no policy admits any</span>;
  const lines = [...permissive, ...restrictive].map(({ policy, condition, is_permissive }, index) => (
    <p key={policy} className="wrapped">
      {index > 0 && <span className="muted">{is_permissive ? "or " : "and in any case "}</span>}
      <strong>{policy}</strong> <code>{condition}</code>
    </p>
  ));
  return <>{lines}</>;
}

const kindOf = (role: Role) => role.is_administrator ? "Administrator" : role.can_login ? "User" : "Group";

export function AccessPage() {
  const { user } = useSession();
  const [relation, setRelation] = useState("");
  const [role, setRole] = useState("");
  const state = useLoad(() => loadAccess(user.tenant, relation, role), [relation, role], REFRESH_MS);
  const { readers = [], roles = [], policies = [], relations = [] } = state.data ?? {};
  const names = memberships(role, roles);
  const shownPolicies = policies.filter(
    (one) => (!relation || relationTitle(one) === relation) && (!role || one.roles.some((name) => names.has(name))),
  );
  const others = roles.filter(({ is_administrator }) => !is_administrator).map(({ name }) => name);
  const actions = (
    <div className="row filters">
      <Select label="Relation" none="Any" options={relations} value={relation} onChange={setRelation} />
      <Select label="Role" none="Any" options={others} value={role} onChange={setRole} />
    </div>
  );
  const about = "What each role may read, with the grants of its groups. Administrators read everything.";
  return (
    <Page title="Access" about={about} actions={actions} state={state}>
      <Card title="Who can read what">
        <Table rows={readers.slice(0, READERS_MAX)} empty="Only administrators." columns={{
          Relation: (row) => <strong>{relationTitle(row)}</strong>,
          Role: (row) => row.role,
          Columns: (row) => row.columns ? <code className="wrapped">{row.columns.join(", ")}</code> : "All",
          Rows: (row) => <VisibleRows reader={row} roles={roles} policies={policies} />,
        }} />
        {readers.length > READERS_MAX && (
          <Note>These are the first {count(READERS_MAX)}. Choose a relation or a role.</Note>
        )}
      </Card>
      <div className="halves">
        <Card title="Users and roles">
          <Table rows={roles.filter(({ name }) => !role || names.has(name))} columns={{
            Name: (row) => <strong>{row.name}</strong>,
            Kind: kindOf,
            "Member of": (row) => <span className="wrapped">{row.groups.join(", ") || "–"}</span>,
            Limits: (row) => <span className="wrapped">{limitsText(row) || "–"}</span>,
          }} />
        </Card>
        <Card title="Row policies">
          <Table rows={shownPolicies} empty="None." columns={{
            Policy: (row) => (
              <>
                <strong>{row.policy}</strong> {!row.is_permissive && <span className="badge">restrictive</span>}
                {!row.is_enabled && <span className="badge bad" title="Row security is off">not applied</span>}
              </>
            ),
            On: (row) => <>{relationTitle(row)} <span className="muted">· {row.command}</span></>,
            To: (row) => <span className="wrapped">{row.roles.join(", ")}</span>,
            Condition: (row) => <code className="wrapped">{row.condition ?? "–"}</code>,
          }} />
        </Card>
      </div>
    </Page>
  );
}
