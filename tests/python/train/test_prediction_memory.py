"""`predict` divides a large tensor into batches whose activations fit a fixed budget."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

BUDGET = 32 << 20  # bytes


@pytest.mark.parametrize("width", [16, 25_088])
def test_a_batch_of_activations_fits_the_budget(width: int) -> None:
    first, last, sizes = nn.Linear(8, width), nn.Linear(width, 2), []

    def count_rows(hidden: st.Tensor) -> st.Tensor:
        sizes.append(hidden.shape[0])
        return hidden

    x = st.randn(1000, 8)
    outputs = st.predict(nn.Sequential(first, count_rows, last), x).outputs
    assert 4 * width * max(sizes) <= BUDGET
    assert (max(sizes) == 1000) == (width == 16)
    np.testing.assert_allclose(outputs[-3:].numpy(), last(first(x[-3:])).detach(), atol=1e-4)


def test_a_model_that_mixes_rows_gets_them_together() -> None:
    model = nn.Sequential(nn.Linear(8, 25_088), lambda h: h - h.mean(0), nn.Linear(25_088, 2))
    x = st.randn(300, 8)
    np.testing.assert_allclose(st.predict(model, x).outputs.numpy(), model(x).detach(), atol=1e-4)
