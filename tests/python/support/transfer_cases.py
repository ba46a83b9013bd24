"""Calls that must keep their operands on a GPU, for gpu/test_gpu_transfers.py.

A case is an expression of the names in `operands`. Its two numbers are the most launches and waits
of both passes. A wait reads the outcome of a check or a count, and none reads an operand.
"""

import numpy as np

import spiraltorch as st
from spiraltorch import nn

ROWS, COLS = 96, 12

# These are bit-identical on every device.
EXACT = {
    "nn.Dropout(0.3)(x)": (6, 0),
    "x.argmax(1)": (3, 0),
    "ties.argmin(0)": (3, 0),
    "ties.argmax()": (3, 0),
    "x.gather(1, c.argmax(1, keepdim=True))": (13, 0),
    "c[c.argmax(0)]": (4, 0),
    "st.where(x > 0, x, 2 * x)": (16, 0),
    "st.where(~(c > 0) ^ (ties <= c) & (c < 1) | (ties == 0), c, 0.0)": (15, 0),
    "(c > 1).any(1).float()": (8, 0),
    "(c >= ties).sum()": (2, 1),
    "(c.argmax(1, keepdim=True) == labels).float()": (6, 0),
    "(across != across[:1]).float()": (5, 0),
    "st.eye(5, 7)": (3, 0),
    "st.randn(7, 9)": (1, 0),
    "nn.Linear(33, 9).weight.detach()": (4, 0),
    "nn.PoincareLinear(6, 6).weight.detach()": (12, 0),
    "ids.long()": (3, 1),
    "across[::-2, 1:].T.float()": (3, 0),
    "across[rows]": (1, 0),
    "c.gather(1, across)": (2, 0),
    "table(ids)": (15, 1),
}
CLOSE = {
    "nn.CrossEntropy(label_smoothing=0.1)(x, labels)": (11, 1),
    "nn.CrossEntropy([1.0, 3.0] * 6, ignore_index=2)(x, labels)": (11, 1),
    "nn.CrossEntropy().weighted(c, labels, mass)": (6, 1),
    "nn.MSELoss().weighted(c, ties, mass)": (4, 1),
    "nn.L1Loss()(x, ties)": (6, 0),
    "nn.Huber()(x, ties)": (6, 0),
    "nn.BCEWithLogitsLoss()(x, unit)": (9, 1),
    "st.ComplexTensor.from_tensor(c).div(st.ComplexTensor.from_tensor(unit)).to_tensor()": (4, 0),
    "nn.MeanPooling()(nn.RotaryPositions(4)(x, lengths), lengths)": (20, 0),
    "st.sampled_products(c, c, across)[0]": (10, 0),
}
CASES = EXACT | CLOSE


def operands(device):
    """Returns the same operands on any device. Call it inside a session of that device."""
    random = np.random.default_rng(0)
    st.manual_seed(0)

    def floats(array):
        return st.Tensor(np.asarray(array, np.float32)).to(device)

    return {
        "st": st,
        "nn": nn,
        "x": floats(random.normal(size=(ROWS, COLS))).requires_grad_(),
        "c": floats(random.normal(size=(ROWS, COLS))),
        "ties": floats(random.integers(-2, 3, (ROWS, COLS))),
        "unit": floats(random.random((ROWS, COLS))),
        "mass": floats(random.random((ROWS, 1))),
        "labels": floats(random.integers(COLS, size=(ROWS, 1))),
        "ids": floats(random.integers(20, size=(ROWS, 4))),
        "across": st.IndexTensor(random.integers(COLS, size=(ROWS, 5))).to(device),
        "rows": st.IndexTensor(random.integers(ROWS, size=40)).to(device),
        "table": nn.Embedding(20, 4),
        "lengths": [ROWS // 3, 2 * ROWS // 3],
    }


def both_passes(case, names):
    """Returns a case's results, and the gradient of x if there is one, without reading them."""
    st.manual_seed(1)
    names["x"].zero_grad()
    result = eval(case, names)
    if isinstance(result, tuple):
        return list(result)
    if getattr(result, "requires_grad", False):
        result.sum().backward()
    return [result] if names["x"].grad is None else [result, names["x"].grad]


def values(device, cases=CASES):
    with st.SpiralSession(device=device):
        names = operands(device)
        found = {case: both_passes(case, names) for case in cases}
    return {
        case: [part if isinstance(part, int) else part.tolist() for part in parts]
        for case, parts in found.items()
    }


def counts(device, counted):
    with st.SpiralSession(device=device):
        names = operands(device)
        return {case: counted(lambda case=case: both_passes(case, names)) for case in CASES}
