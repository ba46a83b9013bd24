"""Built-in metrics reduce their batches on a GPU, and give the CPU's values and errors.

The GPU of the values is WebGPU's adapter, unless SPIRALTORCH_TEST_CARD names another back end.
"""

import os
from typing import Any

import numpy as np
import pytest
from emulated_gpu import run

import spiraltorch as st

OF_NUMBERS = ["mean_absolute_error", "root_mean_squared_error", "r2"]
OF_CLASSES = [name for name in st.metric_names() if name not in OF_NUMBERS]


@pytest.fixture
def adapter(request: pytest.FixtureRequest) -> str:
    name = os.environ.get("SPIRALTORCH_TEST_CARD", "wgpu")
    return str(request.getfixturevalue("wgpu")) if name == "wgpu" else name


def update(metric: Any, device: str, batch: list[Any], ending: str = "clone") -> None:
    prediction, *others = (st.Tensor(part, device=device) for part in batch)
    metric.update(getattr(prediction, ending)(), *others)


def measured(name: str, device: str, arrays: list[Any], ending: str = "clone") -> float:
    """The rows go into two metrics in three batches, and the metrics are merged."""
    scores = "probabilities" if ending in ("sigmoid", "softmax") else None
    first, second = (st.metric_named(name, scores=scores) for _ in range(2))
    for metric, rows in ((first, slice(7)), (first, slice(7, 30)), (second, slice(30, None))):
        update(metric, device, [array[rows] for array in arrays], ending)
    first.merge(second)
    return first.value()


def weights_of(rows: int) -> Any:
    return np.resize(np.float32([0.0, 1.5, 0.1, 3.0]), (rows, 1))


@pytest.mark.parametrize(
    ("cols", "ending", "soft"),
    [
        (1, "clone", False),
        (1, "sigmoid", True),
        (2, "log_softmax", False),
        (5, "softmax", True),
        (530, "clone", False),
        (70, "clone", True),
    ],
)
def test_metrics_of_classes_equal_the_cpus(
    adapter: str, cols: int, ending: str, soft: bool
) -> None:
    random, classes = np.random.default_rng(cols), max(cols, 2)
    scores = np.float32(random.normal(size=(90, cols)) * 3)
    labels = random.integers(classes, size=(90, 1))
    if ending == "clone":
        scores = scores.round()  # ties
    if ending == "clone" and cols > 1 and not soft:
        scores[np.arange(90), (labels[:, 0] + 1) % cols] = -np.inf
    target = random.dirichlet(np.ones(classes), 90) if soft else labels
    for name in OF_CLASSES:
        for arrays in ([scores, target], [scores, target, weights_of(90)]):
            found, expected = (measured(name, on, arrays, ending) for on in (adapter, "cpu"))
            assert found == pytest.approx(expected, rel=3e-7 if name == "log_loss" else 0), name


def test_log_loss_of_a_masked_class_is_infinite(adapter: str) -> None:
    metric = st.metric_named("log_loss")
    update(metric, adapter, [[[0.0, -np.inf]], [[1]]])
    assert metric.value() == np.inf


@pytest.mark.parametrize(("rows", "cols"), [(9000, 1), (1100, 21)])
@pytest.mark.parametrize("scale", [1.0, 1e30, 1e-25])
def test_metrics_of_numbers_follow_their_formulas(
    adapter: str, rows: int, cols: int, scale: float
) -> None:
    random = np.random.default_rng(0)
    target = np.float32(scale * (1000 + random.normal(size=(rows, cols))))
    arrays = [
        np.float32(target + scale * random.normal(size=(rows, cols))),
        target,
        weights_of(rows),
    ]
    p, t, w = (array.astype(np.float64) for array in arrays)
    squares, mean = (w * (p - t) ** 2).sum(0), (w * t).sum(0) / w.sum()
    expected = [
        ((w * abs(p - t)).sum(0) / w.sum()).mean(),
        np.sqrt(squares / w.sum()).mean(),
        (1 - squares / (w * (t - mean) ** 2).sum(0)).mean(),
    ]
    for device in ("cpu", adapter):
        found = [measured(name, device, arrays) for name in OF_NUMBERS]
        np.testing.assert_allclose(found, expected, rtol=1e-10, atol=1e-10 * min(scale, 1))


def test_equal_targets_have_no_spread(adapter: str) -> None:
    target = np.full((90, 2), 0.1, np.float32)
    target[0] = 7  # its weight is 0
    for device in ("cpu", adapter):
        assert measured("r2", device, [target + 1, target, weights_of(90)]) == 0


GOOD = [[0.5, 1.0], [2.0, 1.0]]


