"""Traces of `forward` calls, and the program that several consistent traces define."""

from __future__ import annotations

import bisect
import dataclasses
import dis
import itertools
import json
import linecache
import math
import operator
import os
import sys
from types import CodeType, FrameType
from typing import Any, NamedTuple

from ._core import Tensor, Unsupported
from ._recorded_calls import OPERATIONS

Formula = tuple[Any, ...]  # an operation on sizes, and its arguments, which may be formulas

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
    """An operation with its arguments, or "len" with the operand of a size and its number."""

    name: str
    arguments: list[Any]
    line: str
    shape: tuple[int, ...] = ()  # the result's shape
    instruction: tuple[CodeType, int] | None = None


@dataclasses.dataclass
class Trace:
    """One call of a module. Its values are numbered: the inputs, and then the results."""

    module: Any
    arguments: dict[str, Any] = dataclasses.field(default_factory=dict)  # layouts, by name
    # The type and the shape of each input.
    inputs: list[tuple[str, tuple[int, ...]]] = dataclasses.field(default_factory=list)
    events: list[Event] = dataclasses.field(default_factory=list)
    # The value that holds each formula of a size.
    sizes: dict[Formula, int] = dataclasses.field(default_factory=dict)
    # Maps each detached value to its source.
    detached: dict[int, int] = dataclasses.field(default_factory=dict)
    value_count: int = 0
    output: Any = None
    hides_sizes: bool = False  # whether a size went where no step follows it: `len` or a text

    def add_size(self, formula: Any) -> Any:
        """Adds the steps that compute a size, unless the trace has them, and returns the operand
        that refers to the result."""
        if not isinstance(formula, tuple):
            return formula
        if formula not in self.sizes:
            operation, *given = formula
            if operation == "size.of":
                given[0] = {"value": given[0]}
            self.events.append(Event(operation, [*map(self.add_size, given)], user_line()))
            self.sizes[formula] = self.value_count
            self.value_count += 1
        return {formula[0].partition(".")[0]: {"value": self.sizes[formula]}}


class Size:
    """A symbolic length of an axis, or a number computed from such lengths.

    An operation records its formula. A comparison, and any use as a plain number, becomes a step
    that refuses the inputs for which it would turn out otherwise. It is no subclass of int, because
    `range` and its like would read one without a call.
    """

    def __init__(self, value: float, trace: Trace, formula: Formula) -> None:
        self.value, self.trace, self.formula = value, trace, formula

    def check(self) -> Formula:
        """Returns the step that requires the size to have its present value."""
        return "size.check", self.formula, "==", self.value

    def used(self) -> float:
        """Returns the number, which the trace then requires."""
        self.trace.add_size(self.check())
        return self.value

    def __neg__(self: Any) -> Any:
        return self * -1

    def __bool__(self: Any) -> bool:
        return bool(self != 0)

    @property  # type: ignore[misc]
    def __class__(self) -> type:  # makes `isinstance(size, int)` true
        return type(self.value)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.used(), name)

    def __array__(self, *arguments: Any, **options: Any) -> Any:
        return sys.modules["numpy"].array(self.used(), *arguments, **options)

    def __repr__(self) -> str:
        return format(self)

    def __format__(self, specification: str) -> str:
        self.trace.hides_sizes = True
        return format(self.value, specification)

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        return type(self.value), (self.used(),)


# For each comparison, the relation that holds if it is false, and if it is true.
_RELATIONS = {"lt": (">=", "<"), "le": (">", "<="), "gt": ("<=", ">"), "ge": ("<", ">=")}
_RELATIONS |= {"eq": ("!=", "=="), "ne": ("==", "!=")}


def _formula_in(trace: Trace, x: Any) -> Formula | float | None:
    """Returns what stands for an operand in the trace's formulas, or None if nothing can."""
    if type(x) is Size:
        return x.formula if x.trace is trace else None
    return x if type(x) is int or (type(x) is float and math.isfinite(x)) else None


