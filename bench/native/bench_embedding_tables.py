"""Measures the two examples of embedding tables: python bench/native/bench_embedding_tables.py PART

speed    a step of RotH against the same model in plain PyTorch
scaling  a lazy step as the table grows
roth     RotH and its Euclidean twin on WN18RR (Dettmers et al. 2018), which is downloaded to
         --data unless that folder has train.txt, valid.txt and test.txt, as that of FB15k-237
cones    entailment cones on WordNet's nouns

All times are CPU time on one thread. Needs SciPy.
"""

# mypy: disable-error-code="import-not-found"

import argparse
import pathlib
import sys
import time
import urllib.request
from collections.abc import Callable
from typing import Any

import numpy as np

import spiraltorch as st
from spiraltorch import Tensor, nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from plain_baselines import counted_rules

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "examples"))
import entailment_cones
import knowledge_graph as example

SOURCE = "https://raw.githubusercontent.com/villmow/datasets_knowledge_embedding/9e39245/WN18RR"
ENTITIES, RELATIONS, BATCH, NEGATIVES = 40_943, 22, 500, 50  # WN18RR, as Chami et al. train on it
LABELS = np.tile(np.eye(1, 1 + NEGATIVES, dtype=np.float32), (BATCH, 1))

Step = Callable[[example.Triples], float]  # returns the loss


def our_step(model: example.RotH, lazy: bool) -> Step:
    optimizer = optim.Adam(model.parameters(), lr=0.005, lazy=lazy)
    loss, labels = nn.BinaryCrossEntropy(), Tensor.from_array(LABELS)

    def step(rows: example.Triples) -> float:
        optimizer.zero_grad()
        value = loss(model(Tensor.from_array(rows.astype(np.float32))), labels)
        value.backward()
        optimizer.step()
        return value.item()

    return step


def torch_scores(p: dict[str, Any], rows: Any, gathers_points: bool) -> Any:
    """RotH in PyTorch, from the candidates' points or from their inner products and norms."""
    import torch

    def expmap0(v: Any) -> Any:
        length = v.norm(dim=-1, keepdim=True).clamp_min(1e-15)
        return v * (length.tanh().clamp_max(1 - 1e-5) / length)

    def mobius_add(x: Any, y: Any) -> Any:
        xx, yy, xy = ((a * b).sum(-1, keepdim=True) for a, b in ((x, x), (y, y), (x, y)))
        return ((1 + 2 * xy + yy) * x + (1 - xx) * y) / (1 + 2 * xy + xx * yy)

    # One lookup serves heads and tails, so that the table gets one gradient.
    heads, relations, tails = rows[:, 0], rows[:, 1], rows[:, 2:].flatten()
    first, v = p["entity"].index_select(0, torch.cat([heads, tails])).split([BATCH, len(tails)])
    root = torch.nn.functional.softplus(p["curvature"]).sqrt()
    before, after = (expmap0(p[name] * root)[relations] for name in ("before", "after"))
    cos, sin, root = p["angle"].cos()[relations], p["angle"].sin()[relations], root[relations]
    a, b = mobius_add(expmap0(first * root), before).chunk(2, 1)
    x = mobius_add(torch.cat([cos * a - sin * b, sin * a + cos * b], 1), after)

    v, xx = v.view(BATCH, 1 + NEGATIVES, -1), x.square().sum(1, keepdim=True)
    if gathers_points:
        y = expmap0(v * root[:, None])
        yy, gap = y.square().sum(2), (x[:, None] - y).square().sum(2)
    else:
        length = v.norm(dim=2).clamp_min(1e-15)
        y = (length * root).tanh().clamp_max(1 - 1e-5)
        yy = y.square()
        gap = (xx + yy - 2 * y / length * torch.bmm(v, x[:, :, None])[..., 0]).clamp_min(1e-20)
    squared = (gap / ((1 - xx) * (1 - yy))).sqrt().asinh().square() * (4 / root.square())
    return p["tail_bias"].index_select(0, tails).view(BATCH, -1) + p["head_bias"][heads] - squared


