"""Segments noisy images of discs and squares with a U-Net (Ronneberger et al. 2015).

Both shapes are equally bright, so only its surroundings show what a pixel belongs to. The score is
the intersection over union (IoU), averaged over background, disc and square. The network also
segments larger images than it was trained on.

    python examples/segmentation.py [seed]
"""

import sys
from typing import Any

import numpy as np

import spiraltorch as st
from spiraltorch import Tensor, nn

CLASSES, RADIUS, NOISE = 3, (3.0, 6.0), 0.3


def generate(count: int, side: int, draw: np.random.Generator) -> tuple[Any, Any]:
    """Returns images of the shape (count, side, side, 1), and the class of each pixel."""
    classes = np.zeros((count, side, side), np.int64)
    for shape, order in (1, 2), (2, np.inf):  # a disc, and a square that may cover a part of it
        radii = draw.uniform(*RADIUS, (count, 1, 1))
        centres = draw.uniform(radii, side - radii, (2, count, 1, 1))
        offsets = np.indices((side, side))[:, None] - centres
        classes[np.linalg.norm(offsets, order, axis=0) <= radii] = shape
    images = (classes > 0) + draw.normal(0, NOISE, classes.shape)
    return images[..., None].astype(np.float32), classes


def block(inputs: int, outputs: int) -> nn.Sequential:
    layers: list[nn.Module] = []
    for channels in inputs, outputs:
        layers += [nn.Conv2d(channels, outputs, 3, padding=1), nn.BatchNorm(outputs), nn.ReLU()]
    return nn.Sequential(layers)


class UNet(nn.Module):
    """Maps images (N, H, W, 1) to logits (N, H, W, CLASSES). H and W are multiples of four."""

    def __init__(self) -> None:
        super().__init__()
        self.down1, self.down2, self.bottom = block(1, 16), block(16, 16), block(16, 32)
        self.pool = nn.MaxPool2d(2)
        self.up2, self.merge2 = nn.ConvTranspose2d(32, 16, 2, stride=2), block(32, 16)
        self.up1, self.merge1 = nn.ConvTranspose2d(16, 16, 2, stride=2), block(32, 16)
        self.head = nn.Conv2d(16, CLASSES, 1)

    def forward(self, images: Tensor) -> Tensor:
        fine = self.down1(images)
        coarse = self.down2(self.pool(fine))
        x = self.bottom(self.pool(coarse))
        x = self.merge2(st.cat([coarse, self.up2(x)], dim=-1))
        x = self.merge1(st.cat([fine, self.up1(x)], dim=-1))
        return self.head(x)


def mean_iou(model: nn.Module, images: Any, classes: Any) -> float:
    found = st.predict(model, images).outputs.numpy().argmax(-1)
    masks = ((found == k, classes == k) for k in range(CLASSES))
    return float(np.mean([(a & b).sum() / (a | b).sum() for a, b in masks]))


def main(seed: int = 0) -> None:
    st.manual_seed(seed)
    draw = np.random.default_rng(seed)
    batches = st.dataset.from_tensors(*generate(1024, 32, draw)).shuffle(seed).batched(8)
    test, larger = generate(200, 32, draw), generate(200, 48, draw)

    for name, model in ("U-Net", UNet()), ("each pixel alone", nn.Linear(1, CLASSES)):
        st.ModuleTrainer().fit(model, nn.CrossEntropy(), batches, epochs=4, progress=False)
        scores = mean_iou(model, *test), mean_iou(model, *larger)
        print(f"{name}: mean IoU {scores[0]:.2f}, and {scores[1]:.2f} on larger images")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
