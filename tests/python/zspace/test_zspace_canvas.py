"""The projector as a layer, drawings of spirals, and couplings that change a barycenter."""

import copy
import pickle
import xml.etree.ElementTree as ET
from functools import partial

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.sot import generate_plan

TOPOS, ENCODER = st.OpenTopos(-1.0), st.LanguageWaveEncoder(-1.0, 0.5)


def dots(svg):
    """(x, y) of the filled circles, with y upwards."""
    circles = ET.fromstring(svg).iter("{http://www.w3.org/2000/svg}circle")
    filled = [c for c in circles if c.get("fill") != "none"]
    return np.array([(float(c.get("cx")), -float(c.get("cy"))) for c in filled])


def assert_shows(pixels, points):
    """Equal up to a shift and one scale."""
    pixels, points = pixels - pixels.mean(0), points - points.mean(0)
    assert np.abs(pixels - points * pixels.std() / points.std()).max() < 0.05


@pytest.mark.parametrize("scale", [None, 1 / 8])
def test_a_scale_keeps_normalised_rows_off_the_boundary(scale):
    x = nn.LayerNorm(64)(st.Tensor.randn(5, 64, seed=1)).detach().requires_grad_()
    there, back = (nn.ZSpaceProjector(TOPOS, ENCODER, scale, inverse=i) for i in (False, True))
    rows = np.array(x.tolist())
    norms = np.linalg.norm(rows, axis=1, keepdims=True)
    assert np.allclose(there(x).tolist(), np.tanh(norms / 8) * rows / norms, atol=1e-6)
    out = copy.deepcopy(nn.Sequential(there, back))(x)
    out.sum().backward()
    assert np.allclose(out.tolist(), rows, atol=1e-5) and np.allclose(x.grad.tolist(), 1, atol=1e-5)
    with pytest.raises(ValueError, match="scale"):
        nn.ZSpaceProjector(TOPOS, ENCODER, scale=0)


def test_a_stored_scale_is_kept_or_its_loading_is_refused(tmp_path):
    def model(scale):
        return nn.Sequential(nn.ZSpaceProjector(TOPOS, ENCODER, scale), nn.PoincareMLR(4, 2))

    x, path = st.Tensor.randn(3, 4, seed=0), tmp_path / "model.safetensors"
    for saved in model(None), model(1):
        saved.save(path)
        assert nn.open(path)(x).tolist() == saved(x).tolist()
    with pytest.raises(st.InvalidArgument, match="saved with scale=1"):
        model(None).load(path)


def test_the_guard_limits_a_row_and_not_the_batch():
    assert nn.ZSpaceProjector(TOPOS, ENCODER)(st.Tensor(4097, 256)).shape() == (4097, 256)
    narrow = nn.ZSpaceProjector(st.OpenTopos(-1.0, max_volume=3), ENCODER)
    with pytest.raises(ValueError, match="at most 3"):
        narrow(st.Tensor(1, 4))
    with pytest.raises(ValueError, match="nan"):
        narrow(st.Tensor(2, 3, [0, 0, 0, 0, 0, float("nan")]))


def test_a_collapsed_canvas_still_shows_the_spiral(tmp_path):
    plan = generate_plan(64, radial_growth=0.08)
    steps = np.arange(64)
    angles = steps * np.pi * (3 - 5**0.5)
    spiral = np.exp(0.08 * steps)[:, None] * np.stack([np.cos(angles), np.sin(angles)], 1)
    canvas = nn.ZSpaceProjector(TOPOS, ENCODER, scale=1).project_spiral(plan)
    assert isinstance(canvas, st.Tensor) and "43 of 64 points on the boundary" in canvas.svg()
    assert_shows(dots(canvas.svg())[:64], np.array(canvas.tolist())[:, :2])
    assert_shows(dots(canvas.svg())[64:], spiral)
    assert_shows(dots(plan.svg())[:64], spiral)
    for radius in None, 4:
        assert ": 0 of 64" in nn.ZSpaceProjector(TOPOS, ENCODER).project_spiral(plan, radius).svg()
    for thing in (plan, canvas, plan.grow_biome(TOPOS)):
        thing.view(tmp_path / "image.svg")
        assert (tmp_path / "image.svg").read_text("utf-8") == thing._repr_svg_() == thing.svg()


