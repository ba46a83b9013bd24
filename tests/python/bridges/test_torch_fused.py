"""The layers' fused kernels and their other paths, against float64 and each other."""

import contextlib
import copy
import math
import os
import subprocess
import sys

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn.attention import SDPBackend, sdpa_kernel  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch.utils.checkpoint import checkpoint  # noqa: E402
from torch_nn_cases import KINDS, Formulas, case_of, gradient_error, outcome, relative_error  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402
from spiraltorch.torch._launch import calls  # noqa: E402


class Calling(torch.nn.Module):
    """A layer of points of the hyperboloid, whose inputs `call` derives from them."""

    def __init__(self, layer, call, manifold):
        super().__init__()
        self.layer, self.call, self.manifold = layer, call, manifold

    def forward(self, x):
        return self.call(self.layer, x)


def of_features(kind, *sizes, space=Lorentz, **options):
    """For a layer of features, or of points of the ball, whose manifold is a second one."""

    def make(n, manifold):
        own = space(-0.7, learnable=bool(manifold._parameters))
        layer = kind(*[n + size for size in sizes], manifold=own, **options)
        return Calling(layer, lambda layer, x: layer(x[..., 1:] / x[..., :1]), manifold)

    return make


def in_the_ball(make_layer, rim=0.99999):
    def make(n, manifold):
        layer = make_layer(n, PoincareBall(-0.7, learnable=bool(manifold._parameters), rim=rim))
        return Calling(layer, lambda layer, x: layer(x[..., 1:] / x[..., :1]), manifold)

    return make


def ball_convolution(n, ball):
    return nn.PoincareConv2d(n, 7, (6, 4), (2, 1), (6, 4), (1, 2), manifold=ball)


def conv_norm(in_ball, is_training=True):
    def make(n, manifold):
        own = PoincareBall(-0.7, learnable=bool(manifold._parameters)) if in_ball else manifold
        layer = nn.HyperbolicConvNorm2d(n, n, (3, 1), padding="same", bias=True, manifold=own)
        layer.train(is_training)

        def call(layer, x):
            points = x[..., 1:] / x[..., :1] if in_ball else x
            return layer(points, points.flip(0))

        return Calling(layer, call, manifold)

    return make


def ball_norm(is_training=True, **options):
    return lambda n, ball: nn.PoincareBatchNorm(n, manifold=ball, **options).train(is_training)


def residual(mode):
    def make(n, manifold):
        layer = nn.LorentzResidual(scale=1.5, mode=mode, manifold=manifold)
        return Calling(layer, lambda layer, x: layer(x, x[:, :1].flip(0)), manifold)

    return make


def cones(space):
    def make(n, manifold):
        own = manifold if space is Lorentz else space(-0.7, learnable=bool(manifold._parameters))

        def call(loss, x):
            points = x if space is Lorentz else x[..., 1:] / x[..., :1]
            return loss.energy(points[:, :1].flip(0), points)

        return Calling(nn.EntailmentConeLoss(0.2, manifold=own), call, manifold)

    return make


def attention(n, manifold):
    layer = nn.LorentzMultiheadAttention(n, 2, head_dim=n + 1, manifold=manifold)
    return Calling(layer, lambda layer, x: layer(x, x[..., 1:, :])[0], manifold)


def weighted_centroids(n, manifold):
    def call(parts, x):
        return nn.lorentz_centroid(x, x[..., 1].square(), parts.manifold)

    return Calling(torch.nn.ModuleDict({"manifold": manifold}), call, manifold)


