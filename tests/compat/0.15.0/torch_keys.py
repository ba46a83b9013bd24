"""Opens states and pickles of heads with a `bias`, of a batch norm with `eps_in_units`, and of an
embedding with `names_checksum`. It also loads a converted native state with its curvature.

Exit 0 only if all hold. Needs PyTorch. `--make` wrote the files, once.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import pickle
import sys

import torch

import spiraltorch as st
from spiraltorch.torch import Lorentz, PoincareBall, nn, state_to_torch

FILES = pathlib.Path(__file__).resolve().with_name("files")
STATE, PICKLE = FILES / "torch-keys.pt", FILES / "torch-keys.pickle"
FEATURES = torch.linspace(-1.4, 2.5, 12).reshape(4, 3)


def models_of(curvature: float) -> torch.nn.ModuleDict:
    ball = PoincareBall(curvature)
    network = torch.nn.Sequential(
        nn.ClippedExpmap0(manifold=ball),
        nn.HyperbolicBatchNorm(3, manifold=ball),
        nn.HyperbolicMLR(3, 2, manifold=ball),
    )
    embedding = st.HierarchyEmbedding.from_points(["a", "b"], [[0.0, 0.1], [0.5, 0.0]], "poincare")
    return torch.nn.ModuleDict(
        {
            "network": network,
            "head": nn.HyperbolicHead(3, 2, manifold=Lorentz(curvature)),
            "clipped": nn.HyperbolicHead(3, 2, manifold=ball, max_norm=1),
            "table": embedding.to_torch(),
        }
    )


def results_of(models: torch.nn.ModuleDict) -> list[torch.Tensor]:
    inputs = {"table": torch.tensor([1, 0])}
    return [model(inputs.get(name, FEATURES)).detach() for name, model in models.items()]


def make() -> None:
    torch.manual_seed(0)
    models, native = models_of(-0.5), st.nn.HyperbolicHead(3, 2, curvature=-0.5)
    for parameter in models.parameters():
        parameter.detach().add_(torch.rand_like(parameter) / 5)
    results_of(models)
    native.parameters()[1].detach().fill_(0.7)

    stored = {"state": dict(models.state_dict()), "results": results_of(models.eval())}
    stored |= {"native": state_to_torch(native)}
    logits = native(st.Tensor.from_array(FEATURES)).detach()
    torch.save(stored | {"native result": torch.from_dlpack(logits).clone()}, STATE)
    PICKLE.write_bytes(pickle.dumps(models))


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()

    stored = torch.load(STATE, weights_only=True)
    loaded, head = models_of(-1.0).eval(), nn.HyperbolicHead(3, 2)
    loaded.load_state_dict(stored["state"])
    for models in loaded, pickle.loads(PICKLE.read_bytes()):
        torch.testing.assert_close(results_of(models), stored["results"])
    head.load_state_dict(stored["native"])
    torch.testing.assert_close(head(FEATURES), stored["native result"])
    print("biases, units of eps, names and curvatures as keys: 0 failures")
