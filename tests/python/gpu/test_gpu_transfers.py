"""Masks, indices, random numbers and losses stay on their GPU, and give the CPU's results."""

import pickle

import numpy as np
import pytest
import transfer_cases
from emulated_gpu import run

import spiraltorch as st
from spiraltorch import nn

on_cuda = pytest.mark.parametrize("gpu", ["cuda"], indirect=True)
INF, NAN = float("inf"), float("nan")


def tensor(array, device):
    return st.Tensor(np.asarray(array, np.float32)).to(device)


def assert_like_cpu(found):
    for case, parts in transfer_cases.values("cpu").items():
        tolerance = 0 if case in transfer_cases.EXACT else 2e-6
        for got, wanted in zip(found[case], parts, strict=True):
            largest = np.abs(wanted).max()
            np.testing.assert_allclose(got, wanted, 0, tolerance * largest, err_msg=case)


@on_cuda
def test_cuda_copies_no_operand_and_gives_the_results_of_the_cpu(gpu):
    counts, found = run(
        gpu,
        "from transfer_cases import counts, values\n"
        "print(json.dumps([counts(device, counted), values(device)]))",
    )
    for case, (launches, waits) in transfer_cases.CASES.items():
        own = counts[case]
        assert own["bytes_up"] == 0 and own["bytes_down"] <= 8 * waits, (case, own)
        assert own["launches"] <= launches and own["waits"] <= waits, (case, own)
    assert_like_cpu(found)


def test_webgpu_gives_the_results_of_the_cpu(wgpu):
    assert_like_cpu(transfer_cases.values(wgpu))


@on_cuda
def test_texts_are_uploaded_once(gpu):
    program = """
texts = [f"text {i}" for i in range(50)]
with st.SpiralSession(device=device):
    encoders = st.NgramEncoder(16), st.LanguageWaveEncoder(-1.0, 0.5)
    print(json.dumps([counted(lambda: e.encode_rows(texts, 16)) for e in encoders]))
"""
    for counts in run(gpu, program):
        assert (counts["uploads"], counts["bytes_up"], counts["waits"]) == (1, 50 * 16 * 4, 0)


def test_dropout_keeps_the_elements_whose_uniform_number_reaches_p(device):
    values = np.random.default_rng(0).normal(size=(37, 29)).astype(np.float32)
    values[0] = INF
    st.manual_seed(5)
    factors = (st.rand(37, 29).numpy() >= 0.25) * np.float32(1 / 0.75)
    x = tensor(values, device).requires_grad_()
    st.manual_seed(5)
    y = nn.Dropout(0.25)(x)
    y.sum().backward()
    with np.errstate(invalid="ignore"):
        np.testing.assert_array_equal(y.numpy(), values * factors)
    np.testing.assert_array_equal(x.grad.numpy(), factors)


@pytest.mark.parametrize(("rows", "cols"), [(2100, 3), (9, 70), (3, 2500)])
@pytest.mark.parametrize("has_classes", [True, False])
def test_cross_entropy_with_all_options_follows_its_formula(device, rows, cols, has_classes):
    random = np.random.default_rng(rows)
    logits = (3 * random.normal(size=(rows, cols))).astype(np.float32)
    of_classes = random.random(cols) + 0.1
    of_rows = random.random((rows, 1)).astype(np.float32)
    classes = random.integers(cols, size=(rows, 1))
    target = np.arange(cols) == classes if has_classes else random.dirichlet(np.ones(cols), rows)
    target = target.astype(np.float32)
    of_rows[0], classes[1] = 0, -100

    counted = of_rows.astype(float) * (classes != -100 if has_classes else 1)
    shares = counted / (counted * (target @ of_classes[:, None] if has_classes else 1)).sum()
    smoothed = of_classes * (0.8 * target.astype(float) + 0.2 / cols)
    logs = logits - np.logaddexp.reduce(logits.astype(float), axis=1, keepdims=True)
    gradient = shares * (np.exp(logs) * smoothed.sum(1, keepdims=True) - smoothed)

    logits[0] = NAN  # a row without weight may hold anything
    value, found = nn.CrossEntropy(of_classes.tolist(), 0.2, ignore_index=-100).weighted(
        *(tensor(x, device) for x in (logits, classes if has_classes else target, of_rows))
    )
    assert value.item() == pytest.approx(-(shares * smoothed * logs).sum(), rel=1e-6)
    np.testing.assert_allclose(found.numpy(), gradient, 0, 1e-6 * abs(gradient).max())


