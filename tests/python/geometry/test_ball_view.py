"""Points of the ball as a picture."""

import xml.etree.ElementTree as ET

import pytest

import spiraltorch as st

SVG = "{http://www.w3.org/2000/svg}"


def test_a_plan_is_drawn(tmp_path):
    plan = st.sot.generate_plan(64, base_radius=4, spacing="hyperbolic")
    points = plan.as_points()
    names = [f"step {i} <&>" for i in range(64)]
    st.PoincareBall().view(points, tmp_path / "plan.svg", names=names, values=range(64), line=True)
    root = ET.parse(tmp_path / "plan.svg").getroot()
    titles = [x.text for x in root.iter(f"{SVG}title")]
    assert titles == [f"{name}: {i}" for i, name in enumerate(names)]
    dots = [c for c in root.iter(f"{SVG}circle") if c.find(f"{SVG}title") is not None]
    middle, radius = 320, 306
    for dot, (x, y) in zip(dots, points.tolist(), strict=True):
        assert float(dot.get("cx")) == pytest.approx(middle + radius * x, abs=0.01)
        assert float(dot.get("cy")) == pytest.approx(middle - radius * y, abs=0.01)
    assert len(list(root.iter(f"{SVG}polyline"))) == 1
    shown = {x.text for x in root.iter(f"{SVG}text")}
    assert 10 < len(shown & set(names)) < 64


def test_texts_and_biomes_are_drawn(tmp_path):
    encoder = st.LanguageWaveEncoder(-1.0, 0.5)
    texts = ["spiral", "torch", "日本語"]
    rows = st.Tensor.cat_rows([encoder.encode_z_space(t, 4) for t in texts])
    st.PoincareBall().view(rows, str(tmp_path / "texts.svg"), texts)
    assert "日本語</title>" in (tmp_path / "texts.svg").read_text(encoding="utf-8")
    biome = st.sot.generate_plan(9, spacing="hyperbolic").grow_biome(st.OpenTopos(-1.0))
    st.PoincareBall().view(biome.stack(), tmp_path / "biome.svg")


@pytest.mark.parametrize(
    ("points", "options", "match"),
    [
        ([[0.8, 0.7]], {}, "row 0 .* expected less than 1"),
        ([[0.0, float("nan")]], {}, "row 0"),
        ([[0.5]], {}, "two columns"),
        ([[0.1, 0.2]], {"names": ["a", "b"]}, "names: got 2"),
        ([[0.1, 0.2]], {"values": [float("inf")]}, "value 0"),
        ([[0.1, 0.2]], {"size": 1}, "size"),
    ],
)
def test_what_cannot_be_drawn_is_refused(tmp_path, points, options, match):
    with pytest.raises(ValueError, match=match):
        st.PoincareBall().view(st.Tensor.from_array(points), tmp_path / "none.svg", **options)
    assert not list(tmp_path.iterdir())
