"""Files that version 0.4.0 stored, and the answers that they gave.

    python files.py            # opens them with the installed release; exit 0 only if all hold
    python files.py --write    # made them, once, with 0.4.0

The states of the layers for PyTorch are checked if PyTorch is installed.
"""

import importlib.util
import json
import pathlib
import pickle
import sys
import warnings

import spiraltorch as st
from spiraltorch import Hierarchy, PathClassifier, SemanticIndex

FILES = pathlib.Path(__file__).resolve().parent / "files"
TABLE = """id,parent,prefLabel@en,prefLabel@fr,altLabel@en,notation,definition@en,exactMatch
tools,,Tools,Outils,,10,Things to work with,http://example.org/other/1
saws,tools,Saws,Scies,Blades|Cutters,10.1,,
jigsaws,saws,Jigsaws,Scies sauteuses,,10.1.1,,
drills,tools,Drills,Perceuses,,10.2,They make holes,
"""
THEIRS = [("Saw", "Tools"), ("Power drills", "Tools")]
EDGES = [(i, (i + step) % 20) for i in range(20) for step in (1, 2)]
CLASSES = {"saw": "Tools > Saws", "hammer": "Tools > Hammers", "apple": "Food > Apples"}
BRIDGED = {
    "LorentzConv1d": (4, 3, 2),
    "LorentzConv2d": (4, 3, 2),
    "LorentzEmbedding": (5, 3),
    "LorentzLinear": (4, 4),
    "LorentzBatchNorm": (4,),
    "LorentzMultiheadAttention": (4, 2),
    "LorentzTransformerEncoderLayer": (4, 2, 8),
    "LorentzTransformerEncoderLayer_pre_norm": (4, 2, 8),
}


def training():
    """A module, its trainer, a loss and a loader."""
    net = st.nn.Sequential(st.nn.Linear(3, 4), st.nn.LayerNorm(4), st.nn.Dropout(0.2), st.nn.Linear(4, 2))
    x = st.Tensor(12, 3, [((7 * i) % 11 - 5) / 10 for i in range(36)])
    y = st.Tensor(12, 2, [((5 * i) % 7 - 3) / 10 for i in range(24)])
    trainer = st.ModuleTrainer(optimizer=st.optim.AdamW(net.parameters(), lr=0.01))
    return net, trainer, st.nn.MeanSquaredError(), st.dataset.from_tensors(x, y).shuffle(5).batched(4)


def bridged(name: str):
    """A layer for PyTorch, and a function that applies it to fixed points."""
    import torch
    from spiraltorch.torch import Lorentz, nn

    options = {"norm_first": True} if name.endswith("_pre_norm") else {}
    kind = getattr(nn, name.removesuffix("_pre_norm"))
    layer = kind(*BRIDGED[name], manifold=Lorentz(-0.7, learnable=True), **options)

    def apply():
        x = nn.add_time(torch.linspace(-0.4, 0.5, 24).reshape(2, 3, 4), layer.manifold)
        if name == "LorentzEmbedding":
            return layer(torch.tensor([4, 0]))
        if name == "LorentzMultiheadAttention":
            return layer(x, x, x)[0]
        return layer(x[None] if name == "LorentzConv2d" else x)

    return layer, apply


