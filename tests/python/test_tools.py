"""The tools that check the tree find what they are there to find."""

import importlib.util
import json
import pathlib
import re
import shutil
import subprocess

import pytest


def tool(root, name):
    spec = importlib.util.spec_from_file_location(name, root / "tools" / f"{name}.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@pytest.fixture(scope="module")
def check(root):
    return tool(root, "check_tree")


@pytest.mark.parametrize(
    "path, text, expected",
    [
        ("src/base/a.cpp", '#include "spiraltorch/tensor/tensor.hpp"', "may not include 'tensor'"),
        ("src/tensor/a.cpp", '#include "ops/launch.hpp"', "may not include 'ops'"),
        ("src/session/a.cpp", '#include "zspace/checks.hpp"', "private header"),
        ("src/session/a.cpp", '#include "base/safetensors_types.hpp"', "private header"),
        ("include/spiraltorch/ops/a.hpp", '#include "ops/launch.hpp"', "private header"),
        ("include/spiraltorch/ops/a.hpp", '#include "base/json.hpp"', "private header"),
        ("python/src/a.cpp", '#include "ops/launch.hpp"', "private header"),
        ("python/src/a.cpp", '#include "base/json.hpp"', "private header"),
        ("src/command/a.cpp", '#include "nn/closure.hpp"', "private header"),
        ("src/embed/a.cpp", '#include "spiraltorch/command/run.hpp"', "may not include 'command'"),
        ("src/backend/cpu/a.cpp", '#include "backend/cuda/x.hpp"', "may not include 'cuda'"),
        ("src/attic/a.cpp", "", "unknown layer"),
        ("src/base/a.cpp", "\n" * 900, "limit 800"),
        ("src/base/a.cpp", "// TO" + "DO: later", "unfinished work"),
    ],
)
def test_findings(check, path, text, expected):
    found = list(check.problems(pathlib.Path(path), text))
    assert len(found) == 1 and expected in found[0]


def test_the_training_stack_includes_nothing_of_the_toolkit(root, check):
    """SPIRALTORCH_TOOLKIT=OFF leaves out the layers that CMakeLists.txt lists."""
    lists = (root / "CMakeLists.txt").read_text()
    toolkit = set(re.search(r"set\(spiraltorch_toolkit_layers (.*)\)", lists)[1].split())
    assert toolkit < set(check.LAYERS)
    for layer in set(check.LAYERS) - toolkit - {"python"}:
        assert not toolkit & set(check.LAYERS[layer].split()), layer

    umbrella = (root / "include" / "spiraltorch" / "spiraltorch.hpp").read_text()
    always, _ = umbrella.split("#if !defined(SPIRALTORCH_NO_TOOLKIT)")
    assert not toolkit & set(re.findall(r'#include "spiraltorch/(\w+)', always))


def test_the_scripts_build_with_the_requirements_of_pyproject(root):
    script = (root / "tools" / "dev_build.sh").read_text()
    required = re.search(r"^requires = (.*)", (root / "pyproject.toml").read_text(), re.MULTILINE)
    assert re.search(r'build_requirements="(.*)"', script)[1].split() == json.loads(required[1])


@pytest.mark.parametrize("is_ci", [False, True])
def test_warnings_are_errors_in_ci_alone(root, tmp_path, is_ci):
    shutil.copytree(root / "tools", tmp_path / "tools")
    script = f"SPIRALTORCH_TEST_ALL={is_ci:d}; . tools/dev_build.sh"
    script += '; cmake() { echo "$@"; }; configure'
    command = subprocess.check_output(["bash", "-ec", script], cwd=tmp_path, text=True)
    presets = json.loads((root / "CMakePresets.json").read_text())["configurePresets"]
    dev = [preset for preset in presets if preset["name"] in ("base", "dev")]
    assert ("WARNING_AS_ERROR" in f"{command} {dev}") == is_ci
    assert "export SPIRALTORCH_TEST_ALL=1" in (root / ".ci" / "run").read_text()


def test_a_stray_file_in_the_root_is_found(check, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "docs").mkdir()
    names = ["README.md", "model.st", "docs/model.st"]
    for name in names:
        (tmp_path / name).write_bytes(b"\xff")
    assert [bool(list(check.stray(pathlib.Path(name)))) for name in names] == [False, True, False]


def test_modules_may_not_include_each_other(check):
    def cycles(**includes):
        texts = {f"{name}.hpp": "" for name in ("src/io/a", "src/io/b", "src/io/c", "python/src/d")}
        for name, header in includes.items():
            folder = "python/src" if name[0] in "de" else "src/io"
            texts[f"{folder}/{name.replace('_', '.')}"] = f'#include "{header}"\n'
        return list(check.cycles({pathlib.Path(name): text for name, text in texts.items()}))

    assert cycles(a_cpp="io/a.hpp", b_hpp="io/a.hpp", c_cpp="io/b.hpp") == []
    assert cycles(a_cpp="io/c.hpp", b_hpp="io/a.hpp", c_cpp="io/b.hpp") == [
        "src/io/a: include cycle with src/io/b, src/io/c"
    ]
    assert cycles(d_cpp="e.hpp", e_hpp="d.hpp") == ["python/src/d: include cycle with python/src/e"]


@pytest.mark.parametrize(
    "statement",
    [
        "from .._a import x",
        "from .. import _a",
        "import spiraltorch.torch._a",
        "from spiraltorch.torch._a import x",
        "def f():\n    from .._a import x",
        "if TYPE_CHECKING:\n    from .._a import x",
    ],
)
def test_modules_for_pytorch_may_not_import_each_other(check, statement):
    def cycles(last):
        texts = {"__init__": "from . import _a", "_a": "from .nn import y", "nn/_b": last}
        texts["nn/__init__"] = "from ._b import y"
        return list(check.cycles({check.TORCH_PACKAGE / f"{k}.py": v for k, v in texts.items()}))

    assert cycles("import torch\nfrom ... import _core") == []
    (finding,) = cycles(statement)
    assert finding.startswith("python/spiraltorch/torch/_a: import cycle with ")
    assert "nn/_b" in finding


def test_unlisted_sources_and_clean_files(check):
    lists = {pathlib.Path("src/base/CMakeLists.txt"): "target_sources(x PRIVATE listed.cpp)"}
    assert list(check.unlisted(pathlib.Path("src/base/other.cpp"), lists.get))
    assert not list(check.unlisted(pathlib.Path("src/base/listed.cpp"), lists.get))
    good = '#include "spiraltorch/base/error.hpp"\n#include "ops/launch.hpp"\n'
    assert not list(check.problems(pathlib.Path("src/ops/a.cpp"), good))


def test_public_headers_are_installed(check):
    lists = {pathlib.Path("src/base/CMakeLists.txt"): "FILES ${inc}/a.hpp ${inc}/near.hpp"}
    header = pathlib.Path("include/spiraltorch/base")
    assert not list(check.unlisted(header / "a.hpp", lists.get))
    assert list(check.unlisted(header / "b.hpp", lists.get))
    assert list(check.unlisted(header / "ear.hpp", lists.get))


def test_layers_may_include_the_inner_headers_of_those_below(check):
    for header in check.INNER:
        home = header.split("/")[0]
        for layer, below in check.LAYERS.items():
            if home not in below.split():
                continue
            path = pathlib.Path("src") / layer / "a.cpp"
            assert not list(check.problems(path, f'#include "{header}"'))


@pytest.fixture
def clone(tmp_path, monkeypatch):
    """A checkout, and a function that runs git in it."""
    monkeypatch.chdir(tmp_path)

    def git(*arguments):
        who = ["-c", "user.name=a", "-c", "user.email=a@example.org"]
        done = subprocess.run(["git", *who, *arguments], check=True, capture_output=True, text=True)
        return done.stdout.strip()

    git("init", "-q", "-b", "main")
    return git


def write(*names):
    for name in names:
        path = pathlib.Path(name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("".join(f"{name} {i}\n" for i in range(20)))


def test_new_files_are_those_that_the_release_lacks(root, clone):
    new = tool(root, "check_new_files")
    write("src/old.cpp", "tools/old.py", "src/moved.cpp")
    clone("add", "."), clone("commit", "-qm", "released")
    released = clone("rev-parse", "HEAD")
    clone("mv", "src/moved.cpp", "src/base.cpp")
    added = ["src/é.cpp", "src/a.hpp", "python/src/b.cpp", "tests/unit/c.cpp", "cmake/d.cpp"]
    added += ["tools/e.py", "tests/python/test_f.py"]
    write(*added, ".gitignore")
    pathlib.Path(".gitignore").write_text("build/\n")
    clone("add", "."), clone("commit", "-qm", "later")
    write("bench/untracked.cpp", "bench/untracked.py", "build/ignored.cpp", "tools/old.py")
    found = new.new_files(released)
    assert set(found) == {*added, ".gitignore", "bench/untracked.cpp", "bench/untracked.py"}
    python = {"tools/e.py", "bench/untracked.py"}
    assert set(new.typed_files(found)) == python
    assert set(new.python_files(found)) == python | {"tests/python/test_f.py"}
    cpp = {"src/é.cpp", "src/a.hpp", "python/src/b.cpp", "bench/untracked.cpp"}
    assert set(new.cpp_files(found)) == cpp


def test_a_clone_without_the_release_is_told_to_fetch_it(root, clone):
    new = tool(root, "check_new_files")
    write("a.py")
    clone("add", "."), clone("commit", "-qm", "later")
    with pytest.raises(SystemExit, match="git fetch --unshallow"):
        new.new_files()


def test_clang_gets_the_text_of_a_precompiled_header(root):
    new = tool(root, "check_new_files")
    command = ["g++", "-Winvalid-pch", "-include", "/b/cmake_pch.hxx", "-O2", "-c", "a.cpp"]
    got = new.for_clang(command, lambda header: f"/copy{header}")
    assert got == ["g++", "-include", "/copy/b/cmake_pch.hxx", "-O2", "-c", "a.cpp"]


def test_sources_of_a_unit_have_its_command(root, tmp_path):
    new = tool(root, "check_new_files")
    unit = tmp_path / "units" / "base.cpp"
    unit.parent.mkdir()
    unit.write_text('#include "/src/base/a.cpp"\n#include "/src/base/b.cpp"\n')
    entry = {"directory": "/build", "file": str(unit), "command": f"g++ -Isrc -c {unit}"}
    alone = {"directory": "/build", "file": "/src/c.cpp", "command": "g++ -c /src/c.cpp"}
    assert new.with_sources(alone) == [alone]
    whole, a, b = new.with_sources(entry)
    assert whole == entry and b["file"] == "/src/base/b.cpp"
    assert a["command"] == "g++ -Isrc -c /src/base/a.cpp"


def test_lines_to_change_on_purpose_are_there(root):
    for change in tool(root, "check_tests").CHANGES:
        assert (root / change.file).read_text().count(change.old) == 1, change


@pytest.mark.tier("lint")
@pytest.mark.skipif(not shutil.which("clang-tidy-22"), reason="clang-tidy is not installed")
def test_clang_tidy_reads_each_header_of_a_layer_in_one_unit(root, tmp_path, monkeypatch):
    new = tool(root, "check_new_files")
    monkeypatch.chdir(tmp_path)
    shutil.copy(root / ".clang-tidy", tmp_path)
    for folder in "build", "src/a", "src/b":
        (tmp_path / folder).mkdir(parents=True)
    sources = [str(tmp_path / "src" / layer / "old.cpp") for layer in "ab"]
    entries = [
        {"directory": str(tmp_path), "file": file, "command": f"c++ -DLAYER={i} -c {file}"}
        for i, file in enumerate(sources)
    ]
    (tmp_path / "build" / new.DATABASE).write_text(json.dumps(entries))
    headers = {
        "src/a/one.hpp": 'static_assert(LAYER == 0, "");',
        "src/b/one.hpp": 'static_assert(LAYER == 1, "");\nvoid BadFirst();',
        "src/b/two.hpp": "void BadSecond();",
    }
    for name, text in headers.items():
        (tmp_path / name).write_text(text)
    (is_clean, _), (is_content, said) = new.clang_tidy(list(headers), pathlib.Path("build"))
    assert is_clean and not is_content and said.count("error:") == 2
    assert "BadFirst" in said and "BadSecond" in said


def test_clang_tidy_reads_what_the_branch_changes(root, clone, monkeypatch):
    monkeypatch.delenv("SPIRALTORCH_BASE", raising=False)
    new = tool(root, "check_new_files")
    names = ["src/same.cpp", "src/committed.cpp", "src/edited.hpp", "src/untracked.cpp"]
    write(*names[:3], ".clang-tidy", "tools/other.py")
    clone("add", "."), clone("commit", "-qm", "first"), clone("branch", "-M", "main")
    assert new.changed_files(names) == names  # there is no earlier commit

    clone("switch", "-qc", "topic")
    pathlib.Path(names[1]).write_text("changed")
    clone("commit", "-qam", "second")
    pathlib.Path(names[2]).write_text("changed")
    write(names[3])
    assert new.changed_files(names) == names[1:]

    clone("add", "."), clone("commit", "-qm", "third"), clone("branch", "-M", "main")
    assert new.changed_files(names) == names[2:]  # on main, the last commit
    monkeypatch.setenv("SPIRALTORCH_BASE", "HEAD~2")
    assert new.changed_files(names) == names[1:]
    pathlib.Path(".clang-tidy").write_text("other checks")
    assert new.changed_files(names) == names


def test_every_test_belongs_to_one_area(root):
    areas = tool(root, "areas")
    listed = [root / path for name in areas.AREAS for path in areas.files_of(name)]
    there = [*root.glob("tests/python/test_*.py")]
    there += {path.parent for path in root.glob("tests/python/*/test_*.py")}
    assert sorted(listed) == sorted(there), "put it into the folder of its area"
    folders = {folder for name in areas.AREAS for folder in areas.folders_of(name)}
    programs = {path.parent for path in root.glob("tests/unit/*/CMakeLists.txt")}
    assert programs == {root / folder for folder in folders if folder.startswith("tests/unit/")}


def test_no_test_imports_another(root):
    imports = re.compile(r"^ *(from|import) test_", re.MULTILINE)
    assert [path for path in root.glob("tests/**/*.py") if imports.search(path.read_text())] == []


def test_every_tier_is_run_by_a_script(root):
    def found(pattern, *globs):
        texts = [path.read_text() for glob in globs for path in root.glob(glob)]
        return {name for text in texts for name in re.findall(pattern, text)}

    scripts = "test.sh", ".ci/run", "tools/long_checks.sh"
    marked = found(r'mark\.tier\("(\w+)"\)', "tests/python/**/*.py")
    assert marked == found(r"(?:--tier|python_tier) ([a-z]+)\b", *scripts)
    labelled = found(r"\blong-([a-z]+)\b", "tests/**/CMakeLists.txt")
    assert labelled == found(r"cpp_tier ([a-z]+)\b", *scripts)


def test_every_pattern_of_the_long_checks_names_a_file(root):
    def alternatives(pattern):
        if group := re.search(r"\(([^()]*)\)\??", pattern):
            start, end = pattern[: group.start()], pattern[group.end() :]
            return {one for part in group[1].split("|") for one in alternatives(start + part + end)}
        return set(pattern.split("|"))

    files = subprocess.check_output(["git", "ls-files"], cwd=root, text=True)
    table = re.search(r"table='(.*?)'", (root / "tools/long_checks.sh").read_text(), re.DOTALL)[1]
    patterns = {one for line in table.splitlines() for one in alternatives(line.split()[1])}
    assert len(patterns) > 50
    assert [one for one in patterns if not re.search(one, files, re.MULTILINE)] == []


def test_long_checks_are_picked_by_what_changed(root, clone):
    def picked(*arguments):
        command = ["tools/long_checks.sh", "--list", *arguments]
        return set(subprocess.check_output(command, text=True).split())

    pathlib.Path("tools").mkdir()
    for name in "long_checks.sh", "changed_code.py", "dev_build.sh", "setup.sh":
        shutil.copy(root / "tools" / name, "tools")
    write("src/dist/group.cpp", "docs/page.md")
    clone("add", "."), clone("commit", "-qm", "first")
    pathlib.Path("docs/page.md").write_text("changed")
    assert picked("--changed") == set()
    pathlib.Path("src/dist/group.cpp").write_text("changed")
    assert picked("--changed") == {
        *["ranks", "threads", "sanitizers", "compilers", "alone", "released"]
    }
    clone("commit", "-qam", "second")
    write("python/spiraltorch/torch/untracked.py")
    assert picked("--changed") >= {"deployment", "oldest", "released"}
    assert "ranks" not in picked("--changed")
    assert picked("--changed", "HEAD~") > {"deployment", "ranks"}
    untracked = picked("--changed")
    clone("switch", "-qc", "topic"), clone("add", "."), clone("commit", "-qm", "third")
    assert picked("--changed") == untracked
    for arguments in ["--changed", "no-such-commit"], ["no-such-part"]:
        with pytest.raises(subprocess.CalledProcessError):
            picked(*arguments)
    manual = (root / "MAINTAINING.md").read_text()
    assert "workflow" not in picked()
    parts = picked() | picked("workflow")
    assert all(f"| `{part}` |" in manual for part in parts)
    script = (root / "tools" / "long_checks.sh").read_text()
    assert parts == set(re.findall(r"^check_(\w+)\(\)", script, re.MULTILINE))
