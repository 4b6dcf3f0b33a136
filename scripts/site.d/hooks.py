"""Hooks of MkDocs, by which the Markdown can stay as it reads best in the repository."""

import hashlib
import logging
import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
# Pages outside docs/, and their places in the site.
OUTER_PAGES = {
    "README.md": "reference/overview.md",
    "CHANGELOG.md": "reference/changelog.md",
    "SECURITY.md": "reference/vulnerabilities.md",
    "CONTRIBUTING.md": "contributing/how-to.md",
}
ASSETS = {
    "assets/manual.css": HERE / "manual.css",
    "assets/questions.js": HERE / "questions.js",
    "assets/icon.svg": ROOT / "console/icon.svg",
}
# A question about a symptom should find its page first. Contributors' pages are left out of the search.
SEARCH_BOOSTS = {"operate/troubleshooting.md": 3, "reference/changelog.md": 0.3, "operate/upgrading.md": 0.5}
LINK = re.compile(r"(?P<code>^```.*?^```|`[^`\n]*`)|\[(?P<text>[^\[\]]*)\]\((?P<target>[^)\s]+)\)", re.M | re.S)

log = logging.getLogger("mkdocs.hooks")


def site_path(path: str) -> str | None:
    """Of a path in the repository. None for code and other files that the site lacks."""
    if (ROOT / path / "README.md").is_file() and path.startswith("docs/"):
        path += "/README.md"
    return path.removeprefix("docs/") if path.startswith("docs/") else OUTER_PAGES.get(path)


def folder_entries(folder: Path) -> list[str | dict]:
    """All pages below a folder, with its README first."""
    entries: list[str | dict] = []
    for path in sorted(folder.iterdir(), key=lambda path: (path.name != "README.md", path.is_dir(), path.name)):
        if path.is_dir():
            entries.append({path.name: folder_entries(path)})
        elif path.suffix == ".md":
            entries.append(str(path.relative_to(ROOT / "docs")))
    return entries


def on_config(config: MkDocsConfig) -> None:
    """Each heading of docs/README.md is a section, and each link below it a page."""
    config.nav = [{"Home": "README.md"}]
    for section in (ROOT / "docs/README.md").read_text().split("\n## ")[1:]:
        title, _, body = section.partition("\n")
        entries = []
        for link in LINK.finditer(body):
            path = posixpath.normpath("docs/" + link["target"])
            is_folder = path.startswith("docs/contributing/") and path.endswith("/README.md")
            entries.append({link["text"]: folder_entries((ROOT / path).parent) if is_folder else site_path(path)})
        config.nav.append({title: entries})


def on_files(files: Files, config: MkDocsConfig) -> None:
    for place, source in ({place: ROOT / path for path, place in OUTER_PAGES.items()} | ASSETS).items():
        files.append(File.generated(config, place, abs_src_path=str(source)))
    for file in list(files):
        # Source maps, and stemmers of other languages, are most of the theme's size.
        if file.src_uri.endswith(".map") or file.src_uri.startswith("assets/javascripts/lunr/"):
            files.remove(file)


def with_strict_blocks(markdown: str) -> str:
    """Unlike GitHub, Python-Markdown needs an empty line before a list, and takes one word after a code fence."""
    lines, is_code, is_list = [], False, False
    for line in markdown.split("\n"):
        if line.lstrip().startswith("```"):
            line, is_code = re.sub(r"(```\w*).*", r"\1", line), not is_code
        elif not is_code:
            is_item = bool(re.match(r"(-|1\.) ", line))
            if is_item and not is_list:
                lines.append("")
            is_list = is_item or is_list and bool(line)
        lines.append(line)
    return "\n".join(lines)


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Links are relative to the repository. One to a file that the site lacks becomes its text."""
    place = page.file.src_uri
    source = next((path for path, known in OUTER_PAGES.items() if known == place), f"docs/{place}")
    if place.startswith(("contributing/", "benchmarks/")) or place in ("README.md", "ARCHITECTURE.md"):
        page.meta["search"] = {"exclude": True}
    elif place in SEARCH_BOOSTS:
        page.meta["search"] = {"boost": SEARCH_BOOSTS[place]}

    def relocated(link: re.Match[str]) -> str:
        if link["code"] or re.match(r"#|[a-z]+:", link["target"]):
            return link[0]
        name, mark, anchor = link["target"].partition("#")
        path = posixpath.normpath(posixpath.join(posixpath.dirname(source), name))
        if not (ROOT / path).exists():
            log.warning("%s links to %s, which does not exist", source, path)
        elif target := site_path(path):
            return f"[{link['text']}]({posixpath.relpath(target, posixpath.dirname(place) or '.')}{mark}{anchor})"
        return link["text"]

    return LINK.sub(relocated, with_strict_blocks(markdown))


def on_page_content(html: str, **_: object) -> str:
    # In a table a bar is escaped even inside code, where only GitHub drops the backslash.
    return re.sub(r"<td>.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)


def on_post_page(html: str, page: Page, config: MkDocsConfig) -> str:
    """Moves inline scripts into files. The site shares its origin with the console, so its policy allows none."""

    def moved(script: re.Match[str]) -> str:
        name = f"assets/javascripts/{hashlib.sha256(script[1].encode()).hexdigest()[:12]}.js"
        Path(config.site_dir, name).write_text(script[1])
        return f'<script src="{posixpath.relpath(name, posixpath.dirname(page.file.dest_uri) or ".")}"></script>'

    return re.sub(r"<script>(.*?)</script>", moved, html, flags=re.S)
