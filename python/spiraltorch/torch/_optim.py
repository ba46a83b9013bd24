"""Optimisers that follow each parameter's manifold."""

from __future__ import annotations

import functools
from typing import Any

import torch

from .._core import InvalidArgument, Unsupported, _torch_step  # type: ignore[attr-defined]
from .._flags import check_flags
from .._warnings import ModelWarning, warn
from ._curvature import CurvatureParameter, constant
from ._launch.calls import has_kernel, run
from ._launch.gpu import fits_a_launch, is_beside, kappa_from
from ._manifolds import PoincareBall
from ._native import dense, gpu_of
from ._operands import can_wait_for, checked
from ._operations import operate, rim_for
from ._parameters import GEOOPT_ERROR, ManifoldParameter

Group = dict[str, Any]
_FLAGS = ["nesterov", "amsgrad", "maximize", "decoupled_weight_decay"]
_FLAGS += ["foreach", "fused", "capturable", "differentiable"]
_BALL_NAMES = ("Poincare ball", "PoincareBall", "PoincareBallExact")
_MOVES = ("expmap", "expmap_transp", "projx", "retr", "retr_transp", "transp")
_STEP_METHODS = ("egrad2rgrad", "inner", "component_inner", "parallel_transport", *_MOVES)


@functools.cache
def inherits_step(kind: type, *packages: str) -> bool:
    """Whether a class of manifolds overrides none of the methods that a step calls."""
    methods = (getattr(kind, name) for name in _STEP_METHODS if hasattr(kind, name))
    return all(
        getattr(method, "__module__", "").partition(".")[0] in packages for method in methods
    )


@functools.cache
def steps_by_kernels(kind: type) -> bool:
    """Returns whether `kind` is our ball or hyperboloid, or a subclass with the same step
    methods."""
    return hasattr(kind, "_step_rim") and inherits_step(kind, "spiraltorch")


