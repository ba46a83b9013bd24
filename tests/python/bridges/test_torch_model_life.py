"""A native Euclidean model with an optimiser follows the same program in PyTorch."""

import numpy as np
import pytest
from model_life import HIDDEN, LIVES, Life

torch = pytest.importorskip("torch")


class Twin:
    """The flat model of `model_life` in float64."""

    def restart(self, model, name, options):
        self.parameters = [
            torch.tensor(p.tolist(), dtype=torch.float64) for p in model.parameters()
        ]
        assert self.parameters[2].shape == (HIDDEN, HIDDEN)
        self.freeze_like(model)
        self.optimizer = getattr(torch.optim, name)(self.parameters, **options)

    def freeze_like(self, model):
        for own, other in zip(self.parameters, model.parameters(), strict=True):
            own.requires_grad_(other.requires_grad)

    def step(self, batches, target):
        w1, b1, w2, b2, w3, b3 = self.parameters
        self.optimizer.zero_grad()
        for batch in batches:
            x, y = (torch.tensor(part.tolist(), dtype=torch.float64) for part in batch)
            output = ((x @ w1 + b1).tanh() @ w2 + b2).tanh() @ w3 + b3
            if target == "kind":
                torch.nn.functional.cross_entropy(output, y[:, 0].long()).backward()
            else:
                torch.nn.functional.mse_loss(output, y).backward()
        self.optimizer.step()

    def compare(self, model, log):
        for own, other in zip(self.parameters, model.parameters(), strict=True):
            np.testing.assert_allclose(other.tolist(), own.detach(), atol=2e-4, err_msg=str(log))


@pytest.mark.parametrize("seed", range(LIVES // 2))
def test_a_euclidean_model_follows_pytorch(seed, tmp_path):
    Life(seed, tmp_path, twin=Twin()).run()
