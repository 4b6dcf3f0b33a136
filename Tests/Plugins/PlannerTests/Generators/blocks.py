"""Splits a query into its WITH items, SELECT blocks and clauses, and puts it together again.

Expressions stay text, so that whatever a respelling does not touch reaches the engine as it was written. Keywords must
be in upper case, as the workloads write them.
"""

import functools
import re
from dataclasses import dataclass, field

CLAUSES = {"WHERE": "where", "GROUP BY": "group", "HAVING": "having", "ORDER BY": "order", "LIMIT": "limit"}
JOIN = r",|\b(?:(?:LEFT|RIGHT|FULL|CROSS|INNER) (?:OUTER )?)?JOIN\b"
RELATION = r"(?:LATERAL )?\w*(?:\(_*\))?"


@functools.cache
def masked(text):
    """The text at its length, with underscores for all that is inside quotes, brackets and CASE."""
    pieces, depth = [], 0
    for piece in re.split(r"('[^']*'|[()\[\]]|\bCASE\b|\bEND\b)", text):
        depth -= piece in (")", "]", "END")
        pieces.append("_" * len(piece) if depth or piece.startswith("'") else piece)
        depth += piece in ("(", "[", "CASE")
    # These words are parts of operators here.
    return re.sub(r"(BETWEEN .*? )AND\b", r"\1and", "".join(pieces)).replace("DISTINCT FROM", "DISTINCT from")


def split(text, pattern):
    """Pairs of a separator at the outermost level and the text after it. The first has no separator."""
    found = list(re.finditer(pattern, masked(text)))
    starts, ends = [0, *(m.end() for m in found)], [*(m.start() for m in found), len(text)]
    return list(zip(["", *(m[0] for m in found)], (text[start:end].strip() for start, end in zip(starts, ends))))


def listed(text):
    return [part for _, part in split(text, ",") if part]


def conjuncts(text):
    while re.fullmatch(r"\(_*\)", masked(text)) and not is_query(text[1:]):
        text = text[1:-1].strip()
    if re.search(r"\bOR\b", masked(text)):
        return [f"({text})"]
    parts = [part for _, part in split(text, r"\bAND\b") if part]
    return [own for part in parts for own in conjuncts(part)] if len(parts) > 1 else parts


def is_query(text):
    return re.match(r"\s*(SELECT|WITH)\b", text) is not None


@dataclass
class Relation:
    join: str
    """Empty for the first, or a comma, or JOIN with its kind."""
    source: str
    alias: str = ""
    columns: str = ""
    on: list = field(default_factory=list)
    using: str = ""

    @staticmethod
    def parse(join, text):
        parts = dict(split(text, r"\b(?:ON|USING)\b"))
        end = re.match(RELATION, masked(parts[""])).end()
        source = parts[""][:end]
        alias, columns = re.fullmatch(r"(?: AS)? ?(\w*) ?(\(.*\))?", parts[""][end:]).groups("")
        join = join.replace("OUTER ", "").replace("INNER ", "")
        alias = alias or (source if source.isidentifier() else "")
        return Relation(join, source, alias, columns, conjuncts(parts.get("ON", "")), parts.get("USING", ""))

    @property
    def is_subquery(self):
        return self.source.startswith("(") and is_query(self.source[1:])

    def __str__(self):
        alias = f" AS {self.alias}{self.columns}" if self.alias and self.alias != self.source else ""
        on = f" ON {' AND '.join(self.on)}" if self.on else f" USING {self.using}" if self.using else ""
        return f"{self.join} {self.source}{alias}{on}".strip()


@dataclass
class Block:
    """One SELECT. The last block of a union also has the union's ORDER BY and LIMIT."""

    operator: str
    select: list
    relations: list
    where: list
    group: list
    having: str = ""
    order: str = ""
    limit: str = ""

    @staticmethod
    def parse(operator, text):
        parts = dict(split(text, rf"\b(?:SELECT|FROM|{'|'.join(CLAUSES)})\b"))
        clauses = {name: parts.get(word, "") for word, name in CLAUSES.items()}
        clauses.update(where=conjuncts(clauses["where"]), group=listed(clauses["group"]))
        relations = [Relation.parse(*part) for part in split(parts["FROM"], JOIN)] if "FROM" in parts else []
        return Block(operator, listed(parts["SELECT"]), relations, **clauses)

    def __str__(self):
        clauses = {word: getattr(self, name) for word, name in CLAUSES.items()}
        clauses.update({"WHERE": " AND ".join(self.where), "GROUP BY": ", ".join(self.group)})
        clauses = {"SELECT": ", ".join(self.select), "FROM": " ".join(map(str, self.relations))} | clauses
        return " ".join([self.operator, *(f"{word} {text}" for word, text in clauses.items() if text)]).strip()


@dataclass
class Query:
    items: dict
    """The text after AS, with its parentheses, by name."""
    blocks: list
    is_recursive: bool = False

    @staticmethod
    def parse(text):
        text = " ".join(text.split())
        start = re.search(r"\bSELECT\b", masked(text)).start()
        items = dict(item.split(" AS ", 1) for item in listed(re.sub("^WITH (RECURSIVE )?", "", text[:start])))
        blocks = [Block.parse(*part) for part in split(text[start:], r"\bUNION(?: ALL)?\b")]
        return Query(items, blocks, text.startswith("WITH RECURSIVE"))

    def __str__(self):
        items = ", ".join(f"{name} AS {text}" for name, text in self.items.items())
        head = [f"WITH {'RECURSIVE ' * self.is_recursive}{items}"] if items else []
        return " ".join([*head, *map(str, self.blocks)])


def change_blocks(text, change):
    """Calls `change` for each block in the text, innermost first, and returns the changed text."""
    if "SELECT" not in text:
        return text
    hidden = re.sub(r"'[^']*'", lambda literal: "_" * len(literal[0]), text)
    pieces, depth, start = [], 0, 0
    for bracket in re.finditer(r"[()]", hidden):
        depth += 1 if bracket[0] == "(" else -1
        if bracket[0] == "(" and depth == 1:
            pieces.append(text[start : bracket.end()])
            start = bracket.end()
        elif depth == 0:
            pieces.append(change_blocks(text[start : bracket.start()], change))
            start = bracket.start()
    text = "".join(pieces) + text[start:]
    if not is_query(text):
        return text
    query = Query.parse(text)
    for block in query.blocks:
        change(block)
    return str(query)