LAYERS = {
    "linear": lambda n, **space: nn.LorentzLinear(n, n + 2, **space),
    "linear with relu": lambda n, **space: nn.LorentzLinear(
        n, n, False, activation=torch.relu, **space
    ),
    "residual": residual("centroid"),
    "sum": residual("sum"),
    "cones": cones(Lorentz),
    "cones in the ball": cones(PoincareBall),
    "attention": attention,
    "weighted centroids": weighted_centroids,
    "convolution of sequences": lambda n, **space: nn.LorentzConv1d(
        n, 2, 3, 2, 1, bias=False, **space
    ),
    "layer norm without weights": lambda n, **space: nn.LorentzLayerNorm(n, 1e-3, False, **space),
    "unclipped head": of_features(nn.HyperbolicHead, 0, 2, max_norm=None),
    "head in the ball": of_features(nn.HyperbolicHead, 0, 2, space=PoincareBall, max_norm=0.6),
    "mlr in the ball": of_features(nn.PoincareMLR, 0, 2, space=PoincareBall),
    "fc": of_features(nn.PoincareFC, 0, 2, space=PoincareBall),
    "fc in float64": of_features(
        nn.PoincareFC, 0, 0, space=PoincareBall, compute_dtype=torch.float64
    ),
    "convolution in the ball": in_the_ball(ball_convolution),
    "convolution at the rim": in_the_ball(ball_convolution, 0.7),
    "convolution with its norm": conv_norm(in_ball=False),
    "convolution with its norm in the ball": conv_norm(in_ball=True),
    "convolution with a frozen norm in the ball": conv_norm(in_ball=True, is_training=False),
    "batch norm in the ball": in_the_ball(ball_norm()),
    "batch norm at the rim": in_the_ball(ball_norm(), 0.55),
    "batch norm by midpoints": in_the_ball(ball_norm(use_midpoint=True)),
    "batch norm by midpoints at the rim": in_the_ball(ball_norm(use_midpoint=True), 0.55),
    "frozen batch norm at the rim": in_the_ball(ball_norm(is_training=False), 0.55),
    "clipped map": of_features(nn.ClippedExpmap0, max_norm=0.6),
    "clipped map into the ball": of_features(nn.ClippedExpmap0, space=PoincareBall, max_norm=0.6),
    "layer norm": lambda n, **space: nn.LorentzLayerNorm(n, **space),
    "relu": lambda n, **space: nn.LorentzActivation(**space),
    "convolution": lambda n, **space: nn.LorentzConv2d(n, n + 2, (3, 2), 2, (2, 1), 2, **space),
    "batch norm": lambda n, **space: nn.LorentzBatchNorm(n, **space),
    "frozen batch norm": lambda n, **space: nn.LorentzBatchNorm(n, **space).eval(),
    "pooling": lambda n, **space: nn.LorentzAvgPool2d((3, 2), (2, 1), 1, **space),
    "pooling of sequences": lambda n, **space: nn.LorentzAvgPool1d(2, **space),
    "global pooling": lambda n, **space: nn.LorentzGlobalAvgPool2d(**space),
    "mlr": lambda n, **space: nn.LorentzMLR(n, n + 2, logit_scale=3, **space),
    "head": lambda n, **space: nn.HyperbolicHead(n + 1, n + 2, max_norm=1, **space),
}


def layer_and_input(name, width, learnable=True, grid=(2, 5, 4)):
    torch.manual_seed(width)
    layer = LAYERS[name](width, manifold=Lorentz(-0.7, learnable=learnable))
    for key, value in (*layer.named_parameters(), *layer.named_buffers()):
        if "manifold" not in key and value.is_floating_point():
            value.detach().add_(torch.rand_like(value) / 4)
    return layer, torch.randn(*grid, width) / 2 + 0.3


