"""The table of `torch_mode_table.py` on the CPU. test_torch_emulated.py and test_torch_cuda.py run
it on GPUs. CI runs a seeded sample, and the long check `deployment` all cells."""

import itertools
from types import SimpleNamespace
from unittest import mock

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import torch_mode_table as table  # noqa: E402
from torch._inductor import config  # noqa: E402
from torch.nn.attention import SDPBackend, sdpa_kernel  # noqa: E402
from torch_attention_checks import plain_attention  # noqa: E402
from torch_layers import ATTENTION, layer_classes  # noqa: E402
from torch_mode_table import Mode  # noqa: E402
from torch_nn_cases import relative_error  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import PoincareBall, nn  # noqa: E402
from spiraltorch.torch._fused.attention.options import Limits, Sizes, limits_of_projections  # noqa: E402
from spiraltorch.torch._fused.attention.plan import Facts, plan_by_sizes, plan_of  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning")

LONG = pytest.mark.tier("deployment")
UNDER_AUTOCAST = Mode("compiled", autocast=torch.bfloat16)
IN_A_CHECKPOINT = UNDER_AUTOCAST._replace(is_checkpointed=True)


def cells(run, count, *always):
    quick = [*always, *table.sample_of(table.cells_of(run), count)]
    found = []
    for name, mode in dict.fromkeys((*quick, *table.cells_of(run))):
        marks = [] if (name, mode) in quick else [LONG, pytest.mark.subject(name.split()[0])]
        found.append(pytest.param(name, mode, marks=marks, id=f"{name}-{mode}"))
    return pytest.mark.parametrize(("name", "mode"), found)


# Attention's plan for each kind of call, in the columns of `PLANNED_MODES`. A cell has the bits of
# the type, and those of a branch after "|". Without a suffix, `sdpa` computes it. "waits" means
# that the sizes decide.
PLANNED_MODES = "eager", "captured", "compiled", "old compiler", "portable"
SUFFIXES = {"sdpa": "", "blocks": "b", "half_kernels": "k", "half_formula": "f"}
F16, BF16, F32, F64 = torch.float16, torch.bfloat16, torch.float32, torch.float64
PLANS = [
    ("other", {}, "waits 64 32|64 64 64"),
    ("other", {"autocast": F16}, "waits 64 32|64 64 64"),
    ("other", {"autocast": BF16}, "waits 32 32 32 64"),
    ("other", {"dtype": F64}, "waits 64 64 64 64"),
    ("other", {"compute_dtype": F16}, "16f 16f 16f 16f 32"),
    ("other", {"compute_dtype": F64}, "64 64 64 64 64"),
    ("mps", {}, "waits 32 32 32 32"),
    ("mps", {"autocast": BF16}, "waits 32 32 32 32"),
    ("mps", {"compute_dtype": F16}, "16f 16f 16f 16f 32"),
    ("cuda", {}, "waits 64b 32|64 64 64"),
    ("cuda", {"is_forward_mode": True}, "waits 64 32|64 64 64"),
    ("cuda", {"autocast": F16}, "waits 64b 32|64 64 64"),
    ("cuda", {"autocast": BF16}, "waits 32 16f|32 32 64"),
    ("cuda", {"autocast": BF16, "has_dropout": True}, "waits 32 32 32 64"),
    ("cuda", {"autocast": BF16, "half_module": None}, "waits 32 32 32 64"),
    ("cuda", {"autocast": BF16, "dtype": F64}, "waits 64b 64 64 64"),
    ("cuda", {"compute_dtype": F16}, "16k 16k 16f 16f 32"),
    ("cuda", {"compute_dtype": F16, "half_module": None}, "32 32 32 32 32"),
    ("cuda", {"compute_dtype": F32, "dtype": F64}, "32 32 32 32 32"),
    ("cuda", {"compute_dtype": F64}, "64b 64b 64 64 64"),
]
# The plans of eager calls, by their amplification.
AMPLIFICATIONS = 190, 390, 1900, 95_000, 105_000
PLANS_BY_SIZES = [
    ("other", {}, "32 32 32 64 64"),
    ("other", {"autocast": F16}, "32 32 32 64 64"),
    ("other", {"autocast": BF16}, "32 32 32 32 64"),
    ("other", {"dtype": F64}, "64 64 64 64 64"),
    ("mps", {}, "32 32 32 32 32"),
    ("cuda", {}, "32 32 32 64b 64b"),
    ("cuda", {"is_forward_mode": True}, "32 32 32 64 64"),
    ("cuda", {"autocast": F16, "width": 64}, "16k 16k 32 64b 64b"),
    ("cuda", {"autocast": BF16}, "16k 16k 32 32 64b"),
    ("cuda", {"autocast": BF16, "has_dropout": True}, "16k 32 32 32 64b"),
    ("cuda", {"autocast": BF16, "has_dropout": True, "width": 64}, "16k 16k 16k 32 64b"),
    ("cuda", {"autocast": BF16, "half_module": "half_formula"}, "32 32 32 32 64b"),
]


