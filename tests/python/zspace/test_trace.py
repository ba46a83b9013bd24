"""Why a model answers what it does: contributions along the path of a trace."""

import re
import subprocess
import sys

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn


class Doubled(nn.Module):
    """A module written in Python."""

    def __init__(self, part):
        super().__init__()
        self.part = part

    def forward(self, x):
        return self.part(x) * 2


def trace(seed, device="cpu", **options):
    return st.SpiralSession(device=device).trace(seed, **options)


def network(seed=0):
    st.manual_seed(seed)
    return nn.Sequential([nn.Linear(5, 16, name="a"), nn.Relu(), nn.Linear(16, 3, name="b")])


def test_contributions_are_those_of_an_independent_computation():
    model, x, mean = network(), st.Tensor.randn(4, 5, seed=1), st.Tensor.randn(1, 5, seed=2)
    why = trace(x).compared_with(mean).via(model).via(st.Tensor.softmax).resonate()
    state = {name: np.asarray(value, "f8") for name, value in model.state_dict().items()}
    columns = why.outputs()
    xs, start = np.asarray(x, "f8"), np.asarray(mean, "f8")
    total = np.zeros_like(xs)
    steps = 20_000  # the midpoint rule; the gradient by hand
    for t in np.split((np.arange(steps) + 0.5) / steps, 20):
        points = start + t[:, None, None] * (xs - start)
        hidden = points @ state["a::weight"] + state["a::bias"]
        scores = np.maximum(hidden, 0) @ state["b::weight"] + state["b::bias"]
        p = np.exp(scores - scores.max(-1, keepdims=True))
        p /= p.sum(-1, keepdims=True)
        chosen = p[:, range(4), columns]
        by_score = chosen[..., None] * (np.eye(3)[columns] - p)
        by_hidden = (by_score @ state["b::weight"].T) * (hidden > 0)
        total += (by_hidden @ state["a::weight"].T).sum(0) * (xs - start) / steps
    assert np.asarray(why.contributions()) == pytest.approx(total, abs=5e-4)
    answers = np.asarray(why.path_answers())
    assert np.asarray(why.contributions()).sum(1) == pytest.approx(
        answers[-1] - answers[0], abs=1e-3
    )
    with st.no_grad():
        assert columns == np.asarray(model(x)).argmax(1).tolist()


@pytest.mark.parametrize(
    "model",
    [
        nn.Linear(5, 3, name="l"),
        network(),
        Doubled(network()),
        nn.Sequential([Doubled(nn.Linear(5, 8, name="l")), nn.Tanh(), nn.LayerNorm(8)]),
        nn.Sequential([nn.PoincareLinear(5, 4), nn.PoincareMLR(4, 3)]),
        lambda x: x.tanh(),
    ],
    ids=["linear", "sequential", "python", "mixed", "hyperbolic", "function"],
)
def test_all_kinds_of_models_are_explained(model):
    x = st.Tensor.rand(2, 5, seed=3) * 0.3
    with st.no_grad():  # of no matter for a trace
        why = trace(x).via(model, output=1).resonate()
    answers, shares = np.asarray(why.path_answers()), np.asarray(why.contributions())
    assert shares.sum(1) == pytest.approx(answers[-1] - answers[0], abs=1e-3)
    assert why.unexplained() < 1e-3 and why.outputs() == [1, 1]
    assert np.asarray(why.functor_value())[:, 1] == pytest.approx(answers[-1], abs=1e-6)


def test_a_module_is_left_as_it_was():
    model = nn.Sequential([network(), nn.Dropout(0.5)])
    session = st.SpiralSession(device="cpu")
    taped = session.prepare_module(network())
    loss = nn.MeanSquaredError()
    x = st.Tensor.randn(2, 5, seed=4)
    for module in (model, taped):
        loss(module(x), st.Tensor(2, 3)).backward()
    parts = [*model.parameters(), *taped.parameters()]
    before = [np.array(p.grad) for p in parts]
    model.modules()[-1].eval()  # a mode of its own
    modes = [m.training for m in model.modules()]
    session.trace(x).via(model).resonate()
    session.trace(x).via(taped).resonate()
    assert [m.training for m in model.modules()] == modes and len(set(modes)) == 2
    for p, gradient in zip(parts, before, strict=True):
        assert gradient.any() and np.array_equal(np.asarray(p.grad), gradient)


