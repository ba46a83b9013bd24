"""A model that was trained on a table gets later tables in its own encoding."""

import copy
import json
import pickle
import random

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.dataset import TableEncoding, from_table

pytestmark = pytest.mark.filterwarnings("error")

WORDS = [f"{a}{b}" for a in "bcdfghjk" for b in ("ar", "en", "il", "om", "us")]
PHRASES = [f"{a} and {b}" for a in WORDS for b in WORDS]

# The first table's values, the later one's, and the kinds that are inferred for them.
COLUMNS = {
    "codes among few rows": ([7, 8, 9] * 80, [9, 7, 8, 9] * 6, "category", "number"),
    "padded codes": (["007", "008", "009"] * 80, [9, 7] * 12, "category", "number"),
    "amounts with few values": (list(np.arange(240) % 50), [3, 4, 5] * 24, "number", "category"),
    "names that all differ": (WORDS * 6, WORDS[:24], "category", "skip"),
    "names that mostly differ": (WORDS * 6, WORDS[:20] + WORDS[:4], "category", "text"),
    "texts that repeat": (PHRASES[:240], PHRASES[:3] * 8, "text", "category"),
    "texts": (PHRASES[:240], PHRASES[300:324], "text", "text"),
    "a rare word among codes": (
        ["0", "1", "2", "more"] * 60,
        ["0", "1", "2"] * 19 + ["more"] * 3,
        "category",
        "number",
    ),
    "signs": (["+", "-", "o"] * 80, ["-", "o"] * 12, "category", "category"),
    "versions": (
        ["1.1", "1.10", "1.2", "beta"] * 60,
        ["1.1", "1.10", "1.2"] * 8,
        "category",
        "number",
    ),
    "names that look like dates": (
        ["2020-01", "2020-02", "new", "old"] * 60,
        ["2020-02", "2020-01"] * 12,
        "category",
        "date",
    ),
    "a constant": (WORDS[:3] * 80, WORDS[2:3] * 24, "category", "skip"),
    "no numbers": ([0.5, 1.5, None] * 80, [None] * 24, "number", "skip"),
    "an unknown name": (WORDS[:3] * 80, WORDS[1:4] * 8, "category", "category"),
    "dates": (
        [f"2021-{1 + i % 12:02}-11" for i in range(240)],
        ["2022-03-01", "2022-03-02"] * 12,
        "date",
        "date",
    ),
}


def rows_with(values, classes=("a", "b", "c"), seed=0):
    draw = random.Random(seed)
    count = len(values)
    return {
        "column": values,
        "size": [draw.gauss(seed, 1 + seed) for _ in values],
        "weight": [draw.random() for _ in values],
        "y": [classes[i % len(classes)] for i in range(count)],
    }


class Recorder(nn.Module):
    def __init__(self, width, outputs):
        super().__init__()
        self.linear, self.seen = nn.Linear(width, outputs), []

    def forward(self, x):
        self.seen.append(x.tolist())
        return self.linear(x)


def fit(model, loader, loss=None, lr=1e-3, **options):
    trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters(), lr))
    return trainer.fit(model, loss or nn.CrossEntropy(), loader, 1, progress=False, **options)


def trained(rows, **choices):
    loader = from_table(rows, "y", **choices).loader()
    model = Recorder(loader.encoding.width, len(loader.encoding.classes) or 1)
    fit(model, loader.batched(1000), None if loader.encoding.classes else nn.MeanSquaredError())
    return model


def stored(model):
    return {key: model.metadata().get(key) for key in ("table", "classes")}


def encoding_of(model):
    return TableEncoding.from_json(model.metadata()["table"])


