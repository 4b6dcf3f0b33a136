"""Saved pages, saved queries and uploads, on a server and behind a gateway. usage: workspace.py LEIBRIX FOLDER"""
import os
import sys
import urllib.parse

from check import checked, done, equal
from own_server import Server
from web import Client, SmallCluster, eventually

program, folder = sys.argv[1:]
ODD_NAME = "<b>a/'\u00e9'%</b>"
CSV = b"id,city\n" + b"".join(b"%d,c%d\n" % (i, i % 3) for i in range(1000))


def api(client, method, path, body=None, status=200):
    response = client(method, f"/api/v1/{path}", body)
    assert response.status_code == status, f"{response.status_code} {response.text}"
    return response.json()


def save(client, name, content="SELECT 1", status=200, kind="queries", **more):
    return api(client, "POST", f"saved-{kind}", {"name": name, "content": content, **more}, status)


def delete(client, name, status=200, collection="saved-queries"):
    return api(client, "DELETE", f"{collection}/{urllib.parse.quote(name, safe='')}", status=status)


def saved(client, kind="queries"):
    return [(item["name"], item["owner"], item["content"]) for item in api(client, "GET", f"saved-{kind}")]


def upload(client, name, data, status=200, media="application/octet-stream", **parameters):
    url = f"{client.url}/api/v1/uploads/{urllib.parse.quote(name, safe='')}"
    response = client.session.post(url, data, params=parameters, headers={"Content-Type": media})
    assert response.status_code == status, f"{response.status_code} {response.text}"
    return response.json()


def add_tenant(server, admin):
    """The clients of its administrator and of another user."""
    for sql in (
        "CREATE TENANT acme", "CREATE USER acme PASSWORD 'p' TENANT acme", "GRANT admin TO acme",
        "CREATE USER ana PASSWORD 'p' TENANT acme",
    ):
        admin.rows(sql)
    clients = Client(server, ("acme", "p")), Client(server, ("ana", "p"))
    eventually(lambda: all(client.query("SELECT 1").ok for client in clients))
    return clients


def check_sharing(admin, acme, ana):
    save(admin, ODD_NAME, "of the default tenant")
    save(acme, ODD_NAME, "first")
    save(acme, ODD_NAME, "from=t", kind="pages")
    save(acme, ODD_NAME, "second", 409)
    save(ana, ODD_NAME, "second", 403, replace=True)
    delete(ana, ODD_NAME, 403)
    save(ana, "hers")
    save(acme, "hers", "corrected", replace=True)
    equal(saved(ana), [(ODD_NAME, "acme", "first"), ("hers", "ana", "corrected")])
    equal(saved(ana, "pages"), [(ODD_NAME, "acme", "from=t")])
    equal(saved(admin), [(ODD_NAME, "admin", "of the default tenant")])
    delete(ana, "hers")
    delete(ana, "hers", 404)


def check_drop(server, admin):
    ana = Client(server, ("ana", "p"))
    save(ana, "left behind")
    admin.rows("DROP USER ana")
    admin.rows("CREATE USER ana PASSWORD 'p' TENANT acme")
    eventually(lambda: ana.query("SELECT 1").ok)
    delete(ana, "left behind", 403)
    admin.rows("DROP USER acme, ana")
    admin.rows("DROP TENANT acme")
    acme, _ = add_tenant(server, admin)
    equal(saved(acme) + saved(acme, "pages"), [])
    equal(len(saved(admin)), 1)
    return acme


