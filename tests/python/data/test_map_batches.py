"""The length of a loader, and functions of whole batches."""

import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import dataset

X = np.arange(10.0)[:, None]


def centred(inputs, targets):
    return inputs - inputs.mean(), targets


def doubled(inputs, targets):
    return 2 * inputs, targets


@pytest.mark.parametrize("drop_last", [False, True])
@pytest.mark.parametrize("size", [1, 4, 10, 11])
def test_len_counts_what_a_loop_yields(size, drop_last):
    loader = dataset.from_tensors(X, X).batched(size, drop_last)
    assert (len(loader), loader.num_samples()) == (sum(1 for _ in loader), 10)


@pytest.mark.parametrize("depth", [0, 2])
def test_map_batches_gets_whole_batches(depth):
    rows = dataset.from_tensors(X, X, weights=X + 1).map(doubled)
    loader = rows.batched(4).map_batches(centred).prefetch(depth).map_batches(doubled)
    for same in loader, pickle.loads(pickle.dumps(loader)):
        for (inputs, targets, weights), part in zip(same, np.split(X, [4, 8]), strict=True):
            np.testing.assert_array_equal(inputs, 4 * (part - part.mean()))
            np.testing.assert_array_equal(np.c_[targets, weights], np.c_[part, part + 1])


def test_map_batches_may_change_a_batch_in_place():
    x = st.Tensor(X)
    list(dataset.from_tensors(x, x).batched(10).map_batches(lambda a, y: (a.fill_(0), y)))
    assert x.tolist() == X.tolist()


def test_map_after_batched_is_refused():
    rows = dataset.from_tensors(X, X)
    for loader in rows.batched(4), rows.batched(4).shuffle(0), rows.map_batches(doubled):
        with pytest.raises(st.InvalidArgument, match="map_batches"):
            loader.map(centred)


@pytest.mark.parametrize("flag", [False, True])
def test_a_seed_is_no_switch(flag):
    with pytest.raises(TypeError, match="leave out shuffle"):
        dataset.from_tensors(X, X).shuffle(flag)


def test_overlapping_windows_are_not_divided_at_random():
    overlapping, apart = (dataset.from_tokens(range(100), 8, stride=stride) for stride in (2, 8))
    for loader in overlapping, pickle.loads(pickle.dumps(overlapping.batched(2))):
        with pytest.raises(st.InvalidArgument, match="windows overlap"):
            loader.holdout(0.2)
        with pytest.raises(st.InvalidArgument, match="windows overlap"):
            loader.split(0.8, seed=0)
    seen, held = ({token for _, y in part for token in y.data()} for part in apart.holdout(0.2))
    assert not seen & held


def noisy(inputs, targets):
    return inputs + st.randn(*inputs.shape), targets


def test_the_random_numbers_of_maps_do_not_depend_on_prefetching():
    def two_epochs(depth):
        """The consumer draws numbers too, as a model with dropout does."""
        st.manual_seed(0)
        loader = dataset.from_tensors(X, X).map(noisy).batched(2).map_batches(noisy)
        loader = loader.prefetch(depth)
        return [(x.tolist(), st.rand(1).item()) for _ in range(2) for x, _ in loader]

    assert two_epochs(0) == two_epochs(1) == two_epochs(5)


def test_each_batch_of_each_pass_gets_other_random_numbers():
    rows = dataset.from_tensors(0 * X, X)
    passes = [iter(rows.map(noisy)) for _ in range(3)]
    assert len({x.item() for batches in zip(*passes, strict=True) for x, _ in batches}) == 30