@pytest.mark.parametrize(
    ("name", "categories"),
    [(name, "indicators") for name in COLUMNS]
    + [(name, "indices") for name in COLUMNS if COLUMNS[name][2] == "category"],
)
def test_every_entrance_gives_the_rows_that_prediction_gives(name, categories):
    first, later, first_kind, later_kind = COLUMNS[name]
    model = trained(rows_with(first), categories=categories, weight="weight")
    rows = rows_with(later, ("c", "b"), seed=1)
    table, metadata = from_table(rows, "y", weight="weight"), stored(model)
    assert (encoding_of(model).columns[0].kind, table.columns[0].kind) == (first_kind, later_kind)

    expected = encoding_of(model).encode(rows).tolist()
    loader, loss = table.loader().batched(1000), nn.CrossEntropy()
    for call in (
        lambda: fit(model, loader),
        lambda: fit(model, loader.map_batches(lambda x, y: (x, y))),
        lambda: fit(model, loader, validation=loader),
        lambda: st.ModuleTrainer().train_epoch(model, loss, loader),
        lambda: st.ModuleTrainer().evaluate(model, loss, loader),
        lambda: st.predict(model, loader),
    ):
        call()
        assert model.seen[-1] == expected
        assert stored(model) == metadata

    [(x, y, weight)] = loader.encoded_as(encoding_of(model))
    assert x.tolist() == expected
    assert y.data() == ["abc".index(label) for label in rows["y"]]
    assert weight.data() == pytest.approx(rows["weight"])


@pytest.mark.parametrize(
    ("first", "later", "expected"),
    [
        (np.arange(240) / 7, [2, 4] * 12, [2, 4] * 12),  # numbers that look like classes
        (
            list(range(10, 20)) * 24,
            [19, 12, 15, 10],
            [9, 2, 5, 0],
        ),  # classes that look like numbers
    ],
)
def test_a_target_keeps_its_kind(first, later, expected):
    model = trained({"x": np.arange(240) / 3, "y": first})
    loader = from_table({"x": np.arange(len(later)) / 3, "y": later}, "y").loader().batched(100)
    assert bool(loader.encoding.classes) != bool(encoding_of(model).classes)
    seen = []
    fit(model, loader, lambda output, target: seen.extend(target.data()) or output.sum())
    assert seen == expected


def test_the_first_tables_markers_of_missing_values_count():
    model = trained(rows_with([1.5, 2.5, -999] * 80), gaps=["-999"])
    rows = rows_with([-999, 0.5] * 12)
    st.predict(model, from_table(rows, "y").loader().batched(100))
    assert model.seen[-1] == encoding_of(model).encode(rows).tolist()


def test_the_order_of_a_holdout_and_of_epochs_is_the_loaders():
    model = trained(rows_with(WORDS[:3] * 80))
    table = from_table(rows_with(WORDS[2:0:-1] * 20, seed=1), "y")
    loader = table.holdout(0.25)[0].shuffle(3).batched(100)
    own = loader.encoded_as(encoding_of(model))
    trainer = st.ModuleTrainer()
    for epoch in range(3):
        trainer.train_epoch(model, nn.CrossEntropy(), loader)
        assert (loader.epoch, own.epoch) == (epoch + 1, epoch)
        assert [model.seen[-1]] == [x.tolist() for x, _ in own]
    assert len(model.seen[-1]) == 30


def test_a_table_model_keeps_the_unit_of_its_target(tmp_path):
    first = {"x": np.arange(100.0), "y": 300 + 5 * np.arange(100.0) + 0.5}
    model = st.fit_table(first, "y", epochs=5).model
    before = model.predict(first).values
    later = from_table({"x": first["x"][60:], "y": first["y"][60:]}, "y")
    fit(model, later.loader().batched(8), nn.MeanSquaredError(), lr=1e-12)
    model.save(tmp_path / "model")
    assert st.TableModel.open(tmp_path / "model").predict(first).values == pytest.approx(before)


FIRST = rows_with(WORDS[:3] * 80)
LATER = rows_with([WORDS[2]] * 12 + WORDS[:3] * 4, seed=1)


