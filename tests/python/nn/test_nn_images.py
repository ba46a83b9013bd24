"""Image layers: their shapes, devices, files, loaders and training."""

import copy
import pickle

import numpy as np
import pytest
from emulated_gpu import run
from image_cases import CASES, largest_errors, layer_of, operands_of

import spiraltorch as st
from spiraltorch import nn


def network(channels=3):
    features = nn.Sequential(nn.Conv2d(channels, 6, 3, padding=1, input_shape=(8, 6, channels)))
    inner = nn.Residual(nn.Sequential(nn.Conv2d(6, 6, 3, padding="same"), nn.BatchNorm(6)))
    for layer in (nn.ReLU(), nn.MaxPool2d(2), inner, nn.Dropout(0.1), nn.AvgPool2d((2, 1))):
        features.append(layer)
    return nn.Sequential(features, nn.HyperbolicHead(features.output_dim, 2))


def stripes(count=256):
    """Noisy images from 0 to 255, whose class says whether their stripes run across or down."""
    random = np.random.default_rng(0)
    classes = random.integers(0, 2, count)
    rows, cols = np.indices((8, 6)) % 2
    pattern = np.where(classes[:, None, None] == 0, rows, cols)[..., None]
    return np.uint8(40 * pattern + random.integers(0, 215, (count, 8, 6, 3))), classes


def test_webgpu_gives_the_results_of_the_cpu(wgpu):
    assert max(largest_errors(wgpu)) < 1e-5


def test_an_emulated_gpu_gives_the_results_of_the_cpu(gpu):
    errors = run(gpu, "import image_cases\nprint(json.dumps(image_cases.largest_errors(device)))")
    assert np.max(errors) < 1e-5


def test_a_gpu_convolves_in_tiles(wgpu):
    """The windows have 19 million floats, and a tile ends within the second image."""
    st.manual_seed(0)
    layer, found = nn.Conv2d(4, 1, 11, padding=5), []
    x, g = st.randn(2, 140, 140, 4), st.randn(2, 140, 140, 1)
    for device in ("cpu", wgpu):
        own = st.SpiralSession(device=device).prepare_module(copy.deepcopy(layer))
        own.weight.detach_tape()
        results = own(x.to(device)), own.backward(x.to(device), g.to(device)), own.weight.grad
        found.append([result.detach().to("cpu").numpy() for result in results])
    for a, b in zip(*found, strict=True):
        np.testing.assert_allclose(a, b, atol=1e-4 * abs(b).max())


@pytest.mark.parametrize("case", CASES, ids=str)
def test_each_setting_is_stored(case, tmp_path):
    layer = layer_of(case).eval()
    layer.save(tmp_path / "layer")
    x = st.Tensor(operands_of(layer)[0].reshape(3, -1))
    for other in nn.open(tmp_path / "layer"), pickle.loads(pickle.dumps(layer)):
        assert (repr(other), other(x).tolist()) == (repr(layer), layer(x).tolist())


@pytest.mark.parametrize(
    "layer",
    [
        nn.Upsample((5, 3), mode="bilinear", align_corners=True),
        nn.Upsample(scale_factor=(2, 0.5), mode="nearest-exact"),
        nn.ConvTranspose2d(4, 6, (3, 2), (2, 3), (1, 0), (1, 2), groups=2, dilation=(1, 2)),
    ],
    ids=repr,
)
def test_each_setting_of_an_enlarging_layer_is_stored(layer, tmp_path):
    layer.save(tmp_path / "layer")
    x = st.randn(2, 3, 6, 4, seed=0)
    for other in nn.open(tmp_path / "layer"), pickle.loads(pickle.dumps(layer)):
        assert (repr(other), other(x).tolist()) == (repr(layer), layer(x).tolist())


@pytest.mark.parametrize("case", CASES, ids=str)
def test_a_layer_without_an_input_shape_reads_the_sizes_in_each_call(case):
    name, arguments, options, (height, width, channels) = case
    free = getattr(nn, name)(*arguments, **options).eval()
    for shape in (height, width, channels), (height + 3, width + 2, channels):
        fixed, x = layer_of((name, arguments, options, shape)).eval(), st.randn(3, *shape, seed=0)
        free.load_state_dict(fixed.state_dict())
        assert free(x).tolist() == fixed(x).tolist() == fixed(x.flatten(1)).tolist()
        assert free(x[1:2]).allclose(free(x)[1:2], atol=1e-5)


def test_the_output_shape_follows_from_the_first_input_shape():
    features = network()[0]
    assert [getattr(layer, "output_shape", None) for layer in features] == [(8, 6, 6)] + [None] * 5
    assert (features.output_shape, features.output_dim) == ((2, 3, 6), 36)
    assert features(st.zeros(5, 8, 6, 3)).shape == (5, 2, 3, 6)
    features[5] = nn.GlobalAvgPool2d()
    assert features.output_shape == (1, 1, 6)
    assert not hasattr(features.append(nn.Linear(6, 2)), "output_dim")


