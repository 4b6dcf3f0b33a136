import { ErrorNote, Note } from "../../components/basics";
import { DeleteSaved } from "../../components/Saved";
import { useLoad } from "../../lib/hooks";
import { listSaved, SavedItem } from "../../lib/saved";

/** A click puts a query into the editor. It is never run unasked: somebody else may have written it. */
export function SavedQueries({ search, open }: { search: string; open: (item: SavedItem) => void }) {
  const { data, error, reload } = useLoad(() => listSaved("queries"), []);
  const found = data?.filter(({ name, content }) => `${name}\n${content}`.toLowerCase().includes(search));
  return (
    <>
      <ErrorNote error={error} />
      {data?.length === 0 && <Note>Queries that you save are listed here, for all users of the tenant.</Note>}
      {found?.map((item) => (
        <div key={item.name} className="branch">
          <button className="item past" title={item.content} onClick={() => open(item)}>
            <span className="clip">{item.name}</span>
            <small className="muted clip">
              {item.owner} · {new Date(item.saved_at_ms).toLocaleDateString()}
            </small>
          </button>
          <DeleteSaved kind="queries" item={item} onDeleted={reload} />
        </div>
      ))}
    </>
  );
}
