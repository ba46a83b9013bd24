"""MkDocs hooks that keep the pages under docs/ plain Markdown, which reads well anywhere.

- A Python block and the C++ block right after it become tabs.
- Files of the repository that a page links to become pages of the site.
- Each public Python module gets a reference page, listed by task.
- The examples of docstrings become blocks of code.
- Doxygen writes the C++ reference.
"""

import logging
import pathlib
import posixpath
import re
import subprocess
import textwrap
from typing import Any

from markdown import Extension, Markdown
from markdown.preprocessors import Preprocessor
from mkdocs.structure.files import File, Files, InclusionLevel

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIES = "repository"  # the site's folder for files from outside docs/
LINK = re.compile(r"(?<=\]\()(?!\w+:|#)([^)#\s]+)")
CODE = re.compile(r"(^```.*?^```|`[^`\n]*`)", re.DOTALL | re.MULTILINE)
BLOCK = r"^```{}\n(?:(?!```).*\n)*```\n"
TWINS = re.compile(f"({BLOCK.format('python')})\n({BLOCK.format('cpp')})", re.MULTILINE)
DOCTEST = re.compile(r"^>>> .*(?:\n.+)*", re.MULTILINE)
LANGUAGES = {".py": "python", ".cpp": "cpp", ".hpp": "cpp", ".sh": "bash"}
PICTURES = (".png", ".svg")
TASKS = {  # the modules of the reference's sections
    "Sessions and training": "nn optim dataset geometry sot dist",
    "Taxonomies": "hierarchy embed search semantic classify serve",
    "Other libraries": "sklearn torch jax typing",
}
# The headings of the top-level page. A name belongs to the first pattern that it matches.
TOPICS = {
    "Errors": r".*Error|.*Warning|FileNotFound|InvalidArgument|OutOf.*|Unsupported|.*Mismatch",
    "Sessions and Z-space": r"Spiral.*|.*Barycenter.*|.*barycenter|Hypergrad|OpenTopos|TensorBiome"
    r"|.*Encoder|DifferentialResonance|Canvas",
    "Tensors and geometry": r".*Tensor|Mask|PoincareBall|Lorentz|where|attention|.*grad.*"
    r"|cumsum|gather|.*safetensors",
    "Graphs": r"SparseMatrix|EdgeSplit|split_edges",
    "Embedding tables": r"sampled_products|filtered_ranks",
    "Top-k selection": r"Rank.*|Launch|(top|mid|bottom)k|plan.*|rank|band_split|compact_range",
    "Taxonomies": r"Hierarchy.*|PathClassifier|SemanticIndex",
    "Tabular models": r"Table.*|fit_table",
    "Devices and threads": r".*(device|tf32|strict|threads|memory).*|backends|hip_.*|host_.*",
    "Random numbers": r".*(seed|rng_state)|multinomial|sample_logits",
    "Training and evaluation": r".*",
}
log = logging.getLogger("mkdocs.hooks")


class FencedExamples(Preprocessor):
    """Without fences, Markdown would read `>>>` as nested quotations."""

    def run(self, lines: list[str]) -> list[str]:
        parts = re.split(r"(^```.*?^```)", "\n".join(lines), flags=re.DOTALL | re.MULTILINE)
        parts[::2] = [DOCTEST.sub("```pycon\n\\g<0>\n```", prose) for prose in parts[::2]]
        return "".join(parts).split("\n")


class ExamplesAsCode(Extension):
    def extendMarkdown(self, md: Markdown) -> None:  # noqa: N802
        md.preprocessors.register(FencedExamples(md), "fenced_examples", 29)  # before the fences


def python_modules() -> list[str]:
    """All modules of the package whose names, and whose packages' names, are public."""
    package = ROOT / "python" / "spiraltorch"
    paths = (p.parent if p.stem == "__init__" else p.with_suffix("") for p in package.rglob("*.py"))
    names = (".".join(path.relative_to(package.parent).parts) for path in paths)
    return sorted(name for name in names if "._" not in name)


