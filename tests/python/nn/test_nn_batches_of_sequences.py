"""A batch knows the lengths of its samples, which therefore never see each other."""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

LENGTHS = [3, 1, 5, 2, 4, 1, 1, 1]
WAVE = st.LanguageWaveEncoder(-1.0, 0.5)
TEXTS = ["a short text", "tea", "a text that is a good deal longer than the first", "a third one"]


def transformer(*end, width=4):
    st.manual_seed(0)
    projector = nn.ZSpaceProjector(st.OpenTopos(-1.0), WAVE)
    body = nn.Linear(width, 8), nn.LearnedPositions(16, 8), nn.TransformerBlock(8, 2), projector
    return nn.Sequential(*body, *end, nn.Linear(8, 2))


def samples(is_pooled=True):
    return [
        (st.randn(n, 4, seed=i), st.randn(1 if is_pooled else n, 2, seed=9 + i))
        for i, n in enumerate(LENGTHS)
    ]


def alone(model, inputs):
    return st.cat([model(x[None]).detach().flatten(0, -2) for x in inputs]).tolist()


@pytest.mark.parametrize("pooling", [None, nn.MeanPooling, nn.LastTokenPooling])
@pytest.mark.parametrize(
    "adapt",
    [
        lambda loader: loader.batched(3).prefetch(2),
        lambda loader: loader.map(lambda x, y: (x + 0, y)).batched(5),
        lambda loader: loader.batched(3).map_batches(lambda x, y: (x + 0, y)),
        lambda loader: pickle.loads(pickle.dumps(loader.batched(8))),
        lambda loader: list(loader.batched(3)),
        lambda loader: st.dataset.from_vec(list(loader.batched(3))).batched(2),
    ],
)
def test_a_batch_gives_each_sample_its_result_alone(adapt, pooling):
    model, data = transformer(*[pooling()] if pooling else []), samples(pooling is not None)
    batches, expected = adapt(st.dataset.from_vec(data)), alone(model, [x for x, _ in data])
    np.testing.assert_allclose(st.predict(model, batches).outputs.tolist(), expected, atol=1e-5)

    errors = np.array(expected) - st.cat([y for _, y in data]).numpy()
    stats = st.ModuleTrainer().evaluate(model, nn.MeanSquaredError(), batches)
    assert (stats.mean_loss, stats.samples) == (
        pytest.approx(np.mean(errors**2), 1e-5),
        len(errors),
    )


@pytest.mark.parametrize("pooling", [None, nn.MeanPooling, nn.LastTokenPooling])
def test_a_batch_with_axes_gives_each_sample_its_result_alone(pooling):
    model, x = transformer(*[pooling()] if pooling else []), st.randn(7, 5, 4)
    expected = np.reshape(alone(model, x), (7, 2) if pooling else (7, 5, 2))
    y = st.randn(*expected.shape)
    stacked = st.dataset.from_tensors(x, y)
    for batches in stacked.batched(3), stacked.map(lambda x, y: (x + 0, y)).batched(2):
        stats = st.ModuleTrainer().evaluate(model, nn.MeanSquaredError(), batches)
        assert stats.mean_loss == pytest.approx(np.mean((expected - y.numpy()) ** 2), 1e-5)
    for given in x, x.numpy(), stacked.batched(3):
        np.testing.assert_allclose(st.predict(model, given).outputs.numpy(), expected, atol=1e-5)


def test_a_step_takes_the_mean_of_the_gradients_of_single_samples(device):
    model, data, loss = transformer(nn.MeanPooling()), samples(), nn.MeanSquaredError()
    twin = copy.deepcopy(model)
    for x, y in data:
        (loss(twin(x[None]), y) / len(data)).backward()
    st.optim.SGD(twin.parameters(), lr=0.1).step()

    st.SpiralSession(device=device).prepare_module(model)
    for parameter in model.parameters():
        parameter.detach_tape()
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=0.1))
    trainer.train_epoch(model, loss, st.dataset.from_vec(data).batched(len(data)))
    for found, expected in zip(model.parameters(), twin.parameters(), strict=True):
        np.testing.assert_allclose(found.tolist(), expected.tolist(), atol=1e-5)


def test_a_loop_of_ones_own_passes_the_lengths():
    model, data = transformer(), samples()
    (batch,) = st.dataset.from_vec(data).batched(len(data))
    assert batch.lengths == LENGTHS
    found = model(batch[0], lengths=batch.lengths).tolist()
    np.testing.assert_allclose(found, alone(model, [x for x, _ in data]), atol=1e-5)
    with pytest.raises(st.InvalidArgument, match="A loader's are batch.lengths"):
        model(batch[0])
    with pytest.raises(st.InvalidArgument, match="a sample for each sequence"):
        st.predict(model, batch[0])


@pytest.mark.parametrize(
    "change",
    [lambda x: x * 2, lambda x: st.randn(1, 4) + x, st.tanh, lambda x: nn.Linear(4, 4)(x)],
)
def test_results_of_a_batch_need_the_lengths_too(change):
    (batch,) = st.dataset.from_vec(samples()).batched(8)
    with pytest.raises(st.InvalidArgument, match="A loader's are batch.lengths"):
        nn.TransformerBlock(4, 2)(change(batch[0]))


