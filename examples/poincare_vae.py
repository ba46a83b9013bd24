"""A variational autoencoder with codes in the Poincaré disc (Mathieu et al. 2019), beside its twin.

Both model scikit-learn's digits in black and white. Prints the negative log-likelihood of 497
held-out images in nats, where lower is better. The baseline only counts how often each pixel is on.

    pip install torch scikit-learn
    python examples/poincare_vae.py [epochs] [seed]
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import math
import sys

import torch
from sklearn.datasets import load_digits
from torch import Tensor
from torch.distributions import Bernoulli, Distribution, Independent, Normal

from spiraltorch.torch import PoincareBall, WrappedNormal, nn

PIXELS, HIDDEN, DIM = 64, 128, 2


class Autoencoder(torch.nn.Module):
    """Its codes are points of the ball, or without one, Euclidean vectors."""

    def __init__(self, ball: PoincareBall | None) -> None:
        super().__init__()
        self.ball = ball
        self.encoder = torch.nn.Sequential(
            torch.nn.Linear(PIXELS, HIDDEN), torch.nn.ReLU(), torch.nn.Linear(HIDDEN, 2 * DIM)
        )
        self.decoder = torch.nn.Sequential(
            torch.nn.Linear(DIM, HIDDEN)
            if ball is None
            else nn.PoincareMLR(DIM, HIDDEN, manifold=ball),
            torch.nn.ReLU(),
            torch.nn.Linear(HIDDEN, PIXELS),
        )

    def normal(self, vectors: Tensor, scales: Tensor) -> Distribution:
        """Returns a distribution whose mean is as far from the origin as the vector is long."""
        if self.ball is None:
            return Independent(Normal(vectors, scales), 1)
        return WrappedNormal(self.ball.expmap0(vectors / 2), scales, self.ball)

    def forward(self, images: Tensor, samples: int) -> Tensor:
        """Returns the importance-weighted bound on each log-likelihood (Burda et al. 2016). For one
        sample, it is the evidence lower bound."""
        vectors, spreads = self.encoder(images).chunk(2, -1)
        posterior = self.normal(vectors, torch.nn.functional.softplus(spreads))
        prior = self.normal(images.new_zeros(DIM), images.new_ones(DIM))
        codes = posterior.rsample((samples,))
        fits = Bernoulli(logits=self.decoder(codes)).log_prob(images).sum(-1)
        bounds: Tensor = fits + prior.log_prob(codes) - posterior.log_prob(codes)
        return bounds.logsumexp(0) - math.log(samples)


def trained(model: Autoencoder, images: Tensor, epochs: int) -> Autoencoder:
    optimizer = torch.optim.Adam(model.parameters(), lr=0.005)
    schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, epochs)
    for _ in range(epochs):
        for batch in images[torch.randperm(len(images))].split(50):
            optimizer.zero_grad()
            (-model(batch, samples=1).mean()).backward()
            optimizer.step()
        schedule.step()
    return model


def main(epochs: int = 50, seed: int = 0) -> None:
    images = (torch.from_numpy(load_digits().data) >= 8).float()
    order = torch.randperm(len(images), generator=torch.Generator().manual_seed(0))
    train, test = images[order].split(1300)

    for title, ball in ("Poincaré", PoincareBall(-1.0)), ("Euclidean", None):
        torch.manual_seed(seed)
        model = trained(Autoencoder(ball), train, epochs)
        with torch.no_grad():
            print(f"{title}: negative log-likelihood {-model(test, samples=200).mean():.2f}")
    pixels = Bernoulli((train.sum(0) + 1) / (len(train) + 2))
    print(f"counts of pixels: negative log-likelihood {-pixels.log_prob(test).sum(1).mean():.2f}")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
