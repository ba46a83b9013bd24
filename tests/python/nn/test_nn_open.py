"""A model's file describes its layers: `nn.open` rebuilds it, and `load` notices other settings.

Settings are discovered, so a new one fails here until it is described in src/nn/layer_types.cpp.
"""

import gc
import json
import pickle
import random
import shutil
import subprocess
import sys
import warnings

import pytest
from conftest import CXX
from manual_programs import DOCS, programs
from native_layers import LAYERS, TABLE, first_result, parameters_of, required_arguments

import spiraltorch as st
from spiraltorch import nn

# Values of parameters without a default. A function creates a new object for each layer.
REQUIRED = {
    **{"input_dim": 8, "output_dim": 6, "dim": 8, "classes": 3, "count": 5, "max_len": 7},
    **{"heads": 2, "head_dim": 4, "dim_feedforward": 10},
    "module": nn.Tanh,
    "embedding": lambda: nn.Embedding(5, 8),
    "topos": lambda: st.OpenTopos(-1.0),
    "encoder": lambda: st.LanguageWaveEncoder(-1.0, 0.5),
    **{"manifold": st.PoincareBall, "method": "expmap0"},
}
BASE = {"Packed": {"module": nn.MeanPooling}}
BASE |= {
    name: row.arguments(8, 6)
    for name, row in LAYERS.items()
    if "input_shape" in row.other_values or row.on_sequences
}

# Other values of common parameters. A row of the table of layers can have its own.
CHANGED = {
    **{"input_dim": [4], "output_dim": [4], "dim": [4], "classes": [2], "count": [9]},
    **{"max_len": [9], "heads": [1], "head_dim": [2], "dim_feedforward": [3], "kv_heads": [1]},
    **{"bias": [False], "affine": [False], "relu": [False], "causal": [True], "gated": [True]},
    **{"norm_first": [True], "inverse": [True], "euclidean_input": [True]},
    **{"batch_first": [False], "bidirectional": [True]},
    **{
        "name": ['it\'s "é"'],
        "init": ["xavier", "zeros"],
        "approximate": ["tanh"],
        "norm": ["rms"],
    },
    **{"activation": ["gelu", "gelu_tanh"], "gain": [0.1 + 0.2], "std": [0.02], "p": [1 / 3]},
    **{"dropout": [0.25], "momentum": [0.5], "eps": [0.01], "layer_norm_eps": [0.01]},
    **{"curvature": [-1 / 3], "rim": [0.3], "init_radius": [0.1], "logit_scale": [10.0]},
    **{"scale": [0.5], "base": [7.0], "rotary_base": [50.0], "negative_slope": [0.7]},
    **{"token_dim": [2], "seq_len": [3], "padding": [0.0]},
    "ball": [lambda: st.PoincareBall(-0.5, 0.3), lambda: nn.LearnableBall(-0.5)],
    "output_ball": [lambda: st.PoincareBall(-2.0), lambda: nn.LearnableBall(-2.0, "out")],
    "layers": [lambda: [nn.Linear(8, 3), nn.Relu(), nn.Linear(3, 2)]],
    "modules": [lambda: [nn.Linear(8, 3), nn.Tanh()]],
    "module": [nn.Sigmoid],
    "manifold": [lambda: st.PoincareBall(-0.5), nn.Euclidean, lambda: nn.LearnableBall(-0.5)],
    "method": ["logmap0"],
    "embedding": [lambda: nn.Embedding(3, 8)],
    "topos": [lambda: st.OpenTopos(-1.0, 1e-3, 0.05, 9, 99)],
    "encoder": [
        lambda: st.LanguageWaveEncoder(-1.0, 0.25),
        lambda: st.NgramEncoder(16),
        lambda: st.NgramEncoder(16, -1.0, ["green tea", "black tea"]),
    ],
}

# Without `batch_first` they refuse three axes, so they get sequences of three rows.
TAKE_PACKED_ROWS = nn.MultiheadAttention, nn.GRU, nn.LSTM


def other_values(name):
    return CHANGED | LAYERS[name].other_values