def test_a_spiral_plan_says_where_the_points_lie():
    x = st.Tensor(1, 2, [3, 4])
    even = trace(x).via(st.Tensor.tanh).resonate()
    assert np.asarray(even.path_positions())[:, 0] == pytest.approx(np.arange(33) / 32)
    t = trace(x, sot={"steps": 9, "spacing": "vogel"}).via(st.Tensor.tanh)
    radii = np.array([step.radius for step in t.sot_plan.steps()])
    why = t.resonate()
    positions = np.asarray(why.path_positions())[:, 0]
    assert positions == pytest.approx([0, *radii / radii[-1]])
    assert np.asarray(why.path_points()) == pytest.approx(np.outer(positions, [3, 4]), abs=1e-6)
    shrinking = trace(x, sot={"steps": 3, "radial_growth": -0.5}).via(st.Tensor.tanh).resonate()
    assert np.asarray(shrinking.path_positions())[:, 0] == pytest.approx(
        [0, np.exp(-1), np.exp(-0.5), 1]
    )


def test_distances_to_barycenter_and_tower():
    x = st.Tensor(1, 2, [3, 4])
    t = trace(x).with_barycenter_from([1], [st.Tensor(1, 2, [0.5, 0.5])])
    why = t.with_infinity([x, st.Tensor(1, 2)]).via(st.Tensor.tanh).resonate()
    way = np.arange(33)[:, None] / 32 * [3, 4]
    assert np.asarray(why.path_barycenter_distances())[:, 0] == pytest.approx(
        np.linalg.norm(way - 0.5, axis=1), abs=1e-6
    )
    far = np.linalg.norm(way, axis=1)
    assert np.asarray(why.path_tower_distances()) == pytest.approx(
        np.stack([5 - far, far], 1), abs=1e-5
    )


def test_missing_parts_are_named():
    why = trace(st.Tensor(1, 2, [1, 2])).via(st.Tensor.tanh).resonate()
    assert set(why.as_dict()) == {
        "functor_value",
        "path_points",
        "path_positions",
        "path_answers",
        "contributions",
    }
    with pytest.raises(st.InvalidArgument, match=r"\[homotopy_flow\] the trace has no deformation"):
        why.homotopy_flow()
    with pytest.raises(st.InvalidArgument, match="with_infinity") as raised:
        why.infinity_energy()
    assert raised.value.code == "empty_input"


def test_errors_of_models():
    x = st.Tensor(1, 2, [1, 2])
    with pytest.raises(TypeError, match="expected a Tensor, a Module or a function"):
        trace(x).via(3)
    with pytest.raises(TypeError, match="must return a Tensor"):
        trace(x).via(lambda p: 3).resonate()
    with pytest.raises(ZeroDivisionError):
        trace(x).via(lambda p: p * (1 / 0)).resonate()
    with pytest.raises(IndexError, match="output: got 2, expected 0 to 1"):
        trace(x).via(st.Tensor.tanh, output=2).resonate()

    def unrecorded(p):
        with st.no_grad():
            return p * 2

    layer = nn.Linear(2, 1, name="l")

    def through_numpy(p):  # recorded from the layer on, but not from p
        return layer(st.Tensor.from_array(p.numpy() / 2))

    for model in (unrecorded, through_numpy):
        with pytest.raises(st.Error, match="without a gradient") as raised:
            trace(x).via(model).resonate()
        assert raised.value.code == "graph"


def test_errors_of_matrices():
    x, matrix = st.Tensor(1, 2, [1, 2]), st.Tensor(2, 3, [1, 2, 3, 4, 5, 6])
    with pytest.raises(st.InvalidArgument, match="deformation is missing.*compared_with"):
        trace(x).via(matrix).resonate()
    with pytest.raises(TypeError, match=r"source: got 1, expected a Tensor; .*output=1"):
        trace(x).via(matrix, 1)
    why = trace(x).via(matrix, output=1).compared_with(st.Tensor(1, 2)).resonate()
    assert why.contributions().tolist() == [[2, 10]]