def results(layer, x):
    """The result, all gradients and the buffers."""
    layer, x = copy.deepcopy(layer).to(x.dtype), x.clone().requires_grad_()
    y = layer(nn.add_time(x, layer.manifold))
    grad_output = torch.arange(y.numel()).square().sin().reshape(y.shape).to(y.dtype)
    gradients = torch.autograd.grad(y, [x, *layer.parameters()], grad_output)
    return [y.detach(), *gradients, *(x for x in layer.buffers() if x.is_floating_point())]


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.parametrize("width", [3, 16, 37])
@pytest.mark.parametrize("path", [contextlib.nullcontext, Formulas])
def test_float32_agrees_with_float64(name, width, path):
    layer, x = layer_and_input(name, width, learnable=width != 16)
    with path():
        found = results(layer, x)
    share = 4e-5 if name == "attention" else 2e-5  # its scores' rounding varies with the processor
    for ours, expected in zip(found, results(layer, x.double()), strict=True):
        assert_close(ours.double(), expected, rtol=2e-4, atol=share * (1 + expected.abs().max()))


@pytest.mark.parametrize("name", LAYERS)
def test_the_formulas_gradients_are_those_of_finite_differences(name):
    layer, x = layer_and_input(name, 2, grid=(2, 3, 3))
    layer, x = layer.double(), x.double().requires_grad_()

    def function(x, *parameters):
        return layer(nn.add_time(x, layer.manifold))

    assert torch.autograd.gradcheck(function, (x, *layer.parameters()), fast_mode=True)


@pytest.mark.parametrize("name", LAYERS)
def test_a_kernel_runs_in_both_passes(name, monkeypatch):
    called, core = [], calls.core

    class Spy:
        def __getattr__(self, kernel):
            called.append(kernel)
            return getattr(core, kernel)

    layer, x = layer_and_input(name, 5)
    points = nn.add_time(x, layer.manifold).detach().requires_grad_()
    monkeypatch.setattr(calls, "core", Spy())
    layer(points).sum().backward()
    assert any(f"{kernel}_gradient" in called for kernel in called)


@pytest.mark.parametrize("name", LAYERS)
def test_results_do_not_depend_on_the_number_of_threads(name):
    """Matrix products and convolutions are PyTorch's, so only the kernels get more threads."""
    layer, x = layer_and_input(name, 5, grid=(40, 17, 16))
    found = []
    for threads in (1, 3):
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(torch, "get_num_threads", lambda threads=threads: threads)
            found.append(results(layer, x))
    assert_close(*found, rtol=0, atol=0)


THREADS_AND_FORK = """
import os, signal, torch
from spiraltorch.torch import nn

torch.set_num_threads(2)
layer, x = nn.ClippedExpmap0(), torch.randn(4096, 64)
x.exp()
threads = len(os.listdir("/proc/self/task"))
expected = layer(x)
print(len(os.listdir("/proc/self/task")) - threads, flush=True)
if os.fork() == 0:
    signal.alarm(60)
    os._exit(0 if layer(x)[-1].tolist() == expected[-1].tolist() else 1)
print(os.wait()[1])
"""


@pytest.mark.skipif(sys.platform != "linux", reason="it counts threads in /proc")
def test_kernels_start_no_thread_beside_those_of_pytorch_and_work_after_a_fork():
    """Threads of our own would have to share their cores with OpenMP's, which spin."""
    done = subprocess.run([sys.executable, "-c", THREADS_AND_FORK], capture_output=True, text=True)
    assert done.stdout.split() == ["0", "0"], done.stderr


@pytest.mark.parametrize("name", LAYERS)
def test_any_layout_no_grad_and_nan(name):
    layer, x = layer_and_input(name, 9)
    points = nn.add_time(x, layer.manifold).detach()
    expected = layer(points)
    with torch.no_grad():
        for moved in (points.mT.contiguous().mT, torch.stack((points, points), 1)[:, 1]):
            assert_close(layer(moved), expected)
    layer(points.requires_grad_()).mul_(2).sum().backward()  # a result may change in place
    points.detach()[0, 2, 1, 3] = math.nan
    assert layer(points).isnan().any()


