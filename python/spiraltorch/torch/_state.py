"""Weights of this library's modules under PyTorch's names and in its layouts."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, NamedTuple

import torch

from .. import _core, nn
from .._core import _members, _parameter_identity  # type: ignore[attr-defined]
from .._recorded_modules import OUTER_MEMBER
from ._curvature import FIXED_CURVATURE
from ._embedding import NAMES_CHECKSUM
from ._manifolds import PoincareBall
from ._offsets import bias_of, offset_of

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

# Layers whose matrix PyTorch stores transposed, as (outputs, inputs).
_TURNED = {"Linear", "LorentzLinear", "LorentzMLR", "PoincareFC", "PoincareLinear", "PoincareMLR"}
_TURNED |= {"HyperbolicHead"}
# Layers whose counterparts in `spiraltorch.torch` have their curvature in their state.
_WITH_MANIFOLD = {"LorentzLinear", "LorentzMLR", "PoincareEmbedding", "PoincareFC", "PoincareMLR"}
_WITH_MANIFOLD |= {"HyperbolicHead", "PoincareBatchNorm"}
_CONVOLUTIONS = nn.Conv2d, nn.ConvTranspose2d
# The buffers of a native `HyperbolicHead`, which its counterpart lacks, and their neutral values.
_NEUTRAL = {"::input_mean": 0, "::input_scale": 1, "::output_mean": 0, "::output_scale": 1}
_SCALING = tuple(_NEUTRAL)


class _Place(NamedTuple):
    """A parameter or buffer under PyTorch's name."""

    name: str
    value: _core.Tensor
    is_turned: bool = False
    is_vector: bool = False
    curvature: float | None = None  # the layer's fixed curvature, if it has one
    has_manifold: bool = False  # whether the PyTorch layer loads `curvature`
    kernel_size: tuple[int, ...] | None = None  # of a convolution's weight
    head: Any = None  # the `HyperbolicHead` whose offset this is

    @property
    def manifold_name(self) -> str:
        return f"{self.name[: self.name.rfind('.') + 1]}manifold"

    def to_torch(self) -> torch.Tensor:
        tensor = torch.from_dlpack(self.value.detach().to("cpu").clone())
        if self.is_vector:
            tensor = tensor[0]
        if self.kernel_size:
            filters = tensor.view(*self.kernel_size, -1, tensor.shape[1])
            return filters.movedim((-1, -2), (0, 1)).contiguous()
        return tensor.mT.contiguous() if self.is_turned else tensor

    def from_torch(self, given: Any) -> _core.Tensor:
        tensor = torch.as_tensor(given).detach().to("cpu", torch.float32)
        if self.is_vector and tensor.ndim == 1:
            tensor = tensor[None]
        if self.kernel_size:
            if tensor.shape[2:] != self.kernel_size:
                raise _core.InvalidArgument(
                    f"[state_from_torch] {self.name!r}: got the shape {tuple(tensor.shape)}, "
                    f"expected filters of the size {self.kernel_size}"
                )
            tensor = tensor.movedim((0, 1), (-1, -2)).flatten(0, -2).contiguous()
        return _core.Tensor.from_array((tensor.mT if self.is_turned else tensor).clone())


def _layer_places(layer: nn.Module, prefix: str) -> Iterator[_Place]:
    """Yields a native layer's own parameters, which are named like "layer::weight"."""
    is_turned = type(layer).__name__ in _TURNED
    has_twin = type(layer).__name__ in _WITH_MANIFOLD
    curvature = getattr(layer, "curvature", lambda: None)()
    fixed = curvature if isinstance(curvature, float) else None
    of_children = {_parameter_identity(x) for child in layer.children() for x in child.parameters()}
    for name, parameter in layer.named_parameters():
        if _parameter_identity(parameter) in of_children:
            continue
        short = name.rpartition("::")[2]
        is_norm = isinstance(layer, nn.LayerNorm | nn.RMSNorm | nn.BatchNorm)
        is_matrix = short.endswith("weight") and not is_norm
        is_vector = not is_matrix and parameter.shape[0] == 1
        place = _Place(
            prefix + short, parameter, is_matrix and is_turned, is_vector, fixed, has_twin
        )
        if is_matrix and isinstance(layer, _CONVOLUTIONS):
            place = place._replace(kernel_size=layer.kernel_size)
        if short == "offset" and isinstance(layer, nn.HyperbolicHead):
            place = place._replace(head=layer)
        yield place


