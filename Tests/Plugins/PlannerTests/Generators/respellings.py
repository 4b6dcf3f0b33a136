"""Other ways to ask the same question, as ORMs, BI tools and dbt spell it.

They come from what those tools emit, and not from the planner's rules. Keep it so: a respelling that is written for a
rule measures nothing. Each changes every place that it can, and returns the text as it was if there is none.
"""

import re
from dataclasses import dataclass, field

from blocks import Block, Query, Relation, change_blocks, listed, masked, split

COLUMN = r"(?:[a-z_]\w*\.)?[a-z_]\w*"
LITERAL = r"(?:DATE |TIMESTAMP )?'[^']*'|\d+"
COMPARISON = rf"({COLUMN}) (=|<>|<=|>=|<|>) ({LITERAL})"
IN_LIST = rf"({COLUMN}) IN \(((?:{LITERAL})(?:, (?:{LITERAL}))*)\)"
# A dataset that no statement reads. Each of these columns is unique in it.
NOTES = "notes"
NOTE_KEYS = {"integer": "note_number", "bigint": "note_number", "text": "note_code", "uuid": "note_uuid"}

RESPELLINGS = {}


@dataclass
class Context:
    """What one statement's respellings know, and the views that they need."""

    tables: dict
    """The type of each column, by dataset."""
    own_views: dict
    prefix: str
    views: dict = field(default_factory=dict)
    names: int = 0

    def name(self, word):
        self.names += 1
        return f"{word}_{self.names}"

    def view(self, text):
        name = self.name(self.prefix)
        self.views[name] = text
        return name

    def type_of(self, column):
        """None unless all columns of that name have one type."""
        types = {columns.get(column.split(".")[-1]) for columns in self.tables.values()} - {None}
        return types.pop() if len(types) == 1 else None

    def datasets(self, block):
        return [relation for relation in block.relations if relation.source in self.tables]

    def comparisons(self, conditions):
        """The place, column, operator, literal and type of each comparison of a column with a literal."""
        found = ((place, re.fullmatch(COMPARISON, text)) for place, text in enumerate(conditions))
        return [(place, *m.groups(), self.type_of(m[1])) for place, m in found if m and self.type_of(m[1])]


def of_statement(function):
    RESPELLINGS[function.__name__] = function
    return function


def of_block(function):
    RESPELLINGS[function.__name__] = lambda text, context: change_blocks(text, lambda block: function(block, context))
    return function


def has_star(block):
    return "*" in block.select


def keeps_rows(block):
    """Whether a condition means the same in WHERE as in an inner join's ON."""
    return not any(relation.join in ("RIGHT JOIN", "FULL JOIN") or relation.using for relation in block.relations)


def has_commas(block):
    return any(relation.join == "," for relation in block.relations)


def column_names(text):
    """The words that are neither literals, keywords, functions nor types, with their qualifiers."""
    return re.findall(rf"(?<![\w.:])({COLUMN})(?![\w(.])", re.sub(r"'[^']*'", "''", text))


def take_filters(block, relation, context):
    """Removes and returns the conditions of WHERE that read this dataset alone."""
    if relation.join == "LEFT JOIN" or not keeps_rows(block):
        return []
    columns = context.tables[relation.source]
    own = {*columns, *(f"{relation.alias}.{column}" for column in columns)}
    taken = [text for text in block.where if column_names(text) and own.issuperset(column_names(text))]
    block.where = [text for text in block.where if text not in taken]
    return taken


# Around the statement and its parts.


@of_statement
def outer_subquery(text, context):
    """Metabase, Superset and Tableau wrap a user's SQL."""
    return f"SELECT * FROM ({text}) AS {context.name('source')} LIMIT 1048575"


@of_statement
def final_item(text, context):
    """The last step of a dbt model."""
    query, name = Query.parse(text), context.name("final")
    query.items[name] = f"({Query({}, query.blocks)})"
    query.blocks = Query.parse(f"SELECT * FROM {name}").blocks
    return str(query)


@of_statement
def whole_view(text, context):
    return f"SELECT * FROM {context.view(text)}"


@of_statement
def import_items(text, context):
    """A dbt model begins with one WITH item for each relation that it reads."""
    items = {}

    def change(block):
        for relation in block.relations:
            if relation.source in context.tables or relation.source in context.own_views:
                relation.source = items.setdefault(relation.source, context.name(relation.source))

    query = Query.parse(change_blocks(text, change))
    query.items = {name: f"(SELECT * FROM {source})" for source, name in items.items()} | query.items
    return str(query)


