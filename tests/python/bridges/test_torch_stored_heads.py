"""Heads and batch norms that version 0.14.0 stored keep their results, whatever loads them."""

import copy
import os
import pickle

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn.utils import parametrizations, prune  # noqa: E402
from torch.testing import assert_close  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn  # noqa: E402

os.environ.setdefault("USE_HUB_KERNELS", "0")

FEATURES = torch.linspace(-3, 4, 20).view(5, 4)
OFFSET = torch.tensor([-3.0, 0.5, 2.0])


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def logits_with_offset(weight, kappa, offset=OFFSET):
    """Bdeir et al. (2024), for the point with the spatial coordinates x/2, times 2."""
    point, distance = FEATURES / 2 * kappa**0.5, offset / 2 * kappa**0.5
    time, length = (1 + point.square().sum(-1, True)).sqrt(), weight.norm(dim=1)
    sine = point @ weight.T / length * distance.cosh() - time * distance.sinh()
    return 2 * length * sine.asinh() / kappa**0.5


def with_offset(state, prefix=""):
    return {key: x for key, x in state.items() if key != f"{prefix}bias"} | {
        f"{prefix}offset": OFFSET
    }


SPACES = {
    "fixed": lambda kappa: Lorentz(-kappa),
    "learnable": lambda kappa: PoincareBall(-kappa, learnable=True),
    "geoopt": geoopt.PoincareBall,
}


@pytest.mark.parametrize(("assign", "device"), [(False, "cpu"), (True, "cpu"), (True, "meta")])
@pytest.mark.parametrize("space", SPACES)
def test_an_offset_becomes_a_bias_at_the_stored_curvature(space, assign, device):
    saved = nn.HyperbolicHead(4, 3, manifold=SPACES[space](3.0))
    with torch.device(device):
        head = nn.HyperbolicHead(4, 3, manifold=SPACES[space](1.0))
    state = with_offset(saved.state_dict())
    before = copy.deepcopy(state)
    head.load_state_dict(state, assign=assign)
    assert head.state_dict().keys() == saved.state_dict().keys()
    assert_close(head(FEATURES), logits_with_offset(saved.weight, 3.0))
    assert_close(state, before, rtol=0, atol=0)


def test_the_curvature_may_be_stored_under_a_later_name():
    def model(space):
        return torch.nn.ModuleList([nn.HyperbolicHead(4, 3, manifold=space), space])

    saved, loaded = model(Lorentz(-3.0)), model(Lorentz())
    state = with_offset(saved.state_dict(), "0.")
    del state["0.manifold.fixed_curvature"]
    loaded.load_state_dict(state)
    assert_close(loaded[0](FEATURES), logits_with_offset(saved[0].weight, 3.0))


@pytest.mark.parametrize(
    "change",
    [lambda *weight: prune.random_unstructured(*weight, 2), parametrizations.weight_norm],
    ids=["pruned", "normalised"],
)
def test_an_offset_waits_for_a_computed_weight(change):
    saved, head, again = (nn.HyperbolicHead(4, 3) for _ in range(3))
    for each in saved, head, again:
        change(each, "unclipped_weight")
    head.load_state_dict(with_offset(saved.state_dict()))
    again.load_state_dict(head.state_dict())
    for each in head, again:
        assert_close(each(FEATURES), logits_with_offset(saved.weight, 1.0))


def test_an_offset_may_come_before_its_weight_in_separate_loads():
    saved = nn.HyperbolicHead(4, 3, manifold=Lorentz(-3.0))
    with torch.device("meta"):
        head = nn.HyperbolicHead(4, 3)
    for key, x in sorted(with_offset(saved.state_dict()).items()):
        head.load_state_dict({key: x}, strict=False, assign=True)
    assert head.state_dict().keys() == saved.state_dict().keys()
    assert_close(head(FEATURES), logits_with_offset(saved.weight, 3.0))


def test_a_head_has_no_offset_to_read_or_assign():
    for head in nn.HyperbolicHead(4, 3), nn.HyperbolicMLR(4, 3):
        assert not hasattr(head, "offset")
        with pytest.raises(AttributeError, match="assign its bias"):
            head.offset = torch.nn.Parameter(OFFSET)


# Optimisers


def stepped(optimizer, logits):
    optimizer.zero_grad()
    logits.sin().sum().backward()
    optimizer.step()
    return optimizer


