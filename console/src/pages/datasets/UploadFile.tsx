import { DragEvent, useEffect, useState } from "react";
import { ErrorNote } from "../../components/basics";
import { Icon } from "../../components/Icon";
import { bytes } from "../../lib/format";
import { useAction, useLoad, useSession } from "../../lib/hooks";
import { catalogOfUpload, listUploads, upload } from "./sources";

export function UploadFile({ onUploaded }: { onUploaded: (catalog: string) => Promise<void> }) {
  const { user } = useSession();
  const uploads = useLoad(listUploads, []);
  const [file, setFile] = useState<File>();
  const [sent, setSent] = useState(0);
  const [controller] = useState(() => new AbortController());
  const action = useAction();
  useEffect(() => () => controller.abort(), []);
  if (!uploads.data) return <ErrorNote error={uploads.error} />;
  const isKnown = (picked: File) => uploads.data!.files.some(({ name }) => name === picked.name);

  const start = (picked: File) =>
    action
      .run(async () => {
        setSent(0);
        await upload(picked, uploads.data!, controller.signal, setSent);
        await onUploaded(await catalogOfUpload(picked.name, uploads.data!, user.tenant));
      })
      .then(uploads.reload);

  function pick(picked?: File) {
    if (!picked || action.isBusy) return;
    setFile(picked);
    if (!isKnown(picked)) start(picked);
  }

  function onDrop(event: DragEvent) {
    event.preventDefault();
    pick(event.dataTransfer.files[0]);
  }

  return (
    <>
      <label className="drop" onDragOver={(event) => event.preventDefault()} onDrop={onDrop}>
        <Icon name="upload" />
        <strong className="clip">{action.isBusy ? file!.name : "Drop a file here, or click to choose one"}</strong>
        {action.isBusy ? (
          <progress aria-label="Upload" value={sent} max={file!.size} />
        ) : (
          <span className="muted">CSV, JSON, Excel or Parquet, up to {bytes(uploads.data.file_bytes_max)}</span>
        )}
        <input
          type="file"
          aria-label="File"
          disabled={action.isBusy}
          onChange={({ target }) => {
            pick(target.files![0]);
            target.value = "";
          }}
        />
      </label>
      <ErrorNote error={action.error} />
      {file && isKnown(file) && !action.isBusy && (
        <div className="row warning">
          <span className="grow">
            {file.name} was uploaded before. If you replace it, its datasets get the new rows.
          </span>
          <button onClick={() => start(file)}>Replace</button>
        </div>
      )}
    </>
  );
}
