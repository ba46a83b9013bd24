"""SemanticIndex on hierarchies of more than 12,000 nodes, where it compares candidates only."""

import random

import pytest

import spiraltorch as st
from spiraltorch.semantic import SemanticIndex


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


def test_a_shuffled_copy_with_typos_matches_on_any_number_of_threads(parents, index):
    spelt = {name: name[1:] + "x" if i % 3 == 0 else name for i, name in enumerate(parents)}
    edges = [(spelt[name], spelt.get(parent, parent)) for name, parent in parents.items()]
    other = index_of(dict(random.Random(1).sample(edges, len(edges))))
    one, three = (with_threads(n, lambda: index.match(other, 2)) for n in (1, 3))
    assert all(one[name] == three[name] for name in parents)
    assert all(one[name][0][0] == spelt[name] for name in parents)


@pytest.mark.tier("lengths")
def test_equivalences_and_equal_names(parents, index):
    mapping = index.match(index, equivalent=True)
    assert all(mapping[name][0][0] == name for name in parents)
    same = st.Hierarchy.from_edges([(f"{'-' * (i % 99)}x{'.' * (i // 99)}", "x x") for i in range(12100)])
    assert all(len(pairs) == 1 for pairs in SemanticIndex(same).match(same).values())
    assert SemanticIndex(same).audit(1).duplicates[0].score == pytest.approx(1)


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


@pytest.mark.parametrize("phase", ["cluster nodes", "find candidates", "compare nodes", "match"])
def test_each_phase_reports_progress_and_can_be_interrupted(index, phase):
    def report(progress):
        if progress.call == phase and 0 < progress.done < progress.total:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt), st.ProgressScope(report, every=0):
        index.match(index)
