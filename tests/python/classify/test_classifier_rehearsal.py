"""An update beside a new training on all texts, for each kind of model and of input."""

import copy
import random
import signal
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from safetensors import safe_open
from safetensors.numpy import load_file, save_file

from spiraltorch.classify import PathClassifier
from spiraltorch.hierarchy import Hierarchy

KINDS: dict[str, dict[str, Any]] = {
    "flat": {"head": "flat"},
    "tree": {"head": "tree"},
    "sigmoids": {"multilabel": True},
}
CLASSES = [f"g{i // 4} > c{i}" for i in range(20)]
NEW, OLD = CLASSES[:1], CLASSES[1:]


class Row(NamedTuple):
    cells: list[str]
    features: list[float]
    label: str


class Shop:
    """Texts of common words, with words of their group and of their class."""

    def __init__(self, columns: int = 1, features: int = 0) -> None:
        self.rng, self.columns = random.Random(0), columns
        self.common = self.words(150)
        self.of_group = {name[:2]: self.words(10) for name in CLASSES}
        self.of_class = {name: self.words(12) for name in CLASSES}
        self.centres = {name: [self.rng.gauss(5, 1) for _ in range(features)] for name in CLASSES}

    def words(self, count: int) -> list[str]:
        return ["".join(self.rng.choices("abcdefghiklmnoprstuvw", k=6)) for _ in range(count)]

    def row(self, name: str) -> Row:
        rng = self.rng
        words = rng.choices(self.common, [1 / (i + 1) for i in range(150)], k=9)
        words += rng.choices(self.of_group[name[:2]], k=2)
        for _ in range(2):  # a word may mislead
            words.append(rng.choice(self.of_class[rng.choice([name] * 100 + CLASSES)]))
        rng.shuffle(words)
        cells = [" ".join(words[i :: self.columns]) for i in range(self.columns)]
        return Row(cells, [rng.gauss(centre, 1) for centre in self.centres[name]], name)

    def rows(self, names: Sequence[str], each: int) -> list[Row]:
        return [self.row(name) for _ in range(each) for name in names]


def inputs(rows: list[Row]) -> dict[str, Any]:
    features = [row.features for row in rows] if rows[0].features else None
    return {"texts": [row.cells for row in rows], "features": features}


def fit(model: PathClassifier, rows: list[Row], **options: Any) -> PathClassifier:
    model = copy.copy(model)
    model.fit(labels=[row.label for row in rows], **inputs(rows), **options)
    return model


def accuracy(model: PathClassifier, rows: list[Row]) -> float:
    paths = model.predict_many(**inputs(rows)).paths
    right = [" > ".join(path) == row.label for path, row in zip(paths, rows, strict=True)]
    return sum(right) / len(rows)


def state(model: PathClassifier, rows: list[Row]) -> Any:
    return model.predict_proba(**inputs(rows)).tolist()


def untrained(**options: Any) -> PathClassifier:
    return PathClassifier(dim=32, epochs=8, **options)


# Synthetic texts seldom have two words of one group, so a new sigmoid also responds to the texts of
# its siblings. In a softmax, the siblings outscore it.
@pytest.mark.parametrize(
    ("kind", "columns", "features", "tolerance"),
    [
        ("flat", 1, 0, 0.03),
        ("tree", 1, 0, 0.03),
        ("sigmoids", 1, 0, 0.06),
        ("flat", 2, 0, 0.03),
        ("tree", 2, 8, 0.03),
    ],
)
def test_one_new_class_is_learnt_as_by_retraining(
    kind: str, columns: int, features: int, tolerance: float
) -> None:
    shop, model = Shop(columns, features), untrained(**KINDS[kind])
    old, batch = shop.rows(OLD, 50), shop.rows(NEW, 50)
    updated, retrained = fit(fit(model, old), batch, update=True), fit(model, old + batch)

    test = shop.rows(CLASSES, 50)
    assert accuracy(updated, test) >= accuracy(retrained, test) - tolerance
    assert accuracy(updated, batch) >= 0.9


def test_a_leaf_that_gets_children_keeps_its_texts() -> None:
    shop = Shop()
    model = fit(untrained(head="tree"), shop.rows(OLD, 40))
    batch = [row._replace(label=f"{OLD[0]} > child") for row in shop.rows(NEW, 40)]
    updated, test = fit(model, batch, update=True), shop.rows(OLD[:1], 200)
    assert accuracy(updated, test) >= accuracy(model, test) - 0.1
    assert accuracy(updated, batch) >= 0.9


@pytest.mark.parametrize("kind", KINDS)
def test_an_update_corrects_labels(kind: str) -> None:
    shop = Shop()
    right = shop.rows(CLASSES, 1)
    wrong = [row._replace(label=CLASSES[i - 5]) for i, row in enumerate(right)]
    model = fit(PathClassifier(dim=32, **KINDS[kind]), shop.rows(CLASSES, 40) + wrong * 3)
    assert accuracy(model, right) < 0.5
    assert accuracy(fit(model, right, update=True), right) >= 0.9


