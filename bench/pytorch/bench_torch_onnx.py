"""The time of hyperbolic models in ONNX Runtime, beside their Euclidean twins.

    pip install torch transformers onnx onnxscript onnxruntime
    python bench/pytorch/bench_torch_onnx.py [--only WORD ...] [--profile]

A time is the least CPU time of interleaved rounds, at batch 1 on one thread. The export leaves the
batch size open. The error is the largest difference from the module's result at batch 3.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import argparse
import collections
import json
import logging
import pathlib
import sys
import tempfile
import warnings
from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor

from spiraltorch.torch import PoincareBall, nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
import torch_twins
from timing import least_times


class Encoder(torch.nn.Module):
    """A head of 55 classes on the mean of all-MiniLM-L6-v2's token vectors."""

    def __init__(self, is_hyperbolic: bool) -> None:
        from transformers import AutoModel

        super().__init__()
        self.encoder = AutoModel.from_pretrained("sentence-transformers/all-MiniLM-L6-v2")
        self.head = (nn.HyperbolicHead if is_hyperbolic else torch.nn.Linear)(384, 55)

    def forward(self, tokens: Tensor) -> Any:
        return self.head(self.encoder(tokens)[0].mean(1))


class Transformer(torch.nn.Module):
    """Six default blocks of width 256, and logits of 10 classes for each token."""

    def __init__(self, is_hyperbolic: bool) -> None:
        super().__init__()
        plain = torch.nn.TransformerEncoderLayer
        kind = nn.LorentzTransformerEncoderLayer if is_hyperbolic else plain
        blocks = (kind(256, 4, 1024, batch_first=True) for _ in range(6))
        head = nn.LorentzMLR(256, 10, logit_scale=10) if is_hyperbolic else torch.nn.Linear(256, 10)
        self.is_hyperbolic, self.layers = is_hyperbolic, torch.nn.Sequential(*blocks, head)

    def forward(self, x: Tensor) -> Any:
        return self.layers(nn.add_time(x) if self.is_hyperbolic else x)


def wide_blocks(is_hyperbolic: bool) -> torch.nn.Module:
    blocks = [torch_twins.convolution_block(is_hyperbolic, 128, 128) for _ in range(2)]
    return torch.nn.Sequential(*[torch_twins.Pixels()] * is_hyperbolic, *blocks)


class Residual(torch.nn.Module):
    """The centroid of two inputs, or their sum."""

    def __init__(self, is_hyperbolic: bool) -> None:
        super().__init__()
        self.join = nn.LorentzResidual() if is_hyperbolic else torch.add

    def forward(self, x: Tensor) -> Any:
        return self.join(x[:, 0], x[:, 1])


class Pooling(torch.nn.Module):
    """Overlapping windows of 3 × 3, on images that have their channels last."""

    def __init__(self, is_hyperbolic: bool) -> None:
        super().__init__()
        self.is_hyperbolic = is_hyperbolic
        self.pool = (nn.LorentzAvgPool2d if is_hyperbolic else torch.nn.AvgPool2d)(3, 1, 1)

    def forward(self, x: Tensor) -> Any:
        return self.pool(x) if self.is_hyperbolic else self.pool(x.movedim(-1, 1)).movedim(1, -1)


class Distances(torch.nn.Module):
    """Of the first 256 rows from the other 256."""

    def __init__(self, is_hyperbolic: bool) -> None:
        super().__init__()
        self.ball = PoincareBall() if is_hyperbolic else None

    def forward(self, rows: Tensor) -> Any:
        x, y = rows[0].chunk(2)
        if self.ball is not None:
            return self.ball.dist_matrix(x, y)
        return (x.square().sum(1, keepdim=True) + y.square().sum(1) - 2 * x @ y.T).relu().sqrt()


