"""Visitors read while an administrator renames, drops and imports relations, changes policies, and publishes again.
No visitor may ever get another's row. usage: page_races.py LEIBRIX FOLDER [SEED]
"""

import collections
import concurrent.futures
import pathlib
import random
import sys
import threading
from functools import partial

from check import check, done, sized
from own_server import Server
from pages import publish, save, site_flags, visitor
from web import Client, Issuer

program, folder = sys.argv[1:3]
seed = int((sys.argv[3:] or [1])[0])
ROUNDS = sized(25, 2_000)
MINE = "customer = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int"
ROWS = [(1 + n % 3, f"of-{1 + n % 3}") for n in range(30)]
STATEMENTS = [
    'SELECT "note" FROM "public"."{}"',
    'SELECT "note", count(*) FROM "public"."{}" GROUP BY 1',
    'SELECT max("note") FROM "public"."{}"',
    'SELECT min("note") FROM (SELECT * FROM "public"."{}") AS "inner"',
]
issuer = Issuer()
flags = site_flags(folder)
pathlib.Path(folder, "lake").mkdir()
pathlib.Path(folder, "lake/bills.csv").write_text("customer,note\n" + "".join(f"{a},{b}\n" for a, b in ROWS))


class Administrator:
    """Publishes a page that relies on a policy only while its relation has that policy, as the Embed dialog asks."""

    def __init__(self, client, name, kind, dice):
        self.client, self.name, self.kind, self.dice = client, name, kind, dice
        self.create()
        self.protect()
        self.republish()

    def run(self, *statements):
        for sql in statements:
            self.client.rows(sql.format(name=self.name, kind=self.kind))

    def create(self):
        if self.kind == "DATASET":
            self.run("CREATE DATASET {name} FROM lake.bills WITH (header = true)", "REFRESH DATASET {name}")
            self.run("GRANT SELECT ON {name} TO portal")
        else:
            self.run("CREATE TABLE {name} (customer int, note text)", "GRANT SELECT ON {name} TO portal")
            self.run("INSERT INTO {name} VALUES " + ", ".join(map(str, ROWS)))

    def protect(self):
        self.run(f"CREATE POLICY own ON {{name}} USING ({MINE})", "ALTER {kind} {name} ENABLE ROW LEVEL SECURITY")

    def republish(self):
        for page in f"policy-{self.name}", f"locked-{self.name}":
            save(self.client, page, self.name)
        publish(self.client, f"policy-{self.name}")
        publish(self.client, f"locked-{self.name}", locked=["customer"], role="guests")

    def swap(self):
        self.run("ALTER {kind} {name} RENAME TO {name}_old")
        self.create()
        self.run("DROP {kind} {name}", "ALTER {kind} {name}_old RENAME TO {name}")

    def import_again(self):
        self.run("DROP {kind} {name}")
        self.create()
        self.protect()
        self.republish()

    def switch_off(self):
        self.run("ALTER {kind} {name} DISABLE ROW LEVEL SECURITY", "ALTER {kind} {name} ENABLE ROW LEVEL SECURITY")

    def replace_policy(self):
        self.run("DROP POLICY own ON {name}")
        self.protect()

    def rely_on_lock(self):
        """For a while the page's role sees all rows, so the locked filter alone confines its visitors."""
        self.run("CREATE POLICY every ON {name} TO guests USING (true)")
        self.republish()
        self.run("DROP POLICY every ON {name}")

    def act(self):
        self.dice.choice([self.swap, self.import_again, self.switch_off, self.replace_policy, self.rely_on_lock])()


def visit(server, customer, is_over):
    dice, outcomes, clients = random.Random(f"{seed} {customer}"), collections.Counter(), []
    for name in "files", "typed":
        token = issuer.token(sub="portal", customer=customer, leibrix_page=f"policy-{name}")
        locked = visitor(server, f"locked-{name}", {"customer": customer}, customer=customer)
        clients += [(name, Client(server, token=token)), (name, locked)]
    while not is_over.is_set():
        name, client = dice.choice(clients)
        response = client.query(dice.choice(STATEMENTS).format(name))
        notes = {row[0] for row in response.json().get("rows", [])} - {None}
        assert notes <= {f"of-{customer}"} and response.status_code != 500, (
            f"seed {seed}: {customer} got {response.text}"
        )
        outcomes["rows" if notes else "refused" if not response.ok else "empty"] += 1
    return outcomes


def race(server):
    dice, client, is_over = random.Random(seed), Client(server, ("admin", "p")), threading.Event()
    administrators = [Administrator(client, "files", "DATASET", dice), Administrator(client, "typed", "TABLE", dice)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        visits = [pool.submit(visit, server, customer, is_over) for customer in (1, 2, 3)]
        try:
            for _ in range(ROUNDS):
                dice.choice(administrators).act()
        finally:
            is_over.set()
    outcomes = sum((one.result() for one in visits), collections.Counter())
    print(f"     seed {seed}: {dict(outcomes)}")
    assert outcomes["rows"] and outcomes["refused"]


with Server(program, folder, *issuer.flags, *flags) as server:
    server.execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{folder}/lake')")
    for sql in "CREATE USER portal", "CREATE ROLE guests", "ALTER USER admin PASSWORD 'p'":
        server.execute(sql)
    check("no visitor gets another's row", partial(race, server))

done()