@of_block
def staging_views(block, context):
    """A staging model of dbt casts each column, mostly to the type that it has."""
    for relation in context.datasets(block):
        casts = (f"CAST({name} AS {type}) AS {name}" for name, type in context.tables[relation.source].items())
        relation.source = context.view(f"SELECT {', '.join(casts)} FROM {relation.source}")


@of_block
def table_subqueries(block, context):
    """Power BI and Cube put each table into a subquery."""
    for relation in context.datasets(block):
        relation.source = f"(SELECT {', '.join(context.tables[relation.source])} FROM {relation.source})"


@of_block
def views_written_out(block, context):
    for relation in block.relations:
        if relation.source in context.own_views:
            relation.source = f"({context.own_views[relation.source]})"


@of_statement
def items_as_subqueries(text, context):
    """For tools that write no WITH. An item that is read twice is copied."""
    query = Query.parse(text)
    if query.is_recursive or any(not item.startswith("(") for item in query.items.values()):
        return text

    def change(block):
        for relation in block.relations:
            if relation.source in query.items:
                relation.source = change_blocks(query.items[relation.source], change)

    return change_blocks(str(Query({}, query.blocks)), change)


@of_statement
def subqueries_as_items(text, context):
    """Only those in the statement's own FROM, since they cannot be correlated."""
    query = Query.parse(text)
    for relation in (relation for block in query.blocks for relation in block.relations if relation.is_subquery):
        name = context.name("step")
        query.items[name], relation.source = relation.source, name
    return str(query)


@of_statement
def materialized_items(text, context):
    query = Query.parse(subqueries_as_items(text, context))
    if not query.is_recursive:
        query.items = {name: re.sub(r"^\(", "MATERIALIZED (", item) for name, item in query.items.items()}
    return str(query)


@of_block
def inner_order(block, context):
    """A relation with a default order becomes a subquery, as in Rails."""
    for relation in block.relations:
        if relation.source in context.tables:
            relation.source = f"(SELECT * FROM {relation.source} ORDER BY 1)"


# The place of filters.


@of_block
def filters_inside(block, context):
    """Entity Framework applies a table's filters in a subquery."""
    for relation in context.datasets(block):
        if filters := take_filters(block, relation, context):
            relation.source = f"(SELECT * FROM {relation.source} AS {relation.alias} WHERE {' AND '.join(filters)})"


@of_block
def filters_outside(block, context):
    """Metabase and MetricFlow join in a subquery, which renames the columns, and filter and group above it."""
    aliases = {relation.alias for relation in block.relations}
    values = " ".join([*(split(item, r"\bAS\b")[0][1] for item in block.select), *block.where, block.having])
    if not block.group or "SELECT" in values or "" in aliases or any(relation.using for relation in block.relations):
        return
    names = dict.fromkeys(column_names(" ".join([values, *block.group, block.order])))
    known = {column for relation in context.datasets(block) for column in context.tables[relation.source]}
    qualified = [name for name in names if "." in name]
    plain = [name for name in dict.fromkeys(column_names(values)) if name in known]
    # The columns of a subquery or a view are known only where they are qualified.
    if not {name.split(".")[0] for name in qualified} <= aliases or not (qualified or plain):
        return
    if any(name in known and name not in plain and f" AS {name}" not in str(block) for name in names):
        return

    def rename(text):
        return re.sub(rf"'[^']*'|{COLUMN}", lambda m: m[0].replace(".", "__") if m[0] in qualified else m[0], text)

    inner = Block("", [f"{name} AS {rename(name)}" for name in qualified] + plain, block.relations, [], [])
    block.relations = [Relation("", f"({inner})", context.name("source"))]
    named = [item + f" AS {item.split('.')[1]}" if item in qualified else item for item in block.select]
    block.select = list(map(rename, named))
    block.where, block.group = list(map(rename, block.where)), list(map(rename, block.group))
    block.having, block.order = rename(block.having), rename(block.order)


@of_block
def filters_in_on(block, context):
    if block.relations and block.relations[-1].join == "JOIN" and keeps_rows(block) and not has_commas(block):
        block.relations[-1].on += block.where
        block.where = []


