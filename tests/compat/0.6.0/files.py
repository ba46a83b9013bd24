"""Opens the files that version 0.6.0 stored, and compares what they compute.

Exit 0 only if all hold. A file whose name begins with torch is checked if PyTorch is installed.
"""

import importlib.util
import json
import pathlib
import pickle
import runpy
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().parent / "files"
ANSWERS = FILES.parent / "answers.json"
EARLIER = runpy.run_path(str(FILES.parents[1] / "0.5.0" / "files.py"))
plain, includes, torch_result = (EARLIER[name] for name in ("plain", "includes", "torch_result"))


def language_model() -> nn.Module:
    """Has every native layer that is new, and each kind of function that can be pickled."""
    tokens, block = nn.Embedding(5, 4), nn.TransformerBlock(4, 2, 4, activation="gelu_tanh", causal=True)
    functions = abs, st.Tensor.tanh, st.PoincareBall(-0.5).expmap0, nn.LearnableBall(-0.5).logmap0
    return nn.Sequential(tokens, block, nn.LastTokenPooling(), *functions, nn.TiedLinear(tokens))


def unclipped_head(space: str):
    from spiraltorch.torch import Lorentz, PoincareBall, nn

    return nn.HyperbolicHead(4, 3, max_norm=None, manifold=(PoincareBall if space == "ball" else Lorentz)(-0.7))


def answer(path: pathlib.Path) -> object:
    group, _, name = path.stem.partition("-")
    if group == "tensors":
        tensors = st.load_safetensors(path)
        return [plain(tensors), plain(st.search.Index(tensors["points"]).nearest("0", 2))]
    if group == "torch" and path.suffix == ".json":
        import torch

        stored = unclipped_head(name)
        stored.load_state_dict({key: torch.tensor(value) for key, value in json.loads(path.read_text()).items()})
    elif path.suffix == ".safetensors":
        stored = language_model()
        stored.load(path)
    else:
        stored = pickle.loads(path.read_bytes())

    if group == "torch":
        return plain(torch_result("HyperbolicHead", stored))
    if group == "model":
        return [len(stored.parameters()), plain(stored.eval()([[1], [4], [2]], lengths=3))]
    return plain(stored)


def check() -> int:
    has_torch = importlib.util.find_spec("torch") is not None
    answers = {name: value for name, value in json.loads(ANSWERS.read_text()).items() if has_torch or not name.startswith("torch")}
    failures = 0
    for name, expected in answers.items():
        try:
            got = answer(FILES / name)
        except Exception as error:
            got = repr(error)
        if not includes(got, expected):
            failures += 1
            print(f"{name}: got {got}, expected {expected}")
    print(f"{len(answers)} files of 0.6.0: {failures} failures")
    return 1 if failures else 0


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    sys.exit(check())