class Catalogue:
    """Nested classes such as "valve" and "ball valve", with one or two texts each."""

    def __init__(self, nouns: int) -> None:
        shop = Shop()
        self.rng, self.fillers, kinds = shop.rng, shop.words(30), shop.words(60)
        self.paths: list[tuple[str, ...]] = []
        for i, noun in enumerate(shop.words(nouns)):
            self.paths.append(top := (f"group {i % 10}", noun))
            for kind in self.rng.sample(kinds, 4):
                self.paths.append((*top, kind))
                self.paths += [(*top, kind, other) for other in self.rng.sample(kinds, 2)]
        self.first = self.rows(len(self.paths)) + self.rows(len(self.paths) // 2)

    def rows(self, count: int) -> list[Row]:
        return [self.row(path) for path in self.rng.sample(self.paths, count)]

    def row(self, path: tuple[str, ...]) -> Row:
        words = [*path[1:], self.rng.choice(self.fillers)]
        return Row([" ".join(self.rng.sample(words, len(words)))], [], " > ".join(path))

    def corrections(self, count: int) -> list[Row]:
        """Gives texts of the first training the label of a sibling."""
        found = []
        for row in self.rng.sample(self.first, count):
            own = tuple(row.label.split(" > "))
            siblings = [path for path in self.paths if path[:-1] == own[:-1] and path != own]
            found += [row._replace(label=" > ".join(path)) for path in siblings[:1]]
        return found


@pytest.mark.parametrize("multilabel", [False, True])
def test_updates_keep_the_accuracy_of_many_classes_with_few_texts(multilabel: bool) -> None:
    catalogue = Catalogue(nouns=150)
    model = updated = fit(PathClassifier(head="tree", multilabel=multilabel), catalogue.first)
    for _ in range(6):
        updated = fit(updated, catalogue.rows(40), update=True)
    test, corrections = catalogue.rows(len(catalogue.paths)), catalogue.corrections(50)
    assert accuracy(updated, test) >= accuracy(model, test) - 0.01
    assert accuracy(fit(model, corrections, update=True), corrections) >= 0.9


@pytest.mark.parametrize(("nouns", "each", "released"), [(20, 1, 0.59), (20, 3, 0.93), (80, 3, 1)])
def test_corrections_extend_to_further_texts(nouns: int, each: int, released: float) -> None:
    """Ten classes get the label of a sibling. `released` is the accuracy of version 0.12.0, which
    gives every text its full weight. Only the larger catalogue has 1,000 classes."""
    catalogue = Catalogue(nouns)
    first = [catalogue.row(path) for path in catalogue.paths * 3]
    model = fit(PathClassifier(head="tree"), first)
    pairs = list(zip(catalogue.paths[2:260:26], catalogue.paths[3:260:26], strict=True))
    moved = [catalogue.row(own)._replace(label=" > ".join(other)) for own, other in pairs * 33]
    updated = fit(model, moved[: 10 * each], update=True)
    assert accuracy(updated, moved[30:]) >= released - 0.05


def test_a_large_update_of_classes_with_few_texts_is_as_accurate_as_retraining() -> None:
    shop, model = Shop(), untrained(head="tree")
    old, batch, test = shop.rows(CLASSES, 4), shop.rows(CLASSES, 10), shop.rows(CLASSES, 50)
    updated, retrained = fit(fit(model, old), batch, update=True), fit(model, old + batch)
    assert accuracy(updated, test) >= accuracy(retrained, test) - 0.01


def interrupt(model: PathClassifier, batch: list[Row], path: Path, in_second_pass: bool) -> None:
    """Leaves the checkpoint of an update that has taken some steps."""

    def interrupt_after_a_step(*_: object) -> None:
        if path.exists():
            with safe_open(path, "numpy") as file:
                has_missed_rows = file.get_tensor("missed_rows").size > 0
                if file.metadata()["looks"] != "0" and has_missed_rows == in_second_pass:
                    raise KeyboardInterrupt
        signal.setitimer(signal.ITIMER_REAL, 0.002)

    former = signal.signal(signal.SIGALRM, interrupt_after_a_step)
    try:
        with pytest.raises(KeyboardInterrupt):
            signal.setitimer(signal.ITIMER_REAL, 0.002)
            fit(model, batch, update=True, checkpoint=path, checkpoint_seconds=0)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, former)


def test_an_interrupted_update_resumes_with_the_same_result(tmp_path: Path) -> None:
    shop, path = Shop(), tmp_path / "checkpoint.safetensors"
    model, batch = fit(untrained(), shop.rows(OLD, 5)), shop.rows(NEW, 5)
    interrupt(model, batch, path, in_second_pass=False)
    resumed = fit(model, batch, update=True, checkpoint=path)
    assert state(resumed, batch) == state(fit(model, batch, update=True), batch)
    assert not path.exists()


