"""Made the files beside it, once, with version 0.5.0. Needs PyTorch, JAX, scikit-learn and pytest.

It fails unless every public class that can be pickled has an example.
"""

import importlib
import json
import pathlib
import pickle
import sys
import tempfile
import warnings

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "python" / "support")]

import stored_objects as examples
import torch
from files import ANSWERS, FILES, answer, head, training

import spiraltorch as st
import spiraltorch.jax
import spiraltorch.sklearn
import spiraltorch.torch
from spiraltorch import Hierarchy
from spiraltorch.torch import geoopt, nn

THESAURUS = """@prefix skos: <http://www.w3.org/2004/02/skos/core#> . @prefix : <http://v.example/> .
:scheme a skos:ConceptScheme ; skos:prefLabel "{}"@de .
:tools a skos:Concept ; skos:prefLabel "Werkzeug"@de ; skos:topConceptOf :scheme .
:saws a skos:Concept ; skos:prefLabel "Sägen"@de ; skos:broader :tools ; skos:exactMatch <http://x.example/a;> .
"""
LAYERS = {
    "ChangeCurvature": (st.torch.Lorentz(-0.7), st.torch.Lorentz(-2.0)),
    "HyperbolicHead": (4, 3),
    "LorentzAvgPool1d": (2,),
    "LorentzAvgPool2d": (2,),
    "LorentzBatchNorm": (4,),
    "LorentzConv1d": (4, 3, 2),
    "LorentzConv2d": (4, 3, 2),
    "LorentzEmbedding": (5, 3),
    "LorentzLayerNorm": (4,),
    "LorentzLinear": (4, 3),
    "LorentzMLR": (4, 3),
    "LorentzMultiheadAttention": (4, 2),
    "LorentzTransformerEncoderLayer": (4, 2, 8),
    "PoincareFC": (4, 3),
    "PoincareMLR": (4, 3),
}
# Bases of other classes, and scopes.
WITHOUT_DATA = {"Module", "Loss", "Optimizer", "Scheduler", "Manifold", "Function", "FunctionCtx", "no_grad", "set_grad_enabled"}


def thesaurus(title: str = "Werkstatt") -> Hierarchy:
    with tempfile.TemporaryDirectory() as folder:
        (path := pathlib.Path(folder, "tools.ttl")).write_text(THESAURUS.format(title), encoding="utf-8")
        return Hierarchy.read(path)


def native() -> dict:
    """An object of each class, and those with members that are new."""
    found = {type(thing).__name__: thing for thing in reversed(examples.objects(40))}
    tools, semantic = thesaurus(), st.semantic
    found |= {"Concept": tools.concept_of("Sägen"), "NodeName": st.hierarchy.NodeName("7", "Saws")}
    found |= {"Suspect": semantic.Suspect("a", "b", "c", 0.5)}
    found |= {"Duplicate": semantic.Duplicate("a", "b", 0.5)}
    found["Audit"] = semantic.Audit([found["Suspect"]], [found["Duplicate"]])

    found["PathReport"] = found["PathClassifier"].evaluate(["a b", "c"], ["d", "a > c"])
    found["HierarchyDiff_of_schemes"] = tools.diff(thesaurus("Atelier"))
    found["EdgeSplit_bipartite"] = st.split_edges([(i, (i + s) % 9) for i in range(20) for s in (1, 2)], nodes=(20, 9))
    found["PoincareMLR_scaled"] = st.nn.PoincareMLR(3, 2, logit_scale=10)
    found["LorentzMLR_scaled"] = st.nn.LorentzMLR(3, 2, logit_scale=10)
    points = st.Tensor.randn(4, 3, seed=0) / 10
    found["Parameter_ball"] = st.nn.Parameter(points, st.PoincareBall(-2.0, rim=0.999))
    found["Parameter_hyperboloid"] = st.nn.Parameter(points, st.Lorentz(-0.25))
    return found


def stepped(optimizer: type, parameter: torch.Tensor) -> torch.optim.Optimizer:
    made = optimizer([parameter], lr=0.1, **{"momentum": 0.9} if "SGD" in optimizer.__name__ else {})
    parameter.sin().sum().backward()
    made.step()
    return made


