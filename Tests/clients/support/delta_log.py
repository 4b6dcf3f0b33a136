"""Delta tables as dictionaries of files, for features and sizes that no writer here produces."""

import json

from imports import encoded


def commit(version, *actions):
    return {f"_delta_log/{version:020}.json": "".join(json.dumps(action) + "\n" for action in actions).encode()}


def field(name, kind, **metadata):
    return {"name": name, "type": kind, "nullable": True, "metadata": metadata}


def definition(fields, features=None):
    protocol = {"minReaderVersion": 1, "minWriterVersion": 2}
    if features:
        protocol = {
            "minReaderVersion": 3,
            "minWriterVersion": 7,
            "readerFeatures": features,
            "writerFeatures": features,
        }
    schema = json.dumps({"type": "struct", "fields": fields})
    return {"protocol": protocol}, {
        "metaData": {
            "id": "t",
            "format": {"provider": "parquet", "options": {}},
            "partitionColumns": [],
            "configuration": {},
            "schemaString": schema,
        }
    }


def append(version, rows, *actions):
    name, content = f"part-{version}.parquet", encoded(rows)
    add = {
        "path": name,
        "size": len(content),
        "partitionValues": {},
        "modificationTime": version + 1,
        "dataChange": True,
        "stats": json.dumps({"numRecords": len(rows)}),
    }
    return {name: content} | commit(version, *actions, {"add": add})