def halves_its_argument(x):
    with st.no_grad():
        x[:, 0:1] = x[:, 0:1].scale(0.5)
    return x.sum(1)


def writes_through_numpy(x):
    array = x.numpy()
    if array.flags.writeable:
        array -= 1
    return x.sum(1)


@pytest.mark.parametrize(
    ("steepness", "offset", "options"),
    [(20, 0.6, {"sot": {"steps": 8}}), (20, 0.6, {"sot": {}}), (1000, 0.51, {})],
)
def test_errors_that_cancel_between_inputs_are_seen(steepness, offset, options):
    def model(x):  # s(a) - s(b) stays 0 on the way
        steep = x.sub(st.Tensor(1, 1, [offset])).scale(steepness).sigmoid()
        return steep.matmul(st.Tensor(2, 1, [1, -1]))

    why = trace(st.Tensor(1, 2, [1, 1]), **options).via(model).resonate()
    ends = 1 / (1 + np.exp(-steepness * (np.array([0, 1]) - offset)))
    change = ends[1] - ends[0]
    assert np.asarray(why.contributions())[0] == pytest.approx([change, -change], abs=5e-4)


def test_a_model_may_change_and_keep_what_it_gets():
    x = st.Tensor(1, 2, [8, 1])
    t = trace(x).via(halves_its_argument)
    assert [t.resonate().functor_value().item() for _ in range(3)] == [5, 5, 5]
    why = trace(x).via(writes_through_numpy).resonate()
    assert why.contributions().tolist() == [[8, 1]]
    kept = []
    t = trace(x).via(lambda p: kept.append(p) or p.sum(1))
    t.resonate()
    with st.no_grad():
        for tensor in kept:
            tensor.fill_(0)
    why = t.resonate()
    assert why.functor_value().item() == 9 and why.contributions().tolist() == [[8, 1]]
    assert x.tolist() == [[8, 1]]


def test_rows_of_a_batch_take_no_more_calls_than_the_worst_of_them():
    st.manual_seed(0)
    model = nn.Sequential([nn.Linear(8, 64, name="a"), nn.Relu(), nn.Linear(64, 1, name="b")])
    state = [np.asarray(v, "f8") for v in model.state_dict().values()]
    weight, bias = (next(v for v in state if v.shape == s) for s in ((8, 64), (1, 64)))
    last = next(v for v in state if v.shape == (64, 1))
    x = st.Tensor.randn(100, 8, seed=1)
    calls = []
    why = trace(x).via(lambda p: calls.append(0) or model(p)).resonate()
    assert len(calls) < 1000 and why.unexplained() < 1e-3
    # Each hidden unit is active for one part of the way from 0 to 1.
    start, end = np.broadcast_to(bias, (100, 64)), np.asarray(x, "f8") @ weight + bias
    with np.errstate(divide="ignore", invalid="ignore"):
        turn = start / (start - end)
    active = np.where(start > 0, np.where(end > 0, 1, turn), np.where(end > 0, 1 - turn, 0))
    shares = (active * last[:, 0]) @ weight.T * np.asarray(x, "f8")
    assert np.asarray(why.contributions()) == pytest.approx(shares, abs=5e-4)


def test_trace_warns_of_a_model_that_mixes_rows_on_part_of_the_path():
    def model(x):  # flat for the first four fifths
        bent = x.sub(st.Tensor(2, 1, [0.8, 1.6])).relu()
        return bent.sum(0).add(st.Tensor.zeros(2, 1))

    with pytest.warns(RuntimeWarning, match="mixes rows"):
        why = trace(st.Tensor(2, 1, [1, 2])).via(model).resonate()
    assert why.unexplained() < 1e-3
    assert np.asarray(why.contributions())[:, 0] == pytest.approx([0.4, 0.8], abs=1e-3)


def test_results_lie_on_the_seeds_device(wgpu):
    model, x = network(), st.Tensor.randn(2, 5, seed=5)
    here = trace(x).compared_with(x.mean(0)).via(model).resonate()
    there_x = x.to(wgpu)
    there_model = network()
    session = st.SpiralSession(device=wgpu)
    session.prepare_module(there_model)
    t = session.trace(there_x, sot={"steps": 4, "spacing": "vogel"}).compared_with(there_x.mean(0))
    there = t.via(there_model).resonate()
    assert all(value.device.startswith("wgpu") for value in there.as_dict().values())
    assert np.asarray(there.contributions().to("cpu")) == pytest.approx(
        np.asarray(here.contributions()), abs=1e-3
    )


