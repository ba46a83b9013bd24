"""An opened model has the interface of its class: members, keywords, nesting and raw examples."""

import collections
import json
import subprocess
import sys

import numpy as np
import pytest
from recorded_models import Linear, Model, bits, features, ring, shipped, weights

import spiraltorch as st
from spiraltorch import nn


class Scaled(nn.Module):
    def __init__(self):
        super().__init__()
        self.inner = Linear(4, 4)

    def forward(self, x):
        return 2 * self.inner(x)


def classifier():
    model = Model(
        lambda m, x: m.head(m.body(x - m.shift) * m.gain),
        body=Scaled(),
        head=Linear(4, 2),
        gain=weights(1, 4),
    )
    model.register_buffer("shift", features(1))
    return model


def test_members_are_attributes(tmp_path):
    opened = shipped(model := classifier(), tmp_path / "model", features(2))
    assert bits(opened.body.inner.weight) == bits(model.body.inner.weight)
    assert bits([opened.gain, opened.shift]) == bits([model.gain, model.shift])
    opened.body.requires_grad_(False)
    assert [p.requires_grad for p in opened.parameters()] == [False, False, True, True, True]
    with pytest.raises(AttributeError, match=r"no attribute 'function'.*\['body', 'head'"):
        _ = opened.function


def test_replaced_members_are_used_trained_and_saved(tmp_path):
    opened = shipped(model := classifier(), tmp_path / "model", features(2))
    head, inner, gain = nn.Sequential(Linear(4, 5), nn.Tanh()), Linear(4, 4), weights(1, 4)
    for each in model, opened:
        each.head, each.body.inner, each.gain, each.shift = head, inner, gain, features(2)[1]
    assert bits(opened(features(3))) == bits(model(features(3)))
    assert list(opened.state_dict()) == list(model.state_dict())

    opened.save(tmp_path / "again")
    assert bits(nn.open(tmp_path / "again")(features(3))) == bits(model(features(3)))


def test_a_head_of_your_own_is_replaced_if_it_is_in_a_sequential(tmp_path):
    model = Model(lambda m, x: m.head(x), head=nn.Sequential(Scaled()))
    opened = shipped(model, tmp_path / "model", features(2))
    opened.head = nn.Tanh()
    assert bits(opened(features(3))) == bits(features(3).tanh())


def test_a_replacement_that_would_have_no_effect_is_refused(tmp_path):
    model = classifier()
    model.twin = model.head
    model.rest = nn.Sequential(lambda x: x * model.gain)
    model.function = lambda m, x: m.twin(m.rest(m.body(x)))
    opened = shipped(model, tmp_path / "model", features(2))
    for name, new, error, said in [
        ("body", Linear(4, 4), st.Unsupported, "part of its caller's"),
        ("twin", Linear(4, 4), st.Unsupported, "shares it"),
        ("gain", weights(1, 4), st.Unsupported, "shares it"),
        ("gain", features(1), TypeError, "got a Tensor, expected a Parameter"),
        ("haed", Linear(4, 4), AttributeError, "no attribute 'haed'"),
    ]:
        with pytest.raises(error, match=said):
            setattr(opened, name, new)
    assert bits(opened(features(3))) == bits(model(features(3)))


class Ranker(nn.Module):
    def forward(self, batch, liked, disliked, scale=2.0):
        score = batch["graph"] @ batch["x"] + scale * sum(liked) - sum(disliked)
        return {"score": score, "best": [score.argmax(1), score > 0]}


def ranker_inputs(rows):
    a, b, c = (features(rows) * k for k in (2, 3, 5))
    return {"x": features(rows), "graph": ring(rows)}, [a], (b, c)


SIGNATURE = {
    "inputs": {"batch.x": "Tensor", "batch.graph": "SparseMatrix"}
    | dict.fromkeys(["liked.0", "disliked.0", "disliked.1"], "Tensor"),
    "outputs": {"score": "Tensor", "best.0": "IndexTensor", "best.1": "Mask"},
}


