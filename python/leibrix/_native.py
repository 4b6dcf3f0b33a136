"""Loads libleibrix.so and calls it. ctypes releases the GIL during every call."""

import ctypes
import os
from ctypes import byref, c_bool, c_char_p, c_void_p
from pathlib import Path

_BUNDLED = Path(__file__).parent / "_runtime/lib/libleibrix.so"
# RTLD_LOCAL keeps our DuckDB apart from that of the duckdb package.
_library = ctypes.CDLL(os.environ.get("LIBLEIBRIX_PATH") or str(_BUNDLED), mode=os.RTLD_LOCAL)
for _name in "version", "last_error", "last_error_code", "last_error_sqlstate", "last_error_hint":
    getattr(_library, f"leibrix_{_name}").restype = c_char_p
_library.leibrix_is_closed.restype = _library.leibrix_stream_is_active.restype = c_bool
_library.leibrix_result_num_batches.restype = ctypes.c_int64

# The process that first used the library. Its threads do not exist in a forked child.
_owner: int | None = None


class Error(Exception):
    """An error of the database, with a stable `code` such as "LBX-1001", an SQLSTATE and usually a hint."""

    #: After a failed push: how many of the leading rows the source has taken.
    rows_pushed: int = 0

    def __init__(self, code: str, sqlstate: str, message: str, hint: str) -> None:
        super().__init__(code, sqlstate, message, hint)
        self.code, self.sqlstate, self.message, self.hint = code, sqlstate, message, hint

    def __str__(self) -> str:
        return f"{self.code}: {self.message}" + (f"\nHint: {self.hint}" if self.hint else "")


class DatabaseWarning(UserWarning):
    """A warning of a statement, such as that it has read a stale dataset."""


def version() -> str:
    return str(_library.leibrix_version().decode())


def is_forked() -> bool:
    return _owner not in (None, os.getpid())


def _argument(value: object) -> object:
    if isinstance(value, int):
        if not -(2**63) <= value < 2**63:
            raise OverflowError(f"{value} does not fit 64 bits")
        return ctypes.c_int64(value)
    return value


def encode(text: str) -> bytes:
    """A C string. Unlike ctypes, this refuses numbers, which would be taken for addresses."""
    encoded = str.encode(text)
    if b"\0" in encoded:
        raise Error("LBX-2001", "22021", "a string contains a NUL character", "Pass such values as parameters.")
    return encoded


def get(name: str, *arguments: object) -> int:
    """Returns what the function leibrix_NAME returns. An int is passed as int64_t."""
    global _owner
    if is_forked():
        raise Error("LBX-0002", "0A000", "leibrix was in use when this process was forked", "Start it with 'spawn'.")
    _owner = _owner or os.getpid()
    return int(getattr(_library, f"leibrix_{name}")(*map(_argument, arguments)))


def call(name: str, *arguments: object) -> None:
    """Calls a function that returns a status."""
    if get(name, *arguments) != 0:
        parts = (getattr(_library, f"leibrix_last_error{part}")() for part in ("_code", "_sqlstate", "", "_hint"))
        raise Error(*(part.decode() for part in parts))


class Handle:
    """The output of a function. It is freed with the last reference, so never during a call on another thread."""

    def __init__(self, kind: str, function: str, *arguments: object) -> None:
        self._as_parameter_ = c_void_p()
        self._free = getattr(_library, f"leibrix_{kind}_free")
        # Module globals may be gone when __del__ runs at exit.
        self._getpid, self._pid = os.getpid, os.getpid()
        call(function, *arguments, byref(self._as_parameter_))

    def __bool__(self) -> bool:
        return bool(self._as_parameter_)

    def __del__(self) -> None:
        if self._getpid() == self._pid:
            self._free(self._as_parameter_)


def text(function: str, *arguments: object) -> str:
    """Calls a function whose output is a string."""
    string = Handle("string", function, *arguments)
    return ctypes.string_at(string._as_parameter_).decode()