def test_a_picture_of_the_strongest_columns(tmp_path):
    x = st.Tensor(2, 30, [float(i % 30) for i in range(60)])
    why = trace(x).via(lambda p: p.sum(1)).resonate()
    names = [f"a rather long name of column {i}" for i in range(30)]
    why.view(tmp_path / "bars.svg", names=names, title="Größe & Gewicht", row=1)
    text = (tmp_path / "bars.svg").read_text(encoding="utf-8")
    assert "Größe &amp; Gewicht" in text
    assert re.search(r">a rather l[a-z ]*…[a-z ]*column 29 = 29<", text)
    assert "the other 20" in text and ">+190<" in text  # 0 + 1 + … + 19
    why.view(tmp_path / "image.svg", shape=(5, 6))
    assert (tmp_path / "image.svg").read_text(encoding="utf-8").count("<rect") > 60
    with pytest.raises(st.InvalidArgument, match=r"shape: got \(4, 6\)"):
        why.view(tmp_path / "image.svg", shape=(4, 6))


def labels(path):
    """x, anchor and text of each label, and the picture's width."""
    text = path.read_text(encoding="utf-8")
    found = re.findall(r'<text x="([^"]+)" y="[^"]+" ([^>]*)>([^<]*)<', text)
    width = float(re.search(r'width="([^"]+)"', text)[1])
    return [(float(x), "end" in style, label) for x, style, label in found], width


def test_names_and_titles_stay_in_the_picture(tmp_path):
    path = tmp_path / "bars.svg"
    x = st.Tensor(1, 3, [1234567, 2, 3])
    why = trace(x).via(lambda p: p.sum(1)).resonate()
    why.view(path, names=["TOTAL_AREA_GROUND_FLOOR", "W" * 22, "面" * 40], title="W" * 200)
    shown, width = labels(path)
    # DejaVu Sans, a wide font: W .99 of the font's size, bold 1.1; others at most .86; 面 1.
    for place, is_end, label in shown:
        size, wide = (17, 1.11) if label.startswith("WWWW") and not is_end else (12, 1.0)
        length = size * sum(wide if c in "W面…" else 0.7 for c in label)
        assert place - length >= 0 if is_end else place + length <= width, label
    assert any("…" in label and label.endswith(" = 1234567") for *_, label in shown)
    title = "What made the price of this house rise so far above that of the other houses " * 2
    why.view(path, title=title.strip())
    lines = [label for *_, label in labels(path)[0][:2]]
    assert " ".join(lines) == title.strip()


def test_the_default_title_tells_the_answers_apart(tmp_path):
    path = tmp_path / "why.svg"
    for end, start, title in [
        (1001.4, 1001.1, "Why the output is 1001.4 and not 1001.1"),
        (0.5, 0.25, "Why the output is 0.500 and not 0.250"),
        (2.0, 2.0, "Why the output stays 2.00"),
        (-3e9, 0.0, "Why the output is −3.0e+09 and not 0"),
    ]:
        t = trace(st.Tensor(1, 1, [end])).compared_with(st.Tensor(1, 1, [start]))
        t.via(lambda p: p.sum(1)).resonate().view(path)
        assert f">{title}<" in path.read_text(encoding="utf-8")


def test_the_example_says_why_a_digit_is_a_3(root, tmp_path):
    pytest.importorskip("sklearn", reason="scikit-learn is not installed")
    command = [sys.executable, root / "examples" / "why_digit.py", tmp_path / "why.svg"]
    out = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    mean, worst, whole, _, _, fewer, _, others = map(
        float, re.findall(r"\b\d+(?:\.\d+)?\b", out)[:8]
    )
    assert mean <= worst <= 0.001
    assert whole > 0.9 and fewer < 0.4 and others > 0.8
    assert "Why is this a 3?" in (tmp_path / "why.svg").read_text(encoding="utf-8")


