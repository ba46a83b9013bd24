"""Whole models of spiraltorch.torch.nn: their defaults train, and PyTorch's tools take them."""

import copy
import math
import pickle
import runpy

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn import functional  # noqa: E402
from torch_nn_cases import LAYERS, around, case_of, relative_error, spread  # noqa: E402

from spiraltorch.torch import Lorentz, nn  # noqa: E402

assert_close = torch.testing.assert_close


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def points(*shape, manifold=None):
    return nn.add_time(torch.randn(shape), manifold)


def block(**options):
    return nn.LorentzTransformerEncoderLayer(8, 2, 16, 0.0, **options)


def test_twelve_default_blocks_learn_digits(root):
    pytest.importorskip("sklearn")
    bench = runpy.run_path(root / "bench/pytorch/bench_torch_depth.py")
    model = bench["Transformer"](False, 10, is_hyperbolic=True, depth=12, norm_first=False)
    accuracy, _ = bench["train"](model, bench["digits"](), 0.003, steps=60)
    assert accuracy > 0.7  # chance is 0.1


@pytest.mark.parametrize("norm_first", [False, True])
@pytest.mark.parametrize("hidden", [64, 256])
def test_twelve_new_blocks_keep_tokens_apart(norm_first, hidden):
    x = points(2, 32, 64)
    for _ in range(12):
        x = nn.LorentzTransformerEncoderLayer(64, 4, hidden, 0.0, norm_first=norm_first)(x).detach()
    unit = functional.normalize(functional.layer_norm(x[..., 1:], (64,)), dim=-1)
    assert (unit @ unit.mT).mean() < 0.5  # PyTorch's blocks have 0.3 to 0.4


@pytest.mark.parametrize("kind", [nn.PoincareFC, nn.LorentzLinear])
def test_twelve_new_square_layers_pass_their_input_on(kind):
    x, model = torch.randn(8, 32) / 16, torch.nn.Sequential(*(kind(32, 32) for _ in range(12)))
    found = model(x) if kind is nn.PoincareFC else model(nn.add_time(x))[:, 1:]
    assert functional.cosine_similarity(found, x).min() > 0.9
    assert 0.5 < found.norm() / x.norm() < 2


@pytest.mark.parametrize("name", ["lorentz_mlr", "poincare_mlr", "poincare_fc", "residual"])
def test_a_step_from_weights_of_zero_lowers_the_loss(name):
    case = case_of(name, device="cpu")
    torch.nn.init.zeros_(case.layer.weight)
    labels = torch.arange(6) % 3
    before = functional.cross_entropy(case(*case.inputs), labels)
    before.backward()
    assert case.layer.weight.grad.abs().max() > 1e-3
    case.layer.weight.data -= 0.01 * case.layer.weight.grad
    assert name == "residual" or functional.cross_entropy(case(*case.inputs), labels) < before


def test_a_temperature_beyond_its_bound_has_the_gradient_of_the_bound():
    loss, x, y = nn.HyperbolicContrastiveLoss(learn_temperature=True), points(4, 3), points(4, 3)
    loss.logit_scale.data.fill_(5.0)
    loss(x, y, torch.arange(4)).backward()
    bound = torch.tensor(math.log(100), requires_grad=True)
    functional.cross_entropy(Lorentz().dist_matrix(x, y) * -bound.exp(), torch.arange(4)).backward()
    assert_close(loss.logit_scale.grad, bound.grad)


def test_ignored_targets_do_not_count():
    x, y, target = points(4, 4), points(6, 4), torch.tensor([0, 1, -100, -100])
    loss = nn.HyperbolicContrastiveLoss()
    assert_close(loss(x, y, target), loss(x[:2], y, target[:2]))


