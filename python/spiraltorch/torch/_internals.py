"""The private names of PyTorch that this package uses. A test keeps them out of the other modules.

Each has a public fallback where one exists. Where none does, the fallback turns the kernels off if
that is safe. Tests replace `current_stream` and `dispatch_modes`, so do not import them by name.
"""

from __future__ import annotations

import contextlib
import importlib
import operator
from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor
from torch.autograd import forward_ad


def _private(path: str, fallback: Any) -> Any:
    """Returns what the dotted path names in PyTorch, or the fallback if it is missing."""
    found: Any = torch
    for name in path.split("."):
        found = getattr(found, name, None)
    return fallback if found is None else found


# Modes

is_any_autocast_enabled = _private(
    "_C._is_any_autocast_enabled",
    lambda: torch.is_autocast_enabled("cpu") or torch.is_autocast_enabled("cuda"),
)
is_tracing = _private("_C._is_tracing", _private("jit.is_tracing", lambda: False))
are_transforms_active = _private("_C._are_functorch_transforms_active", lambda: False)
dispatch_modes = _private("_C._len_torch_dispatch_stack", lambda: 1)  # returns their number
without_dispatch_modes = _private(
    "utils._python_dispatch._disable_current_modes", contextlib.nullcontext
)


def is_forward_mode() -> bool:
    """Whether tensors may have tangents of `torch.autograd.forward_ad`."""
    return bool(getattr(forward_ad, "_current_level", 0) >= 0)


def is_observed() -> bool:
    """Whether a trace, a transformation, a dispatch mode or forward mode follows an uncompiled
    call. None of them would see a kernel."""
    is_followed = is_tracing() or are_transforms_active() or dispatch_modes()
    return bool(is_followed or getattr(forward_ad, "_current_level", 0) >= 0)


_transformations = _private("_C._functorch.get_interpreter_stack", lambda: None)


def nested_derivatives() -> int:
    """The number of differentiating transformations of `torch.func` around an uncompiled call."""
    if torch.compiler.is_compiling() or not are_transforms_active():
        return 0
    return sum(level.key().name in ("Grad", "Jvp") for level in _transformations() or ())


def is_exporting() -> bool:
    """Whether `torch.export` records this call, on its own or for the ONNX exporter."""
    if _HAS_EXACT_IS_EXPORTING:
        return bool(torch.compiler.is_exporting())
    return bool(getattr(torch.compiler, "_is_exporting_flag", False))


# In older versions, `torch.compiler.is_exporting()` is also True under `torch.compile`.
_HAS_EXACT_IS_EXPORTING = torch.__version__ >= "2.13"


def has_global_hooks() -> bool:
    """Whether something observes the calls of all modules."""
    hooks = torch.nn.modules.module
    has_forward_hooks = hooks._global_forward_hooks or hooks._global_forward_pre_hooks
    return bool(
        has_forward_hooks or hooks._global_backward_hooks or hooks._global_backward_pre_hooks
    )


def is_plain(module: Any, kind: Any) -> bool:
    """Whether a module has exactly this class, and nothing observes or replaces its calls."""
    if type(module) is not kind or "forward" in module.__dict__:
        return False
    has_forward_hooks = module._forward_hooks or module._forward_pre_hooks
    return not (has_forward_hooks or module._backward_hooks or module._backward_pre_hooks)


# Autograd

is_graph_retained = _private("_C._autograd._get_current_graph_task_keep_graph", lambda: True)


def recorder_of(function: Any) -> Any:
    """Returns `apply` of an autograd function without its wrapper for `torch.func`, which costs as
    much as a small kernel. It must not be called under a transformation."""
    return getattr(super(torch.autograd.Function, function), "apply", function.apply)


def is_node_of(node: Any, function: Any) -> bool:
    """Whether a `grad_fn` comes from this autograd function."""
    return type(node) is getattr(function, "_backward_cls", None)


def allow_branches_in_checkpoints() -> None:
    """Gives `torch.cond` the rule that PyTorch's other higher-order operations have in a compiled
    checkpoint, unless it has one. Without it, PyTorch 2.13 raises an error."""
    branch = _private("ops.higher_order.cond", None)
    redirect = _private("_higher_order_ops.utils.redirect_to_mode", None)
    for name in "_CachingTorchDispatchMode", "_CachedTorchDispatchMode":
        mode = _private(f"utils.checkpoint.{name}", None)
        if redirect and mode and mode not in getattr(branch, "python_key_table", (mode,)):
            redirect(branch, mode)


# Tensors

has_storage = _private("_C._has_storage", lambda _: False)  # batched gradients have none
is_zero_tensor = _private("Tensor._is_zerotensor", lambda _: False)  # a lazy one, without memory
make_subclass = _private(
    "Tensor._make_subclass", lambda kind, x, tracks: x.as_subclass(kind).requires_grad_(tracks)
)
disabled_torch_function = _private(
    "_C._disabled_torch_function_impl", torch.nn.Parameter.__torch_function__
)
current_stream = _private(  # maps the index of a GPU to the address of its stream
    "_C._cuda_getCurrentRawStream", lambda index: torch.cuda.current_stream(index).cuda_stream
)


version_of = operator.attrgetter("_version")  # counts in-place changes; inference tensors have none


def stored_values(x: Tensor) -> Tensor:
    """Returns the values of a sparse tensor, without coalescing it."""
    return x._values() if x.is_sparse else x.values()


# Operations

_convolution = _private("_convolution", None)
CAN_AVOID_TF32 = _convolution is not None


def conv2d_without_tf32(x: Tensor, weight: Tensor, *sizes: tuple[int, ...]) -> Tensor:
    """Convolves with this stride, padding and dilation. cuDNN would round the operands to TF32 by
    default, and the public setting is shared by all threads."""
    if not x.is_cuda:
        return torch.nn.functional.conv2d(x, weight, None, *sizes)
    cudnn = torch.backends.cudnn
    is_deterministic = cudnn.deterministic or torch.are_deterministic_algorithms_enabled()
    options = cudnn.benchmark, is_deterministic, cudnn.enabled, False
    products: Tensor = _convolution(x, weight, None, *sizes, False, (0, 0), 1, *options)
    return products


# Classes and files

BatchNormBase = _private("nn.modules.batchnorm._BatchNorm", torch.nn.BatchNorm1d)
NamedMemberAccessor = _private("nn.utils._named_member_accessor.NamedMemberAccessor", None)
LIBRARY_FILE = _private("_C.__file__", None)  # it is linked to PyTorch's OpenMP runtime


def before_sharding(check: Callable[[str, Tensor], None]) -> None:
    """Makes FSDP's `fully_shard` call `check` with each parameter that it is going to shard."""
    with contextlib.suppress(ImportError, AttributeError):
        module: Any = importlib.import_module("torch.distributed.fsdp._fully_shard._fsdp_init")
        verify = module._verify_managed_param

        def check_and_verify(name: str, parameter: Tensor) -> None:
            check(name, parameter)
            verify(name, parameter)

        module._verify_managed_param = check_and_verify


def load_as_plain_module(module: Any, *arguments: Any) -> None:
    """Loads a module's own tensors by the method of `Module`, where `super()` does not reach it."""
    torch.nn.Module._load_from_state_dict(module, *arguments)
