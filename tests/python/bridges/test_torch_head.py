"""`HyperbolicHead`, the factor of the MLR layers, and what fine-tuning does to layers."""

import copy
import os
import pickle
import re
import subprocess
import sys

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn import functional  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn  # noqa: E402

os.environ.setdefault("USE_HUB_KERNELS", "0")
MODELS = [(Lorentz, nn.LorentzMLR), (PoincareBall, nn.PoincareMLR)]


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


@pytest.mark.parametrize(("kind", "mlr_kind"), MODELS)
@pytest.mark.parametrize("learnable", [False, True])
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
def test_the_head_is_clipping_an_mlr_and_a_factor(kind, mlr_kind, learnable, dtype):
    space = kind(-0.7, learnable=learnable)
    head = nn.HyperbolicHead(9, 5, manifold=space, max_norm=1.5).to(dtype)
    head.bias.detach().normal_(std=0.1)
    mlr = mlr_kind(9, 5, manifold=space)
    del mlr.offset
    unit = torch.as_tensor(-space.curvature).sqrt() * (1 if kind is Lorentz else 2)
    mlr.weight = head.weight
    mlr.offset = -(head.bias / 3 * unit / head.weight.norm(dim=1)).asinh() / unit
    sizes = torch.tensor([0.01, 0.3, 0.7, 2, 100], dtype=dtype)[:, None]
    x = (torch.randn(2, 5, 9, dtype=dtype) * sizes).requires_grad_()

    # The logit of a long vector of equal features, for the unit normal of a coordinate.
    clip, typical = nn.ClippedExpmap0(1.5, manifold=space), mlr_kind(9, 1, manifold=space).to(dtype)
    typical.weight.detach().copy_(torch.eye(1, 9))
    size = x.square().mean(-1, keepdim=True).sqrt().clamp_min(1)
    results = head(x), mlr(clip(x)) * size / typical(clip(torch.ones(9, dtype=dtype)))
    grad_output, leaves = torch.randn_like(results[0]), [x, *head.parameters()]
    found, expected = ([y, *torch.autograd.grad(y, leaves, grad_output)] for y in results)
    assert_close(found, expected, rtol=1e-3, atol=1e-4)


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall, geoopt.PoincareBall])
@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
@needs_compiler
def test_the_head_compiles(kind):
    head, x = nn.HyperbolicHead(4, 3, False, manifold=kind()), torch.randn(6, 4)
    assert_close(torch.compile(head, backend="aot_eager", fullgraph=True)(x), head(x))


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall, geoopt.PoincareBall])
def test_the_head_takes_what_a_linear_layer_takes(kind):
    head = nn.HyperbolicHead(4, 3, False, manifold=kind())
    assert [name for name, p in head.named_parameters() if p.requires_grad] == ["unclipped_weight"]
    for shape in ((4,), (0, 4), (2, 3, 4)):
        x = torch.zeros(shape, requires_grad=True)
        logits = head(x)
        assert torch.equal(logits, torch.zeros(*shape[:-1], 3))
        assert torch.autograd.grad(logits.sum(), x)[0].isfinite().all()

    x = torch.randn(6, 4)
    expected = head(x)
    with torch.autocast("cpu", torch.bfloat16):
        assert_close(head(x), expected)
    assert_close(head.bfloat16()(x.bfloat16()), expected, rtol=0.05, atol=0.05)
    assert head.to("meta")(x.to("meta")).shape == (6, 3)
    with pytest.raises(st.InvalidArgument, match="expected 4 Euclidean features"):
        head(torch.ones(5))


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
@pytest.mark.parametrize("size", [0.1, 1, 10])
@pytest.mark.parametrize("max_norm", [None, 1])
def test_the_head_learns_as_fast_as_a_linear_layer(kind, size, max_norm):
    datasets = pytest.importorskip("sklearn.datasets")
    x, y = map(torch.from_numpy, datasets.load_digits(return_X_y=True))
    x, batches, accuracies = x.float() * size / 8, torch.randint(1300, (150, 64)), []
    heads = nn.HyperbolicHead(64, 10, manifold=kind(), max_norm=max_norm), torch.nn.Linear(64, 10)
    for head in heads:
        optimizer = torch.optim.AdamW(head.parameters())
        for rows in batches:
            optimizer.zero_grad()
            functional.cross_entropy(head(x[rows]), y[rows]).backward()
            optimizer.step()
        accuracies.append((head(x[1300:]).argmax(1) == y[1300:]).float().mean())
    assert accuracies[0] > max(0.7, accuracies[1] - 0.02)


