"""Opens the files that version 0.7.0 stored, and compares what they compute.

Exit 0 only if all hold. `--make` wrote the files and their answers, once.
"""

import json
import math
import pathlib
import pickle
import runpy
import sys

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().parent / "files"
ANSWERS = FILES.parent / "answers.json"
EARLIER = runpy.run_path(str(FILES.parents[1] / "0.5.0" / "files.py"))
plain, includes = EARLIER["plain"], EARLIER["includes"]
TOKENS = st.Tensor([[1], [4], [2]])


def decoder() -> nn.Module:
    """Has every native layer and option that is new."""
    block = nn.TransformerBlock(8, 4, 4, activation="silu", causal=True, kv_heads=2, bias=False, norm="rms", gated=True, rotary_base=100.0)
    others = nn.RotaryPositions(4, 50.0), nn.RMSNorm(8), nn.GatedFeedForward(8, 3), nn.SiLU(), nn.LayerNorm(8, bias=False)
    return nn.Sequential(nn.Embedding(5, 8, std=0.5), block, *others)


def training():
    """A model with a tape for each row of the default step's table, and its trainer."""
    session = st.SpiralSession(device="cpu", seed=0)
    layers = nn.PoincareEmbedding(5, 3), nn.PoincareMLR(3, 3), nn.Linear(3, 3), nn.Linear(3, 2)
    return session.prepare_module(nn.Sequential(*layers)), session.trainer()


def step_of_that_release(net: nn.Sequential) -> None:
    """The default step has changed since, so the restored gradients take the former one."""
    lengths = [lambda q: 1 + math.log(q)] * 2 + [lambda q: 1, math.sqrt]
    for layer, length in zip(net, lengths, strict=True):
        for parameter in layer.parameters():
            gradient, size = parameter.grad, parameter.detach().norm().item()
            if isinstance(parameter.manifold, st.PoincareBall):
                gradient, size = gradient / parameter.manifold.conformal_factor(parameter.detach())[:, None], 0
            entries = gradient.cols * sum(any(row) for row in gradient.tolist())
            q = 0.05 * gradient.norm().item() / (0.01 * max(size, 0.05 * entries**0.5))
            parameter.tape.scale_learning_rate(length(q) / q if q > 1 else 1)
            parameter.tape.apply(parameter)


def make() -> list[pathlib.Path]:
    st.manual_seed(0)
    model, session = decoder(), st.SpiralSession(device="cpu", curvature=-0.5)
    model.save(FILES / "model-decoder.safetensors")
    st.save_safetensors({"x": st.Tensor.randn(2, 6)}, FILES / "shapes-three.safetensors", shapes={"x": (2, 3, 2)})

    # The checkpoint lies between the backward pass and the step.
    net, trainer = training()
    ((net(TOKENS) - 50) ** 2).mean().backward()
    trainer.checkpoint(FILES / "checkpoint-pending.safetensors", net)

    pickled = {
        "model-decoder": model,
        "tape-Hypergrad": net[0].weight.tape,
        "builder-SpiralSessionBuilder": session.builder(),
        "schedule-RoundtableSchedule": session.roundtable(2, 3),
    }
    for name, thing in pickled.items():
        (FILES / f"{name}.pickle").write_bytes(pickle.dumps(thing))
    return sorted(path for path in FILES.iterdir() if not path.name.startswith("torch"))


def answer(path: pathlib.Path) -> object:
    group = path.stem.partition("-")[0]
    if group == "shapes":
        x = st.load_safetensors(path)["x"]
        assert x.shape == tuple(st.load_safetensors_header(path).shapes["x"])
        return [list(x.shape), plain({"x": x.flatten(0, 1)})]
    if group == "checkpoint":
        net, trainer = training()
        trainer.resume(path, net)
        step_of_that_release(net)
        return plain(net.state_dict())
    if path.suffix == ".safetensors":
        stored = decoder()
        stored.load(path)
    else:
        stored = pickle.loads(path.read_bytes())

    if group == "model":
        return [len(stored.parameters()), plain(stored.eval()(TOKENS, lengths=3))]
    if group == "tape":
        return [repr(stored), stored.gradient()]
    if group == "builder":
        return stored.build().curvature()
    return repr(stored)


def check() -> int:
    answers = json.loads(ANSWERS.read_text())
    failures = 0
    for name, expected in answers.items():
        try:
            got = answer(FILES / name)
        except Exception as error:
            got = repr(error)
        if not includes(got, expected):
            failures += 1
            print(f"{name}: got {got}, expected {expected}")
    print(f"{len(answers)} files of 0.7.0: {failures} failures")
    return 1 if failures else 0


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        lines = [f"{json.dumps(path.name)}: {json.dumps(answer(path))}" for path in make()]
        ANSWERS.write_text("{\n" + ",\n".join(lines) + "\n}\n")
    sys.exit(check())