@pytest.mark.parametrize(
    ("table", "options"),
    [
        (lambda: from_table(LATER, "y"), {"new_encoding": True}),
        (lambda: from_table({"z" if k == "y" else k: v for k, v in LATER.items()}, "z"), {}),
        (lambda: from_table({"z" if k == "size" else k: v for k, v in LATER.items()}, "y"), {}),
    ],
    ids=["on purpose", "another target", "another column"],
)
def test_a_new_task_takes_a_new_encoding(table, options):
    model, loader = trained(FIRST), table().loader().batched(100)
    fit(model, loader, **options)
    assert model.metadata()["table"] == loader.encoding.to_json()
    assert model.seen[-1] == next(iter(loader))[0].tolist()


@pytest.mark.parametrize(
    ("rows", "choices"),
    [
        (rows_with(WORDS[:2] * 12), {}),
        (LATER, {"skip": ["size"]}),
        (LATER, {"categories": "indices"}),
        (LATER, {"kinds": {"column": "text"}}),
        ({**LATER, "more": LATER["size"]}, {}),
    ],
)
def test_a_module_with_new_layers_for_the_new_table_takes_its_encoding(rows, choices):
    model, loader = trained(FIRST), from_table(rows, "y", **choices).loader().batched(100)
    model.linear = nn.Linear(loader.encoding.width, len(loader.encoding.classes))
    fit(model, loader)
    assert model.metadata()["table"] == loader.encoding.to_json()
    assert len(st.predict(model, rows).labels) == 24


def test_a_column_that_was_constant_is_no_new_task():
    model = trained({**FIRST, "year": [2020] * 240})
    metadata = stored(model)
    fit(model, from_table({**LATER, "year": [2020.5, 2021.5] * 12}, "y").loader().batched(100))
    assert stored(model) == metadata


def test_an_unknown_class_is_named():
    model = trained(FIRST)
    loader = from_table(rows_with(WORDS[:3] * 8, ("a", "b", "zebra")), "y").loader().batched(100)
    for call in (
        lambda: loader.encoded_as(encoding_of(model)),
        lambda: st.ModuleTrainer().evaluate(model, nn.CrossEntropy(), loader),
        lambda: fit(model, loader),
    ):
        with pytest.raises(st.InvalidArgument, match="unknown class 'zebra'"):
            call()
    st.predict(model, loader)  # it needs no target
    fit(model, loader, new_encoding=True)
    assert json.loads(model.metadata()["classes"]) == ["a", "b", "zebra"]


def test_a_new_head_for_more_classes_keeps_the_inputs():
    model, rows = nn.Sequential(Recorder(5, 4), nn.Linear(4, 3)), LATER | {"y": [*"abcd"] * 6}
    fit(model, from_table(FIRST, "y").loader().batched(240))
    expected = encoding_of(model).encode(rows).tolist()
    model[1] = nn.Linear(4, 4)
    fit(model, from_table(rows, "y").loader().batched(100))
    assert (model[0].seen[-1], encoding_of(model).classes) == (expected, ["a", "b", "c", "d"])


def test_a_loader_without_its_table_is_refused():
    model = trained(FIRST)
    loader = pickle.loads(pickle.dumps(from_table(LATER, "y").loader().batched(100)))
    with pytest.raises(st.InvalidArgument, match="after pickling.*new_encoding"):
        fit(model, loader)


def test_batches_without_an_encoding_are_refused_where_one_is_needed():
    model = trained(FIRST)
    loader = st.dataset.from_tensors(st.Tensor(4, encoding_of(model).width), st.Tensor(4, 1))
    with pytest.raises(st.InvalidArgument, match="new_encoding"):
        fit(model, loader, new_encoding=True)
    with pytest.raises(st.InvalidArgument, match="from_table"):
        loader.encoded_as(encoding_of(model))


def test_a_container_takes_the_encoding_of_its_first_layer():
    body, loader = trained(FIRST), from_table(LATER, "y").loader().batched(100)
    model = nn.Sequential(body, nn.Linear(3, 3, name="head"))
    fit(model, loader)
    assert body.seen[-1] == encoding_of(body).encode(LATER).tolist()
    assert stored(model) == stored(body)


