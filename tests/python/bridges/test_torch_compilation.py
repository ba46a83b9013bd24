"""Every layer, loss and operation under `torch.compile`: with dynamic shapes, with changing batch
sizes, and as the second model of a process with other settings.

The expected values are those of eager calls. CI traces the forward pass of every layer and loss
with dynamic shapes, and both passes of a few, without generating code. The long checks `deployment`
and `newest` run the whole table, with Inductor for the layers and losses.
"""

import copy

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch._dynamo.testing import CompileCounterWithBackend  # noqa: E402
from torch._inductor import config  # noqa: E402
from torch_deployment_rows import ROWS, Model, loss_of  # noqa: E402
from torch_layers import LAYERS  # noqa: E402
from torch_nn_cases import case_of, gradient_error, outcome, relative_error  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import nn  # noqa: E402

pytestmark = [
    needs_compiler,
    pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning"),
]

LONG = pytest.mark.tier("deployment")
BATCH_SIZES, LENGTH = (7, 9, 12), 11  # no constant axis has one of these sizes

# The settings that are floats. `torch.compile` makes those symbolic that differ between models.
SETTINGS = ("max_norm", "eps", "momentum", "scale", "aperture", "margin", "temperature", "p")
SETTINGS += ("_logit_scale", "_rim")


@pytest.fixture(autouse=True)
def fresh():
    torch.manual_seed(0)
    torch._dynamo.reset()
    with config.patch({"cpp.simdlen": 1, "compile_threads": 1}):  # vector code may lack SLEEF
        yield


def table(*quick):
    """CI runs the cells (name, whether the curvature is learnable, back end) that are given."""
    cells = [(name, name in LAYERS, "aot_eager") for name in ROWS]
    cells += [(name, False, "inductor") for name in LAYERS]
    others = [
        pytest.param(*cell, marks=[LONG, pytest.mark.subject(cell[0].split()[0])])
        for cell in cells
        if cell not in quick
    ]
    return pytest.mark.parametrize(("name", "learnable", "backend"), [*quick, *others])


def with_other_settings(model):
    for part in model.modules():
        for name in SETTINGS:
            if type(vars(part).get(name)) is float:
                setattr(part, name, getattr(part, name) * 0.9)
    return model


def assert_agrees(model, compiled, row, batch, backend):
    """In the results, the buffers and the gradients. The back end "eager" has no backward graph."""
    inputs, before, found = row.inputs_of(batch, LENGTH), copy.deepcopy(model.state_dict()), []
    for call in compiled, model:
        for name, buffer in model.named_buffers():
            if "running" in name or name.endswith("num_batches_tracked"):
                buffer.copy_(before[name])
        given = tuple(x.clone().requires_grad_(x.is_floating_point()) for x in inputs)
        leaves = [x for x in (*model.parameters(), *given) if x.requires_grad]
        results = call(given)
        if backend != "eager":
            results += torch.autograd.grad(loss_of(results), leaves, materialize_grads=True)
        found.append([x.detach().clone() for x in (*results, *model.buffers())])
    assert relative_error(*found) < 1e-4


def graphs_for_batch_sizes(model, row, backend, **options):
    counter = CompileCounterWithBackend(backend)
    compiled, counts = torch.compile(model, backend=counter, fullgraph=True, **options), []
    for batch in BATCH_SIZES:
        assert_agrees(model, compiled, row, batch, backend)
        counts.append(counter.frame_count)
    return [count - counts[0] for count in counts]


def recompilations_of_a_twin(**options):
    counter = CompileCounterWithBackend("eager")
    compiled, counts = torch.compile(torch.nn.Linear(4, 3), backend=counter, **options), []
    for batch in BATCH_SIZES:
        compiled(torch.randn(batch, LENGTH, 4))
        counts.append(counter.frame_count)
    return [count - counts[0] for count in counts]


def test_the_twin_compiles_again_for_its_second_batch_size_unless_it_is_dynamic():
    assert recompilations_of_a_twin() == [0, 1, 1]
    torch._dynamo.reset()
    assert recompilations_of_a_twin(dynamic=True) == [0, 0, 0]


@table(*[(name, False, "eager") for name in LAYERS if " " not in name])
def test_one_dynamic_graph_serves_every_batch_size(name, learnable, backend):
    model = Model(ROWS[name], learnable)
    assert graphs_for_batch_sizes(model, ROWS[name], backend, dynamic=True) == [0, 0, 0]


@table(("HyperbolicContrastiveLoss batches", True, "aot_eager"))
def test_only_the_second_batch_size_compiles_again(name, learnable, backend):
    model = Model(ROWS[name], learnable)
    assert graphs_for_batch_sizes(model, ROWS[name], backend) == [0, 1, 1]


@table(
    *[
        (name, False, "eager")
        for name in ("HyperbolicHead", "PoincareFC", "LorentzMultiheadAttention")
    ]
)
def test_a_second_model_may_have_other_settings(name, learnable, backend):
    row = ROWS[name]
    for model in Model(row, learnable), with_other_settings(Model(row, learnable, -0.3)):
        compiled = torch.compile(model, backend=backend, fullgraph=True)
        assert_agrees(model, compiled, row, 7, backend)


@pytest.mark.parametrize("backend", ["aot_eager", pytest.param("inductor", marks=LONG)])
def test_the_model_of_the_readme_trains_with_dynamic_shapes(backend):
    layers = torch.nn.Linear(64, 32), torch.nn.ReLU(), nn.HyperbolicHead(32, 10)
    model = torch.nn.Sequential(*layers)
    compiled = torch.compile(model, backend=backend, fullgraph=True, dynamic=True)
    for batch in 8, 5:
        x, found = torch.randn(batch, 64), []
        for call in compiled, model:
            loss = torch.nn.functional.cross_entropy(call(x), torch.arange(batch))
            found.append([loss.detach(), *torch.autograd.grad(loss, list(model.parameters()))])
        assert relative_error(*found) < 1e-4


@LONG
@pytest.mark.parametrize("name", ["lorentz_mlr", "poincare_mlr", "poincare_fc"])
def test_compiled_logits_are_accurate_to_the_radius_of_the_guide(name):
    case = case_of(name, learnable=True, device="cpu")
    compiled = torch.compile(case.__call__, backend="aot_eager", fullgraph=True)
    for kind in "diffuse", "peaked", "clustered":
        for radius in 6, 9, 12:
            moved = case_of(name, kind, radius, learnable=True, device="cpu")
            case.layer.load_state_dict(moved.layer.state_dict())
            moved = case._replace(inputs=moved.inputs)
            assert gradient_error(moved, outcome(moved, compiled), outcome(moved.double())) < 0.01
