"""Opens a state and a pickle of a network in the ball with `PoincareActivation`, both average pools
and `PoincareFC(bias=False)`.

Exit 0 only if all hold. `--make` wrote the files, once.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import pickle
import sys

import torch

from spiraltorch.torch import PoincareBall, nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
STATE, PICKLE = FILES / "ball-layers.pt", FILES / "ball-layers.pickle"


def model_of(ball: PoincareBall) -> torch.nn.Sequential:
    return torch.nn.Sequential(
        nn.PoincareConv2d(2, 3, 2, padding=1, manifold=ball),
        nn.PoincareBatchNorm(3, manifold=ball),
        nn.PoincareActivation(torch.nn.PReLU(), manifold=ball),
        nn.PoincareAvgPool2d((2, 3), stride=1, padding=1, manifold=ball),
        nn.PoincareActivation("gelu", manifold=ball),
        nn.PoincareGlobalAvgPool2d(manifold=ball),
        nn.PoincareFC(3, 4, bias=False, manifold=ball),
    )


def make() -> None:
    torch.manual_seed(0)
    model, x = model_of(PoincareBall(-0.5, learnable=True)), torch.rand(3, 4, 5, 2) - 0.5
    for parameter in model.parameters():
        parameter.detach().add_(torch.rand_like(parameter) / 5)
    model(x)

    torch.save({"x": x, "state": model.state_dict(), "result": model.eval()(x).detach()}, STATE)
    PICKLE.write_bytes(pickle.dumps(model))


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()

    stored = torch.load(STATE, weights_only=True)
    loaded = model_of(PoincareBall(learnable=True)).eval()
    loaded.load_state_dict(stored["state"])
    for model in loaded, pickle.loads(PICKLE.read_bytes()):
        torch.testing.assert_close(model(stored["x"]), stored["result"])
    print("activations, pools and a layer without a bias in the ball: 0 failures")