ENTRY_FORMULAS = [
    (nn.MSELoss, lambda p, t: ((p - t) ** 2, 2 * (p - t))),
    (nn.L1Loss, lambda p, t: (abs(p - t), np.sign(p - t))),
    (
        nn.Huber,
        lambda p, t: (
            np.where(abs(p - t) <= 1, (p - t) ** 2 / 2, abs(p - t) - 0.5),
            np.clip(p - t, -1, 1),
        ),
    ),
    (nn.BCEWithLogitsLoss, lambda p, t: (np.logaddexp(0, p) - t * p, 1 / (1 + np.exp(-p)) - t)),
]


@pytest.mark.parametrize(("loss", "formula"), ENTRY_FORMULAS)
@pytest.mark.parametrize("scale", [1.0, 3e38])
def test_weighted_means_of_entries_follow_their_formulas(device, loss, formula, scale):
    random = np.random.default_rng(1)
    p, t = np.float32(2 * random.normal(size=(2500, 3))), np.float32(random.random((2500, 3)))
    weights = np.float32(scale * random.random((2500, 1)))
    weights[0], p[1] = 0, t[1]
    terms, slopes = formula(p.astype(float), t.astype(float))
    shares = weights / weights.astype(float).sum() / 3

    p[0] = NAN
    value, found = loss().weighted(tensor(p, device), tensor(t, device), tensor(weights, device))
    assert value.item() == pytest.approx((shares * terms).sum(), rel=1e-6)
    np.testing.assert_allclose(found.numpy(), shares * slopes, 1e-6, 1e-10)


def test_a_mean_without_weight_is_zero(device):
    x = tensor([[1, 2], [3, NAN]], device)
    for value, found in (
        nn.MSELoss().weighted(x, x * 2, tensor([[0], [0]], device)),
        nn.CrossEntropy(ignore_index=7).weighted(x, tensor([[7], [7]], device), x[:, :1]),
    ):
        assert (value.item(), found.tolist()) == (0, [[0, 0], [0, 0]])


def test_bad_values_are_refused_at_once_by_their_position(device):
    x, ones = tensor([[1, 2], [3, 4]], device), tensor([[1], [1]], device)
    first_only, bad = tensor([[1], [0]], device), tensor([[1], [-2]], device)
    with st.SpiralSession(device=device):
        table = nn.Embedding(3, 2)
    calls = {
        "row 1: got -2, expected a class": lambda: nn.CrossEntropy().weighted(x, bad, first_only),
        "row 0: got sum 3": lambda: nn.CrossEntropy(label_smoothing=0.1)(x, x),
        "CrossEntropy. weight, row 1: got -2": lambda: nn.CrossEntropy().weighted(x, ones, bad),
        "Huber. weight, row 1: got -2": lambda: nn.Huber().weighted(x, x, bad),
        "Loss. weight, row 1: got -2": lambda: nn.PoincareDistanceLoss().weighted(
            x / 9, x / 8, bad
        ),
        "row 0: got 2, expected labels": lambda: nn.BCEWithLogitsLoss()(x, x),
        "got -2, expected distances": lambda: nn.FermiDiracLoss().weighted(bad, ones, first_only),
        "position 2: got 3, expected a value in": lambda: table(x),
        "Embedding. input, position 0: got 0.5": lambda: table(x / 2),
        "IndexTensor. input, position 0: got 0.5": lambda: st.IndexTensor(x / 2),
        r"index \(0, 1\): got 2": lambda: x.gather(1, x.long()),
        "weights: got -2": lambda: bad.T.multinomial(1),
        "points: got inf": lambda: nn.Euclidean().dist_matrix(x, x * INF),
        "scale: got 0": lambda: st.geometry.WrappedNormal(x / 9, first_only),
    }
    for message, call in calls.items():
        with pytest.raises(st.Error, match=message):
            call()