def facts_of(mode, device, autocast=None, width=8, dtype=F32, has_dropout=False, **others):
    """The facts of multi-head attention. Only calls that a GPU runs at once have its kernels."""
    q = SimpleNamespace(dtype=dtype, is_cuda=device == "cuda", shape=(width,))
    limits, half_module = limits_of_projections(q, autocast, 0.1 * has_dropout), None
    if (limits.float16 or others.get("compute_dtype") is F16) and mode in PLANNED_MODES[:4]:
        half_module = "half_kernels" if q.is_cuda and mode in PLANNED_MODES[:2] else "half_formula"
    facts = Facts(mode, device, dtype, None, limits, half_module, has_dropout, False)
    return facts._replace(**others)


def cell_of(plan):
    if plan is None:
        return "waits"
    branch = f"|{torch.finfo(plan.wider).bits}" if plan.wider else ""
    return f"{torch.finfo(plan.dtype).bits}{SUFFIXES[plan.module]}{branch}"


@pytest.mark.parametrize(("device", "call", "expected"), PLANS, ids=str)
def test_the_plan_of_attention_in_each_mode(device, call, expected):
    plans = [plan_of(facts_of(mode, device, **call)) for mode in PLANNED_MODES]
    assert " ".join(map(cell_of, plans)) == expected


@pytest.mark.parametrize(("device", "call", "expected"), PLANS_BY_SIZES, ids=str)
def test_the_plan_of_attention_by_its_sizes(device, call, expected):
    """With a gain of 1 and short values, the amplification is the product of two times."""
    facts, norms = facts_of("eager", device, **call), [(x - 1) ** 0.5 for x in AMPLIFICATIONS]
    plans = [plan_by_sizes(facts, Sizes(norm, norm, 1.0, 1.0, 1.0)) for norm in norms]
    assert " ".join(map(cell_of, plans)) == expected


@pytest.mark.skipif(
    not hasattr(torch.backends.cuda, "allow_fp16_bf16_reduction_math_sdp"),
    reason="before PyTorch 2.5",
)
def test_masked_attention_in_float16_is_accurate_where_scores_are_rounded():
    """Apple's GPUs round the scores to float16, as the CPU does with this setting."""
    torch.manual_seed(0)
    q, k, v = (nn.add_time(0.4 * torch.randn(2, 2, 32, 16)) for _ in range(3))
    bias = torch.zeros(32).masked_fill(torch.arange(32) >= 28, -torch.inf)
    expected = plain_attention(q.double(), k.double(), v.double(), 1 / 4, bias)

    torch.backends.cuda.allow_fp16_bf16_reduction_math_sdp(True)
    try:
        with sdpa_kernel(SDPBackend.MATH):
            found = nn.lorentz_attention(q, k, v, bias, compute_dtype=F16)
    finally:
        torch.backends.cuda.allow_fp16_bf16_reduction_math_sdp(False)
    assert relative_error([found[..., 1:].double()], [expected[..., 1:]]) < 0.01


def test_the_table_has_every_class_in_every_pair_of_modes():
    covered = {name.split()[0] for name, _ in table.CELLS}
    assert covered >= set(layer_classes()) - {"HyperbolicEmbedding"}
    modes = [mode for name, mode in table.CELLS if name == f"{ATTENTION} in all modes"]
    for (i, first), (j, second) in itertools.combinations(enumerate(table.CHOICES), 2):
        missing = set(itertools.product(first, second)) - {(mode[i], mode[j]) for mode in modes}
        assert missing == ({("compiled", True)} if (i, j) == (0, 2) else set())


@cells("eager", 60)
def test_an_eager_layer_equals_float64(name, mode):
    table.check_cell(name, mode)


@needs_compiler
@cells(
    "compiled",
    3,
    ("LorentzMLR", IN_A_CHECKPOINT),
    ("HyperbolicHead", UNDER_AUTOCAST),
    ("HyperbolicHead for inference", UNDER_AUTOCAST),
    ("PoincareBall.mobius_matvec", UNDER_AUTOCAST),
)
def test_a_compiled_layer_equals_float64(name, mode):
    table.check_cell(name, mode)


@needs_compiler
@LONG
@pytest.mark.parametrize(
    "name", ["LorentzMLR", "LorentzMLR in bfloat16", f"{ATTENTION} in float16"]
)
def test_inductor_compiles_under_autocast(name):
    with config.patch({"cpp.simdlen": 1, "compile_threads": 1}):  # vector code may lack SLEEF
        table.check_cell(name, UNDER_AUTOCAST, backend="inductor")