def resumed(rule, **options):
    """Returns a head and its optimiser, after loading those of a step with offsets."""
    head = nn.HyperbolicHead(4, 3)
    weight, offset = (x.detach().clone().requires_grad_() for x in (head.weight, OFFSET))
    former = stepped(rule([weight, offset], lr=0, **options), logits_with_offset(weight, 1, offset))
    optimizer = rule(head.parameters(), lr=0, **options)
    optimizer.load_state_dict(former.state_dict())
    head.load_state_dict(with_offset(head.state_dict()))
    return head, optimizer


@pytest.mark.parametrize(
    ("rule", "options"),
    [
        (torch.optim.SGD, {"momentum": 0.9}),
        (torch.optim.AdamW, {"amsgrad": True}),
        (torch.optim.RMSprop, {"centered": True}),
        (torch.optim.Adagrad, {}),
    ],
)
def test_the_state_of_an_offset_becomes_that_of_a_bias(rule, options):
    head, optimizer = resumed(rule, **options)
    twin = copy.deepcopy(head)
    expected = stepped(rule(twin.parameters(), lr=0, **options), twin(FEATURES))
    for _ in range(2):
        stepped(optimizer, head(FEATURES)), stepped(expected, twin(FEATURES))
    assert_close(optimizer.state[head.bias], expected.state[twin.bias], rtol=1e-4, atol=1e-6)


def test_a_state_that_cannot_be_converted_is_refused():
    head, optimizer = resumed(torch.optim.Adadelta)
    with pytest.raises(st.Unsupported, match="'acc_delta' for it cannot be converted"):
        stepped(optimizer, head(FEATURES))
    optimizer.state.pop(head.bias)
    assert stepped(optimizer, head(FEATURES)).state[head.bias]["step"] == 1


# Batch norms


def norm_and_points(**options):
    layer = nn.HyperbolicBatchNorm(4, manifold=Lorentz(), **options)
    return layer, nn.add_time(FEATURES / 1000)


def normalized(eps):
    """The spatial coordinates in training. Their variance is of the size of an absolute `eps`."""
    return torch.nn.functional.batch_norm(FEATURES / 1000, None, None, training=True, eps=eps) / 8


@pytest.mark.parametrize("options", [{}, {"affine": False, "track_running_stats": False}], ids=str)
def test_a_batch_norm_without_the_mark_keeps_its_absolute_eps(options):
    (layer, x), (again, _) = norm_and_points(**options), norm_and_points(**options)
    average, marked = torch.optim.swa_utils.AveragedModel(layer), copy.deepcopy(layer.state_dict())
    layer.load_state_dict({key: y for key, y in marked.items() if key != "eps_in_units"})
    again.load_state_dict(layer.state_dict())
    average.update_parameters(layer)
    for each in layer, again, average, pickle.loads(pickle.dumps(layer)):
        assert_close(each(x)[:, 1:], normalized(1e-5))

    layer.load_state_dict(marked)
    layer.load_state_dict({}, strict=False)
    again.reset_parameters()
    for each in layer, again:
        assert_close(each(x)[:, 1:], normalized(1e-5 / 64))


# Hugging Face's transformers


@pytest.fixture
def reload(tmp_path):
    """Saves a state, and loads it into the modules that `make` gives. Also returns missing keys."""
    transformers = pytest.importorskip("transformers")
    safetensors = pytest.importorskip("safetensors.torch")

    def call(state, make, tied=None, **options):
        class Model(transformers.PreTrainedModel):
            config_class, _tied_weights_keys = transformers.PretrainedConfig, tied

            def __init__(self, config):
                super().__init__(config)
                self.ours = make()
                self.post_init()

        transformers.PretrainedConfig(tie_word_embeddings=bool(tied)).save_pretrained(tmp_path)
        tensors = {f"ours.{key}": x.clone() for key, x in state.items()}
        safetensors.save_file(tensors, tmp_path / "model.safetensors", {"format": "pt"})
        options["dtype"] = torch.float32
        model, report = Model.from_pretrained(tmp_path, output_loading_info=True, **options)
        return model.ours, set(report["missing_keys"])

    return call


@pytest.mark.parametrize("space", SPACES)
def test_from_pretrained_converts_an_offset(reload, space):
    def make(kappa=1.0):
        return torch.nn.Sequential(nn.HyperbolicHead(4, 3, manifold=SPACES[space](kappa)))

    saved = make(3.0)
    loaded, _ = reload(with_offset(saved.state_dict(), "0."), make)
    assert loaded.state_dict().keys() == saved.state_dict().keys()
    assert not hasattr(loaded[0], "offset")
    again, missing = reload(loaded.state_dict(), make)
    assert not missing
    for model in loaded, again:
        assert_close(model(FEATURES), logits_with_offset(saved[0].weight, 3.0))


