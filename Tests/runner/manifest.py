"""Reads, checks and updates Tests/manifest.txt, whose header describes the columns."""
import re
import shlex
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PATH = ROOT / "Tests/manifest.txt"
CLIENTS = ROOT / "Tests/clients"
TIERS = ("1", "2")
NOT_SCHEDULED = ("manual", "part")
UNMEASURED = "?"
# The settings that +routes turns off. Over small data they change a plan at random.
CHOSEN_BY_TIMING = ("LEIBRIX_PLAN_BY_COST", "LEIBRIX_STORED_SUBQUERIES")
SCRIPT_SUFFIXES = (".py", ".sh", ".java", ".c")
# What `+needs=` may name. Without it a script is reported as missing, which fails CI.
TOOLS = {
    "postgres": Path("/usr/lib/postgresql/15/bin/initdb"),
    "seaweedfs": ROOT / ".deps/seaweedfs/bin/weed",
    "helm": ROOT / ".deps/helm/bin/helm",
    "compose": ROOT / ".deps/compose/bin/docker-compose",
}
OPTIONS = {
    "routes": "", "defaults": "", "hidden": "", "library": "",
    "timeout": r"\d+", "server": "own|fixture", "serial": r"\w+", "soak": ".+",
    "needs": "|".join(TOOLS),
}
PLACEHOLDERS = {"leibrix", "folder", "port", "http_port", "library", "root"}


class ManifestError(Exception):
    pass


@dataclass
class Row:
    name: str
    tier: str
    area: str
    cpu_seconds: float | None
    program: str
    arguments: list[str] = field(default_factory=list)
    options: dict[str, str] = field(default_factory=dict)

    @property
    def is_swift(self) -> bool:
        return self.program == "swift"

    @property
    def script(self) -> Path:
        return CLIENTS / self.name.partition(":")[0]

    def covers(self, test: str) -> bool:
        """Whether a Swift test, such as `Target.Suite/function()`, is in this row's target, suite or function."""
        return self.is_swift and test.startswith(self.name) and test[len(self.name) :][:1] in (".", "/", "(")


def parse_row(line: str) -> Row:
    words = shlex.split(line)
    if len(words) < 5:
        raise ValueError("a row has five columns at least: test, tier, area, cpu and program")
    name, tier, area, cpu, program, *rest = words
    if tier not in TIERS + NOT_SCHEDULED:
        raise ValueError(f"the tier is `{tier}`, and must be one of {', '.join(TIERS + NOT_SCHEDULED)}")
    if not re.fullmatch(r"swift|bash|java|venv-[\w-]+" + ("" if tier in TIERS else "|-"), program):
        raise ValueError(f"the program is `{program}`, and must be venv-NAME, bash, java or swift")
    row = Row(name, tier, area, None if cpu == UNMEASURED else float(cpu), program)
    for word in rest:
        key, _, value = word[1:].partition("=")
        if not word.startswith("+"):
            row.arguments.append(word)
        elif key in OPTIONS and re.fullmatch(OPTIONS[key], value):
            row.options[key] = value
        else:
            raise ValueError(f"`{word}` is no option, or has a wrong value")
    used = set(re.findall(r"{(\w*)}", " ".join(rest)))
    if used - PLACEHOLDERS:
        raise ValueError(f"there is no placeholder {{{min(used - PLACEHOLDERS)}}}")
    if used & {"port", "http_port"} and "server" not in row.options:
        raise ValueError("a port needs +server")
    if row.is_swift and (tier not in TIERS or row.arguments or row.options.keys() - {"routes"}):
        raise ValueError("Swift tests are in tier 1 or 2, and take +routes only")
    return row


def is_row(line: str) -> bool:
    return bool(line.strip()) and not line.startswith("#")


def read(path: Path = PATH) -> list[Row]:
    rows: dict[str, Row] = {}
    for number, line in enumerate(path.read_text().splitlines(), 1):
        try:
            if is_row(line) and rows.setdefault((row := parse_row(line)).name, row) is not row:
                raise ValueError(f"{row.name} has two rows; name the second {row.name}:VARIANT")
        except ValueError as error:
            raise ManifestError(f"{path}:{number}: {error}") from None
    return list(rows.values())


