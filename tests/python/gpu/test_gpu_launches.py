"""No operation on a GPU loops over rows on the host, or sorts what never changes."""

import launch_cases
import pytest
from conftest import ROOT
from emulated_gpu import run
from native_layers import LAYERS, TABLE, WITHOUT_ROW

import spiraltorch as st
from spiraltorch import nn

pytestmark = pytest.mark.parametrize("gpu", ["cuda"], indirect=True)

# What has no kernel of its own, or works on the host by its definition.
OTHERS = {
    st.Tensor: "T add_row_inplace add_scaled_inplace allclose backward cols copy_ data detach "
    "device dtype eye fill_ from_array from_dlpack from_rows full grad hyperbolic_distance is_leaf "
    "item load ndim numpy ones rand randn requires_grad requires_grad_ rows save shape to tolist "
    "zero_grad zeros cpu float long numel pow size dim dot outer flatten ravel squeeze unsqueeze "
    "view add_ sub_ mul_ div_ clamp_ zero_",
    st.PoincareBall: "curvature frechet_mean group_means radius rim view",
    st.Lorentz: "curvature frechet_mean radius",
}
CONTAINERS = {"Loss", *WITHOUT_ROW, *(name for name, row in LAYERS.items() if row.is_container)}


def evaluate(gpu, expression, dry=True):
    path = str(ROOT / "tests/python/support")
    program = f"import sys; sys.path.append({path!r})\nfrom launch_cases import *\n"
    settings = {"SPIRALTORCH_CACHE_DIR": "", "SPIRALTORCH_LIB_CUBLASLT": "/nonexistent/library.so"}
    settings |= {"FAKE_GPU_DRY": "1"} if dry else {}
    return run(gpu, program + f"print(json.dumps({expression}))", **settings)


def test_every_operation_and_layer_has_a_case(gpu):
    wanted = {
        f"{kind.__name__}.{name}"
        for kind, others in OTHERS.items()
        for name in dir(kind)
        if name[0] != "_" and name not in others.split()
    }
    kinds = {getattr(nn, name) for name in set(nn.__all__) - CONTAINERS}
    classes = (kind for kind in kinds if isinstance(kind, type))
    wanted |= {f"nn.{kind.__name__}" for kind in classes if issubclass(kind, (nn.Module, nn.Loss))}
    missing = sorted(wanted - set(launch_cases.CASES))
    assert not missing, (
        f"{missing}: a layer needs a row in {TABLE}, "
        "and an operation or a loss needs a case in tests/python/support/launch_cases.py"
    )


@pytest.mark.parametrize("checking", [False, pytest.param(True, marks=pytest.mark.tier("gpu"))])
def test_launches_do_not_grow_with_the_rows(gpu, checking):
    """Each reduction of many rows adds a second stage."""
    counts = evaluate(gpu, f"growth({checking})", dry=not checking)
    assert min(few for few, _ in counts.values()) > 0
    assert {name: pair for name, pair in counts.items() if pair[1] > 1.25 * pair[0] + 4} == {}


def test_operations_on_a_graph_sort_nothing(gpu):
    counts = evaluate(gpu, "growth_on_graphs()")
    assert len(counts) == 3 + sum(row.on_graph for row in LAYERS.values())
    assert {name: pair for name, pair in counts.items() if pair[1] > pair[0] + 8} == {}


@pytest.mark.parametrize(
    ("arguments", "most"),
    [
        ("distances, 4096, 10", 50),
        ("distances, 1024, 512", 50),
        ("on_large_graph, lambda: nn.GraphConv(64, 64), 64", 30),
        ("on_large_graph, lambda: nn.GraphAttention(64, 64, heads=8), 64", 150),
        pytest.param(  # one head at a time
            "on_large_graph, lambda: nn.GraphAttention(8, 128, heads=128), 8",
            128 * 120,
            marks=pytest.mark.tier("gpu"),
        ),
        ("on_large_graph, lambda: lambda x, matrix: matrix @ x, 1024", 200),
    ],
)
def test_launches_at_real_sizes(gpu, arguments, most):
    assert 0 < evaluate(gpu, f"launches({arguments})") <= most


def test_a_block_fuses_its_elementwise_steps(gpu):
    """Separate kernels would take 17 launches for the result, and 34 for the gradients."""
    program = """
with st.SpiralSession(device=device):
    block = st.nn.TransformerBlock(256, 4, dropout=0.1, activation="gelu", norm_first=True)
    x = st.Tensor(1024, 256, requires_grad=True)
def passes():
    block.zero_grad()
    x.zero_grad()
    block(x, lengths=256).backward(x.detach())
print(json.dumps(counted(passes)))"""
    counts = run(gpu, program, FAKE_GPU_DRY="1", SPIRALTORCH_CACHE_DIR="")
    assert counts["products"] == 12
    assert counts["launches"] + counts["products"] <= 36