@pytest.mark.parametrize(
    "name",
    [
        "relu",
        "convolution",
        "batch norm",
        "pooling",
        "mlr",
        "head",
        "convolution in the ball",
        "batch norm in the ball",
    ],
)
@pytest.mark.filterwarnings("ignore:There is a performance drop")
def test_a_vectorised_jacobian_is_the_plain_one(name):
    layer, x = layer_and_input(name, 2, grid=(1, 3, 2))
    points = nn.add_time(x, layer.manifold).detach()
    jacobians = (torch.autograd.functional.jacobian(layer, points, vectorize=v) for v in (0, 1))
    assert_close(*jacobians, rtol=1e-4, atol=1e-4)


@pytest.mark.parametrize("name", ["batch_norm", "lorentz_mlr", "poincare_mlr", "poincare_fc"])
def test_the_formulas_hold_up_to_the_documented_radius(name):
    for seed, kind in enumerate(KINDS * 3):
        for radius in (2, 6, 10):
            case = case_of(name, kind, radius, (64, 16), seed=seed, learnable=True)
            with Formulas():
                found = outcome(case)
            assert gradient_error(case, found, outcome(case.double())) < 0.01, (kind, radius)


@pytest.mark.parametrize("path", [contextlib.nullcontext, Formulas])
def test_batch_norm_of_tiny_points_is_euclidean(path):
    x = (torch.randn(50, 6) + 1).requires_grad_()
    centred = x - x.mean(0)
    scaled = centred / centred.square().sum(1).mean().sqrt()
    expected = Lorentz().expmap0(torch.nn.functional.pad(scaled, (1, 0)))
    with path():
        found = nn.LorentzBatchNorm(6, eps=1e-30)(nn.add_time(x * 1e-9))
        gradient = torch.autograd.grad(found.sin().sum(), x)
    assert relative_error([found.detach()], [expected.detach()]) < 1e-5
    assert relative_error(gradient, torch.autograd.grad(expected.sin().sum(), x)) < 1e-4