@of_block
def relation_filters_by_in(block, context):
    """Prisma and Django filter by a related table's columns through its key."""
    for relation in context.datasets(block)[1:]:
        if "id" in context.tables[relation.source] and (filters := take_filters(block, relation, context)):
            own = f"{relation.source} AS {relation.alias} WHERE {' AND '.join(filters)}"
            block.where.append(f"{relation.alias}.id IN (SELECT {relation.alias}.id FROM {own})")


@of_block
def relation_filters_by_exists(block, context):
    """Hasura and SQLAlchemy's has() do that with EXISTS."""
    for relation in context.datasets(block)[1:]:
        if "id" in context.tables[relation.source] and (filters := take_filters(block, relation, context)):
            alias = context.name("related")
            filters = " AND ".join(re.sub(rf"\b{relation.alias}\.", f"{alias}.", text) for text in filters)
            own = f"{relation.source} AS {alias} WHERE {alias}.id = {relation.alias}.id AND {filters}"
            block.where.append(f"EXISTS (SELECT 1 FROM {own})")


# Joins.


@of_block
def commas(block, context):
    """CROSS JOIN stands for the comma where an outer join must see the relations before it."""
    if keeps_rows(block) and not has_commas(block):
        is_inner = all(relation.join in ("", "JOIN") for relation in block.relations)
        for relation in block.relations:
            if relation.join == "JOIN":
                block.where = relation.on + block.where
                relation.join, relation.on = "," if is_inner else "CROSS JOIN", []


@of_block
def other_join_order(block, context):
    if len(block.relations) > 1 and not has_star(block) and not block.relations[1].source.startswith("LATERAL"):
        first, second = block.relations[:2]
        first.join = {"LEFT JOIN": "RIGHT JOIN", "RIGHT JOIN": "LEFT JOIN"}.get(second.join, second.join)
        first.on, first.using, second.join, second.on, second.using = second.on, second.using, "", [], ""
        block.relations[:2] = second, first


@of_block
def lateral_joins(block, context):
    """Drizzle, Hasura and PostgREST reach a related table, or its totals, by a correlated subquery."""
    joined = [r for r in block.relations if r.join in ("JOIN", "LEFT JOIN") and r.on and r.source.isidentifier()]
    if joined and keeps_rows(block):
        last = joined[-1]
        last.source = f"LATERAL (SELECT * FROM {last.source} AS {last.alias} WHERE {' AND '.join(last.on)})"
        last.on = ["TRUE"]


@of_block
def null_safe_joins(block, context):
    """Tableau's relationships. The joined table's own key is never NULL, so the rows are the same."""
    for relation in context.datasets(block):
        for place, text in enumerate(relation.on):
            if relation.join != "RIGHT JOIN" and re.fullmatch(rf"{relation.alias}\.id = {COLUMN}", text):
                relation.on[place] = text.replace(" = ", " IS NOT DISTINCT FROM ")


def add_unread(block, context, make):
    for relation in context.datasets(block)[:1]:
        column, type = next(iter(context.tables[relation.source].items()))
        if type in NOTE_KEYS and not has_star(block) and not has_commas(block):
            alias = context.name("unread")
            block.relations.append(make(alias, f"{alias}.{NOTE_KEYS[type]} = {relation.alias}.{column}"))


@of_block
def unread_left_join(block, context):
    """A BI tool joins all of its model, whatever the chart shows."""
    add_unread(block, context, lambda alias, match: Relation("LEFT JOIN", NOTES, alias, on=[match]))


@of_block
def unread_lateral(block, context):
    def latest(alias, match):
        source = f"LATERAL (SELECT note FROM {NOTES} AS {alias} WHERE {match} ORDER BY note DESC LIMIT 1)"
        return Relation("LEFT JOIN", source, alias, on=["TRUE"])

    add_unread(block, context, latest)


# Constants.


def lift_constants(block, context, read):
    """Replaces the literals of WHERE by `read(name)`, and returns them, typed, by name."""
    constants = {}
    for place, column, operator, literal, type in context.comparisons(block.where):
        name = context.name("parameter")
        constants[name], block.where[place] = f"CAST({literal} AS {type})", f"{column} {operator} {read(name)}"
    return constants


@of_statement
def parameter_item(text, context):
    """An analyst keeps a report's parameters in its first WITH item."""
    item, constants = context.name("parameters"), {}

    def change(block):
        constants.update(lift_constants(block, context, lambda name: f"(SELECT {name} FROM {item})"))

    query = Query.parse(change_blocks(text, change))
    if constants:
        query.items = {item: f"(SELECT {', '.join(f'{v} AS {name}' for name, v in constants.items())})"} | query.items
    return str(query)


