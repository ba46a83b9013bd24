"""Transformer training steps beside PyTorch.

    python bench/native/bench_transformer.py [device [threads]]

A step is the forward pass of 2 pre-norm GELU blocks with 4 heads, a mean squared error, the
backward pass and AdamW, in float32. The libraries take turns, and the best of nine rounds counts.
One CPU thread is measured in CPU time, everything else in wall time.
"""

# mypy: disable-error-code="import-not-found, misc"

import sys
import time
from collections.abc import Callable
from typing import Any

import torch

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.torch import state_to_torch

SHAPES = [(16, 32, 64), (32, 64, 128), (8, 512, 256)]  # sequences, tokens, columns
Step = Callable[[], Any]


def steps(shape: tuple[int, int, int], causal: bool, device: str) -> tuple[Step, Step]:
    """Ours and PyTorch's, with the same weights. Each returns its loss."""
    batch, length, dim = shape
    options: dict[str, Any] = {"activation": "gelu", "norm_first": True, "dropout": 0.0}
    x, y = (st.Tensor.randn(batch * length, dim, seed=seed) for seed in (1, 2))
    with st.SpiralSession(device=device, strict=True, seed=0):
        ours = nn.Sequential(nn.TransformerBlock(dim, 4, causal=causal, **options) for _ in "12")
    theirs = torch.nn.ModuleList(
        torch.nn.TransformerEncoderLayer(dim, 4, 4 * dim, batch_first=True, **options) for _ in "12"
    )
    theirs.load_state_dict(state_to_torch(ours))
    theirs.to(device)
    tx, ty = (torch.from_dlpack(t).reshape(shape).to(device) for t in (x, y))
    x, y = x.to(device), y.to(device)
    mask = torch.nn.Transformer.generate_square_subsequent_mask(length, device) if causal else None
    our_optimizer = st.optim.AdamW(ours.parameters(), lr=1e-3, weight_decay=0.01)
    their_optimizer = torch.optim.AdamW(theirs.parameters(), lr=1e-3, fused=True)

    def our_step() -> st.Tensor:
        our_optimizer.zero_grad()
        loss = nn.MeanSquaredError()(ours(x, lengths=length), y)
        loss.backward()
        our_optimizer.step()
        return loss

    def their_step() -> torch.Tensor:
        their_optimizer.zero_grad()
        out = tx
        for layer in theirs:
            out = layer(out, mask, is_causal=causal)
        loss = torch.nn.functional.mse_loss(out, ty)
        loss.backward()
        their_optimizer.step()
        return loss

    return our_step, their_step


def main(device: str = "cpu", threads: str = "1") -> None:
    st.set_num_threads(int(threads))
    torch.set_num_threads(int(threads))
    clock = time.process_time if (device, threads) == ("cpu", "1") else time.perf_counter
    print(f"{device}, {threads} thread(s), PyTorch {torch.__version__}")
    print("| (B, T, D) | mask | SpiralTorch, ms | PyTorch, ms | speedup | last losses |")
    for shape in SHAPES:
        for causal in (False, True):
            both = steps(shape, causal, device)
            count = 50 if device != "cpu" else max(1, 100_000 // (shape[0] * shape[1] * shape[2]))
            best, losses = [float("inf")] * 2, [0.0] * 2
            for _ in range(9):
                for side, step in enumerate(both):
                    start = clock()
                    losses[side] = [step() for _ in range(count)][-1].item()  # waits for a GPU
                    best[side] = min(best[side], 1e3 * (clock() - start) / count)
            print(
                f"| {shape} | {'causal' if causal else 'none'} | {best[0]:.2f} | {best[1]:.2f} | "
                f"{best[1] / best[0]:.2f} | {losses[0]:.5f}, {losses[1]:.5f} |",
                flush=True,
            )


if __name__ == "__main__":
    main(*sys.argv[1:])