def after_a_convolution(*layers):
    return nn.Sequential(nn.Conv2d(1, 4, 3), *layers)(st.zeros(2, 6, 6, 1))


def test_a_layer_serves_several_sizes_and_follows_any_function():
    pool = nn.MaxPool2d(2)
    assert after_a_convolution(pool, abs, pool).shape == (2, 1, 1, 4)


def test_flatten_orders_by_channel_and_a_head_reads_the_order_of_the_memory():
    x, head = st.randn(2, 3, 5, 4), nn.Linear(60, 2)
    assert nn.Flatten()(x).tolist() == np.moveaxis(x.numpy(), 3, 1).reshape(2, -1).tolist()
    assert head(x).tolist() == head(x.flatten(1)).tolist()


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (
            lambda: nn.Conv2d(1, 4, 3, input_shape=(6, 6))(st.zeros(2, 35)),
            r"\(6, 6, 1\).* row of 36",
        ),
        (lambda: after_a_convolution(nn.Conv2d(5, 2, 1)), "in_channels must be 4 and not 5"),
        (lambda: after_a_convolution(nn.BatchNorm(5)), r"\(2, 4, 4, 4\), expected 5 channels"),
        (lambda: after_a_convolution(nn.MaxPool2d(5)), r"\(4, 4, 4\), expected at least 5 × 5"),
        (lambda: nn.MaxPool2d(2)(st.zeros(1, 36)), "pass input_shape"),
        (lambda: nn.Conv2d(3, 4, 3)(st.zeros(2, 3, 8, 8)), r"permute\(0, 2, 3, 1\)"),
        (lambda: nn.Conv1d(3, 4, 3)(st.zeros(2, 3, 8)), r"transpose\(1, 2\)"),
        (lambda: nn.Conv2d(3, 4, 3, input_shape=(3, 32, 32)), r"\(height, width, channels\)"),
        (lambda: nn.Conv2d(3, 4, 3, 2, "same"), "needs a stride of 1"),
        (lambda: nn.Conv2d(3, 4, 3, groups=2), "a divisor of both 3 and 4"),
        (lambda: nn.MaxPool2d(2, padding=2), "at most half"),
        (lambda: nn.BatchNorm(4)(st.zeros(2, 8)), "expected 4 columns"),
    ],
)
def test_wrong_sizes_name_the_expected_one(call, message):
    with pytest.raises(st.InvalidArgument, match=message):
        call()


def test_arrays_of_images_keep_their_axes():
    images, classes = stripes(4)
    expected = images.tolist()
    plain = st.dataset.from_tensors(images, classes).batched(4)
    for loader in (
        plain,
        st.dataset.from_vec(zip(images, classes.tolist(), strict=True)).batched(4),
        plain.map_batches(lambda x, y: (x.numpy().reshape(-1, 8, 6, 3), y)),
    ):
        assert next(iter(loader))[0].tolist() == expected
    assert st.predict(nn.Sequential(), images).outputs.tolist() == expected
    assert st.predict(nn.Sequential(), images[..., 0]).outputs.shape == (4, 8, 6)


def in_own_loop(model, images):
    x, _ = next(iter(st.dataset.from_tensors(images, [0, 1]).shuffle(0).batched(2)))
    return model((x / 255 - 0.5).clamp(0, 1))


def from_samples(model, images):
    return st.predict(model, st.dataset.from_vec([(x, 0) for x in images]).batched(2))


def in_a_fit(model, images):
    batches = st.dataset.from_tensors(images, [0, 1]).batched(2)
    st.ModuleTrainer().train_epoch(model, nn.CrossEntropy(), batches)


@pytest.mark.parametrize("use", [st.predict, in_own_loop, from_samples, in_a_fit])
@pytest.mark.parametrize(
    ("channels", "right", "wrong"),
    [(5, (8, 6, 5), (5, 8, 6)), (3, (8, 6, 3), (6, 8, 3)), (1, (1, 8, 6), (6, 8, 1))],
)
def test_images_with_other_axes_are_refused(use, channels, right, wrong):
    model = network(channels)
    use(model, np.ones((2, *right)))
    with pytest.raises(st.InvalidArgument, match=r"shape \(8, 6, .\), which is \(height"):
        use(model, np.ones((2, *wrong)))


def test_upright_and_sideways_images_do_not_share_a_batch():
    with pytest.raises(st.InvalidArgument, match=r"\(1, 6, 8, 3\), expected \(1, 8, 6, 3\)"):
        from_samples(network(), [np.ones((8, 6, 3)), np.ones((6, 8, 3))])


