"""Superset's side of superset_charts.py: its own application, driven through the REST API that its pages use.

usage: superset_client.py FOLDER ADDRESS SOURCE_ADDRESS
"""
import importlib
import os
import secrets
import sys
from functools import partial

from check import check, done, equal

folder, *addresses = sys.argv[1:]
with open(f"{folder}/superset_config.py", "w") as file:
    file.write(f"SECRET_KEY = '{secrets.token_hex(32)}'\nWTF_CSRF_ENABLED = TALISMAN_ENABLED = False\nLOG_LEVEL = 40\n")
os.environ.update(SUPERSET_HOME=folder, SUPERSET_CONFIG_PATH=f"{folder}/superset_config.py")
# It reads its environment when it is imported.
superset = importlib.import_module("superset")
application = superset.create_app()
with application.app_context():
    security = superset.security_manager
    security.user_model.metadata.create_all(superset.db.engine)
    superset.appbuilder.add_permissions(update_perms=True)
    security.sync_role_definitions()
    security.add_user("admin", "a", "a", "admin@example.org", security.find_role("Admin"), "p")
    superset.db.session.commit()
client = application.test_client()
client.post("/login/", data={"username": "admin", "password": "p"})


def post(path, **body):
    response = client.post(f"/api/v1/{path}", json=body, headers=headers)
    assert response.status_code < 300, response.text[:600]
    return response.json


headers = {}
token = post("security/login", username="admin", password="p", provider="db")["access_token"]
headers["Authorization"] = f"Bearer {token}"
tables, virtual = [], []
for number, address in enumerate(addresses):
    database = post("database/", database_name=f"d{number}", sqlalchemy_uri=f"postgresql://{address}")["id"]
    add = partial(post, "dataset/", database=database, schema="public")
    tables.append(add(table_name="sales")["id"])
    virtual.append(add(table_name="daily", sql="SELECT day, state, sum(price) FROM sales GROUP BY 1, 2")["id"])


def metric(sql):
    return {"expressionType": "SQL", "sqlExpression": sql, "label": sql}


def chart(datasets, **query):
    results = [post("chart/data", datasource={"id": key, "type": "table"}, queries=[query]) for key in datasets]
    own, wanted = ((part["coltypes"], sorted(map(str, part["data"]))) for reply in results for part in reply["result"])
    assert wanted[1], "the chart is empty"
    equal(own, wanted)


def series(datasets, column, grain, metrics, by=(), **more):
    axis = {"columnType": "BASE_AXIS", "sqlExpression": column, "label": column, "timeGrain": grain}
    within = {"col": column, "op": "TEMPORAL_RANGE", "val": "2024-10-27T00:00:00 : 2025-06-01T00:00:00"}
    chart(datasets, columns=[axis, *by], metrics=[metric(sql) for sql in metrics], filters=[within], **more)


for column in "sold", "noted", "day":
    # PostgreSQL extracts neither seconds nor minutes from a date.
    for grain in *(() if column == "day" else ("PT5S", "PT15M")), "PT1M", "PT1H", "P1D", "P1W", "P1M", "P3M", "P1Y":
        metrics = ["SUM(price)", "AVG(units)", "SUM(units) / COUNT(*)"]
        check(f"a time series of {column} by {grain}", partial(series, tables, column, grain, metrics))
top = {"by": ["shop"], "series_columns": ["shop"], "series_limit": 3}
check("the three largest series", partial(series, tables, "sold", "P1M", ["SUM(price)"], **top))
check("a virtual dataset with an unlabelled sum", partial(series, virtual, "day", "P1W", ["MAX(sum)"]))
chosen = [{"col": "state", "op": "IN", "val": ["open", "é", None]}]
check("a pie with a filter", partial(chart, tables, columns=["state"], metrics=[metric("SUM(rate)")], filters=chosen))
check("the latest rows", partial(chart, tables, columns=["sold", "price"], orderby=[["sold", False]], row_limit=20))
done()
