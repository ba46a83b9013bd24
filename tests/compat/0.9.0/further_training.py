"""Opens a checkpoint and a pickle with the counts of their parameters' steps, and a shared buffer.

Exit 0 only if all hold. `--make` wrote the files, once.
"""

import pathlib
import pickle
import sys

import spiraltorch as st
from spiraltorch import nn, optim

FILES = pathlib.Path(__file__).resolve().parent / "files"
CHECKPOINT = FILES / "late-part-checkpoint.safetensors"
PICKLE = FILES / "late-part.pickle"


def training() -> tuple[nn.Sequential, optim.Adam]:
    net = nn.Sequential(nn.Linear(1, 1, "body", bias=False), nn.Linear(1, 1, "head", bias=False))
    table = st.Tensor.ones(1, 2)
    for layer in net:
        layer.register_buffer("table", table)
    return net, optim.Adam(net.parameters())


def make() -> None:
    """The head takes five steps, and the body the last two."""
    net, optimizer = training()
    trainer = st.ModuleTrainer(optimizer=optimizer)
    for step in range(5):
        net[0].requires_grad_(step >= 3)
        net(st.Tensor.ones(1, 1)).backward()
        trainer.apply_step(net)
    trainer.checkpoint(CHECKPOINT, net)
    PICKLE.write_bytes(pickle.dumps((net, optimizer)))


def check() -> None:
    resumed = training()
    st.ModuleTrainer(optimizer=resumed[1]).resume(CHECKPOINT, resumed[0])
    for net, optimizer in resumed, pickle.loads(PICKLE.read_bytes()):
        assert optimizer.state_dict()["parameter_steps"] == [2, 5]
        st.SpiralSession(device="cpu").prepare_module(net)
        assert [p.tape.step_count() for p in net.parameters() if p.tape] == [2, 5]
        assert [name for name, _ in net.named_buffers()] == ["0.table"]


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("2 files of further training: 0 failures")
