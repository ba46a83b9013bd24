"""SemanticIndex beside cosine similarity and n-grams: bench_semantic.py FOLDER [PART …]

Parts: place, match, audit, speed, scale. Needs scikit-learn; `speed` needs onnxruntime and
tokenizers. FOLDER holds product_taxonomy.tsv of prepare_data.py, which suffices for `audit` and
`speed`. The other parts also read tab-separated tables NAME.tsv.gz, which no script prepares:

    shopify              id, parent, name: version 0.16.0 of github.com/Shopify/product-taxonomy
    wordnet_food         the same for the 2,463 synsets below "food" in WordNet 3.0, with their
                         offsets, first hypernyms and first lemmas
    content1, content2   the same for the Content Taxonomy 1.0 and 2.0 of IAB Technology Laboratory
    shopify-google, content1-content2
                         source, target: the publishers' mappings. Google's ids are its paths
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import csv
import gzip
import json
import random
import resource
import sys
import tempfile
from collections import defaultdict
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.preprocessing import normalize

import spiraltorch as st
from spiraltorch.semantic import SemanticIndex, SentenceEncoder

sys.path.append(str(Path(__file__).resolve().parents[1] / "common"))
from timing import least_times, mean_time, timed

Rows = list[dict[str, str]]
HELD_OUT_FRACTIONS = {"google": 0.15, "shopify": 0.15, "wordnet_food": 0.15, "content2": 0.2}


def table(folder: Path, name: str) -> Rows:
    if name != "google":
        with gzip.open(folder / f"{name}.tsv.gz", "rt", encoding="utf-8") as file:
            return list(csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE))
    lines = (folder / "product_taxonomy.tsv").read_text().splitlines()[1:]
    cut = {path: path.rpartition(" > ") for line in lines for path in line.split("\t")}
    return [{"id": path, "parent": cut[path][0], "name": cut[path][2]} for path in sorted(cut)]


def held_out(rows: Rows, fraction: float) -> set[str]:
    """Draws the ids of the test leaves. The shipped rankers were trained without them."""
    parents = {row["parent"] for row in rows}
    leaves = sorted(row["id"] for row in rows if row["parent"] and row["id"] not in parents)
    return set(random.Random(0).sample(leaves, round(fraction * len(leaves))))


def hierarchy(rows: Rows) -> st.Hierarchy:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "rows.json"
        path.write_text(json.dumps([{k: row[k] for k in ("id", "parent", "name")} for row in rows]))
        return st.Hierarchy.read(path)


def baselines(encoder: SentenceEncoder, queries: list[str], names: list[str]) -> dict[str, Any]:
    """The similarity of each query to each name."""
    tfidf = TfidfVectorizer(analyzer="char_wb", ngram_range=(3, 5), sublinear_tf=True).fit(names)
    asked, known = (normalize(encoder.encode(texts).numpy()) for texts in (queries, names))
    return {
        "n-grams": (tfidf.transform(queries) @ tfidf.transform(names).T).astype("f").toarray(),
        "cosine": asked @ known.T,
    }


def accuracy(ranked: Any, truth: list[str], k: int) -> float:
    return float(np.mean([t in list(r[:k]) for r, t in zip(ranked, truth, strict=True)]))


def report(title: str, cells: dict[str, str]) -> None:
    print(f"{title}: " + ", ".join(f"{key} {value}" for key, value in cells.items()), flush=True)


def place(folder: Path, encoder: SentenceEncoder) -> None:
    for name, fraction in HELD_OUT_FRACTIONS.items():
        rows = table(folder, name)
        tested = held_out(rows, fraction)
        known = [row for row in rows if row["id"] not in tested]
        held = [row for row in rows if row["id"] in tested]
        queries, truth = [row["name"] for row in held], [row["parent"] for row in held]
        parents = {row["parent"] for row in known}
        inner = [row for row in known if row["id"] in parents]
        ids = np.array([row["id"] for row in inner])
        scores = baselines(encoder, queries, [row["name"] for row in inner])
        ranked: dict[str, Any] = {key: ids[np.argsort(-s)[:, :5]] for key, s in scores.items()}
        for key, model in (("index without encoder", None), ("index", encoder)):
            found = SemanticIndex(hierarchy(known), model).suggest_parents(queries)
            ranked[key] = [[node or "" for node, _ in pairs] for pairs in found]
        cells = {
            key: f"{accuracy(r, truth, 1):.3f} / {accuracy(r, truth, 5):.3f}"
            for key, r in ranked.items()
        }
        report(f"place {name} ({len(held)}), top-1 / top-5", cells)


def match(folder: Path, encoder: SentenceEncoder) -> None:
    for name in ("content1-content2", "shopify-google"):
        source, target = (table(folder, side) for side in name.split("-"))
        gold = {row["source"]: row["target"] for row in table(folder, name)}
        names = {row["id"]: row["name"] for row in source}
        ids = np.array([row["id"] for row in target])
        scores = baselines(encoder, [names[node] for node in gold], [row["name"] for row in target])
        ranked: dict[str, Any] = {key: ids[s.argmax(1)][:, None] for key, s in scores.items()}
        for key, model in (("index without encoder", None), ("index", encoder)):
            ours, theirs = (SemanticIndex(hierarchy(rows), model) for rows in (source, target))
            mapping = ours.match(theirs)
            ranked[key] = [[mapping[node][0][0]] for node in gold]
        cells = {key: f"{accuracy(r, list(gold.values()), 1):.3f}" for key, r in ranked.items()}
        cells["half confirmed"] = f"{ours.evaluate_match(theirs, gold)['top1']:.3f}"
        report(f"match {name} ({len(gold)})", cells)


def moves(rows: Rows, near: bool, seed: int) -> dict[str, str]:
    """New parents for 1% of the nodes, which move with their subtrees."""
    generator = random.Random(seed)
    parent = {row["id"]: row["parent"] for row in rows}
    inner = sorted(set(parent.values()) - {""})
    moved: dict[str, str] = {}
    above_moved: set[str] = set()

    def path(node: str) -> set[str]:
        return {node, *path(parent[node])} if node else set()

    for node in generator.sample(sorted(parent), len(parent)):
        if not parent[node] or node in above_moved:
            continue
        choices = [p for p in inner if not near or parent[p] == parent[parent[node]]]
        choices = [p for p in choices if p != parent[node] and not path(p) & {node, *moved}]
        if choices and len(moved) < round(len(rows) / 100):
            moved[node] = generator.choice(choices)
            above_moved |= path(moved[node])
        if len(moved) == round(len(rows) / 100):
            break
    return moved


def audit(folder: Path, encoder: SentenceEncoder) -> None:
    rows = table(folder, "google")
    names, top = [row["name"] for row in rows], round(len(rows) / 50)
    similarities = baselines(encoder, names, names)
    at = {row["id"]: i for i, row in enumerate(rows)}
    for near in (False, True):
        recalls = defaultdict(list)
        for seed in range(10):
            moved = moves(rows, near, seed)
            changed = [row | {"parent": moved.get(row["id"], row["parent"])} for row in rows]
            edges = [(row["id"], row["parent"]) for row in changed if row["parent"]]
            random.Random(0).shuffle(edges)  # ties
            listed = {
                key: [
                    c
                    for _, c in sorted(
                        ((s[at[c], at[p]], c) for c, p in edges), key=lambda x: x[0]
                    )[:top]
                ]
                for key, s in similarities.items()
            }
            for key, model in (("index without encoder", None), ("index", encoder)):
                found = SemanticIndex(hierarchy(changed), model).audit(top)
                listed[key] = [suspect.node for suspect in found.suspects]
            for key, nodes in listed.items():
                recalls[key].append(len(moved.keys() & set(nodes)) / len(moved))
        cells = {key: f"{np.mean(values):.3f}" for key, values in recalls.items()}
        report(f"audit google, recall of {'near' if near else 'far'} moves in the top 2%", cells)


def speed(folder: Path, encoder: SentenceEncoder) -> None:
    """One thread each. ONNX Runtime gets batches of 64 texts of one length, so without padding."""
    import onnxruntime
    from huggingface_hub import hf_hub_download
    from tokenizers import Tokenizer

    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = options.inter_op_num_threads = 1
    repository = "Xenova/all-MiniLM-L6-v2"
    session = onnxruntime.InferenceSession(hf_hub_download(repository, "onnx/model.onnx"), options)
    tokenizer = Tokenizer.from_file(hf_hub_download(repository, "tokenizer.json"))
    tokenizer.no_padding()
    names = sorted({row["name"] for row in table(folder, "google")})[::2]
    theirs = np.zeros((len(names), 384), "f")

    def with_onnx(names: list[str], batch_size: int) -> None:
        by_length = defaultdict(list)
        for row, name in enumerate(names):
            ids = tokenizer.encode(name).ids
            by_length[len(ids)].append((row, ids))
        for group in by_length.values():
            for first in range(0, len(group), batch_size):
                rows, batch = map(np.array, zip(*group[first : first + batch_size], strict=True))
                inputs = {"attention_mask": batch * 0 + 1, "token_type_ids": batch * 0}
                theirs[rows] = session.run(None, {"input_ids": batch, **inputs})[0].mean(1)

    def with_ours(names: list[str], batch_size: int) -> None:
        for texts in [names] if batch_size > 1 else [[name] for name in names]:
            encoder.encode(texts)

    st.set_num_threads(1)
    for kind, batch_size, some in (("single", 1, names[::10]), ("batched", 64, names)):
        runs = [partial(run, some, batch_size) for run in (with_onnx, with_ours)]
        onnx, ours = (len(some) / seconds for seconds in least_times(runs, 3))
        cells = {
            "ONNX Runtime": f"{onnx:.0f}",
            "ours": f"{ours:.0f}",
            "ratio": f"{ours / onnx:.2f}",
        }
        report(f"{kind} names a CPU second", cells)
    theirs /= np.linalg.norm(theirs, axis=1, keepdims=True)
    difference = np.abs(encoder.encode(names).numpy() - theirs).max()
    report("vectors", {"largest difference": f"{difference:.1e}"})


def scale(folder: Path, encoder: SentenceEncoder) -> None:
    """Two trees of 100,000 nodes: ten copies of Shopify's, each with a word before its names."""
    rows = table(folder, "shopify")[:10000]
    words = ["red", "used", "mini", "smart", "solar", "royal", "steel", "retro", "pro", "eco"]
    large = hierarchy(
        [
            {
                "id": word + row["id"],
                "parent": row["parent"] and word + row["parent"],
                "name": f"{word} {row['name']}",
            }
            for word in words
            for row in rows
        ]
    )
    encoding, index = timed(SemanticIndex, large, encoder)
    seconds = {"encode": encoding}
    queries = [row["name"] for row in rows[:1000]]
    seconds["search 1,000"] = mean_time(lambda: index.search(queries))
    seconds["first suggestion"] = mean_time(lambda: index.suggest_parents(queries[0]))
    seconds["suggest 1,000"] = mean_time(lambda: index.suggest_parents(queries))
    seconds["match"] = mean_time(lambda: index.match(index))
    seconds["audit"] = mean_time(index.audit)
    cells = {key: f"{value:.1f}" for key, value in seconds.items()}
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    report(f"{len(large)} nodes, CPU seconds", cells | {"peak MiB": f"{peak:.0f}"})


def main() -> None:
    parts = {part.__name__: part for part in (place, match, audit, speed, scale)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folder", type=Path)
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--encoder", default="sentence-transformers/all-MiniLM-L6-v2")
    options = parser.parse_args()
    encoder = SentenceEncoder(options.encoder)
    for name in options.parts:
        parts[name](options.folder, encoder)


if __name__ == "__main__":
    main()