def test_every_setting_has_other_values():
    settings = ((name, p.name) for name in LAYERS for p in parameters_of(name))
    missing = [f"{name}({key})" for name, key in settings if key not in other_values(name)]
    assert not missing, f"give `other_values` for {missing} in {TABLE}"


def cases():
    """Each layer with its defaults, and with each other value of each setting."""
    for name in LAYERS:
        yield name, {}
        for parameter in parameters_of(name):
            for value in other_values(name).get(parameter.name, []):
                yield name, {parameter.name: value}


CASES = [pytest.param(*case, id=f"{case[0]}-{''.join(case[1])}") for case in cases()]


def layer_and_input(name, change):
    """The weights are all different, and small enough to be points."""
    usual = required_arguments(name, 8, 6, {}) | REQUIRED
    required = {p.name: usual[p.name] for p in parameters_of(name) if p.default is p.empty}
    given = required | BASE.get(name, {}) | change
    arguments = {key: value() if callable(value) else value for key, value in given.items()}
    layer = getattr(nn, name)(**arguments).eval()
    state = dict([*layer.named_parameters(), *layer.named_buffers()])
    for seed, (key, value) in enumerate(state.items()):
        uniform = st.Tensor.rand(*value.shape(), seed=seed)
        state[key] = uniform if key.startswith("running_var") else (uniform - 0.4) * 0.2
    layer.load_state_dict(state)

    if LAYERS[name].takes == "indices":
        return layer, st.Tensor(3, 2, [0, 1, 2, 3, 4, 0])
    width = next(
        (arguments[key] for key in ("input_dim", "input_size", "dim") if key in required), 8
    )
    width += LAYERS[name].takes == "hyperboloid"
    x = st.Tensor.randn(6, width, seed=1) * 0.2
    x[1, 2] = 0.0  # padding
    if LAYERS[name].takes == "hyperboloid":
        x = st.Lorentz(arguments.get("curvature", -1.0)).project(x)
    is_batch = LAYERS[name].on_sequences and not isinstance(layer, TAKE_PACKED_ROWS)
    return layer, x.reshape(2, 3, -1) if is_batch else x


def output_of(model, x):
    if "Graph" in type(model).__name__:
        return model(x, st.SparseMatrix.from_edges([(0, 1), (1, 2)], x.shape()[0], self_loops=True))
    if isinstance(model, nn.ModuleList):
        for layer in model:
            x = output_of(layer, x)
        return x
    return first_result(model(x, lengths=3)) if isinstance(model, TAKE_PACKED_ROWS) else model(x)


def description_of(path):
    return json.loads(st.load_safetensors_header(path).metadata["layers"])


@pytest.mark.parametrize(("name", "change"), CASES)
def test_every_setting_is_stored_opened_and_pickled(name, change, tmp_path):
    layer, x = layer_and_input(name, change)
    layer.save(path := tmp_path / "model")
    stored = description_of(path)["layers"][-1]
    assert stored["class"] == name
    advice = f"describe {name} and all its settings in src/nn/layer_types.cpp"
    assert "settings" in stored or "class" in stored, advice
    for key, value in change.items():
        assert callable(value) or stored["settings"].get(key) == value, advice

    before = st.rng_state()
    for other in nn.open(path), pickle.loads(pickle.dumps(layer)):
        assert type(other) is type(layer) and repr(other) == repr(layer)
        assert output_of(other, x).tolist() == output_of(layer, x).tolist()
        other.save(tmp_path / "again")
        assert (tmp_path / "again").read_bytes() == path.read_bytes()
    assert st.rng_state() == before


@pytest.mark.parametrize(("name", "change"), CASES)
def test_loading_refuses_exactly_if_the_same_weights_give_other_outputs(name, change, tmp_path):
    saved, x = layer_and_input(name, change)
    saved.save(tmp_path / "model")
    layer, own_x = layer_and_input(name, {})
    own_x = own_x if "curvature" in change else x
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", st.ModelWarning)
            report = layer.load(tmp_path / "model", strict=False)
    except st.InvalidArgument:  # names, shapes or curvatures of the weights
        report = None

    fits = report is not None and not report.missing and not report.unexpected
    if fits and output_of(layer, own_x).tolist() == output_of(saved, x).tolist():
        layer.load(tmp_path / "model")
        return
    assert change
    with pytest.raises(st.InvalidArgument):
        layer.load(tmp_path / "model")


