"""Hyperbolic layers and losses for PyTorch.

Points are along the last axis, on the hyperboloid with the time coordinate first. Sizes such as
`in_features` count spatial coordinates. Layers that are given one `manifold` share its curvature.
"""

from ._attention import LorentzMultiheadAttention, lorentz_attention
from ._batch_norm import HyperbolicBatchNorm
from ._conv_norm import HyperbolicConvNorm2d
from ._conversion import to_hyperbolic_attention
from ._convolution import (
    HyperbolicConv2d,
    LorentzAvgPool1d,
    LorentzAvgPool2d,
    LorentzConv1d,
    LorentzConv2d,
    LorentzGlobalAvgPool2d,
    PoincareAvgPool2d,
    PoincareConv2d,
    PoincareGlobalAvgPool2d,
)
from ._head import HyperbolicHead
from ._hyperbolic_attention import HyperbolicMultiheadAttention, hyperbolic_attention
from ._hyperplanes import HyperbolicMLR, LorentzMLR, PoincareFC, PoincareMLR
from ._linear import LorentzLinear
from ._losses import EntailmentConeLoss, HyperbolicContrastiveLoss
from ._normalization import LorentzBatchNorm, LorentzLayerNorm, PoincareBatchNorm
from ._points import add_time, lorentz_cat, lorentz_centroid
from ._pointwise import (
    ChangeCurvature,
    ClippedExpmap0,
    LorentzActivation,
    LorentzDropout,
    LorentzEmbedding,
    PoincareActivation,
)
from ._residual import LorentzResidual
from ._transformer import LorentzTransformerEncoderLayer

__all__ = [
    "ChangeCurvature",
    "ClippedExpmap0",
    "EntailmentConeLoss",
    "HyperbolicBatchNorm",
    "HyperbolicContrastiveLoss",
    "HyperbolicConv2d",
    "HyperbolicConvNorm2d",
    "HyperbolicHead",
    "HyperbolicMLR",
    "HyperbolicMultiheadAttention",
    "LorentzActivation",
    "LorentzAvgPool1d",
    "LorentzAvgPool2d",
    "LorentzBatchNorm",
    "LorentzConv1d",
    "LorentzConv2d",
    "LorentzDropout",
    "LorentzEmbedding",
    "LorentzGlobalAvgPool2d",
    "LorentzLayerNorm",
    "LorentzLinear",
    "LorentzMLR",
    "LorentzMultiheadAttention",
    "LorentzResidual",
    "LorentzTransformerEncoderLayer",
    "PoincareActivation",
    "PoincareAvgPool2d",
    "PoincareBatchNorm",
    "PoincareConv2d",
    "PoincareFC",
    "PoincareGlobalAvgPool2d",
    "PoincareMLR",
    "add_time",
    "hyperbolic_attention",
    "lorentz_attention",
    "lorentz_cat",
    "lorentz_centroid",
    "to_hyperbolic_attention",
]
