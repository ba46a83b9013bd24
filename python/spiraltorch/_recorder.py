"""Observes the calls that a model makes to the core, and writes them down as traces.

A tensor is *followed* if it is an input, a parameter, a buffer or computed from one of these. Each
call with such a tensor becomes a step or is refused. All other tensors are constants.
"""

from __future__ import annotations

import json
import math
import numbers
import operator
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, NoReturn

from . import _core
from . import _recorded_calls as calls
from ._core import IndexTensor, Mask, Module, SparseMatrix, Tensor, Unsupported
from ._functions_as_layers import manifold_map
from ._recorded_modules import OUTER_MEMBER
from ._traces import Event, Size, Trace, refusal, user_instruction, user_line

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


def _with_used_sizes(x: Any) -> Any:
    """Replaces each `Size` in the arguments of a call by its number."""
    if isinstance(x, slice):
        return slice(*_with_used_sizes((x.start, x.stop, x.step)))
    if isinstance(x, dict):
        return {key: _with_used_sizes(item) for key, item in x.items()}
    if isinstance(x, list | tuple):
        return (list if isinstance(x, list) else tuple)(map(_with_used_sizes, x))
    return x.used() if isinstance(x, Size) else x


def _key_of(member: Any) -> tuple[bool, int]:
    """Returns a key that identifies a module, or that all handles of one tensor share."""
    is_module = isinstance(member, Module)
    return is_module, id(member) if is_module else _native._handle_identity(member)


def _member_paths(root: Module) -> dict[tuple[bool, int], tuple[list[str], Any]]:
    """Each module and tensor below `root`, with the names that lead to it."""
    found = {}
    pending: list[tuple[list[str], Module]] = [([], root)]
    for path, module in pending:
        for name, member in _native._members(module):
            if name == OUTER_MEMBER or _key_of(member) in found:
                continue
            found[_key_of(member)] = [*path, name], member
            if isinstance(member, Module):
                pending.append(([*path, name], member))
    return found


# The inputs on which a tensor's row count and column count depend. A count that looks constant may
# still depend on one: `x[-3:]` has three rows unless x is short. Traces that use a count must agree
# on these inputs.
_Causes = tuple[frozenset[object], frozenset[object]]


def _may_select_rows(layer: Module) -> bool:
    """Returns whether the layer contains a user-defined `forward`. Such code may select rows
    without this appearing in the caller's trace."""
    return any(
        isinstance(part, _core.RecordedModule)
        or not (is_built_in(part) or manifold_map(part) is not None)
        for part in Module.modules(layer)
    )


class _Value(NamedTuple):
    trace: Trace
    number: int
    kept: Any  # keeps the object alive, so that its id is not reused
    depends_on_input: bool = True
    has_selected_size: bool = False  # its size, or an operand's, depends on a mask
    size_causes: _Causes = frozenset(), frozenset()


