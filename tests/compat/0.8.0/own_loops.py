"""Opens a checkpoint with an optimiser's pending gradients: dense, of few rows, and of a loss.

Exit 0 only if all hold. `--make` wrote the file, once.
"""

import pathlib
import sys

import spiraltorch as st
from spiraltorch import nn, optim

CHECKPOINT = pathlib.Path(__file__).resolve().parent / "files" / "own-loop-checkpoint.safetensors"


def training() -> tuple[nn.Module, nn.Parameter, st.ModuleTrainer, st.dataset.DataLoader]:
    net = nn.Sequential(nn.Embedding(16, 1), nn.Linear(1, 1))
    offset = nn.Parameter(st.Tensor(1, 1))
    trainer = st.ModuleTrainer(optimizer=optim.Adam([*net.parameters(), offset], lazy=True))
    return net, offset, trainer, st.dataset.from_tensors(st.Tensor.eye(2), st.Tensor.eye(2))


def make() -> None:
    """The loss is 2·3·table[5] + 2·bias + 7·offset, and table[5] is 4."""
    net, offset, trainer, loader = training()
    with st.no_grad():
        net[0].weight.fill_(4)
        net[1].weight.fill_(3)
    (2 * net(st.Tensor([[5.0]])) + 7 * offset).backward()
    loader.set_epoch(3)
    trainer.checkpoint(CHECKPOINT, net, loader)


def check() -> None:
    net, offset, trainer, loader = training()
    trainer.resume(CHECKPOINT, net, loader)
    gradients = [p.grad.data() for p in [*net.parameters(), offset] if p.grad is not None]
    assert gradients == [[6 * (row == 5) for row in range(16)], [8], [2], [7]], gradients
    assert loader.epoch == 3


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("1 file of an own loop: 0 failures")