def test_the_kernels_of_the_lowest_instruction_set_agree_too():
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", __file__]
    done = subprocess.run(
        [*command, "-k", "float32_agrees and nullcontext"],
        env=os.environ | {"SPIRALTORCH_SIMD": "baseline"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout


@needs_compiler
@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
def test_a_small_model_under_inductor(tmp_path, monkeypatch):
    monkeypatch.setenv("TORCHINDUCTOR_CACHE_DIR", str(tmp_path))
    monkeypatch.setattr("torch._inductor.config.cpp.simdlen", 1)  # vector code may lack SLEEF
    monkeypatch.setattr("torch._inductor.config.compile_threads", 1)
    torch.manual_seed(0)
    layers = nn.LorentzConv1d(3, 4, 2), nn.LorentzBatchNorm(4), nn.LorentzActivation()
    model = torch.nn.Sequential(*layers, nn.LorentzMLR(4, 3, logit_scale=10))
    twin, x = copy.deepcopy(model), nn.add_time(torch.randn(4, 6, 3))
    found = []
    for module, function in ((model, model), (twin, torch.compile(twin, fullgraph=True))):
        logits = function(x)
        gradients = torch.autograd.grad(logits.sin().sum(), list(module.parameters()))
        found.append([logits, *gradients, *module.buffers()])
    assert_close(*found, rtol=1e-3, atol=1e-3)


PATHS = [contextlib.nullcontext, Formulas]


def gradients_of(name, call):
    layer, space = layer_and_input(name, 5)
    x = nn.add_time(space.requires_grad_(), layer.manifold)
    y = call(layer, x)
    return torch.autograd.grad(y.sin().sum(), [space, *layer.parameters()])


def checkpointed(layer, x):
    return checkpoint(layer, x, use_reentrant=False)


def with_other_strides(layer, x):
    def transposed(saved):
        return saved.detach().mT.contiguous().mT if saved.ndim > 1 else saved.detach()

    with torch.autograd.graph.saved_tensors_hooks(transposed, lambda saved: saved):
        return layer(x)


def softmax_reads_other_strides():
    """In PyTorch 2.4, the gradient of a softmax assumes that its saved result is contiguous."""
    x = torch.arange(6.0).reshape(2, 3).sin().requires_grad_()
    results = with_other_strides(lambda x: x.softmax(-1), x), x.softmax(-1)
    return torch.allclose(*(torch.autograd.grad(y.sin().sum(), x)[0] for y in results))


def then_masked(layer, x):
    y = layer(x)
    x[:, 0] = 0
    return y


@pytest.mark.parametrize("path", PATHS)
@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.parametrize("call", [checkpointed, with_other_strides])
def test_gradients_do_not_depend_on_how_tensors_are_saved(name, path, call):
    if name == "attention" and call is with_other_strides:
        if not softmax_reads_other_strides():
            pytest.skip("this PyTorch's own softmax misreads saved tensors with other strides")
        call = sdpa_kernel(SDPBackend.MATH)(call)  # PyTorch's fused kernel misreads such tensors
    with path():
        found, expected = (gradients_of(name, f) for f in (call, lambda layer, x: layer(x)))
    assert_close(found, expected, rtol=1e-4, atol=1e-4)


@pytest.mark.parametrize("path", PATHS)
@pytest.mark.parametrize("name", ["relu", "batch norm", "pooling", "global pooling", "cones"])
def test_an_input_may_change_after_the_call(name, path):
    with path():
        found, expected = (gradients_of(name, f) for f in (then_masked, lambda layer, x: layer(x)))
    assert_close(found, expected)


def in_half_precision(layer, x):
    """These hooks also turn a saved float64 into float32."""
    with torch.autograd.graph.saved_tensors_hooks(torch.Tensor.half, torch.Tensor.float):
        return layer(x)


@pytest.mark.parametrize("name", ["mlr", "head", "fc", "batch norm", "frozen batch norm"])
def test_hooks_may_change_the_type_of_saved_tensors(name):
    found, expected = (
        gradients_of(name, f) for f in (in_half_precision, lambda layer, x: layer(x))
    )
    assert relative_error(found, expected) < 0.02


CALLS_THAT_KEEP_NO_INPUT = {
    "sum": lambda parts, x: parts.layer(x, x.flip(0)),
    "attention": lambda parts, x: nn.lorentz_attention(x, x, x, manifold=parts.manifold),
    "linear": lambda layer, x: layer.requires_grad_(False)(x),
}


@pytest.mark.parametrize("name", CALLS_THAT_KEEP_NO_INPUT)
def test_the_input_of_a_sum_of_attention_and_of_a_frozen_layer_may_change(name):
    layer, space = layer_and_input(name, 5, learnable=False)
    found = []
    for is_changed in (False, True):
        x = nn.add_time(space.requires_grad_(), layer.manifold)
        y = CALLS_THAT_KEEP_NO_INPUT[name](layer, x)
        if is_changed:
            x[:, 0] = 0
        found.append(torch.autograd.grad(y.sin().sum(), space))
    assert_close(*found)


@pytest.mark.parametrize("path", PATHS)
@pytest.mark.parametrize("name", ["head", "mlr", "convolution", "linear", "layer norm"])
def test_a_layer_trains_on_the_results_of_inference_mode(name, path):
    """As a head does on the features of a frozen encoder."""
    layer, space = layer_and_input(name, 5)
    x = nn.add_time(space, layer.manifold).detach()
    with torch.inference_mode():
        inferred = x.clone()
    with path():
        losses = [layer(each).sin().sum() for each in (inferred, x)]
        assert_close(*(torch.autograd.grad(loss, list(layer.parameters())) for loss in losses))


@pytest.mark.parametrize("name", ["head", "mlr", "fc"])
def test_a_layer_in_float64_may_compute_in_float32(name):
    layer, x = layer_and_input(name, 5)
    expected = results(layer, x.double())
    getattr(layer, "layer", layer).compute_dtype = torch.float32
    assert_close(results(layer, x.double()), expected, rtol=1e-3, atol=1e-3)


@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16])
def test_a_head_in_half_precision_has_the_kernels_results(dtype):
    head, x = nn.HyperbolicHead(32, 40).to(dtype), torch.randn(50, 32)
    assert torch.equal(head(x), copy.deepcopy(head).float()(x))


