"""Random saves, models, renames, reloads and dropped policies. Between two publications no token may gain a column, or
read another customer's row. usage: page_sequences.py LEIBRIX FOLDER [SEED]

Every value names its column and its customer, as in `cost/2`, so a leak shows under whatever name it comes.
"""

import collections
import pathlib
import random
import re
import sys

from check import checked, done, sized
from own_server import Server
from pages import call, publish, save, site_flags, visitor
from web import Client

program, folder = sys.argv[1:3]
seed = int((sys.argv[3:] or [1])[0])
STEPS = sized(60, 5_000)
MINE = "customer = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int"
OWN, RELATED, SIDES = ["note", "cost", "margin"], ["name", "credit", "rating"], ["buyer", "seller"]
FIELDS = OWN + [f"{side}.{column}" for side in SIDES for column in RELATED]
JOINS = [("join", [side, "public", "firms", "", f"{side}_id", "id"]) for side in SIDES]
PAGES = {"Locked": {"locked": ["customer"]}, "Policy": {"unfiltered": True}}
PROBES = ['SELECT * FROM "public"."deals"', 'SELECT * FROM "public"."firms"'] + [
    f'SELECT * FROM (SELECT "{key}_id" AS "{side}_id" FROM "public"."deals") AS "deals" '
    f'LEFT JOIN "public"."firms" AS "{side}" ON "{side}"."id" = "deals"."{side}_id"'
    for side in SIDES
    for key in SIDES
]


class Sequence:
    def __init__(self, server):
        self.server, self.admin, self.dice = server, Client(server, ("admin", "p")), random.Random(seed)
        # The name that each column of firms was created with, by its name now.
        self.origin = {column: column for column in RELATED}
        self.allowed, self.outcomes = {}, collections.Counter()
        server.execute("CREATE TABLE firms (id int PRIMARY KEY, name text, credit text, rating text)")
        for customer in 1, 2:
            for number, side in enumerate(SIDES):
                row = (10 * customer + number, *(f"{side}.{column}/{customer}" for column in RELATED))
                server.execute(f"INSERT INTO firms VALUES {row}")
        self.reload()
        self.publish()

    def some(self, items):
        return self.dice.sample(items, self.dice.randrange(3))

    def marker(self, field):
        side, _, column = field.rpartition(".")
        return f"{side}.{self.origin[column]}" if side else column

    def publish(self):
        self.protect()
        call(self.admin, "POST", "/api/v1/models/deals", {})
        for page, options in PAGES.items():
            chosen = self.dice.sample(FIELDS, 5)
            save(self.admin, page, "deals", *JOINS)
            publish(self.admin, page, role="guests", columns=chosen, **options)
            self.allowed[page] = {field: self.marker(field) for field in chosen}
            assert self.read(page, 1) == set(self.allowed[page].values()), f"seed {seed}: {page} does not give {chosen}"

    def save(self):
        parts = [("dimension", field) for field in self.some(FIELDS)] + self.some(
            [("measure", "model:m"), ("range", "7d")]
        )
        joins = JOINS if self.dice.random() < 0.8 else self.some(JOINS)
        answer = save(self.admin, self.dice.choice(list(PAGES)), "deals", *joins, *parts)
        self.outcomes["kept" if "not_published" in answer else "updated"] += 1

    def change_model(self):
        hidden = self.some(FIELDS)
        model = {
            "columns": {self.dice.choice([field, field.upper()]): {"hidden": True} for field in hidden},
            "measures": [{"name": "m", "sql": f"count({self.dice.choice(FIELDS)})"}],
        }
        call(self.admin, "POST", "/api/v1/models/deals", model)
        for allowed in self.allowed.values():
            for field in hidden:
                allowed.pop(field, None)

    def swap_names(self):
        a, b = self.dice.sample(RELATED, 2)
        for old, new in (a, "spare"), (b, a), ("spare", b):
            self.server.execute(f"ALTER TABLE firms RENAME {old} TO {new}")
        self.origin[a], self.origin[b] = self.origin[b], self.origin[a]

    def reload(self):
        columns = self.dice.sample(OWN, 3) + self.some(["extra", "later"])
        rows = [[f"{n},{n}0,{n}1", *(f"{column}/{n}" for column in columns)] for n in (1, 2)]
        lines = [["customer,buyer_id,seller_id", *columns], *rows]
        pathlib.Path(folder, "lake/deals.csv").write_text("".join(",".join(line) + "\n" for line in lines))
        self.server.execute("CREATE OR REPLACE DATASET deals FROM lake.deals WITH (header = true)")
        self.server.execute("REFRESH DATASET deals")

    def replace(self):
        self.server.execute("ALTER DATASET deals RENAME TO old")
        self.reload()
        self.server.execute("DROP DATASET old")

    def drop_policy(self):
        self.server.execute("DROP POLICY IF EXISTS own ON deals; ALTER DATASET deals DISABLE ROW LEVEL SECURITY")

    def protect(self):
        self.drop_policy()
        self.server.execute(f"CREATE POLICY own ON deals USING ({MINE})")
        self.server.execute("ALTER DATASET deals ENABLE ROW LEVEL SECURITY")

    def read(self, page, customer):
        client = visitor(self.server, page, {"customer": customer} if page == "Locked" else None, customer=customer)
        responses = [client.query(sql) for sql in PROBES]
        assert all(response.status_code in (200, 403, 400) for response in responses), [one.text for one in responses]
        found = re.findall(r"([\w.]+)/(\d)", " ".join(response.text for response in responses))
        assert {int(owner) for _, owner in found} <= {customer}, f"seed {seed}: {page} gave {customer} {found}"
        self.outcomes["rows" if found else "nothing"] += 1
        return {marker for marker, _ in found}

    def run(self):
        weights = {self.save: 8, self.change_model: 4, self.swap_names: 2, self.reload: 2, self.publish: 2}
        weights |= {self.replace: 1, self.drop_policy: 1, self.protect: 1}
        for step, action in enumerate(self.dice.choices(list(weights), list(weights.values()), k=STEPS)):
            action()
            for page, allowed in self.allowed.items():
                gained = self.read(page, self.dice.choice([1, 2])) - set(allowed.values())
                assert not gained, f"seed {seed}, step {step}: after {action.__name__}, {page} gave {gained}"
        print(f"     seed {seed}: {dict(self.outcomes)}")
        assert len(self.outcomes) == 4


with Server(program, folder, *site_flags(folder)) as server:
    pathlib.Path(folder, "lake").mkdir()
    server.execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{folder}/lake')")
    server.execute("CREATE ROLE guests; ALTER USER admin PASSWORD 'p'")

    @checked
    def _():
        """no token gains a column or another customer's row"""
        Sequence(server).run()


done()