MODELS: dict[str, tuple[Callable[[bool], torch.nn.Module], Callable[[int], Tensor]]] = {
    "encoder with a head": (Encoder, lambda batch: torch.randint(1000, 9000, (batch, 16))),
    "transformer": (Transformer, lambda batch: torch.randn(batch, 128, 256)),
    "convolutional blocks": (wide_blocks, lambda batch: torch.randn(batch, 128, 28, 28)),
    "narrow network": (torch_twins.narrow_network, lambda batch: torch.randn(batch, 1, 28, 28)),
    "residual connection": (Residual, lambda batch: nn.add_time(torch.randn(batch, 2, 128, 256))),
    "pooling": (Pooling, lambda batch: nn.add_time(torch.randn(batch, 28, 28, 64))),
    "dist_matrix": (Distances, lambda batch: torch.randn(batch, 512, 64) / 16),
}


def session_of(program: Any, profile_prefix: str = "") -> Any:
    import onnxruntime  # after PyTorch, which may need a newer C++ library than the system's

    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    options.enable_profiling, options.profile_file_prefix = bool(profile_prefix), profile_prefix
    return onnxruntime.InferenceSession(program.model_proto.SerializeToString(), options)


def call_of(session: Any, *inputs: Tensor) -> Callable[[], Any]:
    feed = {port.name: x.numpy() for port, x in zip(session.get_inputs(), inputs, strict=True)}
    return lambda: session.run(None, feed)[0]


def as_after_training(model: torch.nn.Module, inputs: Tensor) -> torch.nn.Module:
    """The exporter would drop terms whose parameters still are 0 or 1."""
    for parameter in model.parameters():
        parameter.detach().add_(0.002 * torch.randn_like(parameter))
    torch.optim.swa_utils.update_bn([inputs], model)
    return model.eval()


def print_profile(program: Any, x: Tensor) -> None:
    with tempfile.TemporaryDirectory() as folder:
        session, rounds = session_of(program, f"{folder}/profile"), 30
        least_times([call_of(session, x)], rounds)
        events = json.loads(pathlib.Path(session.end_profiling()).read_text(encoding="utf-8"))
    by_node, by_kind = collections.defaultdict(list), collections.defaultdict(list)
    for event in events:
        if event["cat"] == "Node":
            by_node[event["args"]["op_name"], event["name"]].append(event["dur"])
    for (kind, _), durations in by_node.items():
        by_kind[kind].append(min(durations))
    for kind, times in sorted(by_kind.items(), key=lambda item: -sum(item[1]))[:14]:
        print(f"    {kind}: {len(times)} nodes, {sum(times)} µs")


def print_times(options: argparse.Namespace) -> None:
    print("| model | Euclidean, ms | hyperbolic, ms | ratio | error |\n|---|--:|--:|--:|--:|")
    for name, (make, inputs) in MODELS.items():
        if not any(word in name for word in options.only):
            continue
        torch.manual_seed(0)
        models = [as_after_training(make(kind), inputs(8)) for kind in (False, True)]
        sizes = ({0: torch.export.Dim.DYNAMIC},)
        programs = [
            torch.onnx.export(model, (inputs(2),), dynamic_shapes=sizes, verbose=False)
            for model in models
        ]
        sessions, x = [session_of(program) for program in programs], inputs(3)
        error = (torch.from_numpy(call_of(sessions[1], x)()) - models[1](x)).abs().max()
        calls = [call_of(one, x[:1]) for one in sessions]
        twin, ours = (1e3 * seconds for seconds in least_times(calls, options.rounds))
        print(f"| {name} | {twin:.2f} | {ours:.2f} | {ours / twin:.2f} | {error:.0e} |", flush=True)
        if options.profile:
            print_profile(programs[1], x[:1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", nargs="+", default=[""], help="the cases with such a word")
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument("--profile", action="store_true", help="list our slowest operations")
    options = parser.parse_args()
    torch.set_num_threads(1)
    warnings.simplefilter("ignore")
    logging.disable(logging.WARNING)
    with torch.no_grad():
        print_times(options)


if __name__ == "__main__":
    main()