@of_block
def parameter_values(block, context):
    alias = context.name("given")
    if not has_star(block) and (constants := lift_constants(block, context, lambda name: f"{alias}.{name}")):
        source = f"(VALUES ({', '.join(constants.values())}))"
        block.relations.append(Relation("CROSS JOIN", source, alias, f"({', '.join(constants)})"))


@of_block
def optional_filters(block, context):
    """One text for any choice of filters, as sqlc and Grafana's variables have it."""
    for place, _, _, literal, type in context.comparisons(block.where):
        block.where[place] = f"(CAST({literal} AS {type}) IS NULL OR {block.where[place]})"
    if block.where:
        block.where.insert(0, "1 = 1")


@of_block
def optional_filters_by_case(block, context):
    for place, _, _, literal, type in context.comparisons(block.where):
        block.where[place] = f"CASE WHEN CAST({literal} AS {type}) IS NOT NULL THEN {block.where[place]} ELSE TRUE END"


@of_block
def harmless_casts(block, context):
    """As PostgreSQL prints a view, and as drivers type their parameters."""
    for place, column, operator, literal, type in context.comparisons(block.where):
        wide = "bigint" if type == "integer" else type
        block.where[place] = f"({column})::{wide} {operator} ({literal})::{wide}"


@of_block
def mirrored_conditions(block, context):
    """The conditions come in the opposite order, and each with its sides exchanged."""
    mirrored = {"<": ">", ">": "<", "<=": ">=", ">=": "<=", "=": "=", "<>": "<>"}
    for conditions in [block.where, *(relation.on for relation in block.relations)]:
        for place, text in enumerate(conditions):
            if m := re.fullmatch(rf"({COLUMN}) (=|<>|<=|>=|<|>) ({LITERAL}|{COLUMN})", text):
                conditions[place] = f"{m[3]} {mirrored[m[2]]} {m[1]}"
        conditions.reverse()


def change_lists(block, context, make):
    """An equality counts as a list of one, as it does in a dashboard's filter."""
    for place, text in enumerate(block.where):
        m = re.fullmatch(IN_LIST, text) or re.fullmatch(rf"({COLUMN}) = ({LITERAL})", text)
        if m and (type := context.type_of(m[1])):
            block.where[place] = make(m[1], listed(m[2]), type)


@of_block
def lists_as_any(block, context):
    """Ecto, Npgsql and node-postgres bind a list as one array."""
    change_lists(block, context, lambda column, values, type: f"{column} = ANY (ARRAY[{', '.join(values)}]::{type}[])")


@of_block
def lists_as_unnest(block, context):
    def make(column, values, type):
        return f"{column} IN (SELECT unnest(ARRAY[{', '.join(values)}]::{type}[]))"

    change_lists(block, context, make)


@of_block
def lists_as_or(block, context):
    change_lists(block, context, lambda column, values, _: f"({' OR '.join(f'{column} = {v}' for v in values)})")


@of_block
def lists_as_exists(block, context):
    def make(column, values, type):
        alias, rows = context.name("wanted"), ", ".join(f"(CAST({value} AS {type}))" for value in values)
        return f"EXISTS (SELECT 1 FROM (VALUES {rows}) AS {alias}(choice) WHERE {alias}.choice = {column})"

    change_lists(block, context, make)


# Aggregates.


@of_block
def counts_as_sums(block, context):
    """Looker and Tableau write no FILTER and no count(*). Each group has a row, so no sum is NULL."""
    for place, item in enumerate(block.select if block.group else []):
        if m := re.fullmatch(r"count\(\*\)(?: FILTER \(WHERE (.*)\))? AS (\w+)", item):
            block.select[place] = f"sum({f'CASE WHEN {m[1]} THEN 1 ELSE 0 END' if m[1] else 1}) AS {m[2]}"


@of_block
def having_rows(block, context):
    """Tableau's HAVING, which every group passes."""
    if block.group and not block.having:
        block.having = "count(1) > 0"


@of_block
def other_key_order(block, context):
    """The keys come in the opposite order, as positions where they were expressions and the other way round."""
    outputs = [split(item, r"\bAS\b")[0][1] for item in block.select]
    if not any(masked(output).endswith("*") for output in outputs):
        places = {output: str(place) for place, output in enumerate(outputs, 1)}
        block.group = [outputs[int(key) - 1] if key.isdigit() else places.get(key, key) for key in block.group[::-1]]