def reference_page(module: str) -> str:
    options = "    options: {heading_level: 3, show_root_heading: true, show_root_full_path: false}"
    if module != "spiraltorch":
        # `nn.open` is public, but not in `__all__`.
        more = f"\n::: {module}.open\n{options}\n" if module == "spiraltorch.nn" else ""
        return f"# {module}\n\n::: {module}\n{more}"
    source = (ROOT / "python" / "spiraltorch" / "__init__.py").read_text("utf-8")
    topics: dict[str, list[str]] = {topic: [] for topic in TOPICS}
    for name in re.findall(r'"([A-Za-z]\w*)"', source.partition("__all__")[2]):
        if f"spiraltorch.{name}" not in python_modules():
            topics[next(t for t in TOPICS if re.fullmatch(TOPICS[t], name))].append(name)
    topics["Errors"] = topics.pop("Errors")  # last
    return "# spiraltorch\n" + "".join(
        f"\n## {topic}\n" + "".join(f"\n::: spiraltorch.{name}\n{options}\n" for name in names)
        for topic, names in topics.items()
    )


def site_path(path: str) -> str:
    """Where a file of the repository is in the site."""
    if path.startswith("docs/"):
        return path.removeprefix("docs/")
    return f"{COPIES}/{path}" + ("" if path.endswith((".md", *PICTURES)) else ".md")


def repository_path(uri: str) -> str:
    return uri.removeprefix(f"{COPIES}/") if uri.startswith(f"{COPIES}/") else f"docs/{uri}"


def link_target(page: str, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def page_of(path: str) -> str | bytes:
    source = ROOT / path
    if source.suffix in (".md", *PICTURES):
        return source.read_bytes()
    if source.is_dir():
        return f"# {path}\n\n" + "".join(f"- `{p.name}`\n" for p in sorted(source.iterdir()))
    language = LANGUAGES.get(source.suffix, "text")
    return f"# {path}\n\n````{language}\n{source.read_text('utf-8')}````\n"


def on_config(config: Any) -> None:
    def page(module: str) -> dict[str, Any]:
        return {module: f"api/{module}.md"}

    def modules_of(names: str) -> list[str]:
        modules = python_modules()
        return [m for name in names.split() for m in modules if m.split(".")[1:2] == [name]]

    config.markdown_extensions.append(ExamplesAsCode())
    tasks = {task: modules_of(names) for task, names in TASKS.items()}
    ungrouped = [name for name in python_modules() if not any(name in t for t in tasks.values())]
    pages = [*map(page, ungrouped), *({task: [*map(page, tasks[task])]} for task in tasks)]
    config.nav.append({"API": [*pages, {"C++": "cpp/index.html"}]})


def on_files(files: Files, config: Any) -> Files:
    waiting = [repository_path(file.src_uri) for file in files.documentation_pages()]
    for page in waiting:
        for link in LINK.findall(CODE.sub("", (ROOT / page).read_text("utf-8"))):
            path = link_target(page, link)
            if files.get_file_from_path(site_path(path)) or not (ROOT / path).exists():
                continue
            unlisted = InclusionLevel.NOT_IN_NAV
            files.append(
                File.generated(config, site_path(path), content=page_of(path), inclusion=unlisted)
            )
            if path.endswith(".md"):
                waiting.append(path)
    for name in python_modules():
        files.append(File.generated(config, f"api/{name}.md", content=reference_page(name)))
    files.append(File.generated(config, "cpp/index.html", content=""))  # Doxygen replaces it
    return files


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    uri: str = page.file.src_uri

    def moved(link: re.Match[str]) -> str:
        target = site_path(link_target(repository_path(uri), link[0]))
        return posixpath.relpath(target, posixpath.dirname(uri) or ".")

    def tabs(twins: re.Match[str]) -> str:
        python, cpp = (textwrap.indent(block, "    ") for block in twins.groups())
        return f'=== "Python"\n\n{python}\n=== "C++"\n\n{cpp}'

    parts = CODE.split(markdown)
    parts[::2] = [LINK.sub(moved, prose) for prose in parts[::2]]
    return TWINS.sub(tabs, "".join(parts))


def on_post_build(config: Any) -> None:
    settings = (ROOT / "tools" / "site" / "Doxyfile").read_text("utf-8")
    settings += f'OUTPUT_DIRECTORY = "{config.site_dir}"\n'
    try:
        done = subprocess.run(
            ["doxygen", "-"], input=settings, cwd=ROOT, capture_output=True, text=True, check=True
        )
    except FileNotFoundError:
        log.warning("The C++ reference is missing: install Doxygen (apt-get install doxygen).")
        return
    for line in done.stderr.splitlines():
        log.warning("Doxygen: %s", line)