def shared_models():
    """Models with their inputs, whose layers share tables, weights, balls and parts."""
    tokens, block = nn.Embedding(10, 8), nn.TransformerBlock(8, 2, gated=True)
    attention, ids = block.children()[0], st.Tensor(2, 3, [1, 2, 3, 4, 0, 0])
    layers = [tokens, nn.SinusoidalPositions(4, 8), attention, block, block, nn.TiedLinear(tokens)]
    yield nn.Packed(nn.Sequential(layers), padding=0), ids

    first, second = nn.Linear(4, 4, "first"), nn.Linear(4, 4, "second")
    second.share_parameter("second::weight", first.weight)
    second.register_buffer("note", st.Tensor.ones(2, 3))
    second.set_metadata("classes", "a b")
    norm, x = nn.PoincareBatchNorm(4), st.Tensor.randn(5, 4, seed=0)
    norm(st.PoincareBall().expmap0(x))
    yield nn.Sequential(first, nn.Dropout(), second, st.PoincareBall().expmap0, norm), x

    inner, outer = nn.LearnableBall(-0.5, "inner"), nn.LearnableBall(-2.0, "outer")
    inner.load_state_dict({"inner::log_curvature": [[0.3]]})
    convolution = nn.HyperbolicGraphConv(4, 4, inner, output_ball=outer, euclidean_input=True)
    yield nn.ModuleList([convolution, nn.HyperbolicGraphAttention(4, 2, outer)]), x


def test_what_is_shared_stays_shared(tmp_path):
    for model, x in shared_models():
        model.save(tmp_path / "model")
        other = nn.open(tmp_path / "model")
        assert not any(module.training for module in other.modules())
        assert output_of(other, x).tolist() == output_of(model.eval(), x).tolist()
        assert [m.metadata() for m in other.modules()] == [m.metadata() for m in model.modules()]

        # A shared weight gets the gradients of all its uses.
        for one in model, other:
            (output_of(one, x) ** 2).sum().backward()
        for mine, theirs in zip(model.parameters(), other.parameters(), strict=True):
            assert mine.grad.tolist() == theirs.grad.tolist() and mine.manifold == theirs.manifold


def test_a_model_is_opened_on_the_default_device(wgpu, tmp_path):
    model = nn.Sequential(nn.Linear(4, 4), nn.SinusoidalPositions(3, 4))
    model.save(tmp_path / "model")
    with st.SpiralSession(device=wgpu):
        other = nn.open(tmp_path / "model")
        x = st.randn(2, 3, 4, seed=0)
    tensors = [*other.parameters(), *dict(other.named_buffers()).values()]
    assert {tensor.device for tensor in tensors} == {x.device} != {"cpu"}
    assert other(x).to("cpu").allclose(model(x.to("cpu")), atol=1e-5)


@pytest.mark.skipif(shutil.which(CXX) is None, reason="no C++ compiler on the path")
def test_cpp_opens_every_layer_with_equal_output(root, tmp_path):
    library = root / "build" / "dev" / "libspiraltorch.a"
    if not library.exists():
        pytest.skip("the C++ library is not built")
    readme = {}
    texts = [program[0].text for program in programs("python", [root / "README.md"])]
    exec(next(text for text in texts if "prepare_module" in text), readme)  # noqa: S102
    models = [*(layer_and_input(*case) for case in cases()), *shared_models()]
    models.append((readme["model"], st.Tensor.randn(9, 2, seed=0)))
    stems = [tmp_path / str(number) for number in range(len(models))]
    for stem, (model, x) in zip(stems, models, strict=True):
        model.save(stem.with_suffix(".model"))
        x.save(stem.with_suffix(".input"))

    source, program = root / "tests" / "programs" / "open_layers.cpp", tmp_path / "open_layers"
    flags = ["-std=c++23", "-DSPIRALTORCH_STATIC", f"-I{root / 'include'}"]
    linked = [
        library,
        "-lutf8proc",
        "-lz",
        "-lzstd",
        "-llzma",
        "-lexpat",
        "-lyaml",
        "-ldl",
        "-pthread",
    ]
    subprocess.run([CXX, *flags, source, *linked, "-o", program], check=True)
    subprocess.run([program, *stems], check=True)

    for stem, (model, x) in zip(stems, models, strict=True):
        output = st.Tensor.load(stem.with_suffix(".output"))
        assert output.tolist() == output_of(model.eval(), x).tolist(), model
        if model is readme["model"]:  # opening raises the counts of steps of a trained model
            nn.open(stem.with_suffix(".model")).save(stem.with_suffix(".model"))
        assert stem.with_suffix(".copy").read_bytes() == stem.with_suffix(".model").read_bytes()


