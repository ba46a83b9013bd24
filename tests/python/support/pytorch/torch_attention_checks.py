"""Checks of attention and heads where half precision, float64 or cached keys take another path.

Each gets a `Gpu` of torch_gpu_checks.py. Expected values come from float64 on the CPU.
"""

import contextlib
import copy
import math
from functools import partial
from unittest import mock

import torch
from torch.nn import functional
from torch.utils._python_dispatch import TorchDispatchMode
from torch_gpu_checks import attention_gradients, on_cpu
from torch_mode_table import as_if_captured
from torch_nn_cases import relative_error

from spiraltorch.torch import Lorentz, nn
from spiraltorch.torch._fused.attention import blocks, choice, half_formula

HALF = torch.float16


def plain_attention(q, k, v, scale, bias=0.0, kept=1.0):
    """Attention of points at curvature −1 as in Chen et al. (2022), with a dropout mask."""
    scores = (q[..., 1:] @ k[..., 1:].mT - q[..., :1] @ k[..., :1].mT) * scale + bias
    sums = (scores.softmax(-1) * kept) @ v
    return sums / (sums[..., :1].square() - sums[..., 1:].square().sum(-1, keepdim=True)).sqrt()


def outcome_of(call, inputs, device="cpu", dtype=torch.float64, **options):
    """Returns the result for the points of these spatial coordinates, and their gradients."""
    leaves = [x.to(device, dtype, copy=True).requires_grad_() for x in inputs]
    result = call(*map(nn.add_time, leaves))
    weights = torch.arange(result.numel()).sin().view(result.shape).to(result)
    return on_cpu([result, *torch.autograd.grad(result, leaves, weights, **options)])


def cluster(*shape, norm, spread):
    """Returns spatial coordinates around a point of this norm."""
    return norm * functional.normalize(torch.randn(shape[-1]), dim=0) + spread * torch.randn(shape)


def attention_types(gpu, layer, x, dtype=torch.bfloat16, wrap=lambda call: call()):
    """Returns the types in which a layer calls PyTorch's attention. It does not in float64."""
    attend, types = functional.scaled_dot_product_attention, []

    def observed(q, *others, **options):
        types[:] = [q.dtype]
        return attend(q, *others, **options)

    def call():
        types.clear()
        gpu.autocast(layer, dtype)(x)

    layer, x = layer.to(gpu.device), x.to(gpu.device)
    with (
        gpu.kernels(),
        mock.patch.object(functional, "scaled_dot_product_attention", observed),
        mock.patch.object(half_formula, "_IS_BEFORE_2_9", False),  # it would hide float16
    ):
        wrap(call)
    return types


def copying_layer(dim, **options):
    """Returns one head whose queries, keys and values are its inputs."""
    layer = nn.LorentzMultiheadAttention(dim, 1, **options)
    for projection in layer.q_proj, layer.k_proj, layer.v_proj, layer.out_proj:
        projection.weight.detach().copy_(torch.eye(dim + 1)[1:])
    return layer


def check_the_limits_of_each_type(gpu):
    """For points of one norm, the amplification is t² (1 + t/√n), where t is their time."""

    def types(dim, amplification, autocast=torch.bfloat16, wrap=lambda call: call(), **options):
        times = torch.linspace(1, 200, 20_000)
        time = times[times.square() * (1 + times / dim**0.5) > amplification][0]
        x = nn.add_time(functional.normalize(torch.randn(1, 3, dim), dim=-1) * (time**2 - 1) ** 0.5)
        return attention_types(gpu, copying_layer(dim, **options), x, autocast, wrap)

    for dropout in 0.0, 0.1:
        assert types(64, 1900, dropout=dropout) == [HALF]
        assert types(64, 2100, dropout=dropout) == types(64, 95_000) == [torch.float32]
    assert types(64, 105_000) == types(64, 2100, HALF) == []
    assert types(64, 380, HALF) == types(4, 380) == types(4, 190, dropout=0.1) == [HALF]
    assert types(64, 420, HALF) == types(4, 420) == types(4, 210, dropout=0.1) == [torch.float32]
    assert types(4, 10, wrap=as_if_captured) == [torch.float32]
    assert types(4, 10, HALF, as_if_captured) == []
    assert types(4, 105_000, wrap=as_if_captured, compute_dtype=HALF) == [HALF]


