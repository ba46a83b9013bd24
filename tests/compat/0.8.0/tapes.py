"""Opens a checkpoint and a pickle with the counts of their tapes' steps, and earlier ones without.

Exit 0 only if all hold. `--make` wrote the files of 0.8.0, once.
"""

import pathlib
import pickle
import runpy
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

COMPAT = pathlib.Path(__file__).resolve().parents[1]
CHECKPOINT = COMPAT / "0.8.0" / "files" / "tapes-checkpoint.safetensors"
PICKLE = CHECKPOINT.with_name("tapes-Hypergrad.pickle")
BATCHES = [(st.Tensor([[0.1, 0.2], [0.3, -0.1]]), st.Tensor([[1.0], [-1.0]]))]


def training() -> tuple[nn.Module, st.ModuleTrainer]:
    session = st.SpiralSession(device="cpu", seed=0)
    return session.prepare_module(nn.PoincareMLR(2, 1)), session.trainer()


def make() -> None:
    """The weight has a gradient and 43 steps. The offset has no gradient and 3 steps."""
    net, trainer = training()
    net.weight.tape.set_step_count(40)
    trainer.train_epoch(net, nn.MeanSquaredError(), BATCHES * 3, st.SpiralSession(device="cpu").roundtable(2, 1))
    net.weight.grad = st.Tensor([[2.0], [5.0]])
    trainer.checkpoint(CHECKPOINT)
    PICKLE.write_bytes(pickle.dumps(net.weight.tape))


def tapes_of(net: nn.Module) -> list[tuple[int, list[float]]]:
    return [(parameter.tape.step_count(), parameter.tape.gradient()) for parameter in net.parameters()]


def check_files() -> None:
    net, trainer = training()
    trainer.resume(CHECKPOINT, net)
    assert tapes_of(net) == [(43, [2, 5]), (3, [0])], tapes_of(net)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        trainer.train_epoch(net, nn.MeanSquaredError(), BATCHES)
    assert ["roundtable" in str(warning.message) for warning in caught] == [True]
    tape = pickle.loads(PICKLE.read_bytes())
    assert (tape.step_count(), tape.gradient()) == (43, [2, 5])


def check_earlier_files() -> None:
    """A checkpoint's tapes take the trainer's step, and a pickled one starts at 0."""
    net, trainer, *_ = runpy.run_path(str(COMPAT / "0.5.0" / "files.py"))["training"]()
    trainer.resume(COMPAT / "0.5.0" / "files" / "checkpoint-tapes.safetensors", net)
    assert trainer.step > 0 and {count for count, _ in tapes_of(net)} == {trainer.step}
    assert pickle.loads((COMPAT / "0.7.0" / "files" / "tape-Hypergrad.pickle").read_bytes()).step_count() == 0

    # The head's bias has the gradient 50, so its plain step would be 2.5 long.
    net, trainer = runpy.run_path(str(COMPAT / "0.7.0" / "files.py"))["training"]()
    trainer.resume(COMPAT / "0.7.0" / "files" / "checkpoint-pending.safetensors", net)
    before = net[3].bias.detach().clone()
    trainer.apply_step(net)
    assert 0 < (net[3].bias.detach() - before).abs().max().item() < 0.1


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()
    check_files()
    check_earlier_files()
    print("5 files with tapes: 0 failures")
