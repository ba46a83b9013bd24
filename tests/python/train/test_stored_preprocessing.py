"""A model carries the encoding of its table or its texts, also in its file and in a container."""

import json
import pickle
import random

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

TEXTS = ["green tea", "black tea", "mint tea", "claw hammer", "sledge hammer", "rubber hammer"]
NEW = ["jasmine tea", "a hammer for nails, with a long handle"]


def fitted(model, loader, epochs=20, **options):
    trainer = st.ModuleTrainer(optimizer=st.optim.Adam(model.parameters(), lr=0.05))
    trainer.fit(
        model, nn.CrossEntropy(), loader.shuffle(0).batched(16), epochs, progress=False, **options
    )
    return model


def shipped(model, folder):
    model.save(folder / "model")
    return nn.open(folder / "model")


def text_loader(encoder, **options):
    return st.dataset.from_text(TEXTS, encoder, [0, 0, 0, 1, 1, 1], **options)


def many_ngrams():
    draw = random.Random(0)
    words = ["".join(draw.choices("abcdefghijklmnopqrstuvwxyz", k=50)) for _ in range(3000)]
    return st.NgramEncoder(32, -1.0, TEXTS + words)


@pytest.mark.parametrize(
    ("make", "options", "width"),
    [
        (lambda: st.NgramEncoder(32), {}, 32),
        (lambda: st.NgramEncoder(32, -0.5, TEXTS), {"width": 16}, 16),
        (many_ngrams, {}, 32),
        (lambda: st.LanguageWaveEncoder(-1.0, 0.25), {}, 2 * len("sledge hammer")),
    ],
)
def test_a_model_of_texts_predicts_from_texts_after_open(make, options, width, tmp_path):
    encoder = make()
    model = fitted(nn.Sequential(nn.Linear(width, 2)), text_loader(encoder, **options))
    rows = st.Tensor.cat_rows([encoder.encode_z_space(text, width) for text in NEW])
    for other in model, shipped(model, tmp_path), shipped(nn.Sequential([model]), tmp_path):
        for texts in NEW, tuple(NEW), np.array(NEW):
            assert st.predict(other, texts).outputs.tolist() == model(rows).tolist()
        assert st.ModuleTrainer().predict(other, NEW).outputs.tolist() == model(rows).tolist()
        assert st.predict(other, rows).outputs.tolist() == model(rows).tolist()


def test_the_lines_of_a_file_store_their_encoder_but_a_map_does_not(tmp_path):
    (path := tmp_path / "texts.txt").write_text("\n".join(TEXTS))
    encoder = st.NgramEncoder(64, -1.0, TEXTS)
    loader = st.dataset.from_text(path, encoder, [0, 0, 0, 1, 1, 1])
    model = fitted(nn.Linear(64, 2), loader)
    assert st.predict(model, NEW).outputs.tolist() == model(encoder.encode_rows(NEW)).tolist()
    assert not fitted(nn.Linear(64, 2), loader.map(lambda x, y: (2 * x, y))).metadata()


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("is_file", [False, True])
@pytest.mark.parametrize(
    ("make", "width"),
    [
        (lambda texts: st.NgramEncoder(32, -1.0, texts), 32),
        (lambda _: st.LanguageWaveEncoder(-1.0, 0.5), 26),
    ],
)
def test_a_later_loader_of_texts_gets_the_models_encoding(make, width, is_file, tmp_path):
    model = nn.Linear(width, 2)
    initial = model.state_dict()
    stored = fitted(model, text_loader(make(TEXTS))).metadata()
    (path := tmp_path / "texts.txt").write_text("\n".join(NEW))
    later = st.dataset.from_text(path if is_file else NEW, make(NEW), [0, 1], 32)
    rows = make(TEXTS).encode_rows(NEW, width)
    assert st.predict(model, later.batched(2)).outputs.tolist() == model(rows).tolist()

    twin = fitted(pickle.loads(pickle.dumps(model)), st.dataset.from_tensors(rows, [0, 1]))
    assert fitted(model, later).metadata() == stored
    assert model.weight.tolist() == twin.weight.tolist()

    if width == 32:
        assert fitted(twin, later, new_encoding=True).metadata() != stored
        model.load_state_dict(initial)
        assert fitted(model, later).metadata() == twin.metadata()