class Recorder:
    """Records traces. The core calls its methods `on_call`, `on_layer` and `on_export`."""

    def __init__(self, model: Module) -> None:
        self.model = model
        self.traces: dict[int, list[Trace]] = {}  # keyed by module id
        # For each module, the members of other modules that it uses.
        self.outer: dict[int, dict[tuple[bool, int], Any]] = {}
        self.error: Unsupported | None = None  # the first error, in case `forward` catches it
        self.reads_mode: str | None = None  # the first line that reads `training`
        self._failure: Unsupported | None = None  # raised if `forward` catches a failed call
        self._paths = {id(model): _member_paths(model)}
        self._values: dict[object, _Value] = {}
        self._trace = Trace(None)

    def record(self, arguments: tuple[Any, ...]) -> None:
        """Adds the traces of one call of the model."""
        try:
            if is_built_in(self.model):  # only its Python submodules have traces
                _native._observe(self, self.model, arguments)
            else:
                self._record(self.model, self.model, arguments)
        except Exception as error:
            if self.error is None or self.error is error:
                raise
        finally:
            self._values.clear()
        if refused := self.error or self._failure:
            raise refused

    def on_layer(self, module: Module, x: Tensor) -> Any:
        """Runs a Python module that a built-in container calls, and gives it its own trace."""
        if manifold_map(module) is not None:
            return module.forward(x)
        return self._record(module, module.forward, (_native._new_input(x),))

    def on_export(self, exported: object) -> None:
        """Stores an error for later, because the buffer protocol cannot raise it."""
        if self._is_followed(exported):
            self.error = self.error or refusal(user_line(), calls.LEAVES_LIBRARY)

    def on_call(self, function: Callable[..., Any], args: list[Any], kwargs: dict[str, Any]) -> Any:
        """Makes a call to the core, and records it."""
        if self._trace.module is None:
            return function(*args, **kwargs)
        try:
            return self._observed_call(function, args, kwargs)
        except Exception as error:
            operands = [*filter(self._is_followed_tensor, leaves([args, kwargs]))]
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
        if any(isinstance(x, Size) for x in given):
            if name == "reshape" and self._is_followed(args[0]):
                return self._reshape_by_sizes(function, args, kwargs)
            args, kwargs = _with_used_sizes((args, kwargs))

        is_of_module = isinstance(getattr(_core, owner, None), type) and issubclass(
            getattr(_core, owner), Module
        )
        operation = calls.operation_of(owner, name)
        if owner == "KVCache":
            self._refuse("uses a KVCache of its own. Give the cache to the opened model instead")
        if calls.refusal_of(owner, name) == calls.DRAWS and kwargs.get("seed") is None:
            self._refuse(calls.DRAWS)
        if is_of_module and operation is None:
            return self._call_of_module(function, name, args, kwargs)
        is_fact = name in calls.FACTS and operation is None and owner != "_TensorData"
        if is_fact or not any(map(self._is_followed, given)):
            return function(*args, **kwargs)
        if operation is not None:
            return self._call_of_operation(function, (owner, name), operation, args, kwargs)
        return self._other_call(function, (owner, name), args, kwargs)

    def _record(self, module: Module, forward: Callable[..., Any], arguments: Any) -> Any:
        enclosing, self._trace = self._trace, Trace(module)
        try:
            for x in leaves(arguments):
                self._trace.inputs.append((str(type_of(x)), x.rows, x.cols))
                self._add_value(x)
            result = _native._observe(self, forward, arguments)
            self._trace.output = self._output(result)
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
        result = function(*args, **kwargs)
        if result is NotImplemented:
            return result
        if isinstance(result, numbers.Number):
            self._refuse(calls.READS_VALUES)

        # Reorder and rename the arguments to match the table of operations.
        owner, name = called
        results = [result] if type_of(result) else result
        if name == "__init__":
            results, args = args[:1], args[1:]
        elif name == "__getitem__" and isinstance(args[1], tuple):
            args = [args[0], *args[1]]
        elif owner == "Euclidean":
            args = [_core.Euclidean(), *args]
        elif f"{owner}.{name}" in calls.REFLECTED:
            args = args[::-1]
        if not isinstance(results, list | tuple | _core.RankResult):
            self._refuse(calls.LEAVES_LIBRARY)
        named = {"axis" if k == "dim" else k: x for k, x in kwargs.items() if x is not None}
        named.pop("keepdim", None)  # always true
        if isinstance(result, _core.RankResult):
            named.pop("axis", None)  # always the last axis

        self._add_step(operation, args, named, results)
        return result

    def _reshape_by_sizes(self, function: Any, args: Any, kwargs: Any) -> Any:
        def plain(x: Any) -> Any:
            return x.value if isinstance(x, Size) else x

        result = function(*map(plain, args), **{name: plain(x) for name, x in kwargs.items()})
        self._add_step("reshape", args, kwargs, [result])
        return result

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
        result = function(*args, **kwargs)
        if not isinstance(result, Tensor):
            self._refuse(
                "calls an opened model whose result is not one Tensor. Ship that one apart"
            )

        layer, *inputs = args
        named = {key: x for key, x in kwargs.items() if key.endswith("lengths") and x is not None}
        inputs += [
            kwargs[k] for k in ("input", "adjacency", "query", "key", "value") if k in kwargs
        ]
        if isinstance(layer, _core.RecordedModule):
            inputs = [
                x for given in inputs for x in (given if _native._holds_inputs(given) else [given])
            ]
        elif len(inputs) == 2 and not isinstance(inputs[1], SparseMatrix):
            named["lengths"] = inputs.pop()
        if not isinstance(layer, _core.RecordedModule) and isinstance(inputs[0], Mask):
            mask, inputs[0] = inputs[0], inputs[0].to_tensor()
            self._add_step("mask.to_tensor", [mask], {}, inputs[:1])
        self._add_step("call", [layer, inputs], named, [result])
        return result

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
        trace, tensor = value.trace, {"value": value.number}
        trace.reads_sizes = True
        if name == "__len__":
            if value.number not in trace.lengths:
                trace.lengths[value.number] = trace.add_size(("size.of", tensor, 0))["value"]
            read = [trace.lengths[value.number], size, value.size_causes[0]]
            trace.events.append(Event("len", read, user_line(), instruction=user_instruction()))
            return size
        sides = [
            Size(side, trace, ("size.of", tensor, axis), [side, value.size_causes[axis]])
            for axis, side in enumerate(value.kept.shape())
        ]
        return tuple(sides) if name == "shape" else sides[name == "cols"]

    # Values and steps.

    def _value_of(self, x: object) -> _Value | None:
        """Looks up a recorded value by object id. The parts of a top-k result are new objects on
        each access, so they are looked up by tensor handle."""
        if id(x) in self._values or not isinstance(x, Tensor | IndexTensor):
            return self._values.get(id(x))
        return self._values.get(_key_of(x))

    def _is_member(self, x: object) -> bool:
        return isinstance(x, Tensor | Module) and _key_of(x) in self._paths[id(self.model)]

    def _is_followed(self, x: object) -> bool:
        return self._is_followed_tensor(x) or self._is_member(x)

    def _is_followed_tensor(self, x: object) -> bool:
        if isinstance(x, Module):
            return False
        weights = x.values() if isinstance(x, SparseMatrix) else x
        return self._value_of(x) is not None or self._is_member(weights)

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
        selects = operation == "index" and any(
            isinstance(x, Mask) and self._value_of(x) for x in operands
        )
        facts = {
            "depends_on_input": any(value.depends_on_input for value in sources)
            or any(isinstance(x, Size) for x in operands),
            "has_selected_size": selects or any(value.has_selected_size for value in sources),
            "size_causes": self._size_causes(operation, given, sources),
        }
        tensors = list(results)
        step = Event(operation, arguments, user_line(), tensors[0].shape(), user_instruction())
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
                self._values[_key_of(x)] = self._values[id(x)]

    def _size_causes(self, operation: str, given: dict[str, Any], sources: list[_Value]) -> _Causes:
        """Returns the inputs on which a result's size depends, through operands or the
        operation."""
        rows, cols = ({c for value in sources for c in value.size_causes[axis]} for axis in (0, 1))
        for size in (x for x in given.values() if isinstance(x, Size)):
            rows.update(*(causes for causes in size.sources if isinstance(causes, frozenset)))
        is_index = operation in ("index", "indices.index")
        if operation in calls.MIXES_AXES or (is_index and self._value_of(given.get("cols"))):
            rows, cols = rows | cols, rows | cols

        # A product's column count depends only on its right factor. A reshape may fix the count.
        if operation == "matmul":
            right = self._value_of(given["other"])
            cols = set(right.size_causes[1] if right else ())
        elif operation == "reshape" and type(given.get("cols")) is int and given["cols"] >= 0:
            cols = set()

        # The size of a slice depends on the size of the sliced axis.
        if is_index and (sliced := self._value_of(given["input"])):
            for causes, name, size in zip(
                (rows, cols), ("rows", "cols"), sliced.kept.shape(), strict=True
            ):
                if isinstance(given.get(name), slice) and given[name] != slice(None):
                    causes.add((sliced.number, size))

        # The row count has an unknown cause. A new object() ensures that no two traces agree on it.
        if self._is_followed(given.get("groups")) or (
            operation == "call" and _may_select_rows(given["layer"])
        ):
            rows.add(object())
        return frozenset(rows), frozenset(cols)

    def _output(self, result: Any) -> Any:
        if isinstance(result, dict) and all(isinstance(key, str) for key in result):
            return {"dict": {key: self._output(item) for key, item in result.items()}}
        if isinstance(result, list | tuple | _core.RankResult):
            return {"list" if isinstance(result, list) else "tuple": [*map(self._output, result)]}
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
        if x is None:
            return None
        if isinstance(x, Size):
            return self._trace.add_size(x.formula) if x.trace is self._trace else x.used()
        if isinstance(x, Module):
            return self._member(x) if self._is_member(x) else self._unregistered_layer(x)
        if type(x) in _FIXED_MANIFOLDS:
            settings = _native._layer_settings(_core.ManifoldMap(x, "expmap0"))
            return {"manifold": json.loads(settings)["manifold"]}
        if isinstance(x, slice):
            return {"slice": [n if n is None else self._integer(n) for n in leaves(x)]}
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
        return self._plain_operand(x, types)

    def _plain_operand(self, x: Any, types: list[str]) -> Any:
        """Converts a number, a list or an array as the bindings do."""
        is_scalar = not hasattr(x, "__len__") or getattr(x, "ndim", None) == 0
        if "word" in types or "flag" in types:
            return x if "word" in types else bool(x)
        if "number" in types and (is_scalar or "tensor" not in types):
            return float(x) if math.isfinite(x) else str(float(x))
        if "int" in types and is_scalar:
            return self._integer(x)

        first = next(leaves(x.tolist() if hasattr(x, "tolist") else x), None)
        if "mask" in types and isinstance(first, bool):
            flags = Tensor(x) > 0
            is_flat = not hasattr(next(iter(x)), "__len__")  # a 1-D mask selects rows
            return self._constant(Tensor(x).T > 0 if is_flat else flags)
        if "indices" in types and isinstance(first, int):
            return self._constant(IndexTensor(x))
        tensor = Tensor.full(1, 1, float(x)) if is_scalar else Tensor(x)
        is_column = "number" in types and tensor.rows == 1  # one number for each row
        return self._constant(tensor.T if is_column else tensor)

    def _integer(self, x: Any) -> int:
        if self._is_followed(x):
            self._refuse(calls.READS_VALUES)
        return int(operator.index(x))

    def _constant(self, x: object) -> dict[str, str]:
        return {"constant": _native._constant_json(x)}

    def _followed(self, x: Any) -> dict[str, Any]:
        value = self._value_of(x)
        if value is None and isinstance(x, SparseMatrix):  # an attribute whose values are trained
            pattern = x.with_values(Tensor(x.nnz, 1, device=x.device))
            weighted = x.with_values(x.values())
            self._add_step("sparse.with_values", [pattern, x.values()], {}, [weighted])
            return self._followed(weighted)
        if value is None:
            return self._member(x)
        if value.trace is not self._trace:
            self._refuse(
                "shares a tensor between a layer of a Sequential, Residual or Packed and the code "
                "around that container. Call the layers one by one, and pass the tensor on"
            )
        return {"value": value.number}

    def _member(self, x: Any) -> dict[str, list[str]]:
        module = self._trace.module
        if id(module) not in self._paths:
            self._paths[id(module)] = _member_paths(module)
        if _key_of(x) in self._paths[id(module)]:
            return {"member": self._paths[id(module)][_key_of(x)][0]}
        outer = self.outer.setdefault(id(module), {})
        outer.setdefault(_key_of(x), self._paths[id(self.model)][_key_of(x)][1])
        return {"member": [OUTER_MEMBER, str(list(outer).index(_key_of(x)))]}

    def _unregistered_layer(self, layer: Module) -> dict[str, Any]:
        name = type(layer).__name__
        if _native._members(layer) or isinstance(layer, _core.Dropout | _core.RecordedModule):
            self._refuse(
                f"calls a {name} that is no part of the model. Assign it to an attribute in "
                "__init__, or put it into an nn.ModuleList"
            )
        return {"layer": {"class": name, "settings": json.loads(_native._layer_settings(layer))}}