def _check_flattening(operation: str, model: nn.Module) -> None:
    """Refuses a matrix that may read images in another order of columns than PyTorch's."""
    layers = model.modules()
    convolutions = [layer for layer in layers if isinstance(layer, _CONVOLUTIONS)]
    is_fed = bool(convolutions) or any(isinstance(layer, nn.Embedding) for layer in layers)
    if not is_fed and any(isinstance(x, nn.Flatten) and not x.input_shape for x in layers):
        raise _core.InvalidArgument(
            f"[{operation}] a Flatten of the model's input cannot tell whether the channels come "
            "first or last: give it input_shape=(height, width, channels)"
        )

    # A Flatten reorders the result of a Conv1d only if its input_shape names the channels.
    has_sequences = any(isinstance(layer, nn.Conv1d) for layer in layers)
    flattens = [
        x for x in layers if isinstance(x, nn.Flatten) and (x.input_shape or not has_sequences)
    ]
    spelling = "nn.Flatten(input_shape=(1, length, channels))" if has_sequences else "nn.Flatten()"

    # Only a Sequential shows the order in which layers are called.
    own_classes = [x for x in layers if type(x).__module__ != _core.__name__]
    own_classes += [x for x in layers if isinstance(x, nn.RecordedModule)]
    if any(part in flattens for x in own_classes for part in x.children()):
        return
    channels = convolutions[-1].out_channels if convolutions and model in own_classes else 1
    widths: set[int] = set()  # of the features that have no order to get wrong
    is_pooled = False
    for layer in layers:
        if isinstance(layer, _CONVOLUTIONS):
            channels, widths, is_pooled = layer.out_channels, set(), False
        elif layer in flattens:
            channels = 1
        elif isinstance(layer, nn.GlobalAvgPool2d):
            is_pooled = True
        elif type(layer).__name__ in _TURNED:
            inputs, outputs = layer.parameters()[0].shape
            if 1 < channels < inputs and inputs not in widths and not is_pooled:
                raise _core.InvalidArgument(
                    f"[{operation}] PyTorch flattens images with their channels first: put "
                    f"{spelling} before the layer with {inputs} inputs, in place of a reshape"
                )
            widths.add(outputs)
            is_pooled = False


def _named_children(model: nn.Module) -> Iterator[tuple[str, nn.Module]]:
    """Yields the children of a native model that have parameters. A parameter's name begins with
    the name of its child module."""
    names = {_parameter_identity(value): name for name, value in model.named_parameters()}
    for child in model.children():
        if parameters := child.parameters():
            yield names[_parameter_identity(parameters[0])].partition(".")[0], child


def _places(module: nn.Module, prefix: str = "") -> Iterator[_Place]:
    is_recorded = isinstance(module, nn.RecordedModule)
    is_native = type(module).__module__ == _core.__name__ and not is_recorded
    if isinstance(module, nn.Sequential | nn.ModuleList):
        for number, part in enumerate(module):
            yield from _places(part, f"{prefix}{number}.")
    elif isinstance(module, nn.Packed | nn.Residual):
        yield from _places(module.module, f"{prefix}module.")
    elif isinstance(module, nn.MultiheadAttention):
        yield from _places(module.in_proj, f"{prefix}in_proj_")
        yield from _places(module.out_proj, f"{prefix}out_proj.")
    elif isinstance(module, nn.GRU | nn.LSTM):
        for name, part in _members(module):
            yield from (x._replace(name=f"{x.name}_{name}") for x in _places(part, prefix))
    elif isinstance(module, nn.Conv1d):
        for x in _places(module.children()[0], prefix):
            yield x._replace(kernel_size=x.kernel_size and x.kernel_size[1:])
    elif is_native:
        yield from _layer_places(module, prefix)
        for name, child in _named_children(module):
            yield from _places(child, f"{prefix}{name}.")
    else:
        for name, value in _members(module) if is_recorded else vars(module).items():
            if isinstance(value, nn.Module) and name != OUTER_MEMBER:
                yield from _places(value, f"{prefix}{name}.")
            elif isinstance(value, nn.Parameter):
                curvature = getattr(value.manifold, "curvature", lambda: None)()
                yield _Place(prefix + name, value, curvature=curvature)
    for name, buffer in module.named_buffers():
        # PyTorch's count of batches has no effect on the statistics, so it is not converted.
        if "." not in name and name != "num_batches_tracked" and not name.endswith(_SCALING):
            yield _Place(prefix + name, buffer, is_vector=isinstance(module, nn.BatchNorm))


def _neutral_scaling(module: nn.Module) -> dict[str, _core.Tensor]:
    """Returns the values with which the buffers of the module's heads have no effect."""
    return {
        name: _core.Tensor.ones(*buffer.shape) * value
        for name, buffer in module.named_buffers()
        for end, value in _NEUTRAL.items()
        if name.endswith(end)
    }


def _check_scaling(module: nn.Module) -> None:
    buffers = dict(module.named_buffers())
    for name, neutral in _neutral_scaling(module).items():
        if buffers[name].data() != neutral.data():
            raise _core.InvalidArgument(
                f"[state_to_torch] the default step has set the buffer {name!r}, which PyTorch's "
                "HyperbolicHead lacks. Standardise the data yourself, and train with an optimizer"
            )


