"""An embedding that one thread fits while others ask it, fit it or fit others."""

import copy
import pickle
import threading

import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


def tree(letter, nodes):
    """A tree of three children a node, whose names begin with the letter."""
    edges = [(f"{letter}{i}", f"{letter}{(i - 1) // 3}") for i in range(1, nodes)]
    return Hierarchy.from_edges([*edges, ("top", None), (f"{letter}0", "top")])


def together(*functions):
    """Runs each in a thread of its own; the first exception arrives here."""
    failed = []

    def run(function):
        try:
            function()
        except Exception as error:
            failed.append(error)

    threads = [threading.Thread(target=run, args=(function,)) for function in functions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failed:
        raise failed[0]


def test_threads_of_a_fit_are_its_own():
    """The first to begin is the first to end, while the other is at work."""
    h = tree("a", 30)
    early_begun, late_begun, early_ended = (threading.Event() for _ in range(3))
    seen = []

    def fit(threads, begun, go_on):
        def progress(p):
            seen.append((threads, st.num_threads()))
            begun.set()
            return go_on.wait(10)

        assert HierarchyEmbedding(dim=2, epochs=2, burn_in=0, threads=threads).fit(h, progress)

    def early():
        fit(1, early_begun, late_begun)
        early_ended.set()

    def late():
        assert early_begun.wait(10)
        fit(3, late_begun, early_ended)

    before = st.num_threads()
    st.set_num_threads(2)
    try:
        together(early, late)
        assert st.num_threads() == 2
        assert seen and all(asked == used for asked, used in seen)
    finally:
        st.set_num_threads(before)


def test_an_embedding_answers_while_it_is_fitted():
    large, small = tree("a", 200), tree("b", 20)
    e = HierarchyEmbedding(dim=2, epochs=3, burn_in=0)
    e.fit(large)
    done = threading.Event()

    def of_one_tree(names):
        return len({name[0] for name in names if name != "top"}) == 1

    def fit():
        try:
            for _ in range(60):
                e.fit(small)
                e.fit(large)
        finally:
            done.set()

    def ask():
        while not done.is_set():
            assert of_one_tree([name for name, _ in e.nearest("top", 9)])
            assert of_one_tree(e.names) and of_one_tree(e.labels) and of_one_tree(e)
            assert len(e) in (len(large), len(small)) and "top" in e
            assert e.label("top") == "top" and e["top"].shape() == (1, 2)
            assert len(memoryview(e)) in (len(large), len(small))

    def keep():
        while not done.is_set():
            for now in (copy.copy(e), pickle.loads(pickle.dumps(e))):
                assert now.vectors.shape()[0] == len(now.names) == len(now)

    together(fit, ask, keep)


def test_one_fit_at_a_time():
    h = tree("a", 30)
    e = HierarchyEmbedding(dim=2, epochs=2, burn_in=0)
    errors = []

    def meanwhile(p):
        for train in (e.fit, e.resume):
            with pytest.raises(ValueError, match="being trained") as caught:
                together(lambda train=train: train(h))
            errors.append(caught.value.code)
        assert copy.copy(e).fit(h)

    assert e.fit(h, meanwhile)
    assert errors == ["invalid_value"] * 4 and e.fit(h)
