"""Observes the calls that a model makes to the core, and writes them down as traces.

A tensor is *followed* if it is an input, a parameter, a buffer or computed from one of these. Each
call with such a tensor becomes a step or is refused. All other tensors are constants.
"""

from __future__ import annotations

import inspect
import json
import math
import numbers
import operator
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple, NoReturn

from . import _core
from . import _recorded_calls as calls
from ._autograd import set_grad_enabled
from ._core import IndexTensor, Mask, Module, SparseMatrix, Tensor, Unsupported
from ._elements import Extrema
from ._functions_as_layers import manifold_map
from ._recorded_modules import OUTER_MEMBER, flattened, key_of
from ._recorded_steps import Steps
from ._traces import Event, Formula, Size, Trace, refusal, user_instruction, user_line

_native: Any = _core

_TYPES = {Tensor: "tensor", IndexTensor: "indices", Mask: "mask", SparseMatrix: "sparse"}
_FIXED_MANIFOLDS = _core.Euclidean, _core.PoincareBall, _core.Lorentz


def type_of(x: object) -> str | None:
    """Returns a tensor's type name in recorded programs, or None for other objects."""
    return next((name for kind, name in _TYPES.items() if isinstance(x, kind)), None)


def is_built_in(module: Module) -> bool:
    """Whether the module's own `forward` is compiled."""
    return type(module).__module__ == _core.__name__ and type(module) is not Module


def leaves(x: Any) -> Iterator[Any]:
    """The items of nested lists, tuples, dictionaries and slices."""
    if isinstance(x, slice):
        x = x.start, x.stop, x.step
    if isinstance(x, list | tuple | dict):
        for item in x.values() if isinstance(x, dict) else x:
            yield from leaves(item)
    else:
        yield x


def _listed(x: Any) -> Any:
    return [*x] if isinstance(x, range) else x


def _with_numbers(x: Any, number_of: Callable[[Size], float]) -> Any:
    """Replaces each `Size` in the arguments of a call by its number."""
    if not any(isinstance(item, Size) for item in leaves(x)):
        return x
    if isinstance(x, slice):
        return slice(*_with_numbers((x.start, x.stop, x.step), number_of))
    if isinstance(x, dict):
        return {key: _with_numbers(item, number_of) for key, item in x.items()}
    if isinstance(x, list | tuple):
        return (list if isinstance(x, list) else tuple)(_with_numbers(i, number_of) for i in x)
    return number_of(x)


def _with_plain_sizes(function: Any) -> Any:
    """Wraps a function so that it gets the number of each `Size`, which the trace does not note."""

    def call(*args: Any, **kwargs: Any) -> Any:
        args, kwargs = _with_numbers((args, kwargs), lambda size: size.value)
        return function(*args, **kwargs)

    return call


def _layout(x: Any, operand_of: Callable[[Any], Any]) -> Any:
    """Describes how values are nested in tuples, lists and dictionaries."""
    if isinstance(x, dict) and all(isinstance(key, str) for key in x):
        return {"dict": {key: _layout(item, operand_of) for key, item in x.items()}}
    if isinstance(x, list | tuple | _core.RankResult | Extrema):
        return {"list" if isinstance(x, list) else "tuple": [_layout(i, operand_of) for i in x]}
    return operand_of(x)


def _argument_names(module: Module, count: int) -> list[str]:
    """Names the first arguments of `forward`. Those that `*inputs` collects get their positions."""
    try:
        parameters = [*inspect.signature(module.forward).parameters.values()]
    except (TypeError, ValueError):  # a compiled function may have no signature
        parameters = []
    names = [p.name for p in parameters if p.kind <= p.POSITIONAL_OR_KEYWORD]
    return [*names[:count], *map(str, range(len(names), count))]


