import { Card } from "../../components/basics";
import { Table } from "../../components/Table";
import { select } from "../../lib/api";
import { useLoad } from "../../lib/hooks";

interface Invalid {
  kind: string;
  schema: string;
  name: string;
  relation: string | null;
  reason: string | null;
}

/** The views, functions and policies that have lost a column. It shows nothing while there are none. */
export function InvalidDefinitions() {
  const { data } = useLoad(
    () => select<Invalid>("SELECT * FROM leibrix.invalid_definitions ORDER BY schema, name, kind"),
    [],
    10_000,
  );
  if (!data?.length) return null;
  return (
    <Card title="Invalid definitions">
      <Table
        rows={data}
        columns={{
          Kind: ({ kind }) => kind,
          Name: ({ schema, name, relation }) => (
            <code>{relation ? `${name} on ${schema}.${relation}` : `${schema}.${name}`}</code>
          ),
          Reason: ({ reason }) => <span className="wrapped">{reason}</span>,
        }}
      />
    </Card>
  );
}
