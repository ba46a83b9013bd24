"""Opens the files that version 0.5.0 stored, and compares what can be read from them.

Exit 0 only if all hold. A file whose name begins with torch, jax or sklearn is checked if that library is installed.
"""

import importlib.util
import json
import math
import pathlib
import pickle
import sys
import types
import warnings

import spiraltorch as st

FILES = pathlib.Path(__file__).resolve().parent / "files"
ANSWERS = FILES.parent / "answers.json"
SHOWN = 6  # items of a list, beside its length and its last one
X = st.Tensor(12, 3, [((7 * i) % 11 - 5) / 20 for i in range(36)])


def training():
    """A module with default tapes, its trainer, a loss and a loader."""
    session = st.SpiralSession(device="cpu")
    net = session.prepare_module(st.nn.Sequential(st.nn.Linear(3, 4), st.nn.PoincareMLR(4, 2)))
    classes = st.Tensor(12, 1, [i % 2 for i in range(12)])
    return net, session.trainer(), st.nn.CrossEntropy(), st.dataset.from_tensors(X, classes).shuffle(5).batched(4)


def step_of_that_release(net: st.nn.Module, loss: st.Tensor) -> float:
    """The default step has changed since, so the restored run continues with the former one."""
    loss.backward()
    st.optim.clip_grad_norm_(net.parameters(), max(1, loss.item()) ** 0.5)
    for name, parameter in net.named_parameters():
        if name.endswith("offset"):
            parameter.grad = parameter.grad / 16
        parameter.tape.apply(parameter)
    return loss.item()


def head(space: str):
    from spiraltorch.torch import Lorentz, PoincareBall, nn

    return nn.HyperbolicHead(4, 3, max_norm=1, manifold=(PoincareBall if space == "ball" else Lorentz)(-0.7))


def plain(x: object, depth: int = 0) -> object:
    """Numbers, texts and shortened lists; of an object, a dictionary of its properties, or else its text."""
    if x is None or isinstance(x, int | float | str):
        return x if not isinstance(x, float) or math.isfinite(x) else str(x)
    if hasattr(x, "tolist"):
        return plain(x.tolist())
    if isinstance(x, complex):
        return [x.real, x.imag]
    if isinstance(x, dict | types.MappingProxyType) or type(x).__name__ == "ParamGroup":
        return {str(key): plain(x[key], depth) for key in list(x.keys())[: 4 * SHOWN]}
    if isinstance(x, list | tuple):
        return [len(x), *(plain(item, depth) for item in (*x[:SHOWN], *x[SHOWN:][-1:]))]

    found = {}
    for name in dir(type(x)) if depth < 2 else ():
        if name[0] != "_" and isinstance(getattr(type(x), name), property):
            try:
                found[name] = plain(getattr(x, name), depth + 1)
            except (st.Error, AttributeError):  # as for the values of a prediction of classes
                continue
    if hasattr(x, "state_dict") and depth == 0:
        found["state_dict"] = plain(x.state_dict(), 1)
    return found or (repr(x) if depth < 2 else None)


def native_result(x: object) -> object:
    """What an object computes, if that depends on more than its properties."""
    if isinstance(x, st.nn.Parameter) and not isinstance(x.manifold, st.nn.Euclidean):
        return [x.manifold, st.search.Index(x).nearest("0", 2)]
    if isinstance(x, st.HierarchyEmbedding):
        return x.nearest(x.names[0], 3)
    if isinstance(x, st.search.Index):
        return x.nearest(x.name(0), 3)
    if isinstance(x, st.PathClassifier):
        return x.predict("a b").path
    if isinstance(x, st.SemanticIndex):
        return x.search(x.hierarchy.nodes[1], 1)[0][0]
    if isinstance(x, st.TableModel):
        return x.predict([{"size": 0.5, "town": "a b"}]).outputs
    if isinstance(x, st.DifferentialResonance):
        return x.functor_value()
    if isinstance(x, st.semantic.HierarchyMapping):
        return x.to_columns()
    if isinstance(x, st.SparseMatrix):
        return x.to_dense().sum(0, keepdim=True)
    if isinstance(x, st.nn.PoincareMLR | st.nn.LorentzMLR):
        points = st.Tensor.ones(1, next(iter(x.state_dict().values())).rows) / 50
        return x(st.Lorentz().expmap0(st.Lorentz().lift(points)) if isinstance(x, st.nn.LorentzMLR) else points)
    return None