@pytest.mark.parametrize("rows", [WORDS[2::-1] * 8, WORDS[1:3] * 12])
def test_a_new_head_for_fewer_classes_keeps_the_inputs(rows):
    body = trained(FIRST)
    rows = rows_with(rows, ("b", "c"), seed=1)
    model = nn.Sequential(body, nn.Linear(3, 2, name="head"))
    fit(model, from_table(rows, "y").loader().batched(100))
    assert body.seen[-1] == encoding_of(body).encode(rows).tolist()
    assert encoding_of(model).classes == json.loads(model.metadata()["classes"]) == ["b", "c"]


def test_a_class_without_an_output_is_refused_before_anything_changes():
    model = trained(FIRST)
    before = model.metadata(), model.linear.weight.data()
    rows = {**LATER, "y": [*LATER["y"][:-1], "zebra"]}
    with pytest.raises(st.InvalidArgument, match=r"unknown class 'zebra'.*head for 4 classes"):
        fit(model, from_table(rows, "y").loader().batched(4))
    assert (model.metadata(), model.linear.weight.data()) == before


class Wrapper(nn.Module):
    def __init__(self, body):
        super().__init__()
        self.body = body

    def forward(self, x):
        return self.body(x)


@pytest.mark.parametrize("wrap", [Wrapper, lambda model: nn.Sequential(model[:-1], nn.Tanh())])
def test_a_slice_and_a_module_of_ones_own_continue_in_the_encoding(wrap):
    first = from_table(FIRST, "y").loader()
    body = Recorder(first.encoding.width, 3)
    model = nn.Sequential(body, nn.Relu())
    fit(model, first.batched(100))
    other = wrap(model)
    fit(other, from_table(LATER, "y").loader().batched(100))
    assert body.seen[-1] == first.encoding.encode(LATER).tolist()
    assert stored(other) == stored(model)


def test_a_regression_with_several_outputs_stays_one():
    first = from_table({"x": np.arange(240) / 3, "y": np.arange(240) / 7}, "y").loader()
    model, seen = nn.Linear(1, 3), []
    fit(model, first.batched(100), lambda output, target: output.sum())
    later = from_table({"x": np.arange(24) / 3, "y": [10, 20, 50] * 8}, "y").loader().batched(100)
    fit(model, later, lambda output, target: seen.extend(target.data()) or output.sum())
    assert seen == [10, 20, 50] * 8


def test_finding_the_encoding_does_not_call_a_map():
    model, calls = trained(FIRST), []
    loader = from_table(rows_with(WORDS[:2] * 12), "y").loader()
    fit(model, loader.map(lambda x, y: calls.append(1) or (x, y)).batched(100))
    assert len(calls) == 24


def test_class_weights_say_whose_classes_they_number():
    loader = from_table(rows_with(WORDS[:3] * 8, ("b", "c", "c")), "y").loader()
    with pytest.raises(st.InvalidArgument, match="encoded_as"):
        st.class_weights(loader, 3)
    weights = st.class_weights(loader.encoded_as(encoding_of(trained(FIRST))), 3)
    assert weights[1] == 2 * weights[2]


MODELS = [
    lambda width: nn.Linear(width, 3),
    lambda width: nn.Sequential(nn.Linear(width, 3)),
    lambda width: Recorder(width, 3),
]
CALLS = {
    "a batch": lambda model, loader, _: model(next(iter(loader.shuffle(0).batched(8)))[0]),
    "some rows": lambda model, loader, rows: model(loader.encoding.encode(rows)[2:5].to("cpu")),
    "a container": lambda model, loader, rows: nn.Sequential(
        nn.Sequential(model, nn.ReLU()), nn.ReLU()
    )(loader.encoding.encode(rows)),
    "predict": lambda model, loader, rows: st.ModuleTrainer().predict(
        model, loader.encoding.encode(rows)
    ),
    "evaluate": lambda model, loader, _: st.ModuleTrainer().evaluate(
        model, nn.CrossEntropy(), list(loader.batched(8))
    ),
    "fit": lambda model, loader, _: fit(model, list(loader.batched(8))),
}