def test_inputs_are_given_by_position_by_name_or_flat(tmp_path):
    opened = shipped(Ranker(), tmp_path / "model", ranker_inputs(3))
    batch, liked, disliked = ranker_inputs(5)
    expected = bits(Ranker()(batch, liked, disliked))
    assert bits(opened(batch, liked, disliked)) == expected
    assert bits(opened(dict(reversed(batch.items())), disliked=disliked, liked=liked)) == expected
    assert bits(opened(batch, [liked[0].numpy()], [x.tolist() for x in disliked])) == expected
    assert bits(opened(*batch.values(), *liked, *disliked)) == expected

    outer = Model(lambda m, x, y: m.inner(y=y, x=x), inner=subtraction(tmp_path))
    x, y = liked[0], disliked[0]
    assert bits(shipped(outer, tmp_path / "outer", (x, y))(x, y)) == bits(x - y)


def subtraction(tmp_path):
    class Subtraction(nn.Module):
        def forward(self, x, y):
            return x - y

    return shipped(Subtraction(), tmp_path / "inner", (features(2), features(2)))


def test_other_names_and_nesting_are_refused(tmp_path):
    opened = shipped(Ranker(), tmp_path / "model", ranker_inputs(3))
    batch, (a,), (b, c) = ranker_inputs(5)
    with pytest.raises(st.InvalidArgument, match=r"liked: got a list with the items \[0, 1\]"):
        opened(batch, [a, b], [c])
    with pytest.raises(st.InvalidArgument, match=r"batch: got a dict with the items \['x'\]"):
        opened({"x": a}, [a], [b, c])
    with pytest.raises(st.InvalidArgument, match="liked: got a Tensor, expected a list"):
        opened(batch, a, [b, c])
    for named in {}, {"scale": a}, {"liked": [a]}, {"disliked": [b, c], "scale": a}:
        with pytest.raises(TypeError, match=r"expected \['batch', 'liked', 'disliked'\]"):
            opened(batch, [a], **named)


def test_a_named_tuple_is_an_argument(tmp_path):
    pair = collections.namedtuple("Pair", "x y")(features(2), features(2) * 3)
    opened = shipped(Model(lambda m, p: p.x - p.y), tmp_path / "model", (pair,))
    assert bits(opened(pair)) == bits(pair.x - pair.y)


def test_the_signature_is_listed(tmp_path):
    assert shipped(Ranker(), path := tmp_path / "model", ranker_inputs(3)).signature() == SIGNATURE
    command = [sys.executable, "-m", "spiraltorch", "info", path, "--json"]
    facts = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
    assert {key: facts[key] for key in SIGNATURE} == SIGNATURE


def test_a_file_without_a_signature_has_positions(root):
    opened = nn.open(root / "tests/compat/0.9.0/files/recording.safetensors")
    assert opened.signature()["inputs"] == {"0": "Tensor", "1": "IndexTensor", "2": "SparseMatrix"}
    assert opened.signature()["outputs"]["masks.0"] == "Mask"


def test_truth_values_serve_as_a_mask(tmp_path):
    x = features(3)
    opened = shipped(Model(lambda m, x, keep: st.where(keep, x, 0)), tmp_path / "model", (x, x > 0))
    assert np.array_equal(opened(x, x.numpy() > 0), np.maximum(x.numpy(), 0))
    with pytest.raises(st.InvalidArgument, match="input 1: got a Tensor, expected a Mask"):
        opened(x, x)


def texts_and_loader():
    texts = ["green tea", "black tea", "claw hammer", "sledge hammer"]
    return texts, st.dataset.from_text(texts, st.NgramEncoder(64, texts=texts), [0, 0, 1, 1])


def table_and_loader():
    columns = {"weight": [1.5, 9.0, 2.5, 8.0] * 5, "coat": ["long", "short"] * 10}
    return columns, st.dataset.from_table(columns | {"kind": ["cat", "dog"] * 10}, "kind").loader()


@pytest.mark.parametrize("make", [texts_and_loader, table_and_loader])
def test_the_rows_that_predict_takes_are_an_example(make, tmp_path):
    raw, loader = make()
    batches = loader.batched(4)
    model = Model(lambda m, x: 2 * m.head(x), head=Linear(next(iter(batches))[0].cols, 2))
    with pytest.raises(TypeError, match="need a stored encoding"):
        model.save(tmp_path / "model", example=raw)
    st.ModuleTrainer().fit(model, nn.CrossEntropy(), batches, 1, progress=False)
    opened = shipped(model, tmp_path / "model", raw, other_example=raw)
    assert bits(st.predict(opened, raw).outputs) == bits(st.predict(model, raw).outputs)