@pytest.mark.parametrize(
    ("name", "batch"),
    [
        ("accuracy", [[[0, 1], [np.nan, 1]], [[0], [1]]]),
        ("accuracy", [[[0, 1], [-np.inf, -np.inf]], [[0], [1]]]),
        ("f1", [GOOD, [[0], [2]]]),
        ("f1", [GOOD, [[0.5], [1]]]),
        ("auc", [GOOD, [[0], [-1]]]),
        ("log_loss", [GOOD, [[0.5, 0.5], [1, 1]]]),
        ("log_loss", [GOOD, [[1.5, -0.5], [1, 0]]]),
        ("recall", [GOOD, [[0, 0, 1], [1, 0, 0]]]),
        ("recall", [GOOD, [[0], [1]], [[1], [-2]]]),
        ("r2", [[[0, 1], [np.inf, 1]], GOOD, [[1], [0]]]),
        ("r2", [GOOD, [[0, np.nan], [1, 1]]]),
        ("mean_absolute_error", [GOOD, GOOD, [[np.nan], [1]]]),
    ],
)
def test_a_bad_batch_has_the_cpus_error_and_changes_nothing(
    adapter: str, name: str, batch: list[Any]
) -> None:
    messages = []
    for device in ("cpu", adapter):
        metric = st.metric_named(name)
        update(metric, device, [GOOD, [[0.0, 1.0], [1.0, 0.0]]])
        before = metric.value()
        with pytest.raises(ValueError, match="batch 1, ") as raised:
            update(metric, device, batch)
        assert metric.value() == before
        messages.append(str(raised.value))
    assert messages[0] == messages[1]


def test_outputs_that_may_be_probabilities_are_refused(adapter: str) -> None:
    shares = np.linspace(0, 1, 120)[:, None]
    with pytest.raises(st.InvalidArgument, match="may be probabilities or logits"):
        measured("accuracy", adapter, [shares, shares.round()])


@pytest.mark.parametrize("gpu", ["cuda"], indirect=True)
def test_a_batch_is_not_downloaded(gpu: Any) -> None:
    """Outside a training step, each batch's check waits. All batches are then read together."""
    program = """
scores, labels = st.Tensor.zeros(64, 300, device=device), st.Tensor.zeros(64, 1, device=device)
def measure(name, target):
    metric = st.metric_named(name)
    for _ in range(3):
        metric.update(scores, target)
    metric.value()
cases = [("f1", labels), ("log_loss", labels), ("r2", scores)]
print(json.dumps([counted(lambda: measure(*case)) for case in cases]))"""
    for counts in run(gpu, program):
        assert (counts["waits"], counts["uploads"]) == (4, 0)
        assert counts["bytes_down"] < 4 * 64 * 300


@pytest.mark.parametrize(
    ("bad_input", "bad_target", "message"),
    [(0.0, 0.5, r"\[accuracy\] batch 1, target, row 2"), (np.nan, 1.0, "batch 1, loss: got")],
)
def test_a_step_raises_the_first_error_and_changes_nothing(
    adapter: str, bad_input: float, bad_target: float, message: str
) -> None:
    x, y = np.eye(8, 3, dtype=np.float32), np.zeros((8, 1), np.float32)
    x[6, 0], y[6, 0] = bad_input, bad_target
    session, weights = st.SpiralSession(device=adapter), []
    model = session.prepare_module(st.nn.Linear(3, 1))

    def batches() -> Any:
        for rows in (slice(4), slice(4, 8)):
            weights.append(model.weight.tolist())
            yield st.Tensor(x[rows]), st.Tensor(y[rows])

    with pytest.raises(ValueError, match=message):
        session.trainer().fit(
            model, st.nn.MeanSquaredError(), batches(), 1, metrics=["accuracy"], progress=False
        )
    assert model.weight.tolist() == weights[1] != weights[0]


@pytest.mark.parametrize("gpu", ["cuda"], indirect=True)
def test_metrics_add_one_wait_to_an_epoch(gpu: Any) -> None:
    program = """
import numpy as np
session = st.SpiralSession(device=device)
model, trainer = session.prepare_module(st.nn.Linear(3, 1)), session.trainer()
batches = st.dataset.from_tensors(np.eye(24, 3), np.eye(24, 1)).batched(4)
def fit(names):
    trainer.fit(model, st.nn.MeanSquaredError(), batches, 1, metrics=names, progress=False)
print(json.dumps([counted(lambda: fit(names)) for names in ([], ["f1"], ["auc"], ["r2"])]))"""
    without, *others = run(gpu, program)
    for counts in others:
        assert (counts["waits"], counts["uploads"]) == (without["waits"] + 1, without["uploads"])
