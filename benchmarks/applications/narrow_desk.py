"""The rows and statements of narrow.py: firms have boards, boards have tickets, and tickets have notes and tags."""

import random

from .workload import scaled

KEYS = {"int": "({})::bigint", "uuid": "md5(({})::text)::uuid", "text": "'k_' || left(md5(({})::text), 20)"}
SCALE_MIN, CROWD, LARGE_FIRMS, FIRST_ORDINARY_FIRM = 0.01, 10, 8, 100
MINE, OWN = "SELECT id FROM boards WHERE firm = :firm", "boards b JOIN tickets t ON t.board = b.id"
STATEMENTS = {
    "join": f"SELECT state, count(*), sum(points) FROM {OWN} WHERE firm = :firm GROUP BY 1",
    "left join": """SELECT title, count(t.id) FROM boards b LEFT JOIN tickets t ON t.board = b.id
        AND state = 'open' WHERE firm = :firm GROUP BY 1""",
    "in": f"SELECT owner, points FROM tickets WHERE board IN ({MINE}) ORDER BY made DESC LIMIT 20",
    "exists": """SELECT count(*) FROM boards b WHERE firm = :firm AND EXISTS (SELECT 1 FROM tickets
        WHERE board = b.id AND made >= :since)""",
    "is null": """SELECT count(*) FROM boards b LEFT JOIN tickets t ON t.board = b.id AND made >= :since
        WHERE firm = :firm AND t.id IS NULL""",
    "scalar": "SELECT title, (SELECT max(points) FROM tickets WHERE board = b.id) FROM boards b WHERE firm = :firm",
    "lateral": """SELECT title, points FROM boards b, LATERAL (SELECT points FROM tickets WHERE board = b.id
        ORDER BY made DESC LIMIT 2) t WHERE firm = :firm""",
    "grouped": """SELECT title, n FROM boards b LEFT JOIN (SELECT board, count(DISTINCT owner) AS n FROM tickets
        WHERE made >= :since GROUP BY 1) g ON g.board = b.id WHERE firm = :firm""",
    "window": """SELECT title, points FROM boards b JOIN (SELECT *, row_number() OVER (PARTITION BY board
        ORDER BY made) AS n FROM tickets WHERE made >= :since) t ON t.board = b.id AND n = 1 WHERE firm = :firm""",
    "distinct on": """SELECT title, state FROM boards b JOIN (SELECT DISTINCT ON (board) board, state FROM tickets
        WHERE made >= :since ORDER BY board, made DESC) t ON t.board = b.id WHERE firm = :firm""",
    "union": """SELECT count(*), sum(points) FROM boards b JOIN (SELECT board, points FROM tickets
        UNION ALL SELECT board, points FROM old_tickets) t ON t.board = b.id WHERE firm = :firm""",
    "with, twice": f"""WITH m AS ({MINE}) SELECT (SELECT sum(points) FROM tickets JOIN m ON m.id = board),
        (SELECT sum(points) FROM old_tickets JOIN m ON m.id = board)""",
    "two hops": f"SELECT state, sum(words) FROM {OWN} JOIN notes n ON n.ticket = t.id WHERE firm = :firm GROUP BY 1",
    "link table": f"""SELECT tag, count(DISTINCT owner) FROM {OWN} JOIN taggings g ON g.ticket = t.id
        WHERE firm = :firm GROUP BY 1""",
    "nested exists": f"""SELECT count(*) FROM {OWN} WHERE firm = :firm AND NOT EXISTS (SELECT 1 FROM notes
        WHERE ticket = t.id AND words > 300)""",
    "two children": f"""SELECT state, sum(n.words), sum(g.tags) FROM {OWN} LEFT JOIN
        (SELECT ticket, sum(words) AS words FROM notes WHERE made >= :since GROUP BY 1) n ON n.ticket = t.id
        LEFT JOIN (SELECT ticket, count(*) AS tags FROM taggings GROUP BY 1) g ON g.ticket = t.id
        WHERE firm = :firm GROUP BY 1""",
    "to the parent": """SELECT title, words FROM notes n JOIN tickets t ON t.id = n.ticket JOIN boards b
        ON b.id = t.board WHERE author = :person""",
    "siblings": """SELECT count(*) FROM notes a JOIN notes b ON b.ticket = a.ticket AND b.made > a.made
        WHERE a.author = :person""",
    "page, details": f"""SELECT p.made, count(n.id) FROM (SELECT t.id, made FROM {OWN} WHERE firm = :firm
        ORDER BY made DESC LIMIT 50) p LEFT JOIN notes n ON n.ticket = p.id GROUP BY 1""",
    "either": f"SELECT count(*) FROM tickets WHERE owner = :person OR board IN ({MINE})",
    "thread": """WITH RECURSIVE r AS (SELECT id, words FROM notes WHERE author = :person
        UNION ALL SELECT n.id, n.words FROM notes n JOIN r ON n.reply_to = r.id) SELECT count(*), sum(words) FROM r""",
    "each day": f"""SELECT d, (SELECT count(*) FROM {OWN} WHERE firm = :firm AND made >= d
        AND made < d + interval '1 day')
        FROM generate_series(:since, :since + interval '13 days', interval '1 day') s(d)""",
    "each day, all": """SELECT d, (SELECT sum(words) FROM notes WHERE made::date = d::date)
        FROM generate_series(:since, :since + interval '6 days', interval '1 day') s(d)""",
    "optional": f"""SELECT count(*) FROM {OWN} WHERE firm = :firm AND (:nothing IS NULL OR EXISTS (SELECT 1
        FROM taggings WHERE ticket = t.id AND tag = :nothing))""",
}


