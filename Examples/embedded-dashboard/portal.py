"""A customer portal that embeds the saved Explore page "Purchases", and signs a token for each of two customers.

docs/operating/embedded-pages.md has the steps. It needs PyJWT and cryptography.

  python portal.py [PORT [LEIBRIX_ORIGIN]]
"""

import json
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import jwt
from cryptography.hazmat.primitives.asymmetric import rsa

PORT = int(sys.argv[1]) if len(sys.argv) > 1 else 3000
LEIBRIX_ORIGIN = sys.argv[2] if len(sys.argv) > 2 else "http://127.0.0.1:8080"
ORIGIN = f"http://127.0.0.1:{PORT}"
TOKEN_SECONDS = 300
KEY = rsa.generate_private_key(public_exponent=65537, key_size=2048)


def token_for(customer: int) -> str:
    claims = {
        "iss": ORIGIN,
        "aud": "leibrix",
        "exp": int(time.time()) + TOKEN_SECONDS,
        "sub": "portal",
        "leibrix_page": "Purchases",
        "customer": customer,
    }
    return str(jwt.encode(claims, KEY, "RS256"))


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
        elif url.path == "/keys":
            key = jwt.algorithms.RSAAlgorithm.to_jwk(KEY.public_key(), as_dict=True)
            self.reply("application/json", json.dumps({"keys": [key]}))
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
    print(f"The portal is at {ORIGIN}/", flush=True)
    ThreadingHTTPServer(("127.0.0.1", PORT), Portal).serve_forever()
