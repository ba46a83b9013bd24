"""Updates of a classifier: more texts, new classes, and new versions of the hierarchy."""

import copy
import random

import pytest
from cli_walk import run

import spiraltorch as st
from spiraltorch.classify import PathClassifier

HEADS = pytest.mark.parametrize("head", ["flat", "tree"])
SHOP = ["1,,Home", "2,,Tools", "11,1,Sofas", "12,1,Lamps", "21,2,Saws"]
TEXTS = [f"{a} {b}" for b in ("sofa", "lamp", "saw") for a in ("small", "large", "cheap")]
CODES = [code for code in ("11", "12", "21") for _ in range(3)]


class Titles:
    """Short texts of classes that share their words."""

    def __init__(self, seed):
        self.rng = random.Random(seed)
        self.words = ["".join(self.rng.choices("abcdefghiklmnoprstu", k=7)) for _ in range(200)]
        self.own = [self.rng.sample(self.words, 6) for _ in range(220)]

    def draw(self, count, classes=range(200)):
        labels = self.rng.choices(classes, [1 / (20 + i) for i in classes], k=count)
        odds = [1 / (1 + i) for i in range(6)]
        words = [
            self.rng.choices(self.own[i], odds, k=2) + self.rng.sample(self.words, 1)
            for i in labels
        ]
        return [" ".join(some) for some in words], [f"g{i % 10} > c{i}" for i in labels]


@HEADS
def test_more_texts_of_known_classes_do_no_harm(head):
    titles, model = Titles(0), PathClassifier(head=head)
    model.fit(*titles.draw(3000))
    test = titles.draw(10_000)
    before = model.evaluate(*test).accuracy
    for _ in range(6):
        model.fit(*titles.draw(200), update=True)
    assert model.evaluate(*test).accuracy >= before


@HEADS
def test_new_classes_are_learnt_beside_known_ones(head):
    titles, model, retrained = Titles(0), PathClassifier(head=head), PathClassifier(head=head)
    late = range(200, 220)
    old, known, new = titles.draw(3000), titles.draw(300), titles.draw(300, late)
    model.fit(*old)
    model.fit(known[0] + new[0], known[1] + new[1], update=True)
    retrained.fit(old[0] + known[0] + new[0], old[1] + known[1] + new[1])
    for test, tolerance in (titles.draw(5000, range(220)), 0.03), (titles.draw(2000, late), 0.15):
        assert model.evaluate(*test).accuracy >= retrained.evaluate(*test).accuracy - tolerance


@HEADS
def test_one_text_teaches_a_known_class_a_new_word(head):
    titles, model = Titles(0), PathClassifier(head=head)
    model.fit(*titles.draw(3000))
    model.fit(["чайник"], ["g7 > c17"], update=True)
    assert model.predict("чайник").path == ("g7", "c17")


@pytest.fixture
def table(tmp_path):
    def read(rows, header="id,parent_id,name"):
        (tmp_path / "t.csv").write_text("\n".join([header, *rows, ""]), encoding="utf-8")
        return st.Hierarchy.read(tmp_path / "t.csv")

    return read


def test_an_update_reports_the_classes_whose_label_changed(table):
    model = PathClassifier()
    assert model.hierarchy is None
    model.fit(TEXTS, CODES, hierarchy=table(SHOP))
    model.fit(["oak sofa"], ["11"], hierarchy=table(SHOP), update=True)
    rugs = table([row.replace("Lamps", "Rugs") for row in SHOP])
    assert list(model.hierarchy.diff(rugs).renamed) == ["12"]
    with pytest.warns(RuntimeWarning, match="label of 1 of .* 12 from 'Lamps' to 'Rugs'"):
        model.fit(["wool rug"], ["12"], hierarchy=rugs, update=True)
    model.fit(["silk rug"], ["12"], hierarchy=rugs, update=True)