def _member_paths(root: Module) -> dict[tuple[bool, int], tuple[list[str], Any]]:
    """Each module and tensor below `root`, with the names that lead to it."""
    found = {}
    pending: list[tuple[list[str], Module]] = [([], root)]
    for path, module in pending:
        for name, member in _native._members(module):
            if name == OUTER_MEMBER or key_of(member) in found:
                continue
            found[key_of(member)] = [*path, name], member
            if isinstance(member, Module):
                pending.append(([*path, name], member))
    return found


class _Value(NamedTuple):
    trace: Trace
    number: int
    kept: Any  # keeps the object alive, so that its id is not reused
    depends_on_input: bool = True
    has_selected_size: bool = False  # its size, or an operand's, depends on a mask
    # If it depends only on sizes and constants, the steps that would make it a constant.
    size_checks: frozenset[Formula] | None = None
    step: Any = None  # the arguments of `_add_step`, to compute it again if it is cached
    is_changed: bool = False  # in place, so that the object no longer stands for its earlier values
    changed_at: str | None = None  # the line that wrote to a part of it


def _look_up(values: dict[object, _Value], x: object) -> _Value | None:
    """Looks up a recorded value by object id. The parts of a top-k result are new objects on each
    access, so they are looked up by tensor handle."""
    if id(x) in values or not isinstance(x, Tensor | IndexTensor):
        return values.get(id(x))
    return values.get(key_of(x))