@pytest.mark.parametrize("path", PATHS)
def test_logits_save_no_copy_of_their_points(path):
    layer, x, sizes = nn.LorentzMLR(64, 2), nn.add_time(torch.randn(100, 64)), {}

    def pack(saved):
        sizes[saved.untyped_storage().data_ptr()] = saved.untyped_storage().nbytes()
        return saved

    with path(), torch.autograd.graph.saved_tensors_hooks(pack, lambda saved: saved):
        layer(x)
    assert sum(sizes.values()) < 1.5 * x.nbytes


def saved_bytes(model, x):
    """Of the tensors that the backward pass needs, without the parameters."""
    sizes, own = {}, {p.untyped_storage().data_ptr() for p in model.parameters()}

    def pack(saved):
        sizes[saved.untyped_storage().data_ptr()] = saved.untyped_storage().nbytes()
        return saved.detach() if saved.requires_grad else saved

    with torch.autograd.graph.saved_tensors_hooks(pack, lambda saved: saved):
        model(x)
    return sum(size for address, size in sizes.items() if address not in own)


def test_a_convolutional_block_saves_three_tensors():
    """These are the products, the batch norm's input, and the rectified coordinates."""
    parts = nn.LorentzConv2d(64, 64, 3, padding=1), nn.LorentzBatchNorm(64), nn.LorentzActivation()
    x = nn.add_time(torch.randn(2, 6, 6, 64))
    one, two = (saved_bytes(torch.nn.Sequential(*parts * count), x) for count in (1, 2))
    assert two - one < 3.3 * x.nbytes


@pytest.mark.parametrize("activation", [torch.relu, torch.neg])  # the latter saves nothing itself
def test_a_transformer_block_saves_its_hidden_points_once(activation):
    blocks = [nn.LorentzTransformerEncoderLayer(8, 2, n, 0.0, activation) for n in (100, 200)]
    narrow, wide = (saved_bytes(block, nn.add_time(torch.randn(2, 5, 8))) for block in blocks)
    assert wide - narrow == torch.empty(2, 5, 100).nbytes


@pytest.mark.parametrize("create_graph", [False, True])
@pytest.mark.parametrize("change", [lambda x: x, lambda x: x.data[:, 1, 2].neg_()])
def test_a_convolution_reads_the_points_after_a_rectifier_as_they_are(change, create_graph):
    """It shares the rectifier's copy only if nothing has changed them, also through `data`."""
    layer, space = layer_and_input("convolution of sequences", 5, grid=(2, 6))
    found = []
    for between in (lambda x: x, torch.clone):
        x = nn.add_time(space.requires_grad_(), layer.manifold)
        x = between(nn.LorentzActivation(manifold=layer.manifold)(x))
        change(x)
        loss, leaves = layer(x).sin().sum(), [space, *layer.parameters()]
        found.append([loss, *torch.autograd.grad(loss, leaves, create_graph=create_graph)])
    assert_close(*found, rtol=0, atol=0)


def test_a_global_hook_sees_the_activations():
    linear = nn.LorentzLinear(4, 4, activation=torch.nn.ReLU())
    block, seen = nn.LorentzTransformerEncoderLayer(4, 2, 8, 0.0), []
    with torch.nn.modules.module.register_module_forward_hook(lambda part, *_: seen.append(part)):
        block(linear(nn.add_time(torch.randn(2, 3, 4))))
    assert linear.activation in seen
    assert block.linear1.activation in seen


@pytest.mark.parametrize("name", ["convolution", "pooling"])
@pytest.mark.parametrize("key", ["padding", "dilation"])
def test_a_negative_size_that_is_assigned_is_refused(name, key):
    layer, space = layer_and_input(name, 5, grid=(2, 9, 9))
    setattr(layer, key, (-1, -1))
    with pytest.raises(ValueError, match="windows"):
        layer(nn.add_time(space, layer.manifold))