def _define_operator(name: str, function: Any, is_reflected: bool = False) -> None:
    def method(size: Size, *others: Any) -> Any:
        if size.trace.output is None and any(isinstance(x, Tensor) for x in others):
            return NotImplemented  # the tensor's operator records the size
        operands = (*others, size) if is_reflected else (size, *others)
        formulas = [_formula_in(size.trace, x) for x in operands]

        if len(formulas) == 2 and None not in formulas:
            value = function(*(x.value if type(x) is Size else x for x in operands))
            operation = f"{'size' if type(value) is int else 'real'}.{function.__name__}"
            if name in _RELATIONS:
                size.trace.add_size(
                    ("size.check", formulas[0], _RELATIONS[name][value], formulas[1])
                )
                return value
            if operation in OPERATIONS and _formula_in(size.trace, value) is not None:
                return Size(value, size.trace, (operation, *formulas))
        return function(*(x.used() if type(x) is Size else x for x in operands))

    setattr(Size, f"__{name}__", method)


_BINARY = "add sub mul floordiv mod truediv pow and or xor lshift rshift"
for _name in _BINARY.split():
    _define_operator(_name, getattr(operator, f"__{_name}__"))
    _define_operator(f"r{_name}", getattr(operator, f"__{_name}__"), is_reflected=True)
for _name in *_RELATIONS, "pos", "abs", "index":
    _define_operator(_name, getattr(operator, f"__{_name}__"))
for _function in int, float, hash, round, divmod, math.trunc:
    _define_operator(_function.__name__, _function)

_USES_ROWS = (
    "uses a size that differs between inputs, such as the number of rows, in a loop or as a plain "
    "number. Use only operators and operations on it, as in x.shape[0] ** 0.5, and compute "
    "with all rows at once. To fix that size instead, pass an other_example that has it too"
)
_BRANCHES_ON_ROWS = (
    "compares a size, such as the number of rows, with another outcome for each example. A file "
    "has only one branch, so give an example and an other_example that both take it"
)
_OTHER_CONSTANT = (
    "uses a constant that differs between calls. It was read from the input's shape, or it is "
    "state or comes from outside the model. Compute it from the input with the methods of Tensor, "
    "or make it an input"
)
_OTHER_DIMENSIONS = (
    "gets inputs with other numbers of dimensions. Give it as many axes in every call"
)
_OTHER_CALLS = (
    "makes other calls for another input, as a loop over the rows does. Compute with all rows at "
    "once"
)


_UNCLEAR_LEN = (
    "reads the number of rows with len(), which can be followed only directly into a reshape, as "
    "in x.reshape(len(x), -1). Write x.shape[0] instead"
)

# Name prefixes of the bytecode instructions that prepare a call's arguments. They neither store a
# value, nor compare it, nor pass it to a function.
_PREPARING = "LOAD_", "BINARY_", "UNARY_NEGATIVE", "KW_NAMES", "PRECALL", "EXTENDED_ARG", "NOP"
# The operators that may be applied to the result of `len`, also by their names in Python 3.10.
_ARITHMETIC = {"+", "-", "*", "//", "ADD", "SUBTRACT", "MULTIPLY", "FLOOR_DIVIDE"}


def _is_argument(read: Event, reshape: Event) -> bool:
    """Whether the result of `len` can only have been used as an argument of the reshape."""
    if not (read.instruction and reshape.instruction):
        return False
    (code, start), (other_code, end) = read.instruction, reshape.instruction
    if code is not other_code or start >= end:
        return False
    found = [i for i in dis.get_instructions(code) if start <= i.offset < end]
    between = found[2 if found[0].opname == "PRECALL" else 1 :]  # Python 3.11 calls in two steps

    depth = 0  # the number of values on the stack above that result
    for i in between:
        depth += dis.stack_effect(i.opcode, i.arg)
        if not i.opname.startswith(_PREPARING):
            return False
        if i.opname.startswith("BINARY_") and depth <= 0:
            if (i.argrepr or i.opname.removeprefix("BINARY_")) not in _ARITHMETIC:
                return False
            depth = 0
    return True


