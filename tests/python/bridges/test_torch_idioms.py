"""PyTorch's idioms, with only the import changed, give its values or an error with our spelling."""

import ast
import copy
import math
import os
import pathlib
import pickle
import re
import warnings

import numpy as np
import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

PYTHONS_OWN_ERROR = re.compile(
    r"has no attribute '\w+'$|^unsupported (operand|format)|^bad operand|not supported between"
    r"|is not (callable|subscriptable)$|has no setter$|object cannot be interpreted"
)
SPELLING = re.compile(r"[A-Za-z_][\w.]*\w\(|\w\.[A-Za-z_]\w*|\w\[|`[^`]+`")
REASON = re.compile(r"Call it as|two[- ]dimension|float32|PyTorch")


def idioms():
    text = pathlib.Path(__file__).with_name("torch_idioms.txt").read_text("utf-8")
    for expected, section in re.findall(r"^\[(\w+)\]\n(.*?)(?:\n\n|\Z)", text, re.M | re.S):
        for idiom in re.split(r"\n(?!\| )", section.strip()):
            yield pytest.param(idiom.replace("\n| ", "\n"), expected, id=idiom.splitlines()[0])


def variables(library, folder):
    """The same data for both libraries. Each makes its vectors from flat lists."""
    a = np.array([[3, 1, -2], [-1, 4, 5], [2, 0, 6], [-1, 2.5, 1]], np.float32)
    make, square = library.Tensor, [[1.0, 2, 3], [0.5, -1, 4], [7, 2, -3]]
    library.manual_seed(0)
    w, lin = make(square).requires_grad_(), library.nn.Linear(3, 3)
    with library.no_grad():  # the weight is symmetric, so that its layout does not matter
        lin.weight.copy_(make(square) + make(square).T)
        lin.bias.fill_(0.5)

    scope = {module.__name__: module for module in (copy, math, os, pickle)}
    scope |= {"torch": library, "nn": library.nn, "optim": library.optim, "np": np}
    scope |= {"a": a, "x": make(a.tolist()), "s": make(square), "v": make([1.0, 2, 4])}
    scope |= {"y": (torch.tensor if library is torch else st.IndexTensor)([0, 2, 1, 2])}
    return scope | {"w": w, "loss": (w * w).sum(), "lin": lin, "path": folder / library.__name__}


def plain(value):
    """Nested lists of numbers."""
    if isinstance(value, torch.Tensor):
        value = value.detach()
    value = value.tolist() if hasattr(value, "tolist") else value
    is_sequence = isinstance(value, tuple | list) or hasattr(value, "indices")
    return [plain(item) for item in value] if is_sequence else value


def is_same(a, b):
    if isinstance(a, list) or isinstance(b, list):
        return type(a) is type(b) and len(a) == len(b) and all(map(is_same, a, b))
    if isinstance(a, int | float) and isinstance(b, int | float):
        return math.isclose(a, b, rel_tol=1e-4, abs_tol=1e-5)
    return a == b


def value_of(code, library, folder):
    """Runs the code, and returns its last expression."""
    tree, scope = ast.parse(code), variables(library, folder)
    last = ast.Expression(tree.body.pop().value)
    exec(compile(tree, "idiom", "exec"), scope)
    return plain(eval(compile(last, "idiom", "eval"), scope))


def advises(message, code):
    """Whether the message gives a reason, or shows code that the idiom lacks."""
    advice = re.sub(r"^\S+\(\) |'spiraltorch[\w.]*'", "", message)
    is_helpful = REASON.search(advice) or any(one not in code for one in SPELLING.findall(advice))
    return is_helpful and not PYTHONS_OWN_ERROR.search(message)


def outcome(code, folder):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        expected = value_of(code, torch, folder)
        caught.clear()
        try:
            found = value_of(code, st, folder)
        except (AttributeError, BufferError, TypeError, st.Error) as error:
            return "advised" if advises(str(error), code) else f"refused: {error}"
    if is_same(found, expected):
        return "same"
    return "warned" if caught else "differs"


@pytest.mark.parametrize(("code", "expected"), list(idioms()))
def test_an_idiom_has_its_listed_outcome(code, expected, tmp_path):
    assert outcome(code, tmp_path) == expected
