"""Traces of `forward` calls, and the program that several consistent traces define."""

from __future__ import annotations

import bisect
import dataclasses
import dis
import itertools
import json
import linecache
import operator
import os
import sys
from types import CodeType, FrameType
from typing import Any, NamedTuple

from ._core import Unsupported
from ._recorded_calls import OPERATIONS

_PACKAGE = os.path.dirname(__file__) + os.sep


def _user_frame() -> FrameType:
    """The innermost frame of the call stack that is not this package's or NumPy's."""
    frame = sys._getframe(1)
    while frame.f_back is not None and (
        frame.f_code.co_filename.startswith(_PACKAGE)
        or frame.f_globals.get("__name__", "").startswith("numpy.")
    ):
        frame = frame.f_back
    return frame


def user_instruction() -> tuple[CodeType, int]:
    """The user's code that is running, and the offset of its current instruction."""
    frame = _user_frame()
    return frame.f_code, frame.f_lasti


def user_line() -> str:
    """Names the line of the user's code that is running."""
    frame = _user_frame()
    file, line = frame.f_code.co_filename, frame.f_lineno
    source = linecache.getline(file, line, frame.f_globals).strip()
    return f"{os.path.basename(file)}, line {line}" + (f" (`{source}`)" if source else "")


def refusal(line: str, what: str) -> Unsupported:
    """Builds the error for an unrecordable `forward`. Its message ends with "it {what}"."""
    return Unsupported(f"[save] forward cannot be recorded at {line}: it {what}")


class Event(NamedTuple):
    """An operation with its arguments, or a record that a size was read.

    "use" has the sizes that an integer came from, and their causes. "len" has the number of its
    value, its size, and the causes of that size.
    """

    name: str
    arguments: list[Any]
    line: str
    shape: tuple[int, int] = (0, 0)  # the result's shape
    instruction: tuple[CodeType, int] | None = None


@dataclasses.dataclass
class Trace:
    """One call of a module. Its values are numbered: the inputs, and then the results."""

    module: Any
    inputs: list[tuple[str, int, int]] = dataclasses.field(default_factory=list)
    events: list[Event] = dataclasses.field(default_factory=list)
    # For each value passed to `len`, the value that holds its row count.
    lengths: dict[int, int] = dataclasses.field(default_factory=dict)
    # Maps each detached value to its source.
    detached: dict[int, int] = dataclasses.field(default_factory=dict)
    value_count: int = 0
    output: Any = None
    reads_sizes: bool = False

    def add_size(self, formula: Any) -> Any:
        """Adds the steps that compute a size, and returns the argument that refers to the
        result."""
        if not isinstance(formula, tuple):
            return formula
        self.events.append(Event(formula[0], [*map(self.add_size, formula[1:])], user_line()))
        self.value_count += 1
        return {"value": self.value_count - 1}


class Size:
    """A symbolic row or column count, or an integer computed from such counts.

    `reshape` records its formula. Every other use is noted, so that `if x.rows > 100` is noticed
    even though no example has that many rows. It is no subclass of int, because `range` and its
    like would read one without a call.
    """

    def __init__(self, value: int, trace: Trace, formula: Any, sources: list[Any]) -> None:
        self.value, self.trace, self.sources = value, trace, sources
        self.formula = formula  # an operation and its arguments, which may be formulas

    def used(self) -> int:
        """Returns the number, and notes that it was used."""
        self.trace.events.append(Event("use", self.sources, user_line()))
        return self.value

    @property  # type: ignore[misc]
    def __class__(self) -> type:  # makes `isinstance(size, int)` true
        return int

    def __getattr__(self, name: str) -> Any:
        return getattr(self.used(), name)

    def __array__(self, *arguments: Any, **options: Any) -> Any:
        return sys.modules["numpy"].array(self.used(), *arguments, **options)

    def __repr__(self) -> str:
        return repr(self.value)

    def __format__(self, specification: str) -> str:
        return format(self.value, specification)

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        return int, (self.used(),)


