"""What models and layers for PyTorch cost beside their Euclidean twins.

python bench/pytorch/bench_torch_price.py [PART ...] [--only WORD ...] [--threads N] [--profile]

models     whole models of three sizes, on each manifold that has their layers, with a fixed and a
           learnable curvature: a training step with Adam, inference, and the activations that
           training saves. Three more models have our losses and optimisers
published  the same for three models with the shapes of papers
time       both passes of single layers at large sizes; a whole model also takes a step of Adam
work       kernels, MiB read and written, and MiB saved, counted on the meta device. It takes the
           formulas, as a GPU without a run-time compiler does, but always in float64 where a layer
           would look at its operands. It counts single layers, and the small models without their
           optimiser
compiled   the time of both sides under torch.compile. With conda-forge's PyTorch, Inductor emits
           vector code only if LD_PRELOAD names that environment's libsleef.so

A time is the least of interleaved rounds: CPU time on one thread, and wall time on several.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

import argparse
import copy
import pathlib
import statistics
import sys
import time
from collections.abc import Callable
from typing import Any, NamedTuple

import torch
import torch_models
import torch_tables
from torch import Tensor
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves

from spiraltorch.torch import Lorentz, ManifoldParameter, RiemannianAdam, nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
import torch_twins
from timing import least_times, timed

TOKENS, IMAGES = (4, 256, 256), (32, 16, 16, 64)  # channels last, also in the twin's memory
FREE = ("empty", "detach", "_unsafe_view", "lift_fresh", "split", "new_empty")  # launch no kernel


class Case(NamedTuple):
    make: Callable[[bool], torch.nn.Module]  # the hyperbolic module, or its twin
    shape: tuple[int, ...]
    kind: str = "points"  # or "features", or the input of a whole model: "numbers" or "words"


def pair(ours: Any, theirs: Any, *sizes: int, **options: Any) -> Callable[[bool], torch.nn.Module]:
    return lambda is_hyperbolic: (ours if is_hyperbolic else theirs)(*sizes, **options)


plain = torch.nn
BLOCKS = nn.LorentzTransformerEncoderLayer, plain.TransformerEncoderLayer
CASES = {
    "linear": Case(pair(nn.LorentzLinear, plain.Linear, 256, 256), TOKENS),
    "layer norm": Case(pair(nn.LorentzLayerNorm, plain.LayerNorm, 256), TOKENS),
    "transformer layer": Case(pair(*BLOCKS, 256, 4, 1024, dropout=0.0, batch_first=True), TOKENS),
    "convolution": Case(pair(nn.LorentzConv2d, plain.Conv2d, 64, 64, 3, padding=1), IMAGES),
    "batch norm": Case(pair(nn.LorentzBatchNorm, plain.BatchNorm2d, 64), IMAGES),
    "ReLU": Case(pair(nn.LorentzActivation, plain.ReLU), IMAGES),
    "average pooling": Case(pair(nn.LorentzAvgPool2d, plain.AvgPool2d, 2), IMAGES),
    "convolutional block": Case(lambda h: torch_twins.convolution_block(h, 64, 64), IMAGES),
    "MLR of 4,000 classes": Case(pair(nn.LorentzMLR, plain.Linear, 256, 4000), TOKENS),
    "head of 4,000 classes": Case(
        pair(nn.HyperbolicHead, plain.Linear, 256, 4000), TOKENS, "features"
    ),
    "narrow network": Case(torch_twins.narrow_network, (32, 1, 28, 28), "numbers"),
    "language model": Case(torch_twins.LanguageModel, (8, 32), "words"),
    "classifier of features": Case(torch_twins.feature_classifier, (256, 384), "numbers"),
}


def small_model(model: torch_models.Model) -> Case:
    return Case(lambda h: model.make(Lorentz() if h else None), model.shape, "numbers")


SMALL_MODELS = {name: small_model(x) for name, x in torch_models.GRID.items() if "small" in name}


def step_of(case: Case, is_hyperbolic: bool, part: str) -> Callable[[], None]:
    """Both passes, which have run once."""
    module: Any = case.make(is_hyperbolic)
    x = torch.randint(512, case.shape) if case.kind == "words" else torch.randn(case.shape)
    if case.kind == "points":
        x = nn.add_time(x) if is_hyperbolic else x.movedim(-1, 1) if x.ndim == 4 else x
    is_model = case.kind in ("numbers", "words")
    x.requires_grad_(not is_model)
    takes_steps = is_model and part != "work"
    optimizer = torch.optim.Adam(module.parameters(), 1e-6) if takes_steps else None
    grad_output, leaves = torch.randn_like(module(x)), [x, *module.parameters()]
    if part == "compiled":
        module = torch.compile(module, fullgraph=True)

    def step() -> None:
        for leaf in leaves:
            leaf.grad = None
        module(x).backward(grad_output)
        if optimizer is not None:
            optimizer.step()

    step()
    return step


def calls_of(model: torch.nn.Module, x: Tensor) -> list[Callable[[], None]]:
    """A training step, and inference."""
    has_points = any(isinstance(p, ManifoldParameter) for p in model.parameters())
    optimizer = (RiemannianAdam if has_points else torch.optim.Adam)(model.parameters(), 1e-6)
    for_inference = copy.deepcopy(model).eval()

    def train() -> None:
        optimizer.zero_grad()
        model(x).square().mean().backward()
        optimizer.step()

    def infer() -> None:
        with torch.no_grad():
            for_inference(x)

    return [train, infer]


def saved_activations(model: torch.nn.Module, x: Tensor) -> int:
    """The bytes that a forward pass saves for the backward pass, without the parameters."""
    saved = {}

    def keep(tensor: Tensor) -> Tensor:
        saved[tensor.untyped_storage()._cdata] = tensor.untyped_storage()
        return tensor

    with torch.autograd.graph.saved_tensors_hooks(keep, lambda tensor: tensor):
        result = model(x)
    result.sum().backward()  # it releases what was saved
    own = {p.untyped_storage()._cdata for p in model.parameters()}
    return sum(storage.nbytes() for key, storage in saved.items() if key not in own)


def ratio_of(
    ours: Callable[[], None], twin: Callable[[], None], rounds: int
) -> tuple[float, float]:
    """The twin's time, and ours divided by it. Quick calls get more rounds, and each call runs
    twice in a row, so that one of the two finds warm caches."""
    rounds *= max(1, min(20, int(0.02 / timed(twin, clock=time.perf_counter)[0])))
    times = least_times([twin, twin, ours, ours], rounds, clock=clock())
    return min(times[:2]), min(times[2:]) / min(times[:2])


def clock() -> Callable[[], float]:
    return time.process_time if torch.get_num_threads() == 1 else time.perf_counter


def print_models(models: dict[str, torch_models.Model], rounds: int) -> None:
    titles = "fixed", "learnable"
    columns = [f"{mode}, twin's ms | {' | '.join(titles)}" for mode in ("training", "inference")]
    print(f"| model | manifold | {' | '.join(columns)} | saved |\n|---|---|{'--:|' * 7}")
    ratios: dict[str, list[float]] = {"training": [], "inference": []}
    for name, model in models.items():
        for kind in model.manifolds:
            x = torch.randn(model.shape)
            made = [model.make(space) for space in (None, kind(), kind(learnable=True))]
            calls = [calls_of(one, x) for one in made]
            cells = []
            for own, (twin, *ours) in zip(ratios.values(), zip(*calls, strict=True), strict=True):
                twin()
                (seconds, fixed), (_, learnable) = (ratio_of(one, twin, rounds) for one in ours)
                own += fixed, learnable
                cells.append(f"{1e3 * seconds:.3g} | {fixed:.2f} | {learnable:.2f}")
            cells.append(f"{saved_activations(made[1], x) / saved_activations(made[0], x):.2f}")
            print(f"| {name} | {kind.__name__} | {' | '.join(cells)} |", flush=True)
    for mode, own in ratios.items():
        if own:
            median = statistics.median(own)
            print(f"{mode}: median {median:.2f}, from {min(own):.2f} to {max(own):.2f}")


class Work(TorchDispatchMode):
    def __init__(self) -> None:
        super().__init__()
        self.kernels, self.bytes = 0, 0

    def __torch_dispatch__(
        self, function: Any, _: Any, given: Any = (), options: Any = None
    ) -> Any:
        result = function(*given, **(options or {}))
        if not function.is_view and not function.__name__.startswith(FREE):
            tensors = [x for x in tree_leaves((given, result)) if isinstance(x, Tensor)]
            self.kernels += 1
            self.bytes += sum(min(x.nbytes, x.untyped_storage().nbytes()) for x in tensors)
        return result


def work_of(case: Case, is_hyperbolic: bool) -> tuple[int, int, int]:
    saved, work = {}, Work()

    def keep(x: Tensor) -> Tensor:
        saved[x.untyped_storage()._cdata] = x.untyped_storage()
        return x

    with torch.device("meta"):
        step = step_of(case, is_hyperbolic, "work")
    with work, torch.autograd.graph.saved_tensors_hooks(keep, lambda x: x):
        step()
    return work.kernels, work.bytes >> 20, sum(x.nbytes() for x in saved.values()) >> 20


def print_times(cases: dict[str, Case], part: str, options: argparse.Namespace) -> None:
    print(f"| {part} | Euclidean, ms | hyperbolic, ms | ratio |\n|---|--:|--:|--:|")
    for name, case in cases.items():
        steps = [step_of(case, is_hyperbolic, part) for is_hyperbolic in (False, True)]
        twin, ours = (
            1e3 * seconds for seconds in least_times(steps, options.rounds, clock=clock())
        )
        print(f"| {name} | {twin:.1f} | {ours:.1f} | {ours / twin:.2f} |", flush=True)
        if options.profile:
            with torch.profiler.profile() as profile:
                least_times(steps[1:], 10)
            print(profile.key_averages().table("self_cpu_time_total", row_limit=14))


def print_work(cases: dict[str, Case]) -> None:
    titles = (f"{what} | twin's" for what in ("kernels", "MiB moved", "MiB saved"))
    print(f"| work | {' | '.join(titles)} |\n|---|{'--:|' * 6}")
    for name, case in cases.items():
        pairs = zip(work_of(case, True), work_of(case, False), strict=True)
        print(f"| {name} | {' | '.join(f'{ours} | {twin}' for ours, twin in pairs)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("parts", nargs="*", default=["models", "time", "work"], metavar="PART")
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--only", nargs="+", default=[""], help="the cases with such a word")
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--profile", action="store_true", help="list our slowest operations")
    options = parser.parse_args()
    grids = {"models": torch_models.GRID | torch_tables.GRID, "published": torch_models.PUBLISHED}
    if unknown := set(options.parts) - {*grids, "time", "work", "compiled"}:
        parser.error(
            f"unknown part {unknown.pop()!r}: expected models, published, time, work or compiled"
        )
    torch.set_num_threads(options.threads)
    torch.manual_seed(0)

    def chosen(cases: dict[str, Any]) -> dict[str, Any]:
        return {name: case for name, case in cases.items() if any(w in name for w in options.only)}

    for part in options.parts:
        if part in grids:
            print_models(chosen(grids[part]), options.rounds)
        elif part == "work":
            print_work(chosen(CASES | SMALL_MODELS))
        else:
            print_times(chosen(CASES), part, options)


if __name__ == "__main__":
    main()
