"""A loop that makes a new loader in each epoch repeats one order, which the trainer reports."""

import pytest

import spiraltorch as st

ADAPTERS = {
    "batched": lambda loader: [loader.batched(8)],
    "prefetch": lambda loader: [loader.prefetch(1)],
    "map": lambda loader: [loader.map(lambda x, y: (x, y))],
    "take": lambda loader: [loader.take(30)],
    "one shard": lambda loader: [loader.shard(1, 3)],
    "all shards": lambda loader: [loader.shard(rank, 16) for rank in range(16)],
}


def shuffled(window=None):
    rows = st.Tensor(50, 1, range(50))
    return st.dataset.from_tensors(rows, rows).shuffle(0, window=window)


def order_of(loaders):
    return tuple(value for loader in loaders for x, _ in loader for value in x.data())


@pytest.mark.parametrize("window", [None, 20])
@pytest.mark.parametrize("name", ADAPTERS)
def test_each_new_loader_starts_with_the_first_order(name, window):
    loader = shuffled(window)
    assert len({order_of(ADAPTERS[name](loader)) for _ in range(12)}) == 1


@pytest.mark.parametrize("name", ADAPTERS)
def test_both_remedies_give_new_orders_without_a_warning(name):
    loader = shuffled()
    once = ADAPTERS[name](loader)
    for epoch in range(40):
        new = ADAPTERS[name](loader)
        for one in new:
            one.set_epoch(epoch)
        assert order_of(new) == order_of(once)
    assert order_of(once) != order_of(once)


def test_a_search_over_batch_sizes_and_a_loader_without_a_shuffle_are_quiet():
    loader, rows = shuffled(), st.Tensor(50, 1, range(50))
    for size in range(1, 30):
        batches = loader.batched(size)
        assert order_of([batches]) != order_of([batches])
    plain = st.dataset.from_tensors(rows, rows)
    assert {order_of([plain.batched(size)]) for size in range(1, 30)} == {tuple(range(50))}


def test_different_parts_of_one_shuffled_loader_are_quiet():
    loader = shuffled()
    folds = [order_of([loader.skip(5 * fold).take(5)]) for fold in range(10)]
    assert sorted(value for fold in folds for value in fold) == list(range(50))
    assert len({order_of([loader.take(size)]) for size in range(1, 30)}) == 29
