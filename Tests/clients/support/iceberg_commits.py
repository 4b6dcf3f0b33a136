"""Commits that other writers make to Iceberg tables, and pyiceberg does not: deletes, and files with chosen bounds."""

import io
import json
import uuid

import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg import manifest
from pyiceberg.io import FileIO, InputFile, OutputFile
from pyiceberg.typedef import Record


def with_ids(table, rows):
    def numbered(field, above=""):
        if pa.types.is_struct(field.type):
            field = field.with_type(pa.struct([numbered(inner, f"{above}{field.name}.") for inner in field.type]))
        return field.with_metadata({"PARQUET:field_id": str(table.schema().find_field(above + field.name).field_id)})

    return rows.cast(pa.schema(map(numbered, rows.schema)))


def data_file(table, rows, partition=(), name=None, content=0, **more):
    """Writes the rows as they are."""
    path = f"{table.location()}/data/{name or uuid.uuid4()}.parquet"
    with table.io.new_output(path).create(overwrite=True) as out:
        pq.write_table(rows, out)
    file = manifest.DataFile.from_args(
        content=manifest.DataFileContent(content),
        file_path=path,
        file_format=manifest.FileFormat.PARQUET,
        partition=Record(*partition),
        record_count=len(rows),
        file_size_in_bytes=len(table.io.new_input(path)),
        **more,
    )
    file.spec_id = table.spec().spec_id
    return file


def commit(table, *files):
    """All are data files, or all deletes."""
    writer = manifest.ManifestWriterV2
    content, meta = writer.content, writer._meta
    if files[0].content:
        writer.content = lambda _: manifest.ManifestContent.DELETES
        writer._meta = property(lambda own: {**meta.fget(own), "content": "deletes"})
    try:
        with table.transaction() as transaction, transaction.update_snapshot().fast_append() as snapshot:
            for file in files:
                snapshot.append_data_file(file)
    finally:
        writer.content, writer._meta = content, meta


def append(table, rows, *partition, **more):
    commit(table, file := data_file(table, with_ids(table, pa.table(rows)), partition, **more))
    return file


def delete_equal(table, rows, *partition, has_ids=True):
    rows = pa.table(rows)
    ids = [table.schema().find_field(name).field_id for name in rows.flatten().column_names]
    commit(table, data_file(table, with_ids(table, rows) if has_ids else rows, partition, content=2, equality_ids=ids))


def delete_positions(table, file, *positions):
    fields = [("file_path", pa.string(), 2147483546), ("pos", pa.int64(), 2147483545)]
    schema = pa.schema(pa.field(name, kind, False, {"PARQUET:field_id": str(id)}) for name, kind, id in fields)
    rows = pa.table([[file.file_path] * len(positions), positions], schema=schema)
    commit(table, data_file(table, rows, file.partition, content=1))


def edit_metadata(table, edit):
    """Changes the current metadata file of a local table in place."""
    path = table.metadata_location.removeprefix("file://")
    edit(metadata := json.load(open(path)))
    json.dump(metadata, open(path, "w"))


class BucketFiles(FileIO):
    """Lets pyiceberg write to the MemoryBucket `store`, without requests."""

    store = None

    class File(InputFile, OutputFile):
        @property
        def key(self):
            return self.location.removeprefix("s3://lake/")

        def __len__(self):
            return len(BucketFiles.store.objects[self.key])

        def exists(self):
            return self.key in BucketFiles.store.objects

        def to_input_file(self):
            return self

        def open(self, seekable=True):
            return io.BytesIO(BucketFiles.store.objects[self.key])

        def create(self, overwrite=False):
            class Upload(io.BytesIO):
                def close(content):
                    if not content.closed:
                        BucketFiles.store.put({self.key: content.getvalue()})
                    super().close()

            return Upload()

    def new_input(self, location):
        return self.File(location)

    new_output = new_input

    def delete(self, location):
        self.store.remove(self.File(location).key)