class RevealedDropout:
    """Stands in for PyTorch's attention, and finds its dropout mask by a call with the same random
    numbers on equal keys and one-hot values."""

    attend = staticmethod(functional.scaled_dot_product_attention)

    def __call__(self, q, k, v, *others, **options):
        identity = torch.eye(*v.shape[-2:]).to(v)
        probes = torch.zeros_like(q), torch.zeros_like(k), torch.zeros_like(v).add_(identity)
        with torch.random.fork_rng([q.device] if q.device.type == "cuda" else []):
            sums = self.attend(*(x.requires_grad_() for x in probes), *others, **options)
        self.kept = (sums[..., : k.shape[-2]] != 0).cpu()
        return self.attend(q, k, v, *others, **options)


def check_dropout_in_float16_keeps_the_digits_of_a_cluster(gpu):
    """Without centring, rounding the time of a sum would change its length by about 10%. The
    gradients are compared for ordinary and for recorded passes, in this order."""
    torch.manual_seed(0)
    inputs = [cluster(2, 2, 40, 64, norm=20, spread=0.05) for _ in range(3)]
    call = partial(nn.lorentz_attention, dropout_p=0.3, compute_dtype=HALF)
    for device, context in (gpu.device, gpu.kernels), ("cpu", torch.enable_grad):
        for is_recorded in False, True:
            dropout = RevealedDropout()
            with context(), mock.patch.object(functional, "scaled_dot_product_attention", dropout):
                found = outcome_of(call, inputs, device, torch.float32, create_graph=is_recorded)
            assert 0.65 < dropout.kept.float().mean() < 0.75
            expected = outcome_of(partial(plain_attention, scale=1 / 8, kept=dropout.kept), inputs)
            assert relative_error(found[:1], expected[:1]) < 0.002
            assert relative_error(found[1:], expected[1:]) < 0.02


def check_many_queries_on_few_keys(gpu, queries=8500):
    """All queries are alike and get the same gradient, so the sums over them do not cancel."""
    torch.manual_seed(0)
    for keys, norm in (1, 1.0), (2, 18.0):
        layer, q = copying_layer(64), nn.add_time(cluster(1, queries, 64, norm=norm, spread=0.01))
        k = nn.add_time(cluster(1, keys, 64, norm=norm, spread=0.1))
        v = nn.add_time(norm * functional.normalize(torch.randn(1, keys, 64), dim=-1))
        grad_output = torch.randn(65).expand(1, queries, -1)
        expected = attention_gradients(
            layer, q, grad_output.double(), key=k.double(), value=v.double()
        )
        others = {"key": k.to(gpu.device), "value": v.to(gpu.device)}
        with gpu.kernels() as kernels:
            found = attention_gradients(
                layer, q, grad_output.to(gpu.device), gpu.autocast, **others
            )
        assert "attention.half_heads" in kernels
        assert relative_error(found[1:], expected[1:]) < 0.05


def check_a_hidden_first_key_that_is_nearest(gpu, tokens=100):
    """Relative to the first key, all scores that count are below −100. cuDNN fails if all of a
    query's are, so the kernels and the formula must raise them on a GPU."""
    torch.manual_seed(0)
    q, k, v = (cluster(1, tokens, 64, norm=0, spread=0.1) for _ in range(3))
    q[..., 0], k[..., 0], k[0, 0, 0] = 24, -24, 24
    places = torch.arange(tokens)
    for sees in (places > 0)[None], (places - places[:, None]).abs() < 5:
        bias = torch.zeros(sees.shape).masked_fill(~sees, -math.inf)
        expected = outcome_of(partial(plain_attention, scale=1 / 8, bias=bias), (q, k, v))
        call = partial(nn.lorentz_attention, attn_mask=sees.to(gpu.device), compute_dtype=HALF)
        for module in (
            contextlib.nullcontext(),
            mock.patch.object(choice, "fits_a_launch", lambda _: False),
        ):
            spy = mock.Mock(wraps=functional.scaled_dot_product_attention)
            with (
                gpu.kernels(),
                module,
                mock.patch.object(functional, "scaled_dot_product_attention", spy),
            ):
                found = outcome_of(call, (q, k, v), gpu.device, torch.float32)
            assert relative_error(found, expected) < 0.02
            queries, keys, _, mask = on_cpu(spy.call_args.args[:4])
            assert (queries @ keys.mT + mask).amax(-1).min() > -89