@pytest.mark.parametrize(
    ("size", "rate", "weight", "bias"),
    [(1, 1, 1, 0), (255, 0.1, 1, 0), (1, 0.1, 0, 0), (1, 0.1, 0, -2)],
)
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
def test_the_head_learns_at_high_rates_from_raw_pixels_and_from_zero(
    size, rate, weight, bias, dtype
):
    """On raw pixels, training amplifies rounding, which differs between processors. The accuracy
    at a given step scatters by 0.025, so the test averages over late steps and five starts."""
    datasets = pytest.importorskip("sklearn.datasets")
    x, y = map(torch.from_numpy, datasets.load_digits(return_X_y=True))
    x = x.to(dtype) * size / 16

    def late_accuracy(kind, batches):
        head, accuracies = kind(64, 10, dtype=dtype), []
        head.weight.detach().mul_(weight)
        head.bias.detach().fill_(bias)
        optimizer = torch.optim.SGD(head.parameters(), rate, momentum=0.9)
        for step, rows in enumerate(batches):
            optimizer.zero_grad()
            functional.cross_entropy(head(x[rows]), y[rows]).backward()
            optimizer.step()
            if step >= 200 and step % 5 == 0:
                accuracies.append((head(x[1300:]).argmax(1) == y[1300:]).float().mean())
        return torch.stack(accuracies).mean()

    gaps = [
        late_accuracy(torch.nn.Linear, batches) - late_accuracy(nn.HyperbolicHead, batches)
        for batches in torch.randint(1300, (5, 300, 64))
    ]
    assert torch.stack(gaps).mean() < 0.05


def test_an_assigned_bias_is_the_logit_of_zero_features():
    head = nn.HyperbolicHead(64, 2)
    head.bias = torch.nn.Parameter(torch.tensor([-0.3, 0.2]))
    assert_close(head(torch.zeros(64)), head.bias, rtol=0.01, atol=0)


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall, geoopt.PoincareBall])
@pytest.mark.parametrize("learnable", [False, True])
@pytest.mark.parametrize("size", [0.01, 1, 1e4])
def test_the_unclipped_head_has_the_logits_of_its_formula(kind, learnable, size):
    """Bdeir et al. (2024), for the point with the spatial coordinates x/3, times 3."""
    space = kind(0.7 if kind is geoopt.PoincareBall else -0.7, learnable=learnable)
    head = nn.HyperbolicHead(9, 5, manifold=space, max_norm=None)
    head.bias.detach().normal_()
    x = (torch.randn(2, 6, 9) * size).requires_grad_()

    root = torch.as_tensor(-space.curvature).double().sqrt()
    point, length = x.double() / 3 * root, head.weight.double().norm(dim=1)
    time, offset = (
        (1 + point.square().sum(-1, True)).sqrt(),
        -(head.bias / 3 * root / length).asinh(),
    )
    sine = point @ head.weight.double().T / length * offset.cosh() - time * offset.sinh()
    results = head(x), (3 * length * sine.asinh() / root).float()
    grad_output, leaves = (
        torch.randn(2, 6, 5),
        [x, *(p for p in head.parameters() if p.requires_grad)],
    )
    found, expected = ([y, *torch.autograd.grad(y, leaves, grad_output)] for y in results)
    assert_close(found, expected, rtol=1e-3, atol=1e-4)


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
def test_the_unclipped_head_sees_the_length_of_its_features(kind):
    x = torch.rand(2000, 64) * torch.rand(2000, 1) * 1.6
    y, accuracies = (x.mean(1) > 0.4).long(), []
    for head in (nn.HyperbolicHead(64, 2, manifold=kind(), max_norm=None), torch.nn.Linear(64, 2)):
        optimizer = torch.optim.AdamW(head.parameters(), 0.1)
        for _ in range(100):
            optimizer.zero_grad()
            functional.cross_entropy(head(x[:1000]), y[:1000]).backward()
            optimizer.step()
        accuracies.append((head(x[1000:]).argmax(1) == y[1000:]).float().mean())
    assert accuracies[0] > max(0.9, accuracies[1] - 0.02)


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("bias", [False, True])
@pytest.mark.parametrize("max_norms", [(1.0, None), (None, 1.0)])
def test_a_head_refuses_the_weights_of_the_other_kind(strict, bias, max_norms):
    head, other = (nn.HyperbolicHead(4, 3, bias, max_norm=max_norm) for max_norm in max_norms)
    for parameter in other.parameters():
        parameter.detach().normal_()
    before = copy.deepcopy(head.state_dict())
    with pytest.raises(RuntimeError, match="make it with max_norm"):
        head.load_state_dict(other.state_dict(), strict=strict)
    assert_close(head.state_dict(), before, rtol=0, atol=0)


