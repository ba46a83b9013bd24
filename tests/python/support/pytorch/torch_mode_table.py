"""Every layer and loss, with its backward pass, in every pair of the ways to run it.

The reference is the same model in float64 on the CPU, with PyTorch's plain attention. The table's
dropout is so rare that it drops nothing, but takes the paths of dropout.
`torch_attention_checks.py` compares real masks.
"""

import contextlib
import itertools
import random
from functools import partial
from typing import NamedTuple
from unittest import mock

import torch
from torch.nn.attention import SDPBackend, sdpa_kernel
from torch.utils.checkpoint import checkpoint
from torch_deployment_rows import OPERATIONS, Model
from torch_layers import ATTENTION, BLOCK, LAYERS, OF_FEATURES, WIDTH, attending, function, layer
from torch_nn_cases import relative_error

from spiraltorch.torch import nn

RARE = 1e-12
BATCH, LENGTH = 3, 7


class Mode(NamedTuple):
    run: str = "eager"
    is_checkpointed: bool = False
    is_recorded: bool = False  # with create_graph=True
    autocast: torch.dtype | None = None
    is_learnable: bool = False
    has_dropout: bool = False
    mask: str = "none"

    def __str__(self):
        words = [self.run, str(self.autocast or torch.float32).removeprefix("torch.")]
        flags = [name for name, value in self._asdict().items() if value is True]
        words += [name.partition("_")[2] for name in flags]
        return "-".join(words + [self.mask] * (self.mask != "none"))

    def is_possible(self):
        """PyTorch cannot record a compiled backward pass, or save a captured generator's state."""
        if self.run == "captured":
            return not (self.is_checkpointed and self.has_dropout)
        return not (self.run == "compiled" and self.is_recorded)


CHOICES = Mode(
    run=("eager", "compiled", "captured"),
    is_checkpointed=(False, True),
    is_recorded=(False, True),
    autocast=(None, torch.bfloat16, torch.float16),
    is_learnable=(False, True),
    has_dropout=(False, True),
    mask=("none", "causal", "padding", "bias"),
)


def pairs_in(mode):
    return set(itertools.combinations(enumerate(mode), 2))


def modes_for_all_pairs(choices):
    """Returns few modes, among which each possible pair of choices occurs."""
    modes = [mode for mode in map(Mode._make, itertools.product(*choices)) if mode.is_possible()]
    missing, chosen = set().union(*map(pairs_in, modes)), []
    while missing:
        chosen.append(max(modes, key=lambda mode: len(pairs_in(mode) & missing)))
        missing -= pairs_in(chosen[-1])
    return chosen


def masks_of(mode, x):
    """Returns `key_padding_mask`, `attn_mask` and `is_causal`. The first sequence is padded on the
    left and the second one on the right."""
    places = torch.arange(x.shape[1], device=x.device)
    padding = (places + torch.arange(len(x), device=x.device)[:, None] * 6) % 11 < 2
    bias = -0.5 * (places - places[:, None]).abs().to(x.dtype)
    masks = {"padding": (padding, None, True), "bias": (None, bias, False)}
    return masks.get(mode.mask, (None, None, mode.mask == "causal"))


def multihead(mode, **options):
    def call(part, x):
        padding, mask, is_causal = masks_of(mode, x)
        return part(x, x, x, padding, attn_mask=mask, is_causal=is_causal)

    dropout = RARE * mode.has_dropout
    return layer(ATTENTION, "point:bl", WIDTH, 2, dropout, call=call, is_training=True, **options)


def block(mode, **options):
    def call(part, x):
        padding, mask, is_causal = masks_of(mode, x)
        return part(x, mask, padding, is_causal)

    sizes = WIDTH, 2, 6, RARE * mode.has_dropout, "gelu"
    return layer(BLOCK, "point:bl", *sizes, call=call, is_training=True, **options)


def attention(mode, **options):
    def call(space, x):
        padding, mask, is_causal = masks_of(mode, x)
        mask = mask if padding is None else ~padding[:, None]
        dropout = RARE * mode.has_dropout
        return nn.lorentz_attention(x, x, x, mask, dropout, is_causal, manifold=space, **options)

    return function(call, "point:bl")


def multihead_of_features(mode, need_weights=False):
    def call(part, x):
        padding, mask, is_causal = masks_of(mode, x)
        return part(x, x, x, padding, need_weights, mask, is_causal=is_causal)

    return attending("features:bl", RARE * mode.has_dropout, call=call, is_training=True)


def attention_of_features(mode):
    def call(space, x):
        padding, mask, is_causal = masks_of(mode, x)
        mask = mask if padding is None else ~padding[:, None]
        options = RARE * mode.has_dropout, is_causal
        return nn.hyperbolic_attention(x, x, x, mask, *options, curvature=space._curvature())

    return function(call, "features:bl")


# These rows depend on the mode's dropout and mask.
ATTENDING = {
    f"{ATTENTION} in all modes": multihead,
    f"{ATTENTION} with wide heads": partial(multihead, head_dim=64),
    f"{ATTENTION} in float16": partial(multihead, compute_dtype=torch.float16),
    f"{BLOCK} in all modes": block,
    f"{BLOCK} with wide heads": partial(block, head_dim=64, norm_first=True),
    f"{BLOCK} in float16": partial(block, head_dim=64, compute_dtype=torch.float16),
    "lorentz_attention in all modes": attention,
    "lorentz_attention in float16": partial(attention, compute_dtype=torch.float16),
    "lorentz_attention in float64": partial(attention, compute_dtype=torch.float64),
    f"{OF_FEATURES} in all modes": multihead_of_features,
    f"{OF_FEATURES} with weights": partial(multihead_of_features, need_weights=True),
    "hyperbolic_attention in all modes": attention_of_features,
}
OTHERS = {name: row for name, row in LAYERS.items() if name not in ("topk", "HyperbolicEmbedding")}
WITH_PRODUCTS = "mean", "batches", "matvec"
OTHERS |= {name: row for name, row in OPERATIONS.items() if name.endswith(WITH_PRODUCTS)}
for head, inputs in ("HyperbolicHead", "features:bl"), ("LorentzMLR", "point:bl"):
    for half in "float16", "bfloat16":
        row = layer(head, inputs, WIDTH, 3, compute_dtype=getattr(torch, half))
        OTHERS[f"{head} in {half}"] = row

