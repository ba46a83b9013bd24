"""How modules, losses, optimisers, schedules and settings are copied and pickled.

A pickle holds what the constructors take, by name, and the numbers: later releases understand both.
"""

from __future__ import annotations

from . import _core
from ._core import (  # type: ignore[attr-defined]
    _handle_identity,
    _is_mode_default,
    _layer_settings,
    _members,
    _own_buffers,
    _parameter_identity,
    _ReadLock,
    _replace_module,
    _set_is_flat,
    _set_is_mode_default,
)

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from ast import expr
    from typing import Any, NoReturn, TypeVar
    from weakref import WeakValueDictionary

    from ._core import DataLoader, Module, Optimizer, Parameter, TableModel

    T = TypeVar("T")

# For each class, the attributes that return its constructor's arguments.
_ARGUMENTS = {
    "Euclidean": (),
    "LanguageWaveEncoder": ("curvature", "temperature"),
    "OpenTopos": ("curvature", "tolerance", "saturation", "max_depth", "max_volume"),
}
_PLAN = ("total_steps", "base_radius", "radial_growth", "base_height", "meso_gain", "micro_gain")
# Layers that are built from given modules, and layers that create their own submodules.
_CONTAINERS = (_core.Sequential, _core.ModuleList, _core.Residual, _core.Packed, _core.TiedLinear)
_TRANSFORMERS = (_core.MultiheadAttention, _core.TransformerBlock, _core.GatedFeedForward)
_COMPOSITES = (*_TRANSFORMERS, _core.Conv1d, _core.GRU, _core.LSTM)
# Layers whose Poincaré balls may be modules that are shared with other layers.
_WITH_BALLS = (_core.HyperbolicGraphConv, _core.HyperbolicGraphAttention)
_BATCH_NORMS = (_core.BatchNorm, _core.PoincareBatchNorm)

# For each class that cannot be copied or pickled, the reason and what to do instead.
_REASONS = {
    "Communicator": "it belongs to this process: each rank gets its own from dist.init()",
    "DataIterator": "an epoch that is under way can't leave its process: iterate the loader there",
    "KVCache": "a cache belongs to one module of this process: fill a new one from the text",
    "ModuleTrainer": "trainer.checkpoint(path) saves a training run, and resume(path) continues it",
    "PathReport": "keep its text, report.json()",
    "ShardedEmbedding": "embedding.save(folder) stores it, and gather() gives one to pickle",
    "ShardedHierarchy": "its ranks hold it together: read its files again",
    "TableFit": "pickle its model and its report",
    "SpiralSession": "a session holds a device of this process: make one there with its settings",
}


_representatives: dict[str, WeakValueDictionary[int, Any]] = {}


def _representative(kind: str, identity: int, candidate: T) -> T:
    """Returns the first candidate of this kind and identity that is still alive."""
    if kind not in _representatives:
        from weakref import WeakValueDictionary  # importing it is slow

        _representatives.setdefault(kind, WeakValueDictionary())
    first: T = _representatives[kind].setdefault(identity, candidate)
    return first


def _one_handle(parameter: Parameter) -> Parameter:
    """One parameter can have many Python handles. Copying and pickling use a single one, which
    preserves sharing between layers, and between a model and its optimiser."""
    return _representative("parameter", _parameter_identity(parameter), parameter)


def _same(thing: T) -> T:
    return thing


def _reduce_parameter(self: Parameter, protocol: int) -> Any:
    handle = _one_handle(self)
    return object.__reduce_ex__(self, protocol) if handle is self else (_same, (handle,))


_copy_own_values = _core.Parameter.__deepcopy__


def _copy_parameter(self: Parameter, memo: Any) -> Any:
    import copy

    handle = _one_handle(self)
    return _copy_own_values(self, memo) if handle is self else copy.deepcopy(handle, memo)


