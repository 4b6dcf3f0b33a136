# Helpers for tables of a lake under `root` (set by the caller).
import datetime as dt, gc, os

# A third of this short run would go to collections while modules are imported.
gc.disable()

import pyarrow as pa


def rows(start, count, first_day=dt.date(2024, 1, 1), days=90):
    """Rows with an id, a day, a time and a short string; `days` days in turn."""
    ids = range(start, start + count)
    return pa.table({
        "id": pa.array(ids, pa.int64()),
        "d": pa.array([first_day + dt.timedelta(days=i % days) for i in ids], pa.date32()),
        "ts": pa.array([dt.datetime(2024, 1, 1) + dt.timedelta(minutes=i) for i in ids], pa.timestamp("us")),
        "s": pa.array(["x%d" % (i % 7) if i % 11 else None for i in ids], pa.string()),
    })


def iceberg():
    from pyiceberg.catalog.sql import SqlCatalog
    c = SqlCatalog("lake", uri="sqlite:///" + root + "/catalog.db", warehouse="file://" + root)
    c.create_namespace_if_not_exists("ns")
    return c


def table(name, data):
    """A new Iceberg table with one append."""
    t = iceberg().create_table("ns." + name, schema=data.schema)
    t.append(data)
    return t


def load(name):
    return iceberg().load_table("ns." + name)


def delete_positions(name, positions):
    """A merge-on-read delete: a position delete file for the rows at these places of the table's first data file."""
    import pyarrow.parquet as pq

    t = load(name)
    target = next(iter(t.scan().plan_files())).file.file_path
    path = t.location() + "/data/deletes-%d.parquet" % len(t.metadata.snapshots)
    fields = pa.schema([
        pa.field("file_path", pa.string(), False, {"PARQUET:field_id": "2147483546"}),
        pa.field("pos", pa.int64(), False, {"PARQUET:field_id": "2147483545"})])
    pq.write_table(pa.table({"file_path": [target] * len(positions), "pos": list(positions)}, schema=fields), path.removeprefix("file://"))
    commit_deletes(t, path, len(positions))


def delete_equal(name, data):
    """Deletes the rows that have the values of `data`, as Flink does: by a file of values."""
    import pyarrow.parquet as pq

    t = load(name)
    path = t.location() + "/data/equal-%d.parquet" % len(t.metadata.snapshots)
    ids = []

    def numbered(field, above=""):
        id = t.schema().find_field(above + field.name).field_id
        if pa.types.is_struct(field.type):
            field = field.with_type(pa.struct([numbered(inner, above + field.name + ".") for inner in field.type]))
        else:
            ids.append(id)
        return field.with_metadata({"PARQUET:field_id": str(id)})

    fields = pa.schema(map(numbered, data.schema))
    pq.write_table(data.cast(fields), path.removeprefix("file://"))
    commit_deletes(t, path, data.num_rows, equality_ids=ids)


def give_up(name):
    """A delete file of a kind that needs more than its entry says: DuckDB 1.5.5 meets it with an internal error."""
    t = load(name)
    path = t.location() + "/data/vector.puffin"
    open(path.removeprefix("file://"), "wb").write(b"PFA1")
    commit_deletes(t, path, 1, "PUFFIN")
    to_version_3(name)


def delete_by_vector(name, positions):
    """A deletion vector for the table's largest data file. pyiceberg writes no more to the table afterwards."""
    import json, struct

    t = load(name)
    entries = [entry for manifest in t.current_snapshot().manifests(t.io) for entry in manifest.fetch_manifest_entry(t.io)]
    target = max((entry.data_file for entry in entries if entry.data_file.content == 0), key=lambda file: file.record_count).file_path
    path, blob = t.location() + "/data/vector.puffin", stored_vector(positions)
    footer = json.dumps({"blobs": [{"type": "deletion-vector-v1", "fields": [], "snapshot-id": -1, "sequence-number": -1, "offset": 4, "length": len(blob),
        "properties": {"referenced-data-file": target, "cardinality": str(len(positions))}}]}).encode()
    open(path.removeprefix("file://"), "wb").write(b"PFA1" + blob + b"PFA1" + footer + struct.pack("<II", len(footer), 0) + b"PFA1")
    commit_deletes(t, path, len(positions), "PUFFIN", referenced_data_file=target, content_offset=4, content_size_in_bytes=len(blob))
    to_version_3(name)


def to_version_3(name):
    metadata = load(name).metadata_location.removeprefix("file://")
    text = open(metadata).read()
    open(metadata, "w").write(text.replace('"format-version":2', '"format-version":3,"next-row-id":0'))