PLAIN_MODES = modes_for_all_pairs(CHOICES._replace(has_dropout=(False,), mask=("none",)))
CELLS = list(itertools.product(ATTENDING, modes_for_all_pairs(CHOICES)))
CELLS += itertools.product(OTHERS, PLAIN_MODES)

# The layers whose products follow autocast on every device, and those that do so on a GPU.
ROUNDING = (ATTENTION, BLOCK, "LorentzLinear", "LorentzConv1d", "LorentzConv2d", "HyperbolicConv2d")
ROUNDING += ("HyperbolicConvNorm2d", OF_FEATURES, "hyperbolic_attention", "to_hyperbolic_attention")
ROUNDING_ON_A_GPU = ("HyperbolicHead", "HyperbolicMLR", "LorentzMLR", "PoincareMLR")


def cells_of(*runs):
    return [(name, mode) for name, mode in CELLS if mode.run in runs]


def sample_of(cells, count):
    return random.Random(0).sample(cells, count)


def tolerance_of(name, mode, is_gpu):
    """Allows four roundings to the coarsest type in use. Blocks have twice as many steps."""
    kind, types = name.split()[0], []
    is_in_ball = kind.startswith("HyperbolicConv") and name.endswith("ball")  # it ignores autocast
    if mode.autocast and kind in ROUNDING + ROUNDING_ON_A_GPU * is_gpu and not is_in_ball:
        types.append(mode.autocast)
    types += [getattr(torch, word) for word in name.split() if word.endswith("float16")]
    roundings = 8 if kind in (BLOCK, "to_hyperbolic_attention") else 4
    return max((roundings * torch.finfo(dtype).eps for dtype in types), default=1e-4)


def both_passes(model, inputs, mode, backend):
    """Returns a function that computes the results and all gradients."""
    leaves = [x for x in (*inputs, *model.parameters()) if x.requires_grad]

    def forward(inputs):
        if not mode.is_checkpointed:
            return model(inputs)
        return checkpoint(model, inputs, use_reentrant=False, preserve_rng_state=mode.has_dropout)

    if mode.run == "compiled":
        torch.compiler.reset()
        forward = torch.compile(forward, backend=backend, fullgraph=True)

    def call():
        device = inputs[0].device.type
        with torch.autocast(device, mode.autocast, mode.autocast is not None, cache_enabled=False):
            results = forward(inputs)
        weights = [torch.arange(1, y.numel() + 1, device=device).square().sin() for y in results]
        loss = sum((y.flatten() * weight).sum() for y, weight in zip(results, weights, strict=True))
        options = {"create_graph": mode.is_recorded, "materialize_grads": True}
        return [x.detach() for x in (*results, *torch.autograd.grad(loss, leaves, **options))]

    return call


def replayed(call):
    stream, graph = torch.cuda.Stream(), torch.cuda.CUDAGraph()
    torch.cuda.synchronize()
    with torch.cuda.stream(stream):
        square = torch.ones(2, 2, device="cuda", requires_grad=True)
        (square @ square).sum().backward()  # cuBLAS cannot start during a capture
        call()
    with torch.cuda.graph(graph, stream=stream):
        found = call()
    graph.replay()
    return found


def as_if_captured(call):
    """Stands in for a capture on the emulator, where reading a tensor is then an error."""
    call()
    capture = {"is_initialized": lambda: True, "is_current_stream_capturing": lambda: True}
    reads = dict.fromkeys(("item", "tolist", "nonzero", "__bool__", "__float__"))
    with mock.patch.multiple(torch.cuda, **capture), mock.patch.multiple(torch.Tensor, **reads):
        return call()


def model_and_inputs(row, mode, device, dtype):
    """The model is made anew, because a function in a copy would keep the first manifold."""
    torch.manual_seed(0)
    model, inputs = Model(row, mode.is_learnable), row.inputs_of(BATCH, LENGTH)
    inputs = [x.to(device, dtype if x.is_floating_point() else None) for x in inputs]
    return model.to(device, dtype), tuple(x.requires_grad_(x.is_floating_point()) for x in inputs)


def check_cell(name, mode, gpu=None, backend="aot_eager"):
    """`gpu` is a `Gpu` of torch_gpu_checks.py, or None for the CPU."""
    row = ATTENDING[name](mode) if name in ATTENDING else OTHERS[name]
    with sdpa_kernel(SDPBackend.MATH):
        expected = both_passes(*model_and_inputs(row, mode, "cpu", torch.float64), Mode(), None)()

    device = gpu.device if gpu else "cpu"
    call = both_passes(*model_and_inputs(row, mode, device, torch.float32), mode, backend)
    with gpu.context() if gpu else contextlib.nullcontext():
        if mode.run == "captured":
            found = replayed(call) if device == "cuda" else as_if_captured(call)
        else:
            found = call()
    error = relative_error([x.cpu().double() for x in found], expected)
    assert error < tolerance_of(name, mode, gpu is not None), (name, str(mode), error)
