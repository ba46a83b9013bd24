"""The invariants of a model's whole life, over seeded programs of `model_life`."""

import pytest
from model_life import LIVES, Life

pytestmark = pytest.mark.filterwarnings("error")


@pytest.mark.parametrize("seed", range(LIVES))  # more with SPIRALTORCH_LONG_TESTS
def test_checkpoints_and_copies_at_any_point_change_no_later_bit(seed, tmp_path):
    expected = Life(seed, tmp_path).run()
    life = Life(seed, tmp_path, is_interrupted=True)
    assert life.run() == expected, (life.geometry, life.rule, life.log)
