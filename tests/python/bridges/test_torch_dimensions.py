"""Random programs on numbers, vectors and matrices have PyTorch's gradients."""

import numpy as np
import pytest
from random_programs import LEAVES, SHARED, check_program, gradients_of, total

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

THEIRS = SHARED | {
    "lib": torch,
    "copy": torch.clone,
    "cat": torch.cat,
    "unsqueeze": torch.unsqueeze,
    "reduce": lambda name, x, axis, keep: getattr(x, name)(axis, keepdim=keep),
    "floats": lambda x: x.double(),
    "indices": torch.tensor,
    "change": lambda x, name, other: getattr(x, name)(other),
}


def test_random_programs_have_pytorchs_gradients():
    for seed in range(100):
        leaves, lines, tensors = check_program(seed, steps=(1, 2))  # PyTorch has no negative step
        theirs = [torch.tensor(x, requires_grad=True) for x in leaves]
        for line in lines:
            theirs.append(eval(line, THEIRS | {"v": theirs}).double())
        total(theirs).backward()
        for found, leaf in zip(gradients_of(tensors), theirs[:LEAVES], strict=True):
            np.testing.assert_allclose(found, leaf.grad, 1e-3, 1e-3, err_msg=f"seed {seed}")
