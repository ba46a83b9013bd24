"""Calls an operation of the hyperboloid, and measures its error."""

import math

import spiraltorch as st


def call(name, operands, device="cpu"):
    h = st.Lorentz()
    rows = [st.Tensor.from_rows(list(column), device=device) for column in operands]
    for x in rows:
        x.requires_grad = True
    options = {"keepdim": True} if name == "dist" else {}
    return getattr(h, name)(*rows, **options), rows


def error(got, right):
    """The distance of two rows in parts of the right one's length."""
    apart = math.hypot(*(a - b for a, b in zip(got, right, strict=True)))
    return apart / max(math.hypot(*right), 1e-30)