def torch_result(name: str, x: object) -> object:
    import torch
    from spiraltorch.torch import nn

    features = torch.linspace(-0.4, 0.5, 24).reshape(2, 3, 4)
    if isinstance(x, torch.Tensor):
        return [type(x).__name__, x.manifold.dist(x[0], x[1])]
    if isinstance(x, torch.optim.Optimizer):
        point = x.param_groups[0]["params"][0]
        point.grad = features[0, :2, :3]
        x.step()
        return point
    if hasattr(x, "expmap0") or hasattr(x, "expmap"):
        return (x.projx if name.startswith("geoopt") else x.project)(features)

    x.eval()
    if name.startswith(("HyperbolicHead", "Poincare", "ClippedExpmap0")):
        return x(features)
    if name.endswith("Embedding"):
        return x(torch.tensor([4, 0]))
    points = nn.add_time(features, st.torch.Lorentz(-0.7))
    if name.endswith(("Loss", "Residual")):
        return x(points[0], points[1])
    return x(points[None] if name.endswith("2d") else points)


def answer(path: pathlib.Path) -> object:
    group, _, name = path.stem.partition("-")
    if group == "table":
        return plain(st.Hierarchy.read(path).to_columns("concepts"))
    if group == "checkpoint":
        net, trainer, loss, loader = training()
        trainer.resume(path, net, loader)
        losses = [step_of_that_release(net, loss(net(x), y)) for x, y in loader]
        return [trainer.epoch, sum(losses) / len(losses)]
    if path.suffix == ".json":
        import torch

        layer = head(name)
        layer.load_state_dict({key: torch.tensor(value) for key, value in json.loads(path.read_text()).items()})
        return plain(torch_result("HyperbolicHead", layer))
    if path.suffix == ".safetensors":
        if name.startswith("Parameter"):
            return plain(st.search.Index(st.Tensor.load(path)).nearest("0", 2))
        stored = st.TableModel.open(path) if name == "TableModel" else getattr(st.search if name == "Index" else st, name).load(path)
        return plain(native_result(stored))

    stored = pickle.loads(path.read_bytes())
    if group == "native":
        return [type(stored).__name__, plain(stored), plain(native_result(stored))]
    if group == "torch":
        return [type(stored).__name__, plain(torch_result(name, stored))]
    if group == "sklearn":
        return plain(stored.predict(["a saw", "a tea"]) if name.endswith("Classifier") else stored.transform([["saw"]]))
    return plain(stored.project(importlib.import_module("jax.numpy").array([0.5, 2.0, 1.0])))


def includes(got: object, expected: object) -> bool:
    """Later releases may have more properties."""
    if isinstance(got, dict) and isinstance(expected, dict):
        return all(name in got and includes(got[name], value) for name, value in expected.items())
    if isinstance(got, list) and isinstance(expected, list):
        return len(got) == len(expected) and all(map(includes, got, expected))
    if isinstance(got, int | float) and isinstance(expected, float):
        return abs(got - expected) <= 1e-4 * (1 + abs(expected))
    return got == expected


def check() -> int:
    lacking = tuple(name for name in ("torch", "jax", "sklearn") if importlib.util.find_spec(name) is None)
    answers = {name: value for name, value in json.loads(ANSWERS.read_text()).items() if not name.startswith(lacking)}
    failures = 0
    for name, expected in answers.items():
        try:
            got = answer(FILES / name)
        except Exception as error:
            got = repr(error)
        if not includes(got, expected):
            failures += 1
            print(f"{name}: got {got}, expected {expected}")
    print(f"{len(answers)} files of 0.5.0: {failures} failures")
    return 1 if failures else 0


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    sys.exit(check())