@pytest.mark.parametrize("curvature", [-1.0, -0.3, -1e-9])
def test_the_maps_of_a_ball_are_opened_as_built_in_layers(curvature, tmp_path):
    ball, path = st.PoincareBall(curvature), tmp_path / "model"
    model = nn.Sequential(ball.expmap0, nn.PoincareLinear(3, 3, curvature), ball.logmap0)
    model.save(path)
    x = st.Tensor.randn(5, 3, seed=0) * 0.5 * ball.radius()
    assert nn.open(path)(x).tolist() == model(x).tolist()
    assert nn.open(path)[0](x * 1e9).allclose(ball.expmap0(x * 1e9))

    model.load(path)
    with pytest.raises(st.InvalidArgument, match='"expmap0", but was saved with method="logmap0"'):
        nn.Sequential(ball.expmap0, model[1], ball.expmap0).load(path)
    for function in st.PoincareBall(curvature, 0.9).expmap0, ball.project:
        nn.Sequential(function).save(path)
        assert nn.open(path)(x * 9).tolist() == function(x * 9).tolist()


def test_an_opened_map_takes_rows_of_any_width(tmp_path):
    layer, x = nn.Lambda(st.PoincareBall().expmap0), st.Tensor.ones(1, 2**20 + 1) * 1e-3
    layer.save(tmp_path / "model")
    assert nn.open(tmp_path / "model")(x).allclose(layer(x))


@pytest.mark.parametrize(
    "change",
    [
        lambda layer: setattr(layer, "forward", abs),
        lambda layer: setattr(layer, "weight", nn.Parameter(st.Tensor(1, 1))),
        lambda layer: layer.register_buffer("note", st.Tensor(1, 1)),
    ],
)
def test_a_changed_lambda_is_not_described_as_a_built_in_layer(change, tmp_path):
    change(layer := nn.Lambda(st.PoincareBall().expmap0))
    layer.save(tmp_path / "model")
    with pytest.raises(st.Unsupported, match="Lambda, which is not a built-in layer"):
        nn.open(tmp_path / "model")


def test_the_guide_serves_a_model_in_ten_lines_of_cpp():
    pieces = [program[0].text for program in programs("cpp", [DOCS / "saving.md"])]
    (serving,) = (text for text in pieces if 'open("first.safetensors")' in text)
    lines = [line for line in serving.splitlines() if line and not line.startswith("//")]
    assert "int main() {" in lines and len(lines) <= 10


class Block(nn.Module):
    def __init__(self, scale=1.0, activation=nn.Relu):
        super().__init__()
        self.linear = nn.Linear(2, 2)
        self.activation = activation()
        self.into_ball = projector(scale)

    def forward(self, x):
        return self.into_ball(self.activation(self.linear(x)))


class Linear(nn.Module):
    """It has the name of a built-in layer."""


def projector(scale):
    return nn.ZSpaceProjector(st.OpenTopos(-1.0), st.LanguageWaveEncoder(-1.0, 0.5), scale)


