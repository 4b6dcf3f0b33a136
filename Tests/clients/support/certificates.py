"""Certificates for tests, and a folder that changes as Kubernetes changes a mounted Secret."""
import datetime as dt
import ipaddress
import socket
import ssl
import tempfile
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

PEM = serialization.Encoding.PEM


class Authority:
    def __init__(self, name):
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name.from_rfc4514_string(f"CN={name}")
        self.pem = self.sign(self.name, self.key, x509.BasicConstraints(ca=True, path_length=None), 2)

    def sign(self, subject, key, extension, days):
        now = dt.datetime.now(dt.UTC)
        builder = x509.CertificateBuilder(
            self.name, subject, key.public_key(), x509.random_serial_number(),
            now - dt.timedelta(days=2), now + dt.timedelta(days=days),
        )
        return builder.add_extension(extension, False).sign(self.key, hashes.SHA256()).public_bytes(PEM).decode()

    def issue(self, days=1):
        """The files of a Secret, for loopback."""
        key = ec.generate_private_key(ec.SECP256R1())
        addresses = map(ipaddress.ip_address, ["127.0.0.1", "::ffff:127.0.0.1"])
        names = x509.SubjectAlternativeName(map(x509.IPAddress, addresses))
        return {
            "ca.crt": self.pem,
            "tls.crt": self.sign(x509.Name.from_rfc4514_string("CN=node"), key, names, days),
            "tls.key": key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode(),
        }


class SecretVolume:
    """Each file is a link through `..data`, which is a link that one rename replaces."""

    def __init__(self, path, files):
        self.path = Path(path)
        self.path.mkdir(parents=True)
        self.update(files)
        for name in files:
            (self.path / name).symlink_to(f"..data/{name}")

    def update(self, files):
        folder = Path(tempfile.mkdtemp(prefix="..", dir=self.path))
        for name, text in files.items():
            (folder / name).write_text(text)
        (self.path / "..data_tmp").symlink_to(folder.name)
        (self.path / "..data_tmp").rename(self.path / "..data")


def shown(port, protocol=None, identity=None):
    """The certificate that a listener shows, as PEM. None if it is away, or refuses `identity`, a SecretVolume."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if protocol:
        context.set_alpn_protocols([protocol])
    if identity:
        context.load_cert_chain(identity.path / "tls.crt", identity.path / "tls.key")
        # From 1.3 on, the handshake ends before the server has checked the client.
        context.maximum_version = ssl.TLSVersion.TLSv1_2
    try:
        with socket.create_connection(("127.0.0.1", port), 30) as plain:
            if protocol == "mysql":
                plain.recv(4096)
                # SSLRequest: the capabilities PROTOCOL_41 and SSL.
                plain.sendall(bytes([32, 0, 0, 1, 0, 0x0A]) + bytes(30))
            with context.wrap_socket(plain) as connection:
                return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True))
    except OSError:
        return None
