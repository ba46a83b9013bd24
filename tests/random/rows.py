"""Functions of a whole row in NumPy: the Poincaré ball of curvature -1, layers and a loss."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from cells import STEP, ULP, Cells, number

RIM = 0.99999


def length(x: np.ndarray) -> np.ndarray:
    """The norm of each row, with derivative 0 at the origin."""
    square = (x * x).sum(1, keepdims=True)
    return np.where(square.real == 0, 0, np.sqrt(square))


def share(x: np.ndarray, function: Callable[[np.ndarray], np.ndarray]) -> np.ndarray:
    """function(‖x‖)/‖x‖, which is 1 at the origin for all functions here."""
    norm = length(x)
    safe = np.where(norm.real == 0, 1, norm)
    return np.where(norm.real == 0, 1, function(safe) / safe)


def project(x: np.ndarray) -> np.ndarray:
    norm = length(x)
    return x * np.where(norm.real > RIM, RIM / np.where(norm.real == 0, 1, norm), 1)


def expmap0(v: np.ndarray) -> np.ndarray:
    return project(v * share(v, np.tanh))


def logmap0(y: np.ndarray) -> np.ndarray:
    y = project(y)
    return y * share(y, np.arctanh)


def mobius(x: np.ndarray, y: np.ndarray) -> np.ndarray:
    xy, xx, yy = ((a * b).sum(1, keepdims=True) for a, b in ((x, y), (x, x), (y, y)))
    return ((1 + 2 * xy + yy) * x + (1 - xx) * y) / (1 + 2 * xy + xx * yy)


def mobius_add(x: np.ndarray, y: np.ndarray) -> np.ndarray:
    return project(mobius(project(x), project(y)))


def room(x: np.ndarray) -> np.ndarray:
    """1 - ‖x‖² of the projected row, which is the same for all beyond the rim."""
    norm = length(x)
    norm = np.where(norm.real > RIM, RIM, norm)
    return (1 - norm) * (1 + norm)


def dist(x: np.ndarray, y: np.ndarray) -> np.ndarray:
    return 2 * np.arcsinh(length(project(x) - project(y)) / np.sqrt(room(x) * room(y)))


def conformal_factor(x: np.ndarray) -> np.ndarray:
    return 2 / room(x)


def gelu(x: np.ndarray) -> np.ndarray:
    return x / 2 * (1 + np.tanh(np.sqrt(2 / np.pi) * (x + 0.044715 * x**3)))


def layer_norm(x: np.ndarray) -> np.ndarray:
    centred = x - x.mean(1, keepdims=True)
    return centred / np.sqrt((centred * centred).mean(1, keepdims=True) + 1e-5)


def rowwise(function: Callable[..., np.ndarray], *inputs: Cells) -> Cells:
    """The function, and its sway from the size of each entry of its derivative."""
    constants = [x.value.real.astype(complex) for x in inputs]
    if function is not gelu:  # src/runtime/calls/README.md: such a row gives a row of NaN
        for x in constants:
            x[~np.isfinite(x).all(1)] = np.nan
    plain = function(*constants)
    value = number(plain.real, function(*(x.value for x in inputs)).imag)
    sway = np.zeros(value.shape)
    for i, x in enumerate(inputs):
        for column in range(x.shape[1]):
            if x.sway[:, column].any():
                moved = constants.copy()
                moved[i] = moved[i].copy()
                moved[i][:, column] += 1j * STEP
                sway += np.abs(function(*moved).imag / STEP) * x.sway[:, column : column + 1]
    if function is gelu:  # its derivative adds terms that may cancel
        sway += (1 + np.abs(inputs[0].value.real)) * inputs[0].sway
    # A row is rounded once, but its numbers come from each other.
    scale = np.nan_to_num(np.abs(value.real)).max(1, keepdims=True, initial=0)
    out = Cells.of(value, 4, sway, scale=scale)
    out.slack += ULP * 1e-3
    if function is gelu:  # 1 + tanh cancels
        out.slack += 4 * ULP * np.abs(np.nan_to_num(constants[0].real))
    if function not in (gelu, layer_norm):
        # Near the rim a point that float32 rounded outwards stays as it is, and the terms of a
        # gradient cancel: neither is compared there.
        for x in constants:
            near = length(x).real[:, 0] > 0.999
            out.slack[near] = out.sway[near] = np.inf
    if function is dist:  # src/runtime/calls/README.md: coincident points have gradient 0
        out.sway[value.real < 1e-3] = np.inf
    return out