def test_what_cannot_be_rebuilt_is_named(tmp_path):
    rng = random.Random(0)
    words = ["".join(rng.choices("abcdefghijklmnopqrstuvwxyz", k=50)) for _ in range(3000)]
    large = nn.ZSpaceProjector(st.OpenTopos(-1.0), st.NgramEncoder(8, -1.0, words))
    table_model = st.fit_table({"x": [1, 2, 3, 4] * 5, "y": [0.5, 1.5] * 10}, "y", epochs=1).model
    for model, said in [
        (
            nn.Sequential(nn.Relu(), nn.Residual(Block())),
            "Block '1.module', which is not a built-in",
        ),
        (nn.Sequential(abs), "Lambda '0', which is not a built-in layer"),
        (Linear(), "has Linear, which is not a built-in layer"),
        (nn.Sequential(large), "ZSpaceProjector '0', whose NgramEncoder with over 100000 n-grams"),
        (table_model, "a TableModel"),
    ]:
        model.save(tmp_path / "model")
        with pytest.raises(st.Unsupported, match=rf"^\[open\] .*{said}.*load"):
            nn.open(tmp_path / "model")
        model.load(tmp_path / "model")

    st.save_safetensors({"weight": st.Tensor(1, 1)}, tmp_path / "model", {"layers": "12"})
    with pytest.raises(st.FormatError, match="does not describe its layers.*call its load"):
        nn.open(tmp_path / "model")


def first():
    return nn.Linear(2, 2, "first")


@pytest.mark.parametrize(
    ("saved", "own", "options", "said"),
    [
        (Block(0.5), Block(), {}, r"'into_ball' has scale=1.0, but was saved with scale=0.5"),
        (Block(activation=nn.Tanh), Block(), {}, "Relu 'activation' was saved as Tanh"),
        (nn.ModuleList([Block(), Block(0.5)]), Block(), {"prefix": "1."}, "scale=0.5"),
        (nn.ModuleList([Block(), Block(0.5)]), Block(), {"prefix": "0."}, None),
        (
            nn.Sequential(first(), nn.Dropout(), nn.Tanh()),
            nn.Sequential(first(), nn.Relu()),
            {},
            "Tanh",
        ),
        (
            nn.Sequential(first(), nn.Dropout(), nn.Relu()),
            nn.Sequential(first(), nn.Relu()),
            {},
            None,
        ),
        (
            nn.Sequential(first(), projector(2)),
            nn.Sequential(first(), projector(1), nn.Tanh()),
            {},
            r"applies \[Linear, ZSpaceProjector, Tanh\], but was saved as \[Linear, ZSp",
        ),
        (
            nn.Sequential(first(), nn.Relu()),
            nn.Sequential(first(), nn.Relu(), nn.Softmax()),
            {},
            "Relu, Softmax",
        ),
        (nn.Sequential(first(), nn.Relu()), first(), {}, r"saved as \[Linear, Relu\]"),
        (nn.Sequential(nn.Sequential(first()), nn.Dropout()), first(), {}, None),
        (
            nn.Sequential(first(), nn.Linear(2, 2)),
            nn.Sequential(nn.Linear(2, 2), first()),
            {},
            "in the place of the saved 'first::weight'",
        ),
        (nn.Sequential(first(), nn.Identity()), first(), {}, None),
        (first(), nn.Sequential(nn.Flatten(), first()), {}, "Flatten"),
        (nn.Conv2d(1, 2, 3, input_shape=(5, 5)), nn.Conv2d(1, 2, 3), {}, None),
        (nn.Sequential(first(), abs), nn.Sequential(first(), nn.Relu()), {}, None),
        (
            nn.Sequential(nn.PoincareMLR(2, 2, logit_scale=3)),
            nn.PoincareMLR(2, 2),
            {},
            "logit_scale=3",
        ),
        (nn.PoincareFC(2, 2, name="a"), nn.PoincareMLR(2, 2, name="a"), {}, "saved as PoincareFC"),
        (
            nn.TransformerBlock(8, 4),
            nn.MultiheadAttention(8, 2),
            {"prefix": "self_attn."},
            "heads=4",
        ),
        (
            nn.TransformerBlock(8, 4),
            nn.TransformerBlock(8, 2, 32, kv_heads=2),
            {},
            r"saved with heads=4\. ",
        ),
        (nn.LayerNorm(2, st.Tensor([[1e-5]]).item()), nn.LayerNorm(2), {}, None),
        (
            nn.Sequential([nn.Relu() for _ in range(7)]),
            nn.Sequential([nn.Tanh() for _ in range(7)]),
            {},
            "and 3 more",
        ),
    ],
)
def test_layers_are_paired_by_their_weights_or_their_place(saved, own, options, said, tmp_path):
    saved.save(tmp_path / "model")
    if said is None:
        own.load(tmp_path / "model", **options)
        return
    before = [parameter.tolist() for parameter in own.parameters()]
    with pytest.raises(st.InvalidArgument, match=said):
        own.load(tmp_path / "model", **options)
    assert [parameter.tolist() for parameter in own.parameters()] == before


