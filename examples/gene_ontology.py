"""Link prediction in the Gene Ontology: which of 28,140 processes is a kind of which, not shown.

The is-a edges of the namespace biological_process (its other relations, and the two smaller
namespaces, are left out) as Debian's package r-bioc-go.db has them, one SQLite file. A tenth of the
closure's pairs is held out; the rest is trained on as it is (closure=False), and each held-out
ancestor is ranked among all terms that are linked to the descendant in neither part. Beside the
ball stand a flat control, the same with squared Euclidean distances, and gensim's PoincareModel,
whose vectors are put through the same ranking.

Most held-out pairs follow from the others by transitivity, so the rest is also scored alone. The
first result is that of a baseline without any model: the closure, and then common neighbours.

Both geometries take the step that --tune finds best for them by MAP, from one grid, on the terms
below "metabolic process" (a fifth of the terms, so not independent of what is scored): 0.05 in the
ball, 0.02 in flat space (0.05 is within .0001 there). Starts and negatives are the same, and epochs
after burn-in. docs/benchmarks/embeddings.md has the results.

    apt-get install r-bioc-go.db    # or: apt-get download, dpkg -x, and the path of GO.sqlite
    python examples/gene_ontology.py [GO.sqlite] [--dim D] [--gensim SECONDS]
"""

import argparse
import array
import itertools
import json
import pathlib
import sqlite3
import struct
import tempfile
import time

from graph_baselines import closure_baseline

from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy

DATABASE = "/usr/lib/R/site-library/GO.db/extdata/GO.sqlite"
SUBTREE = "metabolic process"
STEPS = (0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5)
EDGES = """
    SELECT child.term, parent.term FROM go_bp_parents
    JOIN go_term AS child ON child._id = go_bp_parents._id
    JOIN go_term AS parent ON parent._id = go_bp_parents._parent_id
    WHERE relationship_type = 'isa' AND parent.ontology = 'BP'
    ORDER BY child.go_id, parent.go_id
"""  # the root's parent is a term "all" of no namespace


def load(path):
    database = sqlite3.connect(f"{pathlib.Path(path).resolve().as_uri()}?mode=ro", uri=True)
    try:
        return Hierarchy.from_edges(database.execute(EDGES).fetchall())
    finally:
        database.close()


def options(dim, manifold, lr, epochs, objective="papers"):
    return {
        "dim": dim,
        "manifold": manifold,
        "objective": objective,
        "lr": lr,
        "epochs": epochs,
        "closure": False,
    }


ROWS = {
    "Poincaré ball": ("poincare", 0.05),
    "Poincaré ball, focused": ("poincare", 0.05, "focused"),
    "flat space": ("euclidean", 0.02),
}


def measure(train, test, chosen):
    """Figures of held-out pairs, and seconds of training."""
    embedding = HierarchyEmbedding(**chosen)
    start = time.perf_counter()
    embedding.fit(train)
    seconds = time.perf_counter() - start
    return embedding.evaluate_links(train, test), seconds


def scores(result, not_implied):
    line = f"held-out ancestors have mean rank {result.mean_rank:.1f}, MAP {result.map:.3f}"
    if not_implied is None:
        return line
    rest = f"{not_implied.mean_rank:.1f} and {not_implied.map:.3f}"
    return f"{line} (the {not_implied.pairs} that are not implied: {rest})"


def show(name, dim, result, seconds, more=""):
    line = scores(result, result.not_implied)
    print(f"{name}, {dim} dimensions: {line}, {seconds:.0f} s{more}", flush=True)


def with_points(hierarchy, points):
    """An embedding with these points of the unit ball, by name, as its vectors (float32).

    They take the place of the coordinates in the file of one that was hardly trained: an 8-byte
    length, a header in JSON, then the values of its only tensor row by row.
    """
    dim = len(next(iter(points.values())))
    embedding = HierarchyEmbedding(dim=dim, epochs=1, burn_in=0, closure=False)
    embedding.fit(hierarchy)
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "points.safetensors")
        embedding.save(file, hierarchy=False)
        content = file.read_bytes()
        begin = 8 + struct.unpack("<Q", content[:8])[0]
        header = json.loads(content[8:begin])
        assert [key for key in header if key != "__metadata__"] == ["vectors"]
        values = array.array("f")
        for name in embedding.names:
            values.extend(float(x) for x in points[name])
        assert 4 * len(values) == len(content) - begin
        # Written anew: the old header has a checksum of the old values.
        text = json.dumps(header).encode()
        file.write_bytes(struct.pack("<Q", len(text)) + text + values.tobytes())
        return HierarchyEmbedding.load(file)


def train_gensim(train, test, dim, seconds):
    """PoincareModel with its defaults but one epoch of burn-in, for about this many seconds."""
    from gensim.models.poincare import PoincareModel

    names = train.nodes
    pairs = [(names[child], names[parent]) for child, parent, *_ in train.edges]
    model = PoincareModel(pairs, size=dim, burn_in=1)
    start = time.perf_counter()
    for epochs in itertools.count(1):
        model.train(epochs=1, print_every=10**9)
        spent = time.perf_counter() - start
        if spent * (epochs + 1) / epochs > seconds:  # another would end too late
            break
    result = with_points(train, {name: model.kv[name] for name in names})
    show("gensim", dim, result.evaluate_links(train, test), spent, f", 1 + {epochs} epochs")


def tune(hierarchy, dim, epochs):
    train, test = hierarchy.subtree(SUBTREE).split(test=0.1, seed=0)
    print(f"below {SUBTREE}: {len(train)} terms, {len(train.edges) + len(test.edges)} pairs")
    for manifold, lr in itertools.product(("poincare", "euclidean"), STEPS):
        result, _ = measure(train, test, options(dim, manifold, lr, epochs))
        print(f"{manifold:9} lr {lr:<5}: mean rank {result.mean_rank:.1f}, MAP {result.map:.4f}")


def main():
    p = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    p.add_argument("database", nargs="?", default=DATABASE)
    p.add_argument("--dim", type=int, default=10)
    p.add_argument("--epochs", type=int, default=100)
    p.add_argument("--gensim", type=float, metavar="SECONDS", help="compare (pip install gensim)")
    p.add_argument("--tune", action="store_true", help="try steps for both geometries instead")
    args = p.parse_args()
    hierarchy = load(args.database)
    if args.tune:
        tune(hierarchy, args.dim, args.epochs)
        return
    train, test = hierarchy.split(test=0.1, seed=0)
    print(
        f"{len(hierarchy)} terms, {len(hierarchy.edges)} is-a edges, depth {hierarchy.depth()};"
        f" {len(train.edges)} pairs shown, {len(test.edges)} held out"
    )
    print("without a model:", scores(*closure_baseline(train, test)), flush=True)
    for name, row in ROWS.items():
        manifold, lr, *objective = row
        chosen = options(args.dim, manifold, lr, args.epochs, *objective)
        show(name, args.dim, *measure(train, test, chosen))
    if args.gensim:
        train_gensim(train, test, args.dim, args.gensim)


if __name__ == "__main__":
    main()