def record_cpu(seconds: dict[str, float], path: Path = PATH) -> None:
    """Rewrites the cpu column of these rows, and nothing else."""
    lines = path.read_text().splitlines(keepends=True)
    for index, line in enumerate(lines):
        if is_row(line) and (name := line.split()[0]) in seconds:
            before, cpu, after = re.fullmatch(r"(\S+\s+\S+\s+\S+)(\s+\S+)(.*)", line, re.DOTALL).groups()
            lines[index] = f"{before} {max(1, round(seconds[name])):>{len(cpu) - 1}}{after}"
    path.write_text("".join(lines))


def asserts_routes(script: str) -> bool:
    path = Path(script).resolve()
    return any("routes" in row.options and row.script == path for row in read())


def row_of(test: str, rows: Iterable[Row]) -> Row | None:
    """The most specific row that covers a Swift test."""
    return max((row for row in rows if row.covers(test)), key=lambda row: len(row.name), default=None)


def share(rows: list[Row], part: int, parts: int) -> list[Row]:
    """One of so many shares of about equal CPU time, counted from 1. Each row is in exactly one."""
    return sorted(rows, key=lambda row: (-(row.cpu_seconds or 0), row.name))[part - 1 :: parts]


def named(word: str, rows: list[Row]) -> list[Row]:
    """The rows of an area, or of a script by its path or its file's name."""
    word = word.rpartition("Tests/clients/")[2]
    for matches in (
        lambda row: row.area == word and row.tier in TIERS,
        lambda row: row.name == word,
        lambda row: not row.is_swift and word in (row.name.partition(":")[0], row.script.name, row.script.stem),
    ):
        if found := [row for row in rows if matches(row)]:
            return found
    return []


def unlisted_scripts(rows: list[Row], clients: Path = CLIENTS) -> list[str]:
    """A module that another script imports, and that reports no checks of its own, needs no row."""
    paths = [path for path in sorted(clients.rglob("*")) if path.suffix in SCRIPT_SUFFIXES and path.is_file()]
    texts = {path: path.read_text() for path in paths}
    imported = {name for text in texts.values() for name in re.findall(r"^\s*(?:from|import) (\w+)", text, re.M)}
    listed = {row.name.partition(":")[0] for row in rows}
    return [
        name for path, text in texts.items()
        if (name := str(path.relative_to(clients))) not in listed and not name.startswith("support/")
        and not (path.suffix == ".py" and path.stem in imported and not re.search(r"^\s*done\(\)", text, re.M))
    ]


def policies_without_defaults(rows: list[Row], clients: Path = CLIENTS) -> list[str]:
    """The scripts that create a row policy under +routes, and have no row without it in tier 1."""
    with_routes = {row.name.partition(":")[0] for row in rows if "routes" in row.options and row.tier in TIERS}
    covered = {row.name.partition(":")[0] for row in rows if "routes" not in row.options and row.tier == "1"}
    return [
        name for name in sorted(with_routes - covered)
        if (clients / name).is_file() and re.search(r"CREATE POLICY|restrict_viewer", (clients / name).read_text())
    ]


def exists(row: Row) -> bool:
    if not row.is_swift:
        return row.script.is_file()
    target, *names = re.split("[./]", row.name)
    files = list(ROOT.glob(f"Tests/*/{target}/**/*.swift"))
    text = "".join(path.read_text() for path in files) if names else ""
    return bool(files) and all(re.search(rf"\b(struct|class|func) {name}\b", text) for name in names)


def findings() -> list[str]:
    """What scripts/lint reports."""
    try:
        rows = read()
    except ManifestError as error:
        return [str(error)]
    found = [f"Tests/manifest.txt: {row.name} does not exist" for row in rows if not exists(row)]
    found += [
        f"Tests/clients/{name} checks a row policy only with +routes. Mark those checks with check_hidden, "
        f"and add the row {name}:hidden to tier 1, with +hidden"
        for name in policies_without_defaults(rows)
    ]
    return found + [
        f"Tests/clients/{name} is not in Tests/manifest.txt. Add a row such as:\n"
        f"{name:<48} 2       {name.partition('/')[0]:<11} {UNMEASURED:>4}  venv-lake"
        for name in unlisted_scripts(rows)
    ]