@pytest.mark.filterwarnings("error")
def test_another_kind_of_encoder_or_a_new_first_layer_begins_a_new_task():
    model = fitted(nn.Sequential(nn.Linear(32, 2)), text_loader(st.NgramEncoder(32)))
    waves = st.LanguageWaveEncoder(-1.0, 0.5)
    for width in 32, 20:
        if width != 32:
            model[0] = nn.Linear(width, 4)
            fitted(model, st.dataset.from_tensors(st.Tensor.ones(2, width), [0, 1]), 1)
        fitted(model, text_loader(waves, width=width))
        expected = model(waves.encode_rows(NEW, width))
        assert st.predict(model, NEW).outputs.tolist() == expected.tolist()


def test_texts_that_cannot_be_encoded_are_reported():
    model = fitted(nn.Linear(32, 2), text_loader(st.NgramEncoder(32, -1.0, TEXTS)))
    fitted(model, text_loader(st.NgramEncoder(32, -1.0, TEXTS)))
    with pytest.raises(TypeError, match=r"list of texts, such as \[text\]"):
        st.predict(model, "green tea")
    with pytest.raises(TypeError, match="a str for each text"):
        st.predict(model, ["green tea", None])

    other = pickle.loads(pickle.dumps(text_loader(st.NgramEncoder(32))))
    with pytest.raises(st.InvalidArgument, match=r"\[predict\].*after pickling"):
        st.predict(model, other)
    with pytest.raises(st.InvalidArgument, match="new_encoding=True"):
        fitted(model, other)

    stored = json.loads(model.metadata()["text_encoding"])
    model.set_metadata("text_encoding", json.dumps(stored | {"counts": "A" * 16}))
    with pytest.raises(st.FormatError, match="damaged counts"):
        st.predict(model, NEW)
    model.set_metadata("text_encoding", json.dumps({"version": 1, "custom": "SentenceEncoder"}))
    with pytest.raises(st.Unsupported, match="does not store its SentenceEncoder"):
        st.predict(model, NEW)


def measurements(mean, deviation):
    draw = random.Random(0)
    rows = {name: [draw.gauss(mean, deviation) for _ in range(200)] for name in ("mass", "length")}
    return rows | {"kind": ["large" if mass > mean else "small" for mass in rows["mass"]]}


def table_model(rows):
    loader = st.dataset.from_table(rows, "kind").holdout(0.1)[0]
    return fitted(nn.Sequential(nn.Linear(2, 2)), loader, 5), loader.encoding


@pytest.mark.parametrize(
    "wrap",
    [lambda m: nn.Sequential(m, nn.Softmax()), lambda m: nn.Sequential([nn.Sequential([m])])],
)
def test_a_container_has_the_encoding_and_the_classes_of_its_first_layer(wrap, tmp_path):
    pd = pytest.importorskip("pandas")
    rows = measurements(4000, 300)
    model, _ = table_model(rows)
    wrapped, expected = shipped(wrap(model), tmp_path), st.predict(model, rows).labels
    assert st.predict(wrapped, pd.DataFrame(rows)[["length", "mass"]]).labels == expected
    assert st.predict(wrapped, rows).labels == expected
    assert st.predict(nn.Sequential(model, nn.Linear(2, 2)), rows).names == []


def test_a_changed_encoding_takes_effect_at_once():
    rows = measurements(4000, 300)
    (model, _), (other, encoding) = table_model(rows), table_model(measurements(3000, 300))
    st.predict(model, rows)
    model.set_metadata("table", other.metadata()["table"])
    assert st.predict(model, rows).outputs.tolist() == model(encoding.encode(rows)).tolist()
