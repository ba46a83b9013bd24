"""Opens a convolutional network, a block with a replaced part, and a model of texts in frames.

Exit 0 only if all hold. `--make` wrote the files and their outputs, once.
"""

import json
import pathlib
import pickle
import sys
import warnings
from typing import Any

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
OUTPUTS = FILES / "images-outputs.json"
IMAGES = st.Tensor(4, 60, [i * 37 % 256 for i in range(240)])
INPUTS: dict[str, Any] = {"images": IMAGES, "frames": ["tea", "a pot of green tea", "12 34 56", "1"]}


def make() -> None:
    st.manual_seed(0)
    first = nn.Conv2d(2, 4, (3, 2), padding="same", groups=2, input_shape=(6, 5, 2))
    pools = nn.MaxPool2d(2, ceil_mode=True), nn.AvgPool2d(2, 1, 1), nn.GlobalAvgPool2d()
    images = nn.Sequential(first, nn.BatchNorm(4), *pools, nn.Flatten(), nn.HyperbolicHead(4, 2))
    block = nn.TransformerBlock(8, 2)
    block.linear1 = nn.Sequential(nn.Linear(8, 2), nn.Linear(2, 32))
    frames = nn.Sequential(block, nn.MeanPooling(), nn.HyperbolicHead(8, 2, max_norm=1))
    labels, encoder = [0, 1, 0, 1], st.LanguageWaveEncoder(-1.0, 0.5)

    outputs = {}
    for name, model, loader in (
        ("images", images, st.dataset.from_tensors(IMAGES, labels)),
        ("frames", frames, st.dataset.from_text(INPUTS["frames"], encoder, labels, window=4)),
    ):
        st.ModuleTrainer().fit(model, nn.CrossEntropy(), loader.batched(4), 3, progress=False)
        model.save(FILES / f"{name}-model.safetensors")
        (FILES / f"{name}-model.pickle").write_bytes(pickle.dumps(model))
        outputs[name] = st.predict(model, INPUTS[name]).outputs.tolist()
    OUTPUTS.write_text(json.dumps(outputs))


def check() -> None:
    for name, expected in json.loads(OUTPUTS.read_text()).items():
        unpickled = pickle.loads((FILES / f"{name}-model.pickle").read_bytes())
        for model in (nn.open(FILES / f"{name}-model.safetensors"), unpickled):
            found = st.predict(model, INPUTS[name]).outputs
            assert found.allclose(st.Tensor(expected), atol=1e-4), name


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("4 files of images and frames: 0 failures")
