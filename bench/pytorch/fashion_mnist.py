"""Fashion-MNIST (Xiao et al. 2017), as Debian's package dataset-fashion-mnist installs it."""

# mypy: disable-error-code="import-not-found"

import gzip
import pathlib

import torch
from torch import Tensor

FOLDER = pathlib.Path("/usr/share/datasets/fashion-mnist")


def read(folder: pathlib.Path, count: int) -> tuple[Tensor, Tensor]:
    """The first training images (count, 1, 28, 28), standardised, and their classes."""

    def numbers(name: str, header: int, size: int) -> Tensor:
        with gzip.open(folder / name) as file:
            return torch.frombuffer(bytearray(file.read(header + size)[header:]), dtype=torch.uint8)

    pixels = numbers("train-images-idx3-ubyte.gz", 16, count * 28 * 28).float()
    images = ((pixels - pixels.mean()) / pixels.std()).view(count, 1, 28, 28)
    return images, numbers("train-labels-idx1-ubyte.gz", 8, count).long()