def test_a_model_that_mixes_rows_is_explained_as_a_sum():
    def attention(x):
        return ((x @ x.T).softmax() @ x).sum(1)

    x = st.Tensor.randn(4, 3, seed=0)
    with pytest.warns(RuntimeWarning, match="explain the sum of all rows") as warned:
        why = trace(x).via(attention).resonate()
    gaps = np.asarray(why.contributions().sum(1) - (attention(x) - attention(x * 0)))
    assert why.mixes_rows() and abs(gaps.sum()) < 1e-3
    assert f"up to {np.abs(gaps).max():.3g}" in str(warned[0].message)
    assert not trace(x).via(lambda x: x.tanh().sum(1)).resonate().mixes_rows()


class Counting(nn.Module):
    def __init__(self, fails_at=None):
        super().__init__()
        self.register_buffer("calls", st.Tensor(1, 1))
        self.fails_at = fails_at

    def forward(self, x):
        self.calls.copy_(self.calls + 1)
        if self.calls.item() == self.fails_at:
            raise KeyError(self.fails_at)
        return x


@pytest.mark.filterwarnings("ignore:resonate. the model mixes rows")
def test_a_trace_leaves_buffers_as_they_were():
    x, reference = st.Tensor.rand(4, 2, seed=1) * 0.3 + 0.2, st.Tensor.rand(4, 2, seed=2) * 0.1
    norm, counting, failing = nn.PoincareBatchNorm(2), Counting(), Counting(fails_at=3)
    for model in (nn.Sequential([norm, counting]), lambda x: norm(x).tanh()):
        trace(x).compared_with(reference).via(model).resonate()
    with pytest.raises(KeyError):
        trace(x).via(failing).resonate()
    assert [buffer.data() for _, buffer in norm.named_buffers()] == [[0, 0], [1], [0]]
    assert counting.calls.item() == failing.calls.item() == 0
    norm(x)
    assert dict(norm.named_buffers())["running_variance"].item() < 1


@pytest.mark.parametrize("rows", [1, 5])
@pytest.mark.parametrize("wrap", [lambda model: model, lambda model: lambda x: model(x)])
def test_dropout_is_off_during_a_trace(rows, wrap):
    model = nn.Sequential(nn.Linear(4, 32), nn.Dropout(0.3), nn.Linear(32, 1))
    first, _, second, _ = (p.detach().numpy() for p in model.parameters())
    x = st.Tensor.randn(rows, 4, seed=0)
    why = trace(x).via(wrap(model)).resonate()
    assert why.contributions().numpy() == pytest.approx(x.numpy() * (first @ second).T, abs=1e-5)
    assert model(x).tolist() != model(x).tolist()  # it is on again


def test_a_trace_through_a_projector_has_the_contributions_of_the_exponential_map():
    session, x = st.SpiralSession("cpu"), st.Tensor.randn(3, 4, seed=0) * 0.5
    projector = nn.ZSpaceProjector(session.topos(), session.encoder(), scale=1)
    why = trace(x).via(projector, output=0).resonate()

    # Along a ray, output 0 is tanh(t·|x|)·x₀/|x|, and its derivative by xⱼ has a closed form.
    rows = x.numpy().astype(float)
    length = np.linalg.norm(rows, axis=1, keepdims=True)
    radii = length * (np.arange(2000) + 0.5) / 2000
    across = (np.tanh(radii) / radii).mean(1, keepdims=True)
    along = np.tanh(length) / length
    slopes = across * np.eye(4)[0] + (along - across) * rows[:, :1] * rows / length**2
    assert why.contributions().numpy() == pytest.approx(rows * slopes, abs=1e-4)


@pytest.fixture
def twice_trained():
    """A linear model, its encoding, and the rows and the encoding of its second table."""

    def table(mean, colours):
        size = np.random.default_rng(mean).normal(mean, 1 + mean, 60)
        size[::10] = np.nan
        return {"size": size, "colour": colours * 10, "y": ["cat", "dog"] * 30}

    first = table(0, ["red"] * 3 + ["green"] * 2 + ["blue"])
    later = table(3, ["blue"] * 3 + ["green"] * 2 + ["red"])
    loaders = [st.dataset.from_table(rows, "y").loader() for rows in (first, later)]
    session = st.SpiralSession("cpu", seed=0)
    model = session.prepare_module(nn.Sequential(nn.Linear(5, 2)))
    for loader in loaders:
        session.trainer().fit(model, nn.CrossEntropy(), loader.batched(20), 1, progress=False)
    return model, loaders[0].encoding, later, loaders[1].encoding


