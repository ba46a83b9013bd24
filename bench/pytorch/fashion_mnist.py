"""Fashion-MNIST (Xiao et al. 2017), as Debian's package dataset-fashion-mnist installs it."""

# mypy: disable-error-code="import-not-found"

import gzip
import pathlib

import torch
from torch import Tensor

FOLDER = pathlib.Path("/usr/share/datasets/fashion-mnist")


def read(folder: pathlib.Path, count: int = -1, part: str = "train") -> tuple[Tensor, Tensor]:
    """The first images (count, 1, 28, 28) of "train" or "t10k", standardised, and their classes.
    A negative count reads all."""

    def numbers(name: str, header: int, size: int) -> Tensor:
        with gzip.open(folder / f"{part}-{name}-ubyte.gz") as file:
            file.read(header)
            return torch.frombuffer(bytearray(file.read(max(size, -1))), dtype=torch.uint8)

    pixels = numbers("images-idx3", 16, count * 28 * 28).float()
    images = ((pixels - pixels.mean()) / pixels.std()).view(-1, 1, 28, 28)
    return images, numbers("labels-idx1", 8, count).long()