@pytest.mark.parametrize("norm_first", [False, True])
@pytest.mark.parametrize("learnable", [False, True])
def test_a_block_calls_parts_with_hooks_and_gives_the_same_result(norm_first, learnable):
    layer = block(norm_first=norm_first, manifold=Lorentz(-0.5, learnable=learnable)).double()
    x, calls = nn.add_time(torch.randn(2, 3, 8).double(), layer.manifold).detach(), []

    def outcome():
        result = layer(x, is_causal=True)
        return result, torch.autograd.grad(result.sin().sum(), list(layer.parameters()))

    expected = outcome()
    layer.linear1.register_forward_hook(lambda *_: calls.append(1))
    assert_close(outcome(), expected)
    assert calls == [1]


@pytest.mark.parametrize("norm_first", [False, True])
def test_the_keys_of_a_state_choose_between_sums_and_centroids(norm_first):
    new, x = block(norm_first=norm_first), points(2, 3, 8)
    old = copy.deepcopy(new)
    old.residual1, old.residual2 = nn.LorentzResidual(), nn.LorentzResidual()
    loaded = block(norm_first=norm_first)
    for source in (old, new):
        with pytest.warns(UserWarning, match="Load it also into existing copies"):
            loaded.load_state_dict(dict(source.state_dict()))  # without metadata
        assert list(loaded.state_dict()) == list(source.state_dict())
        assert torch.equal(loaded(x), source(x))
        assert torch.equal(pickle.loads(pickle.dumps(loaded))(x), source(x))

    with pytest.warns(UserWarning, match="centroid"):
        loaded.load_state_dict(new.state_dict() | old.state_dict())
    assert torch.equal(loaded(x), old(x))
    new.residual1.weight = weight = torch.nn.Parameter(torch.ones(()))
    assert dict(new.named_parameters())["residual1.sum_weight"] is weight


def test_safetensors_stores_a_shared_learnable_curvature():
    files = pytest.importorskip("safetensors.torch")
    saved, loaded = (block(manifold=Lorentz(c, learnable=True)) for c in (-2.0, -1.0))
    state = files.load(files.save(saved.state_dict()))
    loaded.load_state_dict(state)
    x = points(2, 3, 8, manifold=saved.manifold)
    assert torch.equal(loaded(x), saved(x))

    # `save_model` kept one key of a shared parameter. Without any, the state is incomplete.
    state = {key: value for key, value in state.items() if ".manifold." not in key}
    loaded.load_state_dict(state)
    del state["manifold.log_curvature"]
    with pytest.raises(RuntimeError, match="log_curvature"):
        loaded.load_state_dict(state)


def test_distributed_checkpoints_restore_a_fixed_curvature():
    from torch.distributed.checkpoint import state_dict

    saved, loaded = block(manifold=Lorentz(-2.0)), block()
    state_dict.set_model_state_dict(loaded, state_dict.get_model_state_dict(saved))
    x = points(2, 3, 8, manifold=saved.manifold)
    assert torch.equal(saved(x), loaded(x))


def test_a_model_from_the_meta_device_is_initialised():
    with torch.device("meta"):
        shared = {"manifold": Lorentz(-2.0, learnable=True)}
        model = torch.nn.Sequential(
            nn.LorentzEmbedding(5, 8, **shared),
            nn.LorentzConv1d(8, 8, 2, **shared),
            nn.LorentzBatchNorm(8, **shared),
            block(**shared),
        )
        assert model(torch.zeros(2, 4, dtype=torch.int64)).shape == (2, 3, 9)
        model.append(nn.HyperbolicContrastiveLoss(0.5, learn_temperature=True, **shared))
    assert "Lorentz(...)" in repr(model)
    model.to_empty(device="cpu")
    for value in (*model.parameters(), *model.buffers()):
        value.data.fill_(math.nan)
    for module in model.modules():
        getattr(module, "reset_parameters", lambda: None)()
    assert all(value.isfinite().all() for value in model.state_dict().values())
    assert_close(shared["manifold"].curvature, torch.tensor(-2.0))
    assert_close(model[-1].logit_scale.exp(), torch.tensor(2.0))