def write() -> None:
    import torch

    FILES.mkdir()

    def keep(name: str, value: object) -> None:
        (FILES / f"{name}.pickle").write_bytes(pickle.dumps(value))

    # A thesaurus, and what is made of it.
    (FILES / "tools.csv").write_text(TABLE, encoding="utf-8")
    tools = Hierarchy.read(FILES / "tools.csv")
    (FILES / "tools.csv").unlink()
    tools.write(FILES / "thesaurus-concepts.csv", layout="concepts")
    tools.write(FILES / "thesaurus.ttl")
    keep("thesaurus-subtree", tools.subtree("Saws"))
    tools.embed().save(FILES / "embedding.safetensors")
    index = SemanticIndex(tools, None)
    index.save(FILES / "semantic.safetensors")
    keep("mapping", index.match(THEIRS, equivalent=True))

    # Graphs and densities.
    graph = st.SparseMatrix.from_edges(EDGES, 20, self_loops=True, normalize="row")
    keep("block", graph.sample_neighbors([3, 7], [2], seed=0)[1][0])
    keep("split", st.split_edges(EDGES, seed=0))
    ends = [st.Tensor(2, 3, [2, 1, 0, 0, 0, 0]), st.Tensor(2, 3, [0, 0, 0, 0, 1, 2])]
    keep("barycenter", st.SpiralSession(device="cpu").barycenter(ends, mode="transport"))

    # Trained models.
    st.manual_seed(0)
    net, trainer, loss, loader = training()
    trainer.fit(net, loss, loader, 3, progress=False)
    trainer.checkpoint(FILES / "checkpoint.safetensors")
    pairs = [(f"{colour} {word} {i}", [path]) for word, path in CLASSES.items() for colour in ("red", "green") for i in range(6)]
    tagger = PathClassifier(multilabel=True)
    tagger.fit(*map(list, zip(*pairs)))
    tagger.save(FILES / "tagger.safetensors")

    torch.manual_seed(0)
    for name in BRIDGED:
        layer, apply = bridged(name)
        optimizer = torch.optim.SGD(layer.parameters(), lr=0.05)
        apply().sin().sum().backward()
        optimizer.step()
        state = {key: value.tolist() for key, value in layer.state_dict().items()}
        (FILES / f"torch-{name}.json").write_text(json.dumps(state) + "\n")

    answers = {path.name: answer(path) for path in sorted(FILES.iterdir())}
    (FILES.parent / "answers.json").write_text(json.dumps(answers) + "\n")


def answer(path: pathlib.Path) -> list:
    kind, _, name = path.name.split(".")[0].partition("-")
    stored = pickle.loads(path.read_bytes()) if path.suffix == ".pickle" else None
    if kind == "thesaurus":
        x = stored or Hierarchy.read(path)
        return [sorted(map(list, x.concept_of("Blades").preferred_labels.items())), x.with_language("fr").path_text("10.1.1")]
    if kind == "embedding":
        x = st.HierarchyEmbedding.load(path)
        return [x.distance("saws", "drills"), x.hierarchy.label("jigsaws")]
    if kind == "semantic":
        return [SemanticIndex.load(path).search("Cutters", 1)[0][0]]
    if kind == "mapping":
        return [[stored[node][0][0], stored.tier(node)] for node in ("tools", "saws")]
    if kind == "block":
        return stored.to_dense().tolist()
    if kind == "split":
        return [stored.nodes, *(part.tolist() for part in (stored.train, stored.test, stored.test_negatives))]
    if kind == "barycenter":
        return [stored.density.tolist(), stored.kl_energy]
    if kind == "checkpoint":
        net, trainer, loss, loader = training()
        trainer.resume(path, net)
        return [trainer.epoch, trainer.train_epoch(net, loss, loader).average_loss]
    if kind == "tagger":
        found = PathClassifier.load(path).predict_labels(["red saw", "green apple", "weather report"])
        return [sorted(list(label.path) for label in labels) for labels in found]

    import torch

    layer, apply = bridged(name)
    layer.load_state_dict({key: torch.tensor(value) for key, value in json.loads(path.read_text()).items()})
    layer.eval()
    return apply().tolist()


def same(a: object, b: object) -> bool:
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(map(same, a, b))
    return abs(a - b) <= 1e-4 * (1 + abs(b)) if isinstance(b, float) and isinstance(a, int | float) else a == b


def check() -> int:
    answers, failures = json.loads((FILES.parent / "answers.json").read_text()), 0
    if importlib.util.find_spec("torch") is None:
        answers = {name: expected for name, expected in answers.items() if not name.startswith("torch-")}
    for name, expected in answers.items():
        try:
            got = answer(FILES / name)
        except Exception as error:
            got = repr(error)
        if not same(got, expected):
            failures += 1
            print(f"{name}: got {got}, expected {expected}")
    print(f"{len(answers)} files of 0.4.0: {failures} failures")
    return 1 if failures else 0


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    sys.exit(write() if sys.argv[1:] == ["--write"] else check())
