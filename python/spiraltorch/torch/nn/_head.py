"""A classifier of Euclidean features that takes the place of `torch.nn.Linear`."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument, Unsupported
from ..._flags import check_flags
from .._elementary import norm
from .._fused.curvature import curvature_of
from .._fused.logits.operands import CLIPPED, LINEAR, Settings, largest_radius, offsets_and_gain
from .._fused.logits.precision import FLOAT32_LIMIT
from .._fused.precision import largest, widened
from .._fused.route import Route, route_of
from .._internals import is_plain
from .._loading import is_stored, is_written
from .._manifolds import Lorentz, Manifold, PoincareBall
from ._hyperplanes import _Head
from ._inference import InferenceHead, checked_features
from ._layer import check_curvature_is_loaded, checked_positive, checked_size

_UNCLIPPED_WEIGHT = "unclipped_weight"


class HyperbolicHead(_Head):
    """A hyperbolic classifier in the place of `torch.nn.Linear`.

    Maps Euclidean features x (…, in_features) to logits (…, out_features). It maps x onto the
    manifold, and classifies the point as `LorentzMLR` or `PoincareMLR` does, whose accuracy it
    has. It learns as fast as a `Linear` layer at the same learning rate.

    The point has the spatial coordinates x/√in_features on the hyperboloid, and the logits are
    multiplied by √in_features. Near the origin that is a linear function. Far from it the logits
    grow as a logarithm, so standardise a regression's features and targets. Both manifolds give
    the same logits.

    With `max_norm`, x is clipped as in `ClippedExpmap0`, so the predicted class of longer features
    depends only on their direction. The logits are then multiplied by the root mean square of x,
    or by 1 if that is more, and divided by the distance of a clipped point from a typical
    hyperplane. That restores the size which clipping removes.

    To serve a trained head, call `for_inference`.

    Parameters
    ----------
    in_features, out_features : int
        The numbers of features and of logits.
    bias : bool, default=True
        Whether the hyperplanes have a trained `bias`; otherwise they contain the origin.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.
    max_norm : float or None, default=None
        As in `ClippedExpmap0`. None does not clip.
    compute_dtype, device, dtype
        As in `LorentzMLR`.

    Attributes
    ----------
    weight : Parameter of shape (out_features, in_features)
        The normals of the hyperplanes. Without `max_norm` its key in the `state_dict` is
        `unclipped_weight`, and loading the weights of the other kind of head is an error.
    bias : Parameter of shape (out_features,) or None
        Their positions. Without `max_norm`, zero features get the logit r·asinh(bias/r), where r is
        the norm of the normal times √(in_features/κ) at curvature −κ. That is close to the bias
        while the bias is smaller than r, and 0 for a weight of zeros.
    """

    _kinds = Lorentz, PoincareBall
    _got_other_weight = False  # whether `from_pretrained` found the weight of the other kind

    def __init__(
        self,
        in_features: int,
        out_features: int,
        bias: bool = True,
        *,
        manifold: Manifold | None = None,
        max_norm: float | None = None,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        check_flags(type(self), bias=bias)
        outputs = checked_size(type(self).__name__, "out_features", out_features)
        options = {"compute_dtype": compute_dtype, "device": device, "dtype": dtype}
        super().__init__(in_features, outputs, manifold, 1.0, bias=bias, **options)
        self.out_features = outputs
        self.max_norm = max_norm
        if max_norm is not None:
            self.max_norm = checked_positive(self._name, "max_norm", max_norm)
        else:  # record the lack of clipping in the weight's name, which every checkpoint keeps
            self._parameters[_UNCLIPPED_WEIGHT] = self._parameters.pop("weight")
            self._parameters["bias"] = self._parameters.pop("bias")  # keep it last
            self.reset_parameters()

    def _weight_key(self) -> str:
        """Returns the weight's parameter name. `max_norm` is not yet set when the weight is
        made."""
        return _UNCLIPPED_WEIGHT if self.__dict__.get("max_norm", 1.0) is None else "weight"

    def _other_weight_key(self) -> str:
        return _UNCLIPPED_WEIGHT if self._weight_key() == "weight" else "weight"

    def _is_loading_pretrained(self) -> bool:
        return self._is_in_pretrained_model and self._was_meta

    def _extra_keys(self) -> dict[str, Tensor]:
        keys = super()._extra_keys()
        if self._is_loading_pretrained():
            keys[self._other_weight_key()] = self.weight
        return keys

    def __getattr__(self, name: str) -> Any:
        is_weight = name == "weight" or (
            name == _UNCLIPPED_WEIGHT and self._is_loading_pretrained()
        )
        key = self._weight_key() if is_weight else name
        found = self.__dict__.get("_parameters", {}).get(key)  # saves a Python call
        if found is not None:
            return found
        # Pruning and parametrisations turn a parameter into another kind of attribute.
        return super().__getattr__(key) if key == name else getattr(self, key)

    def __setattr__(self, name: str, value: Any) -> None:
        if name == "max_norm" and (value is None) != (vars(self).get(name, value) is None):
            raise InvalidArgument(
                f"[{self._name}] max_norm: got {value!r} for a head that was made with "
                f"{self.max_norm!r}, but the two kinds have different weights: make a new head"
            )
        if name == self._other_weight_key() and self._is_loading_pretrained():
            self._got_other_weight = self._got_other_weight or is_stored(value)
            if is_stored(value) or not isinstance(value, torch.nn.Parameter):  # the loader's
                return
        super().__setattr__(self._weight_key() if name == "weight" else name, value)

    def _load_from_state_dict(
        self,
        state: Any,
        prefix: str,
        metadata: Any,
        strict: bool,
        missing: list[str],
        unexpected: list[str],
        errors: list[str],
    ) -> None:
        """Refuses a clipped head's weights for an unclipped head and vice versa, even with
        `strict=False`. Nothing is copied then."""
        other_key = prefix + self._other_weight_key()
        if other_key in state and state[other_key].is_meta:  # from `_extra_keys`
            del state[other_key]
        if other_key not in state:
            super()._load_from_state_dict(
                state, prefix, metadata, strict, missing, unexpected, errors
            )
            return
        errors.append(self._other_kind_message(repr(other_key)))

    def _other_kind_message(self, weight: str) -> str:
        remedy = "max_norm=None"
        if self.max_norm is None:
            remedy = "max_norm=1, the default before version 0.14.0, or with its own max_norm"
        return (
            f"[{self._name}] {weight} belongs to a head of the other kind, and this one has "
            f"max_norm={self.max_norm}: make it with {remedy}, or drop the head's keys"
        )

    def _reset_unwritten(self) -> None:
        """Refuses a file with a head of the other kind. A stored `Linear` has no curvature."""
        weight = self._parameters.get(self._weight_key())
        has_part = self._got_other_weight or is_stored(self.bias) or is_stored(self._stored_offset)
        is_head = has_part and self._manifold()._has_pretrained_curvature()
        if is_head and weight is not None and not is_written(weight):
            raise InvalidArgument(self._other_kind_message("the stored weight"))
        super()._reset_unwritten()

    def _initial_bound(self) -> float:
        is_clipped = self._weight_key() == "weight"
        return float(self.in_features**-0.5 / (2 if is_clipped else 1))

    def _checked_input(self, x: Tensor) -> tuple[Tensor, Route]:
        x, manifold = checked_features(self._name, x, self.in_features), self._manifold()
        curvature = curvature_of(manifold)
        if curvature.value is None:
            check_curvature_is_loaded(self._name, x, manifold)
        return x, route_of(x, curvature)

    def _settings(self, manifold: Manifold, dtype: torch.dtype) -> Settings:
        unit, precision = self.in_features**-0.5, self.compute_dtype
        if self.max_norm is None:
            return Settings(LINEAR, unit, 0.0, unit, 1 / unit, -0.5, precision, is_bias=True)
        metric = 2.0 if isinstance(manifold, PoincareBall) else 1.0  # λ at the origin
        limit = self.max_norm
        return Settings(CLIPPED, metric, limit, metric * unit, 1.0, 0.0, precision, is_bias=True)

    def for_inference(self) -> torch.nn.Module:
        """A copy of this head for serving, which is faster for a few rows.

        What depends only on the weights and the curvature is computed once. The copy has no
        parameters and shares nothing with the head, so call this method again after training or
        loading. It can be saved, compiled, exported and quantised.

        Returns
        -------
        torch.nn.Module
            Maps features to this head's logits, in at least float32. With `max_norm=None` it does
            not switch to float64 for huge features, unless `compute_dtype` asks for that.

        Raises
        ------
        Unsupported
            If the head has hooks or another `forward`, which the copy would leave out.
        """
        if not is_plain(self, type(self)) or type(self).forward is not HyperbolicHead.forward:
            raise Unsupported(
                f"[for_inference] this {self._name} has hooks or its own forward, which the copy "
                "would leave out: remove the hooks first, for example by prune.remove"
            )
        with torch.no_grad():
            return self._precomputed(self.weight)

    def _precomputed(self, weight: Tensor) -> InferenceHead:
        check_curvature_is_loaded(self._name, weight, self.manifold)
        wide, curvature = widened(weight), curvature_of(self._manifold())
        settings = self._settings(self.manifold, weight.dtype)
        offsets, gain = offsets_and_gain(wide, self._converted_bias(), curvature, settings)

        # The map from features to points.
        one = wide.new_ones(())
        unit = one * curvature.like(wide).root * settings.unit
        radius = None if self.max_norm is None else one * largest_radius(wide, curvature, settings)

        # The type in which the head would compute the logits of its farthest points.
        result_type = torch.promote_types(weight.dtype, torch.float32)
        size = largest(offsets.abs()).cosh() * (1 if radius is None else radius.cosh())
        is_far = not size.is_meta and bool(size > FLOAT32_LIMIT)
        dtype = self.compute_dtype or (wide.dtype if is_far else result_type)
        dtype = torch.promote_types(dtype, torch.float32)

        lengths = norm(wide)[:, 0]
        slopes = (offsets.cosh() / lengths).masked_fill(lengths == 0, 0)
        return InferenceHead(
            normals=(wide * slopes[:, None]).to(dtype),
            shifts=-offsets.sinh().to(dtype),
            scales=(lengths * gain).to(result_type),
            unit=unit.to(dtype),
            largest_radius=None if radius is None else radius.to(dtype),
        )

    def extra_repr(self) -> str:
        max_norm = "None" if self.max_norm is None else f"{self.max_norm:g}"
        return f"{super().extra_repr()}, bias={self.bias is not None}, max_norm={max_norm}"