class _Buffer:
    """Represents all handles of one buffer, so that modules that share it also share its copy."""

    def __init__(self, tensor: _core.Tensor) -> None:
        self.tensor = tensor

    def __deepcopy__(self, memo: Any) -> _Buffer:
        import copy

        return _Buffer(copy.deepcopy(self.tensor, memo))

    def __setstate__(self, state: dict[str, Any]) -> None:
        """Moves the buffer, with all its handles, to the device of unpickled parameters."""
        holder: Any = _core.Sequential()
        holder.register_buffer("buffer", state["tensor"])
        holder._move_buffers(_core.Tensor(1, 1))
        self.tensor = state["tensor"]


def _one_buffer(tensor: _core.Tensor) -> _Buffer:
    return _representative("buffer", _handle_identity(tensor), _Buffer(tensor))


class _EndOfCopy:
    """Keeps other threads from changing a model while it is copied or pickled, which goes on after
    `__reduce_ex__` has returned. This is the last object of the model's state, so its own turn
    releases the lock. Its copy is None."""

    def __init__(self, model: Module) -> None:
        self.lock = _ReadLock(model)

    def __reduce__(self) -> tuple[Any, ...]:
        self.lock.release()
        return _same, (None,)


def _reduce_module(self: Module, protocol: int) -> Any:
    end = _EndOfCopy(self)
    reduced = object.__reduce_ex__(self, protocol)
    kind: Any = type(self)
    if kind.__setstate__ is not _set_module_state or not isinstance(reduced, tuple):
        return reduced
    if len(reduced) < 3 or not isinstance(reduced[2], dict):
        return reduced
    return (*reduced[:2], {**reduced[2], "end": end}, *reduced[3:])


def _value(node: expr) -> Any:
    """Evaluates an argument of a repr: a literal, or another constructor call."""
    import ast

    if not isinstance(node, ast.Call):
        return ast.literal_eval(node)
    options = {str(option.arg): _value(option.value) for option in node.keywords}
    return getattr(_core, ast.unparse(node.func))(*map(_value, node.args), **options)


def _arguments(thing: Any) -> tuple[list[Any], dict[str, Any]]:
    """The constructor arguments that recreate a loss or a scheduler, parsed from its repr."""
    import ast

    call: Any = ast.parse(repr(thing), mode="eval").body
    options = {option.arg: _value(option.value) for option in call.keywords}
    return [_value(argument) for argument in call.args], options


# Stored pickles refer to this module and to the factory functions below by name: do not rename.
def _make(name: str, arguments: list[Any], options: dict[str, Any]) -> Any:
    """Constructs an object of the core. Layers skip initialisation, as the state has the
    weights."""
    with _core.skip_init():
        out = getattr(_core, name)(*arguments, **{k: v for k, v in options.items() if k != "flat"})
    if isinstance(out, _core.Module):  # pickles up to 0.14.0 lack the setting
        _set_is_flat(out, options.get("flat", True))
    return out


def _reduce_by_text(self: Any) -> tuple[Any, ...]:
    return _make, (type(self).__name__, *_arguments(self))


def _reduce_by_attributes(self: Any) -> tuple[Any, ...]:
    name = type(self).__name__
    values = (getattr(self, argument) for argument in _ARGUMENTS[name])
    return _make, (name, [value() if callable(value) else value for value in values], {})


def _make_blank(name: str) -> Any:
    """Constructs an empty object of the core, whose state is set afterwards."""
    kind = getattr(_core, name)
    return kind.__new__(kind)


def _reduce_by_state(self: Any) -> tuple[Any, ...]:
    return _make_blank, (type(self).__name__,), self.__getstate__()


def _object_arguments(layer: Module) -> dict[str, Any]:
    """The arguments of a layer's constructor that are objects, which a copy may share."""
    if isinstance(layer, _core.Sequential):
        return {"layers": list(layer)}
    if isinstance(layer, _core.ModuleList):
        return {"modules": list(layer)}
    if isinstance(layer, _core.Residual | _core.Packed):
        return {"module": layer.module}
    if isinstance(layer, _core.TiedLinear):
        return {"embedding": layer.embedding}
    if isinstance(layer, _WITH_BALLS):
        return {"ball": layer.ball, "output_ball": layer.output_ball}
    if isinstance(layer, _core.ZSpaceProjector):
        return {"topos": layer.topos(), "encoder": layer.text_encoder()}
    return {}


