"""Rows with structs, maps and lists, and random statements that read them in every spelling."""

DAY_ROWS = 7000


def day_rows(day, has_new_fields):
    """With NULLs at every level, and empty lists. The label 'twice' repeats, and only in rows whose kind is 'odd'."""

    def draw(stream, count, element="0"):
        return f"(hash(id * 512 + {element} * 64 + {stream}) % {count})::INT"

    def mostly(stream, value, element="0"):
        return f"CASE WHEN {draw(stream, 9, element)} > 0 THEN {value} END"

    def late(stream, element="0"):
        return f", 'late': nullif({draw(stream, 4, element)}, 0)" if has_new_fields else ""

    client = f"{{'engine': nullif('e' || {draw(1, 4)}, 'e0'), 'build': {day} * 10 + {draw(2, 10)}}}"
    device = f"""{{'family': ['a', 'b', '', NULL][1 + {draw(3, 4)}], 'serial': md5({draw(4, 50000)}::VARCHAR),
        'inches': nullif({draw(5, 9000)}, 1) / 4, 'client': {mostly(6, client)},
        'flags': MAP {{'k' || {draw(7, 2)}: {draw(8, 3)}}}{late(9)}}}"""
    entries = f"""[{{'k': ['team', 'tier', 'a rather long key'][k + 1],
        'v': ['a', 'b', '7', NULL][1 + {draw(10, 4, "k")}]}}
        FOR k IN range(3) IF {draw(11, 3, "k")} > 0]"""
    held = f"""{{'word': CASE WHEN k = 0 THEN ['a', 'b', 'word ' || id % 900][1 + {draw(12, 3)}] END,
        'whole': CASE WHEN k IN (1, 3) THEN {draw(13, 700, "k")} END}}"""
    label = f"""CASE WHEN k > 2 AND kind = 'odd' THEN 'twice'
        ELSE ['x', 'y', 'z', NULL, 'w'][1 + (k + {draw(14, 2)}) % 5] END"""
    fact = f"""{{'label': {label}, 'n': nullif({draw(15, 6, "k")}, 5), 'held': {mostly(16, held, "k")},
        'parts': [{{'p': j::INT}} FOR j IN range({draw(17, 3, "k")})]{late(18, "k")}}}"""
    return f"""
        SELECT *, {mostly(19, device)} AS device, {mostly(20, f"map_from_entries({entries})")} AS tags,
            {mostly(21, f"[{mostly(22, fact, 'k')} FOR k IN range({draw(23, 6) if day != 2 else 0})]")} AS facts,
            CASE WHEN {day} <> 3 THEN [nullif({draw(24, 5, "k")}, 0) FOR k IN range({draw(25, 4)})] END AS scores
        FROM (SELECT {day * DAY_ROWS} + i AS id, DATE '2026-01-01' + {day} AS day, (i % 5)::INT AS team,
            ['plain', 'rare', 'odd'][1 + i % 7 % 3] AS kind FROM range({DAY_ROWS}) r(i))"""


