"""The losses with `reduction="sum"` and `"none"`, beside PyTorch's formulas in float64."""

import operator
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

rng = np.random.default_rng(0)
LOGITS = rng.normal(size=(6, 3)).astype("f4").astype(float) * 4
LABELS = rng.random((6, 3)).astype("f4").astype(float)
CLASSES = np.array([[0], [2], [1], [2], [0], [1]])


def entropy(p, t, class_weights=(1, 1, 1), label_smoothing=0.0, ignore_index=None):
    shares = np.eye(3)[t[:, 0]] if t.shape[1] == 1 else t
    shares = (shares * (1 - label_smoothing) + label_smoothing / 3) * class_weights
    losses = -(shares * (p - np.log(np.exp(p).sum(1, keepdims=True)))).sum(1, keepdims=True)
    return losses * (t != ignore_index) if t.shape[1] == 1 else losses


WEIGHTED = {"class_weights": [1, 0.5, 3], "label_smoothing": 0.1}
CASES = [
    (nn.MSELoss, {}, LABELS, lambda p, t: (p - t) ** 2),
    (nn.L1Loss, {}, LABELS, lambda p, t: abs(p - t)),
    (nn.BCEWithLogitsLoss, {}, LABELS, lambda p, t: np.logaddexp(0, p) - t * p),
    (nn.CrossEntropyLoss, {}, CLASSES, entropy),
    (nn.CrossEntropyLoss, WEIGHTED, CLASSES, entropy),
    (nn.CrossEntropyLoss, {**WEIGHTED, "ignore_index": 2}, CLASSES, entropy),
    (nn.CrossEntropyLoss, WEIGHTED, LABELS / LABELS.sum(1, keepdims=True), entropy),
]


@pytest.mark.parametrize("reduction", ["sum", "none"])
@pytest.mark.parametrize(("kind", "options", "target", "formula"), CASES)
def test_values_and_gradients(kind, options, target, formula, reduction, device):
    loss = pickle.loads(pickle.dumps(kind(**options, reduction=reduction)))
    logits = st.Tensor(LOGITS, device=device, requires_grad=True)
    value = loss(logits, st.Tensor(target, device=device))
    expected = formula(LOGITS, target, **options)
    expected = expected.squeeze() if reduction == "none" else expected.sum()
    assert value.shape == expected.shape
    np.testing.assert_allclose(value.tolist(), expected, rtol=1e-5, atol=1e-6)

    value.sum().backward()
    steps = 1e-6 * np.eye(18).reshape(18, 6, 3)
    sums = [[formula(LOGITS + s * d, target, **options).sum() for d in steps] for s in (1, -1)]
    slopes = np.subtract(*sums).reshape(6, 3) / 2e-6
    np.testing.assert_allclose(logits.grad.tolist(), slopes, rtol=1e-5, atol=1e-5)


def test_the_functions_pass_their_options_on():
    found = nn.functional.cross_entropy(LOGITS, CLASSES, reduction="sum", **WEIGHTED).item()
    assert found == pytest.approx(entropy(LOGITS, CLASSES, **WEIGHTED).sum(), rel=1e-5)
    found = nn.functional.mse_loss(LOGITS, LABELS, reduction="sum").item()
    assert found == pytest.approx(((LOGITS - LABELS) ** 2).sum(), rel=1e-5)


def test_a_masked_logit_and_padded_sequences():
    logits = st.Tensor([[0, 0, -np.inf], [0, 0, 0], [0, 0, 0], [0, 0, 0]])
    losses = nn.CrossEntropy(ignore_index=-100, reduction="none")(logits, [[0, 1], [2, -100]])
    np.testing.assert_allclose(losses.tolist(), np.log([[2, 3], [3, 1]]), rtol=1e-6)


def test_the_losses_of_a_vector_of_classes_are_a_vector():
    classes = st.tensor(CLASSES[:, 0])
    found = nn.CrossEntropy(reduction="none")(LOGITS, classes) * (classes != 0).float()
    np.testing.assert_allclose(found.tolist(), entropy(LOGITS, CLASSES, ignore_index=0)[:, 0], 1e-5)