def _common_reshape(
    events: tuple[Event, ...], reads: tuple[Event, ...], has_one_input: bool
) -> list[Any]:
    """Merges the same reshape from several traces. `len` returns a plain integer that cannot be
    traced, so a varying size is matched to a `len` call by comparing their values.

    `reads` has each trace's call of `len` among the arguments, or is empty.
    """
    first = events[0]
    sides = [*first.arguments[1]]
    if any(len(event.arguments[1]) != len(sides) for event in events):
        raise refusal(first.line, _OTHER_CONSTANT)
    for axis in range(len(sides)):
        given = [event.arguments[1][axis] for event in events]
        if all(side == given[0] for side in given):
            continue
        other_sides = {event.shape[:axis] + event.shape[axis + 1 :] for event in events}
        if [read.arguments[1] for read in reads] == given:
            sides[axis] = reads[0].arguments[0]
        elif has_one_input and len(other_sides) == 1:  # the size can be inferred
            fixed = [-1 if own == axis else length for own, length in enumerate(first.shape)]
            symbolic = [s if isinstance(s, dict) else n for s, n in zip(sides, fixed, strict=True)]
            return [first.arguments[0], symbolic]
        else:
            raise refusal(first.line, _UNCLEAR_LEN if reads else _OTHER_CONSTANT)
    return [first.arguments[0], sides]


def _why_arguments_vary(events: tuple[Event, ...]) -> str:
    if events[0].name != "size.check":
        return _OTHER_CONSTANT
    return _BRANCHES_ON_ROWS if len({event.arguments[1] for event in events}) > 1 else _USES_ROWS


def _common_steps(traces: list[Trace]) -> list[list[Any]]:
    steps = []
    unexplained: list[tuple[Event, ...]] = []  # the calls of `len` that vary, outside a reshape
    has_one_input = len(traces[0].inputs) == 1
    for events in itertools.zip_longest(*(trace.events for trace in traces)):
        if len({event and event.name for event in events}) > 1:
            raise refusal(next(e for e in reversed(events) if e).line, _OTHER_CALLS)
        name, arguments, line, *_ = events[0]
        varies = any(event.arguments != arguments for event in events)

        if name == "len":
            # The step has a value, so it is also there if the lengths vary, and then always holds.
            size, number = arguments
            name, arguments = "size.check", [size, "==", size if varies else number]
            unexplained += [events] if varies else []
        elif varies and name == "reshape" and all(e.arguments[0] == arguments[0] for e in events):
            if unexplained and not _is_argument(unexplained[-1][0], events[0]):
                break
            reads = unexplained.pop() if unexplained else ()
            arguments = _common_reshape(events, reads, has_one_input)
        elif varies and unexplained:
            break
        elif varies:
            raise refusal(line, _why_arguments_vary(events))
        steps.append([name, *arguments])

    if unexplained:
        raise refusal(unexplained[-1][0].line, _UNCLEAR_LEN)
    return steps


def _common_inputs(traces: list[Trace]) -> list[dict[str, Any]]:
    """Describes the inputs. If a size is hidden, those equal in all traces become required."""
    hides_sizes = any(trace.hides_sizes for trace in traces)
    inputs = []
    for seen in zip(*(trace.inputs for trace in traces), strict=True):
        types, shapes = zip(*seen, strict=True)
        if len({len(shape) for shape in shapes}) > 1:
            raise refusal(f"the start of {type(traces[0].module).__name__}", _OTHER_DIMENSIONS)
        lengths = map(set, zip(*shapes, strict=True))
        sizes = [own.pop() if hides_sizes and len(own) == 1 else None for own in lengths]
        inputs.append({"type": types[0], "sizes": sizes})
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
        "version": 3,
        "inputs": _common_inputs(traces),
        "arguments": traces[0].arguments,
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
        if not (step.name == "detach" and "value" in step.arguments[0])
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
