"""Every layer, loss and operation under torch.compile, export, ONNX, tracing and torch.func.

The expected values are those of eager calls, which other tests compare with formulas. CI runs the
cells of `QUICK`, and `tools/long_checks.sh deployment` the others.
"""

import copy
import inspect
import re
import subprocess
import sys

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_deployment_rows import (  # noqa: E402
    ROWS,
    Function,
    Model,
    as_function,
    as_in_onnx,
    loss_of,
    open_sizes,
    operations_of,
    table_of_guide,
)
from torch_layers import TABLE  # noqa: E402
from torch_nn_cases import LAYERS, case_of, outcome, relative_error, seed_of  # noqa: E402
from torch_precisions import in_onnx_runtime  # noqa: E402
from torch_versions import OLDEST, OLDEST_COMPILER, needs_compiler, needs_torchscript  # noqa: E402

import spiraltorch.torch as hyperbolic  # noqa: E402
from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402

pytestmark = [
    pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning"),
    pytest.mark.filterwarnings("ignore::torch.jit.TracerWarning"),
    pytest.mark.filterwarnings("ignore:.*(axis name|in training mode):UserWarning"),
    pytest.mark.filterwarnings("error:.*performance drop"),  # vmap loops over an operation
    pytest.mark.filterwarnings("ignore:.*performance drop.*attention_math"),  # in PyTorch 2.4
]

EXAMPLE, OTHER_SIZES = (3, 6), [(2, 9), (7, 7), (1, 4)]  # batch size and length
# The graphs of these rows have many steps, and take long to record.
ITERATING = "Lorentz.frechet_mean", "PoincareBall.frechet_mean", "PoincareBatchNorm in training"
QUICK = {
    "`torch.compile`": ["LorentzConv1d"],
    "`torch.export`": ["LorentzMultiheadAttention masks and weights", "Lorentz.dist_matrix"],
    "ONNX": ["HyperbolicHead", "LorentzTransformerEncoderLayer", "PoincareBall.dist_matrix"],
    "`torch.jit.trace`": [name for name in list(ROWS)[::8] if name not in ITERATING],
    "`torch.func`": list(ROWS)[::3],
}
# The ONNX exporter of PyTorch 2.9 treats a size of 1 as a case of its own.
EXPORTS_SIZE_1 = torch.__version__ >= "2.13"
REFUSED = {
    (name, "`torch.func`"): "call eval" for name in ROWS if re.search("Norm(2d)? in training", name)
}


def column(title):
    """Runs a test for each row that the column supports, with a fixed and a learnable curvature."""
    is_compiled = title in ("`torch.compile`", "`torch.export`", "ONNX")

    def marks_of(name, learnable):
        if name in QUICK[title] and not learnable:
            return []
        return [
            pytest.mark.tier("deployment"),
            *[pytest.mark.subject(name.split()[0])] * is_compiled,
        ]

    cells = [
        pytest.param(
            ROWS[name],
            learnable,
            id=f"{name}-{'learnable' if learnable else 'fixed'}",
            marks=marks_of(name, learnable),
        )
        for name in ROWS
        for learnable in (False, True)
        if (name, title) not in REFUSED
    ]
    return pytest.mark.parametrize(("row", "learnable"), cells)


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def assert_close(found, expected, tolerance=2e-5):
    """Of sequences of tensors. Errors are relative to the largest element of each, or to 1."""
    for a, b in zip(found, expected, strict=True):
        size = max(1.0, b.abs().max().item()) if b.is_floating_point() else 0
        torch.testing.assert_close(a, b, rtol=0, atol=tolerance * size)


def assert_serves_other_sizes(deployed, model, row):
    for sizes in OTHER_SIZES:
        inputs = row.inputs_of(*sizes)
        with torch.no_grad():
            assert_close(deployed(inputs), model(inputs))


def results_and_gradients(call, model, inputs):
    """The gradients are by the parameters, and then by the floating-point inputs."""
    inputs = tuple(x.clone().requires_grad_(x.is_floating_point()) for x in inputs)
    leaves = [x for x in (*model.parameters(), *inputs) if x.requires_grad]
    results = call(inputs)
    return [*results, *torch.autograd.grad(loss_of(results), leaves, materialize_grads=True)]


# The table is complete, and the guide repeats it.


