import { useState } from "react";
import { Card, Dialog, ErrorNote, Form } from "../../components/basics";
import { IconButton } from "../../components/Icon";
import { Table } from "../../components/Table";
import { bytes } from "../../lib/format";
import { useAction, useLoad, useSession } from "../../lib/hooks";
import { deleteUpload, isUnsupported, listUploads } from "./sources";

export function UploadedFiles({ onChange }: { onChange: () => void }) {
  const { user } = useSession();
  const { data, error, reload } = useLoad(listUploads, []);
  const [doomed, setDoomed] = useState<string>();
  const action = useAction();
  if (!data?.files.length) return isUnsupported(error) ? null : <ErrorNote error={error} />;

  function remove(name: string) {
    setDoomed(undefined);
    action.run(() => deleteUpload(name, data!, user.tenant).then(reload).then(onChange));
  }

  return (
    <Card title="Uploaded files">
      <ErrorNote error={action.error} />
      <Table
        rows={data.files}
        numeric={["Size", " "]}
        columns={{
          File: ({ name }) => name,
          Size: (file) => bytes(file.bytes),
          " ": ({ name }) => <IconButton name="trash" label={`Delete ${name}`} onClick={() => setDoomed(name)} />,
        }}
      />
      {doomed && (
        <Dialog title={`Delete ${doomed}?`} onClose={() => setDoomed(undefined)}>
          <Form onSubmit={() => remove(doomed)}>
            <p>The server has no other copy of it. Its datasets must be dropped first.</p>
            <button className="danger">Delete file</button>
          </Form>
        </Dialog>
      )}
    </Card>
  );
}