def _reduce_layer(self: Module) -> tuple[Any, ...]:
    """Pickles a layer by the settings that a model file stores. Settings with a dot in their name
    describe an object, which is pickled itself instead."""
    import json

    settings = json.loads(_layer_settings(self))
    options = {name: value for name, value in settings.items() if "." not in name}
    options |= _object_arguments(self)
    return _make, (type(self).__name__, [], options), _core.Module.__getstate__(self)


def _module_state(self: Module) -> dict[str, Any]:
    native = type(self).__module__ == _core.__name__ and type(self) is not _core.Module
    holds = isinstance(self, _CONTAINERS + _COMPOSITES)
    own = self.named_parameters() if native and not holds else []
    if isinstance(self, _WITH_BALLS):  # each ball saves its own curvature
        own = [pair for pair in own if not pair[0].endswith("::log_curvature")]
    attributes = getattr(self, "__dict__", {})
    state: dict[str, Any] = {
        "training": self.training,
        "metadata": self.metadata(),
        # Prefer the attribute, since lists or other modules may refer to that same object.
        "buffers": {name: _one_buffer(attributes.get(name, x)) for name, x in _own_buffers(self)},
        "parameters": {name: _one_handle(parameter) for name, parameter in own},
    }
    if _is_mode_default(self):
        state["is_mode_default"] = True
    if isinstance(self, _COMPOSITES):
        state["modules"] = {name: x for name, x in _members(self) if isinstance(x, _core.Module)}
    if not native:
        # Keep the order of registration: a member that replaced None was registered later.
        places = {name: place for place, (name, _) in enumerate(_members(self))}
        state["attributes"] = {
            name: _one_handle(value) if isinstance(value, _core.Parameter) else value
            for name, value in sorted(attributes.items(), key=lambda item: places.get(item[0], -1))
            if name not in state["buffers"]
        }
    return state


def _set_module_state(self: Module, state: dict[str, Any]) -> None:
    if "attributes" in state:
        _core.Module.__init__(self)
    for name, value in state.get("attributes", {}).items():
        _core.Module.__setattr__(self, name, value)
    for name, part in state.get("modules", {}).items():
        _replace_module(self, name, part)
    # Pickles from before 0.14.0 hold the states of a transformer layer's parts.
    for part, own in zip(self.children(), state.get("parts", ()), strict=False):
        _set_module_state(part, own)
    for name, parameter in state["parameters"].items():
        _core.Module.share_parameter(self, name, parameter)
    for name, buffer in state["buffers"].items():
        # Pickles from before 0.9.0 hold the tensor itself.
        tensor = buffer.tensor if isinstance(buffer, _Buffer) else buffer
        _core.Module.register_buffer(self, name, tensor)
    # Batch norms from before 0.15.0 have no count, which loading their statistics supplies.
    if isinstance(self, _BATCH_NORMS) and "num_batches_tracked" not in state["buffers"]:
        self._move_buffers(self.running_mean)  # type: ignore[union-attr]
        self.load_state_dict({"running_mean": self.running_mean.clone()}, strict=False)
    for key, text in state["metadata"].items():
        _core.Module.set_metadata(self, key, text)
    modes = _modes_of(self)
    modes[0] = state["training"], state.get("is_mode_default", False)
    _set_modes(self, modes)


def _modes_of(model: Module) -> list[tuple[bool, bool]]:
    return [(module.training, _is_mode_default(module)) for module in model.modules()]


def _set_modes(model: Module, modes: list[tuple[bool, bool]]) -> None:
    """Restores each module's mode, parents first, because `train` also sets the submodules."""
    for module, (training, is_default) in zip(model.modules(), modes, strict=True):
        if module.training != training:
            module.train(training)
        _set_is_mode_default(module, is_default)