def test_every_public_layer_loss_and_operation_has_a_row():
    classes = inspect.getmembers(hyperbolic, inspect.isclass)
    modules = {name: kind for name, kind in classes if issubclass(kind, torch.nn.Module)}
    manifolds = hyperbolic.Manifold.__name__, "Lorentz", "PoincareBall"
    public = {*nn.__all__, *modules.keys() - manifolds}
    public |= {f"{kind}.{name}" for kind in manifolds[1:] for name in operations_of(modules[kind])}
    missing = sorted(public - {name.split()[0] for name in ROWS})
    assert not missing, (
        f"give each of {missing} a row in {TABLE}, or, if it is a method of a manifold, its "
        "operands in METHODS in tests/python/support/pytorch/torch_deployment_rows.py"
    )
    assert {name for names in QUICK.values() for name in names} <= ROWS.keys()


def test_the_guide_has_this_table(root):
    header, versions, others, *exceptions = (row[: 1 + len(QUICK)] for row in table_of_guide(root))
    assert header[1:] == list(QUICK)
    assert versions[1:] == [OLDEST_COMPILER] * 3 + [f"{OLDEST}, until its removal", OLDEST]
    assert others[1:] == ["yes"] * len(QUICK)
    refused = {
        (name.replace("`", ""), title)
        for name, *cells in exceptions
        for title, cell in zip(QUICK, cells, strict=True)
        if not cell.startswith("yes")
    }
    assert refused == {(re.sub("(?<=in training).*", "", name), title) for name, title in REFUSED}

    script = (root / "tools" / "check_oldest.sh").read_text(encoding="utf-8")
    assert re.findall(r"^with_pytorch (\S+)", script, re.MULTILINE) == [OLDEST, OLDEST_COMPILER]


@pytest.mark.parametrize(("name", "title"), REFUSED)
def test_a_cell_that_cannot_work_says_what_to_do(name, title):
    transformations = {"`torch.func`": [torch.func.vmap, torch.func.grad]}
    model, inputs = Model(ROWS[name], False), ROWS[name].inputs_of(*EXAMPLE)
    for transformation in transformations[title]:
        with pytest.raises(st.Unsupported, match=REFUSED[name, title]):
            transformation(lambda x: loss_of(model(x)))(inputs)


# The columns


@needs_compiler
@column("`torch.compile`")
def test_compile_takes_two_shapes_in_training_and_evaluation(row, learnable):
    torch._dynamo.reset()
    model = Model(row, learnable)
    twin = copy.deepcopy(model) if isinstance(model.part, torch.nn.Module) else model
    compiled = torch.compile(model, backend="aot_eager", fullgraph=True)
    batches = [row.inputs_of(*sizes) for sizes in (EXAMPLE, OTHER_SIZES[0])]
    for inputs in batches:
        outcomes = []
        for call, module in ((compiled, model), (twin, twin)):
            torch.manual_seed(1)  # for dropout
            outcomes.append(results_and_gradients(call, module.train(), inputs))
        assert_close(*outcomes, tolerance=1e-4)

    model.eval(), twin.eval()
    for inputs in batches:
        with torch.no_grad():
            assert_close(compiled(inputs), twin(inputs))


def to_onnx(*arguments, **options):
    pytest.importorskip("onnxscript")
    pytest.importorskip("onnxruntime")
    return in_onnx_runtime(torch.onnx.export(*arguments, verbose=False, **options).model_proto)


@needs_compiler
@column("`torch.export`")
def test_an_exported_program_takes_other_sizes_and_converts_to_onnx(row, learnable):
    model, example = Model(row, learnable), row.inputs_of(*EXAMPLE)
    program = torch.export.export(model, (example,), dynamic_shapes=open_sizes(row))
    assert_serves_other_sizes(program.module(), model, row)
    needs_package = any("spiraltorch" in str(node.target) for node in program.graph.nodes)
    assert needs_package == (row is ROWS["topk"])  # as the guide says
    if not needs_package:
        assert_serves_other_sizes(to_onnx(program), as_in_onnx(model), row)


@needs_compiler
@column("ONNX")
def test_onnx_runtime_takes_other_sizes(row, learnable):
    model, example = Model(row, learnable), row.inputs_of(*EXAMPLE)
    sizes = open_sizes(row, is_named=EXPORTS_SIZE_1)
    exported = to_onnx(model, (example,), dynamic_shapes=sizes)
    assert_serves_other_sizes(exported, as_in_onnx(model), row)


LOADER = """
import sys, traceback, torch
for line in sys.stdin:
    folder = line.strip()
    try:
        inputs, model = torch.load(f"{folder}/inputs.pt"), torch.jit.load(f"{folder}/model.pt")
        torch.save([y.detach() for y in model(inputs)], f"{folder}/results.pt")
        print("spiraltorch" in sys.modules, flush=True)
    except Exception:
        print(repr(traceback.format_exc()), flush=True)
"""


