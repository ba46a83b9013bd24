"""`Module.save` with an example: records a model on two inputs, checks the result, and saves it."""

from __future__ import annotations

import contextlib
import copy
import inspect
import json
import math
import statistics
from collections.abc import Iterator
from typing import Any

from . import _core
from ._autograd import no_grad, set_grad_enabled
from ._cache_argument import cache_parameter_of_function
from ._core import IndexTensor, InvalidArgument, Mask, Module, SparseMatrix, Tensor, Unsupported
from ._functions_as_layers import Lambda, manifold_map, recorded_modules
from ._recorded_modules import OUTER_MEMBER
from ._recorder import Recorder, is_built_in, leaves, type_of
from ._traces import check_same_without_gradients, common_program
from ._warnings import ModelWarning, warn

_native: Any = _core

Arguments = tuple[Any, ...]


def save(model: Module, path: Any, example: Any, other_example: Any) -> None:
    """Implements `Module.save`. The file is written last, so an error leaves it unchanged."""
    first = _arguments_of("example", example)
    was_training = any(module.training for module in Module.modules(model))

    def record_and_save() -> None:
        if was_training:
            _call_eval(model)
        if other_example is None:
            second = _derived_arguments(model, first)
        else:
            second = _arguments_of("other_example", other_example)
            _check_same_types(first, second)

        recorder = Recorder(model)
        with set_grad_enabled(True):  # so that the model's own `no_grad` is detected
            recorder.record(first)
            recorder.record(second)
        with _described_by(_recordings(recorder)):
            _check_outputs(model, _native._as_opened(model), (first, second))
            _check_gradient_modes(recorder, (first, second))
            _check_arrays(model, example, first)
            if other_example is not None:
                _check_arrays(model, other_example, second)
            if recorder.reads_mode:
                warn(
                    f"[save] {recorder.reads_mode} reads `training`. The file has what forward "
                    "computes in evaluation mode, and only built-in layers follow the mode of the "
                    "opened model",
                    ModelWarning,
                )
            Module.save(model, path)

    _native._in_evaluation(model, record_and_save)


def _call_eval(model: Module) -> None:
    """Calls the class's own `eval`, unless it requires arguments and so is not a mode switch."""
    own = type(model).eval
    if inspect.isfunction(own):
        _, *others = inspect.signature(own).parameters.values()
        if all(
            p.default is not p.empty or p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD) for p in others
        ):
            own(model)
            if not model.training:
                return
    Module.eval(model)


@contextlib.contextmanager
def _described_by(recordings: dict[int, Module]) -> Iterator[None]:
    token = recorded_modules.set(recordings)
    try:
        yield
    finally:
        recorded_modules.reset(token)


# The two inputs.


def _mapped(arguments: Arguments, function: Any) -> Arguments:
    """Applies a function to each input. An argument may be a list or a tuple of several."""
    return tuple(
        (tuple if isinstance(x, tuple) else list)(map(function, x))
        if _native._holds_inputs(x)
        else function(x)
        for x in arguments
    )


def _arguments_of(name: str, example: Any) -> Arguments:
    """Gives each input an object of its own, even if the same tensor is given twice."""
    try:
        return _mapped(example if isinstance(example, tuple) else (example,), _native._new_input)
    except TypeError as error:
        raise TypeError(
            f"[save] {name}: {str(error).partition(': ')[2]}. Give any other argument of forward "
            "a default, or make it an attribute of the model"
        ) from None


def _check_same_types(first: Arguments, second: Arguments) -> None:
    expected, got = (_mapped(arguments, type_of) for arguments in (first, second))
    if got != expected:
        raise InvalidArgument(f"[save] other_example: got {got}, expected {expected} as in example")