@pytest.mark.parametrize(("made", "assigned"), [(1.0, None), (None, 1.0)])
def test_a_head_keeps_its_kind(made, assigned):
    head = nn.HyperbolicHead(4, 3, max_norm=made)
    with pytest.raises(ValueError, match="make a new head"):
        head.max_norm = assigned
    assert head.max_norm == made


def test_the_unclipped_head_has_a_weight_under_another_key():
    head, x = nn.HyperbolicHead(4, 3, max_norm=None), torch.randn(5, 4)
    head.weight = torch.nn.Parameter(torch.randn(3, 4))
    assert list(dict(head.named_parameters())) == ["unclipped_weight", "bias"]
    assert head.weight is next(head.parameters())
    with torch.device("meta"):
        loaded = nn.HyperbolicHead(4, 3, max_norm=None)
    loaded.load_state_dict(head.state_dict(), assign=True)
    for copied in (loaded, pickle.loads(pickle.dumps(head))):
        assert torch.equal(copied(x), head(x))


@pytest.mark.parametrize(("kind", "mlr_kind"), MODELS)
def test_logit_scale_multiplies_the_logits_and_not_the_first_ones(kind, mlr_kind):
    x, layers = nn.ClippedExpmap0(manifold=kind())(torch.randn(6, 4)), []
    for scale in (1, 10):
        torch.manual_seed(1)
        layers.append(mlr_kind(4, 3, logit_scale=scale))
    plain, scaled = layers
    assert_close(scaled(x), plain(x))
    scaled.load_state_dict(plain.state_dict())
    assert_close(scaled(x), 10 * plain(x))
    with pytest.raises(st.InvalidArgument, match="logit_scale: got 0"):
        mlr_kind(4, 3, logit_scale=0)


@pytest.mark.parametrize("convert", [lambda m: m, torch.nn.SyncBatchNorm.convert_sync_batchnorm])
def test_the_loop_that_freezes_batch_norms_freezes_ours(convert):
    layer, x = convert(nn.LorentzBatchNorm(4)), nn.add_time(torch.randn(9, 4) + 3)
    expected = copy.deepcopy(layer).eval()(x)
    for module in layer.modules():
        if isinstance(module, torch.nn.modules.batchnorm._BatchNorm):
            module.eval()
    assert torch.equal(layer(x), expected)
    assert not layer.running_mean.any()
    layer.train()(x)
    assert layer.running_mean.all()


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall, geoopt.Lorentz, geoopt.PoincareBall])
def test_an_empty_batch_gives_a_learnable_curvature_the_gradient_0(kind):
    space, x = kind(learnable=True), torch.zeros(0, 3, requires_grad=True)
    clip = nn.ClippedExpmap0(manifold=space)
    for result in (space.dist(x, x), space.expmap0(x), space.expmap0(x.detach()), clip(x)):
        assert torch.autograd.grad(result.sum(), list(space.parameters()))[0] == 0