@pytest.mark.parametrize("key", ["norm1", "norm2"])
@pytest.mark.parametrize("width", [4, 7, 4096])
def test_a_block_refuses_a_layer_norm_of_another_width(key, width):
    block = nn.LorentzTransformerEncoderLayer(8, 2, 8, norm_first=key == "norm1")
    setattr(block, key, nn.LorentzLayerNorm(width, manifold=block.manifold))
    with pytest.raises(ValueError, match=r"LorentzLayerNorm.*got shape"):
        block(nn.add_time(torch.randn(2, 5, 8)))


@pytest.mark.parametrize(
    ("name", "key", "shape"),
    [
        ("convolution", "weight", (512, 5, 3, 2)),
        ("convolution", "weight", (7, 5, 1, 1)),
        ("convolution", "time_weight", (2,)),
        ("batch norm", "bias", (1,)),
        ("mlr", "offset", (2,)),
        ("mlr", "weight", (512, 5)),
    ],
)
def test_a_parameter_of_a_wrong_shape_is_refused(name, key, shape):
    layer, space = layer_and_input(name, 5)
    setattr(layer, key, torch.nn.Parameter(torch.ones(shape)))
    if name == "convolution":
        layer.bias = None
    with pytest.raises(RuntimeError, match=r"size|shape"):
        layer(nn.add_time(space, layer.manifold))


@pytest.mark.parametrize("name", LAYERS)
def test_a_retained_graph_gives_the_same_gradients_again(name):
    """Without `retain_graph`, a backward pass may overwrite what its forward pass saved."""
    layer, space = layer_and_input(name, 5)
    leaves = [space.requires_grad_(), *layer.parameters()]
    loss = layer(nn.add_time(space, layer.manifold)).sin().sum()
    first = torch.autograd.grad(loss, leaves, retain_graph=True)
    assert_close(torch.autograd.grad(loss, leaves), first, rtol=0, atol=0)


@pytest.mark.parametrize("kind", [nn.HyperbolicHead, nn.ClippedExpmap0])
@pytest.mark.parametrize("row", [[0.0, 1, 0, 0], [1.0, -1, 1, 1]])
def test_both_paths_take_the_same_side_of_a_kink(kind, row):
    """One-hot rows have the norm that is clipped, and rows of signs the root mean square 1."""
    layer = kind(4, 3, max_norm=1) if kind is nn.HyperbolicHead else kind()
    x = torch.tensor([row], requires_grad=True)
    found = []
    for path in PATHS:
        with path():
            found.append(torch.autograd.grad(layer(x).sin().sum(), x))
    assert_close(*found)


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
@pytest.mark.parametrize("radius", [0.01, 1, 6, 11])
def test_children_on_the_ray_of_their_parent(kind, radius):
    """Beyond the parent and at it they lie in its cone, and before it their angle is π."""
    radii = radius * torch.tensor([[1.0], [1.05], [0.5]])
    rows = radii.sinh() if kind is Lorentz else (radii / 2).tanh()
    rows = (rows * torch.tensor([0.0, -1, 0])).requires_grad_()
    x = nn.add_time(rows) if kind is Lorentz else rows
    found = nn.EntailmentConeLoss(manifold=kind()).energy(x[0], x)
    half_angle = math.asin(min(1, 0.2 / math.sinh(radius)))
    assert found.tolist() == pytest.approx([0, 0, math.pi - half_angle], abs=1e-6)
    assert torch.autograd.grad(found.sum(), rows)[0].isfinite().all()


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
@pytest.mark.parametrize("pair", [[[0.7, 0], [0.3, 0]], [[0.3, 0.3], [0.1, 0.1]], [[0.7], [0.3]]])
def test_a_child_before_its_parent_has_the_gradient_of_the_half_angle(kind, pair):
    """The energy is π minus the half-angle there, wherever the child lies on the ray."""
    rows = torch.tensor(pair, requires_grad=True)
    parent, child = nn.add_time(rows) if kind is Lorentz else rows
    energy = nn.EntailmentConeLoss(manifold=kind()).energy(parent, child)
    norm = rows[0].norm()
    sine = 0.2 / norm if kind is Lorentz else 0.1 * (1 - norm**2) / norm
    assert_close(*(torch.autograd.grad(y.sum(), rows) for y in (energy, -sine.asin())))