@needs_compiler
@pytest.mark.parametrize(("matrices", "points"), [((5, 3, 4), (4,)), ((1, 3, 4), (2, 5, 4))])
def test_a_compiled_product_sums_the_gradients_of_broadcast_operands(matrices, points):
    def gradients(matvec, dtype):
        torch.manual_seed(0)
        leaves = [(0.2 * torch.randn(s)).to(dtype).requires_grad_() for s in (matrices, points)]
        with torch.autocast("cpu", torch.bfloat16):
            result = matvec(*leaves)
        return [g.float() for g in torch.autograd.grad(result.sin().sum(), leaves)]

    matvec = PoincareBall().mobius_matvec
    torch.compiler.reset()
    compiled = torch.compile(matvec, backend="aot_eager", fullgraph=True)
    torch.testing.assert_close(gradients(compiled, torch.float32), gradients(matvec, torch.float64))


def gradients_of(call, x, leaves):
    torch.manual_seed(1)
    result = call(x)
    return [result.detach(), *torch.autograd.grad(result, leaves, torch.randn_like(result))]


@needs_compiler
@pytest.mark.parametrize("size", [1.0, pytest.param(30.0, marks=LONG)], ids=["near", "far"])
def test_compiled_attention_on_a_gpu_branches_between_float16_and_float32(size):
    """The CPU stands in for a GPU, by getting its limit. Float16 is useless for the far points."""
    torch.manual_seed(0)
    layer = nn.LorentzMultiheadAttention(64, 1)
    x = nn.add_time(size * torch.randn(2, 9, 64)).requires_grad_()

    def call(x):
        with torch.autocast("cpu", torch.bfloat16):
            return layer(x, is_causal=True)[0]

    layer.compute_dtype = torch.float64
    exact = gradients_of(call, x, [x])
    layer.compute_dtype = torch.float32
    expected = gradients_of(call, x, [x])
    layer.compute_dtype, limits = None, Limits(2e3, 1e5, 3e8, True)
    torch.compiler.reset()
    with mock.patch.object(nn._attention, "limits_of_projections", lambda *_: limits):
        found = gradients_of(torch.compile(call, backend="aot_eager", fullgraph=True), x, [x])
    if size == 1:
        assert 1e-5 < relative_error(found, expected) < 0.01
    else:  # PyTorch may round differently in compiled code, which the far points magnify
        assert relative_error(found, exact) < 2 * relative_error(expected, exact)


@needs_compiler
@pytest.mark.parametrize("size", [pytest.param(0.5, marks=LONG), 30.0], ids=["near", "far"])
def test_compiled_dropout_has_one_mask_in_both_passes(size):
    """With equal keys, the weights depend only on the mask. The gradient of a value then follows
    from the centroid of the values that remain, which the result itself shows."""
    torch.manual_seed(0)
    keys, values = nn.add_time(torch.zeros(6, 6)), (size * torch.eye(6)).requires_grad_()

    def call(values):
        return nn.lorentz_attention(keys, keys, nn.add_time(values), dropout_p=0.4)

    torch.compiler.reset()
    found = gradients_of(torch.compile(call, backend="aot_eager", fullgraph=True), values, [values])
    kept = (found[0][:, 1:] != 0).double()
    assert 0 < kept.sum() < kept.numel()

    def centroids(values):
        sums = kept @ nn.add_time(values.double()) + 1e-30 * torch.eye(7)[0]
        square = sums[:, :1].square() - sums[:, 1:].square().sum(1, keepdim=True)
        return (sums / square.sqrt()).float()

    with mock.patch.object(torch, "randn_like", lambda y: torch.arange(42.0).sin().view_as(y)):
        found = gradients_of(torch.compile(call, backend="aot_eager"), values, [values])
        assert relative_error(found, gradients_of(centroids, values, [values])) < 1e-4


@needs_compiler
@torch.no_grad()
def test_attention_chooses_its_type_if_a_compiled_call_goes_on_eagerly():
    """The compiler leaves a function to Python after a graph break or too many recompilations."""
    layer, x = nn.LorentzMultiheadAttention(4, 2), nn.add_time(torch.randn(2, 5, 4))
    expected = layer(x)[0]
    torch.compiler.reset()
    eagerly = torch.compiler.disable(layer._space)
    with (
        mock.patch.object(layer, "_space", eagerly),
        torch.autograd.profiler.profile(record_shapes=True) as profile,
    ):
        found = torch.compile(layer, backend="eager")(x)[0]
    events = profile.function_events
    calls = [e for e in events if e.name == "aten::scaled_dot_product_attention"]
    assert [call.input_dtypes[0] for call in calls] == ["float"]
    torch.testing.assert_close(found, expected)
