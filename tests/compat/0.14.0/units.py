"""Opens states and pickles of networks of `HyperbolicConv2d`, `HyperbolicBatchNorm` and
`HyperbolicMLR`, whose parameters are stored in units.

Exit 0 only if all hold. `--make` wrote the files, once.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import pickle
import sys

import torch

from spiraltorch.torch import Lorentz, Manifold, PoincareBall, nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
STATE, PICKLE = FILES / "units.pt", FILES / "units.pickle"


def network_on(space: Manifold) -> torch.nn.Sequential:
    return torch.nn.Sequential(
        nn.ClippedExpmap0(manifold=space),
        nn.HyperbolicConv2d(2, 3, 2, padding=1, manifold=space),
        nn.HyperbolicBatchNorm(3, manifold=space),
        nn.HyperbolicMLR(3, 4, manifold=space),
    )


def networks(curvature: float) -> torch.nn.ModuleList:
    spaces = (kind(curvature, learnable=True) for kind in (Lorentz, PoincareBall))
    return torch.nn.ModuleList(map(network_on, spaces))


def make() -> None:
    torch.manual_seed(0)
    models, x = networks(-0.5), torch.rand(3, 4, 5, 2) - 0.5
    for parameter in models.parameters():
        parameter.detach().add_(torch.rand_like(parameter) / 5)
    for model in models:
        model(x)

    results = [model(x).detach() for model in models.eval()]
    torch.save({"x": x, "state": models.state_dict(), "results": results}, STATE)
    PICKLE.write_bytes(pickle.dumps(models))


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()

    stored = torch.load(STATE, weights_only=True)
    loaded = networks(-1.0).eval()
    loaded.load_state_dict(stored["state"])
    for models in loaded, pickle.loads(PICKLE.read_bytes()):
        torch.testing.assert_close([model(stored["x"]) for model in models], stored["results"])
    print("layers with parameters in units: 0 failures")
