"""What the three graph examples share: progress, the best state, and saved models."""

import argparse
import difflib
import json
import pathlib
import sys
from collections.abc import Callable, Sequence
from typing import Any

import spiraltorch as st
from spiraltorch import nn

Tensors = dict[str, st.Tensor]


def note(text: str) -> None:
    """Progress goes to the standard error, and results to the standard output."""
    print(text, file=sys.stderr, flush=True)


class BestState:
    """Keeps the state of a model with the highest validation score; of equal ones the latest."""

    def __init__(self, model: nn.Module, metric: str, epochs: int) -> None:
        self.model, self.metric, self.epochs = model, metric, epochs
        self.score, self.epoch, self.state = -1.0, 0, model.state_dict()
        self.last_gain, self.next_note = 0, 0.0

    def offer(self, epoch: int, score: float) -> None:
        if score > self.score:
            self.last_gain = epoch
        if score >= self.score:
            self.score, self.epoch, self.state = score, epoch, self.model.state_dict()
        if epoch >= self.next_note or epoch == self.epochs:
            note(f"epoch {epoch} of {self.epochs}: validation {self.metric} {score:.3f}")
            self.next_note = epoch + self.epochs / 20

    def restore(self) -> None:
        self.model.load_state_dict(self.state)
        note(f"kept epoch {self.epoch}: validation {self.metric} {self.score:.3f}")


class Archive(nn.Module):
    """A safetensors file of any tensors. Its metadata list them, so that it can be loaded."""

    def __init__(self, tensors: Tensors) -> None:
        super().__init__()
        for name, tensor in {"archive_version": st.Tensor.ones(1, 1), **tensors}.items():
            self.register_buffer(name, tensor)


def save(path: pathlib.Path, program: str, tensors: Tensors, facts: dict[str, Any]) -> None:
    archive = Archive(tensors)
    shapes = {name: (tensor.rows, tensor.cols) for name, tensor in tensors.items()}
    archive.set_metadata(program, json.dumps({"shapes": shapes, **facts}))
    archive.save(path)
    note(f"saved {path}")


def load(path: pathlib.Path, program: str) -> tuple[Tensors, dict[str, Any]]:
    archive = Archive({})
    archive.load(path, strict=False)
    if program not in archive.metadata():
        sys.exit(f"{path}: expected a file that {program} wrote with --save")
    facts = json.loads(archive.metadata()[program])
    archive = Archive({name: st.Tensor(*shape) for name, shape in facts["shapes"].items()})
    archive.load(path)
    return {name: x for name, x in archive.named_buffers() if name in facts["shapes"]}, facts


def number_of(name: str, names: Sequence[str], what: str) -> int:
    if name not in names:
        similar = difflib.get_close_matches(name, names) or names[:3]
        sys.exit(f"the model has no {what} {name!r}. It has {', '.join(map(repr, similar))}")
    return names.index(name)


def add_reading_flags(parser: argparse.ArgumentParser) -> None:
    """The options that the errors of `Hierarchy.read` advise for a table of pairs."""
    parser.add_argument("--columns", help="the two of the nodes, by name or from 0, as in 0,2")
    parser.add_argument("--header", action=argparse.BooleanOptionalAction, help="of the edges")
    parser.add_argument("--delimiter", help="between the cells")
    parser.add_argument("--format", help="such as csv or json")
    parser.add_argument("--part", help="a sheet, or a file of an archive")


def file_options(options: argparse.Namespace) -> dict[str, Any]:
    return {name: getattr(options, name) for name in ("header", "delimiter", "format", "part")}


def run_program(
    parser: argparse.ArgumentParser,
    train: Callable[[argparse.Namespace], None],
    answer: Callable[[argparse.Namespace], None],
) -> None:
    """Trains, or answers the parser's --query from a saved model."""
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--save", type=pathlib.Path, metavar="MODEL", help="a safetensors file")
    parser.add_argument("--model", type=pathlib.Path, help="a saved one, for --query")
    options = parser.parse_args()

    # Refuse before the training what would fail after it.
    if (options.query is None) != (options.model is None) or (options.query and options.save):
        parser.error("train with --save MODEL, and then ask with --model MODEL --query ...")
    if options.save and (options.save.suffix != ".safetensors" or not options.save.parent.is_dir()):
        parser.error(f"--save {options.save}: expected a .safetensors file in an existing folder")

    try:
        (answer if options.model else train)(options)
    except (st.Error, OSError, ValueError) as error:
        sys.exit(str(error))