@pytest.mark.parametrize("rim", [0.9, 0.99999])
def test_the_cones_kernel_clips_points_of_the_ball_as_the_formula_does(rim):
    torch.manual_seed(0)
    loss = nn.EntailmentConeLoss(reduction="sum", manifold=PoincareBall(learnable=True, rim=rim))
    norms = torch.tensor([0.0, 0.05, 0.5, 0.95, 1.01]).repeat(2, 8)[..., None]
    norms[1] = norms[1].roll(1, 0)
    x = (torch.nn.functional.normalize(torch.randn(2, 40, 3), dim=-1) * norms).requires_grad_()
    found = []
    for path in PATHS:
        with path():
            total = loss(*x)
            found.append([total, *torch.autograd.grad(total, [x, *loss.parameters()])])
    assert_close(*found, rtol=1e-4, atol=1e-4)


def test_classes_may_share_an_offset():
    layer, x = nn.LorentzMLR(4, 512), nn.add_time(torch.randn(8, 4))
    layer.offset.detach().fill_(0.3)
    shared = copy.deepcopy(layer)
    shared.offset = torch.nn.Parameter(torch.tensor([0.3]))
    for each in (layer, shared):
        each(x).sum().backward()
    assert_close(shared.offset.grad, layer.offset.grad.sum(0, keepdim=True))


def test_batch_norm_of_constant_points_releases_its_graph():
    layer, x = nn.LorentzBatchNorm(4).double(), nn.add_time(torch.randn(8, 4).double())
    y, grad_output = layer(x), torch.ones(8, 5).double()
    y.backward(grad_output)
    assert grad_output._use_count() == 1


def test_batch_norm_follows_an_assigned_mode():
    layer, x = nn.LorentzBatchNorm(4), nn.add_time(torch.randn(8, 4) + 2)
    expected = copy.deepcopy(layer)(x)
    layer.eval()
    layer.training = True
    assert_close(layer(x), expected)


@pytest.mark.parametrize("kind", [nn.LorentzMLR, nn.HyperbolicHead])
def test_an_offloaded_curvature_is_refused(kind):
    layer = kind(4, 2, manifold=Lorentz(learnable=True))
    layer.manifold.to("meta")
    x = nn.add_time(torch.randn(3, 4 if kind is nn.LorentzMLR else 3))
    with pytest.raises(ValueError, match="keep its manifolds on a real device"):
        layer(x)


@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
@needs_compiler
def test_self_attention_compiles_whole():
    def attend(x):
        return nn.lorentz_attention(x, x, x)

    x = nn.add_time(torch.randn(2, 1, 3, 4)).requires_grad_()
    assert_close(torch.compile(attend, backend="aot_eager", fullgraph=True)(x), attend(x))


@pytest.mark.filterwarnings("ignore:.*torch.jit")
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
def test_relu_has_a_forward_mode_derivative(dtype):
    forward_ad = torch.autograd.forward_ad
    x = nn.add_time(torch.tensor([[3.0, -1.0, 4.0]], dtype=dtype))
    with forward_ad.dual_level():
        y = nn.LorentzActivation("relu")(forward_ad.make_dual(x, torch.ones_like(x)))
        tangent = forward_ad.unpack_dual(y).tangent
    assert_close(tangent, torch.tensor([[7 / 26**0.5, 1, 0, 1]], dtype=dtype))
