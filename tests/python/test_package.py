import ast
import doctest
import importlib
import importlib.metadata
import os
import pathlib
import re
import shutil
import subprocess
import sys
import sysconfig

import pytest
from conftest import installed_wheel

import spiraltorch as st

SNIPPET = """
import sys
before = set(sys.modules)
import spiraltorch as st
z = st.Tensor(1, 2, [0.1, 0.2])
tape = st.Hypergrad(-1.0, 0.05, *z.shape())
tape.accumulate_pair(z, st.Tensor(1, 2, [0.3, 0.1]))
tape.apply(z)
assert z.data()[0] > 0.1
loaded = {m.split(".")[0] for m in set(sys.modules) - before}
assert not loaded & {"numpy", "torch", "jax", "argparse"}, loaded
print("fine")
"""


def test_imports_with_empty_site_packages(tmp_path):
    """Nothing but the standard library and the package itself is on the path."""
    package = pathlib.Path(st.__file__).parent
    (tmp_path / "spiraltorch").symlink_to(package)
    done = subprocess.run(
        [
            sys.executable,
            "-S",
            "-E",
            "-s",
            "-c",
            f"import sys; sys.path.insert(0, {str(tmp_path)!r})\n{SNIPPET}",
        ],
        capture_output=True,
        text=True,
        check=False,
        cwd=tmp_path,
        env={"PATH": os.environ["PATH"]},
    )
    assert done.stdout.strip() == "fine", done.stderr


def test_the_wheel_declares_no_dependency_and_its_version(root):
    metadata = importlib.metadata.metadata("spiraltorch-cpp")
    for wanted in metadata.get_all("Requires-Dist") or []:
        assert "extra == " in wanted, wanted
    assert metadata["Version"] == st.__version__
    assert f"project(spiraltorch VERSION {st.__version__} " in (root / "CMakeLists.txt").read_text()


def test_the_module_serves_the_pythons_that_the_wheel_names():
    """A wheel for all later versions of Python holds a module that all of them import."""
    tag = importlib.metadata.distribution("spiraltorch-cpp").read_text("WHEEL").split("Tag: ")[1]
    own = sysconfig.get_config_var("EXT_SUFFIX")
    module = importlib.import_module("spiraltorch._core").__file__
    assert module.endswith(".abi3.so" if "-abi3-" in tag else own), (tag, module)


def test_the_page_on_pypi_stands_alone(root):
    """It is shown far from the repository's files."""
    metadata = importlib.metadata.metadata("spiraltorch-cpp")
    page = metadata.get_payload() or metadata["Description"]
    assert "pip install spiraltorch-cpp" in page
    assert not re.findall(r"\]\((?!https://)", page)
    assert metadata["Description-Content-Type"] == "text/markdown"


def test_the_wheel_is_small():
    wheel = installed_wheel()
    if wheel is None:
        pytest.skip("the package was not installed from a wheel")
    assert wheel.name.startswith("spiraltorch_cpp-")
    assert 2**20 < wheel.stat().st_size < 20 * 2**20


def test_no_leaks_at_exit():
    """nanobind reports instances, types and functions that outlive the interpreter."""
    source = SNIPPET + "e = st.embed.HierarchyEmbedding(dim=2, epochs=1)\n"
    source += "e.fit(st.embed.Hierarchy.from_edges([('a', 'b'), ('c', 'b')]), lambda p: True)\n"
    source += "x = st.Tensor(2, 2, requires_grad=True); (x @ x).sum().backward()\n"
    done = subprocess.run(
        [sys.executable, "-c", source], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert "leak" not in done.stderr, done.stderr


def test_stubs_are_current(root, tmp_path):
    """The committed stub is what the generator makes of the built module."""
    stubgen = pytest.importorskip("nanobind.stubgen", reason="nanobind is not installed")
    del stubgen
    out = tmp_path / "_core.pyi"
    subprocess.run(["sh", root / "tools" / "make_stubs.sh", sys.executable, out], check=True)
    committed = (root / "python" / "spiraltorch" / "_core.pyi").read_text(encoding="utf-8")
    assert out.read_text(encoding="utf-8") == committed, "run tools/make_stubs.sh"
    assert (pathlib.Path(st.__file__).parent / "py.typed").exists()
    assert (pathlib.Path(st.__file__).parent / "_core.pyi").exists()


def test_everything_public_is_documented():
    undocumented = []
    for name in st.__all__:
        thing = getattr(st, name)
        if isinstance(thing, type):
            for member, value in vars(thing).items():
                documented = getattr(value, "__doc__", None)
                if not member.startswith("_") and callable(value) and not documented:
                    undocumented.append(f"{name}.{member}")
        elif callable(thing) and not thing.__doc__:
            undocumented.append(name)
    builder = {n for n in undocumented if n.startswith("SpiralSessionBuilder.")}
    assert set(undocumented) == builder, undocumented


def docstrings():
    """Of everything in the core and of what Python adds to it."""
    core = vars(importlib.import_module("spiraltorch._core"))
    added = {"no_grad": st.no_grad, "Function": st.autograd.Function}
    added |= {"set_grad_enabled": st.set_grad_enabled, "Lambda": st.nn.Lambda}
    for name, thing in {**core, **added}.items():
        if name.startswith("_"):
            continue
        yield name, thing.__doc__
        if isinstance(thing, type):
            for member, value in vars(thing).items():
                yield f"{name}.{member}", getattr(value, "__doc__", None)


def test_examples_in_docstrings():
    parser, runner, found = doctest.DocTestParser(), doctest.DocTestRunner(), 0
    scope = vars(importlib.import_module("spiraltorch._core"))
    for name, text in docstrings():
        if text and ">>> " in text and text != int.__doc__:
            test = parser.get_doctest(text, dict(scope), name, None, 0)
            found += len(test.examples)
            assert runner.run(test).failed == 0, name
    package = pathlib.Path(st.__file__).parent
    written = [path.read_text(encoding="utf-8") for path in package.glob("*.py*")]
    assert found == sum(text.count(">>> ") for text in written)


def test_the_modules_parse_on_the_oldest_python(root):
    for path in (root / "python" / "spiraltorch").glob("*.py"):
        ast.parse(path.read_text(encoding="utf-8"), feature_version=(3, 10))


@pytest.mark.skipif(not shutil.which("readelf"), reason="readelf is not installed")
def test_the_package_needs_no_cpp_runtime_of_its_host():
    module = pathlib.Path(importlib.import_module("spiraltorch._core").__file__)
    for library in [module, *module.parent.glob("libspiraltorch_*.so")]:
        needed = subprocess.check_output(["readelf", "--dynamic", library], text=True)
        assert "libc.so" in needed and "libstdc++" not in needed and "libgcc" not in needed