def test_a_pretrained_table_takes_a_manifold():
    table = nn.LorentzEmbedding.from_pretrained(torch.tensor([[4.0]]), manifold=Lorentz(-1 / 9))
    assert_close(table(torch.tensor(0)), torch.tensor([5.0, 4.0]))


def test_lora_adapts_the_weights_of_lorentz_linear_layers():
    peft = pytest.importorskip("peft")
    model = torch.nn.Sequential(nn.LorentzTransformerEncoderLayer(8, 2, 16, 0.0))
    x = nn.add_time(torch.randn(2, 5, 8))
    before = model(x)
    settings = peft.LoraConfig(
        target_modules=["q_proj", "v_proj"], target_parameters=["linear1.weight", "linear2.weight"]
    )
    adapted = peft.get_peft_model(model, settings)
    assert_close(adapted(x), before)
    adapted(x).sin().sum().backward()
    gradients = [p.grad for name, p in adapted.named_parameters() if "lora_B" in name]
    assert [gradient.any() for gradient in gradients] == [True] * 4

    torch.optim.SGD(adapted.parameters(), 0.1).step()
    after = adapted(x)
    assert_close(adapted.merge_and_unload()(x), after, rtol=1e-4, atol=1e-4)


@pytest.mark.tier("deployment")
def test_the_example_fine_tunes_saves_loads_and_serves(root, tmp_path):
    transformers = pytest.importorskip("transformers")
    for package in ("accelerate", "onnxruntime", "onnxscript"):
        pytest.importorskip(package)
    names = (root / "examples" / "products.csv").read_text(encoding="utf-8").lower()
    words = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", *sorted(set(re.findall(r"\w+", names)))]
    (tmp_path / "vocab.txt").write_text("\n".join(words), encoding="utf-8")
    sizes = {"hidden_size": 128, "intermediate_size": 32, "num_attention_heads": 2}
    config = transformers.BertConfig(vocab_size=len(words), num_hidden_layers=1, **sizes)
    transformers.BertModel(config).save_pretrained(tmp_path)

    command = [sys.executable, root / "examples" / "hyperbolic_head.py", "--encoder", tmp_path]
    command += ["--epochs", "3"]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=600)
    losses = dict(re.findall(r"(\w+): accuracy .*, loss ([\d.]+)", done.stdout))
    assert list(losses) == ["hyperbolic", "linear"], done.stderr
    assert max(map(float, losses.values())) < 3.95  # uniform predictions of 55 classes have 4.007
    served = re.search(r"ONNX Runtime: accuracy (\S+), logits within (\S+) of", done.stdout)
    assert served, done.stderr
    assert f"hyperbolic: accuracy {served[1]} " in done.stdout.replace(",", " ")
    assert float(served[2]) < 1e-4


@pytest.mark.parametrize("kind", [nn.LorentzMLR, nn.PoincareMLR])
@pytest.mark.parametrize("own", [10.0, torch.nn.Parameter(torch.tensor(2.0))])
def test_an_attribute_logit_scale_belongs_to_the_user(kind, own):
    layer = kind(4, 3)
    x = nn.ClippedExpmap0(manifold=layer.manifold)(torch.randn(5, 4))
    before = layer(x)
    layer.logit_scale = own
    assert layer.logit_scale is own
    assert_close(layer(x), before)