def torch_step(model: example.RotH, gathers_points: bool) -> Step:
    import torch

    torch.set_num_threads(1)
    p = {
        name: torch.tensor(x.detach().numpy()).requires_grad_()
        for name, x in model.named_parameters()
    }
    optimizer, labels = torch.optim.Adam(p.values(), 0.005, fused=True), torch.tensor(LABELS)

    def step(rows: example.Triples) -> float:
        optimizer.zero_grad()
        scores = torch_scores(p, torch.from_numpy(rows), gathers_points)
        value = torch.nn.functional.binary_cross_entropy_with_logits(scores, labels)
        value.backward()
        optimizer.step()
        return float(value.item())

    return step


def time_steps(steps: dict[str, tuple[Step, int]]) -> None:
    """Prints the median time of alternating steps. Equal tables get equal batches."""
    times: dict[str, list[float]] = {name: [] for name in steps}
    losses = {}
    for turn in range(60):
        for name, (step, entities) in steps.items():
            rows = np.random.default_rng(turn).integers(entities, size=(BATCH, 3 + NEGATIVES))
            rows[:, 1] %= RELATIONS
            start = time.thread_time()
            losses[name] = step(rows)
            times[name].append(time.thread_time() - start)
    for name, found in times.items():
        print(f"{name}: {1e3 * np.median(found):.1f} ms; last loss {losses[name]:.5f}")


def speed(_: argparse.Namespace) -> None:
    model = example.RotH(ENTITIES, RELATIONS)
    steps = {
        "PyTorch, points": torch_step(model, True),
        "PyTorch, inner products": torch_step(model, False),
        "SpiralTorch": our_step(model, False),
        "SpiralTorch, lazy": our_step(example.RotH(ENTITIES, RELATIONS), True),
    }
    time_steps({name: (step, ENTITIES) for name, step in steps.items()})


def scaling(_: argparse.Namespace) -> None:
    sizes = [ENTITIES, 10 * ENTITIES, 100 * ENTITIES]
    time_steps({f"{n:,} entities": (our_step(example.RotH(n, RELATIONS), True), n) for n in sizes})


def roth(options: argparse.Namespace) -> None:
    options.data.mkdir(parents=True, exist_ok=True)
    paths = [options.data / f"{name}.txt" for name in ("train", "valid", "test")]
    for path in paths:
        if not path.exists():
            with urllib.request.urlopen(f"{SOURCE}/original/{path.name}") as response:
                path.write_bytes(response.read())

    graph = example.read_graph(options.data)
    print(f"without a model: MRR {counted_rules(graph.train, graph.test, graph.known()):.3f}")
    for name in ("RotH", "RotE"):
        start = time.process_time()
        model = example.fit(graph, example.Settings(options.epochs, euclidean=name == "RotE"))
        print(f"{name}: {time.process_time() - start:.0f} s")
        for part, triples in (("validation", graph.validation), ("test", graph.test)):
            mrr, hits = example.scores(model, triples, graph.known())
            print(f"  {part}: MRR {mrr:.3f}, hits@10 {hits:.3f}", flush=True)


def cones(options: argparse.Namespace) -> None:
    start = time.process_time()
    entailment_cones.run(st.Hierarchy.wordnet_nouns(), options.epochs or 40)
    print(f"{time.process_time() - start:.0f} s")


def main() -> None:
    parts = {part.__name__: part for part in (speed, scaling, roth, cones)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("part", choices=parts)
    parser.add_argument("--data", type=pathlib.Path, default=pathlib.Path("build/WN18RR"))
    parser.add_argument("--epochs", type=int)
    options = parser.parse_args()
    st.set_num_threads(1)
    parts[options.part](options)


if __name__ == "__main__":
    main()
