"""Whole hyperbolic models for PyTorch and their Euclidean twins, which take the same inputs."""

# mypy: disable-error-code="import-not-found, misc"

import torch
from torch import Tensor

from spiraltorch.torch import nn

LOGIT_SCALE = 10


class Pixels(torch.nn.Module):
    """Makes a point of each pixel."""

    def forward(self, images: Tensor) -> Tensor:
        return nn.add_time(images.movedim(1, -1))


def convolution_block(is_hyperbolic: bool, inputs: int, outputs: int) -> torch.nn.Sequential:
    if is_hyperbolic:
        convolution = nn.LorentzConv2d(inputs, outputs, 3, padding=1)
        return torch.nn.Sequential(
            convolution, nn.LorentzBatchNorm(outputs), nn.LorentzActivation()
        )
    plain = torch.nn.Conv2d(inputs, outputs, 3, padding=1)
    return torch.nn.Sequential(plain, torch.nn.BatchNorm2d(outputs), torch.nn.ReLU())


def narrow_network(is_hyperbolic: bool) -> torch.nn.Module:
    """Four convolutions of 16 to 64 channels classify images (batch, 1, 28, 28)."""
    pool = nn.LorentzAvgPool2d if is_hyperbolic else torch.nn.AvgPool2d
    sizes = (1, 16), (16, 32), (32, 64), (64, 64)
    a, b, c, d = (convolution_block(is_hyperbolic, *pair) for pair in sizes)
    body = [a, pool(2), b, pool(2), c, d]
    if is_hyperbolic:
        head = nn.LorentzMLR(64, 10, logit_scale=LOGIT_SCALE)
        return torch.nn.Sequential(Pixels(), *body, nn.LorentzGlobalAvgPool2d(), head)
    average = torch.nn.AdaptiveAvgPool2d(1), torch.nn.Flatten()
    return torch.nn.Sequential(*body, *average, torch.nn.Linear(64, 10))


class LanguageModel(torch.nn.Module):
    """Six default blocks of width 64 predict the next of 512 words, in rows of up to 32."""

    WORDS, CONTEXT, WIDTH = 512, 32, 64

    def __init__(self, is_hyperbolic: bool) -> None:
        super().__init__()
        self.is_hyperbolic, width = is_hyperbolic, self.WIDTH
        self.words = torch.nn.Embedding(self.WORDS, width)
        self.positions = torch.nn.Embedding(self.CONTEXT, width)
        kind = (
            nn.LorentzTransformerEncoderLayer if is_hyperbolic else torch.nn.TransformerEncoderLayer
        )
        self.blocks = torch.nn.ModuleList(
            kind(width, 4, 4 * width, batch_first=True) for _ in range(6)
        )
        self.head = (
            nn.LorentzMLR(width, self.WORDS, logit_scale=LOGIT_SCALE)
            if is_hyperbolic
            else torch.nn.Linear(width, self.WORDS)
        )

    def forward(self, words: Tensor) -> Tensor:
        length = words.shape[1]
        x = self.words(words) + self.positions.weight[:length]
        x = nn.add_time(x) if self.is_hyperbolic else x
        future = torch.ones(length, length, dtype=torch.bool, device=x.device).triu(1)
        for block in self.blocks:
            x = block(x, future)
        logits: Tensor = self.head(x)
        return logits


def feature_classifier(is_hyperbolic: bool) -> torch.nn.Module:
    """A Euclidean network of two layers, with a head of 1,000 classes for 384 features."""
    body = torch.nn.Linear(384, 1024), torch.nn.GELU(), torch.nn.Linear(1024, 384)
    head = nn.HyperbolicHead if is_hyperbolic else torch.nn.Linear
    return torch.nn.Sequential(*body, head(384, 1000))
