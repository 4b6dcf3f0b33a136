"""The last 0.5% of a large table's rows, which arrive during a run, in their order. DuckDB gets each change at once."""

import os
import random
from pathlib import Path

import duckdb

from .lake import quoted
from .peers import DuckDB

GROWING_ROWS_MIN, LATE_SHARE = 20_000, 0.005
RECENT_SHARE, RECENT_UPDATES = 0.02, 10
STATUSES_MAX = 7


class Arrivals:
    def __init__(self, name: str, generated: Path, folder: Path) -> None:
        """Writes the first rows to `folder`, for DuckDB, and to its `lake`, for the server."""
        self.name, self._source, self._files = name, quoted(generated / f"{name}.parquet"), folder / "lake" / name
        rows = int(duckdb.sql(f"SELECT count(*) FROM {self._source}").fetchall()[0][0])
        self.late_rows = int(rows * LATE_SHARE) if rows >= GROWING_ROWS_MIN else 0
        self._first_rows = self._next_row = rows - self.late_rows
        self.types: dict[str, str] = {row[0]: row[1] for row in duckdb.sql(f"DESCRIBE FROM {self._source}").fetchall()}
        self._files.mkdir(parents=True)
        duckdb.sql(f"COPY (FROM {self._source} LIMIT {self._first_rows}) TO {quoted(folder / f'{name}.parquet')}")
        os.link(folder / f"{name}.parquet", self._files / "0.parquet")
        self._status = self._find_status() if "id" in self.types else None

    def _find_status(self) -> tuple[str, list[str]] | None:
        """The last text column with few values, and those."""
        late = f"(FROM {self._source} OFFSET {self._first_rows})"
        for column, kind in reversed(self.types.items()):
            if kind == "VARCHAR" and not column.endswith("id"):
                words = duckdb.sql(f'SELECT DISTINCT "{column}" AS w FROM {late} WHERE w IS NOT NULL').fetchall()
                if 1 < len(words) <= STATUSES_MAX:
                    return column, sorted(word for (word,) in words)
        return None

    def _take(self, peer: DuckDB, parts: int) -> str:
        count = max(1, self.late_rows // parts)
        rows = f"(FROM {self._source} LIMIT {count} OFFSET {self._next_row})"
        self._next_row += count
        peer.execute(f"INSERT INTO {self.name} {rows}")
        return rows

    def next_file(self, peer: DuckDB, parts: int) -> list[str]:
        """Adds one of `parts` files. Returns the server's statements."""
        rows = self._take(peer, parts)
        peer.execute(f"COPY {rows} TO {quoted(self._files / f'{self._next_row}.parquet')}")
        return [f"REFRESH DATASET {self.name}"]

    def next_writes(self, peer: DuckDB, parts: int, draw: random.Random) -> list[str]:
        """One of `parts` inserts. A status also changes in some recent rows, and in one of any age."""
        columns = [
            f"""'{{' || array_to_string("{name}", ',') || '}}'""" if kind.endswith("[]") else f'"{name}"'
            for name, kind in self.types.items()
        ]
        rows = peer.texts(f"SELECT {', '.join(columns)} FROM {self._take(peer, parts)}")
        values = [", ".join("NULL" if cell is None else quoted(cell) for cell in row) for row in rows]
        writes = [f"INSERT INTO {self.name} VALUES ({'), ('.join(values)})"] if rows else []
        if self._status:
            (column, words), end = self._status, self._first_rows
            places = *draw.sample(range(int(end * (1 - RECENT_SHARE)), end), RECENT_UPDATES), draw.randrange(end)
            found = peer.texts(f"SELECT id FROM {self._source} WHERE file_row_number IN {places}")
            ids = ", ".join(quoted(row[0]) for row in found)
            writes.append(f'UPDATE {self.name} SET "{column}" = {quoted(draw.choice(words))} WHERE id IN ({ids})')
            peer.execute(writes[-1])
        return writes