class Desk:
    """At every scale an ordinary firm has 30 boards, and a person 75 notes, over the same year.

    A crowded desk has ten times the rows. The firms and persons that are asked for keep their sizes, and all that is
    added belongs to other firms and persons.
    """

    INDEXES = (
        *("boards (firm)", "tickets (board, made)", "tickets (owner)", "tickets (made)", "old_tickets (board)"),
        *("notes (ticket)", "notes (author)", "notes (reply_to)", "taggings (ticket)"),
    )

    def __init__(self, key: str, scale: float, is_crowded: bool) -> None:
        self._key = KEYS[key].format
        self._size = scale * (CROWD if is_crowded else 1)
        self._asked_boards, self._asked_persons = scaled(60_000, scale), scaled(20_000, scale)
        # Every fifth board is a large firm's, so a multiple of five would leave some firms without boards.
        self._firms = scaled(320, scale) * 5 + 1
        self._boards, self._tickets, self._notes, self._persons = (
            scaled(count, self._size) for count in (60_000, 600_000, 1_500_000, 20_000)
        )

    def tables(self) -> dict[str, str]:
        key, size = self._key, self._size
        board, ticket, person = (
            f"(1 + floor({count} * random()))::int" for count in (self._boards, self._tickets, self._persons)
        )
        recent_ticket = f"greatest(1, i * 2 / 5 - floor({scaled(9000, size)} * random())::int)"
        return {
            "boards": f"""SELECT {key("i")} AS id,
                CASE WHEN i > {self._asked_boards} THEN {FIRST_ORDINARY_FIRM + self._firms} + i % {self._firms}
                    WHEN i % 5 = 0 THEN 1 + i / 5 % {LARGE_FIRMS}
                    ELSE {FIRST_ORDINARY_FIRM} + i % {self._firms} END AS firm,
                'Board ' || i AS title, i % 7 > 0 AS is_open FROM generate_series(1, {self._boards}) i""",
            "tickets": f"""SELECT {key("i")} AS id, {key(board)} AS board, {person} AS owner,
                (ARRAY['new', 'open', 'done', 'done'])[1 + i % 4] AS state, floor(100 * random())::int AS points,
                timestamp '2026-01-01' + interval '50 seconds' * i / {size} AS made
                FROM generate_series(1, {self._tickets}) i""",
            "old_tickets": f"""SELECT {key("-i")} AS id, {key(board)} AS board, floor(100 * random())::int AS points
                FROM generate_series(1, {scaled(400_000, size)}) i""",
            "notes": f"""SELECT {key("i")} AS id, {key(recent_ticket)} AS ticket,
                CASE WHEN i % 3 > 0 THEN {key("i - 1")} END AS reply_to, {person} AS author,
                floor(400 * random())::int AS words, timestamp '2026-01-01' + interval '20 seconds' * i / {size} AS made
                FROM generate_series(1, {self._notes}) i""",
            "taggings": f"""SELECT i AS id, {key(ticket)} AS ticket, floor(40 * power(random(), 2))::int AS tag
                FROM generate_series(1, {scaled(900_000, size)}) i""",
        }

    def changes(self, load: int) -> list[str]:
        key, at = self._key, "timestamp '2026-12-20' + interval '1 second' * "
        ticket, note = f"{self._tickets + load * 100} + i", f"{self._notes + load * 200} + i"
        board = f"1 + (i * 577 + {load}) % {self._boards}"
        return [
            f"""INSERT INTO tickets SELECT {key(ticket)}, {key(board)}, i, 'new', i, {at}({load * 100} + i)
                FROM generate_series(1, 50) s(i)""",
            f"""INSERT INTO notes SELECT {key(note)}, {key(f"{self._tickets - 1000} + i")}, NULL, i, i,
                {at}({load * 200} + i) FROM generate_series(1, 150) s(i)""",
            f"UPDATE tickets SET state = 'done' WHERE id IN ({key(self._tickets - 100 - load)}, {key(1000 * load)})",
            f"UPDATE boards SET title = 'Renamed {load}' WHERE id = {key(1 + load % self._boards)}",
        ]

    def has_changed(self, load: int) -> str:
        return f"SELECT title = 'Renamed {load}' FROM boards WHERE id = {self._key(1 + load % self._boards)}"

    def ordinary_firm(self, draw: random.Random) -> int:
        return FIRST_ORDINARY_FIRM + draw.randrange(self._firms)

    def large_firm(self, turn: int) -> int:
        return 1 + (turn - 1) % LARGE_FIRMS

    def person(self, draw: random.Random) -> int:
        return draw.randint(1, self._asked_persons)
