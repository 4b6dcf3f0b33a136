"""Seeded configurations. Their names come from small pools, so that one applied over another changes most objects."""

import json
import random

TABLES = (
    "CREATE TABLE members (login text, region text); CREATE TABLE totals (k text, n bigint); CREATE SEQUENCE tickets"
)
SOURCE_TABLE = "CREATE TABLE stock (id int PRIMARY KEY, region text, n int); INSERT INTO stock VALUES (1, 'eu', 5)"
ROWS = "SELECT i AS id, ['eu', 'us'][1 + i % 2] AS region, DATE '2026-01-01' + i::INT AS day FROM range(40) r(i)"


class Tenant:
    """`objects` has the statements of each file. Only the default tenant has tables and a PostgreSQL source."""

    def __init__(self, dice, name, postgres):
        self.dice, self.name, self.objects, self.is_default = dice, name, {}, name == "default"
        self.roles = [f"{name}_{role}" for role in ("staff", "bi", "ana", "bo") if self.chance(0.7)]
        self.schemas = ["public"] + [schema for schema in ("sales", '"Odd one"') if self.chance(0.5)]
        self.datasets, self.readable = [], []
        self.add_roles()
        self.add_schemas()
        if self.chance(0.9):
            self.add_datasets()
        if self.is_default and postgres and self.chance(0.12):
            self.add_mirror(postgres)
        self.add_views()
        if self.chance(0.3):
            self.add_streams()
        if self.is_default:
            self.add_tables()

    def chance(self, share):
        return self.dice.random() < share

    def pick(self, *choices):
        return self.dice.choice(choices)

    def some(self, *choices, share=0.35):
        return [choice for choice in choices if self.chance(share)]

    def add(self, *statements):
        self.objects[f"{len(self.objects)}.sql"] = [statement for statement in statements if statement]

    def grants(self, target, *privileges):
        grantees = self.some(*self.roles, "PUBLIC", share=0.25)
        return [f"GRANT {self.pick(*privileges)} ON {target} TO {grantee}" for grantee in grantees]

    def policies(self, relation):
        conditions = ["region = 'eu'", "region = current_user"]
        conditions += ["region IN (SELECT region FROM members WHERE login = current_user)"] * self.is_default
        return [
            f"CREATE POLICY {name} ON {relation} {self.pick('', 'AS RESTRICTIVE')} FOR SELECT "
            f"TO {self.pick('PUBLIC', *self.roles)} USING ({self.pick(*conditions)})"
            for name in self.some("own", "recent", share=0.25)
        ]

    def comment(self, target):
        return self.some(f"COMMENT ON {target} IS {self.pick(repr('first'), '''$$it's ${other}$$''')}", share=0.2)

    def owner(self, target):
        return [f"ALTER {target} OWNER TO {self.pick(*self.roles)}"] if self.roles and self.chance(0.15) else []

    def add_roles(self):
        for place, role in enumerate(self.roles):
            login = self.pick("", "LOGIN PASSWORD NULL", "LOGIN PASSWORD '${SHARED_PASSWORD}'")
            self.add(
                f"CREATE ROLE {role} {login} {' '.join(self.some('CREATEDB', 'TRUSTED_SQL', share=0.15))}",
                *(f"GRANT {other} TO {role}" for other in self.some(*self.roles[:place])),
                *self.some(
                    f"ALTER ROLE {role} SET statement_timeout = '{self.pick(5, 9)}s'",
                    f'ALTER ROLE {role} SET search_path = sales, "Odd one", public',
                    f"ALTER ROLE {role} SET (read_only = true, cpu_quota = '{self.pick(1, 2)} hours')",
                    f"ALTER ROLE {role} SET (latency_target = '200ms')",
                    f"GRANT CREATE ON DATABASE leibrix TO {role}",
                    f"GRANT SET ON PARAMETER request.jwt.claims TO {role}",
                    share=0.15,
                ),
            )

    def add_schemas(self):
        for schema in self.schemas[1:]:
            self.add(
                f"CREATE SCHEMA {schema}",
                *self.grants(f"SCHEMA {schema}", "USAGE", "ALL"),
                *self.comment(f"SCHEMA {schema}"),
                *self.owner(f"SCHEMA {schema}"),
            )
        self.add(
            *self.some(
                "REVOKE CREATE ON SCHEMA public FROM PUBLIC",
                "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC",
                f"ALTER DEFAULT PRIVILEGES IN SCHEMA {self.pick(*self.schemas)} "
                f"GRANT SELECT ON TABLES TO {self.pick('PUBLIC', *self.roles)}",
                share=0.25,
            )
        )

    def add_datasets(self):
        kind = self.pick("parquet", "parquet", "parquet", "files")
        self.add(f"CREATE CATALOG lake WITH (type = '{kind}', uri = '${{LAKE}}')")
        for name in self.some("orders", "visits", share=0.6):
            schema = self.pick(*self.schemas[:2])
            dataset = f"{schema}.{name}"
            options = ["dialect = 'postgres'"] + self.some(
                f"time_column = 'day', granularity = '{self.pick('month', '3 months')}'",
                f"refresh = '{self.pick(1, 2)} hours'",
                "on_schema_change = 'follow'",
                "trust_statistics = false",
                f"max_shrink = '{self.pick(20, 50)}%'",
                "fresh_within = '26 hours'",
                share=0.3,
            )
            elements = self.some("PRIMARY KEY (id)", f"CHECK (id >= {self.pick(0, -1)})", share=0.2)
            self.add(
                f"CREATE DATASET {dataset} {'(' + ', '.join(elements) + ')' if elements else ''} FROM lake.orders "
                f"{self.pick('', '', 'WHERE id < 30')} WITH ({', '.join(options)})",
                *self.grants(dataset, "SELECT", "SELECT (id, region)", "SELECT (id)"),
                *self.grants(f"DATASET {dataset}", "REFRESH"),
                *self.policies(dataset),
                *self.comment(f"DATASET {dataset}"),
                *self.comment(f"COLUMN {dataset}.id"),
                *self.some(
                    f"CREATE INDEX by_{name} ON {dataset} ({self.pick('id', 'region')})",
                    f"CREATE ROLLUP {name}_sums ON {dataset} "
                    f"AS SELECT region, {self.pick('sum', 'max')}(id) FROM {dataset} GROUP BY 1",
                    share=0.15,
                ),
            )
            self.readable.append(dataset)
            if schema != '"Odd one"' and self.chance(0.2):
                measure = {"name": "total", "label": self.pick("Sum", "Total"), "sql": "sum(id)"}
                self.objects[f"models/{dataset}.json"] = json.dumps({"measures": [measure]})
                self.objects[f"pages/All {name}.txt"] = f"from={dataset}"

    def add_mirror(self, postgres):
        self.add(f"CREATE CATALOG shop WITH ({postgres})")
        self.add(
            f"CREATE MIRROR stock {self.pick('', '(id, region)')} FROM shop.public.stock "
            f"{self.pick('', 'WHERE id > 0')} " + self.pick("", "WITH (verify_interval = 'off')"),
            *self.some("CREATE INDEX stock_region ON stock (region)"),
            *self.grants("stock", "SELECT"),
            f"COMMENT ON TABLE stock IS '{self.pick(1, 2)}'",
        )
        self.readable.append("stock")

    def add_views(self):
        has_function = self.chance(0.5)
        if has_function:
            self.add(
                f"CREATE FUNCTION twice(n bigint) RETURNS bigint LANGUAGE sql {self.pick('', 'IMMUTABLE STRICT')} "
                f"AS 'SELECT n * {self.pick(2, 3)}'",
                *self.some("REVOKE EXECUTE ON FUNCTION twice(bigint) FROM PUBLIC"),
                *(f"GRANT EXECUTE ON FUNCTION twice(int8) TO {role}" for role in self.some(*self.roles)),
                *self.comment("FUNCTION twice(bigint)"),
            )
        if self.chance(0.2):
            self.add(
                f"CREATE PROCEDURE note(INOUT t text) LANGUAGE plpgsql AS $x$BEGIN t := $${self.pick(1, 2)}$$; END$x$"
            )
        for name in self.some("report", "summary", share=0.6):
            view, source = (
                f"{self.pick(*self.schemas[:2])}.{name}",
                self.pick(*self.readable or ["(SELECT 1 AS id, 'eu' AS region) t"]),
            )
            columns = self.pick(
                "id, region", "region, id", "*", "twice(id) AS id, region" if has_function else "id, region, 1 AS one"
            )
            self.add(
                f"CREATE VIEW {view} {self.pick('', '', 'WITH (security_invoker)')} AS SELECT {columns} FROM {source}",
                *self.grants(view, "SELECT", "ALL"),
                *self.comment(f"VIEW {view}"),
                *self.owner(f"VIEW {view}"),
            )
            self.readable.append(view)

    def add_streams(self):
        self.add(
            f"CREATE SOURCE clicks (k text, region text{self.pick('', ', extra int')}, ts timestamp, "
            "WATERMARK FOR ts AS ts - INTERVAL '1 second')",
            *self.grants("clicks", "INSERT", "SELECT"),
        )
        if self.chance(0.7):
            self.add(
                f"CREATE STREAM busy AS SELECT k, {self.pick(1, 2)}::bigint AS n FROM clicks",
                *self.grants("busy", "SELECT"),
            )
            if self.is_default and self.chance(0.6):
                self.add(f"CREATE SINK to_totals FROM busy {self.pick('', 'WHERE n > 0')} INTO TABLE totals")
        if self.chance(0.6):
            policies = self.policies("per_region")
            self.add(
                f"CREATE MATERIALIZED VIEW per_region "
                f"AS SELECT region, {self.pick('count', 'max')}(k) AS n FROM clicks GROUP BY region",
                *policies,
                policies and "ALTER MATERIALIZED VIEW per_region ENABLE ROW LEVEL SECURITY",
                *self.grants("per_region", "SELECT"),
                *self.comment("MATERIALIZED VIEW per_region"),
            )

    def add_tables(self):
        self.add(
            *self.grants("members", "SELECT", "INSERT, UPDATE"),
            *(f"GRANT DELETE ON members TO {role} WITH GRANT OPTION" for role in self.some(*self.roles, share=0.1)),
            *self.grants("SEQUENCE tickets", "USAGE"),
            *self.some(
                f"CREATE POLICY own ON members USING (login = current_user) "
                f"{self.pick('', 'WITH CHECK (region > login)')}",
                "ALTER TABLE members ENABLE ROW LEVEL SECURITY",
                "ALTER TABLE members FORCE ROW LEVEL SECURITY",
                share=0.25,
            ),
        )
        if self.chance(0.15):
            self.add(
                f"CREATE MATERIALIZED VIEW {self.pick(*self.schemas[:2])}.logins "
                f"AS SELECT {self.pick('count', 'max')}(login) AS n FROM members"
            )


