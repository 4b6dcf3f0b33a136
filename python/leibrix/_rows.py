"""Rows to and from the library, by the Arrow C Data Interface."""

from __future__ import annotations

import ctypes
import sys
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeAlias

import pyarrow as pa

from ._native import Handle, call

if TYPE_CHECKING:
    import pandas
    import polars

# Room for the two C structs, which only pyarrow and the library look into.
_ArrowSchema = ctypes.c_int64 * 9
_ArrowArray = ctypes.c_int64 * 10
_capsule_pointer = ctypes.PYFUNCTYPE(ctypes.c_void_p, ctypes.py_object, ctypes.c_char_p)(
    ("PyCapsule_GetPointer", ctypes.pythonapi)
)


class ArrowStreamExportable(Protocol):
    def __arrow_c_stream__(self, requested_schema: Any = None) -> object: ...


#: A pyarrow table, batch or reader, a pandas or polars DataFrame, a dict of columns, or a list of dicts.
Pushable: TypeAlias = ArrowStreamExportable | Mapping[str, Sequence[object]] | Sequence[Mapping[str, object]]


class Result:
    """Rows in memory. They stay valid after the database is closed."""

    def __init__(self, table: pa.Table) -> None:
        self._table = table

    def to_arrow(self) -> pa.Table:
        return self._table

    def to_pandas(self) -> pandas.DataFrame:
        return self._table.to_pandas()

    def to_polars(self) -> polars.DataFrame:
        import polars

        return polars.DataFrame(self._table)

    def to_dicts(self) -> list[dict[str, Any]]:
        return list(self._table.to_pylist())

    def to_tuples(self) -> list[tuple[Any, ...]]:
        return list(zip(*(column.to_pylist() for column in self._table.columns)))

    def __arrow_c_stream__(self, requested_schema: Any = None) -> object:
        return self._table.__arrow_c_stream__(requested_schema)

    def __len__(self) -> int:
        return len(self._table)

    def __repr__(self) -> str:
        return f"<leibrix.Result: {len(self)} rows of {', '.join(self._table.column_names)}>"


class Capsule:
    """An argument that points into a capsule, and keeps it alive."""

    def __init__(self, capsule: object, name: bytes) -> None:
        self._capsule = capsule
        self._as_parameter_ = ctypes.c_void_p(_capsule_pointer(capsule, name))


def arrow_stream(rows: Pushable) -> Capsule:
    pandas = sys.modules.get("pandas")
    table: Any = rows
    if pandas and isinstance(rows, pandas.DataFrame):
        # An index without a name only numbers the rows.
        table = pa.Table.from_pandas(rows, preserve_index=any(table.index.names))
    elif isinstance(rows, Mapping):
        table = pa.table(dict(rows))
    elif isinstance(rows, Sequence) and all(isinstance(row, Mapping) for row in rows):
        # Table.from_pylist would drop the keys that the first row lacks.
        names = dict.fromkeys(name for row in rows for name in row)
        table = pa.table({name: [row.get(name) for row in rows] for name in names})
    elif not hasattr(rows, "__arrow_c_stream__"):
        raise TypeError(f"cannot push this {type(rows).__name__}: give Arrow data, a DataFrame, or dicts")
    return Capsule(table.__arrow_c_stream__(), b"arrow_array_stream")


def parameter_batch(values: Sequence[object]) -> Handle | None:
    if not values:
        return None
    # Like a literal, a small int is an INTEGER: many functions take no BIGINT.
    columns = [pa.array([value], pa.int32() if type(value) is int and abs(value) < 2**31 else None) for value in values]
    schema, array = pa.record_batch(columns, [""] * len(values)).__arrow_c_array__()
    return Handle("batch", "batch_import", Capsule(array, b"arrow_array"), Capsule(schema, b"arrow_schema"))


def read_schema(function: str, *arguments: object) -> pa.Schema:
    exported = _ArrowSchema()
    call("schema_export", Handle("schema", function, *arguments), exported)
    return pa.Schema._import_from_c(ctypes.addressof(exported))


def read_batch(batch: Handle, schema: pa.Schema) -> pa.RecordBatch:
    exported = _ArrowArray()
    call("batch_export", batch, exported, None)
    return pa.RecordBatch._import_from_c(ctypes.addressof(exported), schema)
