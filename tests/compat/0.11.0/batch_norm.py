"""Opens a pickle of a `LorentzBatchNorm` whose momentum is an attribute of the layer itself.

Exit 0 only if all hold. `--make` wrote the file, once.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import pickle
import sys

import torch

from spiraltorch.torch import Lorentz, nn

PICKLE = pathlib.Path(__file__).resolve().with_name("files") / "batch-norm.pickle"

if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        PICKLE.write_bytes(pickle.dumps(nn.LorentzBatchNorm(2, momentum=0.25)))

    # Two opposite points at the distance 3 from the origin have the variance 9.
    layer = pickle.loads(PICKLE.read_bytes())
    layer(Lorentz().expmap0(torch.tensor([[0.0, 3, 0], [0, -3, 0]])))
    assert layer.momentum == 0.25
    torch.testing.assert_close(layer.running_var, torch.tensor([0.75 + 0.25 * 9]))
    print("a batch norm with its momentum: 0 failures")