@pytest.mark.parametrize(
    ("kind", "settings"),
    [
        (nn.Conv2d, {"stride": (2, 1), "padding": (0, 3), "dilation": (1, 2), "groups": 2}),
        (nn.Conv2d, {"padding": "same"}),
        (nn.MaxPool2d, {"stride": (2, 1), "padding": (0, 1), "dilation": (1, 2)}),
        (nn.AvgPool2d, {"kernel_size": (3, 2), "ceil_mode": True, "count_include_pad": False}),
        (nn.BatchNorm, {"num_features": 3, "eps": 0.5, "momentum": 0.25, "affine": False}),
    ],
)
def test_settings_are_attributes(kind, settings):
    sizes = {nn.Conv2d: (4, 6, 3), nn.MaxPool2d: (3,)}.get(kind, ())
    layer = kind(*sizes, **settings)
    assert {name: getattr(layer, name) for name in settings} == settings


def test_the_default_step_does_not_depend_on_the_units_of_channels():
    images, classes = stripes()
    outputs = []
    for x in (images, images / [255, 1, 2**-10]):
        session = st.SpiralSession(device="cpu", seed=0)
        features = nn.Sequential(nn.Conv2d(3, 6, 3, 1, 1, input_shape=(8, 6, 3)), nn.Tanh())
        model = nn.Sequential(features, nn.HyperbolicHead(features.output_dim, 2))
        batches = st.dataset.from_tensors(x, classes).batched(32)
        session.trainer().fit(model, nn.CrossEntropy(), batches, 4, progress=False)
        outputs.append(st.predict(model, x).outputs.numpy())
    np.testing.assert_allclose(*outputs, atol=0.01)
    assert np.mean(outputs[0].argmax(1) == classes) > 0.9


def test_a_trained_network_survives_files_copies_and_checkpoints(tmp_path):
    images, classes = stripes(64)
    batches = st.dataset.from_tensors(images, classes).batched(16)
    model, trainer, loss = network(), st.ModuleTrainer(), nn.CrossEntropy()
    trainer.train_epoch(model, loss, batches)
    model.save(tmp_path / "model")
    trainer.checkpoint(tmp_path / "run")

    expected = st.predict(model, images).outputs.tolist()
    for other in (
        nn.open(tmp_path / "model"),
        copy.deepcopy(model),
        pickle.loads(pickle.dumps(model)),
    ):
        assert (repr(other), st.predict(other, images).outputs.tolist()) == (repr(model), expected)

    trainer.train_epoch(model, loss, batches)
    resumed, second = network(), st.ModuleTrainer()
    second.resume(tmp_path / "run", resumed)
    second.train_epoch(resumed, loss, batches)
    assert (
        st.predict(resumed, images).outputs.tolist() == st.predict(model, images).outputs.tolist()
    )


def test_a_trace_adds_up_and_leaves_the_statistics():
    model, x = network(), st.randn(2, 8, 6, 3, seed=0)
    before = {name: value.tolist() for name, value in model.state_dict().items()}
    logit = nn.Sequential(model, nn.Linear(2, 1))
    shares = st.SpiralSession(device="cpu").trace(x).via(logit).resonate().contributions()
    assert shares.shape == x.shape
    change = logit.eval()(x) - logit(x * 0)
    assert shares.sum().item() == pytest.approx(change.sum().item(), abs=0.01)
    assert {name: value.tolist() for name, value in model.state_dict().items()} == before


def test_a_batch_norm_keeps_the_digits_of_a_column_with_a_large_mean(device):
    x = np.float32(np.random.default_rng(0).normal(size=(5000, 2)) + [0, 1e5])
    layer = st.SpiralSession(device=device).prepare_module(nn.BatchNorm(2, momentum=1.0))
    layer(st.Tensor(x).to(device))
    np.testing.assert_allclose(layer.running_var.tolist()[0], np.float64(x).var(0, ddof=1), 1e-4)


def test_a_frozen_batch_norm_and_a_failed_step_keep_the_statistics():
    x = st.randn(8, 3) + 5
    frozen = nn.BatchNorm(3).requires_grad_(False)
    assert frozen(x).allclose(x / (1 + 1e-5) ** 0.5)
    trained = nn.BatchNorm(3)
    with pytest.raises(st.Error):
        st.ModuleTrainer().train_epoch(trained, nn.MeanSquaredError(), [(x, x * np.nan)])
    assert frozen.running_mean.tolist() == trained.running_mean.tolist() == [[0, 0, 0]]


def test_neither_kind_of_head_loads_the_weights_of_the_other(tmp_path):
    nn.HyperbolicHead(4, 3, max_norm=1).save(tmp_path / "head")
    assert "max_norm=1" in repr(nn.open(tmp_path / "head"))
    for strict in (True, False):
        with pytest.raises(st.InvalidArgument, match="max_norm=1"):
            nn.HyperbolicHead(4, 3).load(tmp_path / "head", strict)
