"""`Module.save` with an example: records a model on two inputs, checks the result, and saves it."""

from __future__ import annotations

import contextlib
import copy
import functools
import inspect
import itertools
import json
import math
import statistics
from collections.abc import Iterator
from typing import Any

from . import _core
from ._autograd import no_grad, set_grad_enabled
from ._cache_argument import cache_parameter_of_function
from ._core import (
    Error,
    IndexTensor,
    InvalidArgument,
    Mask,
    Module,
    SparseMatrix,
    Tensor,
    Unsupported,
)
from ._elements import Extrema
from ._functions_as_layers import Lambda, manifold_map, recorded_modules
from ._recorded_modules import OUTER_MEMBER, holds_inputs
from ._recorder import Recorder, is_built_in, leaves, type_of
from ._traces import check_same_without_gradients, common_program
from ._warnings import ModelWarning, warn

_native: Any = _core

Arguments = tuple[Any, ...]


def save(model: Module, path: Any, example: Any, other_example: Any) -> None:
    """Implements `Module.save`. The file is written last, so an error leaves it unchanged."""
    example, other_example = _encoded(model, example), _encoded(model, other_example)
    first = _arguments_of("example", example)
    others = [] if other_example is None else [_arguments_of("other_example", other_example)]
    for other in others:
        _check_same_types(first, other)
    was_training = any(module.training for module in Module.modules(model))

    def record_and_save() -> None:
        if was_training:
            _call_eval(model)
        warm_up = _warm_up(model, first)
        with set_grad_enabled(True):  # so that the model's own `no_grad` is detected
            recorder, second = _recorded(warm_up, first, others)
        with _described_by(_recordings(recorder)):
            _check_outputs(model, _native._as_opened(model), (first, second))
            _check_gradient_modes(recorder, Recorder(model, warm_up), (first, second))
            _check_arrays(model, example, first)
            if other_example is not None:
                _check_arrays(model, other_example, second)
            _warn_of_modes(recorder)
            Module.save(model, path)

    with _attributes_restored_after_error(model):
        _native._in_evaluation(model, record_and_save)


def _warn_of_modes(recorder: Recorder) -> None:
    causes = [f"{recorder.reads_mode} reads `training`"] if recorder.reads_mode else []
    for kind in (type(module) for module in Module.modules(recorder.model)):
        if inspect.isfunction(kind.train) and "mode" in inspect.signature(kind.train).parameters:
            causes.append(f"{kind.__name__} overrides `train`")
    if causes:
        warn(
            f"[save] {causes[0]}. The file has what forward computes in evaluation mode, and only "
            "built-in layers follow the mode of the opened model. A tensor that the model has "
            "already cached for this mode is stored as a constant, whose weights are not trained",
            ModelWarning,
        )


@contextlib.contextmanager
def _attributes_restored_after_error(model: Module) -> Iterator[None]:
    """Takes back the tensors that `forward` has kept, which a later `save` would store."""
    modules = [module for module in Module.modules(model) if not is_built_in(module)]
    before = [(own, dict(own)) for own in (getattr(m, "__dict__", {}) for m in modules)]
    try:
        yield
    except Exception:
        for own, former in before:
            for name in own.keys() - former.keys():
                if type(own[name]) is Tensor:
                    del own[name]
            own.update({name: x for name, x in former.items() if type(own.get(name)) is Tensor})
        raise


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


def _mapped(arguments: Any, function: Any) -> Any:
    """Applies a function to each input. Arguments may be nested lists, tuples and dictionaries."""

    def item(x: Any) -> Any:
        return _mapped(x, function) if holds_inputs(x) else function(x)

    if isinstance(arguments, dict):
        return {key: item(x) for key, x in arguments.items()}
    make = getattr(arguments, "_make", tuple if isinstance(arguments, tuple) else list)
    return make(map(item, arguments))


def _encoded(model: Module, example: Any) -> Any:
    """Applies the model's stored encoding to texts or a table, as `predict` does."""
    if example is None or isinstance(example, tuple) or any(map(type_of, leaves(example))):
        return example
    try:
        encoded = _native._encoded_input(model, example)
    except Unsupported:  # the model has no encoding
        return example
    except Error:
        with contextlib.suppress(TypeError, ValueError):  # a frame may hold the encoded rows
            return _native._new_input(example)
        raise
    return example if encoded is None else encoded


def _arguments_of(name: str, example: Any) -> Arguments:
    """Gives each input an object of its own, even if the same tensor is given twice."""
    given = example if isinstance(example, tuple) else (example,)
    try:
        return tuple(_mapped(given, _native._new_input))
    except TypeError as error:
        raise TypeError(
            f"[save] {name}: {str(error).partition(': ')[2]}. Give any other argument of forward "
            "a default, or make it an attribute of the model. Texts and tables need a stored "
            "encoding; without one, pass the inputs of a loader's batch"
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
    return Tensor(halves if any(values) else [1] * len(values), device=x.device).reshape(x.shape)


def _doubled(x: Any, row_counts: set[int], changes_values: bool, keeps_squares: bool) -> Any:
    """An input with each row twice. A graph becomes two copies that share no node.

    With `keeps_squares`, a vector is one point, and so keeps its length.
    """
    if len(x.shape) == 0 or (keeps_squares and len(x.shape) == 1):
        return (
            _other_values(x) if changes_values and isinstance(x, Tensor) else _native._new_input(x)
        )
    if (
        keeps_squares and isinstance(x, Tensor) and x.ndim == 2 and x.rows == x.cols
    ):  # as a dense graph is
        zeros = Tensor.zeros(*x.shape(), device=x.device)
        return Tensor.cat_rows([Tensor.cat_cols([x, zeros]), Tensor.cat_cols([zeros, x])])
    rows = [*range(x.shape[0])] * 2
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
        halves = IndexTensor([n // 2 for n in x[rows].data()], device=x.device)
        return halves.reshape(len(rows), *x.shape[1:])
    return _other_values(x[rows])


def _warm_up(model: Module, first: Arguments) -> Recorder:
    """Calls the model once, so that its caches are filled from the example and by known steps."""
    recorder = Recorder(model)
    with no_grad(), contextlib.suppress(Exception):  # the recording meets any error again
        recorder.record(_mapped(first, _native._new_input))
    return recorder


def _recorded(
    warm_up: Recorder, first: Arguments, others: list[Arguments]
) -> tuple[Recorder, Arguments]:
    """Records the example and a second input. Without `others`, it derives one with twice as many
    rows and, if the model takes them, other values."""
    row_counts = {x.shape[0] for x in leaves(first) if x.shape}
    failure: Exception | None = None
    for keeps_squares, changes_values in itertools.product((False, True), (True, False)):
        recorder = Recorder(warm_up.model, warm_up)
        recorder.record(first)
        doubled = functools.partial(
            _doubled,
            row_counts=row_counts,
            changes_values=changes_values,
            keeps_squares=keeps_squares,
        )
        try:
            second = others[0] if others else _mapped(first, doubled)
            recorder.record(second)
        except Exception as error:
            if others:
                raise
            failure = failure if keeps_squares else error
        else:
            return recorder, second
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
    return [
        x for y in leaves(result) for x in (y if isinstance(y, _core.RankResult | Extrema) else [y])
    ]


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


def _check_gradient_modes(
    recorder: Recorder, serving: Recorder, inputs: tuple[Arguments, ...]
) -> None:
    """Compares traces with and without `no_grad`, since equal outputs may hide a branch."""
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