def test_an_ignored_row_has_no_gradient_whatever_its_logits():
    logits = st.Tensor([[0, 0], [-np.inf, -np.inf]], requires_grad=True)
    nn.CrossEntropy(ignore_index=-1, reduction="sum")(logits, [[0], [-1]]).backward()
    np.testing.assert_allclose(logits.grad.tolist(), [[-0.5, 0.5], [0, 0]], rtol=1e-6)


def test_bad_arguments_are_refused():
    with pytest.raises(st.InvalidArgument, match="expected 'mean', 'sum' or 'none'"):
        nn.MSELoss(reduction="batchmean")
    with pytest.raises(st.InvalidArgument, match="expected a class"):
        nn.CrossEntropy(reduction="none")(LOGITS, CLASSES + 1)
    with pytest.raises(st.InvalidArgument):
        nn.MSELoss(reduction="none")(LOGITS, CLASSES)


@pytest.mark.parametrize("method", ["fit", "train_epoch", "evaluate"])
def test_a_trainer_refuses_what_is_no_mean(method):
    epochs = [1] if method == "fit" else []
    arguments = nn.Linear(3, 3), nn.MSELoss(reduction="sum"), [(LOGITS, LABELS)], *epochs
    with pytest.raises(st.Error, match=r"reduction='sum'.*expected one that gives the mean"):
        getattr(st.ModuleTrainer(), method)(*arguments)


SAMPLE_WEIGHTS = np.array([1, 0, 2, 0.5, 0, 3])
OF_VECTORS = [
    (nn.CrossEntropyLoss, LOGITS, CLASSES, entropy),
    (nn.MSELoss, LOGITS[:, :1], LABELS[:, :1], lambda p, t: (p - t) ** 2),
    (nn.L1Loss, LOGITS[:, :1], LABELS[:, :1], lambda p, t: abs(p - t)),
    (nn.BCEWithLogitsLoss, LOGITS[:, :1], LABELS[:, :1], lambda p, t: np.logaddexp(0, p) - t * p),
]
PRODUCTS = [
    lambda losses, w: losses * w,
    lambda losses, w: w * losses,
    lambda losses, w: losses.hadamard(w),
    lambda losses, w: np.multiply(losses, w),
    lambda losses, w: losses.detach() * w,
    lambda losses, w: -(0.5 * -losses) * np.full(6, 2) * w,
]


@pytest.mark.parametrize("is_tracked", [True, False])
@pytest.mark.parametrize("kind, prediction, target, formula", OF_VECTORS)
def test_losses_of_a_vector_take_one_weight_each(kind, prediction, target, formula, is_tracked):
    series = pytest.importorskip("pandas").Series
    expected = formula(prediction, target)[:, 0] * SAMPLE_WEIGHTS
    for holder in (np.array, list, series, st.tensor):
        p = st.Tensor(prediction, requires_grad=is_tracked)
        losses = kind(reduction="none")(p, holder(target[:, 0]))
        for product in PRODUCTS:
            found = product(losses, holder(SAMPLE_WEIGHTS))
            assert np.array(found.tolist()) == pytest.approx(expected, rel=1e-5, abs=1e-6)


@pytest.mark.parametrize(
    "function, formula",
    [
        (lambda x: (1 - (-x).exp()) ** 2, lambda x: (1 - np.exp(-x)) ** 2),  # of the focal loss
        (lambda x: x.clamp(max=2), lambda x: np.minimum(x, 2)),
        (lambda x: abs(x).sqrt().log1p(), lambda x: np.log1p(np.sqrt(x))),
        (lambda x: x.clone().to("cpu").scale(3), lambda x: 3 * x),
        (lambda x: st.where(x > 2, 0.0, x), lambda x: np.where(x > 2, 0.0, x)),
        (lambda x: x[1:5], lambda x: x[1:5]),
        (lambda x: x[SAMPLE_WEIGHTS > 0], lambda x: x[SAMPLE_WEIGHTS > 0]),
    ],
)
def test_functions_and_selections_of_losses_take_one_weight_each(function, formula):
    p = st.Tensor(LOGITS, requires_grad=True)
    losses = nn.CrossEntropyLoss(reduction="none")(p, CLASSES[:, 0])
    expected = formula(entropy(LOGITS, CLASSES)[:, 0])
    weights = SAMPLE_WEIGHTS[: len(expected)]
    found = (function(losses) * weights).detach().numpy()
    assert found == pytest.approx(expected * weights, rel=1e-4, abs=1e-6)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("is_tracked", [True, False])
