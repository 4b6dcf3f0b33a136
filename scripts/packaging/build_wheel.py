"""Builds the Python wheel: python/leibrix, with a self-contained installation as leibrix/_runtime, and a command.

  build_wheel.py INSTALLATION VERSION DIST
"""
import base64
import hashlib
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
# Debian 12 has glibc 2.36.
TAG = "py3-none-manylinux_2_36_x86_64"
UNUSED = shutil.ignore_patterns("include", "pkgconfig", "systemd", "sysusers.d", "man", "bash-completion",
                                "monitoring", "leibrix.yaml", "README.md", "libpystub.so", "tpch.duckdb_extension",
                                "leibrix-bench")


def rename_debian_libraries(runtime: Path) -> None:
    """A process loads one library per soname, so our libssl.so.3 would replace the interpreter's, or the reverse."""
    libraries = runtime / "lib/leibrix"
    replacements = []
    for library in sorted(libraries.glob("*.so.*")):
        name = "libleibrix-" + library.name.removeprefix("lib")
        subprocess.run(["patchelf", "--set-soname", name, library.rename(libraries / name)], check=True)
        replacements += ["--replace-needed", library.name, name]
    users = [runtime / "bin/leibrix", runtime / "lib/libleibrix.so", libraries / "swift-backtrace"]
    for user in *users, *libraries.glob("*.so*"), *libraries.glob("mariadb-plugins/*"):
        subprocess.run(["patchelf", *replacements, user], check=True)


def pack(root: Path, record: str, destination: Path) -> None:
    lines = []
    with zipfile.ZipFile(destination, "w", zipfile.ZIP_DEFLATED, compresslevel=4, strict_timestamps=False) as wheel:
        for path in sorted(filter(Path.is_file, root.rglob("*"))):
            wheel.write(path, path.relative_to(root))
            digest = base64.urlsafe_b64encode(hashlib.sha256(path.read_bytes()).digest()).decode().rstrip("=")
            lines.append(f"{path.relative_to(root)},sha256={digest},{path.stat().st_size}\n")
        wheel.writestr(record, "".join(lines) + f"{record},,\n")


installation, version, dist = sys.argv[1:]
with tempfile.TemporaryDirectory() as work:
    package, info = Path(work, "leibrix"), Path(work, f"leibrix-{version}.dist-info")
    shutil.copytree(HERE.parents[1] / "python/leibrix", package, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copytree(installation, package / "_runtime", ignore=UNUSED)
    rename_debian_libraries(package / "_runtime")
    shutil.copy(HERE.parents[1] / "python/_leibrix_command.py", work)
    info.mkdir()
    (info / "entry_points.txt").write_text("[console_scripts]\nleibrix = _leibrix_command:main\n")
    (info / "METADATA").write_text((HERE / "METADATA").read_text().replace("@version@", version))
    (info / "WHEEL").write_text(f"Wheel-Version: 1.0\nGenerator: leibrix\nRoot-Is-Purelib: false\nTag: {TAG}\n")
    pack(Path(work), f"{info.name}/RECORD", Path(dist, f"leibrix-{version}-{TAG}.whl"))
