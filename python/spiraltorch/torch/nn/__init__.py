"""Hyperbolic layers and losses for PyTorch.

Points are along the last axis, on the hyperboloid with the time coordinate first. Sizes such as
`in_features` count spatial coordinates. Layers that are given one `manifold` share its curvature.
"""

from ._attention import LorentzMultiheadAttention, lorentz_attention
from ._hyperplanes import LorentzMLR, PoincareFC, PoincareMLR
from ._linear import LorentzLinear
from ._losses import EntailmentConeLoss, HyperbolicContrastiveLoss
from ._normalization import LorentzBatchNorm, LorentzLayerNorm
from ._points import add_time, lorentz_centroid
from ._residual import LorentzResidual
from ._transformer import LorentzTransformerEncoderLayer

__all__ = [
    "EntailmentConeLoss",
    "HyperbolicContrastiveLoss",
    "LorentzBatchNorm",
    "LorentzLayerNorm",
    "LorentzLinear",
    "LorentzMLR",
    "LorentzMultiheadAttention",
    "LorentzResidual",
    "LorentzTransformerEncoderLayer",
    "PoincareFC",
    "PoincareMLR",
    "add_time",
    "lorentz_attention",
    "lorentz_centroid",
]
