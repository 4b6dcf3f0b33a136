import { useState } from "react";
import { useAction, useSession } from "../lib/hooks";
import { deleteSaved, DUPLICATE, save, SavedItem, SavedKind } from "../lib/saved";
import { Dialog, ErrorNote, Field, Form } from "./basics";
import { IconButton } from "./Icon";

interface SaveProps {
  kind: SavedKind;
  name: string;
  content: string;
  /** What others will see of it. */
  about: string;
  /** `notPublished` says why the tokens of a page do not get what was saved. */
  onSaved: (name: string, notPublished?: string) => void;
  onClose: () => void;
}

/** A name that is taken is replaced only by a second, explicit click. */
export function SaveDialog({ kind, name: initialName, content, about, onSaved, onClose }: SaveProps) {
  const [name, setName] = useState(initialName);
  const [tried, setTried] = useState<string>();
  const action = useAction();
  const error = tried === name ? action.error : undefined;
  const isTaken = error?.code === DUPLICATE;

  async function submit() {
    setTried(name);
    const answer = await (await save(kind, name.trim(), content, isTaken)).json();
    onSaved(name.trim(), answer.not_published);
    onClose();
  }

  return (
    <Dialog title={kind === "pages" ? "Save page" : "Save query"} onClose={onClose}>
      <Form onSubmit={() => action.run(submit)}>
        <Field label="Name" value={name} required onChange={(event) => setName(event.target.value)} />
        <p className="muted">{about}</p>
        {isTaken ? (
          <p className="busy" role="status">
            This name is taken. Replace it?
          </p>
        ) : (
          <ErrorNote error={error} />
        )}
        <button className="primary" disabled={action.isBusy}>
          {isTaken ? "Replace" : "Save"}
        </button>
      </Form>
    </Dialog>
  );
}

/** Shown only to those who may delete the item. */
export function DeleteSaved({ kind, item, onDeleted }: { kind: SavedKind; item: SavedItem; onDeleted: () => void }) {
  const { user } = useSession();
  const [isAsking, setAsking] = useState(false);
  const action = useAction();
  if (item.owner !== user.name && !user.is_administrator) return null;
  return (
    <>
      <IconButton name="trash" label={`Delete ${item.name}`} onClick={() => setAsking(true)} />
      {isAsking && (
        <Dialog title={`Delete ${item.name}?`} onClose={() => setAsking(false)}>
          <Form onSubmit={() => action.run(() => deleteSaved(kind, item.name).then(onDeleted))}>
            <p>It is deleted for all users of the tenant. No data is changed.</p>
            <ErrorNote error={action.error} />
            <button className="danger" disabled={action.isBusy}>
              Delete
            </button>
          </Form>
        </Dialog>
      )}
    </>
  );
}