@pytest.mark.parametrize("side", ["left", "right"])
def test_masked_padding_may_be_zero(side):
    short, layer = points(3, 8), block()
    x = functional.pad(short, (0, 0, 2, 0) if side == "left" else (0, 0, 0, 2))
    is_token = x[:, 0] > 0
    assert_close(layer(x, src_key_padding_mask=~is_token)[is_token], layer(short))
    assert_close(nn.lorentz_centroid(x, is_token), nn.lorentz_centroid(short))


@pytest.mark.parametrize("name", LAYERS)
def test_results_can_be_changed_in_place(name):
    case = case_of(name)
    inputs = [x.requires_grad_() for x in case.inputs]
    expected = torch.autograd.grad((case(*inputs) * 2).sum(), inputs)
    assert_close(torch.autograd.grad(case(*inputs).mul_(2).sum(), inputs), expected)


@pytest.mark.parametrize("name", LAYERS)
def test_a_nan_that_goes_in_comes_out(name):
    case = case_of(name)
    for spoiled in range(len(case.inputs)):
        for rows in (slice(0, 1), slice(2, 3), slice(None)):
            inputs = [x.clone() for x in case.inputs]
            inputs[spoiled][rows, 1] = math.nan
            assert case(*inputs).isnan().any(), (spoiled, rows)


def test_a_nan_in_the_time_comes_out():
    x = points(2, 3)
    x[0, 0] = math.nan
    assert nn.LorentzLayerNorm(3)(x).isnan().all(-1).tolist() == [True, False]


def test_gradients_of_each_parameter_of_attention_are_accurate_for_clustered_tokens():
    layer = nn.LorentzMultiheadAttention(64, 4)
    exact = copy.deepcopy(layer).double()
    space, grad_output = around(spread(3.0, 1, 64), 0.5, 32).float(), torch.randn(32, 65)
    for module, x in ((layer, space), (exact, space.double())):
        (module(nn.add_time(x))[0] * grad_output).sum().backward()
    for p, q in zip(layer.parameters(), exact.parameters(), strict=True):
        assert relative_error([p.grad], [q.grad]) < 0.01


def test_removing_dropout_keeps_the_activation():
    layer, x = block(), points(2, 3, 8)
    expected = layer(x)
    for parent in list(layer.modules()):
        for name, child in parent.named_children():
            if isinstance(child, torch.nn.Dropout):
                setattr(parent, name, torch.nn.Identity())
    assert_close(layer(x), expected)