def commit_deletes(t, path, count, file_format=None, equality_ids=None, **vector):
    from pyiceberg import manifest as m
    from pyiceberg.table.snapshots import Operation
    from pyiceberg.table.update.snapshot import _FastAppendFiles

    class DeleteManifest(m.ManifestWriterV2):
        def content(self):
            return m.ManifestContent.DELETES

        def new_writer(self):
            if not vector: return super().new_writer()
            schema = self._with_partition(3)
            return m.AvroOutputFile(output_file=self._output_file, file_schema=schema, record_schema=schema, schema_name="manifest_entry", metadata=self._meta)

        @property
        def _meta(self):
            return {**super()._meta, "content": "deletes"}

    class Delete(_FastAppendFiles):
        def new_manifest_writer(self, spec):
            return DeleteManifest(
                spec, self._transaction.table_metadata.schema(), self.new_manifest_output(), self._snapshot_id, "deflate")

    file = m.DataFile.from_args(
        3 if vector else 2, **vector,
        content=m.DataFileContent.EQUALITY_DELETES if equality_ids else m.DataFileContent.POSITION_DELETES, file_path=path,
        file_format=m.FileFormat.PARQUET, partition=m.Record(), record_count=count, equality_ids=equality_ids,
        file_size_in_bytes=os.path.getsize(path.removeprefix("file://")))
    if file_format: file._data[2] = file_format
    file.spec_id = 0
    with t.transaction() as tx:
        producer = Delete(operation=Operation.DELETE, transaction=tx, io=t.io)
        producer.append_data_file(file)
        producer.commit()


def delta_add(name):
    """The number of the table's next commit, and its live add actions, of a Delta table without removals."""
    import json
    log = root + "/" + name + "/_delta_log"
    commits = sorted(x for x in os.listdir(log) if x.endswith(".json") and x[:20].isdigit())
    actions = [json.loads(line) for x in commits for line in open(log + "/" + x)]
    return int(commits[-1][:20]) + 1, [a["add"] for a in actions if "add" in a]


def delta_commit(name, version, actions):
    import json
    os.makedirs(root + "/" + name + "/_delta_log", exist_ok=True)
    open("%s/%s/_delta_log/%020d.json" % (root, name, version), "w").write("".join(json.dumps(a) + "\n" for a in actions))


def vector_bytes(rows):
    """A 64-bit roaring bitmap behind its magic."""
    import pyroaring, struct
    return struct.pack("<I", 1681511377) + pyroaring.BitMap64(rows).serialize()


def stored_vector(rows):
    import struct, zlib
    data = vector_bytes(rows)
    return struct.pack(">I", len(data)) + data + struct.pack(">I", zlib.crc32(data))


def inline_vector(rows):
    data = vector_bytes(rows)
    return {"storageType": "i", "pathOrInlineDv": z85(data), "sizeInBytes": len(data), "cardinality": len(rows)}