def check_half_precision_stays_finite_and_keeps_nan(gpu):
    torch.manual_seed(0)
    calls = [
        (partial(nn.lorentz_attention, dropout_p=p, is_causal=True, compute_dtype=HALF), 3)
        for p in (0.0, 0.5)
    ]
    for device, context in (gpu.device, gpu.kernels), ("cpu", torch.enable_grad):
        heads = [nn.LorentzMLR(4, 3, compute_dtype=dtype) for dtype in (HALF, torch.bfloat16)]
        for call, count in *calls, *((head.to(device), 1) for head in heads):
            for norm in 1e-6, 1e2, 1e3, 1e5, math.sinh(15):
                inputs = [cluster(2, 12, 4, norm=norm, spread=norm / 4) for _ in range(count)]
                with context():
                    found = outcome_of(call, inputs, device, torch.float32)
                    inputs[0][1, 5] = math.nan
                    with_nan = outcome_of(call, inputs, device, torch.float32)[0].isnan().any(-1)

                # As in `Linear`, a head's gradients in float16 may overflow for a `GradScaler`.
                checked = found[:1] if call is heads[0] else found
                assert all(x.isfinite().all() for x in checked), (call, device, norm)
                assert with_nan.nonzero().tolist() == [[1, 5]], (call, device, norm)


def check_a_clipped_head_needs_no_float64(gpu):
    """A captured head is accurate in float32 also for distant hyperplanes."""
    torch.manual_seed(0)
    head, x = nn.HyperbolicHead(4, 7, max_norm=1), 3 * torch.randn(9, 4)
    head.bias.detach().copy_(torch.tensor([0.0, -0.3, 0.7, -0.8, -6, 6e3, -1e8]))
    expected, multiply, types = copy.deepcopy(head).double()(x.double()), torch.mm, set()

    def observed(a, *others, **options):
        types.add(a.dtype)
        return multiply(a, *others, **options)

    head, x = head.to(gpu.device), x.to(gpu.device)
    with gpu.kernels(), mock.patch.object(torch, "mm", observed):
        found = as_if_captured(lambda: head(x))
    assert types == {torch.float32}
    assert relative_error(on_cpu([found]), [expected.detach()]) < 1e-6


def saved_bytes(call, *excluded):
    """Returns the size of the distinct memory that the graph of a call holds."""
    storages = {}

    def note(x):
        storages[x.untyped_storage().data_ptr()] = x.untyped_storage()
        return x

    with torch.autograd.graph.saved_tensors_hooks(note, lambda x: x):
        call()
    for x in excluded:
        storages.pop(x.untyped_storage().data_ptr(), None)
    return sum(storage.nbytes() for storage in storages.values())


def check_a_graph_keeps_one_copy_of_a_weight(gpu):
    """It keeps none of a weight in half precision. A step may still precede the backward pass."""
    torch.manual_seed(0)
    x = nn.add_time(torch.randn(1, 4, device=gpu.device)).requires_grad_()
    for kind in nn.LorentzLinear, nn.LorentzMLR:
        layer = kind(4, 2000).to(gpu.device)
        call, copy_bytes = gpu.autocast(layer), 2000 * 8 * 2
        with gpu.kernels():
            once = saved_bytes(lambda call=call: call(x), layer.weight)
            thrice = saved_bytes(lambda call=call: [call(x) for _ in range(3)], layer.weight)
        assert thrice <= 3 * once - 2 * copy_bytes

    layer = nn.LorentzLinear(4, 2000).to(gpu.device)
    call = gpu.autocast(layer)
    with gpu.kernels():
        expected, result = torch.autograd.grad(call(x).sum(), x), call(x).sum()
        layer.weight.detach().mul_(2)
        assert not torch.equal(call(x).sum(), result)
        torch.testing.assert_close(torch.autograd.grad(result, x), expected, rtol=0, atol=0)
        layer.bfloat16()
        assert saved_bytes(lambda: layer(x), layer.weight) < copy_bytes / 2


def check_float64_in_blocks(gpu):
    """With masks, a trained bias, a learnable curvature and second derivatives."""
    torch.manual_seed(0)
    inputs = [cluster(2, 2, 37, 4, norm=50, spread=1) for _ in range(3)]
    bias, padding = (
        torch.randn(37, 37).double(),
        torch.arange(37) < torch.tensor([[[[30]]], [[[0]]]]),
    )

    def results(device, mask, is_causal):
        space = Lorentz(-0.7, learnable=True).to(device, torch.float64)
        mask = None if mask is None else mask.to(device, copy=True)
        leaves = [x.to(device, torch.float64).requires_grad_() for x in inputs]
        points = [nn.add_time(x, space) for x in leaves]
        leaves += [
            *space.parameters(),
            *([mask.requires_grad_()] if mask is not None and mask.is_floating_point() else []),
        ]
        result = nn.lorentz_attention(*points, mask, is_causal=is_causal, manifold=space)
        slopes = torch.autograd.grad(result.sin().sum(), leaves, create_graph=True)
        return on_cpu([result, *slopes, *torch.autograd.grad(slopes[0].square().sum(), leaves)])

    for mask, is_causal in (None, False), (None, True), (bias, False), (padding, False):
        expected = results("cpu", mask, is_causal)
        with gpu.kernels(), mock.patch.object(blocks, "_SCORES_AT_ONCE", 1):
            found = results(gpu.device, mask, is_causal)
        for ours, theirs in zip(found, expected, strict=True):
            assert relative_error([ours], [theirs]) < 1e-7


