"""The product's own lists of types, operators and functions, and the cases that are made of each entry."""

import re
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path

import call_samples
from lakes import root
from value_samples import (
    CATALOG_VALUES,
    ENGINE_NAMES,
    ENGINE_VALUES,
    POLYMORPHIC,
    TYPE_FORMS,
    VALUE_FORMS,
    VALUES,
    WITHOUT_INPUT,
)

ALL_VALUES = VALUES | ENGINE_VALUES
# As in scripts/function-reference.
INTERNAL = re.compile(r"_|lbx_|icu_collate_|duckdb_|pragma_")
TABLE_FUNCTIONS = {"generate_series", "range", "unnest", "json_each", "json_tree"}
ARGUMENT = re.compile(r"\{(" + "|".join(map(re.escape, ALL_VALUES)) + r")(?::((?:[^{}]|\{[^{}]*\})*))?\}")
TYPE_NAME = (
    "(SELECT CASE WHEN typname ~ '^_' THEN substr(typname, 2) || '[]' ELSE typname END FROM pg_type WHERE oid = {})"
)


@dataclass(frozen=True)
class Case:
    """An expression. `form` has a {0}, {1} … for each argument, which is a type and a value."""

    form: str
    arguments: tuple
    # scalar, aggregate, window or set
    shape: str = "scalar"
    # PostgreSQL does not have it, or its answer tells of the server.
    is_own: bool = False
    # Only of an own case: repeats must differ.
    varies: bool = False
    # The analyzer knows the function, but the product does not say that it has it.
    is_optional: bool = False

    def text(self, operands):
        return re.sub(r"\{(\d+)\}", lambda found: operands[int(found[1])], self.form)

    @property
    def label(self):
        """What known_differences.txt calls it. An edge case shows its value."""
        edges = [
            f"{kind} '{value}'" if value in ALL_VALUES.get(kind, [])[2:] else kind for kind, value in self.arguments
        ]
        return self.text(edges)


def with_values(types, chosen=None):
    """Gives arguments of one type its ordinary values in turn, unless values are `chosen` for the type."""
    seen, arguments = Counter(), []
    for kind in types:
        own = (chosen or {}).get(kind, [])
        arguments.append((kind, own[seen[kind]] if seen[kind] < len(own) else ALL_VALUES[kind][min(seen[kind], 1)]))
        seen[kind] += 1
    return tuple(arguments)


def parsed(form):
    """The form with numbered arguments, and those."""
    found = ARGUMENT.findall(form)
    ordinary = with_values([kind for kind, _ in found])
    numbers = iter(range(len(found)))
    numbered = ARGUMENT.sub(lambda _: f"{{{next(numbers)}}}", form)
    return numbered, tuple((kind, value or default) for (kind, value), (_, default) in zip(found, ordinary))


def instances(types):
    """The lists of types with samples that a signature stands for."""
    found = []
    for row in POLYMORPHIC:
        roles = [re.sub(r"^any(compatible)?(nonarray)?", "", kind) or "element" for kind in types]
        actual = [row.get(role) if kind.startswith("any") else kind for kind, role in zip(types, roles)]
        if all(kind in VALUES for kind in actual) and actual not in found:
            found.append(actual)
    return found


def types(product, judge):
    """A type is listed if a table can have a column of it, under any name that either catalog has for it."""
    names = "SELECT typname FROM pg_catalog.pg_type WHERE typtype IN ('b', 'r', 'm') AND typname !~ '^_'"
    engine = "SELECT lower(logical_type) FROM duckdb_types() WHERE internal"
    listed = {name for (name,) in product.must(f"{names} UNION {engine}")}
    casts = defaultdict(list)
    for source, target in judge.must(
        f"SELECT {TYPE_NAME.format('castsource')}, {TYPE_NAME.format('casttarget')} FROM pg_cast"
    ):
        if target in VALUES and target not in (source, "text") and not target.startswith("reg"):
            casts[source].append(f"CAST({{0}} AS {target})")
    entries = {}
    for name in sorted(listed - ALL_VALUES.keys() - CATALOG_VALUES.keys() - WITHOUT_INPUT):
        if (
            name.upper() not in ENGINE_NAMES
            and not product.ask(f"CREATE TEMP TABLE probe (c {name}); DROP TABLE probe").state
        ):
            entries[f"type {name}"] = []
    for name, values in ALL_VALUES.items():
        if name.startswith("reg"):
            # They are compared as the numbers of objects, which differ between servers.
            entries[f"type {name}"] = [Case(form, with_values([name])) for form in VALUE_FORMS[:2]]
            continue
        cases = [(form, with_values([name, name])) for form in TYPE_FORMS]
        for value in values[:1] + values[2:]:
            cases.append(("{0} = {1}", ((name, value), (name, value))))
            for form in VALUE_FORMS + casts[name]:
                cases.append((form, ((name, value), (name, values[1]))[: 2 if "{1}" in form else 1]))
        entries[f"type {name}"] = [Case(form, arguments, is_own=name in ENGINE_VALUES) for form, arguments in cases]
    for name, value in CATALOG_VALUES.items():
        entries[f"type {name}"] = [Case(form, ((name, value),)) for form in ("CAST({0} AS text)", "{0} IS NULL")]
    return entries