@pytest.fixture(scope="module")
def loader():
    """A process that runs saved traces, and answers whether it has imported SpiralTorch."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([sys.executable, "-W", "ignore", "-c", LOADER], **pipes) as process:
        yield process


@needs_torchscript
@pytest.mark.xdist_group("traces")
@column("`torch.jit.trace`")
def test_a_saved_trace_runs_without_spiraltorch(row, learnable, loader, tmp_path):
    def elsewhere(inputs):
        torch.save(inputs, tmp_path / "inputs.pt")
        print(tmp_path, file=loader.stdin, flush=True)
        assert loader.stdout.readline() == "False\n"
        return torch.load(tmp_path / "results.pt", weights_only=True)

    model = Model(row, learnable)
    torch.jit.save(torch.jit.trace(model, (row.inputs_of(*EXAMPLE),)), tmp_path / "model.pt")
    assert_serves_other_sizes(elsewhere, model, row)


@column("`torch.func`")
def test_vmap_and_grad_equal_a_loop(row, learnable):
    model = Model(row, learnable)
    samples = [row.inputs_of(*EXAMPLE) for _ in range(2)]
    looped = zip(*(results_and_gradients(model, model, x) for x in samples), strict=True)

    def of_sample(inputs):
        loss, leaves = as_function(model, inputs)
        return *model(inputs), *torch.func.grad(loss)(leaves, inputs)

    found = torch.func.vmap(of_sample)(tuple(map(torch.stack, zip(*samples, strict=True))))
    assert_close(found, map(torch.stack, looped), tolerance=1e-4)


@column("`torch.func`")
def test_jvp_of_grad_equals_a_difference_of_gradients(row, learnable):
    model, step = Model(row, learnable).double(), 1e-6
    inputs = tuple(x.double() if x.is_floating_point() else x for x in row.inputs_of(*EXAMPLE))
    loss, leaves = as_function(model, inputs)
    direction = [torch.randn_like(x) for x in leaves]

    def gradient(leaves):
        return torch.func.grad(loss)(leaves, inputs)

    ahead, behind = (
        gradient([x + distance * v for x, v in zip(leaves, direction, strict=True)])
        for distance in (step, -step)
    )
    expected = [(a - b) / (2 * step) for a, b in zip(ahead, behind, strict=True)]
    assert_close(torch.func.jvp(gradient, (leaves,), (direction,))[1], expected)


# Inputs at which a translation could go wrong


def traced(model, example):
    return torch.jit.trace(model, (example,))


def transformed(model, _):
    return lambda inputs: [y[0] for y in torch.func.vmap(model)([x[None] for x in inputs])]


def onnx_of_module(model, example):
    return to_onnx(model, (example,))


def onnx_of_program(model, example):
    return to_onnx(torch.export.export(model, (example,)))


LONG = [needs_compiler, pytest.mark.tier("deployment")]
WAYS = [pytest.param(traced, marks=needs_torchscript), transformed]
WAYS += [pytest.param(way, marks=LONG) for way in (onnx_of_module, onnx_of_program)]
BALL, SPACE, CONES = PoincareBall(), Lorentz(), nn.EntailmentConeLoss()
ON_A_RAY = torch.tensor([0, 0.3, 0.6, 2.0])[:, None] * torch.tensor([1.0, 0, 0])
CLUSTER = 1000 * torch.ones(3) + torch.linspace(0, 0.01, 12).reshape(4, 3)  # at radius 8
EDGES = {
    "the origin and a point beyond the rim": (BALL.project, ON_A_RAY),
    "maps at the origin": (
        lambda v: SPACE.logmap0(SPACE.expmap0(torch.nn.functional.pad(v, (1, 0)))),
        ON_A_RAY,
    ),
    "equal and close points": (lambda x: SPACE.dist_matrix(nn.add_time(x)), CLUSTER),
    "children on the parent's ray": (
        lambda x: CONES.energy(nn.add_time(x[:, None]), nn.add_time(x)),
        ON_A_RAY,
    ),
    "a set without weight": (
        lambda x: nn.lorentz_centroid(nn.add_time(x), x[:, 1]),
        ON_A_RAY,
    ),
    "a query without keys": (
        lambda x: nn.lorentz_attention(*[nn.add_time(x)] * 3, x[:, :1] > x[:, 0]),
        ON_A_RAY,
    ),
    "features of 0": (nn.HyperbolicHead(3, 2), ON_A_RAY),
    "logits of 0": (nn.PoincareFC(3, 3), ON_A_RAY / 3),
    "a result beyond the rim": (nn.PoincareFC(3, 3, gain=100), ON_A_RAY / 3),
}


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("name", EDGES)
def test_edge_cases_have_the_eager_results(name, way):
    function, x = EDGES[name]
    model = Function(function).eval()
    assert_close(way(model, (torch.rand_like(x) / 4,))((x,)), model((x,)), tolerance=2e-6)


@pytest.mark.parametrize("name", EDGES)
def test_edge_cases_have_finite_gradients(name):
    function, x = EDGES[name]
    assert torch.func.grad(lambda x: loss_of([function(x)]))(x).isfinite().all()


@needs_compiler
@pytest.mark.parametrize(
    ("changed", "is_strict"), [("points", False), ("points", True), ("space", False)]
)
def test_an_export_follows_a_change_in_place_between_layers(changed, is_strict):
    """The next layer would otherwise read the spatial coordinates that a result remembers."""
    spaces = []

    def kept(space):
        spaces.append(space)
        return space

    def both(x):
        points = first(x)
        (points[:, 1:] if changed == "points" else spaces.pop()).neg_()
        return second(points)

    first = nn.LorentzLinear(4, 4, activation=None if changed == "points" else kept)
    second, model, inputs = (
        nn.LorentzActivation(),
        Function(both),
        (nn.add_time(torch.randn(5, 4)),),
    )
    model.layers = torch.nn.ModuleList((first, second)).requires_grad_(False)
    program = torch.export.export(model, (inputs,), strict=is_strict)
    assert_close(program.module()(inputs), model(inputs))


def test_logits_of_0_have_the_eager_gradients():
    model, inputs = Function(nn.PoincareFC(4, 3)), (torch.zeros(1, 4),)
    loss, leaves = as_function(model, inputs)
    expected = results_and_gradients(model, model, inputs)[1:]
    assert expected[-1].any()
    assert_close(torch.func.grad(loss)(leaves, inputs), expected)


def transformer_block():
    return Function(nn.LorentzTransformerEncoderLayer(8, 2, 8, dropout=0.0)).eval()


def tokens(*sizes):
    return (nn.add_time(torch.randn(*sizes, 8)),)


@pytest.mark.skipif(not EXPORTS_SIZE_1, reason="the example's open sizes must exceed 1")
@pytest.mark.tier("deployment")
def test_an_export_of_one_sequence_takes_several():
    """As with PyTorch's own block, whose length must be open too."""
    model, inputs = transformer_block(), tokens(3, 7)
    sizes = dict.fromkeys((0, 1), torch.export.Dim.DYNAMIC)
    deployed = to_onnx(model, (tokens(1, 5),), dynamic_shapes=((sizes,),))
    assert_close(deployed(inputs), model(inputs))


