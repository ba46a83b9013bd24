"""Opens the heads for inference that version 0.7.0 stored, as pickles and as states.

Exit 0 only if all have the stored logits, which are those of the `HyperbolicHead` that they were
made from. Needs PyTorch. `--make` wrote the files, once.
"""

import json
import pathlib
import pickle
import sys

import torch

from spiraltorch.torch import PoincareBall, nn

FILES = pathlib.Path(__file__).resolve().parent / "files"
FEATURES = torch.linspace(-1.4, 2.5, 12).reshape(3, 4)
MAX_NORMS = {"clipped": 1.0, "unclipped": None}


def make(path: pathlib.Path, max_norm: float | None) -> None:
    torch.manual_seed(0)
    head = nn.HyperbolicHead(4, 3, manifold=PoincareBall(-0.7), max_norm=max_norm)
    head.bias.detach().normal_()
    state = {key: value.tolist() for key, value in head.for_inference().state_dict().items()}
    path.with_suffix(".pickle").write_bytes(pickle.dumps(head.for_inference()))
    path.write_text(json.dumps({"state": state, "logits": head(FEATURES).tolist()}) + "\n")


def check(path: pathlib.Path, max_norm: float | None) -> None:
    stored = json.loads(path.read_text())
    loaded = nn.HyperbolicHead(4, 3, max_norm=max_norm).for_inference()
    loaded.load_state_dict({key: torch.tensor(value) for key, value in stored["state"].items()})
    for head in loaded, pickle.loads(path.with_suffix(".pickle").read_bytes()):
        torch.testing.assert_close(head(FEATURES), torch.tensor(stored["logits"]))


if __name__ == "__main__":
    step = make if sys.argv[1:] == ["--make"] else check
    for kind, limit in MAX_NORMS.items():
        step(FILES / f"torch-InferenceHead-{kind}.json", limit)
