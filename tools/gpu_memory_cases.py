"""Short runs of GPU kernels, for compute-sanitizer: gpu_memory_cases.py CASE [DEVICE]

Sizes are odd, so that a kernel that reads or writes whole vectors leaves its operands. Each case
also compares its results with PyTorch's or the CPU's.

Native tensors below 1 MiB share allocations of 8 MiB, so memcheck sees only those of their overruns
that leave such an allocation. Each of PyTorch's tensors has an allocation of its own.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import sys
import warnings

import torch

import spiraltorch as st
import spiraltorch.torch as hyperbolic

sys.path.append(str(pathlib.Path(__file__).parents[1] / "tests/python/support"))
sys.path.append(str(pathlib.Path(__file__).parents[1] / "tests/python/support/pytorch"))
import gpu_steps
import torch_gpu_checks as checks


def topk(device: str) -> None:
    for rows, cols, k in ((3, 50_257, 5_000), (1, 300_001, 5_000), (7, 1_001, 33), (9, 127, 5)):
        for dtype in (torch.float32, torch.float16, torch.bfloat16):
            x = torch.randn(rows, cols, device=device).to(dtype)
            values, indices = hyperbolic.topk(x, k)
            expected = x.sort(descending=True, stable=True)
            assert torch.equal(values, expected.values[:, :k])
            assert torch.equal(indices, expected.indices[:, :k])


def dlpack(device: str) -> None:
    for dtype in (torch.float32, torch.bfloat16, torch.float64, torch.int8):
        x = (40 * torch.randn(33, 71, device=device)).to(dtype)
        for view in (x, x.mT, x[1:, 3::2], x[-1:]):
            ours = st.Tensor(view)
            assert torch.equal(torch.from_dlpack(ours + ours), 2 * view.float())


def attention(device: str) -> None:
    for tokens, heads, width, causal in ((37, 3, 5, False), (131, 2, 32, True), (67, 1, 65, True)):
        theirs = [torch.randn(2 * tokens, heads * width, device=device) for _ in "qkv"]
        ours = [st.Tensor(x).requires_grad_() for x in theirs]
        found = st.attention(*ours, heads=heads, lengths=tokens, causal=causal)
        found.sum().backward()
        split = (x.requires_grad_().view(2, tokens, heads, width).transpose(1, 2) for x in theirs)
        expected = torch.nn.functional.scaled_dot_product_attention(*split, is_causal=causal)
        expected.sum().backward()
        torch.testing.assert_close(
            [torch.from_dlpack(x) for x in (found.detach().clone(), *(x.grad for x in ours))],
            [expected.transpose(1, 2).reshape(2 * tokens, -1), *(x.grad for x in theirs)],
            rtol=1e-3,
            atol=1e-3,
        )


def ball(device: str) -> None:
    space = hyperbolic.PoincareBall()
    for rows, cols in ((1, 3), (1_001, 10), (257, 65)):
        v, w = (torch.randn(rows, cols, device=device) / cols for _ in range(2))
        results = []
        for dtype in (torch.float32, torch.float64):  # float64 uses PyTorch's own operations
            tangent = v.to(dtype, copy=True).requires_grad_()
            x, y = space.expmap0(tangent), space.expmap0(w.to(dtype))
            moved = space.mobius_add(space.expmap(x, space.logmap(x, y) / 2), y)
            loss = space.dist(moved, x).mean() + space.dist_matrix(x, y[:5]).mean()
            results.append([loss.float(), torch.autograd.grad(loss, tangent)[0].float()])
        torch.testing.assert_close(*results, rtol=1e-3, atol=1e-4)


def layers(device: str) -> None:
    gpu = checks.Gpu(device)
    for name in checks.LAYERS:
        checks.check_layer(gpu, name)


def autocast(device: str) -> None:
    gpu = checks.Gpu(device)
    for name, kernel in checks.AUTOCAST.items():
        checks.check_autocast(gpu, name, kernel)
    checks.check_attention_with_masks_and_hooks(gpu, 67, 128)
    checks.check_convolutions(gpu, 19, 35, is_half=True)


def wide_layers(device: str) -> None:
    """Rows that need several warps, and sums over several blocks."""
    gpu = checks.Gpu(device)
    for name in checks.RADII:
        checks.check_size(gpu, name, 67, 770)
    checks.check_logits_of_many_classes(gpu, 131, 201, 1_001)
    checks.check_adam(gpu, learnable=True, rows=67, dim=601)
    for kind in checks.MANIFOLDS:
        checks.check_dist_matrix(gpu, kind, learnable=True)
        checks.check_gyromidpoint(gpu, kind, 67, 35)
    checks.check_centroids_by_a_matrix(gpu, 67, 35)
    for channels in 35, 770:
        checks.check_networks_in_the_ball(gpu, 5, channels)


def steps(device: str) -> None:
    """The native training steps: tapes, optimisers, clipping, dropout, losses and metrics."""
    for name in gpu_steps.JOBS:
        found, expected = (gpu_steps.Job(name, on).result(2) for on in (device, "cpu"))
        torch.testing.assert_close(found, expected, rtol=2e-3, atol=2e-5)


def point_sets(device: str) -> None:
    """The native distances of all pairs, and means."""
    ball, hyperboloid = st.PoincareBall(), st.Lorentz()
    for rows, cols in ((37, 5), (521, 131)):
        vectors = torch.randn(rows, cols) / cols**0.5
        results = []
        for on in (device, "cpu"):
            leaf = st.Tensor(vectors).to(on).requires_grad_()
            for space, v in ((ball, leaf), (hyperboloid, hyperboloid.lift(leaf))):
                x = space.expmap0(v)
                (space.dist_matrix(x, x[1:]).mean() + space.frechet_mean(x).sum()).backward()
            assert leaf.grad is not None
            results.append(leaf.grad.tolist())
        torch.testing.assert_close(*results, rtol=1e-3, atol=1e-5)


if __name__ == "__main__":
    torch.manual_seed(0)
    torch.backends.cudnn.allow_tf32 = False
    functions = topk, dlpack, attention, ball, layers, autocast, wide_layers, steps, point_sets
    case = {function.__name__: function for function in functions}[sys.argv[1]]
    st.set_strict(case is not steps)  # a step uploads its batch
    warnings.simplefilter("error", st.DeviceWarning)  # a fallback to the CPU would check nothing
    case(sys.argv[2] if len(sys.argv) > 2 else "cuda")