@needs_compiler
@pytest.mark.tier("deployment")
@pytest.mark.parametrize("backend", ["aot_eager", "inductor"])
def test_compiled_attention_takes_a_single_token(backend):
    torch._dynamo.reset()
    model = transformer_block()
    compiled = torch.compile(model, backend=backend, fullgraph=True)
    for inputs in tokens(1, 1), tokens(1, 2), tokens(3, 4):
        with torch.no_grad():
            assert_close(compiled(inputs), model(inputs))


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.parametrize(
    ("way", "radius"),
    [
        pytest.param(traced, 10, marks=needs_torchscript),
        pytest.param(onnx_of_module, 3.5, marks=LONG),
        pytest.param(onnx_of_program, 10, marks=LONG),
    ],
)
@pytest.mark.filterwarnings("ignore:.*gradients may be wrong")  # the eager call that checks a trace
def test_results_are_accurate_to_the_radius_of_the_guide(name, way, radius):
    case = case_of(name, "clustered", radius, curvature=-0.7, device="cpu")
    model = Function(case)
    model.layer, exact = case.layer.eval(), case.double()
    found = way(model.eval(), tuple(case.inputs))(tuple(case.inputs))
    assert relative_error([found[0].detach()], [exact(*exact.inputs).detach()]) < 1e-4


@pytest.mark.parametrize("name", LAYERS)
def test_torch_func_has_accurate_gradients_at_radius_7(name):
    case = case_of(name, "peaked", 7, device="cpu")
    case.layer.eval()
    result, pull_back = torch.func.vjp(case, *case.inputs)
    expected = outcome(case.double())[1 : 1 + len(case.inputs)]
    assert relative_error([x.detach() for x in pull_back(seed_of(result))], expected) < 0.01


@needs_torchscript
def test_the_checks_of_shapes_do_not_warn_in_a_trace():
    program = """
import warnings, torch
warnings.simplefilter("error", torch.jit.TracerWarning)
from spiraltorch.torch import nn
torch.jit.trace(nn.HyperbolicHead(4, 3), torch.ones(2, 4))
"""
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0