@pytest.mark.parametrize("key_heads", [1, 2])
def test_decoding_with_shared_keys_equals_causal_attention(key_heads):
    from torch.nn.attention.bias import causal_lower_right

    q, k = points(2, 4, 6, 3), points(2, key_heads, 6, 3)
    whole = k.repeat_interleave(4 // key_heads, 1)
    expected = nn.lorentz_attention(q, whole, whole, is_causal=True, temperature=4.0)
    options = {"enable_gqa": key_heads > 1, "scale": 0.5}
    found = nn.lorentz_attention(q[:, :, 4:], k, k, causal_lower_right(2, 6), **options)
    assert_close(found, expected[:, :, 4:])
    with pytest.raises(ValueError, match="enable_gqa"):
        nn.lorentz_attention(q, q[:, :3], q[:, :3])


def test_freezing_a_model_does_not_change_what_it_accepts():
    layer, x = nn.LorentzLinear(4, 4, manifold=Lorentz(learnable=True)), points(3, 4) * 1.2
    expected = layer(x)
    assert_close(layer.requires_grad_(False)(x), expected)


def test_update_bn_averages_the_statistics_of_its_batches():
    layer = nn.LorentzBatchNorm(3)
    for shift in (3.0, -1.0):  # the second call forgets the first
        batches = [nn.add_time(torch.randn(9, 3) + shift) for _ in range(2)]
        torch.optim.swa_utils.update_bn(batches, layer)
    centroids = torch.stack([nn.lorentz_centroid(x) for x in batches])
    squares = Lorentz().dist(torch.stack(batches), centroids[:, None]).square()
    assert_close(layer.running_mean, nn.lorentz_centroid(centroids)[1:])
    assert_close(layer.running_var, squares.mean()[None])

    layer(batches[0])
    assert_close(layer.running_var, torch.lerp(squares.mean(), squares[0].mean(), 0.1)[None])


def variance_of(x):
    return Lorentz().dist(x, nn.lorentz_centroid(x)).square().mean()[None]


def test_a_batch_norm_without_momentum_averages_its_batches():
    layer, batches = nn.LorentzBatchNorm(3), nn.add_time(torch.randn(3, 9, 3) * 3 + 2)
    layer.momentum = None
    for x in batches:
        assert_close(
            Lorentz().dist(layer(x), torch.eye(4)[0]).square().mean().item(), 1.0, rtol=1e-4, atol=0
        )
    assert_close(layer.running_var, sum(map(variance_of, batches)) / 3)
    assert layer.momentum is None and "momentum=None" in layer.extra_repr()
    with pytest.raises(ValueError, match="momentum: got -1"):
        layer.momentum = -1


def test_a_copy_keeps_its_momentum_if_its_class_has_a_default():
    class Slow(nn.LorentzBatchNorm):
        momentum = 0.01

    assert copy.deepcopy(Slow(3, momentum=0.25)).momentum == 0.25


@pytest.mark.parametrize("momentum", [0.0, 0.5])
def test_a_loop_over_all_batch_norms_sets_the_momentum(momentum):
    layer, x = nn.LorentzBatchNorm(3, momentum=0.3), nn.add_time(torch.randn(9, 3))
    for part in layer.modules():
        if isinstance(part, torch.nn.modules.batchnorm._BatchNorm):
            assert part.momentum == 0.3
            part.momentum = momentum
    layer(x)
    assert layer.momentum == momentum
    assert_close(layer.running_var, 1 - momentum + momentum * variance_of(x))


def test_sync_batch_norm_has_the_statistics_and_gradients_of_all_processes():
    from concurrent.futures import ThreadPoolExecutor

    distributed, store = torch.distributed, torch.distributed.HashStore()
    whole, x = nn.LorentzBatchNorm(3), (torch.randn(9, 3) + 1).requires_grad_()
    parts = x.split([3, 6])

    def outcome(layer, space):
        result = layer(nn.add_time(space))
        return result, torch.autograd.grad(result.sin().sum(), space)[0]

    def of_rank(rank):
        group = distributed.ProcessGroupGloo(store, rank, 2)
        layer = torch.nn.SyncBatchNorm.convert_sync_batchnorm(nn.LorentzBatchNorm(3), group)
        return *outcome(layer, parts[rank]), layer.state_dict()

    distributed.init_process_group("gloo", store=distributed.HashStore(), rank=0, world_size=1)
    try:
        with ThreadPoolExecutor(2) as ranks:
            results, gradients, states = zip(*ranks.map(of_rank, range(2)), strict=True)
    finally:
        distributed.destroy_process_group()
    assert_close((torch.cat(results), torch.cat(gradients)), outcome(whole, x))
    assert_close(states[1], whole.state_dict())


@pytest.mark.parametrize("is_converted", [False, True])
def test_initialisers_of_batch_norms_pass(is_converted):
    def initialise(module):
        if "BatchNorm" in type(module).__name__:
            torch.nn.init.constant_(module.weight, 2)
            module.bias.data.zero_()

    layer = nn.LorentzBatchNorm(4)
    keys = list(layer.state_dict())
    if is_converted:
        layer = torch.nn.SyncBatchNorm.convert_sync_batchnorm(layer)
    assert layer.apply(initialise).weight.item() == 2
    assert list(layer.state_dict()) == keys
