"""Pickles and a mapping file that version 0.4.0 stored, and what could be read from them.

    python pickles.py            # opens them with the installed release; exit 0 only if all hold
    python pickles.py --write    # made them, once, with 0.4.0

The modules for PyTorch are checked if PyTorch is installed.
"""

import importlib.util
import json
import pathlib
import pickle
import sys
import tempfile
import warnings

from files import BRIDGED, bridged, same

import spiraltorch as st
from spiraltorch import Hierarchy, SemanticIndex

FILES = pathlib.Path(__file__).resolve().parent / "pickles"
ANSWERS = FILES / "answers.json"
SHOP = "Shop > Tools > Saws\nShop > Tools > Drills\nShop > Toys > Saws\n"


def shop() -> Hierarchy:
    with tempfile.TemporaryDirectory() as folder:
        (path := pathlib.Path(folder, "shop.txt")).write_text(SHOP, encoding="utf-8")
        return Hierarchy.read(path)


def results() -> list:
    session, plan = st.SpiralSession(device="cpu", seed=0), st.sot.generate_plan(9)
    ends = [st.Tensor(2, 3, [2, 1, 0, 0, 0, 0]), st.Tensor(2, 3, [0, 0, 0, 0, 1, 2])]
    trace = session.trace(ends[0] / 9).deform(ends[1] / 9, ends[0] / 9).with_barycenter(session.barycenter(ends)).via(st.Tensor.eye(3))
    found = [session.barycenter(ends, mode="transport").intermediates()[1], trace.resonate()]
    found += [plan.steps()[4], plan.macro_summaries()[0]]
    found += [st.topk(ends[0], 2), st.plan_topk(4, 5000, 3).lower()[0]]

    rows = [{"size": i % 7, "town": "ab"[i % 2], "kind": "xyz"[i % 7 // 3]} for i in range(60)]
    fit = st.fit_table(rows, "kind", epochs=2)
    found += [fit.report, fit.model.encoding.columns[0], fit.model.encoding.target]
    found += [st.dataset.from_table(rows, "kind").columns[0]]

    layer, events = st.nn.Linear(3, 3), []
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(layer.parameters(), 1e-3))
    history = trainer.fit(layer, st.nn.MeanSquaredError(), [tuple(ends)], 2, progress=events.append)
    found += [st.learning_curve(history), events[0]]
    found += [layer.load_state_dict({"linear::bias": ends[0][:1], "other": ends[0]}, strict=False)]
    with tempfile.TemporaryDirectory() as folder:
        return [*found, shop().embed().export_vectors(f"{folder}/points.npy")]


def modules() -> dict:
    import torch
    from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn

    torch.manual_seed(0)
    found = {name: bridged(name)[0] for name in BRIDGED}
    for kind, space in ((nn.LorentzMLR, Lorentz(-0.7)), (nn.PoincareMLR, PoincareBall(-0.7))):
        found[kind.__name__] = torch.nn.Sequential(nn.ClippedExpmap0(manifold=space), kind(4, 3, manifold=space))
    found |= {"geoopt_ball": geoopt.PoincareBall(0.7), "geoopt_lorentz": geoopt.Lorentz(0.7)}
    for module in found.values():
        for parameter in filter(lambda p: p.requires_grad, module.parameters()):
            parameter.detach().add_(torch.randn_like(parameter) / 10)
    return found


def write() -> None:
    FILES.mkdir()
    for result in results():
        (FILES / f"result-{type(result).__name__}.pickle").write_bytes(pickle.dumps(result))
    for name, module in modules().items():
        (FILES / f"torch-{name}.pickle").write_bytes(pickle.dumps(module))
    mapping = SemanticIndex(shop(), None).match(shop(), confirmed={"Shop > Toys > Saws": "Drills"})
    mapping.write(FILES / "mapping-paths.sssom.tsv")
    ANSWERS.write_text(json.dumps({path.name: answer(path) for path in sorted(FILES.iterdir())}) + "\n")


def plain(x: object, depth: int = 0) -> object:
    """Numbers, texts and lists; of an object, a dictionary of its properties."""
    if hasattr(x, "tolist"):
        return x.tolist()
    if isinstance(x, dict):
        return [[key, plain(value, depth)] for key, value in x.items()]
    if isinstance(x, list | tuple):
        return [plain(item, depth) for item in x]
    if x is None or isinstance(x, int | float | str):
        return x if x == x else "nan"
    names = [name for name in dir(type(x)) if name[0] != "_" and isinstance(getattr(type(x), name), property)]
    return {name: plain(getattr(x, name), depth + 1) for name in names if depth < 2}


def output_of(name: str, module: object) -> list:
    import torch
    from spiraltorch.torch import nn

    features = torch.linspace(-0.4, 0.5, 24).reshape(2, 3, 4)
    if name.startswith("geoopt"):
        return module.expmap0(torch.nn.functional.pad(features, (1, 0))).tolist()
    if name.endswith("MLR"):
        return module(4 * features).tolist()
    if name == "LorentzEmbedding":
        return module(torch.tensor([4, 0])).tolist()
    x = nn.add_time(features, module.manifold)
    result = module(x[None] if name == "LorentzConv2d" else x)
    return (result[0] if isinstance(result, tuple) else result).tolist()


def answer(path: pathlib.Path) -> object:
    kind, _, name = path.name.split(".")[0].partition("-")
    if kind == "mapping":
        return plain(SemanticIndex(shop(), None).match(shop(), confirmed=path)["Shop > Toys > Saws"])
    stored = pickle.loads(path.read_bytes())
    if name == "DifferentialResonance":
        return plain([getattr(stored, part)() for part in ("functor_value", "functor_linearisation", "homotopy_flow", "recursive_objective")])
    if kind == "result":
        return plain(stored)
    return [list(stored.state_dict()), output_of(name, stored.eval())]


def includes(got: object, expected: object) -> bool:
    """Later releases may have more properties."""
    if isinstance(got, dict) and isinstance(expected, dict):
        return all(name in got and includes(got[name], value) for name, value in expected.items())
    if isinstance(got, list) and isinstance(expected, list):
        return len(got) == len(expected) and all(map(includes, got, expected))
    return same(got, expected)


def is_as_good(got: object, expected: dict) -> bool:
    """The pickle of an unread transport stage has its problem, which each release solves anew."""
    if not isinstance(got, dict) or got["interpolation"] != expected["interpolation"]:
        return False
    cells = zip(sum(got["density"], []), sum(expected["density"], []), strict=True)
    return sum(abs(a - b) for a, b in cells) < 0.02 and abs(got["objective"] / expected["objective"] - 1) < 1e-3


def check() -> int:
    answers, failures = json.loads(ANSWERS.read_text()), 0
    if importlib.util.find_spec("torch") is None:
        answers = {name: expected for name, expected in answers.items() if not name.startswith("torch-")}
    for name, expected in answers.items():
        try:
            got = answer(FILES / name)
        except Exception as error:
            got = repr(error)
        if not (is_as_good if "BarycenterIntermediate" in name else includes)(got, expected):
            failures += 1
            print(f"{name}: got {got}, expected {expected}")
    print(f"{len(answers)} pickles and mappings of 0.4.0: {failures} failures")
    return 1 if failures else 0


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    sys.exit(write() if sys.argv[1:] == ["--write"] else check())
