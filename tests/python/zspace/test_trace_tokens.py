"""A trace explains a model of token ids, and draws texts and colour images."""

import re
import xml.etree.ElementTree as ET

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

IDS = np.array([[3, 1, 4, 1], [5, 9, 2, 6]])


def explain(model, x, reference=None):
    trace = st.SpiralSession(device="cpu").trace(x)
    return (trace if reference is None else trace.compared_with(reference)).via(model).resonate()


def test_a_token_of_an_additive_model_contributes_its_own_term():
    table, head = nn.Embedding(10, 3), nn.Linear(3, 1)
    terms = table.weight.numpy() @ head.weight.numpy()[:, 0] / 4
    why = explain(nn.Sequential(table, nn.MeanPooling(), head), IDS, [[7, 7, 7, 1]])
    np.testing.assert_allclose(why.contributions(), terms[IDS] - terms[[7, 7, 7, 1]], atol=1e-4)


@pytest.mark.parametrize("is_packed", [False, True])
def test_the_contributions_equal_those_of_the_vectors(is_packed):
    st.manual_seed(0)
    table, ids = nn.Embedding(10, 8), np.array([[3, 1, 4, 0]])
    body = nn.Sequential(nn.TransformerBlock(8, 2), nn.MeanPooling(), nn.Linear(8, 1))
    model = nn.Sequential(table, body)
    found = explain(nn.Packed(model, padding=0) if is_packed else model, ids).contributions()

    kept = ids[:, :3] if is_packed else ids
    expected = explain(body, table(kept).detach(), table(0 * kept).detach()).contributions().sum(2)
    np.testing.assert_allclose(found[:, : kept.size], expected, atol=2e-3)
    assert found[0, 3] == 0


def test_ids_may_stand_beside_numbers():
    table = nn.PoincareEmbedding(10, 1, init_radius=0.5)
    why = explain(lambda x: table(x[:, 0]) + 2 * x[:, 1:], [[4, 0.25]])
    points = table.weight.numpy()[:, 0]
    np.testing.assert_allclose(why.contributions(), [[points[4] - points[0], 0.5]], atol=1e-4)


def fills(path):
    return [x.get("fill") for x in ET.parse(path).iter() if x.tag.endswith("rect")]


def test_the_view_colours_each_token_by_its_sign(tmp_path):
    table = nn.Embedding(3, 1)
    table.weight.data.copy_(st.tensor([[0], [1], [-1]]))
    why = explain(nn.Sequential(table, nn.MeanPooling()), [[1, 0, 2]])
    why.view(tmp_path / "why.svg", names=["good", "<and>", "bad"])
    assert [x.text for x in ET.parse(tmp_path / "why.svg").iter()].count("<and>") == 1

    raises, neutral, lowers = (bytes.fromhex(x[1:]) for x in fills(tmp_path / "why.svg")[-3:])
    assert raises[0] > raises[2] and lowers[0] < lowers[2] and min(neutral) == 255


@pytest.mark.parametrize("shape", [None, (1, 3, 3)])
def test_the_view_draws_a_colour_image(shape, tmp_path):
    image = np.eye(3).reshape((1, 9) if shape else (1, 1, 3, 3))
    why = explain(nn.Linear(9, 1), image)
    why.view(tmp_path / "why.svg", shape=shape)
    assert "#ff0000 #00ff00 #0000ff" in " ".join(map(str, fills(tmp_path / "why.svg")))
    with pytest.raises(st.InvalidArgument, match=re.escape("(height, width, 3)")):
        why.view(tmp_path / "why.svg", shape=(3, 3, 3))
