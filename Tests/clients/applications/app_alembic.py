"""Alembic writes a migration from models and runs it; a second one is empty, types and defaults compared. Then the models change, and both hold again.

usage: app_alembic.py PORT
"""
import sys

import sqlalchemy as sa
from alembic.autogenerate import compare_metadata, produce_migrations, render_python_code
from alembic.migration import MigrationContext
from alembic.operations import Operations
from sqlalchemy.dialects import postgresql

from check import check, done, equal, new_database


def models(is_later):
    metadata = sa.MetaData()
    sa.Table(
        "people", metadata, sa.Column("id", sa.Integer, primary_key=True), sa.Column("name", sa.String, nullable=False, comment="as written"),
        sa.Column("mail", sa.String(200 if is_later else 80), unique=True), sa.Column("mood", sa.Enum("calm", "busy", name="mood"), server_default="calm"),
        sa.Column("is_active", sa.Boolean, server_default=sa.true()), sa.Column("seen", sa.DateTime(timezone=True), server_default=sa.func.now()),
        sa.Column("tags", postgresql.ARRAY(sa.String(20))), sa.Column("profile", postgresql.JSONB, server_default="{}"), sa.Column("address", postgresql.INET),
        sa.Column("token", sa.Uuid, server_default=sa.text("gen_random_uuid()")), sa.Index("people_mail", sa.text("lower(mail)"), unique=True),
        sa.Index("people_profile", "profile", postgresql_using="gin"), comment="who buys")
    later = [sa.Column("note", sa.Text, server_default=""), sa.UniqueConstraint("person", "day", name="one_a_day")] if is_later else [sa.Column("gone", sa.Float)]
    sa.Table(
        "bills", metadata, sa.Column("id", sa.BigInteger, sa.Identity(start=100), primary_key=True),
        sa.Column("person", sa.ForeignKey("people.id", ondelete="CASCADE"), index=True, nullable=not is_later), sa.Column("day", sa.Date),
        sa.Column("net", sa.Numeric(9, 2), server_default="0"), sa.Column("rate", sa.Numeric), sa.Column("gross", sa.Numeric, sa.Computed("net * 1.2", persisted=True)),
        sa.Column("code", sa.CHAR(3)), sa.Column("term", sa.Interval), sa.Column("scan", sa.LargeBinary), sa.CheckConstraint("net >= 0", name="not_negative"),
        sa.Index("bills_open", sa.text("day DESC"), postgresql_where=sa.text("net > 0")), *later)
    return metadata


def context(connection):
    return MigrationContext.configure(connection, opts={"compare_type": True, "compare_server_default": True})


def migrate(engine, metadata):
    with engine.begin() as connection:
        steps = produce_migrations(context(connection), metadata).upgrade_ops
        code = render_python_code(steps, migration_context=context(connection))
        exec(f"if True:\n    {code}", {"op": Operations(context(connection)), "sa": sa, "postgresql": postgresql, "Text": sa.Text})
        return not steps.is_empty()


def differences(engine, metadata):
    with engine.connect() as connection:
        return compare_metadata(context(connection), metadata)


port = sys.argv[1]
database = sa.create_engine(f"postgresql+psycopg://admin@127.0.0.1:{port}/{new_database(port, 'migrated')}")
for word, changed in [("first", False), ("changed", True)]:
    check(f"Alembic migrates to the {word} models", lambda: migrate(database, models(changed)))
    check(f"Alembic's second migration to the {word} models is empty", lambda: equal(differences(database, models(changed)), []))
done()
