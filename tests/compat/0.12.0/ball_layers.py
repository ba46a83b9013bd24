"""Opens a state and a pickle of `PoincareConv2d` with `PoincareBatchNorm`, and the state that
`state_to_torch` gave for a native batch norm.

Exit 0 only if all hold. `--make` wrote the files, once.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import pickle
import sys

import torch

import spiraltorch as st
from spiraltorch.torch import PoincareBall, nn, state_to_torch

FILES = pathlib.Path(__file__).resolve().with_name("files")
STATE, PICKLE = FILES / "ball-layers.pt", FILES / "ball-layers.pickle"


def model_of(ball: PoincareBall) -> torch.nn.Sequential:
    return torch.nn.Sequential(
        nn.PoincareConv2d(2, 3, (2, 3), padding=1, manifold=ball),
        nn.PoincareBatchNorm(3, use_midpoint=True, manifold=ball),
    )


def make() -> None:
    torch.manual_seed(0)
    model, x = model_of(PoincareBall(-0.5)), torch.rand(2, 3, 3, 2) / 2
    for parameter in model.parameters():
        parameter.detach().add_(torch.rand_like(parameter) / 5)
    model(x)

    native, rows = st.nn.PoincareBatchNorm(2, -0.5), st.Tensor.from_array(x.flatten(0, -2))
    native(rows)
    native.eval()
    stored = {"x": x, "state": model.state_dict(), "result": model.eval()(x).detach()}
    stored |= {"native": state_to_torch(native)}
    stored |= {"native result": torch.from_dlpack(native(rows).detach()).clone()}
    torch.save(stored, STATE)
    PICKLE.write_bytes(pickle.dumps(model))


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()

    stored = torch.load(STATE, weights_only=True)
    loaded, norm = model_of(PoincareBall()).eval(), nn.PoincareBatchNorm(2).eval()
    loaded.load_state_dict(stored["state"])
    for model in loaded, pickle.loads(PICKLE.read_bytes()):
        torch.testing.assert_close(model(stored["x"]), stored["result"])
    norm.load_state_dict(stored["native"])
    torch.testing.assert_close(norm(stored["x"].flatten(0, -2)), stored["native result"])
    print("convolution and batch norm in the ball: 0 failures")
