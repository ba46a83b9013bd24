"""Frozen models, and hyperbolic adapters inside them."""

import copy
import gc
import math
import operator
import weakref

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

DIM = 8


def projectors(scale, curvature=-1.0):
    ball = st.OpenTopos(curvature), st.LanguageWaveEncoder(curvature, 0.5)
    return [nn.ZSpaceProjector(*ball, scale, inverse=inverse) for inverse in (False, True)]


def make_adapter():
    there, back = projectors(DIM**-0.5)
    ends = nn.RMSNorm(DIM), nn.Linear(DIM, DIM, init="zeros")
    return nn.Residual(nn.Sequential(ends[0], there, nn.PoincareLinear(DIM, DIM), back, ends[1]))


class Own(nn.Module):
    def __init__(self):
        super().__init__()
        self.scale = nn.Parameter(st.Tensor.ones(1, DIM))
        self.layers = nn.ModuleList([nn.Linear(DIM, DIM), nn.LearnableBall()])


@pytest.mark.parametrize("make", [Own, make_adapter, lambda: nn.TransformerBlock(DIM, 2)])
def test_requires_grad_reaches_every_parameter_and_returns_the_module(make):
    module = make()
    assert module.requires_grad_(False) is module
    assert {p.requires_grad for p in module.parameters()} == {False}
    assert {p.requires_grad for p in module.requires_grad_().parameters()} == {True}
    module.requires_grad_(requires_grad=False)
    assert not module.parameters()[0].requires_grad


def test_an_adapter_starts_as_the_model_trains_alone_and_resumes_from_its_own_file(tmp_path):
    before, after = (nn.Linear(DIM, DIM, gain=1e3).requires_grad_(False) for _ in range(2))
    x, frozen = st.Tensor.randn(5, DIM), before.weight.tolist()

    def start():
        adapter = make_adapter()
        return adapter, st.ModuleTrainer(optimizer=optim.AdamW(adapter.parameters()))

    def train(adapter, trainer):
        nn.MeanSquaredError()(after(adapter(before(x))), x).backward()
        trainer.apply_step(adapter)
        return after(adapter(before(x))).tolist()

    adapter, trainer = start()
    assert after(adapter(before(x))).tolist() == after(before(x)).tolist()
    assert train(adapter, trainer) != after(before(x)).tolist()
    assert (before.weight.tolist(), after.weight.grad) == (frozen, None)

    trainer.checkpoint(tmp_path / "run", adapter)
    resumed, other = start()
    other.resume(tmp_path / "run", resumed)
    assert train(resumed, other) == train(adapter, trainer)


@pytest.mark.parametrize(("scale", "curvature"), [(1.0, -1.0), (0.05, -1.0), (0.5, -4.0)])
def test_an_inverse_projector_warns_once_of_rows_that_were_clipped(scale, curvature):
    """The ball ends at tanh(√κ·scale·‖x‖) = 1 − 10⁻⁵."""
    longest = math.atanh(1 - 1e-5) / math.sqrt(-curvature) / scale
    there, back = projectors(scale, curvature)
    rows = st.Tensor.randn(50, 576, seed=0)
    rows = rows / rows.norm(dim=1, keepdim=True) * longest
    assert back(there(0.97 * rows)).allclose(0.97 * rows, rtol=1e-2)

    mixed = st.Tensor.cat_rows([0.5 * rows[:2], 1.01 * rows, 100 * rows])
    message = f"some rows .* scale={scale:g}, .* longer than {str(longest)[:4]}"
    with pytest.warns(RuntimeWarning, match=message) as seen:
        for _ in range(2):
            back(there(mixed))
    assert len({str(one.message) for one in seen}) == 1


class Doubled(nn.Module):
    def __init__(self, base):
        super().__init__()
        self.base = base

    def forward(self, x):
        return 2 * self.base(x)


@pytest.mark.parametrize(
    ("path", "options"),
    [
        *(
            (path, {})
            for path in ("self_attn.in_proj", "self_attn.out_proj", "linear1", "linear2", "norm1")
        ),
        *((f"feed_forward.{name}_proj", {"gated": True}) for name in ("gate", "up", "down")),
    ],
)
def test_a_replaced_part_computes_and_is_stored(path, options, tmp_path):
    block, x = nn.TransformerBlock(DIM, 2, **options), st.randn(2, 5, DIM)
    twin = copy.deepcopy(block)
    with st.no_grad():
        for parameter in operator.attrgetter(path)(twin).parameters():
            parameter *= 2

    owner, _, name = path.rpartition(".")
    layer = getattr(block, owner) if owner else block
    setattr(layer, name, Doubled(getattr(layer, name)))
    block.save(tmp_path / "block", example=x)
    for model in (block, copy.deepcopy(block), nn.open(tmp_path / "block")):
        assert model(x).detach().allclose(twin(x).detach(), atol=1e-5)


def test_a_cycle_through_a_replaced_inner_part_is_collected():
    block = nn.TransformerBlock(DIM, 2)
    block.self_attn.in_proj = Doubled(block.self_attn.in_proj)
    block.self_attn.in_proj.owners = [block]
    alive = weakref.ref(block.self_attn.in_proj)

    # A handle of the layer between them keeps the part whole.
    attention = block.self_attn
    del block
    gc.collect()
    assert attention(st.randn(1, 3, DIM)).shape == (1, 3, DIM)

    del attention
    gc.collect()
    assert alive() is None


def test_cross_attention_uses_a_replaced_projection():
    layer = nn.MultiheadAttention(DIM, 2, batch_first=True)
    query, memory = st.randn(2, 3, DIM), st.randn(2, 4, DIM)
    expected = layer(query, memory, memory)[0].detach()
    layer.in_proj = nn.Sequential(layer.in_proj)
    assert layer(query, memory, memory)[0].detach().allclose(expected, atol=1e-6)


def test_a_part_of_another_size_is_refused():
    block = nn.TransformerBlock(DIM, 2)
    block.linear2 = nn.Linear(4 * DIM, 1)
    with pytest.raises(st.InvalidArgument, match=rf"expected \(3, {DIM}\)"):
        block(st.randn(3, DIM), lengths=3)
    assert not hasattr(block, "feed_forward")


def test_a_sequential_that_is_the_only_layer_stays_one_layer():
    body = nn.Sequential(nn.Linear(4, 4), nn.ReLU(), nn.Linear(4, 4))
    model = nn.Sequential(body).append(nn.Linear(4, 2))
    model[0].requires_grad_(False)
    assert sum(p.numel() for p in model.parameters() if p.requires_grad) == 4 * 2 + 2

    assert len(nn.ModuleList(body)) == len(nn.Sequential(nn.ModuleList(body))) == 3