def _define_operator(name: str, function: Any, is_reflected: bool = False) -> None:
    operation = f"size.{function.__name__}"

    def method(size: Size, *others: Any) -> Any:
        operands = (*others, size) if is_reflected else (size, *others)
        sizes = [x for x in operands if type(x) is Size and x.trace is size.trace]
        if operation not in OPERATIONS or len(sizes) + [*map(type, operands)].count(int) < 2:
            return function(*(x.used() if type(x) is Size else x for x in operands))
        value = function(*(x.value if type(x) is Size else x for x in operands))
        formula = (operation, *(x.formula if type(x) is Size else x for x in operands))
        return Size(value, size.trace, formula, [n for x in sizes for n in x.sources])

    setattr(Size, f"__{name}__", method)


_BINARY = "add sub mul floordiv mod truediv pow and or xor lshift rshift"
_WITHOUT_REFLECTION = "lt le gt ge eq ne neg pos abs index"
for _name in _BINARY.split():
    _define_operator(_name, getattr(operator, f"__{_name}__"))
    _define_operator(f"r{_name}", getattr(operator, f"__{_name}__"), is_reflected=True)
for _name in _WITHOUT_REFLECTION.split():
    _define_operator(_name, getattr(operator, f"__{_name}__"))
for _function in bool, int, float, hash, round, divmod:
    _define_operator(_function.__name__, _function)

_USES_ROWS = (
    "uses the number of rows, which differs between inputs, in a loop, a condition or a constant. "
    "Only reshape may use it. Compute with all rows at once: a tensor of one row broadcasts, and "
    "mean(axis=0) divides by their number"
)
_OTHER_CONSTANT = (
    "uses a constant that differs between calls. It was read from the input's shape, or it is "
    "state or comes from outside the model. Compute it from the input with the methods of Tensor, "
    "or make it an input"
)
_OTHER_CALLS = (
    "makes other calls for another input, as a loop over the rows does. Compute with all rows at "
    "once"
)


_UNCLEAR_LEN = (
    "reads the number of rows with len(), which can be followed only directly into a reshape, as "
    "in x.reshape(len(x), -1). Write x.rows instead"
)

# Name prefixes of the bytecode instructions that prepare a call's arguments. They neither store a
# value, nor compare it, nor pass it to a function.
_PREPARING = "LOAD_", "BINARY_", "UNARY_NEGATIVE", "KW_NAMES", "PRECALL", "EXTENDED_ARG", "NOP"


def _is_argument(read: Event, reshape: Event) -> bool:
    """Whether the result of `len` can only have been used as an argument of the reshape."""
    if not (read.instruction and reshape.instruction):
        return False
    (code, start), (other_code, end) = read.instruction, reshape.instruction
    if code is not other_code or start >= end:
        return False
    names = [i.opname for i in dis.get_instructions(code) if start <= i.offset < end]
    between = names[2 if names[0] == "PRECALL" else 1 :]  # Python 3.11 calls in two instructions
    return all(name.startswith(_PREPARING) for name in between)


def _common_reshape(
    events: tuple[Event, ...], reads: tuple[Event, ...], has_one_input: bool
) -> list[Any]:
    """Merges the same reshape from several traces. `len` returns a plain integer that cannot be
    traced, so a varying size is matched to a `len` call by comparing their values.

    `reads` has each trace's call of `len` among the arguments, or is empty.
    """
    first = events[0]
    sides = first.arguments[1:]
    for axis in 0, 1:
        given = [event.arguments[1 + axis] for event in events]
        if all(side == given[0] for side in given):
            continue
        other_sides = {event.shape[1 - axis] for event in events}
        if [read.arguments[1] for read in reads] == given:
            sides[axis] = {"value": reads[0].arguments[0]}
        elif has_one_input and len(other_sides) == 1:  # the size can be inferred
            return [first.arguments[0], *([-1, *other_sides] if axis == 0 else [*other_sides, -1])]
        else:
            raise refusal(first.line, _UNCLEAR_LEN if reads else _OTHER_CONSTANT)
    return [first.arguments[0], *sides]


