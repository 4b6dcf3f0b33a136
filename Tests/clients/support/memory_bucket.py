"""An S3 in memory that can hold a million keys and delay its answers. It records requests, and checks no signature."""

import base64
import bisect
import email.utils
import hashlib
import pathlib
import re
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

from cloud import Service


class MemoryBucket(Service):
    """The bucket `lake`, in path style."""

    def __init__(self):
        super().__init__()
        self.objects, self.keys, self.lock = {}, [], threading.Lock()
        self.delay, self.page_keys = 0, 1000
        self.honours_conditions, self.has_empty_pages, self.locked_prefix = True, False, None
        # Faults of real stores: a page begins with the last one's last entry; each page is in reverse order.
        self.repeats, self.is_unordered = False, False
        # A second passes with each write.
        self.now, self.times = 1_767_225_600, {}
        self.options = {"endpoint": self.uri, "region": "us-east-1", "key": "k", "secret": "s"}

    def put(self, objects):
        with self.lock:
            new = [key for key in objects if key not in self.objects]
            self.objects.update(objects)
            self.now += 1
            self.times.update(dict.fromkeys(objects, self.now))
            self.keys = sorted(self.keys + new)

    def upload(self, folder, prefix):
        files = filter(pathlib.Path.is_file, pathlib.Path(folder).rglob("*"))
        self.put({f"{prefix}/{file.relative_to(folder)}": file.read_bytes() for file in files})

    def remove(self, prefix):
        with self.lock:
            self.keys = [key for key in self.keys if not key.startswith(prefix)]
            self.objects = {key: self.objects[key] for key in self.keys}

    def taken(self):
        """The requests since the last call."""
        requests, self.requests = self.requests, []
        return requests

    def answer(self, request):
        time.sleep(self.delay)
        key = urllib.parse.unquote(request.path).removeprefix("/lake").removeprefix("/")
        if "list-type" in request.query:
            return 200, {}, self.page(request.query).encode()
        if request.method == "PUT":
            return self.write(key, request)
        if request.method == "DELETE":
            self.remove(key)
            return 204, {}, b""
        if key not in self.objects:
            return 404, {}, b"<Error><Code>NoSuchKey</Code></Error>"
        body, written = self.objects[key], self.times[key]
        headers = {"Last-Modified": email.utils.formatdate(written, usegmt=True), "ETag": self.tag(key)}
        if not (part := re.match(r"bytes=(\d+)-(\d+)", request.headers.get("Range", ""))):
            return 200, headers, body
        first, last = int(part[1]), min(int(part[2]), len(body) - 1)
        return 206, headers | {"Content-Range": f"bytes {first}-{last}/{len(body)}"}, body[first : last + 1]

    def tag(self, key):
        return f'"{hashlib.md5(self.objects[key]).hexdigest()}"'

    def write(self, key, request):
        checksum = base64.b64encode(hashlib.sha256(request.body).digest()).decode()
        is_locked = self.locked_prefix is not None and key.startswith(self.locked_prefix)
        if is_locked and request.headers.get("x-amz-checksum-sha256") != checksum:
            return 400, {}, b"<Error><Code>InvalidRequest</Code></Error>"
        if self.honours_conditions and request.headers.get("If-None-Match") and key in self.objects:
            return 412, {}, b"<Error><Code>PreconditionFailed</Code></Error>"
        self.put({key: request.body})
        return 200, {"ETag": '"1"'}, b""

    def page(self, query):
        keys, prefix, items = self.keys, query.get("prefix", ""), []
        spelled = (lambda key: urllib.parse.quote_plus(key, "/")) if "encoding-type" in query else escape
        token, most = query.get("continuation-token"), min(int(query.get("max-keys", 1000)), self.page_keys)
        start = bytes.fromhex(token[1:]).decode() if token else max(prefix, query.get("start-after", "") + "\0")
        if self.has_empty_pages and not token:
            most = 0
        last = place = bisect.bisect_left(keys, start)
        while place < len(keys) and keys[place].startswith(prefix) and len(items) < most:
            last = place
            name, slash, _ = keys[place][len(prefix) :].partition("/")
            if slash and query.get("delimiter"):
                items.append(f"<CommonPrefixes><Prefix>{spelled(prefix + name)}/</Prefix></CommonPrefixes>")
                place = bisect.bisect_left(keys, prefix + name + "0")
            else:
                modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(self.times[keys[place]]))
                items.append(
                    f"<Contents><Key>{spelled(keys[place])}</Key><LastModified>{modified}"
                    f"</LastModified><Size>{len(self.objects[keys[place]])}</Size>"
                    f"<ETag>{self.tag(keys[place])}</ETag></Contents>"
                )
                place += 1
        rest = "<IsTruncated>false</IsTruncated>"
        if self.is_unordered:
            items.reverse()
        if place < len(keys) and keys[place].startswith(prefix):
            place = last if self.repeats and len(items) > 1 else place
            rest = (
                f"<IsTruncated>true</IsTruncated><NextContinuationToken>t{keys[place].encode().hex()}"
                "</NextContinuationToken>"
            )
        rest += "<EncodingType>url</EncodingType>" * ("encoding-type" in query)
        return f"<ListBucketResult><Prefix>{spelled(prefix)}</Prefix>{rest}{''.join(items)}</ListBucketResult>"
