"""Stand-ins for Unity Catalog and AWS Glue, whose listings have one entry on each page."""

import itertools
import json
import time
import urllib.parse

import cloud


def paged(items, token):
    """A page and the next token. The first page is empty, as both services allow."""
    place = int(token or 0)
    return items[max(place - 1, 0) : place], str(place + 1) if place < len(items) else None


class Unity(cloud.Service):
    ROOT = "/api/2.1/unity-catalog"

    def __init__(self):
        super().__init__()
        # Each session token has a folder and an expiry.
        self.tables, self.sessions, self.lifetime, self.numbers = {}, {}, 3600, itertools.count()

    def add(self, name, location, **more):
        self.tables[name] = dict(
            zip(["catalog_name", "schema_name", "name"], name.split("."), strict=True),
            table_type="EXTERNAL",
            data_source_format="DELTA",
            storage_location=location,
            table_id=f"id{next(self.numbers)}",
        )
        self.tables[name] |= more

    def answer(self, request):
        status, body = self.route(request)
        body = {"error_code": body, "message": body} if isinstance(body, str) else body
        return status, {"Content-Type": "application/json"}, body

    def route(self, request):
        if request.path == "/oidc/v1/token" and b"scope=all-apis" in request.body:
            return 200, {"access_token": "token", "expires_in": 3600}
        if request.authorization != "Bearer token":
            return 401, "UNAUTHENTICATED"
        parent = [request.query[key] for key in ("catalog_name", "schema_name") if key in request.query]
        match urllib.parse.unquote(request.path).removeprefix(self.ROOT + "/").split("/"):
            case ["catalogs" | "schemas" | "tables" as kind]:
                if "private" in parent:
                    return 403, "PERMISSION_DENIED"
                paths = [name.split(".") for name in self.tables]
                names = sorted({path[len(parent)] for path in paths if path[: len(parent)] == parent})
                page, token = paged(names, request.query.get("page_token"))
                items = [self.tables.get(".".join([*parent, name]), {"name": name}) for name in page]
                return (200, {kind: items, "next_page_token": token}) if names else (404, "NOT_FOUND")
            case ["tables", name] if name in self.tables:
                return 200, self.tables[name]
            case ["temporary-table-credentials"] if (asked := json.loads(request.body))["operation"] == "READ":
                (table,) = [table for table in self.tables.values() if table["table_id"] == asked["table_id"]]
                token, expiry = f"session{next(self.numbers)}", time.time() + self.lifetime
                self.sessions[token] = table["storage_location"], expiry
                keys = {"access_key_id": "vended", "secret_access_key": cloud.KEYS["vended"], "session_token": token}
                return 200, {"aws_temp_credentials": keys, "expiration_time": int(expiry * 1000)}
        return 404, "NOT_FOUND"


class VendedStore(cloud.Recorder):
    """SeaweedFS, for the sessions that a Unity has vended: each within its table's folder, and until it expires."""

    def __init__(self, unity):
        super().__init__()
        self.unity, self.before_answer = unity, lambda request: None

    def answer(self, request):
        from botocore import auth, awsrequest, credentials

        folder, expiry = self.unity.sessions.get(request.headers.get("x-amz-security-token"), ("", 0))
        place = "s3:/" + urllib.parse.unquote(request.path) + request.query.get("prefix", "")
        if request.key != "vended" or time.time() > expiry or not place.startswith(folder + "/"):
            return 403, {}, b"<Error><Code>AccessDenied</Code></Error>"
        self.before_answer(request)
        kept = {name: request.headers[name] for name in ["Range"] if name in request.headers}
        copy = awsrequest.AWSRequest(request.method, f"http://127.0.0.1:{cloud.Seaweed.S3}{request.target}", kept)
        auth.S3SigV4Auth(credentials.Credentials("first", cloud.KEYS["first"]), "s3", "us-east-1").add_auth(copy)
        request.headers = dict(copy.headers)
        return super().answer(request)


class Glue(cloud.Service):
    """moto's Glue, with what it lacks: signatures, pages, throttling, and the fields that only AWS sets."""

    def __init__(self):
        import boto3
        from moto.server import create_backend_app

        super().__init__()
        self.app, self.fields, self.throttles = create_backend_app("glue"), {}, 0
        keys = {"aws_access_key_id": "first", "aws_secret_access_key": cloud.KEYS["first"]}
        self.client = boto3.client("glue", endpoint_url=self.uri, region_name="us-east-1", **keys)

    def answer(self, request):
        if not request.is_signed_for("glue", "us-east-1") or "x-amz-target" not in request.authorization:
            return 400, {}, {"__type": "InvalidSignatureException"}
        if self.throttles:
            self.throttles -= 1
            return 400, {}, {"__type": "ThrottlingException"}
        reply = self.app.test_client().post("/", data=request.body, headers=dict(request.headers))
        body = json.loads(reply.data or "{}")
        for member in body.keys() & {"DatabaseList", "TableList", "Partitions"}:
            body[member], body["NextToken"] = paged(body[member], json.loads(request.body).get("NextToken"))
        if "Table" in body:
            body["Table"] |= self.fields
        return reply.status_code, {}, body