with Server(program, folder) as server:
    admin = Client(server)
    acme, ana = add_tenant(server, admin)

    @checked
    def _():
        """saved items are shared within a tenant, and changed by their owner or an administrator"""
        check_sharing(admin, acme, ana)

    @checked
    def _():
        """names, sizes and the tenant's total are limited, and a full tenant can still replace and delete"""
        for name in "", " ", "..", "a\nb", "x" * 201:
            equal(save(ana, name, status=400)["code"], "LBX-1011")
        assert "64 KiB" in save(ana, "long", "x" * 65537, 400)["error"]
        for number in range(15):
            save(ana, f"q{number}", "x" * 65536)
        assert "1 MiB" in save(ana, "q15", "x" * 65536, 400)["error"]
        save(ana, "q0", "y" * 65536, replace=True)
        for number in range(15):
            delete(ana, f"q{number}")

    @checked
    def _():
        """a file arrives in parts, is invisible until the last, and becomes a dataset of a tenant without folders"""
        started = upload(acme, "my cities.csv", CSV[:4000], size=len(CSV))
        equal((started["complete"], api(acme, "GET", "uploads")["files"]), (False, []))
        upload(acme, "my cities.csv", CSV[3000:], 400, size=len(CSV), offset=3000, id=started["id"])
        assert upload(acme, "my cities.csv", CSV[4000:], size=len(CSV), offset=4000, id=started["id"])["complete"]
        listing = api(acme, "GET", "uploads")
        equal(listing["files"], [{"name": "my cities.csv", "bytes": len(CSV)}])
        acme.rows(f"CREATE CATALOG up WITH (type = 'files', uri = '{listing['folder']}/my cities.csv')")
        acme.rows('CREATE DATASET cities FROM up."my cities"')
        acme.rows("GRANT SELECT ON cities TO PUBLIC")
        acme.rows("REFRESH DATASET cities")
        equal(ana.rows("SELECT count(*), max(id) FROM cities"), [[1000, 999]])
        upload(acme, "my cities.csv", b"id,city\n1,a\n", 409)
        upload(acme, "my cities.csv", b"id,city\n1,a\n", replace="true")
        acme.rows("REFRESH DATASET cities")
        equal(ana.rows("SELECT * FROM cities"), [[1, "a"]])

    @checked
    def _():
        """uploads are for administrators, within limits, and stay in the tenant's folder"""
        upload(ana, "a.csv", CSV, 403)
        api(ana, "GET", "uploads", status=403)
        for name in "../a.csv", ".a.csv", "*.csv", "a.db", "a\0.csv":
            equal(upload(acme, name, CSV, 400)["code"], "LBX-1011")
        delete(acme, "../../control.db", 400, "uploads")
        assert "256 MiB" in upload(acme, "a.csv", CSV, 400, size=(256 << 20) + 1)["error"]
        for parameters in {"size": 5}, {"offset": -1}, {"size": "x"}, {"id": "../a"}, {"id": "1"}, {"other": 1}:
            upload(acme, "a.csv", CSV, 400, **parameters)
        upload(acme, "a.csv", CSV, 400, "text/plain")
        own = api(acme, "GET", "uploads")["folder"]
        with open(f"{own}/large.csv", "wb") as sparse:
            sparse.truncate(1 << 30)
        assert "1 GiB" in upload(acme, "a.csv", CSV, 400)["error"]
        delete(acme, "large.csv", collection="uploads")
        equal(os.listdir(own), ["my cities.csv"])

    @checked
    def _():
        """a tenant reads neither another's uploads nor the rest of the data directory, and no sink writes there"""
        upload(admin, "a.csv", CSV)
        own, other = (api(client, "GET", "uploads")["folder"] for client in (acme, admin))
        admin.rows(f"CREATE CATALOG up WITH (type = 'files', uri = '{other}/a.csv')")
        for client, uri in (acme, f"{other}/a.csv"), (acme, f"{own}/.."), (admin, f"{own}/my cities.csv"):
            equal(client.query(f"CREATE CATALOG theirs WITH (type = 'files', uri = '{uri}')").status_code, 403)
        acme.rows("CREATE SOURCE ticks (n integer)")
        response = acme.query(f"CREATE SINK out FROM ticks INTO FILES (path = '{own}') FORMAT CSV")
        assert response.status_code == 403, response.text
        acme.rows("DROP SOURCE ticks")

with Server(program, folder) as server:
    admin, acme = Client(server), Client(server, ("acme", "p"))

    @checked
    def _():
        """both outlive kill -9, and go with their tenant"""
        equal(saved(acme), [(ODD_NAME, "acme", "first")])
        for sql in "REFRESH DATASET cities", "DROP DATASET cities", "DROP CATALOG up":
            acme.rows(sql)
        equal(api(check_drop(server, admin), "GET", "uploads")["files"], [])

with SmallCluster(program, folder) as cluster:
    admin = Client(cluster)

    @checked
    def _():
        """behind a gateway items are saved too, and an upload is refused with what to do instead"""
        check_sharing(admin, *add_tenant(cluster, admin))
        assert "bucket" in upload(admin, "a.csv", CSV, 501)["hint"]
        check_drop(cluster, admin)

done()