class _Riemannian(torch.optim.Optimizer):
    """The base of the Riemannian optimisers. Euclidean parameters take PyTorch's own step."""

    # `fused=True` would set this flag. While it is False, `GradScaler` itself unscales the
    # gradients and skips steps.
    _step_supports_amp_scaling = property(lambda self: False, lambda self, value: None)

    def step(self, closure: Any = None) -> Any:
        """Updates the parameters, and returns the loss if `closure` recomputes it."""
        loss = None
        if closure is not None:
            with torch.enable_grad():
                loss = closure()
        found = [(g, x) for g in self.param_groups for x in g["params"] if x.grad is not None]
        held = [(group, x, x.grad) for group, x in found if self._is_curved(x)]
        for group, x, gradient in held:
            _check_gradient(gradient)
            _check_options(group, x.manifold, gradient)
        moved = self._step_curvatures(found)
        rest = [(group, x) for group, x in found if id(x) not in moved]
        self._prepare(rest)
        if len(held) < len(rest):
            self._step_euclidean([x for _, x in found if id(x) in moved or self._is_curved(x)])
        with torch.no_grad():
            for group, x, gradient in held:
                self._move(group, x, -gradient if group["maximize"] else gradient)
            self._finish()
        return loss

    def _step_curvatures(self, found: list[tuple[Group, Any]]) -> set[int]:
        """Moves the curvatures of the balls that hold points, and returns their ids. They move
        before all other parameters, so that a refused step changes nothing."""
        parameters = (x for group in self.param_groups for x in group["params"])
        points = [x for x in parameters if _is_on_learnable_ball(x) and can_wait_for(x)]
        ids = {id(k) for x in points for k in _curvatures_of(x.manifold)}
        curvatures = [(group, k) for group, k in found if id(k) in ids]
        former = [(k, k.detach().clone(), _copied(self.state.get(k, {}))) for _, k in curvatures]
        if curvatures:
            self._prepare(curvatures)
            self._step_euclidean([x for _, x in found if id(x) not in ids])
        if not _has_point_outside(points):
            return ids

        for curvature, value, state in former:
            curvature.detach().copy_(value)
            self.state.pop(curvature, None)
            if state:
                self.state[curvature] = state
        raise InvalidArgument(
            f"[{type(self).__name__}] the learnable curvature's step would leave points of a "
            "ManifoldParameter outside the ball, so nothing has changed. Train tangent vectors "
            "in a plain Parameter, and call expmap0 on them in forward"
        )

    def _step_euclidean(self, skipped: list[torch.Tensor]) -> None:
        gradients = [parameter.grad for parameter in skipped]
        for parameter in skipped:
            parameter.grad = None
        flat = super().step.__func__  # type: ignore[attr-defined,unused-ignore]
        if getattr(flat, "hooked", False):  # the hooks already run around our own `step`
            flat = flat.__wrapped__
        try:
            flat(self)
        finally:
            for parameter, gradient in zip(skipped, gradients, strict=True):
                parameter.grad = gradient

    def add_param_group(self, param_group: Group) -> None:
        super().add_param_group(param_group)
        group = self.param_groups[-1]
        check_flags(type(self), **{flag: group.get(flag) for flag in _FLAGS})
        for parameter in group["params"]:
            if self._is_curved(parameter) and not self._takes(parameter):
                self.param_groups.pop()
                raise TypeError(
                    f"[{type(self).__name__}] a parameter on {parameter.manifold} belongs to "
                    "another library: use a spiraltorch.torch.ManifoldParameter"
                )

    def load_state_dict(self, state_dict: dict[str, Any]) -> None:
        """Loads `state_dict`, also one from 0.2.0, where a fixed curvature was never a
        parameter."""
        groups = [dict(saved) for saved in state_dict["param_groups"]]
        for saved, group in zip(groups, self.param_groups, strict=False):
            if "stabilize" in group:
                saved.setdefault("stabilize", group["stabilize"])
            is_new = [isinstance(x, CurvatureParameter) for x in group["params"]]
            if len(saved["params"]) == is_new.count(False):
                numbers = iter(saved["params"])
                saved["params"] = [None if new else next(numbers) for new in is_new]

        # PyTorch rounds the float32 moments of half-precision points, and since version 2.16 warns
        # of that. So it gets rounded ones, which are then replaced.
        moments: list[tuple[torch.Tensor, str, torch.Tensor]] = []

        def set_aside(_: object, loaded: dict[str, Any]) -> dict[str, Any]:
            state = dict(loaded["state"])
            for number, x in self._half_precision_points(loaded):
                state[number] = dict(state[number])
                for name, value in loaded["state"][number].items():
                    if name != "step" and isinstance(value, torch.Tensor):
                        moments.append((x, name, value))
                        state[number][name] = value.to(x.dtype)
            return loaded | {"state": state}

        def restore(_: object) -> None:
            for x, name, value in moments:
                self.state[x][name] = value.to(x.device, torch.float32, copy=True)

        # The user's own hooks run before the first and after the second.
        with (
            self.register_load_state_dict_pre_hook(set_aside),
            self.register_load_state_dict_post_hook(restore, prepend=True),
        ):
            super().load_state_dict(state_dict | {"param_groups": groups})

    def _half_precision_points(self, loaded: dict[str, Any]) -> list[tuple[int, torch.Tensor]]:
        """The half-precision points that have a state in `loaded`, each with its number there."""
        return [
            (number, x)
            for saved, group in zip(loaded["param_groups"], self.param_groups, strict=False)
            for number, x in zip(saved["params"], group["params"], strict=False)
            if number in loaded["state"]
            and self._is_curved(x)
            and x.dtype in (torch.float16, torch.bfloat16)
        ]

    def _is_curved(self, parameter: torch.Tensor) -> bool:
        """Whether a parameter, of any library, lies on a manifold other than Euclidean space."""
        manifold = getattr(parameter, "manifold", None)
        return manifold is not None and getattr(manifold, "name", "") != "Euclidean"

    def _takes(self, parameter: torch.Tensor) -> bool:
        return isinstance(parameter, ManifoldParameter)

    def _prepare(self, parameters: list[tuple[Group, Any]]) -> None:
        """Called with all parameters that have a gradient, before any of them moves."""

    def _finish(self) -> None:
        """Called when all parameters have moved."""

    def _move(self, group: Group, x: Any, gradient: torch.Tensor) -> None:
        raise NotImplementedError