# A word in braces stands for one of its own choices.
GRAMMAR = {
    "key": ["'team'", "'tier'", "'a rather long key'", "'absent'"],
    "label": ["'x'", "'y'", "'z'", "'w'", "'absent'"],
    "any_label": ["{label}", "'twice'"],
    "word": ["'a'", "'b'", "''", "'x'", "'e1'"],
    "small": ["0", "1", "2", "3"],
    "place": ["1", "2", "5", "9", "0", "-1"],
    "number_field": ["n", "held.whole", "late", "parts[2].p"],
    "text_field": ["label", "held.word"],
    "facts": ["unnest(facts) l(f)"],
    "of_fact": [
        "f.label = {any_label}",
        "{any_label} = f.label",
        "f.n = {small}",
        "f.label = {any_label} AND f.{number_field} > {small}",
        "f.label IN ({label}, 'twice')",
        "f.{number_field} > team",
        "f.{text_field} IS NULL",
        "f IS NOT NULL",
    ],
    "text": [
        "device.family",
        "(device).client.engine",
        "device['family']",
        "(device ->> 'family')",
        "left(device.serial, 1)",
        "tags[{key}]",
        "(tags ->> {key})",
        "(map_extract(tags, {key}))[1]",
        "(map_values(tags))[list_position(map_keys(tags), {key})]",
        "(map_keys(tags))[{place}]",
        "facts[{place}].{text_field}",
        "list_filter(facts, lambda f: f.label = {any_label})[1].{text_field}",
        "(SELECT f.{text_field} FROM {facts} WHERE f.label = {label})",
        "(SELECT coalesce(f.held.word, kind) FROM {facts} WHERE f.label = {label})",
        "(SELECT f.held FROM {facts} WHERE f.label = {label}).word",
        "(SELECT f.label FROM {facts} WHERE f.label = {any_label} LIMIT 1)",
        "(SELECT max(f.{text_field}) FROM {facts} WHERE {of_fact})",
        "(SELECT f.held.word FROM {facts} WHERE f.label = {label} AND {of_fact})",
        "(SELECT max(f.{text_field}) FILTER (WHERE f.label = {any_label}) FROM {facts})",
        "(SELECT e.value FROM unnest(map_entries(tags)) l(e) WHERE e.key = {key})",
        "([f.{text_field} FOR f IN facts IF f.label = {any_label}])[1]",
        "coalesce({text}, {text})",
    ],
    "number": [
        "device.client.build",
        "device.late",
        "device.flags['k1']",
        "floor(device.inches)::int",
        "scores[{place}]",
        "len(facts)",
        "facts[{place}].{number_field}",
        "len(list_filter(facts, lambda f: {of_fact}))",
        "list_filter(facts, lambda f: {of_fact})[1].{number_field}",
        "list_transform(facts, lambda f: f.{number_field} + team)[{place}]",
        "(SELECT f.{number_field} FROM {facts} WHERE f.label = {label})",
        "(SELECT 1 FROM {facts} WHERE f.label = {label} AND f.n > {small})",
        "(SELECT count(*) FROM {facts} WHERE {of_fact})",
        "(SELECT count(f.n) + sum(f.{number_field}) FROM {facts} WHERE {of_fact})",
        "(SELECT min(CASE WHEN {of_fact} THEN f.{number_field} END) FROM {facts})",
        "(SELECT count(*) FILTER (WHERE {of_fact}) + count(f.n) FROM {facts})",
        "list_transform(list_filter(facts, lambda f: f.label = {any_label}), lambda f: f.{number_field})[1]",
        "(SELECT min(s) FROM unnest(scores) l(s))",
        "CASE WHEN {condition} THEN {number} END",
    ],
    "condition": [
        "{text} = {word}",
        "{text} IN ({word}, {word})",
        "{text} IS NULL",
        "{number} > {small}",
        "{number} = {small}",
        "device.client IS NULL",
        "device.client.build BETWEEN 35 AND 62",
        "map_contains(tags, {key})",
        "list_contains(scores, {small})",
        "{key} = ANY (map_keys(tags))",
        "EXISTS (SELECT 1 FROM {facts} WHERE {of_fact})",
        "team IN (SELECT f.{number_field} FROM {facts} WHERE {of_fact})",
        "{small} < ALL (SELECT unnest(scores))",
        "NOT ({condition})",
        "({condition} OR {condition})",
    ],
    # The reference mode takes seconds to join all rows with their lists.
    "rows": ["id % 97 = {small}", "id % 41 = {small} AND day >= '2026-01-06'", "id % 7000 < 90 AND kind <> 'rare'"],
    "where": ["{rows}", "{rows} AND {condition}"],
    "value": ["{text}", "{number}", "({condition})"],
    "measure": ["count(*)", "sum({number})", "max({text})", "count(DISTINCT {value})", "count_if({condition})",
                "arg_max({value}, id)", "arg_min({value}, id / 2.0::float8)"],
    # These need no join in the reference mode, so they can read all rows.
    "text_path": ["device.family", "tags[{key}]", "facts[{place}].{text_field}",
                  "list_filter(facts, lambda f: f.label = {any_label})[1].{text_field}"],
    "number_path": ["device.late", "device.flags['k1']", "scores[{place}]", "facts[{place}].{number_field}",
                    "list_filter(facts, lambda f: f.label = {any_label})[1].{number_field}"],
    "of_path": [
        "{text_path} = {word}",
        "{text_path} IN ({word}, 'word 7')",
        "{text_path} <> {word}",
        "{text_path} IS NULL",
        "{number_path} = {small}",
        "{number_path} NOT IN ({small}, 2)",
        "{number_path} BETWEEN {small} AND 300",
        "map_contains(tags, {key})",
        "{rows} AND {of_path}",
        "({of_path} OR {of_path} OR team = {small})",
    ],
    "path_statement": [
        "SELECT {text_path}, count(*), sum({number_path}), arg_max({text_path}, id) "
        "FROM {dataset} WHERE {of_path} GROUP BY 1",
        "SELECT day, count(DISTINCT {number_path}), min({text_path}) "
        "FROM {dataset} WHERE {of_path} AND {of_path} GROUP BY 1",
        "SELECT id, {text_path} FROM {dataset} WHERE {of_path} AND {text_path} = 'word 7'",
    ],
    "source": ["{dataset}"] * 4 + [
        "(SELECT * FROM {dataset} WHERE team > 0) s",
        "(SELECT * FROM {dataset} WHERE {rows} ORDER BY id LIMIT 300) s",
        "(SELECT * FROM {dataset} UNION ALL SELECT * FROM {dataset} WHERE team = 1) s",
    ],
    "few": ["(SELECT * FROM {source} WHERE {rows}) few"],
    "elements": [
        ", {facts}",
        " CROSS JOIN unnest(facts) WITH ORDINALITY l(f, place)",
        " LEFT JOIN {facts} ON true",
        " JOIN {facts} ON {of_fact}",
        " LEFT JOIN {facts} ON f.label = {any_label}",
        " LEFT JOIN LATERAL (SELECT * FROM {facts} WHERE {of_fact} AND f.label = {label}) l ON true",
        " JOIN {facts} ON f.label = {any_label} JOIN unnest(map_entries(tags)) m(e) ON e.key = {key}",
        ", LATERAL (SELECT unnest(facts) AS f) l",
        ", {facts}, unnest(f.parts) m(part)",
        ", {facts}, unnest(scores) m(score)",
    ],
    "statement": [
        "SELECT {value}, {measure}, {measure} FROM {few} WHERE {condition} GROUP BY 1",
        "SELECT day, {value}, {measure} FROM {source} WHERE {rows} GROUP BY 1, 2",
        "SELECT id, {value}, {value} FROM {few} WHERE {condition}",
        "{path_statement}",
        "{path_statement}",
        "SELECT id, p.* FROM {few}, LATERAL (SELECT max(f.n) FILTER (WHERE {of_fact}) a, count(*) b FROM {facts}) p",
        "SELECT v, sum(team) FROM (SELECT unnest(map_keys(tags)) k, unnest(map_values(tags)) v, team "
        "FROM {few}) p WHERE k = {key} GROUP BY 1",
        "SELECT DISTINCT {value}, {text} FROM {few}",
        "SELECT id, device, {value} FROM {few} ORDER BY {number}, id LIMIT 7",
        "SELECT id, rank() OVER (PARTITION BY {text} ORDER BY {number}) FROM {few}",
        "SELECT f.{text_field}, {text}, count(*), sum(f.{number_field}) FROM {few}{elements} GROUP BY 1, 2",
        "SELECT id, l.* FROM {few}{elements} WHERE {of_fact} AND {condition}",
        "SELECT count(*), sum(place), sum(f.n) FROM {few} LEFT JOIN unnest(facts) WITH ORDINALITY l(f, place) ON true",
        "SELECT k, v, count(*) FROM (SELECT unnest(map_keys(tags)) k, unnest(map_values(tags)) v "
        "FROM {few}) p GROUP BY 1, 2",
        "WITH w AS (SELECT * FROM {few}) SELECT {text}, count(*) FROM w GROUP BY 1 UNION ALL SELECT {text}, id FROM w",
        "SELECT b.device.family, b.tags[{key}], sum(few.device.late), count(b.facts[1].n) FROM {few} "
        "LEFT JOIN {dataset} b ON b.id = few.id * 2 GROUP BY 1, 2",
    ],
}


def statement(dice, dataset, kind="statement"):
    class Choices:
        def __getitem__(self, word):
            return dataset if word == "dataset" else dice.choice(GRAMMAR[word]).format_map(self)

    return Choices()[kind]