@pytest.mark.parametrize("name", ["a.png", "a.PDF", "a.svg.gz"])
def test_a_drawing_is_not_written_under_the_name_of_a_binary_format(name, tmp_path):
    plan = generate_plan(4)
    canvas = nn.ZSpaceProjector(TOPOS, ENCODER).project_spiral(plan)
    biome = plan.grow_biome(TOPOS)
    for view in plan.view, canvas.view, biome.view, partial(st.PoincareBall().view, canvas):
        with pytest.raises(st.InvalidArgument, match=r"such as \*.svg|without \.gz"):
            view(tmp_path / name)
    assert not list(tmp_path.iterdir())


def test_a_biome_shows_its_tensors_and_their_mean():
    biome, a, b = st.TensorBiome(TOPOS), *np.random.default_rng(0).normal(size=(2, 5, 2))
    assert len(dots(biome.svg())) == len(dots(generate_plan(0).svg())) == 0
    biome.absorb("<a> & b", st.Tensor.from_array(a))
    biome.absorb_weighted("b", st.Tensor.from_array(b), 3.0)
    for pixels, points in zip(np.split(dots(biome.svg()), 3), (a, b, (a + 3 * b) / 4), strict=True):
        assert_shows(pixels, points)
    assert "<a> & b (weight 1" in "".join(ET.fromstring(biome.svg()).itertext())
    assert len(dots(generate_plan(10_000, spacing="vogel").svg())) == 4000


def test_plans_canvases_biomes_and_encoders_are_pickled():
    plan = generate_plan(9, 2.0, 0.1, 3.0, 0.4, 0.3, "hyperbolic")
    canvas = nn.ZSpaceProjector(TOPOS, ENCODER).project_spiral(plan)
    biome = plan.grow_biome(st.OpenTopos(-1.0, saturation=7))
    biome.absorb_weighted("canvas", canvas, 2.5)
    encoders = ENCODER, st.NgramEncoder(16, texts=["tea", "teapot"])
    plan2, canvas2, biome2, encoders2 = pickle.loads(pickle.dumps((plan, canvas, biome, encoders)))
    assert plan2.as_dicts() == plan.as_dicts()
    assert (canvas2.tolist(), canvas2.svg()) == (canvas.tolist(), canvas.svg())
    assert copy.deepcopy(canvas).svg() == canvas.svg()
    assert biome2.stack().tolist() == biome.stack().tolist() and biome2.svg() == biome.svg()
    assert biome2.points() and biome2.topos().saturation() == 7
    for a, b in zip(encoders, encoders2, strict=True):
        assert a.encode_z_space("tea").tolist() == b.encode_z_space("tea").tolist()


CHARTS = np.array([[6, 3, 1], [5, 4, 1], [6, 2, 2], [7, 2, 1], [0.5, 1.5, 8]]) / 10
DENSITIES = [st.Tensor.from_array(chart) for chart in CHARTS]


def test_couplings_reweight_by_the_symmetric_divergence():
    coupling, given = np.random.default_rng(0).random((5, 5)), np.arange(5.0)
    kl = (CHARTS[:, None] * np.log(CHARTS[:, None] / CHARTS[None])).sum(2)
    weights = given * np.exp(-0.7 * (coupling * (kl + kl.T)).sum(1))
    weights *= given.sum() / weights.sum()
    pooled = np.exp(weights @ np.log(CHARTS) / weights.sum())
    options = {"beta_j": 0.7, "coupling": st.Tensor.from_array(coupling), "reweight": True}
    result = st.z_space_barycenter(DENSITIES, given, **options)
    assert np.allclose(result["weights"], weights, rtol=1e-5)
    assert np.allclose(result["density"].data(), pooled / pooled.sum(), rtol=1e-5)
    options["beta_j"] = 1e6  # every factor underflows
    assert sorted(st.z_space_barycenter(DENSITIES, **options)["weights"]) == [0, 0, 0, 0, 5]


@pytest.mark.parametrize("mode", ["geometric", "transport"])
def test_an_outlier_moves_a_coupled_barycenter_less(mode):
    def centre(count, **options):
        result = st.SpiralSession(device="cpu").barycenter(DENSITIES[:count], mode=mode, **options)
        return np.array(result.density.data())

    coupled = {"beta_j": 0.5, "coupling": st.Tensor.ones(5, 5)}
    assert (centre(5, **coupled) == centre(5)).all()
    shift = np.abs(centre(5, **coupled, reweight=True) - centre(4)).sum()
    assert shift < 0.2 * np.abs(centre(5) - centre(4)).sum()
    with pytest.raises(ValueError, match="needs a coupling"):
        centre(5, beta_j=1, reweight=True)
    with pytest.raises(ValueError, match="no effect"):
        centre(5, coupling=st.Tensor.ones(5, 5), reweight=True)