def _copied(state: dict[str, Any]) -> dict[str, Any]:
    return {name: x.clone() if isinstance(x, torch.Tensor) else x for name, x in state.items()}


def _is_on_learnable_ball(parameter: torch.Tensor) -> bool:
    """Returns whether the parameter lies on a ball with a learnable curvature. The ball may come
    from `spiraltorch.torch`, its geoopt interface, or geoopt itself."""
    manifold: Any = getattr(parameter, "manifold", None)
    if not isinstance(manifold, PoincareBall) and getattr(manifold, "name", "") not in _BALL_NAMES:
        return False
    return bool(_curvatures_of(manifold))


def _curvatures_of(manifold: Any) -> list[torch.Tensor]:
    """Returns the trained tensors that determine a manifold's curvature."""
    tensors = *manifold.parameters(), getattr(manifold, "given_curvature", None)
    return [x for x in tensors if x is not None and x.requires_grad]


def _is_outside_its_ball(x: Any) -> torch.Tensor:
    kappa = x.manifold.c if hasattr(x.manifold, "c") else -x.manifold.curvature
    is_outside: torch.Tensor = (x.square().sum(-1) * kappa >= 1).any()
    return is_outside


def _has_point_outside(parameters: list[Any]) -> bool:
    """Whether any of these points lies outside its ball. All GPUs' answers are read at once."""
    with torch.no_grad():
        answers = [_is_outside_its_ball(x) for x in parameters]
    on_gpus = [x for x in answers if not x.is_cpu]
    if any(x for x in answers if x.is_cpu):
        return True
    return bool(on_gpus and torch.stack([x.to(on_gpus[0].device) for x in on_gpus]).any())


def _check_gradient(gradient: torch.Tensor) -> None:
    if gradient.layout is not torch.strided:
        other = "" if GEOOPT_ERROR else ", or take the step with geoopt's SparseRiemannianAdam"
        raise InvalidArgument(
            f"[step] the layout {gradient.layout} is not supported for the gradient of points: "
            f"look the points up with sparse=False{other}"
        )
    checked("step", gradient)


def _check_options(group: Group, manifold: Any, gradient: torch.Tensor) -> None:
    """Raises an error for an unsupported option, but only in steps that the option would affect."""
    is_adam = "capturable" in group
    if is_adam and torch.cuda.is_initialized() and torch.cuda.is_current_stream_capturing():
        raise Unsupported(
            f"[step] a CUDA graph cannot capture Adam's step for points of {manifold}: call step() "
            "outside the graph"
        )
    is_recorded = gradient.requires_grad or getattr(group["lr"], "requires_grad", False)
    refused = ["differentiable"] if is_recorded else []
    if not hasattr(manifold, "expmap0"):  # it has no origin to decay to
        refused.append("decoupled_weight_decay")
    for option in refused:
        if group.get(option):
            raise Unsupported(f"[step] {option}: got True, expected False for points of {manifold}")


def _fit_a_kernel(x: Any, state: list[torch.Tensor]) -> bool:
    """Returns whether x and its state suit a kernel. A loaded state may have any shape and device;
    PyTorch's operations then report the mismatch."""
    shapes = x.shape, x.shape, *[(*x.shape[:-1], 1)] * 2
    for part, shape in zip((x, *state), shapes, strict=False):
        fits = part.dtype is torch.float32 and part.shape == shape and part.device == x.device
        if not fits or not part.is_contiguous() or part.data_ptr() % 16:
            return False
    return bool(x.numel())