def test_comparisons_and_extrema_of_special_values_are_those_of_numpy(device):
    special = np.float32([[NAN, -INF, -1, -1e-45, -0.0, 0, 1e-45, 1, INF]])
    row, column = tensor(special, device), tensor(special.T, device)
    for name in ("__lt__", "__le__", "__gt__", "__ge__"):
        assert getattr(row, name)(column).tolist() == getattr(special, name)(special.T).tolist()
    assert row.eq(column).tolist() == (special == special.T).tolist()
    assert row.ne(column).tolist() == (special != special.T).tolist()

    values = np.random.default_rng(2).choice(special[0], (40, 5))
    for axis in (0, 1):
        assert tensor(values, device).argmax(axis).data() == values.argmax(axis).tolist()
        assert tensor(values, device).argmin(axis).data() == values.argmin(axis).tolist()


def test_a_mask_of_a_gpu_behaves_like_one_of_the_host(wgpu):
    values = np.random.default_rng(3).normal(size=(50, 9)).astype(np.float32)
    x, on_host, wanted = tensor(values, wgpu), tensor(values, "cpu"), values > 0
    mask = x > 0
    with st.SpiralSession(device=wgpu):
        mask.float().fill_(7.0)
    assert mask.sum() == wanted.sum()
    assert (mask & (on_host < 1)).tolist() == (wanted & (values < 1)).tolist()
    assert x[mask].data() == on_host[mask].data() == values[wanted].tolist()
    assert x[x[:, 0] > 0].tolist() == values[wanted[:, 0]].tolist()
    assert x[x[:, 0] > 9].shape == (0, 9)

    x[mask] = -x[mask]
    assert x.tolist() == (-abs(values)).tolist()
    assert st.where(mask, on_host, 0.0).tolist() == np.maximum(values, 0).tolist()
    assert pickle.loads(pickle.dumps(mask)).tolist() == wanted.tolist()


@pytest.mark.parametrize("unit", [1, -(2**33)])
def test_indices_are_sliced_as_in_numpy(device, unit):
    values = unit * np.random.default_rng(4).integers(1000, size=(3000, 3))
    indices = st.IndexTensor(values).to(device)
    assert indices[::-7, ::2].T.tolist() == values[::-7, ::2].T.tolist()
    assert indices[[5, -1, 5]].tolist() == values[[5, -1, 5]].tolist()
    assert (indices == indices[:1]).tolist() == (values == values[:1]).tolist()
    assert tensor([[1], [2], [3]], device)[st.IndexTensor([-1, 0]).to(device)].data() == [3, 1]


def test_complex_quotients_neither_overflow_nor_cancel(device):
    above = np.complex64([[1 + 2j, 3e38 + 3e38j, 1e-30 + 2e-30j, 4097 + 4099j, 1 - 1j, 1 + 1j]])
    below = np.complex64([[3 - 4j, 2e38 - 1e38j, 3e-31 - 1e-30j, 4101 + 4103j, 0, INF]])
    a, b = (
        st.ComplexTensor.from_tensor(tensor(z.view(np.float32), device)) for z in (above, below)
    )
    with np.errstate(all="ignore"):
        wanted = above.astype(complex) / below.astype(complex)
    np.testing.assert_allclose(a.div(b).to_tensor().numpy(), wanted.view(float), 3e-7)
    np.testing.assert_allclose((a / 1e40j).tolist()[0][1], 0.03 - 0.03j, 3e-7)
    np.testing.assert_allclose((2j / a).tolist()[0][0], 0.8 + 0.4j, 3e-7)


def test_filtered_ranks_count_half_of_the_ties(device):
    scores = np.random.default_rng(5).integers(6, size=(3, 40))
    examples, known = [[0, 7], [1, 0], [2, 39]], [[0, 7], [0, 3], [0, 4], [2, 1]]
    wanted = []
    for query, row in examples:
        others = np.delete(scores[query], [row, *(k for q, k in known if q == query)])
        wanted.append(1 + (np.sign(others - scores[query, row]) + 1).sum() / 2)
    table = tensor(scores, device)
    found = st.filtered_ranks(lambda queries: table[queries.data()], examples, known, batch_size=2)
    assert found.data() == wanted


@pytest.mark.parametrize("size", [1e-20, 1.0, 1e30])
def test_euclidean_distances_have_any_scale(device, size):
    points = np.float32(size * np.random.default_rng(6).normal(size=(6, 5)))
    wanted = np.linalg.norm(points.astype(float)[:, None] - points, axis=2)
    found = nn.Euclidean().dist_matrix(tensor(points, device))
    np.testing.assert_allclose(found.numpy(), wanted, 1e-6)
