"""Models with a `forward` of their own, and a C++ program that opens their files."""

import shutil
import subprocess

import pytest
from conftest import CXX

import spiraltorch as st
from spiraltorch import nn
from spiraltorch._recorder import type_of

BALL, LORENTZ = st.PoincareBall(), st.Lorentz()
Linear, cat = nn.Linear, st.Tensor.cat_cols


class Model(nn.Module):
    """Its `forward` is a function of the model and the inputs."""

    def __init__(self, function, **members):
        super().__init__()
        self.function = function
        for name, member in members.items():
            setattr(self, name, member)

    def forward(self, *inputs):
        return self.function(self, *inputs)


def weights(rows, cols, scale=0.3):
    return nn.Parameter(scale * st.Tensor.randn(rows, cols))


def features(rows, cols=4):
    return st.Tensor.randn(rows, cols, seed=rows)


def ids(rows, cols=4):
    return st.Tensor(rows, cols, [1 + (7 * i + rows) % 5 for i in range(rows * cols)])


def ring(nodes):
    edges = [(i, (i + 1) % nodes) for i in range(nodes)]
    return st.SparseMatrix.from_edges(edges, nodes, self_loops=True, normalize="row")


def flat(result):
    if isinstance(result, dict):
        result = list(result.values())
    if isinstance(result, list | tuple | st.RankResult) or hasattr(result, "indices"):
        return [x for item in result for x in flat(item)]
    return [result]


def dense(x):
    """Any kind of tensor as a Tensor."""
    if isinstance(x, st.SparseMatrix):
        return x.to_dense()
    return x if isinstance(x, st.Tensor) else x.to_tensor()


def bits(result):
    return [(type_of(x), dense(x).shape(), bytes(dense(x).detach())) for x in flat(result)]


def shipped(model, path, example, **options):
    model.save(path, example=example, **options)
    return nn.open(path)


def compile_opener(root, folder):
    """Builds tests/programs/open_recorded.cpp."""
    library = root / "build" / "dev" / "libspiraltorch.a"
    if shutil.which(CXX) is None or not library.exists():
        pytest.skip("there is no C++ compiler, or the C++ library is not built")
    source, program = root / "tests" / "programs" / "open_recorded.cpp", folder / "open_recorded"
    flags = ["-std=c++23", "-DSPIRALTORCH_STATIC", f"-I{root / 'include'}"]
    linked = [
        library,
        "-lutf8proc",
        "-lz",
        "-lzstd",
        "-llzma",
        "-lexpat",
        "-lyaml",
        "-ldl",
        "-pthread",
    ]
    subprocess.run([CXX, *flags, source, *linked, "-o", program], check=True)
    return program


def outputs_in_cpp(program, path, inputs):
    """The outputs of the model's file in C++, as dense tensors."""
    named = {f"{i} {type(x).__name__}": dense(x) for i, x in enumerate(flat(inputs))}
    st.save_safetensors(named, f"{path}.inputs")
    subprocess.run([program, path], check=True)
    return [x for _, x in sorted(st.load_safetensors(f"{path}.outputs").items())]