class Recorder:
    """Records traces. The core calls its methods `on_call`, `on_layer` and `on_export`.

    `earlier` has recorded a previous call, whose results the model may have cached.
    """

    def __init__(self, model: Module, earlier: Recorder | None = None) -> None:
        self.model = model
        self.traces: dict[int, list[Trace]] = {}  # keyed by module id
        # For each module, the members of other modules that it uses.
        self.outer: dict[int, dict[tuple[bool, int], Any]] = {}
        self.error: Unsupported | None = None  # the first error, in case `forward` catches it
        self.reads_mode: str | None = None  # the first line that reads `training`
        self._failure: Unsupported | None = None  # raised if `forward` catches a failed call
        self._paths = {id(model): _member_paths(model)}
        self._values: dict[object, _Value] = {}
        self._earlier: dict[object, _Value] = earlier._values if earlier else {}
        self._constants: dict[str, str] = earlier._constants if earlier else {}
        self._has_gradients = True  # the mode in which the model was called
        self._trace = Trace(None)

    @property
    def _steps(self) -> Steps:
        return Steps(self._add_step)

    def record(self, arguments: tuple[Any, ...]) -> None:
        """Adds the traces of one call of the model."""
        self._values, self._has_gradients = dict(self._earlier), _core.is_grad_enabled()
        try:
            if is_built_in(self.model):  # only its Python submodules have traces
                _native._observe(self, self.model, arguments)
            else:
                self._record(self.model, self.model, arguments)
        except Exception as error:
            if self.error is None or self.error is error:
                raise
        finally:
            if self._has_gradients:  # the results' graphs hold the weights
                self._values.clear()
        if refused := self.error or self._failure:
            raise refused

    def on_layer(self, module: Module, x: Tensor) -> Any:
        """Runs a Python module that a built-in container calls, and gives it its own trace."""
        if manifold_map(module) is not None:
            return module.forward(x)
        with set_grad_enabled(self._has_gradients):  # a caller's `no_grad` is in the caller's trace
            return self._record(module, module.forward, (_native._new_input(x),))

    def on_export(self, exported: object) -> None:
        """Stores an error for later, because the buffer protocol cannot raise it."""
        self._make_constant([exported])
        if self._is_followed(exported):
            self.error = self.error or refusal(user_line(), calls.LEAVES_LIBRARY)

    def on_call(self, function: Callable[..., Any], args: list[Any], kwargs: dict[str, Any]) -> Any:
        """Makes a call to the core, and records it."""
        if self._trace.module is None:
            return function(*args, **kwargs)
        try:
            return self._observed_call(function, args, kwargs)
        except Exception as error:
            given = [*leaves([args, kwargs])]
            self._make_constant(x for x in given if isinstance(x, Size))  # they may be the cause
            operands = [*filter(self._is_followed_tensor, given)]
            is_fixed = not any(v and v.depends_on_input for v in map(self._value_of, operands))
            # An IndexError is the normal end of a loop over a weight's rows.
            ends_loop = is_fixed and isinstance(error, IndexError)
            if operands and not ends_loop and not isinstance(error, AttributeError):
                what = calls.CATCHES.format(type(error).__name__)
                self._failure = self._failure or refusal(user_line(), what)
            raise

    def _observed_call(self, function: Any, args: list[Any], kwargs: dict[str, Any]) -> Any:
        owner, name = calls.function_names().get(id(function), ("", "a function"))
        given = list(leaves([args[name in ("__init__", "__setstate__") :], kwargs]))
        operation = calls.operation_of(owner, name)
        if (owner, name, len(args)) == ("Tensor", "__init__", 3) and "data" not in kwargs:
            operation = "zeros" if any(isinstance(x, Size) for x in args) else None
        elif name == "__init__" and not any(map(self._is_followed, given)):
            operation = None

        # Sizes stay symbolic in steps. Any other call gets their numbers, and makes them constants.
        is_query = name in calls.FACTS or name in calls.SIZES or name in calls.ALIASES
        if operation is None and not is_query and name != "forward":
            args, kwargs = _with_numbers((args, kwargs), Size.used)
            self._make_constant([] if name == "__setattr__" else given)
        self._make_constant(x for x in given if not self._is_of_this_trace(x))
        has_sizes = any(isinstance(x, Size) for x in leaves([args, kwargs]))
        if has_sizes:
            function = _with_plain_sizes(function)

        is_of_module = isinstance(getattr(_core, owner, None), type) and issubclass(
            getattr(_core, owner), Module
        )
        if owner == "KVCache":
            self._refuse("uses a KVCache of its own. Give the cache to the opened model instead")
        if calls.refusal_of(owner, name) == calls.DRAWS and kwargs.get("seed") is None:
            self._refuse(calls.DRAWS)
        if is_of_module and operation is None:
            return self._call_of_module(function, name, args, kwargs)
        is_fact = name in calls.FACTS and operation is None
        if is_fact or not (has_sizes or any(map(self._is_followed, given))):
            return function(*args, **kwargs)
        if operation is not None:
            return self._call_of_operation(function, (owner, name), operation, args, kwargs)
        return self._other_call(function, (owner, name), args, kwargs)

    def _record(self, module: Module, forward: Callable[..., Any], arguments: Any) -> Any:
        enclosing, self._trace = self._trace, Trace(module)
        try:
            for x in leaves(arguments):
                self._trace.inputs.append((str(type_of(x)), tuple(x.shape)))
                self._add_value(x)
            for name, x in zip(_argument_names(module, len(arguments)), arguments, strict=True):
                self._trace.arguments[name] = _layout(x, self._followed)
            result = _native._observe(self, forward, arguments)
            self._trace.output = _layout(result, self._output)
            self.traces.setdefault(id(module), []).append(self._trace)
            return result
        finally:
            self._trace = enclosing

    def _refuse(self, what: str, line: str | None = None) -> NoReturn:
        self.error = self.error or refusal(line or user_line(), what)
        raise self.error

    # The kinds of calls.

    def _call_of_operation(
        self, function: Any, called: tuple[str, str], operation: str, args: Any, kwargs: Any
    ) -> Any:
        if "out" in kwargs:  # as `numpy.sum(x)` calls it
            self._refuse(calls.LEAVES_LIBRARY)
        owner, name = called
        before = self._before_change(args[0]) if name in calls.IN_PLACE else None
        result = function(*args, **kwargs)
        if result is NotImplemented:
            return result
        if isinstance(result, numbers.Number):
            self._make_constant(given := [*leaves([args, kwargs])])
            if not any(map(self._is_followed, given)):
                return result
            self._refuse(calls.READS_ELEMENT if name == "__getitem__" else calls.READS_VALUES)

        # Reorder and rename the arguments to match the table of operations.
        results = [result] if type_of(result) else [*result] if type(result) is Extrema else result
        if name == "__init__":
            results, args = args[:1], args[1:]
        elif before is not None:
            args = [before, *args[1:]]
        elif owner == "Euclidean":
            args = [_core.Euclidean(), *args]
        elif f"{owner}.{name}" in calls.REFLECTED:
            args = args[::-1]
        if not isinstance(results, list | tuple | _core.RankResult):
            self._refuse(calls.LEAVES_LIBRARY)
        named = {"axis" if k == "dim" else k: x for k, x in kwargs.items() if x is not None}
        if named.pop("keepdims", False):
            named["keepdim"] = True
        named.pop("device", None)  # a loaded model keeps all its tensors on one device
        named.pop("requires_grad", None)  # the gradient of a new tensor cannot be read

        self._steps.add(name, operation, args, named, results)
        if before is not None:
            self._values[id(result)] = self._values[id(result)]._replace(is_changed=True)
        return result

    def _before_change(self, target: Tensor) -> Tensor:
        """Returns the operand for a tensor that is about to change. It must be the call's own."""
        value = self._value_of(target)
        is_own = value and value.trace is self._trace and value.step and value.step[0] != "detach"
        if self._is_followed(target) and not is_own:
            self._refuse(calls.WRITES)

        # No step writes to an origin, so the model must not read one afterwards.
        part: Any = target
        while (made := self._value_of(part)) and made.step and _native._is_dependent_copy(part):
            part = next(x for x in leaves(made.step[1]) if isinstance(x, Tensor))
            if origin := self._value_of(part):
                self._values[id(part)] = origin._replace(changed_at=user_line())
        _native._end_link(target)
        return target if value else target.clone()

    def _call_of_module(self, function: Any, name: str, args: Any, kwargs: Any) -> Any:
        if name == "forward":
            return self._call_of_layer(function, args, kwargs)
        if name == "training":
            self.reads_mode = self.reads_mode or user_line()
        elif name in ("__setattr__", "register_buffer"):
            replaced = dict(_native._members(args[0])).get(args[1]) if args[1:] else None
            if isinstance(replaced, Tensor):
                self._refuse("replaces a parameter or a buffer. Do that only in training mode")
        elif name in ("frozen", "distance", "state_dict", "product_dist", "backward") or (
            name != "__init__" and any(map(self._is_followed_tensor, leaves([args, kwargs])))
        ):
            self._refuse(
                calls.refusal_of("", name) or f"calls {name}, which {calls.HAS_NO_OPERATION}"
            )
        return function(*args, **kwargs)

    def _call_of_layer(self, function: Any, args: Any, kwargs: Any) -> Any:
        layer, *inputs = args
        returned = function(*args, **kwargs)
        if isinstance(layer, _core.GRU | _core.LSTM):
            self._steps.add_recurrent(layer, inputs, kwargs, [*leaves(returned)])
            return returned

        is_pair = isinstance(layer, _core.MultiheadAttention) and isinstance(returned, tuple)
        result = returned[0] if is_pair else returned
        if not isinstance(result, Tensor):
            self._refuse(
                "calls an opened model whose result is not one Tensor. Ship that one apart"
            )

        if isinstance(layer, _core.RecordedModule):
            inputs = [*flattened(layer, tuple(inputs), kwargs)]
            self._steps.add("forward", "call", [layer, inputs], {}, [result])
            return result

        named = {key: x for key, x in kwargs.items() if key.endswith("lengths") and x is not None}
        inputs += [
            kwargs[k] for k in ("input", "adjacency", "query", "key", "value") if k in kwargs
        ]
        if len(inputs) == 2 and not isinstance(inputs[1], SparseMatrix):
            named["lengths"] = inputs.pop()
        if isinstance(inputs[0], Mask):
            mask, inputs[0] = inputs[0], inputs[0].to_tensor()
            self._add_step("mask.to_tensor", [mask], {}, inputs[:1])
        self._steps.add("forward", "call", [layer, inputs], named, [result])
        return returned

    def _other_call(self, function: Any, called: tuple[str, str], args: Any, kwargs: Any) -> Any:
        owner, name = called
        is_about_self = name in calls.SIZES or name in calls.ALIASES or name == "__iter__"
        value = self._value_of(args[0]) if is_about_self else None
        if name in calls.ALIASES:
            result = function(*args, **kwargs)
            if value is not None:
                self._values[id(result)] = value._replace(kept=result)
            return result
        if name in calls.SIZES:
            return self._size(function(*args), name, value)
        if name == "__iter__" and owner == "Tensor" and not (value and value.depends_on_input):
            return function(*args)  # a weight's row count is fixed, so the loop can be recorded
        shown = f"{owner}.{name}".removeprefix(".").removesuffix(".__init__")
        return self._refuse(
            calls.refusal_of(owner, name) or f"calls {shown}, which {calls.HAS_NO_OPERATION}"
        )

    def _size(self, size: Any, name: str, value: _Value | None) -> Any:
        if value is not None and value.has_selected_size:
            self._refuse(
                "reads the size of what a mask has selected. Use st.where, or reshape by -1"
            )
        if value is None or not value.depends_on_input:
            return size
        trace = value.trace
        sides = [
            Size(length, trace, ("size.of", value.number, axis))
            for axis, length in enumerate(value.kept.shape)
        ]
        if name == "__len__":
            read = [trace.add_size(sides[0].formula), size]
            trace.events.append(Event("len", read, user_line(), instruction=user_instruction()))
            trace.value_count += 1
            trace.hides_sizes = True
            return size
        return tuple(sides) if name == "shape" else sides[name == "cols"]

    # Values and steps.

    def _value_of(self, x: object) -> _Value | None:
        return _look_up(self._values, x)

    def _is_member(self, x: object) -> bool:
        """Whether it is a part of the model, or a sparse matrix whose values are."""
        x = x.values() if isinstance(x, SparseMatrix) else x
        return isinstance(x, Tensor | Module) and key_of(x) in self._paths[id(self.model)]

    def _is_followed(self, x: object) -> bool:
        return self._value_of(x) is not None or self._is_member(x)

    def _is_followed_tensor(self, x: object) -> bool:
        return not isinstance(x, Module) and self._is_followed(x)

    def _is_of_this_trace(self, x: object) -> bool:
        holder = x if isinstance(x, Size) else self._value_of(x)
        return holder is not None and holder.trace is self._trace

    def _make_constant(self, given: Iterable[Any]) -> None:
        """Stops following sizes, and tensors that depend only on sizes and constants. Their traces
        then refuse other sizes."""
        for x in given:
            if isinstance(x, Size):
                x.used()
            elif (value := self._value_of(x)) and value.size_checks is not None:
                for check in sorted(value.size_checks, key=repr):
                    value.trace.add_size(check)
                self._values.pop(id(x) if id(x) in self._values else key_of(x))

    def _add_value(self, x: object, **facts: Any) -> None:
        self._values[id(x)] = _Value(self._trace, self._trace.value_count, x, **facts)
        self._trace.value_count += 1

    def _add_step(self, operation: str, args: Any, named: dict[str, Any], results: Any) -> None:
        parameters = calls.OPERATIONS[operation]
        for name in named.keys() - parameters.keys():
            self._refuse(f"gives {operation} the argument `{name}`, which a file cannot store")
        given = dict(zip((p for p in parameters if p not in named), args, strict=False)) | named
        arguments = [self._operand(given.get(p), types, p) for p, types in parameters.items()]

        # Note what the results depend on.
        operands = list(leaves(given))
        sources = [value for value in map(self._value_of, operands) if value is not None]
        sizes = [x for x in operands if isinstance(x, Size) and x.trace is self._trace]
        checks: list[Any] = [value.size_checks for value in sources]
        checks += [{size.check()} for size in sizes]
        has_weights = operation == "call" or any(map(self._is_member, operands))
        selects = operation.endswith("index") and any(
            isinstance(x, Mask) and self._value_of(x) for x in operands
        )
        facts = {
            "depends_on_input": bool(sizes) or any(value.depends_on_input for value in sources),
            "has_selected_size": selects or any(value.has_selected_size for value in sources),
            "size_checks": None if has_weights or None in checks else frozenset().union(*checks),
            "step": (operation, args, named, results),
        }
        tensors = list(results)
        step = Event(operation, arguments, user_line(), tuple(tensors[0].shape), user_instruction())
        self._trace.events.append(step)
        if operation == "detach" and "value" in arguments[0]:
            self._trace.detached[self._trace.value_count] = arguments[0]["value"]
        for x in tensors:
            self._add_value(x, **facts)

        # Results computed under `no_grad` must have no gradient in the loaded model either.
        for x in tensors:
            if isinstance(x, Tensor) and not _core.is_grad_enabled():
                source = self._followed(x)
                self._trace.events.append(Event("detach", [source], user_line()))
                self._trace.detached[self._trace.value_count] = source["value"]
                self._add_value(x, **facts)
            if isinstance(results, _core.RankResult):
                self._values[key_of(x)] = self._values[id(x)]

    def _output(self, result: Any) -> Any:
        self._make_constant([] if self._is_of_this_trace(result) else [result])
        end = f"the end of {type(self._trace.module).__name__}"
        if type_of(result) is None:
            kind = type(result).__name__
            self._refuse(f"returns a {kind}. Return tensors, or a tuple or dict of them", end)
        if self._value_of(result) is None:
            if not isinstance(result, Tensor):
                self._refuse("returns constant indices, masks or matrices. Leave them out", end)
            result, stored = result.clone(), result
            self._add_step("clone", [stored], {}, [result])
        return self._followed(result)

    # Operands.

    def _operand(self, x: Any, types: list[str], name: str) -> Any:
        """Encodes an argument for a parameter that takes these types."""
        if x is None or x is ...:
            return None if x is None else "..."
        if name == "key":  # only the ellipsis is a word
            types = [kind for kind in types if kind != "word"]
        if isinstance(x, Size) and x.trace is self._trace and "word" not in types:
            if "int" in types or "number" in types:
                return self._trace.add_size(x.formula)
            if "tensor" in types:  # as in `x / x.rows`
                number = Tensor(float(x.value))
                self._add_step("filled", [[], x], {}, [number])
                return self._followed(number)
        if isinstance(x, Module):
            return self._member(x) if self._is_member(x) else self._unregistered_layer(x)
        if isinstance(x, _FIXED_MANIFOLDS):
            settings = _native._layer_settings(_core.ManifoldMap(x, "expmap0"))
            return {"manifold": json.loads(settings)["manifold"]}
        if isinstance(x, slice):
            if any(map(self._is_followed, leaves(x))):
                self._refuse(calls.READS_VALUES)
            return {"slice": [self._operand(bound, ["int"], name) for bound in leaves(x)]}
        if type_of(x) in types:
            return self._followed(x) if self._is_followed(x) else self._constant(x)
        if "tensor" in types and isinstance(x, Mask | IndexTensor):  # as in `x * (x > 0)`
            converted = x.to_tensor()
            self._add_step(f"{type_of(x)}.to_tensor", [x], {}, [converted])
            return self._followed(converted)
        if self._is_followed(x):
            self._refuse(f"gives a tensor for `{name}`, where a file can store only a constant")

        item_types = [kind[1:-1] for kind in types if kind.startswith("[")]
        if item_types and hasattr(x, "__len__"):
            return [self._operand(item, item_types, name) for item in x]
        if any(map(self._is_followed, leaves(x))):
            self._refuse(calls.READS_VALUES)
        return self._plain_operand(_with_numbers(x, Size.used), types)

    def _plain_operand(self, x: Any, types: list[str]) -> Any:
        """Converts a number, a list or an array as the bindings do."""
        is_scalar = not hasattr(x, "__len__") or getattr(x, "ndim", None) == 0
        if "word" in types or "flag" in types:
            return x if "word" in types else bool(x)
        if "number" in types and (is_scalar or "tensor" not in types):
            return float(x) if math.isfinite(x) else str(float(x))
        if "int" in types and is_scalar:
            return int(operator.index(x))

        first = next(leaves(x.tolist() if hasattr(x, "tolist") else _listed(x)), None)
        if "mask" in types and isinstance(first, bool):
            return self._constant(Tensor(x) > 0)
        if "indices" in types and isinstance(first, int | None):
            return self._constant(IndexTensor(x))
        return self._constant(Tensor(float(x) if is_scalar else x))

    def _constant(self, x: Any) -> dict[str, str]:
        if isinstance(x, Tensor) and x.requires_grad:
            self._refuse(
                "uses a tracked tensor that is neither a registered parameter nor computed in this "
                "call, so the file would keep only its values. Empty such a cache before saving, "
                "or use its detach()"
            )
        stored = _native._constant_json(x)
        return {"constant": self._constants.setdefault(stored, stored)}  # one copy for all uses

    def _followed(self, x: Any) -> dict[str, Any]:
        value = self._value_of(x)
        if value is None and isinstance(x, SparseMatrix):  # an attribute whose values are trained
            pattern = x.with_values(Tensor(x.nnz, 1, device=x.device))
            weighted = x.with_values(x.values())
            self._add_step("sparse.with_values", [pattern, x.values()], {}, [weighted])
            return self._followed(weighted)
        if value is None:
            return self._member(x)
        if value.changed_at is not None:
            self._refuse(calls.WRITES, value.changed_at)
        if value.trace is self._trace:
            return {"value": value.number}
        if _look_up(self._earlier, x) is None:
            self._refuse(calls.SHARES)
        self._compute_again(x)
        return self._followed(x)

    def _compute_again(self, cached: Any) -> None:
        """Repeats the steps of a cached result of the weights, so that the file trains them."""
        steps: dict[int, tuple[Any, ...]] = {}  # by the number of a result
        pending = [(cached, True)]
        while pending:
            x, is_at_end = pending.pop()
            value = _look_up(self._earlier, x)
            if value is None or value.number in steps or self._is_of_this_trace(x):
                continue
            if value.step is None or value.is_changed:
                self._refuse(calls.KEEPS_INPUT)

            # A `detach` at the end only keeps the graph out of the cache.
            operation, args, named, results = value.step
            is_at_end = is_at_end and operation in ("detach", "clone")
            steps[value.number] = "clone" if is_at_end else operation, args, named, results
            pending += [(operand, is_at_end) for operand in leaves([args, named])]

        with set_grad_enabled(self._has_gradients):
            for number in sorted(steps):
                self._add_step(*steps[number])

    def _member(self, x: Any) -> dict[str, list[str]]:
        module = self._trace.module
        if id(module) not in self._paths:
            self._paths[id(module)] = _member_paths(module)
        if key_of(x) in self._paths[id(module)]:
            return {"member": self._paths[id(module)][key_of(x)][0]}
        outer = self.outer.setdefault(id(module), {})
        outer.setdefault(key_of(x), self._paths[id(self.model)][key_of(x)][1])
        return {"member": [OUTER_MEMBER, str(list(outer).index(key_of(x)))]}

    def _unregistered_layer(self, layer: Module) -> dict[str, Any]:
        name = type(layer).__name__
        if _native._members(layer) or isinstance(layer, _core.Dropout | _core.RecordedModule):
            self._refuse(
                f"calls a {name} that is no part of the model. Assign it to an attribute in "
                "__init__, or put it into an nn.ModuleList"
            )
        return {"layer": {"class": name, "settings": json.loads(_native._layer_settings(layer))}}