def _other_values(x: Tensor) -> Tensor:
    """Returns other values. Integers may be ids, so they stay integers, in range if possible."""
    values = x.data()
    if not all(value.is_integer() for value in values):
        return x * 0.75
    halves = [value // 2 for value in values]
    return Tensor(*x.shape(), halves if any(values) else [1] * len(values), device=x.device)


def _doubled(x: Any, row_counts: set[int], changes_values: bool) -> Any:
    """An input with each row twice. A graph becomes two copies that share no node."""
    rows = [*range(x.rows)] * 2
    if isinstance(x, SparseMatrix):
        if x.cols not in row_counts:  # its columns are features
            return x.index_select(rows)
        i, j = x.row_indices().data(), x.col_indices().data()
        i, j = i + [n + x.rows for n in i], j + [n + x.cols for n in j]
        values = Tensor.cat_rows([x.values()] * 2)
        return SparseMatrix.from_coo(i, j, values, (2 * x.rows, 2 * x.cols))
    if not changes_values or isinstance(x, Mask):
        return x[rows]
    if isinstance(x, IndexTensor):
        return IndexTensor([[n // 2 for n in row] for row in x[rows].tolist()], device=x.device)
    return _other_values(x[rows])


def _derived_arguments(model: Module, first: Arguments) -> Arguments:
    """Derives a second valid input with twice as many rows and, if possible, other values."""
    row_counts = {x.rows for x in leaves(first)}
    failure: Exception | None = None
    with no_grad():
        for changes_values in True, False:
            try:
                second = _mapped(first, lambda x, c=changes_values: _doubled(x, row_counts, c))
                Recorder(model).record(second)
            except Exception as error:
                failure = error
            else:
                return second
        Recorder(model).record(first)  # report an error in the example itself first
    raise InvalidArgument(
        "[save] the recording is checked on a second input, but the model fails for one with "
        f"twice the example's rows ({type(failure).__name__}: {failure}). Pass other_example, with "
        "other values and, if the model allows it, another number of rows"
    ) from failure


# The recordings that replace Python modules.


def _names_cache(module: Module) -> bool:
    forward = module.function if isinstance(module, Lambda) else module.forward
    parameter = cache_parameter_of_function(forward)
    return parameter.is_keyword or parameter.position is not None


def _recordings(recorder: Recorder) -> dict[int, Module]:
    """Builds a recording of each Python module. A module that is called only from Python code needs
    no program of its own."""
    recordings = {}
    for module in Module.modules(recorder.model):
        if is_built_in(module) or manifold_map(module) is not None:
            continue
        program = None
        if id(module) in recorder.traces:
            program = common_program(recorder.traces[id(module)])
            if any(_names_cache(part) for part in Module.modules(module) if not is_built_in(part)):
                program["refuses_cache"] = True

        members = dict(_native._members(module))
        if outer := recorder.outer.get(id(module)):
            numbered = {str(number): member for number, member in enumerate(outer.values())}
            members[OUTER_MEMBER] = _native._recorded_module("", numbered, "null")
        name = type(module).__name__
        recordings[id(module)] = _native._recorded_module(name, members, json.dumps(program))
    return recordings


def _parts(result: Any) -> list[Any]:
    """The single outputs in what `forward` returns."""
    return [x for y in leaves(result) for x in (y if isinstance(y, _core.RankResult) else [y])]


def _check_outputs(model: Module, opened: Module, inputs: tuple[Arguments, ...]) -> None:
    """Checks that all outputs of the loaded model are bit-identical to the original's."""

    def outputs(module: Module, arguments: Arguments) -> list[str]:
        return [_native._constant_json(x) for x in _parts(module(*arguments))]

    with no_grad():
        if all(outputs(model, x) == outputs(opened, x) for x in inputs):
            return
    raise Unsupported(
        "[save] the recording gives other outputs than the model. Its forward must depend only on "
        "its inputs, parameters, buffers and constants, and not on earlier calls, on random "
        "numbers or on whether gradients are enabled"
    )


def _check_gradient_modes(recorder: Recorder, inputs: tuple[Arguments, ...]) -> None:
    """Compares traces with and without `no_grad`, since equal outputs may hide a branch."""
    serving = Recorder(recorder.model)
    with no_grad():
        for arguments in inputs:
            serving.record(_mapped(arguments, lambda x: x.detach() if isinstance(x, Tensor) else x))
    for key in recorder.traces | serving.traces:
        check_same_without_gradients(recorder.traces.get(key, []), serving.traces.get(key, []))


def _is_array(x: object) -> bool:
    return type_of(x) is None and hasattr(x, "__array__")


def _numbers(output: Any) -> list[float]:
    x = output.values() if isinstance(output, SparseMatrix) else output
    return [float(number) for number in leaves(x.tolist() if hasattr(x, "tolist") else x)]


def _are_close(found: list[float], expected: list[float]) -> bool:
    """Compares within float32 rounding error, since arrays may be computed in float64."""
    typical = statistics.median([abs(x) for x in expected if math.isfinite(x)] or [0.0])
    return len(found) == len(expected) and all(
        math.isclose(a, b, rel_tol=1e-4, abs_tol=1e-5 + 1e-4 * typical)
        or (math.isnan(a) and math.isnan(b))
        for a, b in zip(found, expected, strict=True)
    )


def _check_arrays(model: Module, example: Any, converted: Arguments) -> None:
    """Checks that array inputs give the same outputs as tensors. The model's `forward` receives
    arrays as they are, whereas the recording converts them."""
    given = example if isinstance(example, tuple) else (example,)
    if not any(map(_is_array, leaves(given))):
        return
    copies = _mapped(given, lambda x: copy.deepcopy(x) if _is_array(x) else _native._new_input(x))
    with no_grad():
        expected = [_numbers(x) for x in _parts(model(*converted))]
        try:
            found = [_numbers(x) for x in _parts(model(*copies))]
        except Exception:  # the model accepts only tensors: nothing to compare
            return
    if len(found) != len(expected) or not all(map(_are_close, found, expected)):
        raise Unsupported(
            "[save] the model gives other outputs for the example's arrays than for tensors with "
            "the same numbers, and only tensors can be recorded. Write forward for tensors, and "
            "give the example as tensors"
        )
