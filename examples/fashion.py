"""Classifies Fashion-MNIST (Xiao et al. 2017) with two convolutions and a hyperbolic head.

The session has no options, and the pixels stay in the range from 0 to 255.

    apt install dataset-fashion-mnist
    python examples/fashion.py [seed]
"""

import gzip
import sys
from typing import Any

import numpy as np

import spiraltorch as st
from spiraltorch import nn

FOLDER = "/usr/share/datasets/fashion-mnist"


def read(part: str) -> tuple[Any, Any]:
    """Returns the images of "train" or "t10k", of the shape (N, 28, 28, 1), and their classes."""
    with gzip.open(f"{FOLDER}/{part}-images-idx3-ubyte.gz") as file:
        images = np.frombuffer(file.read(), np.uint8, offset=16).reshape(-1, 28, 28, 1)
    with gzip.open(f"{FOLDER}/{part}-labels-idx1-ubyte.gz") as file:
        return images, np.frombuffer(file.read(), np.uint8, offset=8)


def main(seed: int = 0) -> None:
    session = st.SpiralSession(seed=seed)
    batches = st.dataset.from_tensors(*read("train")).shuffle(seed).batched(64)
    features = nn.Sequential(
        [nn.Conv2d(1, 32, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2)]
        + [nn.Conv2d(32, 64, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2)]
    )
    model = nn.Sequential(features, nn.HyperbolicHead(7 * 7 * 64, 10))
    session.trainer().fit(session.prepare_module(model), nn.CrossEntropy(), batches, epochs=2)

    images, classes = read("t10k")
    accuracy = np.mean(st.predict(model, images).classes == classes)
    print(f"accuracy {accuracy:.3f}; always the same class has 0.100")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
