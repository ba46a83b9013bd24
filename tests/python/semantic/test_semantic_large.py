"""SemanticIndex on hierarchies of more than 12,000 nodes, where it compares candidates only."""

import os
import random

import pytest

import spiraltorch as st
from spiraltorch.semantic import SemanticIndex

long_test = pytest.mark.skipif(
    os.environ.get("SPIRALTORCH_LONG_TESTS") != "1", reason="needs SPIRALTORCH_LONG_TESTS=1"
)


def word(generator):
    return "".join(generator.choices("abcdefghijklmnopqrstuvwxyz", k=6))


@pytest.fixture(scope="module")
def parents():
    """12,300 nodes. A name is a new word and the first word of its parent, which gives it away."""
    generator = random.Random(0)
    out = {}
    level = ["root"]
    for children in (20, 15, 40):
        above, level = level, []
        for parent in above:
            for _ in range(children):
                level.append(f"{word(generator)} {parent.split()[0]}")
                out[level[-1]] = parent
    return out


def index_of(parents):
    return SemanticIndex(st.Hierarchy.from_edges(list(parents.items())))


@pytest.fixture(scope="module")
def index(parents):
    return index_of(parents)


def with_threads(count, work):
    before = st.num_threads()
    st.set_num_threads(count)
    try:
        return work()
    finally:
        st.set_num_threads(before)


@pytest.fixture(scope="module")
def misspelt(parents):
    """Each name's spelling in a shuffled copy with typos, and the index of that copy."""
    spelt = {name: name[1:] + "x" if i % 3 == 0 else name for i, name in enumerate(parents)}
    edges = [(spelt[name], spelt.get(parent, parent)) for name, parent in parents.items()]
    return spelt, index_of(dict(random.Random(1).sample(edges, len(edges))))


def test_a_shuffled_copy_with_typos_matches_with_progress(index, misspelt):
    spelt, other = misspelt
    reports = []
    with st.ProgressScope(reports.append, every=0):
        mapping = index.match(other)
    assert all(mapping[name][0][0] == spelt[name] for name in spelt)
    phases = {p.call for p in reports if 0 < p.done < p.total}
    assert phases >= {"cluster nodes", "find candidates", "compare nodes", "match"}


@long_test
def test_results_do_not_depend_on_threads(index, misspelt):
    def results():
        return list(index.match(misspelt[1], equivalent=True).items()), index.audit(100)

    one = with_threads(1, results)
    assert one == with_threads(3, results)
    assert all(pairs[0][0] == name for name, pairs in one[0] if misspelt[0].get(name) == name)


@long_test
def test_all_names_may_be_equal():
    same = index_of({f"{'-' * (i % 99)}x{'.' * (i // 99)}": "x x" for i in range(12100)})
    assert all(len(pairs) == 1 for _, pairs in same.match(same).items())
    assert same.audit(1).duplicates[0].score == pytest.approx(1)


def test_an_audit_finds_moved_nodes_and_duplicates(parents):
    names = list(parents)
    moved = {names[30]: names[15], names[1000]: names[200], names[9000]: names[40]}
    twin = names[5000] + "s"
    audit = index_of(parents | moved | {twin: parents[names[5000]]}).audit(3)
    assert {s.node: s.better_parent for s in audit.suspects} == {n: parents[n] for n in moved}
    assert set(audit.duplicates[0][:2]) == {names[5000], twin}


def test_suggestions_do_not_depend_on_the_batch_or_on_saving(parents, index, tmp_path):
    groups = list(parents)[20:320]
    queries = [f"new {group.split()[0]}" for group in groups]
    found = index.suggest_parents(queries, 3)
    assert [ranking[0][0] for ranking in found] == groups
    assert dict(index.suggest_parents(queries[7], 3)) == pytest.approx(dict(found[7]), abs=1e-5)
    index.save(tmp_path / "i.safetensors")
    loaded = SemanticIndex.load(tmp_path / "i.safetensors")
    assert with_threads(3, lambda: loaded.suggest_parents(queries, 3)) == found


def test_the_search_for_candidates_can_be_interrupted(index):
    def report(progress):
        if progress.call == "find candidates":
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt), st.ProgressScope(report, every=0):
        index.match(index)
