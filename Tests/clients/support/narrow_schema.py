"""Relations whose keys have many types, as SQL that Leibrix and PostgreSQL both take.

Every row has two key numbers. `kn` is its own, and `pn` is that of its parents, so any relation joins any other, with
about two partners for each row. The columns k0, p0, k1, p1 and so on hold those numbers in the types of a round.
"""

import random
from dataclasses import dataclass

# A table is accelerated from 200,000 rows. These fill one row group, and leave the second one unsealed.
LARGE_ROWS, ROOT_ROWS, KEY_NUMBERS, GRADES, AUTHORS = 204_000, 3_000, 100_003, 1_000, 50_021
# A firm has four roots. Each of the first few has one with the key 0, 1 or NULL. The large firm has all from 1,800 on.
UNUSUAL_FIRMS, LARGE_FIRM = 12, 450
HIDDEN = "v % 7 = 3"


@dataclass(frozen=True)
class KeyType:
    """Two types, each with an expression that makes its value of the number `#`."""

    first: tuple[str, str]
    second: tuple[str, str]


# Some values of a second type would equal a first one only after a lossy conversion.
NEAR_MISS = "CASE WHEN # % 50 = 7 THEN {} ELSE 0 END"
KEY_TYPES = {
    "integers": KeyType(("int", "#"), ("bigint", "# + " + NEAR_MISS.format(2**32))),
    "uuid": KeyType(("uuid", "md5(#::text)"), ("uuid", "md5(#::text)")),
    "texts": KeyType(("text", "'a shared beginning ' || #"), ("varchar(40)", "'a shared beginning ' || #")),
    "decimals": KeyType(("numeric(12, 1)", "# * 0.5"), ("numeric(14, 3)", "# * 0.5 + " + NEAR_MISS.format(0.001))),
    "times": KeyType(
        ("date", "date '1900-01-01' + #"),
        ("timestamp", f"date '1900-01-01' + # + interval '1 second' * {NEAR_MISS.format(1)}"),
    ),
    "floats": KeyType(
        ("float8", "CASE # WHEN 1 THEN 'NaN'::float8 ELSE # END"),
        ("float4", "CASE # WHEN 0 THEN '-0'::float8 WHEN 1 THEN 'NaN'::float8 ELSE # END"),
    ),
    "char": KeyType(("char(8)", "'c' || #"), ("char(14)", "'c' || #")),
    "intervals": KeyType(("interval", "# * interval '1 day'"), ("interval", "# * interval '24 hours'")),
    "numerics": KeyType(("numeric", "#"), ("numeric", "#::numeric(12, 2)")),
}


def enum_types() -> list[str]:
    """Two types with the same labels in opposite orders."""
    labels = [f"'g{number}'" for number in range(GRADES)]
    return [f"CREATE TYPE {name} AS ENUM ({', '.join(labels[::step])})" for name, step in (("grade", 1), ("tier", -1))]


@dataclass(frozen=True)
class Relation:
    name: str
    form: str
    is_large: bool
    key_types: list[KeyType]
    # Relations differ by it in their rows, and in which of the two types their own keys have.
    salt: int

    def columns(self) -> dict[str, tuple[str, str]]:
        """The type of each column, and its value in terms of `id`, `kn` and `pn`."""
        columns = {
            "id": ("int", "id"),
            "kn": ("int", "kn"),
            "pn": ("int", "pn"),
            "v": ("int", f"(id * 37 + id / 100 + {self.salt}) % 100"),
            "grade": ("grade", f"'g' || id % {GRADES}"),
        }
        if self.is_large:
            columns["author"] = "int", f"id % {AUTHORS}"
        else:
            columns["firm"] = "int", f"least(id / 4, {LARGE_FIRM})"
            columns["tier"] = "tier", f"'g' || id * 3 % {GRADES}"
        columns["made"] = "timestamp", "timestamp '2026-01-01' + id % 4 * interval '17 hours'"
        for place, key in enumerate(self.key_types):
            own, parent = (key.second, key.first) if self.salt % 2 else (key.first, key.second)
            columns[f"k{place}"] = own[0], own[1].replace("#", "kn")
            if self.is_large:
                columns[f"p{place}"] = parent[0], parent[1].replace("#", "pn")
        return columns

    def definition(self) -> str:
        columns = ", ".join(f"{name} {kind}" for name, (kind, _) in self.columns().items())
        return f"CREATE TABLE {self.name} ({columns}, PRIMARY KEY (id))"

    def indexed_columns(self) -> list[str]:
        keys = ["author", "grade", *(f"p{place}" for place in range(len(self.key_types)))]
        return keys if self.is_large else ["firm"]

    def insert(self, first: int, last: int, parent: str | None = None) -> str:
        own = f"id::bigint * 7919 % {KEY_NUMBERS}"
        if self.is_large:
            own = f"CASE WHEN id % 4001 <> 5 THEN {own} END"
        else:
            own = f"CASE WHEN id % 4 = 0 AND id / 4 < {UNUSUAL_FIRMS} THEN nullif(id / 4 % 3, 2) ELSE {own} END"
        parent = parent or f"CASE WHEN id % 4001 <> 9 THEN (id::bigint * 48271 + {self.salt}) % {KEY_NUMBERS} END"
        values = ", ".join(f"({value})::{kind}" for kind, value in self.columns().values())
        numbers = f"SELECT id, ({own})::int AS kn, ({parent})::int AS pn FROM generate_series({first}, {last}) s(id)"
        return f"INSERT INTO {self.name} SELECT {values} FROM ({numbers}) numbers"

    def fill(self) -> str:
        return self.insert(0, (LARGE_ROWS if self.is_large else ROOT_ROWS) - 1)

    def changes(self, draw: random.Random, firm: int, serial: int) -> list[str]:
        """Writes to rows that the firm reaches. The last marks row 0 with the serial number, to be waited for."""
        root = firm * 4 + draw.randint(1, 3)
        number = root * 7919 % KEY_NUMBERS
        prefix = "p" if self.is_large else "k"
        moved = ", ".join(
            f"{name} = ({value.replace(prefix + 'n', f'({number + (not self.is_large)})')})::{kind}"
            for name, (kind, value) in self.columns().items()
            if name[0] == prefix
        )
        row = draw.randrange(1, LARGE_ROWS) if self.is_large else root
        changes = [f"UPDATE {self.name} SET {moved} WHERE id = {row}"]
        if self.is_large:
            changes += [
                self.insert(LARGE_ROWS + 2 * serial, LARGE_ROWS + 2 * serial + 1, str(number)),
                f"UPDATE {self.name} SET v = (v + 41) % 100 WHERE pn = {number} AND id > 0",
                f"DELETE FROM {self.name} WHERE pn = {number} AND id % 3 = 1",
            ]
        return [*draw.sample(changes, min(len(changes), 3)), f"UPDATE {self.name} SET v = {100 + serial} WHERE id = 0"]