def test_without_strict_the_layers_may_differ_and_those_with_weights_get_a_warning(tmp_path):
    nn.Sequential(nn.LayerNorm(2), nn.Relu()).save(path := tmp_path / "model")
    assert nn.Sequential(nn.LayerNorm(2), nn.Tanh()).load(path, strict=False).missing == []
    with pytest.warns(st.ModelWarning, match="LayerNorm has eps=0.5"):
        nn.LayerNorm(2, 0.5).load(path, strict=False)


def test_an_opened_model_keeps_its_frozen_parameters_and_a_loaded_one_its_own(tmp_path):
    model, other = (nn.Sequential(first(), nn.Linear(2, 2)) for _ in range(2))
    model[0].weight.requires_grad_(False)
    model.save(path := tmp_path / "model")
    other.load(path)
    assert [p.requires_grad for p in nn.open(path).parameters()] == [False, True, True, True]
    assert all(p.requires_grad for p in other.parameters())


def test_a_checkpoint_is_opened_and_compared(tmp_path):
    def training(scale):
        model = nn.Sequential(nn.Linear(2, 2), projector(scale))
        return model, st.ModuleTrainer(optimizer=st.optim.Adam(model.parameters()))

    model, trainer = training(0.5)
    x = st.Tensor.randn(4, 2, seed=0)
    trainer.train_epoch(model, nn.MeanSquaredError(), [(x, x)])
    trainer.checkpoint(path := tmp_path / "run")
    assert nn.open(path)(x).tolist() == model(x).tolist()

    other, trainer = training(1.0)
    with pytest.raises(st.InvalidArgument, match=r"^\[resume\] .*saved with scale=0.5"):
        trainer.resume(path, other)


def with_description(path, description):
    """Writes the file again, with a valid checksum."""
    metadata = st.load_safetensors_header(path).metadata
    text = description if isinstance(description, str) else json.dumps(description)
    st.save_safetensors(st.load_safetensors(path), path, metadata | {"layers": text})
    return path


def as_of_version_14(model, path):
    """Saves a model without the settings that 0.14.0 did not have."""
    model.save(path)
    description = description_of(path)
    for layer in description["layers"]:
        layer.get("settings", {}).pop("flat", None)
        if layer["class"] == "Softmax":
            del layer["settings"]
    return with_description(path, description)


def test_layers_of_earlier_releases_return_each_sample_as_a_row(tmp_path):
    convolution, table = nn.Conv2d(2, 3, 2, input_shape=(3, 4, 2)), nn.Embedding(5, 3)
    for layer, x in (convolution, st.randn(4, 24)), (table, st.Tensor([[1, 2], [4, 0]])):
        model = nn.Sequential(layer, nn.Softmax())
        opened = nn.open(path := as_of_version_14(model, tmp_path / "model"))
        opened.save(tmp_path / "again")
        for other in opened, nn.open(tmp_path / "again"), pickle.loads(pickle.dumps(opened)):
            assert other(x).tolist() == layer(x).flatten(1).softmax(1).tolist()
        opened.load(path)