def for_pytorch() -> dict:
    torch.manual_seed(0)
    ours, ball = st.torch, st.torch.PoincareBall(-0.7)
    found = {"Lorentz": ours.Lorentz(-0.7, learnable=True), "PoincareBall": ball}
    for name in (name for name in nn.__all__ if isinstance(getattr(nn, name), type)):
        space = ball if name.startswith("Poincare") else ours.Lorentz(-0.7)
        options = {} if name == "ChangeCurvature" else {"manifold": space}
        found[name] = getattr(nn, name)(*LAYERS.get(name, ()), **options)
    found["HyperbolicHead_ball"] = head("ball")
    found["PoincareMLR_scaled"] = nn.PoincareMLR(4, 3, manifold=ball, logit_scale=10)
    found["HyperbolicEmbedding"] = ours.embedding_module(Hierarchy.from_edges([(f"n{i}", f"n{i // 2}") for i in range(1, 6)]).embed(dim=3))
    found["AveragedModel"] = torch.optim.swa_utils.AveragedModel(found["LorentzTransformerEncoderLayer"])
    for name, module in found.items():
        for parameter in module.parameters() if name != "HyperbolicEmbedding" else ():
            parameter.detach().add_(torch.randn_like(parameter) / 10)

    for prefix, package, space in (("", ours, ball), ("geoopt_", geoopt, geoopt.PoincareBall(0.7))):
        found[prefix + "ManifoldParameter"] = package.ManifoldParameter(torch.randn(2, 3) / 10, space)
        for optimizer in (package.RiemannianAdam, package.RiemannianSGD):
            found[prefix + optimizer.__name__] = stepped(optimizer, package.ManifoldParameter(torch.randn(2, 3) / 10, space))
    found["geoopt_ManifoldTensor"] = geoopt.ManifoldTensor(torch.randn(2, 3) / 10, manifold=geoopt.PoincareBall(0.7))
    return found | {"geoopt_Euclidean": geoopt.Euclidean(1), "geoopt_Lorentz": geoopt.Lorentz(0.7), "geoopt_PoincareBall": geoopt.PoincareBall(0.7)}


def for_sklearn() -> dict:
    tree = Hierarchy.from_edges([("saw", "tools"), ("axe", "tools"), ("tea", "food"), ("tools", "all"), ("food", "all")])
    words = ["saw", "axe", "tea"] * 8
    classifier = st.sklearn.HierarchicalClassifier(hierarchy=tree, dim=32).fit([f"a {word}" for word in words], words)
    return {"HierarchicalClassifier": classifier, "HierarchyEncoder": st.sklearn.HierarchyEncoder(tree, dim=2).fit([[word] for word in words])}


def public_classes() -> set:
    names = """autograd classify dataset dist embed geometry hierarchy nn nn.functional optim search semantic serve sot
        jax sklearn torch torch.nn torch.geoopt"""
    modules = ["spiraltorch", *(f"spiraltorch.{name}" for name in names.split())]
    members = [member for name in modules for member in vars(importlib.import_module(name)).values()]
    found = {kind for kind in (*members, *examples.classes()) if isinstance(kind, type) and kind.__module__.startswith("spiraltorch")}
    found = {kind for kind in found if examples.is_pickled(kind) and not issubclass(kind, BaseException)}
    return {kind for kind in found if kind.__name__ not in WITHOUT_DATA and kind.__name__[0] != "_"}


def main() -> None:
    FILES.mkdir()
    groups = {"native": native(), "torch": for_pytorch(), "sklearn": for_sklearn()}
    groups["jax"] = {"Lorentz": st.jax.Lorentz(-0.7), "PoincareBall": st.jax.PoincareBall(-0.7)}
    missing = public_classes() - {type(thing) for group in groups.values() for thing in group.values()}
    assert not missing, missing

    # Pickles, and the files of the classes that have a format.
    for group, things in groups.items():
        for name, thing in things.items():
            if examples.is_pickled(type(thing)):
                (FILES / f"{group}-{name}.pickle").write_bytes(pickle.dumps(thing))
    for name in ("HierarchyEmbedding", "Index", "Parameter_ball", "Parameter_hyperboloid", "PathClassifier", "SemanticIndex", "TableModel"):
        groups["native"][name].save(FILES / f"native-{name}.safetensors")

    # A table for Excel, states of the head, and a checkpoint with clipped tapes.
    thesaurus().write(FILES / "table-concepts.csv", layout="concepts", byte_order_mark=True)
    for name, key in (("hyperboloid", "HyperbolicHead"), ("ball", "HyperbolicHead_ball")):
        state = {key: value.tolist() for key, value in groups["torch"][key].state_dict().items()}
        (FILES / f"torch-{name}.json").write_text(json.dumps(state) + "\n")
    st.manual_seed(0)
    net, trainer, loss, loader = training()
    trainer.fit(net, loss, loader, 3, progress=False)
    trainer.checkpoint(FILES / "checkpoint-tapes.safetensors")

    lines = [f"{json.dumps(path.name)}: {json.dumps(answer(path))}" for path in sorted(FILES.iterdir())]
    ANSWERS.write_text("{\n" + ",\n".join(lines) + "\n}\n")


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    main()