def _adam_on_hyperboloid(
    x: Any, gradient: torch.Tensor, moments: list[torch.Tensor], *rule: float | torch.Tensor
) -> bool:
    """Takes the whole step with one kernel, if the kernel supports x."""
    manifold = x.manifold
    if not steps_by_kernels(manifold.__class__) or manifold._step_rim() is not None:
        return False
    if not (x.ndim and x.shape[-1] > 1):
        return False
    if not (has_kernel(gradient) and _fit_a_kernel(x, moments)):
        return False
    if x.is_cuda and not fits_a_launch(x):
        return False

    source: Any = manifold._curvature()
    curvature, *numbers = map(constant, (source, *rule))
    is_on_device = curvature is None and x.is_cuda and is_beside(source, x)
    if None in numbers or not (is_on_device or (curvature is not None and curvature < 0)):
        return False
    kappa = kappa_from(source, sign=-1.0) if curvature is None else -float(curvature)
    rate, eps, beta1, beta2, weight_decay = (float(number or 0) for number in numbers)
    run(
        "adam_step", x, points=x, gradient=gradient, mean=moments[0], squares=moments[1],
        largest=moments[2] if len(moments) > 2 else None, kappa=kappa,
        rate=rate, eps=eps, beta1=beta1, beta2=beta2, weight_decay=weight_decay,
    )  # fmt: skip
    torch.autograd.graph.increment_version(x)
    return True


def _step_in_one_launch(
    group: Group, x: Any, gradient: torch.Tensor, state: list[torch.Tensor], *rule: Any
) -> bool:
    """Takes the whole step with the ball's kernel, if the kernel supports x."""
    manifold, changed = x.manifold, [x, *state]
    rim = manifold._step_rim() if steps_by_kernels(manifold.__class__) else None
    if rim is None or not _fit_a_kernel(x, state):
        return False
    curvature, lr = constant(manifold._curvature()), constant(group["lr"])
    if curvature is None or lr is None:
        return False
    rim, decay = rim_for(rim, is_double=False), group["weight_decay"]
    _torch_step(gpu_of(x), rim, curvature, dense(gradient), changed, lr, decay, *rule)
    torch.autograd.graph.increment_version(x)
    return True


def _toward_origin(x: Any) -> torch.Tensor:
    vector: torch.Tensor = x.manifold.logmap(x, x.manifold.expmap0(torch.zeros_like(x)))
    return vector


def _rising(x: Any, gradient: torch.Tensor, decay: float) -> torch.Tensor:
    """The Riemannian gradient. Weight decay pulls to the origin."""
    rising: torch.Tensor = x.manifold.egrad2rgrad(x, gradient)
    return rising - decay * _toward_origin(x) if decay else rising


def _follow(x: Any, step: torch.Tensor, carried: torch.Tensor | None = None) -> Any:
    """Moves x by `step` in place, and returns `carried` transported to the new point."""
    manifold = x.manifold
    if steps_by_kernels(manifold.__class__):
        point = operate("expmap", manifold._step_rim(), manifold._curvature(), x, step)
        carried = None if carried is None else manifold.transp(x, point, carried)
    elif carried is None:
        point = manifold.retr(x, step)
    else:
        point, carried = manifold.retr_transp(x, step, carried)
    x.copy_(point)
    return carried


def _differs_by_coordinate(moment: torch.Tensor) -> bool:
    return moment.shape[-1] > 1 and not torch.allclose(
        moment, moment[..., :1], rtol=0.01, atol=1e-30, equal_nan=True
    )


