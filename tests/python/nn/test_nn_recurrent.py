"""The recurrent layers, the convolutions that came with them, and `nn.init`.

bridges/test_torch_layers_with_axes.py compares their results with PyTorch's.
"""

import copy
import pickle

import numpy as np
import pytest
from layer_cases import KINDS, check_beside_the_cpu, random_case, tensors_of

import spiraltorch as st
from spiraltorch import nn


def test_webgpu_gives_the_results_of_the_cpu(wgpu):
    check_beside_the_cpu("wgpu", range(8))


@pytest.mark.parametrize("name", KINDS)
def test_files_and_copies_keep_every_setting(name, tmp_path):
    for seed in range(12):
        options, x = random_case(name, seed)
        layer = getattr(nn, name)(**options)
        layer.save(tmp_path / "layer")
        twins = nn.open(tmp_path / "layer"), copy.deepcopy(layer), pickle.loads(pickle.dumps(layer))
        for twin in twins:
            assert repr(twin) == repr(layer)
            assert tensors_of(twin(x))[0].tolist() == tensors_of(layer(x))[0].tolist()


class Translator(nn.Module):
    def __init__(self):
        super().__init__()
        self.encoder = nn.LSTM(3, 4, 2, batch_first=True)
        self.decoder = nn.LSTM(3, 4, 2, batch_first=True)
        self.last = nn.GRU(4, 2, batch_first=True, bidirectional=True)

    def forward(self, x):
        _, state = self.encoder(x)
        output, hidden = self.last(self.decoder(x, state)[0])
        return output[:, -1] + st.cat([hidden[0], hidden[1]], 1)


def test_a_saved_model_takes_any_length(tmp_path):
    model = Translator()
    model.save(tmp_path / "model", example=st.randn(2, 5, 3))
    for shape in (1, 1, 3), (7, 2, 3), (3, 40, 3):
        x = st.randn(shape)
        assert nn.open(tmp_path / "model")(x).tolist() == model(x).tolist()


@pytest.mark.parametrize("name", ["GRU", "LSTM", "Conv1d"])
def test_the_default_step_learns_from_raw_sequences(name):
    st.manual_seed(0)
    x = np.random.default_rng(0).normal(size=(1200, 6, 2))
    y = x[:, -1, 0] - x[:, -2, 1]
    x = 300 + 40 * x
    first = nn.Conv1d(2, 16, 2) if name == "Conv1d" else getattr(nn, name)(2, 16, batch_first=True)
    model = nn.Sequential(first, nn.LastTokenPooling(), nn.Linear(16, 1))
    loader = st.dataset.from_tensors(x[:1000], y[:1000]).shuffle(0).batched(32)
    st.SpiralSession("cpu").trainer().fit(model, nn.MSELoss(), loader, epochs=20)
    errors = st.predict(model, x[1000:]).outputs.numpy().ravel() - y[1000:]
    assert (errors**2).mean() < 0.1 * y.var()


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: nn.GRU(3, 4)(st.zeros(2, 5, 3)), "batch_first=True"),
        (lambda: nn.GRU(3, 4)(st.zeros(5, 3)), "lengths"),
        (lambda: nn.GRU(3, 4)(st.zeros(5, 3), st.zeros(1, 4), lengths=5), r"expected \(1, 1, 4\)"),
        (lambda: nn.GRU(3, 4)(st.zeros(1, 3), cache=nn.KVCache()), "pass the state"),
        (lambda: nn.Conv1d(3, 4, 3)(st.zeros(2, 3, 5)), r"x.transpose\(1, 2\)"),
        (lambda: nn.Conv1d(3, 4, 3)(st.zeros(2, 2, 3)), "at least 3 tokens"),
        (lambda: nn.Conv1d(3, 4, 3)(st.zeros(8, 3), lengths=4), "padding='same'"),
        (lambda: nn.ConvTranspose2d(3, 4, 2, output_padding=1), "less than the stride"),
        (lambda: nn.Upsample(2, 2), "either size or scale_factor"),
        (lambda: nn.Upsample(2, mode="bilinear")(st.zeros(2, 3, 4)), "images"),
        (lambda: nn.init.xavier_uniform_(nn.LayerNorm(3).weight), r"p.shape\[0\] > 1"),
        (lambda: nn.init.trunc_normal_(st.zeros(3), a=5, b=6), "1% of the distribution"),
    ],
)
def test_a_refusal_says_what_to_do(call, message):
    with pytest.raises(st.InvalidArgument, match=message):
        call()


@pytest.mark.parametrize("kind", [nn.Conv2d, nn.ConvTranspose2d])
@pytest.mark.parametrize("groups", [2, 4])
def test_a_nan_stays_in_its_group(kind, groups, device):
    x = st.ones(1, 3, 3, 4)
    x[..., 0] = np.nan
    with st.SpiralSession(device):
        found = kind(4, 4, 2, groups=groups)(x.to(device)).numpy()
    assert np.isnan(found).any((0, 1, 2)).tolist() == [i < 4 // groups for i in range(4)]


@pytest.mark.parametrize("shape", [(5, 12), (12, 5)])
def test_an_orthogonal_matrix_has_singular_values_of_its_gain(shape):
    found = nn.init.orthogonal_(st.zeros(shape), gain=2)
    np.testing.assert_allclose(np.linalg.svd(found.numpy(), compute_uv=False), 2, rtol=1e-5)


def test_a_copied_layer_knows_its_fans():
    weight = copy.deepcopy(nn.LSTM(200, 8)).weight_ih_l0
    assert nn.init.kaiming_uniform_(weight).abs().max().item() == pytest.approx(0.03**0.5, rel=0.01)


def test_apply_visits_the_parts_first():
    model, seen = nn.Sequential(nn.Linear(2, 2), nn.Sequential(nn.Identity())), []
    assert model.apply(lambda part: seen.append(type(part).__name__)) is model
    assert seen == ["Linear", "Identity", "Sequential", "Sequential"]
