"""Rules for the sources of the bridge to PyTorch. They need no PyTorch."""

import ast

import pytest
from conftest import ROOT

BRIDGE = ROOT / "python" / "spiraltorch" / "torch"

# Private members of tensors and autograd nodes. Those of `Module` are for subclasses such as ours.
PRIVATE_MEMBERS = {"_version", "_base", "_values", "_indices", "_is_zerotensor", "_backward_cls"}


def is_private(name):
    return name.startswith("_") and not name.endswith("__")


def private_names_of_pytorch(source):
    """Returns the private names that a module imports from PyTorch, or reaches from an import."""
    nodes, imported, found = list(ast.walk(ast.parse(source))), set(), set()
    for node in nodes:
        if isinstance(node, ast.Import | ast.ImportFrom) and not getattr(node, "level", 0):
            prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
            for alias in node.names:
                parts = (prefix + alias.name).split(".")
                if parts[0] == "torch":
                    imported.add(alias.asname or alias.name.split(".")[0])
                    found.update(filter(is_private, parts))

    for node in nodes:
        if isinstance(node, ast.Attribute) and is_private(node.attr):
            start = node.value
            while isinstance(start, ast.Attribute):
                start = start.value
            if getattr(start, "id", None) in imported or node.attr in PRIVATE_MEMBERS:
                found.add(node.attr)
    return found


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("import torch\ntorch._C.f()", {"_C"}),
        ("from torch._C import _f", {"_C", "_f"}),
        ("from torch.autograd import forward_ad as ad\nad._current_level", {"_current_level"}),
        ("x._version", {"_version"}),
        ("import torch\nfrom . import _a\ntorch.__version__, _a._b, self._modules", set()),
    ],
)
def test_private_names_are_found(source, expected):
    assert private_names_of_pytorch(source) == expected


def test_only_one_module_has_private_names_of_pytorch():
    sources = {path: path.read_text("utf-8") for path in BRIDGE.rglob("*.py")}
    found = {path: private_names_of_pytorch(source) for path, source in sources.items()}
    assert found.pop(BRIDGE / "_internals.py")
    wrong = {name: names for name, names in found.items() if names}
    assert not wrong, "move these names to _internals.py, with a public fallback"