def written(name, shape="scalar", is_own=False):
    """The cases of a function or an operator that call_samples.py spells out."""
    cases = []
    for form in call_samples.FORMS.get(name, []):
        text, arguments = parsed(form.replace("@", name))
        own = is_own or name in call_samples.OWN
        cases.append(Case(text, arguments, "window" if " OVER " in form else shape, own, name in call_samples.VARYING))
    return cases


def operators(product, judge, catalog):
    """The analyzer knows all of PostgreSQL's. The engine's catalog has more; those with a backtick are internal."""
    entries = defaultdict(list)
    query = f"SELECT oprname, {TYPE_NAME.format('oprleft')}, {TYPE_NAME.format('oprright')} FROM pg_operator"
    for name, left, right in judge.must(query):
        form = f"{{0}} {name} {{1}}" if left else f"{name} {{0}}"
        for actual in instances([left, right] if left else [right]):
            entries[f"operator {name}"].append(Case(form, with_values(actual)))
    listed = {name for (name,) in product.must("SELECT DISTINCT oprname FROM pg_catalog.pg_operator")}
    for name in listed | {name for name in catalog if re.fullmatch(r"[^\w`]+", name)}:
        if name not in call_samples.UNCALLED:
            entries[f"operator {name}"] += written(name, is_own=True)
    # Its left side is a row, which no ordinary value stands for.
    entries["operator #="] = written("#=")
    return entries


def call(name, count, shape):
    text = f'"{name}"' if name in ("extract", "position", "overlay", "substring", "normalize") else name
    return f"{text}({', '.join(f'{{{place}}}' for place in range(count))})" + " OVER (ORDER BY id)" * (
        shape == "window"
    )


def postgres_overloads(judge):
    """By name: the shape, the argument types, and whether it is volatile."""
    argument = "CASE WHEN place = pronargs AND provariadic <> 0 THEN provariadic ELSE kind END"
    query = f"""
        SELECT proname, CASE WHEN prokind = 'a' THEN 'aggregate' WHEN prokind = 'w' THEN 'window'
                WHEN proretset THEN 'set' ELSE 'scalar' END,
            array_to_string(ARRAY(
                SELECT {TYPE_NAME.format(argument)}
                FROM unnest(proargtypes::oid[]) WITH ORDINALITY a(kind, place) ORDER BY place), ' '), provolatile = 'v'
        FROM pg_proc WHERE oid NOT IN (SELECT aggfnoid FROM pg_aggregate WHERE aggkind <> 'n')"""
    overloads = defaultdict(list)
    for name, shape, arguments, is_volatile in judge.must(query):
        overloads[name].append((shape, arguments.split(), is_volatile == "t"))
    return overloads


def engine_catalog(product):
    """By name: the shape, and the argument types of each overload, which a macro does not tell."""
    query = """
        SELECT DISTINCT function_name, function_type, schema_name,
            coalesce(array_to_string(parameter_types || CASE WHEN varargs IS NOT NULL THEN [varargs] END, ';'), ''),
            len(parameters)
        FROM duckdb_functions() WHERE function_type <> 'pragma'"""
    catalog = defaultdict(list)
    for name, kind, schema, arguments, count in product.must(query):
        if INTERNAL.match(name) or kind.startswith("table") and schema != "pg_catalog" and name not in TABLE_FUNCTIONS:
            continue
        shape = "set" if kind.startswith("table") else "aggregate" if kind == "aggregate" else "scalar"
        is_typed = "macro" not in kind or count == "0"
        catalog[name].append(
            (shape, [ENGINE_NAMES.get(one) for one in arguments.split(";") if one] if is_typed else [None])
        )
    return catalog


def functions(judge, catalog):
    """Those of the engine's catalog, and those that the analyzer knows, which may be translated to others."""
    facts = Path(root, "Sources/SQL/Analyzer/Facts/PostgresFacts+Signatures.swift").read_text()
    analyzed = set(re.findall(r"(?:^ +|; )([a-z]\w*) \d", facts, re.M))
    overloads, entries = postgres_overloads(judge), {}
    for name in sorted(({name for name in catalog if name.isidentifier()} | analyzed) - call_samples.UNCALLED.keys()):
        chosen, is_listed = call_samples.ARGUMENTS.get(name), name in catalog
        shapes = [shape for shape, *_ in overloads[name] + catalog.get(name, [])]
        shape = "aggregate" if name in call_samples.AGGREGATING else (shapes or ["scalar"])[0]
        cases = written(name, shape, is_own=not overloads[name])
        flags = {
            "is_own": name in call_samples.OWN,
            "varies": name in call_samples.VARYING,
            "is_optional": not is_listed,
        }
        for shape, signature, is_volatile in overloads[name] if not cases else []:
            for actual in instances(signature) if is_listed or not is_volatile else []:
                cases.append(Case(call(name, len(actual), shape), with_values(actual, chosen), shape, **flags))
        if not cases and not overloads[name]:
            # Some have hundreds of overloads. One of each length is taken, and then the first few.
            usable = [(shape, actual) for shape, actual in catalog.get(name, []) if all(actual)]
            picked = {len(actual): (shape, actual) for shape, actual in usable}
            for shape, actual in picked.values():
                cases.append(
                    Case(call(name, len(actual), shape), with_values(actual, chosen), shape, **flags | {"is_own": True})
                )
        if cases or is_listed:
            entries[f"function {name}"] = cases
    return entries


def expression_entries(product, judge):
    """The cases of each entry, by its name. An entry without a sample has none."""
    catalog = engine_catalog(product)
    return types(product, judge) | operators(product, judge, catalog) | functions(judge, catalog)
