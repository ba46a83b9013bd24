#!/usr/bin/env python3
"""Opens files with more than two axes, and with the layers that take them. `--make` wrote them."""

import pathlib
import pickle
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")


class Reader(nn.Module):
    """Enlarges an image, and reads its lines as a sequence."""

    def __init__(self) -> None:
        super().__init__()
        self.grow = nn.Sequential(
            nn.ConvTranspose2d(2, 2, 2, stride=2), nn.Upsample(scale_factor=1.5, mode="bilinear")
        )
        self.windows = nn.Sequential(nn.Conv1d(2, 4, 3, padding="same"), nn.Identity())
        self.start = nn.Parameter(st.randn(1, 1, 4))
        self.lstm = nn.LSTM(4, 2, batch_first=True, bidirectional=True)
        self.gru = nn.GRU(4, 4, 2, batch_first=True)

    def forward(self, images: st.Tensor) -> st.Tensor:
        lines = self.windows(self.grow(images).mean(2))
        x, (_, cells) = self.lstm(st.cat([self.start.expand(lines.shape[0], -1, -1), lines], 1))
        q, k = self.gru(x)[0].chunk(2, -1)
        mixed = (q @ k.transpose(1, 2)).tril().softmax(1) @ x.flip(1)
        return mixed[:, -1] + cells.permute(1, 0, 2).flatten(1)


def images() -> st.Tensor:
    return st.linspace(-3, 3, 90).sin().reshape(3, 5, 3, 2)


def make() -> None:
    model = Reader()
    model.save(FILES / "axes.safetensors", example=st.randn(2, 4, 4, 2))
    tensors = {"images": images(), "outputs": model(images()).detach()}
    st.save_safetensors(tensors, FILES / "axes-results.safetensors")
    small = [st.arange(8).reshape(2, 2, 2), images() > 0, nn.open(FILES / "axes.safetensors")]
    (FILES / "axes.pickle").write_bytes(pickle.dumps(small))


def check() -> None:
    stored = st.load_safetensors(FILES / "axes-results.safetensors")
    indices, mask, pickled = pickle.loads((FILES / "axes.pickle").read_bytes())
    assert indices.tolist() == [[[0, 1], [2, 3]], [[4, 5], [6, 7]]]
    assert mask.tolist() == (stored["images"] > 0).tolist() and mask.shape == (3, 5, 3, 2)

    loaded = Reader()
    loaded.load(FILES / "axes.safetensors")
    for model in nn.open(FILES / "axes.safetensors"), pickled, loaded:
        assert model(stored["images"]).allclose(stored["outputs"], atol=1e-5)


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("3 files with axes: 0 failures")