def _make_optimizer(
    kind: type[Optimizer], native: str, groups: list[dict[str, Any]], state: dict[str, Any]
) -> Optimizer:
    """Bypasses a subclass's constructor, whose arguments are unknown."""
    out = kind.__new__(kind)
    getattr(_core, native).__init__(out, groups)
    out.load_state_dict(state)
    return out


def _reduce_optimizer(self: Optimizer) -> tuple[Any, ...]:
    kind = type(self)
    native = next(base for base in kind.__mro__ if base.__module__ == _core.__name__)
    groups = [
        {
            # The learning rate is stored in the state.
            **{key: value for key, value in group.items() if key != "lr"},
            "params": [_one_handle(parameter) for parameter in group["params"]],
        }
        for group in self.param_groups
    ]
    attributes = vars(self) if hasattr(self, "__dict__") else None
    return _make_optimizer, (kind, native.__name__, groups, self.state_dict()), attributes or None


def _make_scheduler(name: str, arguments: list[Any], options: dict[str, Any], state: Any) -> Any:
    """Rebuilds a scheduler at its saved step, without an optimiser."""
    out = getattr(_core, name)(*arguments, **options)
    out.load_state_dict(state)
    return out


def _reduce_scheduler(self: Any) -> tuple[Any, ...]:
    state = {**self.state_dict(), "base_rates": []}
    return _make_scheduler, (type(self).__name__, *_arguments(self), state)


def _file_bytes(thing: Any) -> bytes:
    """The content of the file that an object's `save` writes."""
    import pathlib
    import tempfile

    with tempfile.TemporaryDirectory() as folder:
        thing.save(path := pathlib.Path(folder, "pickle"))
        return path.read_bytes()


def _from_file_bytes(name: str, method: str, content: bytes) -> Any:
    import pathlib
    import tempfile

    with tempfile.TemporaryDirectory() as folder:
        (path := pathlib.Path(folder, "pickle")).write_bytes(content)
        return getattr(getattr(_core, name), method)(path)


def _reduce_semantic_index(self: _core.SemanticIndex) -> tuple[Any, ...]:
    return _from_file_bytes, ("SemanticIndex", "load", _file_bytes(self))


def _copy_semantic_index(self: _core.SemanticIndex, memo: Any = None) -> _core.SemanticIndex:
    """Returns the index itself, which is immutable. This preserves its encoder's device."""
    return self


def _make_table_model(
    content: bytes,
    parts: list[Any] | None = None,
    modes: list[tuple[bool, bool]] | None = None,
    _end: None = None,
) -> TableModel:
    """Rebuilds a model from the bytes of its file. `parts` holds each module's mode and its own
    parameters, which a copied optimiser shares. Pickles of earlier releases have no `parts`."""
    model = _from_file_bytes("TableModel", "open", content)
    if parts is not None:
        for module, (training, parameters) in zip(model.modules(), parts, strict=True):
            module.train(training)
            for name, parameter in parameters.items():
                module.share_parameter(name, parameter)
        model._move_buffers(model.parameters()[0])
    if modes is not None:
        _set_modes(model, modes)
    return model  # type: ignore[no-any-return]


def _layer_parameters(module: Module) -> dict[str, Parameter]:
    own = [] if module.children() else module.named_parameters()
    return {name: _one_handle(parameter) for name, parameter in own}


def _reduce_table_model(self: TableModel) -> tuple[Any, ...]:
    end = _EndOfCopy(self)
    parts = [(module.training, _layer_parameters(module)) for module in self.modules()]
    return _make_table_model, (_file_bytes(self), parts, _modes_of(self), end)


def _copy_table_model(self: TableModel) -> TableModel:
    """Copies the weights too, unlike the shallow copies of other modules."""
    import copy

    return copy.deepcopy(self)