@pytest.mark.parametrize("make", MODELS)
@pytest.mark.parametrize("call", CALLS.values(), ids=CALLS)
def test_rows_in_a_later_tables_own_encoding_are_refused(make, call):
    first, later = (rows_with(list(np.arange(60.0) + shift)) for shift in (0.5, 100.5))
    loader, other = (from_table(rows, "y").loader() for rows in (first, later))
    model = make(loader.encoding.width)
    fit(model, loader)
    with pytest.raises(st.InvalidArgument, match="encoded with other scales or categories"):
        call(model, other, later)

    # Both remedies of the message work.
    call(model, other.encoded_as(encoding_of(model)), later)
    fit(model, other, new_encoding=True)
    call(model, other, later)


def mixed_rows(seed):
    draw = np.random.default_rng(seed)
    days = np.datetime64("2021-01-01") + draw.integers(0, 400, 120).astype("m8[D]")
    return {
        "town": [*draw.choice(WORDS[:4], 116, p=draw.dirichlet([5] * 4)).tolist(), *[None] * 4],
        "size": [*draw.normal(seed / 4, 1, 119), None],
        "income": np.exp(draw.normal(0, 3, 120)),
        "day": days,
        "note": draw.choice(PHRASES, 120),
        "y": ["a", "b", "c"] * 40,
    }


def fitted_twice(make=MODELS[1], **choices):
    first, later = (from_table(mixed_rows(seed), "y", **choices).loader() for seed in (0, 1))
    model = make(first.encoding.width)
    for loader in first, later:
        fit(model, loader.batched(60))
    return model, later.batched(120), first.encoding.encode(mixed_rows(1))


def assert_same_outputs(found, expected):
    np.testing.assert_allclose(found.tolist(), expected.tolist(), atol=1e-4)


@pytest.mark.parametrize("categories", ["indicators", "indices"])
@pytest.mark.parametrize("make", [*MODELS[:2], lambda width: Wrapper(nn.Linear(width, 3))])
def test_every_copy_of_a_model_takes_only_rows_in_its_encoding(make, categories, tmp_path):
    model, later, in_own_encoding = fitted_twice(make, categories=categories)
    [(x, _)], expected = later, model(in_own_encoding).detach()
    model.save(tmp_path / "model", example=in_own_encoding)
    for one in (
        model,
        copy.deepcopy(model),
        pickle.loads(pickle.dumps(model)),
        nn.open(tmp_path / "model"),
        nn.Sequential([model]),
        nn.Sequential([model])[:1],
        Wrapper(model),
    ):
        assert_same_outputs(st.predict(one, later).outputs, expected)
        with pytest.raises(st.InvalidArgument, match="encoded with other scales"):
            one(x[3:9])


AMOUNTS = 50 + np.arange(60) / 7
JANUARY = np.datetime64("2021-01-01") + (np.arange(60) % 30).astype("m8[D]")


@pytest.mark.parametrize(
    ("first", "near", "far"),
    [
        (WORDS[:3] * 20, WORDS[1:4] * 20, WORDS[2:5] * 20),
        ([*WORDS[:3] * 40, WORDS[9]], WORDS[2:5] * 20, WORDS[3:6] * 20),
        (AMOUNTS, AMOUNTS + 10, AMOUNTS * 100),
        (AMOUNTS, AMOUNTS * 0.9, AMOUNTS / 10**6),
        (JANUARY, JANUARY + 31, JANUARY + 334),
        ([999_999_999, *AMOUNTS], AMOUNTS, AMOUNTS * 10**15),
    ],
    ids=["names", "rare names", "larger unit", "smaller unit", "dates", "a placeholder"],
)
def test_training_names_a_column_that_has_left_the_first_tables_range(first, near, far):
    model = trained(rows_with(first))
    before = stored(model)
    fit(model, from_table(rows_with(near), "y").loader().batched(100))
    loader = from_table(rows_with(far), "y").loader().batched(100)
    with pytest.warns(st.DataWarning, match="most values of 'column' lie outside.*new_encoding"):
        fit(model, loader)
    assert stored(model) == before
    st.predict(model, loader)