@HEADS
def test_a_class_keeps_its_path_when_a_namesake_is_added(table, head):
    paths = ["Home > Sofas", "Tools > Cables > Lamps", "Tools > Cables > Saws"]
    model = PathClassifier(head=head)
    model.fit(TEXTS, [path for path in paths for _ in range(3)], hierarchy=table(paths, "path"))
    for added in ("Home > Saws", "Home > Cables"):
        paths.append(added)
        model.fit(["xyz"], [added], hierarchy=table(paths, "path"), update=True)
        model = copy.deepcopy(model)
        assert len(model.classes) == len(paths)
        assert not model.hierarchy.diff(table(paths, "path"))
        assert model.predict("cheap saw").path[-1] == "Cables/Saws"


def test_the_command_updates_its_file_by_default(tmp_path):
    model, path = PathClassifier(), tmp_path / "m.safetensors"
    model.fit(TEXTS, CODES)
    model.save(path)
    (tmp_path / "more.csv").write_text("text,label\ngreen tea,tea\nblack tea,tea\n")
    run("train", tmp_path / "more.csv", "--text", "text", "--label", "label", "--update", path)
    assert ("tea",) in PathClassifier.load(path).classes


def test_the_advice_for_a_hierarchy_in_another_encoding_works(tmp_path):
    table, given, converted = (tmp_path / name for name in ("t.csv", "given.csv", "converted.csv"))
    table.write_text("text,label\ngouda,Käse\nrye,Brot\n", "windows-1252")
    given.write_text("child,parent\nKäse,Essen\nBrot,Essen\n", "windows-1252")
    train = "train", table, "--text", "text", "--label", "label", "--encoding", "windows-1252"
    train += "--out", tmp_path / "m.safetensors"
    done = run(*train, "--hierarchy", given)
    assert done.code == 1 and "give them to `spiraltorch convert`" in done.err
    assert run("convert", given, converted, "--encoding", "windows-1252").code == 0
    assert run(*train, "--hierarchy", converted).code == 0


def test_an_update_counts_its_new_classes():
    model = PathClassifier()
    assert model.fit(TEXTS, CODES).added_classes == 0
    report = model.fit(["green tea", "small saw", "oak desk"], ["31", "21", "13"], update=True)
    assert report.added_classes == copy.deepcopy(report).added_classes == 2
    assert str(report).startswith("5 classes, 2 of them new, ")


def test_labels_without_their_upper_levels_do_not_replace_the_file(tmp_path):
    model, path, table = PathClassifier(), tmp_path / "m.safetensors", tmp_path / "more.csv"
    model.fit(TEXTS, [f"shop > {code}" for code in CODES])
    model.save(path)
    before = path.read_bytes()
    table.write_text("text,label\noak sofa,11\ndesk lamp,12\n")
    update = "train", table, "--text", "text", "--label", "label", "--update", path
    done = run(*update)
    assert (
        done.code == 1 and "without their upper levels" in done.err and path.read_bytes() == before
    )
    assert run(*update, "--out", path).code == 1 and path.read_bytes() == before


@HEADS
def test_a_class_that_was_only_named_learns_like_a_new_one(head, tmp_path):
    titles, late = Titles(0), range(200, 220)
    old, known, new = titles.draw(3000), titles.draw(100), titles.draw(100, late)
    test, accuracy = titles.draw(2000, late), {}
    edges = [(f"c{i}", f"g{i % 10}") for i in range(220)]
    whole = st.hierarchy.Hierarchy.from_edges(edges)
    for count in (200, 220):
        model = PathClassifier(head=head)
        model.fit(*old, hierarchy=st.hierarchy.Hierarchy.from_edges(edges[:count]))
        model.save(tmp_path / f"{count}.safetensors")
        model = PathClassifier.load(tmp_path / f"{count}.safetensors")
        model.fit(known[0] + new[0], known[1] + new[1], hierarchy=whole, update=True)
        accuracy[count] = model.evaluate(*test).accuracy
    assert accuracy[220] >= accuracy[200] - 0.1