def test_from_pretrained_converts_the_offset_of_a_tied_head(reload):
    def make():
        return torch.nn.Sequential(torch.nn.Embedding(3, 4), nn.HyperbolicHead(4, 3))

    state = {"0.weight": torch.randn(3, 4), "1.offset": OFFSET}
    loaded, _ = reload(state, make, {"ours.1.unclipped_weight": "ours.0.weight"})
    assert_close(loaded[1](FEATURES), logits_with_offset(state["0.weight"], 1.0))


@pytest.mark.parametrize("bias", [False, True])
@pytest.mark.parametrize(("stored", "made"), [(1, None), (None, 1)])
def test_from_pretrained_refuses_a_head_of_the_other_kind(reload, bias, stored, made):
    state = nn.HyperbolicHead(4, 3, bias, max_norm=stored).state_dict()
    with pytest.raises(st.InvalidArgument, match=f"make it with max_norm={stored}"):
        reload(state, lambda: nn.HyperbolicHead(4, 3, bias, max_norm=made))


@pytest.mark.parametrize(
    "former", [lambda: torch.nn.Linear(4, 3), lambda: nn.HyperbolicHead(4, 7)], ids=["Linear", "7"]
)
def test_from_pretrained_puts_a_new_head_in_the_place_of_another(reload, former):
    state = former().state_dict()
    head, _ = reload(state, lambda: nn.HyperbolicHead(4, 3), ignore_mismatched_sizes=True)
    assert 0 < head.weight.abs().max() <= 0.5
    assert head(FEATURES).isfinite().all()


def test_from_pretrained_finds_the_unit_of_eps(reload):
    layer, x = norm_and_points()
    marked = layer.state_dict()
    unmarked = {key: y for key, y in marked.items() if key != "eps_in_units"}
    for state, eps in (marked, 1e-5 / 64), (unmarked, 1e-5), ({}, 1e-5 / 64):
        loaded, _ = reload(state | {"other": OFFSET}, lambda: norm_and_points()[0])
        assert_close(loaded.norm.running_var, torch.full((4,), 1 / 64))
        assert_close(loaded.train()(x)[:, 1:], normalized(eps))


@pytest.mark.parametrize("space", SPACES)
def test_from_pretrained_refuses_two_curvatures_for_one_manifold(reload, space):
    state = torch.nn.ModuleList(map(SPACES[space], (1.0, 3.0))).state_dict()
    with pytest.raises(st.InvalidArgument, match="separate manifolds"):
        reload(state, lambda: torch.nn.ModuleList([SPACES[space](1.0)] * 2))


def test_from_pretrained_refuses_the_rows_of_other_names(reload):
    saved, other = (
        st.HierarchyEmbedding.from_points(names, [[0.0, 0.1], [0.5, 0.0]], "poincare")
        for names in (["a", "b"], ["b", "a"])
    )
    state = saved.to_torch().state_dict()
    loaded, _ = reload(state, saved.to_torch)
    assert torch.equal(loaded.weight, state["weight"])
    assert loaded.weight.manifold is loaded.manifold
    with pytest.raises(st.InvalidArgument, match="other names"):
        reload(state, other.to_torch)


@pytest.mark.parametrize("loader", ["peft", "transformers"])
@pytest.mark.filterwarnings("ignore:Could not find a config file")
def test_an_adapter_converts_the_offset_of_its_head(tmp_path, loader):
    peft, hf = pytest.importorskip("peft"), pytest.importorskip("transformers", minversion="5")
    safetensors = pytest.importorskip("safetensors.torch")

    class Model(hf.PreTrainedModel):
        config_class = hf.PretrainedConfig

        def __init__(self, config):
            super().__init__(config)
            self.body = torch.nn.Linear(4, 4)
            self.head = nn.HyperbolicHead(4, 3, manifold=Lorentz(-3.0))
            self.post_init()

    config = peft.LoraConfig(target_modules=["body"], modules_to_save=["head"])
    saved = peft.get_peft_model(Model(hf.PretrainedConfig()), config)
    saved.save_pretrained(tmp_path)
    file = tmp_path / "adapter_model.safetensors"
    state = {key: x.clone() for key, x in safetensors.load_file(file).items()}
    safetensors.save_file(with_offset(state, "base_model.model.head."), file)

    model = Model(hf.PretrainedConfig())
    if loader == "peft":
        model = peft.PeftModel.from_pretrained(model, tmp_path)
    else:
        assert not model.load_adapter(str(tmp_path)).missing_keys
    assert_close(model.head(FEATURES), logits_with_offset(saved.head.weight, 3.0))