def test_a_whole_state_brings_the_encoding_of_its_weights():
    model, other, blank = trained(FIRST), trained(LATER), Recorder(5, 3)
    first, state = stored(model), other.state_dict()
    name = next(iter(state))
    model.load_state_dict({name: state[name]}, strict=False)
    model.load_state_dict({name: value + 0 for name, value in state.items()})
    blank.load_state_dict(state)
    model.load_state_dict(blank.state_dict())
    assert (stored(model), blank.metadata()) == (first, {})

    model.load_state_dict(copy.deepcopy(state))
    assert st.predict(model, LATER).outputs.tolist() == st.predict(other, LATER).outputs.tolist()

    model.set_metadata("classes", '["x", "y", "z"]')
    model.load_state_dict(state)
    assert st.predict(model, LATER).names == ["x", "y", "z"]


def test_rows_of_an_equal_table_are_taken():
    rows = rows_with(list(np.arange(60.0) + 0.5))
    model = pickle.loads(pickle.dumps(trained(rows)))
    found = model(from_table(rows, "y").loader().encoding.encode(rows))
    assert_same_outputs(found, st.predict(model, rows).outputs)


@pytest.mark.parametrize("distinct", [4, 60])
@pytest.mark.parametrize(("kind", "start"), [("M8", 1_700_000_000), ("m8", 60)])
@pytest.mark.parametrize("unit", ["ns", "s"])
def test_a_column_that_was_trained_on_nanoseconds_gets_times_in_that_unit(
    distinct, kind, start, unit
):
    seconds = start + 3600 * (np.arange(120) % distinct)
    numbers = rows_with((seconds * 10**9).tolist())
    times = rows_with(seconds.astype(f"{kind}[s]").astype(f"{kind}[{unit}]"))
    encoding = from_table(numbers, "y").loader().encoding
    assert encoding.encode(times).tolist() == encoding.encode(numbers).tolist()
    records = [dict(zip(times, row, strict=True)) for row in zip(*times.values(), strict=True)]
    assert encoding.encode(records).tolist() == encoding.encode(numbers).tolist()


@pytest.mark.parametrize("distinct", [4, 60])
@pytest.mark.parametrize(
    ("kind", "start", "step"),
    [("m8", 1, 7), ("m8", 0, 10**8), ("m8", 0, 10**12), ("M8", 17 * 10**17, 10**12 + 1000)],
)
def test_a_model_of_nanoseconds_gets_them_from_every_holder_and_loader(kind, start, step, distinct):
    pandas = pytest.importorskip("pandas")
    numbers = start + step * (np.arange(120) % distinct)
    model, times = trained(rows_with(numbers.tolist())), rows_with(numbers.astype(f"{kind}[ns]"))
    expected = encoding_of(model).encode(rows_with(numbers.tolist())).tolist()
    for rows in times, pandas.DataFrame(times):
        np.testing.assert_allclose(encoding_of(model).encode(rows).tolist(), expected, atol=1e-5)
        fit(model, from_table(rows, "y").loader().batched(120))
        np.testing.assert_allclose(model.seen[-1], expected, atol=1e-5)


@pytest.mark.parametrize("longest", [100, 10**5, 3 * 10**8])
def test_a_model_of_whole_seconds_gets_seconds(longest):
    encoding = encoding_of(trained(rows_with(np.linspace(0, longest, 60).astype(int).tolist())))
    seconds = [0, 1, 3, 45.5, 100 * longest]
    durations = (1000 * np.array(seconds)).astype("m8[ms]")
    assert (
        encoding.encode(rows_with(durations)).tolist()
        == encoding.encode(rows_with(seconds)).tolist()
    )