def test_rows_in_another_encoding_than_the_models_are_refused(twice_trained):
    model, own_encoding, rows, encoding = twice_trained
    own, other = own_encoding.encode(rows), encoding.encode(rows)
    for path in (
        trace(other).via(model),
        trace(other).via(lambda x: model(x)),
        trace(own).compared_with(other[1:2]).via(model),
    ):
        with pytest.raises(st.InvalidArgument, match="encoded with other scales"):
            path.resonate()
    assert trace(own).via(model).resonate().unexplained() < 1e-3


def test_a_flow_and_a_matrix_need_no_barycenter():
    path = trace(st.Tensor(1, 2, [0.4, 0.6])).deform([[0.1, -0.2]], [[0.05, 0.07]])
    why = path.via(st.Tensor(2, 2, [1.0, 0.5, -0.25, 1.25])).resonate()
    assert why.functor_value().data() == pytest.approx([0.25, 0.95])


def test_a_tape_takes_a_barycenter_for_its_stages():
    session, densities = st.SpiralSession("cpu"), [[0.7, 0.3], [0.2, 0.8]]
    barycenter = session.barycenter(densities)
    stages = [stage.density.numpy().ravel() for stage in barycenter.intermediates()]
    for given in (barycenter, st.z_space_barycenter(densities, [1, 1], session.entropy_weight)):
        tape = session.hypergrad(1, 2)
        tape.accumulate_barycenter_path(given)
        assert tape.gradient() == pytest.approx(stages[0] - stages[-1], abs=1e-6)
    with pytest.raises(TypeError, match=r"intermediates\(\)"):
        tape.accumulate_barycenter_path(barycenter.intermediates)


@pytest.mark.parametrize("gain", [1, 4, 30])
@pytest.mark.parametrize("scale", [1, 1e-5])
def test_a_smooth_network_is_integrated_far_below_the_tolerance(gain, scale):
    st.manual_seed(0)
    model = nn.Sequential(nn.Linear(6, 20), nn.Tanh(), nn.Linear(20, 1))
    with st.no_grad():
        model[2].weight.copy_(model[2].weight * scale)
    first, bias, last, _ = (np.asarray(p.detach(), "f8") for p in model.parameters())
    x = np.asarray(st.Tensor.randn(70, 6, seed=1), "f8") * np.linspace(0, gain, 70)[:, None]

    # Each unit's mean slope along the line is the slope of its secant.
    change = x[1:] @ first
    secants = (np.tanh(bias + change) - np.tanh(bias)) / change
    expected = (secants * last.T) @ first.T * x[1:]
    found = trace(st.tensor(x)).via(model).resonate().contributions().numpy()
    assert not found[0].any()
    errors = np.abs(found[1:] - expected).max(1) / np.abs(expected).max(1)
    assert errors.max() < (1e-5 if gain < 30 else 5e-4)


@pytest.mark.parametrize(("steepness", "offset"), [(20, 0.6), (100, 0.5), (1000, 0.51)])
def test_steep_layers_are_not_taken_for_smooth_ones(steepness, offset):
    model = nn.Sequential(nn.Linear(2, 2), nn.Sigmoid(), nn.Linear(2, 1))
    with st.no_grad():  # the two steps nearly cancel in the output
        model[0].weight.copy_(st.eye(2) * steepness)
        model[0].bias.fill_(-steepness * offset)
        model[2].weight.copy_(st.Tensor(2, 1, [1, -0.999]))
    ends = 1 / (1 + np.exp(-steepness * (np.array([0, 1]) - offset)))
    found = trace(st.Tensor(1, 2, [1, 1])).via(model).resonate().contributions().data()
    assert found == pytest.approx(np.array([1, -0.999]) * (ends[1] - ends[0]), abs=5e-4)