@pytest.mark.parametrize("reader", [nn.Softmax, lambda: st.PoincareBall().expmap0])
def test_a_map_that_was_saved_acting_on_whole_samples_is_refused(reader, tmp_path):
    for first, width in (nn.Conv2d(2, 3, 2, input_shape=(3, 4, 2)), 18), (nn.Embedding(5, 3), 6):
        model = nn.Sequential(first, nn.Relu(), reader(), nn.Linear(width, 2))
        with pytest.raises(st.InvalidArgument, match="was saved acting on whole samples"):
            model.load(as_of_version_14(model, tmp_path / "model"))

        # A head reads whole samples as before.
        model[2] = nn.Tanh()
        assert model.load(as_of_version_14(model, tmp_path / "model")).missing == []


def chain_of(length, width):
    links = (
        {"class": "Sequential", "parts": [[str(k), i] for k in range(width)]} for i in range(length)
    )
    return [{"class": "Relu"}, *links]


def changed(layer, **settings):
    return lambda layers: layers[layer]["settings"].update(settings)


@pytest.mark.parametrize(
    ("damage", "said"),
    [
        (
            changed(0, input_dim=2**20, output_dim=2**20),
            r"invalid Linear '0'.*\(1048576, 1048576\)",
        ),
        (changed(1, max_len=2**38), "invalid SinusoidalPositions '1'"),
        (changed(2, dim=2**39), "invalid PoincareBatchNorm '2'"),
        (changed(0, gain=-1), "gain"),
        (changed(0, bias=1), "Linear '0' with number instead of boolean"),
        (changed(0, bias=False), "tensors that are not its own"),
        (changed(0, init="ones"), "unknown option 'ones'"),
        (changed(0, dilation=2), "unknown setting 'dilation'"),
        (lambda layers: layers[0]["settings"].pop("gain"), "no 'gain'"),
        (
            lambda layers: layers[0].update({"class": "os.system"}),
            "class that this release does not",
        ),
        (lambda layers: layers[0].update(hook=1), "unexpected 'hook'"),
        (
            lambda layers: layers[0]["parameters"].update({"linear::bias": "b"}),
            "missing tensor 'b'",
        ),
        (lambda layers: layers[-1]["parts"].append(["3", 3]), "does not precede"),
        (lambda layers: layers[-1]["parts"].pop(), "parts that its model does not have"),
        (lambda layers: layers.clear(), "no layer"),
        (lambda layers: layers.__setitem__(slice(None), chain_of(60, 2)), "more than 20000 layers"),
        (lambda layers: layers.__setitem__(slice(None), chain_of(5000, 1)), "nested over 100 deep"),
    ],
)
def test_a_damaged_or_absurd_description_is_refused(damage, said, tmp_path):
    model = nn.Sequential(nn.Linear(2, 2), nn.SinusoidalPositions(4, 2), nn.PoincareBatchNorm(2))
    model.save(path := tmp_path / "model")
    description = description_of(path)
    damage(description["layers"])
    with pytest.raises(st.FormatError, match=rf"^\[open\] .*{said}"):
        nn.open(with_description(path, description))


def test_weights_load_only_without_strict_if_their_description_cannot_be_read(tmp_path):
    nn.Linear(2, 2).save(path := tmp_path / "model")
    for description, said in ("{", "syntax error"), ({"version": 2}, "needs a later release"):
        with pytest.raises(st.FormatError, match=said):
            nn.open(with_description(path, description))
        with pytest.raises(st.FormatError, match=f"{said}.*strict=False"):
            nn.Linear(2, 2).load(path)
        assert nn.Linear(2, 2).load(path, strict=False).missing == []


def test_collecting_the_object_of_a_part_leaves_the_model_whole(tmp_path):
    nn.Sequential(nn.Sequential(nn.Linear(2, 2))).save(tmp_path / "model")
    for model in nn.open(tmp_path / "model"), nn.TransformerBlock(4, 2):
        before = list(model.state_dict())
        cycle = [model.children()[0]]
        cycle.append(cycle)
        del cycle
        gc.collect()
        assert list(model.state_dict()) == before


def test_importing_all_names_keeps_the_built_in_open():
    source = "import io\nfrom spiraltorch.nn import *\nassert open is io.open"
    subprocess.run([sys.executable, "-c", source], check=True)
