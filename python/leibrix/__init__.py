"""Leibrix in this process: SQL over lake datasets, tables and streams, with Arrow in and out."""

from ._database import Database, open
from ._native import DatabaseWarning, Error, version
from ._rows import Pushable, Result
from ._stream import Stream

__version__: str = version()
__all__ = ["Database", "DatabaseWarning", "Error", "Pushable", "Result", "Stream", "open"]