def _check_curvatures(places: Mapping[str, _Place], state: Mapping[str, Any]) -> None:
    """Refuses a state with another curvature, because a native layer keeps its own. Up to 0.14.0,
    `state_to_torch` put the curvatures into the metadata."""
    own = {
        place.manifold_name: place.curvature
        for place in places.values()
        if place.curvature is not None
    }
    metadata = getattr(state, "_metadata", None) or {}
    for name in sorted(own):
        key = f"{name}.{FIXED_CURVATURE}"
        given = state.get(key, metadata.get(name, {}).get(FIXED_CURVATURE, own[name]))
        if not math.isclose(stored := float(given), own[name], rel_tol=1e-6):
            raise _core.InvalidArgument(
                f"[state_from_torch] {key!r} is {stored:g}, but the module has the curvature "
                f"{own[name]:g}: make the module with the stored one"
            )


def _batch_norms(places: Mapping[str, _Place]) -> dict[str, PoincareBall]:
    """Maps the prefix of each `PoincareBatchNorm` to its ball. Its bias is a point."""
    found = {}
    for name, place in places.items():
        ball = getattr(place.value, "manifold", None)
        prefix = name.removesuffix("bias")
        if f"{prefix}running_variance" in places and isinstance(ball, _core.PoincareBall):
            found[prefix] = PoincareBall(ball.curvature(), rim=ball.rim())
    return found


def _convert_batch_norms(places: Mapping[str, _Place], state: dict[str, Any]) -> None:
    """Gives the batch norms of `spiraltorch.torch.nn` the native names, shapes and points."""
    for prefix, ball in _batch_norms(places).items():
        keys = [prefix + key for key in ("weight", "bias", "running_mean", "running_var")]
        if all(key in state for key in keys):
            weight, bias, mean, variance = (torch.as_tensor(state.pop(key))[None] for key in keys)
            native = weight, ball.expmap0(bias), ball.expmap0(mean), variance
            state.update(zip((*keys[:3], f"{prefix}running_variance"), native, strict=True))


def _convert_heads(
    places: Mapping[str, _Place], state: dict[str, Any], source: str, target: str, convert: Any
) -> None:
    """Converts between the offsets of native heads and the biases of their counterparts."""
    for name, place in places.items():
        prefix = name.removesuffix("offset")
        keys = [prefix + key for key in ("weight", "unclipped_weight") if prefix + key in state]
        if place.head is None or prefix + source not in state or not keys:
            continue
        weight, position = (
            torch.as_tensor(x) for x in (state[keys[0]], state.pop(prefix + source))
        )
        if position.shape == weight.shape[:-1]:  # the load refuses other shapes
            unit = (-place.head.curvature() / weight.shape[-1]) ** 0.5
            position = convert(weight.detach(), position.detach(), unit).float()
        state[prefix + target] = position


def state_to_torch(module: nn.Module) -> dict[str, torch.Tensor]:
    """Copies the weights of a SpiralTorch `module` for the same model in PyTorch.

    The result has PyTorch's names and layouts, and is what its `load_state_dict` takes. Each
    hyperbolic layer that `spiraltorch.torch` has too gets the key `manifold.fixed_curvature`. A
    manifold with a fixed curvature adopts it, and any other must already have that value. Graph
    layers have no counterpart in PyTorch, and their `weight` stays (inputs, outputs). A
    `HyperbolicHead` is refused if the default step has scaled its inputs or outputs.
    """
    _check_flattening("state_to_torch", module)
    _check_scaling(module)
    places, state = {place.name: place for place in _places(module)}, {}
    for place in places.values():
        state[place.name] = place.to_torch()
        if place.has_manifold and place.curvature is not None:
            curvature = torch.tensor(place.curvature, dtype=torch.float64, device="cpu")
            state[f"{place.manifold_name}.{FIXED_CURVATURE}"] = curvature
    _convert_heads(places, state, "offset", "bias", bias_of)
    return state


def state_from_torch(module: nn.Module, state: Mapping[str, Any]) -> None:
    """Copies the weights of a PyTorch model into the same SpiralTorch model.

    Parameters
    ----------
    module : spiraltorch.nn.Module
        The model that receives them.
    state : dict
        A `state_dict`, also from `torch.load` or `safetensors.torch.load_file`. Both models
        must have the same names. A fixed curvature that differs from the module's is an error.
    """
    _check_flattening("state_from_torch", module)
    places = {place.name: place for place in _places(module)}
    _check_curvatures(places, state)
    unused = FIXED_CURVATURE, NAMES_CHECKSUM, "num_batches_tracked"
    state = {name: x for name, x in state.items() if name.rpartition(".")[2] not in unused}
    _convert_batch_norms(places, state)
    _convert_heads(places, state, "bias", "offset", offset_of)
    missing, unexpected = sorted(places.keys() - state.keys()), sorted(state.keys() - places.keys())
    if missing or unexpected:
        raise _core.InvalidArgument(
            f"[state_from_torch] names: got {unexpected} and none of {missing}, expected those "
            "that state_to_torch(module) has"
        )
    own = {_parameter_identity(value): name for name, value in module.named_parameters()}
    module.load_state_dict(
        {
            own[_parameter_identity(place.value)]
            if isinstance(place.value, nn.Parameter)
            else name: place.from_torch(state[name])
            for name, place in places.items()
        }
        | _neutral_scaling(module)
    )