def check_dropout_in_float64(gpu, tokens=48):
    """One-hot values reveal the mask. It has the rate, and independent rows, columns and heads."""
    torch.manual_seed(0)
    inputs = [torch.randn(8, tokens, tokens) / 9 for _ in range(2)]
    inputs.append(torch.eye(tokens).repeat(8, 1, 1))
    call = partial(nn.lorentz_attention, dropout_p=0.3, scale=1.0)
    with gpu.kernels(), mock.patch.object(blocks, "_SCORES_AT_ONCE", 1):
        found, again = (
            (torch.manual_seed(1), outcome_of(call, inputs, gpu.device))[1] for _ in "ab"
        )
    kept = (found[0][..., 1:] != 0).double()
    expected = outcome_of(partial(plain_attention, scale=1.0, kept=kept), inputs)
    assert relative_error(found, expected) < 1e-9
    torch.testing.assert_close(found, again, rtol=0, atol=0)

    error = (0.21 / kept.numel()) ** 0.5  # the standard error of the mean
    assert abs(kept.mean() - 0.7) < 4 * error
    for axis in range(3):
        assert abs(((kept - 0.7) * (kept - 0.7).roll(1, axis)).mean()) < 4 * error * 0.21**0.5


def check_float64_keeps_no_scores(gpu, shape=(1, 2, 512, 4)):
    """The twin's graph holds the queries, the keys, the values and the result."""
    points = [nn.add_time(torch.randn(shape, device=gpu.device)).requires_grad_() for _ in range(3)]
    call = partial(nn.lorentz_attention, *points, dropout_p=0.1, compute_dtype=torch.float64)
    with gpu.kernels():
        assert saved_bytes(call) < 3 * 4 * (4 * math.prod(shape))


class LargestResult(TorchDispatchMode):
    """Finds the most elements that an operation of PyTorch writes."""

    elements = 0

    def __torch_dispatch__(self, operation, types, args=(), kwargs=None):
        result = operation(*args, **(kwargs or {}))
        is_view = operation.is_view or operation is torch.ops.aten._unsafe_view.default
        if isinstance(result, torch.Tensor) and not is_view:
            self.elements = max(self.elements, result.numel())
        return result


def check_a_step_reads_the_cache_in_place(gpu=None):
    """The cache is a part of a larger buffer, in either order of heads and tokens. Its heads serve
    one query head each, a group, or all."""
    torch.manual_seed(0)
    device, context = (gpu.device, gpu.context) if gpu else ("cpu", torch.enable_grad)
    query, sees = nn.add_time(torch.randn(3, 4, 2, 32)), torch.rand(3, 1, 2, 50) < 0.8
    bias = torch.zeros(sees.shape).masked_fill(~sees, -math.inf)
    for heads in 4, 2, 1:
        buffer = nn.add_time(torch.randn(2, 3, 64, heads, 32)).transpose(2, 3)
        for caches in buffer, buffer.contiguous():
            key, value = caches[..., :50, :].repeat_interleave(4 // heads, 2).double()
            expected = plain_attention(query.double(), key, value, 32**-0.5, bias)
            operands = query.to(device), *caches.to(device)[..., :50, :], sees.to(device)
            with context():
                found = nn.lorentz_attention(*operands, enable_gqa=True)
                with LargestResult() as largest:
                    nn.lorentz_attention(*operands, enable_gqa=True)
            assert relative_error(on_cpu([found]), [expected]) < 1e-5
            assert largest.elements < operands[1].numel() / 2


CHECKS = [
    check_the_limits_of_each_type,
    check_dropout_in_float16_keeps_the_digits_of_a_cluster,
    check_many_queries_on_few_keys,
    check_a_hidden_first_key_that_is_nearest,
    check_half_precision_stays_finite_and_keeps_nan,
    check_a_clipped_head_needs_no_float64,
    check_a_graph_keeps_one_copy_of_a_weight,
    check_float64_in_blocks,
    check_dropout_in_float64,
    check_float64_keeps_no_scores,
    check_a_step_reads_the_cache_in_place,
]
