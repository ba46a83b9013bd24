"""Checks of layers on a real GPU: once, repeatedly, and in the replays of a CUDA graph.

The reference is the same layer in float64 on the CPU. Each tensor is compared separately.
"""

import contextlib
import copy
import gc
from functools import partial

import torch
from torch_gpu_checks import Gpu

from spiraltorch.torch import Lorentz, WrappedNormal, nn

GPU = Gpu("cuda")
SINGLE, HALF = 3e-4, 0.06  # bounds on the relative error of a tensor

in_bfloat16 = partial(torch.autocast, GPU.device, torch.bfloat16)


class Net(torch.nn.Module):
    """A learnable manifold and the layer `make(manifold)`, either of which `call` may use.

    The first input is mapped to points x, and the others are passed on. The result is
    `call(net, x, *others)`, or else the layer's.
    """

    def __init__(self, make=None, call=None, kind=Lorentz, curvature=-0.7):
        super().__init__()
        torch.manual_seed(0)
        self.space = kind(curvature, learnable=True)
        self.part = make(self.space) if make else None
        self.call = call
        for name, p in self.named_parameters():
            if p.ndim == 1 and "curvature" not in name:  # initial zeros would hide terms
                p.detach().add_(torch.rand_like(p) / (5 * len(p) ** 0.5))

    def forward(self, x, *others):
        is_lorentz = isinstance(self.space, Lorentz)
        x = nn.add_time(x, self.space) if is_lorentz else self.space.expmap0(x / 3)
        return self.call(self, x, *others) if self.call else self.part(x, *others)


def features(*shape, norm=1.5):
    """Returns random rows of about this norm, which depend only on the shape."""
    generator = torch.Generator().manual_seed(sum(shape))
    return torch.randn(shape, generator=generator) * (norm / shape[-1] ** 0.5)


def moved(options, device):
    return {key: x.to(device) if torch.is_tensor(x) else x for key, x in options.items()}


def batch_norm(width, call=None):
    net = Net(lambda space: nn.LorentzBatchNorm(width, manifold=space), call)
    net.part.running_mean.copy_(features(width, norm=0.4))
    return net


def gyromidpoint(kind, view=lambda x, weights: (x, weights[:, 1])):
    """Its second input has three columns, from which `view` takes the weights."""

    def call(net, x, weights):
        return net.space.gyromidpoint(*view(x, weights.abs()))

    return Net(call=call, kind=kind)


def cones_of_all_pairs(kind):
    def call(net, x):
        return net.part.energy(x[: len(x) // 2, None], x[len(x) // 2 :])

    return Net(lambda space: nn.EntailmentConeLoss(manifold=space), call, kind)


def densities_around_means(kind):
    """Each weighted set of points gets a wrapped normal distribution around its Fréchet mean."""

    def call(net, x, weights):
        mean = net.space.frechet_mean(x, weights.abs())
        return WrappedNormal(mean[:, None], 0.7, net.space).log_prob(x)

    return Net(call=call, kind=kind)


def attention(**options):
    """Its input is the stack of the queries, the keys and the values."""

    def call(net, x):
        return nn.lorentz_attention(*x.unbind(0), manifold=net.space, **moved(options, x.device))

    return Net(call=call)


def loss_of(y):
    """A weighted sum whose irregular weights are the same on all devices."""
    steps = torch.arange(y.numel(), device=y.device, dtype=torch.float64)
    weights = ((steps % 9973) * (steps % 977) * 0.37 + 1).sin()
    return (y * weights.view(y.shape).to(y.dtype)).sum()


def outcome(net, inputs, context=contextlib.nullcontext, call=None):
    """Returns the result, the running statistics and all gradients by name. `call` stands in for
    the net's forward pass."""
    inputs = [x.detach().requires_grad_() for x in inputs]
    net.zero_grad()
    with context():
        y = (call or net)(*inputs)
    loss_of(y).backward()

    leaves = {f"input {i}": x for i, x in enumerate(inputs)} | dict(net.named_parameters())
    found = {"result": y.detach()}
    found |= {name: torch.zeros_like(x) if x.grad is None else x.grad for name, x in leaves.items()}
    found |= {f"result {name}": x for name, x in net.named_buffers() if "running" in name}
    return {name: x.clone() for name, x in found.items()}


def seeded_outcome(seed, *arguments, **options):
    torch.manual_seed(seed)
    return outcome(*arguments, **options)


def reference(net, inputs):
    return outcome(copy.deepcopy(net).double(), [x.double() for x in inputs])


def on_gpu(net, inputs):
    return copy.deepcopy(net).to(GPU.device), [x.to(GPU.device) for x in inputs]


def assert_agree(found, expected, bound):
    """The terms of a parameter's gradient may cancel, so its error is also measured against the
    largest gradient."""
    norms = {name: x.double().norm().item() for name, x in expected.items()}
    largest = max((n for name, n in norms.items() if not name.startswith("result")), default=0)
    for name, exact in expected.items():
        ours = found[name].to(exact.device, torch.float64)
        assert ours.shape == exact.shape, f"{name} has the shape {tuple(ours.shape)}"
        assert ours.isfinite().all(), f"{name} is not finite"

        if name.startswith(("result", "input")):
            floor = 1e-6
        else:
            floor = largest * (0.2 if exact.numel() == 1 else 0.05)
        error, size = (ours - exact).norm().item(), norms[name] + floor
        assert error <= bound * size, f"{name} has an error of {error:.2g} at a size of {size:.2g}"


def check_once(net, inputs, bound=SINGLE, context=contextlib.nullcontext):
    """Returns the names of the launched kernels."""
    with GPU.kernels() as kernels:
        found = outcome(*on_gpu(net, inputs), context)
    assert_agree(found, reference(net, inputs), bound)
    return kernels


def check_repeats(net, inputs):
    """Five runs are equal, so that a race or a read of unwritten memory would show. Returns the
    names of the launched kernels."""
    torch.use_deterministic_algorithms(True, warn_only=True)  # it fills new memory with NaN
    try:
        with GPU.kernels() as kernels:
            first, *others = [outcome(*on_gpu(net, inputs)) for _ in range(5)]
    finally:
        torch.use_deterministic_algorithms(False)

    assert_agree(first, reference(net, inputs), SINGLE)
    for name in first:
        assert all(torch.equal(first[name], other[name]) for other in others), f"{name} varies"
    return kernels


def graphed(net, inputs, context=contextlib.nullcontext):
    """Returns a copy of the net on the GPU, whose passes replay CUDA graphs."""
    # cuBLAS cannot start during a capture, and the warm-up may take a path without products.
    square = torch.ones(2, 2, device=GPU.device, requires_grad=True)
    (square @ square).sum().backward()

    own, samples = on_gpu(net, inputs)
    gc.collect()  # destroying an earlier graph during the capture would invalidate it
    with context():
        return torch.cuda.make_graphed_callables(own, tuple(x.requires_grad_() for x in samples))


def check_replays(net, inputs, bound=SINGLE, context=contextlib.nullcontext):
    """Each replay gets new inputs, new weights, a new curvature and new running statistics."""
    own = graphed(net, inputs, context)
    for factor in 0.6, 1.2:
        for original, captured in zip(net.parameters(), own.parameters(), strict=True):
            captured.detach().copy_(original.detach().mul_(0.9))
        for original, captured in zip(net.buffers(), own.buffers(), strict=True):
            captured.copy_(original)

        new = [x.flip(0) * factor for x in inputs]
        found = outcome(own, [x.to(GPU.device) for x in new], context)
        assert_agree(found, reference(net, new), bound)