def _reduce_plan(self: _core.SoT3DPlan) -> tuple[Any, ...]:
    return _make, ("generate_plan", [], {key: getattr(self, key) for key in (*_PLAN, "spacing")})


def _reduce_canvas(self: _core.Canvas) -> tuple[Any, ...]:
    return _make, ("Canvas", [_core.Tensor.__copy__(self), self.spiral, self.curvature()], {})


def _copy_canvas(self: _core.Canvas, memo: Any) -> _core.Canvas:
    return _core.Canvas(_core.Tensor.__deepcopy__(self, memo), self.spiral, self.curvature())


def _make_biome(topos: _core.OpenTopos, points: bool, shoots: list[Any]) -> _core.TensorBiome:
    biome = _core.TensorBiome(topos, points)
    for label, tensor, weight in shoots:
        biome.absorb_weighted(label, tensor, weight)
    return biome


def _reduce_biome(self: _core.TensorBiome) -> tuple[Any, ...]:
    shoots = list(zip(self.labels(), self.shoots(), self.weights(), strict=True))
    return _make_biome, (self.topos(), self.points(), shoots)


def _make_mask(ones: _core.Tensor) -> _core.Mask:
    return ones > 0


def _reduce_mask(self: _core.Mask) -> tuple[Any, ...]:
    return _make_mask, (self.to_tensor(),)


def _copy_loader(self: DataLoader, memo: Any = None) -> DataLoader:
    """Returns a loader of the same samples with its own epoch counter."""
    out = self.prefetch(self.prefetch_depth)
    out.set_epoch(self.epoch)
    return out


def _refuse(self: Any) -> NoReturn:
    name = type(self).__name__
    why = _REASONS.get(name, "it cannot be stored: keep what it was made from")
    raise TypeError(f"[pickle] {name}: {why}")


def _says_itself(thing: type) -> bool:
    return any(
        method in vars(base)
        for base in thing.__mro__[:-1]
        for method in ("__getstate__", "__reduce__", "__reduce_ex__")
    )


def install() -> None:
    """Adds the copy and pickle methods to the core's classes, except where C++ defines them."""
    core: Any = _core
    core.Module.__reduce_ex__ = _reduce_module
    core.Module.__getstate__ = _module_state
    core.Module.__setstate__ = _set_module_state
    core.Parameter.__reduce_ex__ = _reduce_parameter
    core.Parameter.__deepcopy__ = _copy_parameter
    core.Optimizer.__reduce__ = _reduce_optimizer
    core.Scheduler.__reduce__ = _reduce_scheduler
    core.Loss.__reduce__ = _reduce_by_text
    core.TableModel.__reduce__ = _reduce_table_model
    core.TableModel.__copy__ = _copy_table_model
    core.SemanticIndex.__reduce__ = _reduce_semantic_index
    core.SemanticIndex.__copy__ = core.SemanticIndex.__deepcopy__ = _copy_semantic_index
    core.NgramEncoder.__reduce__ = _reduce_by_state  # its base class cannot be pickled
    core.SentenceEncoder.__reduce__ = _reduce_by_state
    core.SoT3DPlan.__reduce__ = _reduce_plan
    core.Canvas.__reduce__ = _reduce_canvas
    core.Canvas.__deepcopy__ = _copy_canvas
    core.TensorBiome.__reduce__ = _reduce_biome
    core.Mask.__reduce__ = _reduce_mask
    core.DataLoader.__copy__ = core.DataLoader.__deepcopy__ = _copy_loader
    for name, thing in list(vars(core).items()):
        if isinstance(thing, type) and thing is not core.Module and "__reduce__" not in vars(thing):
            _complete(name, thing)


def _complete(name: str, thing: Any) -> None:
    if issubclass(thing, _core.Module):
        thing.__reduce__ = _reduce_layer
    elif name in _ARGUMENTS:
        thing.__reduce__ = _reduce_by_attributes
    elif not _says_itself(thing):
        thing.__reduce__ = _refuse
