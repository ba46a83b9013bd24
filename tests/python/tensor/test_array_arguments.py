"""Wherever a tensor is an argument, an array or a list of rows gives the same."""

import numpy as np
import pytest
from native_layers import TABLE
from tensor_calls import CASES, IN_PLACE, TAKES, TRANSPORT, P, Q, outcome, tensor, tracked, values

import spiraltorch as st


def test_every_argument_has_a_case():
    cases = {(name, p) for name, case in CASES.items() for p in case.tensors}
    assert set(CASES) == set(TAKES), (
        f"a new layer needs a row in {TABLE}, and any other function one in tensor_calls.py"
    )
    left_out = {(name, p) for name, takes in TAKES.items() for p in takes} - cases
    assert left_out == {(name, "positions") for name in TRANSPORT}


@pytest.mark.parametrize("name", sorted(TAKES))
def test_arrays_and_lists_give_equal_results(name, tmp_path):
    expected = outcome(name, st.tensor, tmp_path)
    float32 = outcome(name, lambda rows: np.array(rows, np.float32), tmp_path)
    assert float32 == expected
    if name in IN_PLACE:
        for make in (np.array, list):
            with pytest.raises(st.InvalidArgument, match="changed in place"):
                outcome(name, make, tmp_path)
        return
    assert outcome(name, list, tmp_path)[0] == expected[0]
    assert outcome(name, lambda rows: np.asfortranarray(rows, float), tmp_path)[0] == expected[0]


def test_positions_of_a_transport():
    def density(make):
        densities = [make(P), make(Q)]
        found = st.z_space_barycenter(densities, mode="transport", positions=make([[0.0], [1.0]]))
        return values(found["density"])

    assert density(np.array) == density(list) == density(st.Tensor.from_rows)


def test_refusals_of_numpy_calls_have_their_codes():
    with pytest.raises(st.Unsupported) as caught:
        np.max(tracked(), out=np.zeros(()))
    assert caught.value.code == "unsupported"
    for x in (tensor(), tracked(), tensor() > 0):
        with pytest.raises(st.OutOfRange):
            np.sum(x, axis=2**64)
    with pytest.raises(st.InvalidArgument):
        np.min(tensor(), out=np.ones((5, 5)))
