"""Optimisers for Euclidean and hyperbolic parameters, gradient clipping, LR schedulers."""

from ._advice import advise_in as _advise_in
from ._core import (
    SGD,
    Adam,
    AdamW,
    BurnInLR,
    ConstantLR,
    CosineLR,
    Optimizer,
    ParamGroup,
    PlateauLR,
    RiemannianAdam,
    RiemannianSGD,
    Scheduler,
    StepLR,
    WarmupLR,
    clip_grad_norm_,
    gradient_norm,
)

__all__ = [
    "SGD",
    "Adam",
    "AdamW",
    "BurnInLR",
    "ConstantLR",
    "CosineLR",
    "Optimizer",
    "ParamGroup",
    "PlateauLR",
    "RiemannianAdam",
    "RiemannianSGD",
    "Scheduler",
    "StepLR",
    "WarmupLR",
    "clip_grad_norm_",
    "gradient_norm",
]

_advise_in(globals())
