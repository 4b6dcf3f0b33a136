import { select } from "../../lib/api";
import { Table } from "../../components/Table";

/** What the reader of a dataset's files guessed, skipped or left out. */
export interface FileNote {
  kind: string;
  file: string | null;
  line: number | null;
  column_name: string | null;
  message: string;
  option: string | null;
}

export const loadFileNotes = (tenant: string, dataset: string) =>
  select<FileNote>("SELECT * FROM leibrix.file_notes WHERE tenant = $1 AND dataset = $2", tenant, dataset);

const place = ({ file, line, column_name }: FileNote) =>
  [file?.split("/").at(-1), line && `line ${line}`, column_name].filter(Boolean).join(", ");

/** Guesses come last: the others say that something of the file is not in the dataset as it was written. */
export function FileNotes({ notes }: { notes: FileNote[] }) {
  const rows = [...notes].sort((a, b) => Number(a.kind === "guess") - Number(b.kind === "guess"));
  return (
    <Table
      rows={rows}
      columns={{
        Note: ({ kind }) => <span className={kind === "guess" ? "badge" : "badge busy"}>{kind.replace("_", " ")}</span>,
        Where: place,
        What: ({ message }) => <span className="wrapped">{message}</span>,
        Option: ({ option }) => <code className="wrapped">{option}</code>,
      }}
    />
  );
}