def update_in_two_passes() -> tuple[PathClassifier, list[Row]]:
    """Returns a model, and a batch in which a text has two labels, so that one stays wrong."""
    catalogue = Catalogue(nouns=80)
    model = fit(PathClassifier(dim=32, epochs=30, head="tree"), catalogue.first)
    rows = catalogue.rows(5)
    return model, [*rows, rows[0]._replace(label=rows[1].label), *catalogue.corrections(9)]


@pytest.mark.parametrize("in_second_pass", [False, True])
def test_an_update_in_two_passes_resumes_with_the_same_result(
    tmp_path: Path, in_second_pass: bool
) -> None:
    (model, batch), path = update_in_two_passes(), tmp_path / "checkpoint.safetensors"
    interrupt(model, batch, path, in_second_pass)
    resumed = fit(model, batch, update=True, checkpoint=path)
    assert state(resumed, batch) == state(fit(model, batch, update=True), batch)
    assert not path.exists()


def test_a_checkpoint_of_one_pass_keeps_its_steps_and_gets_no_second_pass(tmp_path: Path) -> None:
    """A finished checkpoint with outputs of 0 gives all texts the same answer, unless the update
    trains again."""
    (model, batch), path = update_in_two_passes(), tmp_path / "checkpoint.safetensors"
    interrupt(model, batch, path, in_second_pass=False)
    with safe_open(path, "numpy") as file:
        notes = {"identity": file.metadata()["identity"], "looks": str(30 * (2000 + len(batch)))}
    arrays = {name: x for name, x in load_file(path).items() if name != "missed_rows"}
    arrays["outputs"] *= 0
    save_file(arrays, path, notes | {"format": "spiraltorch.filing-checkpoint/3"})

    answers = state(fit(model, batch, update=True, checkpoint=path), batch)
    assert answers == [answers[0]] * len(batch)


def test_the_weights_of_an_update_have_the_scale_of_the_first_training() -> None:
    """300 wrong labels of a thousandth of the usual weight count less than one former text."""
    shop = Shop()
    old, test = shop.rows(CLASSES, 40), shop.rows(CLASSES, 30)
    wrong = [row._replace(label=CLASSES[0]) for row in shop.rows(CLASSES, 15)]
    model = copy.deepcopy(fit(untrained(), old, weights=[1024] * len(old)))
    light = fit(model, wrong, weights=[1] * len(wrong), update=True)
    usual = fit(model, wrong, weights=[1024] * len(wrong), update=True)
    assert accuracy(light, test) >= accuracy(model, test) - 0.03 > accuracy(usual, test)
    assert state(fit(model, wrong, update=True), test) == state(usual, test)


def test_an_update_reads_the_stored_column_of_weights(tmp_path: Path) -> None:
    table, model = tmp_path / "table.csv", PathClassifier()
    table.write_text("text,label,trust\ngreen tea,tea,1\nclaw hammer,tool,2\n")
    model.fit_file(table, "text", "label", weight="trust")
    model = copy.deepcopy(model)

    table.write_text("trust,text,label,other\n0,oak desk,desk,1\n1,black tea,tea,1\n")
    assert model.evaluate_file(table).tested == 2
    assert copy.copy(model).fit_file(table, update=True).skipped == 1
    assert copy.copy(model).fit_file(table, weight="other", update=True).skipped == 0
    table.write_text("text,label\noak desk,desk\n")
    assert model.fit_file(table, update=True).added_classes == 1


@pytest.mark.parametrize("multilabel", [False, True])
def test_only_a_broad_update_calibrates_a_small_model(multilabel: bool) -> None:
    shop = Shop()
    model = fit(untrained(multilabel=multilabel), shop.rows(CLASSES, 6))
    assert not model.is_calibrated
    assert not fit(model, shop.rows(CLASSES[:2], 150), update=True).is_calibrated
    assert fit(model, shop.rows(CLASSES[:10], 30), update=True).is_calibrated


def test_a_small_update_does_not_report_that_the_calibration_is_lost() -> None:
    shop = Shop()
    model = fit(untrained(), shop.rows(CLASSES, 20))
    report = model.fit(["green tea"], [CLASSES[0]], update=True)
    assert model.is_calibrated and "keep the former calibration" in report.text()


def test_a_version_that_only_renames_is_applied_without_training(tmp_path: Path) -> None:
    def version(food: str) -> Hierarchy:
        (tmp_path / "tree.csv").write_text(f"id,name,parent\n1,Shop,\n2,Tools,1\n3,{food},1\n")
        return Hierarchy.read(tmp_path / "tree.csv")

    model = PathClassifier()
    model.fit(["claw hammer", "green tea"], ["2", "3"], hierarchy=version("Food"))
    before = model.predict("green tea")
    with pytest.warns(RuntimeWarning, match="from 'Food' to 'Groceries'"):
        assert model.fit(hierarchy=version("Groceries"), update=True).classes == 2
    after = copy.deepcopy(model).predict("green tea")
    assert (after.labels[-1], after.confidence) == ("Groceries", before.confidence)

    with pytest.raises(ValueError, match="no text has both"):
        model.fit(["tea"], ["3"], weights=[0], hierarchy=version("Groceries"), update=True)
