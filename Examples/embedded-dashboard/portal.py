"""A customer portal that embeds the published Explore page "Purchases", and signs a token for each of two customers.

docs/guides/embedded-pages.md has the steps. It needs PyJWT.

  python portal.py SECRET_FILE [PORT [LEIBRIX_ORIGIN]]
"""

import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import jwt

SECRET = Path(sys.argv[1]).read_text().strip().splitlines()[-1]
PORT = int(sys.argv[2]) if len(sys.argv) > 2 else 3000
LEIBRIX_ORIGIN = sys.argv[3] if len(sys.argv) > 3 else "http://127.0.0.1:8080"
TOKEN_SECONDS = 600


def token_for(customer: int) -> str:
    claims = {
        "leibrix_page": "Purchases",
        "leibrix_filters": {"order.customer_id": customer},
        "exp": int(time.time()) + TOKEN_SECONDS,
    }
    return str(jwt.encode(claims, SECRET, "HS256"))


class Portal(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        url = urlsplit(self.path)
        # A real portal takes the customer from its own login, and never from the URL.
        customer = parse_qs(url.query).get("customer", ["1"])[0]
        if url.path == "/":
            page = Path(__file__).with_name("portal.html").read_text()
            self.reply("text/html; charset=utf-8", page.replace("LEIBRIX_ORIGIN", LEIBRIX_ORIGIN))
        elif url.path == "/token" and customer in ("1", "2"):
            self.reply("text/plain", token_for(int(customer)))
        else:
            self.send_error(404)

    def reply(self, content_type: str, text: str) -> None:
        body = text.encode()
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    print(f"The portal is at http://127.0.0.1:{PORT}/", flush=True)
    ThreadingHTTPServer(("127.0.0.1", PORT), Portal).serve_forever()