def z85(data):
    data += b"\0" * (-len(data) % 4)
    letters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"
    words = [int.from_bytes(data[i:i + 4], "big") for i in range(0, len(data), 4)]
    return "".join(letters[w // 85 ** place % 85] for w in words for place in (4, 3, 2, 1, 0))


def delta_table(name, fields, partitions, files, mode="name"):
    """A Delta table as Spark leaves it: `fields` are (name, name in the files, type), `files` (data, partition values, more of the add)."""
    import json, pyarrow.parquet as pq
    os.makedirs(root + "/" + name)
    described = [{"name": shown, "type": kind, "nullable": True, "metadata": {
        "delta.columnMapping.id": number + 1, "delta.columnMapping.physicalName": stored}} for number, (shown, stored, kind) in enumerate(fields)]
    actions = [
        {"protocol": {"minReaderVersion": 2, "minWriterVersion": 5}},
        {"metaData": {"id": "a", "format": {"provider": "parquet", "options": {}}, "partitionColumns": partitions, "createdTime": 1,
            "schemaString": json.dumps({"type": "struct", "fields": described}),
            "configuration": {"delta.columnMapping.mode": mode, "delta.columnMapping.maxColumnId": str(len(fields))}}}]
    for number, (data, values, more) in enumerate(files):
        path = "part %d.parquet" % number
        pq.write_table(data, root + "/" + name + "/" + path)
        stats = json.dumps({"numRecords": data.num_rows})
        actions.append({"add": {"path": path.replace(" ", "%20"), "partitionValues": values, "modificationTime": 1, "dataChange": True,
            "size": os.path.getsize(root + "/" + name + "/" + path), "stats": stats, **more}})
    delta_commit(name, 0, actions)


def strip_field_ids(t):
    """Takes the field ids out of the maps of the table's manifests, as BigQuery leaves them out."""
    import glob, json
    from io import BytesIO

    def number(data):
        value = shift = 0
        while True:
            byte = data.read(1)[0]
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128: return (value >> 1) ^ -(value & 1)

    def spelled(value):
        value, out = value << 1, b""
        while value > 127: value, out = value >> 7, out + bytes([value & 127 | 128])
        return out + bytes([value])

    def strip(node):
        if isinstance(node, dict):
            if node.get("type") == "record" and [f["name"] for f in node["fields"]] == ["key", "value"]:
                for field in node["fields"]: field.pop("field-id", None)
            for value in node.values(): strip(value)
        elif isinstance(node, list):
            for value in node: strip(value)

    for path in glob.glob(t.location().removeprefix("file://") + "/metadata/*-m*.avro"):
        data = BytesIO(open(path, "rb").read())
        data.read(4)
        entries = {}
        while count := number(data):
            for _ in range(count):
                name = data.read(number(data))
                entries[name] = data.read(number(data))
        schema = json.loads(entries[b"avro.schema"])
        strip(schema)
        entries[b"avro.schema"] = json.dumps(schema).encode()
        head = b"".join(spelled(len(text)) + text for pair in entries.items() for text in pair)
        open(path, "wb").write(b"Obj\x01" + spelled(len(entries)) + head + spelled(0) + data.read())


def edit_metadata(t, edit):
    """Rewrites the table's current metadata file: `edit` changes the document, and may return its text."""
    import json
    path = t.metadata_location.removeprefix("file://")
    metadata = json.load(open(path))
    text = edit(metadata) or json.dumps(metadata)
    open(path, "w").write(text)


def early_version_1(name, parts):
    """As the first writers left a table: snapshots name their manifests, and there is one schema and one spec."""
    from pyiceberg.io.pyarrow import _pyarrow_to_schema_without_ids
    from pyiceberg.partitioning import PartitionField, PartitionSpec
    from pyiceberg.schema import assign_fresh_schema_ids

    schema = assign_fresh_schema_ids(_pyarrow_to_schema_without_ids(parts[0].schema))
    spec = PartitionSpec(PartitionField(schema.find_field("n").field_id, 1000, "identity", "n"))
    t = iceberg().create_table("ns." + name, schema, partition_spec=spec, properties={"format-version": "1"})
    for data in parts:
        t.append(data)

    def edit(metadata):
        for written, snapshot in zip(metadata["snapshots"], t.snapshots()):
            written["manifests"] = [manifest.manifest_path for manifest in snapshot.manifests(t.io)]
            for key in "manifest-list", "schema-id", "summary":
                del written[key]
        metadata["partition-spec"] = [{"name": "n", "transform": "identity", "source-id": t.spec().fields[0].source_id}]
        del metadata["schema"]["schema-id"]
        kept = "format-version location last-updated-ms last-column-id schema partition-spec snapshots current-snapshot-id"
        for key in set(metadata) - set(kept.split()):
            del metadata[key]

    edit_metadata(t, edit)
    return t


def round_snapshot_ids(t):
    """As a tool that reads JSON numbers as doubles writes them back."""
    import json, re
    edit_metadata(t, lambda metadata: re.sub(
        r'(snapshot-id": )(\d+)', lambda found: found[1] + "%.17e" % int(found[2]), json.dumps(metadata)))


def relative_table(name, parts, rounded=False):
    """Written with the warehouse file://WAREHOUSE, from the folder above it. Returns the table's folder."""
    import contextlib
    with contextlib.chdir(os.path.dirname(root)):
        t = iceberg().create_table("ns." + name, parts[0].schema, location="file://%s/ns/%s" % (os.path.basename(root), name))
        for data in parts:
            t.append(data)
        if rounded:
            round_snapshot_ids(t)
    return root + "/ns/" + name


def checkpoint_version_2(name):
    """Replaces a Delta table's log by a checkpoint whose files are in a sidecar, and an empty commit."""
    import json, pyarrow.parquet as pq
    log, (version, adds) = root + "/" + name + "/_delta_log", delta_add(name)
    actions = [json.loads(line) for commit in sorted(os.listdir(log)) for line in open(log + "/" + commit)]
    newest = {kind: action[kind] for action in actions for kind in ("protocol", "metaData") if kind in action}
    for features in "readerFeatures", "writerFeatures":
        newest["protocol"][features] = newest["protocol"].get(features, []) + ["v2Checkpoint"]
    newest["protocol"].update(minReaderVersion=3, minWriterVersion=7)
    for commit in os.listdir(log):
        os.remove(log + "/" + commit)
    os.makedirs(log + "/_sidecars")
    vector = pa.struct({"storageType": pa.string(), "pathOrInlineDv": pa.string(), "sizeInBytes": pa.int32(), "cardinality": pa.int64()})
    add = pa.struct({"path": pa.string(), "partitionValues": pa.map_(pa.string(), pa.string()), "size": pa.int64(),
        "modificationTime": pa.int64(), "dataChange": pa.bool_(), "stats": pa.string(), "deletionVector": vector})
    pq.write_table(pa.table({"add": pa.array(adds, add)}), log + "/_sidecars/a.parquet")
    sidecar = {"path": "a.parquet", "sizeInBytes": os.path.getsize(log + "/_sidecars/a.parquet"), "modificationTime": 1}
    lines = [{"checkpointMetadata": {"version": version}}, {"sidecar": sidecar}, *({k: v} for k, v in newest.items())]
    with open("%s/%020d.checkpoint.80a083e8-7026-4e79-81be-64bd76c43a11.json" % (log, version), "w") as file:
        file.write("".join(json.dumps(line) + "\n" for line in lines))
    delta_commit(name, version, [{"commitInfo": {}}])