def _common_steps(traces: list[Trace]) -> list[list[Any]]:
    steps = []
    unexplained: list[tuple[Event, ...]] = []  # the calls of `len` that vary, outside a reshape
    has_one_input = len(traces[0].inputs) == 1
    for events in itertools.zip_longest(*(trace.events for trace in traces)):
        if len({event and event.name for event in events}) > 1:
            raise refusal(next(e for e in reversed(events) if e).line, _OTHER_CALLS)
        name, arguments, line, *_ = events[0]
        varies = any(event.arguments != arguments for event in events)

        if varies and name == "len":
            unexplained.append(events)
        elif varies and name == "reshape" and all(e.arguments[0] == arguments[0] for e in events):
            if unexplained and not _is_argument(unexplained[-1][0], events[0]):
                raise refusal(unexplained[-1][0].line, _UNCLEAR_LEN)
            reads = unexplained.pop() if unexplained else ()
            arguments = _common_reshape(events, reads, has_one_input)
        elif varies:
            raise refusal(line, _USES_ROWS if name == "use" else _OTHER_CONSTANT)
        if name in OPERATIONS:
            steps.append([name, *arguments])

    if unexplained:
        raise refusal(unexplained[0][0].line, _UNCLEAR_LEN)
    return steps


def _common_inputs(traces: list[Trace]) -> list[dict[str, Any]]:
    """Describes the inputs. If `forward` reads a size, sizes equal in all traces become
    required."""
    reads_sizes = any(trace.reads_sizes for trace in traces)
    inputs = []
    for seen in zip(*(trace.inputs for trace in traces), strict=True):
        types, rows, cols = map(set, zip(*seen, strict=True))
        fixed = [sizes.pop() if reads_sizes and len(sizes) == 1 else None for sizes in (rows, cols)]
        inputs.append({"type": types.pop(), "rows": fixed[0], "cols": fixed[1]})
    return inputs


def common_program(traces: list[Trace]) -> dict[str, Any]:
    """The program of a module's traces. Raises `Unsupported` unless they agree."""
    steps = _common_steps(traces)
    if any(trace.output != traces[0].output for trace in traces):
        raise refusal(f"the end of {type(traces[0].module).__name__}", _OTHER_CALLS)

    # Equal constants are stored once.
    constants: dict[str, int] = {}

    def numbered(argument: Any) -> Any:
        if isinstance(argument, list):
            return [numbered(item) for item in argument]
        if isinstance(argument, dict) and "constant" in argument:
            return {"constant": constants.setdefault(argument["constant"], len(constants))}
        return argument

    steps = numbered(steps)
    return {
        "version": 1,
        "inputs": _common_inputs(traces),
        "constants": [json.loads(constant) for constant in constants],
        "steps": steps,
        "output": traces[0].output,
    }


def _without_detach(trace: Trace) -> list[Event]:
    """Returns the trace's steps and output, renumbered as if no value had been detached."""
    removed = sorted(trace.detached)

    def renumbered(x: Any) -> Any:
        if isinstance(x, list):
            return [renumbered(item) for item in x]
        if not isinstance(x, dict):
            return x
        if not isinstance(number := x.get("value"), int):
            return {key: renumbered(item) for key, item in x.items()}
        while number in trace.detached:
            number = trace.detached[number]
        return {"value": number - bisect.bisect(removed, number)}

    steps = [
        step
        for step in trace.events
        if step.name in OPERATIONS and not (step.name == "detach" and "value" in step.arguments[0])
    ]
    steps.append(Event("return", [trace.output], f"the end of {type(trace.module).__name__}"))
    return [step._replace(arguments=renumbered(step.arguments)) for step in steps]


def check_same_without_gradients(traces: list[Trace], without_gradients: list[Trace]) -> None:
    """Raises `Unsupported` unless a module's calls under `no_grad` differ only by `detach`."""
    ours, others = (
        [step for trace in each for step in _without_detach(trace)]
        for each in (traces, without_gradients)
    )
    for step, other in itertools.zip_longest(ours, others):
        if not (step and other and step[:2] == other[:2]):
            raise refusal(
                (other or step).line,
                "makes other calls without gradients, as a branch on is_grad_enabled() or "
                "requires_grad does. Compute the same in both cases",
            )