@pytest.mark.parametrize("name", ["lt", "le", "gt", "ge", "eq", "ne"])
def test_losses_are_compared_with_one_number_each_from_either_side(name, is_tracked):
    compare = getattr(operator, name)
    p = st.Tensor([[1.0], [2.0], [3.0]], requires_grad=is_tracked)
    losses = nn.MSELoss(reduction="none")(p, np.zeros(3))
    squares, limits = np.array([1.0, 4.0, 9.0]), np.array([2.0, 4.0, 5.0])
    assert compare(losses, limits).tolist() == compare(squares, limits).tolist()
    assert compare(limits, losses).tolist() == compare(limits, squares).tolist()


def test_a_sample_of_weight_zero_has_no_gradient():
    p = st.Tensor(LOGITS, requires_grad=True)
    (nn.CrossEntropyLoss(reduction="none")(p, CLASSES[:, 0]) * SAMPLE_WEIGHTS).sum().backward()
    errors = np.exp(LOGITS) / np.exp(LOGITS).sum(1, keepdims=True) - np.eye(3)[CLASSES[:, 0]]
    assert p.grad.numpy() == pytest.approx(errors * SAMPLE_WEIGHTS[:, None], abs=1e-5)


@pytest.mark.parametrize("target", [CLASSES, np.eye(3)[CLASSES[:, 0]]])
def test_the_entropies_of_any_targets_are_a_vector(target):
    losses = nn.CrossEntropyLoss(reduction="none")(LOGITS, target)
    assert losses.numpy() == pytest.approx(entropy(LOGITS, CLASSES)[:, 0], rel=1e-5, abs=1e-6)


@pytest.mark.parametrize("name", ["mul", "add", "sub", "truediv", "lt", "ge"])
def test_a_column_of_losses_beside_a_vector_is_refused(name):
    losses = nn.MSELoss(reduction="none")(LOGITS[:, :1], LABELS[:, :1])
    with pytest.raises(st.InvalidArgument, match="ambiguous"):
        getattr(operator, name)(losses, SAMPLE_WEIGHTS)


def huber(p, t):
    return np.where(abs(p - t) <= 1, (p - t) ** 2 / 2, abs(p - t) - 0.5)


SHARES = np.vstack([np.eye(3)[:1], LABELS[1:] / LABELS[1:].sum(1, keepdims=True)])


@pytest.mark.parametrize(
    "loss, target, formula",
    [
        (nn.L1Loss(), LABELS, lambda p, t: abs(p - t)),
        (nn.Huber(), LABELS, huber),
        (nn.BCEWithLogitsLoss(), LABELS, lambda p, t: np.logaddexp(0, p) - t * p),
        (nn.CrossEntropyLoss(), SHARES, entropy),
        (nn.CrossEntropyLoss(**WEIGHTED), SHARES, lambda p, t: entropy(p, t, **WEIGHTED)),
    ],
)
def test_a_tracked_target_has_the_gradient_of_central_differences(loss, target, formula):
    p, t = (st.Tensor(values, requires_grad=True) for values in (LOGITS, target))
    value = loss(p, t)
    value.backward()
    assert value.item() == pytest.approx(formula(LOGITS, target).mean(), rel=1e-5)

    steps = np.eye(target.size).reshape(-1, *target.shape) * 1e-6
    by_p = [(formula(LOGITS + h, target) - formula(LOGITS - h, target)).mean() for h in steps]
    by_t = [(formula(LOGITS, target + h) - formula(LOGITS, target - h)).mean() for h in steps]
    assert p.grad.data() == pytest.approx(np.array(by_p) / 2e-6, abs=1e-5)
    assert t.grad.data() == pytest.approx(np.array(by_t) / 2e-6, abs=1e-5)