def test_a_module_of_ones_own_passes_the_lengths_to_its_layers():
    class Tagger(nn.Module):
        def __init__(self):
            super().__init__()
            self.body = transformer()

        def forward(self, x):
            return self.body(x)

    model, data = Tagger(), samples()
    (batch,) = st.dataset.from_vec(data).batched(len(data))
    found = model(batch[0], lengths=batch.lengths).tolist()
    np.testing.assert_allclose(found, alone(model, [x for x, _ in data]), atol=1e-5)


def joined():
    return st.dataset.from_vec(samples()[:4]).batched(4)


@pytest.mark.parametrize(
    ("model", "batches", "message"),
    [
        (
            transformer,
            lambda: st.dataset.from_tensors(st.randn(6, 4), st.randn(6, 2)).batched(3),
            "a sample for each sequence",
        ),
        (
            transformer,
            lambda: joined().map_batches(lambda x, y: (x[1:], y)),
            "a sample for each sequence",
        ),
        (lambda: nn.Packed(transformer(), token_dim=4), joined, "Leave out Packed"),
        (lambda: nn.Packed(transformer(), seq_len=11), joined, "Leave out Packed"),
        (
            lambda: nn.Sequential(
                nn.Packed(transformer(), token_dim=4), nn.MultiheadAttention(2, 1)
            ),
            lambda: [(st.randn(3, 8), st.randn(6, 2))],
            "only to the layers inside it",
        ),
    ],
)
def test_unknown_lengths_are_refused(model, batches, message):
    trainer, loss = st.ModuleTrainer(), nn.MeanSquaredError()
    for call in (trainer.train_epoch, trainer.evaluate, lambda m, _, b: st.predict(m, b)):
        with pytest.raises(st.InvalidArgument, match=message):
            call(model(), loss, batches())


@pytest.mark.parametrize("from_file", [False, True])
def test_texts_are_sequences_of_frames_also_for_an_opened_model(tmp_path, from_file):
    (tmp_path / "texts").write_text("\n".join(TEXTS))
    source = tmp_path / "texts" if from_file else TEXTS
    loader = st.dataset.from_text(source, WAVE, [0, 1, 0, 1], window=8, hop=4).batched(3)
    model = transformer(nn.MeanPooling(), width=16)
    st.ModuleTrainer().fit(model, nn.CrossEntropy(), loader, 2, progress=False)
    model.save(tmp_path / "model")

    expected = alone(model, [WAVE.encode_stream([text], 8, 4) for text in TEXTS])
    for rows, times in ((loader, 1), (TEXTS * 20, 20)):
        found = st.predict(nn.open(tmp_path / "model"), rows).outputs.tolist()
        np.testing.assert_allclose(found, expected * times, atol=1e-5)


def test_kept_rows_are_those_of_each_text_in_any_order():
    texts, encoder = [f"text number {i}" for i in range(700)], st.NgramEncoder(16)
    rows = encoder.encode_rows(texts).numpy()
    loader = st.dataset.from_text(texts, encoder, range(700)).shuffle(0).batched(64)
    for _ in range(2):
        for x, numbers in loader:
            np.testing.assert_array_equal(x.numpy(), rows[np.int64(numbers.data())])
            x.fill_(0)


def test_a_model_remembers_its_sentence_encoder(tmp_path, sentence_encoder):
    texts = [f"I bought a new kettle on day {i} of the month" for i in range(15)]
    texts += ["Die Teekanne und der Wasserkocher stehen nicht mehr auf dem alten Küchentisch"]
    model = nn.Linear(384, 2)
    loader = st.dataset.from_text(texts, sentence_encoder, [0, 1] * 8)
    with st.no_grad(), np.testing.assert_no_warnings():
        assert len(list(loader)) == 16
    st.ModuleTrainer().fit(model, nn.CrossEntropy(), loader.batched(8), 1, progress=False)
    model.save(tmp_path / "model")
    opened, expected = nn.open(tmp_path / "model"), model(sentence_encoder.encode_rows(texts[:3]))
    assert st.predict(opened, texts[:3]).outputs.allclose(expected.detach(), atol=1e-5)

    stored = opened.metadata()["text_encoding"]
    opened.set_metadata("text_encoding", stored.replace('"fingerprint":"', '"fingerprint":"0'))
    with pytest.raises(st.InvalidArgument, match="has changed"):
        st.predict(opened, texts)


def test_targets_of_another_sample_s_tokens_are_refused():
    def batch(*rows):
        samples = [(st.ones(tokens, 4), st.ones(targets, 1)) for tokens, targets in rows]
        return next(iter(st.dataset.from_vec(samples).batched(2)))

    with pytest.raises(st.InvalidArgument, match="target 0 of the batch: got 3 rows for 2 tokens"):
        batch((2, 3), (3, 2))
    assert batch((2, 2), (3, 3)).lengths == [2, 3]
    assert batch((2, 3), (4, 3)).lengths == [2, 4]  # each has a forecast of three steps


def test_a_pickled_loader_of_sequences_keeps_its_labels_a_vector():
    loader = st.dataset.from_vec([(st.ones(2, 3), 0), (st.ones(4, 3), 1)]).batched(2)
    [(_, labels)] = pickle.loads(pickle.dumps(loader))
    assert labels.tolist() == [0, 1]