class RiemannianSGD(_Riemannian, torch.optim.SGD):
    """`torch.optim.SGD`, along geodesics where a parameter is a `ManifoldParameter` (Bonnabel
    2013)."""

    def _move(self, group: Group, x: Any, gradient: torch.Tensor) -> None:
        momentum, state = group["momentum"], self.state[x]
        before = state.get("momentum_buffer") if momentum else None
        if not momentum or (before is not None and not group["dampening"]):
            buffers = [before] if momentum else []
            if _step_in_one_launch(group, x, gradient, buffers, momentum, group["nesterov"]):
                return
        direction = _rising(x, gradient, group["weight_decay"])
        if not momentum:
            _follow(x, -group["lr"] * direction)
            return
        if before is None:
            moving = direction.clone()  # it may be the gradient itself
        else:
            moving = momentum * before + (1 - group["dampening"]) * direction
        direction = direction + momentum * moving if group["nesterov"] else moving
        state["momentum_buffer"] = _follow(x, -group["lr"] * direction, moving)


class RiemannianAdam(_Riemannian, torch.optim.Adam):
    """`torch.optim.Adam`, along geodesics where a parameter is a `ManifoldParameter` (Bécigneul &
    Ganea 2019): one second moment for each point."""

    def load_state_dict(self, state_dict: dict[str, Any]) -> None:
        """Loads `state_dict`. Points whose moments come from a Euclidean Adam start afresh."""
        super().load_state_dict(state_dict)
        for x in (x for group in self.param_groups for x in group["params"] if x in self.state):
            moment = self.state[x].get("exp_avg_sq")
            is_ours = self._is_curved(x) and steps_by_kernels(x.manifold.__class__)
            if is_ours and moment is not None and _differs_by_coordinate(moment):
                del self.state[x]
                warn(
                    f"[load_state_dict] the state of points of {x.manifold} has a second moment "
                    "for each coordinate, as a Euclidean Adam has. Their moments start from zero",
                    ModelWarning,
                )

    def _moments(self, group: Group, x: Any) -> list[torch.Tensor]:
        """The first, the second and, for AMSGrad, the largest second moment."""
        state, is_ours = self.state[x], steps_by_kernels(x.manifold.__class__)
        if not state:
            state["step"] = torch.zeros((), device="cpu")
            state["exp_avg"] = torch.zeros_like(checked("step", x))
        if state["step"].is_cuda:  # `load_state_dict` moves it there for `fused=True`
            state["step"] = state["step"].cpu()
        names = ("exp_avg_sq", "max_exp_avg_sq")[: 1 + group["amsgrad"]]
        for name in names:
            if name not in state:
                state[name] = torch.zeros_like(state["exp_avg"])
            if is_ours and state[name].shape[-1] > 1:  # geoopt repeats it for each coordinate
                state[name] = state[name][..., :1].contiguous()
        return [state[name] for name in ("exp_avg", *names)]

    def _move(self, group: Group, x: Any, gradient: torch.Tensor) -> None:
        moments, state = self._moments(group, x), self.state[x]
        count = state["step"].item() + 1
        state["step"].fill_(count)
        first, second = map(float, group["betas"])
        decay, is_decoupled = group["weight_decay"], bool(group.get("decoupled_weight_decay"))
        rule = first, False, second, group["eps"], count, is_decoupled
        if _step_in_one_launch(group, x, gradient, moments, *rule):
            return
        correction = (1 - second**count) ** 0.5
        rate, eps = group["lr"] * correction / (1 - first**count), group["eps"] * correction
        is_along_mean = not (is_decoupled and decay)
        if is_along_mean and _adam_on_hyperboloid(
            x, gradient, moments, rate, eps, first, second, decay
        ):
            return

        rising = _rising(x, gradient, 0 if is_decoupled else decay)
        mean = moments[0].mul_(first).add_(rising, alpha=1 - first)
        square = x.manifold.component_inner(x, rising)
        largest = moments[1].mul_(second).add_(square, alpha=1 - second)
        if group["amsgrad"]:
            largest = torch.maximum(largest, moments[2], out=moments[2])
        step = mean / largest.sqrt().add_(eps)
        step *= -rate
        if not is_along_mean:
            step += group["lr"] * decay * _toward_origin(x)
        state["exp_avg"] = _follow(x, step, mean)