def configuration(seed, postgres=None, tenant_share=0.2):
    """Its files by their paths, and the same in another spelling and order."""
    dice = random.Random(seed)
    tenants = [Tenant(dice, "default", postgres)]
    tenants[0].add(*tenants[0].some(f'ALTER TENANT "default" SET (queue = {dice.choice([50, 60])})', share=0.2))
    if dice.random() < tenant_share:
        tenants.append(unit := Tenant(dice, "unit", None))
        options = ["folders = ['${LAKE}']"] + unit.some(
            "memory = '300MB'", "concurrency = 3", "latency_target = '1s'", "statement_timeout = '90s'"
        )
        unit.add(f"CREATE TENANT unit WITH ({', '.join(options)})")
    files, respelled = {}, {}
    for tenant in tenants:
        for (path, content), number in zip(tenant.objects.items(), dice.sample(range(1000), len(tenant.objects))):
            if isinstance(content, str):
                files[f"{tenant.name}/{path}"] = respelled[f"{tenant.name}/{path}"] = content
                continue
            files[f"{tenant.name}/{path}"] = "".join(f"{statement};\n" for statement in content)
            respelled[f"{tenant.name}/other/{number}.sql"] = ";".join(map(respell, content))
    return files, respelled


def respell(statement):
    for old, new in [
        ("CREATE VIEW", "create or replace view"),
        ("CREATE DATASET", "CREATE DATASET IF NOT EXISTS"),
        (" FROM ", " /* in */\n from "),
        ("SELECT ", "select  "),
        (" public.", " "),
        ("'1 hours'", "'60 minutes'"),
        ("'300MB'", "'307200kB'"),
        ("n bigint", "n int8"),
        ("extra int", "extra integer"),
        ("region = 'eu'", "(\"region\"='eu')"),
        ("= false", "= off"),
        ("CREATEDB", "createdb"),
    ]:
        statement = statement.replace(old, new)
    return statement
