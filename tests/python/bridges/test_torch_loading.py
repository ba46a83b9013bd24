"""Modules for PyTorch that are built on the meta device and filled key by key."""

import copy
import math
import os
import pickle
import subprocess
import sys

import pytest

torch = pytest.importorskip("torch")

from torch.testing import assert_close  # noqa: E402
from torch_layers import LAYERS, TABLE, layer_classes  # noqa: E402
from torch_versions import needs_compiler, needs_torchscript  # noqa: E402

import spiraltorch as st  # noqa: E402
from spiraltorch.torch import Lorentz, ManifoldParameter, PoincareBall, geoopt, nn  # noqa: E402

os.environ.setdefault("USE_HUB_KERNELS", "0")


class Points(torch.nn.Module):
    """A user's module with points of its own."""

    def __init__(self, ball, kind):
        super().__init__()
        self.ball, self.points = ball, kind(ball.expmap0(torch.full((2, 3), 0.1)), ball)


def modules(learnable):
    """One of every class. They share two manifolds."""
    space, ball = Lorentz(-0.7, learnable=learnable), PoincareBall(-0.3, learnable=learnable)
    shared = {Lorentz: space, PoincareBall: ball}
    rows = {name: LAYERS[name] for name in layer_classes() if name in LAYERS}
    found = {name: row.make(shared[row.space]) for name, row in rows.items()}
    found |= {
        "unclipped_head": nn.HyperbolicHead(4, 3, manifold=ball, max_norm=None),
        "loss_with_own_manifold": nn.HyperbolicContrastiveLoss(0.5, learn_temperature=True),
        "geoopt_ball": geoopt.PoincareBall(0.5, learnable=learnable),
        "geoopt_lorentz": geoopt.Lorentz(0.5, learnable=learnable),
    }
    return torch.nn.ModuleDict(found)


def trained(model):
    for value in (*model.parameters(), *model.buffers()):
        if value.requires_grad or (value.ndim and value.is_floating_point()):
            value.detach().add_(torch.rand_like(value) / 10)
    return model


def test_the_list_has_every_class():
    missing = sorted(set(layer_classes()) - set(modules(False)))
    assert not missing, f"give each of {missing} a row of that name in {TABLE}"


@pytest.mark.parametrize("learnable", [False, True])
def test_every_key_is_a_parameter_or_a_buffer(learnable):
    model = modules(learnable)
    known = model.named_parameters(remove_duplicate=False)
    known = dict(known) | dict(model.named_buffers(remove_duplicate=False))
    assert set(model.state_dict()) <= set(known)


def test_half_precision_does_not_round_a_fixed_curvature():
    layer = nn.LorentzMLR(4, 3, manifold=Lorentz(-0.7)).bfloat16()
    assert layer.manifold.curvature == layer.state_dict()["manifold.fixed_curvature"].item() == -0.7


@pytest.mark.parametrize("learnable", [False, True])
def test_a_state_is_assigned_to_a_model_from_the_meta_device(learnable):
    saved = trained(modules(learnable))
    with torch.device("meta"):
        loaded = modules(learnable)
    loaded.load_state_dict(saved.state_dict(), assign=True)
    assert_close(loaded.to("cpu").state_dict(), saved.state_dict(), rtol=0, atol=0)


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
def test_operations_on_the_meta_device_give_the_shapes(kind):
    space = kind(-0.5)
    for device in ("cpu", "meta", "meta"):
        x = nn.ClippedExpmap0(manifold=space)(torch.ones(5, 3, device=device))
        results = x, space.dist(x, x[:1]), space.dist_matrix(x), space.gyromidpoint(x)
        width = 3 + (kind is Lorentz)
        assert [tuple(y.shape) for y in results] == [(5, width), (5,), (5, 5), (width,)]


def test_a_curvature_without_a_value_is_refused():
    with pytest.raises(st.InvalidArgument, match="meta device.*learnable=True"):
        Lorentz(torch.empty((), device="meta"))


def test_distributed_training_broadcasts_no_constant(tmp_path):
    """Otherwise a process that evaluates alone would wait for the others."""
    distributed = torch.distributed
    distributed.init_process_group("gloo", f"file://{tmp_path / 'store'}", world_size=1, rank=0)
    try:
        block = nn.LorentzTransformerEncoderLayer(4, 2, 8)
        assert not torch.nn.parallel.DistributedDataParallel(block).will_sync_module_buffers()
        heads = nn.HyperbolicMultiheadAttention(4, 2, learnable=False)
        assert not torch.nn.parallel.DistributedDataParallel(heads).will_sync_module_buffers()
        norm = torch.nn.parallel.DistributedDataParallel(nn.LorentzBatchNorm(4))
        assert set(norm.named_module_buffers) == {"running_mean", "running_var"}
    finally:
        distributed.destroy_process_group()


# A fixed curvature that is omitted, replaced or traced


class Distance(torch.nn.Module):
    """Of the point (0.4, 0) from the origin."""

    def __init__(self, curvature):
        super().__init__()
        self.origin, self.ball = torch.nn.Parameter(torch.zeros(2)), PoincareBall(curvature)

    def forward(self, x):
        return self.ball.dist(self.origin, x)


POINT = torch.tensor([0.4, 0.0])


def distance_at(curvature):
    root = math.sqrt(-curvature)
    return pytest.approx(2 * math.atanh(0.4 * root) / root, rel=1e-6)


@pytest.mark.parametrize("learnable", [False, True])
@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
@pytest.mark.parametrize("is_compiled", [False, pytest.param(True, marks=needs_compiler)])
@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
def test_functional_call_restores_a_shared_manifold(kind, learnable, is_compiled):
    def made(curvature):
        shared = kind(curvature, learnable=learnable)
        return torch.nn.Sequential(*(nn.HyperbolicHead(4, 4, manifold=shared) for _ in range(2)))

    def tensors_of(model):
        return dict(model.named_parameters()) | dict(model.named_buffers())

    def call(tensors):
        return torch.func.functional_call(model, tensors, x)

    model, other, x = made(-1.0), made(-4.0), torch.randn(3, 4)
    before, own_result = tensors_of(model), model(x)
    if is_compiled:
        torch._dynamo.reset()
        call = torch.compile(call, backend="eager", fullgraph=True)
    torch.testing.assert_close(call(tensors_of(other)), other(x))
    assert all(tensor is before[name] for name, tensor in tensors_of(model).items())
    assert torch.equal(model(x), own_result)


def test_a_strict_functional_call_takes_a_fixed_curvature_or_none():
    model = Distance(-0.7)
    parameters, buffers = dict(model.named_parameters()), dict(model.named_buffers())
    for tensors in (parameters, parameters | buffers, model.state_dict()):
        found = torch.func.functional_call(model, tensors, POINT, strict=True)
        assert found.item() == distance_at(-0.7)
    with pytest.raises(RuntimeError, match="Missing key.*'origin'"):
        torch.func.functional_call(model, buffers, POINT, strict=True)


def test_a_strict_functional_call_misses_the_key_of_a_foreign_module():
    model = torch.nn.Sequential(nn.HyperbolicHead(2, 2), torch.nn.Linear(2, 2))
    state = dict(model.named_parameters())
    model[1].register_buffer("fixed_curvature", torch.ones(()))
    with pytest.raises(RuntimeError, match=r"Missing key\(s\): '1.fixed_curvature'\."):
        torch.func.functional_call(model, state, POINT, strict=True)


ACCESSOR = "from torch.nn.utils._named_member_accessor import NamedMemberAccessor as accessor\n"


def test_manifolds_need_no_private_accessor():
    program = ACCESSOR + "del accessor.check_keys, accessor.swap_tensors_dict\n"
    program += "import spiraltorch.torch\nspiraltorch.torch.Lorentz()"
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0


# Each way to get a first manifold runs in a fork, because the import takes seconds.
FIRST_MANIFOLDS = """
import os, pickle, sys
def methods():
    return accessor.check_keys, accessor.swap_tensors_dict
own = methods()
from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn
assert methods() == own
for source in sys.argv[1:]:
    if os.fork() == 0:
        eval(source)
        wrapped = methods()
        eval(source)
        is_once = methods() == wrapped and tuple(x.__wrapped__ for x in wrapped) == own
        os._exit(0 if is_once else 1)
    assert os.wait()[1] == 0, source
"""


@pytest.mark.skipif(not hasattr(os, "fork"), reason="it needs fork")
def test_the_first_manifold_wraps_the_accessor_and_the_import_does_not():
    made = ["Lorentz()", "PoincareBall()", "geoopt.Lorentz()", "geoopt.PoincareBall()"]
    stored = [pickle.dumps(x) for x in (Lorentz(), geoopt.PoincareBall(), nn.HyperbolicHead(2, 2))]
    sources = [*made, "nn.LorentzLinear(2, 2)", *(f"pickle.loads({x!r})" for x in stored)]
    command = [sys.executable, "-c", ACCESSOR + FIRST_MANIFOLDS, *sources]
    assert subprocess.run(command, check=False).returncode == 0


def test_a_functional_call_has_the_curvature_that_it_is_given():
    model = Distance(-0.7)
    found = torch.func.functional_call(model, Distance(-4.0).state_dict(), POINT)
    assert found.item() == distance_at(-4.0)
    assert model(POINT).item() == distance_at(-0.7)
    with pytest.raises(st.InvalidArgument, match="curvature: got 1"):
        torch.func.functional_call(model, {"ball.fixed_curvature": torch.ones(())}, POINT)


@needs_compiler
@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
def test_a_compiled_model_has_the_curvature_that_it_is_given():
    model = Distance(-0.7)
    model.compile(backend="eager", fullgraph=True)
    for curvature in (None, -4.0, None):
        state = {} if curvature is None else Distance(curvature).state_dict()
        found = torch.func.functional_call(model, state, POINT)
        assert found.item() == distance_at(curvature or -0.7)


@pytest.mark.parametrize("dtype", [torch.float32, torch.bfloat16])
def test_each_model_of_an_ensemble_has_its_curvature(dtype):
    models = [Distance(curvature).to(dtype) for curvature in (-0.7, -4.0)]
    found = torch.func.vmap(lambda state: torch.func.functional_call(models[0], state, POINT))(
        torch.func.stack_module_state(models)
    )
    assert found.tolist() == [distance_at(-0.7), distance_at(-4.0)]


def test_casting_a_buffer_does_not_round_the_curvature():
    ball = PoincareBall(-0.7)
    for name, buffer in list(ball.named_buffers()):
        setattr(ball, name, buffer.bfloat16())
    assert ball.curvature == -0.7
    assert ball.half().float().to_empty(device="cpu").curvature == -0.7
    assert dict(ball.named_buffers())["fixed_curvature"].item() == pytest.approx(-0.7, rel=1e-7)


def test_a_loader_that_replaces_the_buffer_sets_the_curvature():
    accelerate = pytest.importorskip("accelerate")
    model = Distance(-0.7)
    accelerate.utils.set_module_tensor_to_device(
        model, "ball.fixed_curvature", "cpu", torch.tensor(-4.0)
    )
    for copied in (model, pickle.loads(pickle.dumps(model)), copy.deepcopy(model).double()):
        assert copied.state_dict()["ball.fixed_curvature"] == -4
        assert copied(POINT).item() == distance_at(-4.0)


@needs_compiler
def test_an_exported_program_has_the_curvature_of_a_replaced_buffer():
    model = Distance(-0.7)
    model.ball._buffers["fixed_curvature"] = torch.tensor(-4.0)  # as accelerate does
    assert torch.export.export(model, (POINT,)).module()(POINT).item() == distance_at(-4.0)


@needs_compiler
def test_an_exported_program_ignores_a_write_into_the_buffer_as_the_module_does():
    model = Distance(-0.7)
    dict(model.named_buffers())["ball.fixed_curvature"].fill_(-4.0)
    assert model(POINT).item() == distance_at(-0.7)
    assert torch.export.export(model, (POINT,)).module()(POINT).item() == distance_at(-0.7)


@needs_compiler
def test_an_exported_program_takes_the_curvature_of_a_state():
    program = torch.export.export(Distance(-0.7), (POINT,)).module()
    for curvature in -4.0, -0.7:
        program.load_state_dict(Distance(curvature).state_dict())
        assert program(POINT).item() == distance_at(curvature)


@needs_torchscript
@pytest.mark.filterwarnings("ignore:.*torch.jit")
def test_a_trace_loads_states_with_its_curvature_or_none():
    traced = torch.jit.trace(Distance(-0.7), POINT)
    for state in ({"origin": -POINT}, traced.state_dict(), Distance(-0.7).state_dict()):
        traced.load_state_dict(state)
        assert torch.equal(traced.origin, state["origin"])
    assert traced(POINT).item() == distance_at(-0.7)
    with pytest.raises(RuntimeError, match="got -4, expected -0.7, which is a constant"):
        traced.load_state_dict(Distance(-4.0).state_dict())


# Hugging Face's transformers


@pytest.fixture
def bert():
    """A function that gives the class of a tiny BERT with further modules, and its settings."""
    transformers = pytest.importorskip("transformers")
    sizes = {"hidden_size": 4, "intermediate_size": 8, "num_attention_heads": 2, "vocab_size": 9}

    def with_modules(make):
        class Model(transformers.BertPreTrainedModel):
            def __init__(self, config):
                super().__init__(config)
                self.bert, self.ours = transformers.BertModel(config), make()
                self.post_init()

            def forward(self, tokens):
                features = self.bert(tokens).last_hidden_state
                block, head = self.ours.LorentzTransformerEncoderLayer, self.ours.LorentzMLR
                points = block(nn.add_time(features, block.manifold))
                return self.ours.HyperbolicHead(features) + head(points)

        return Model

    torch.manual_seed(0)
    torch.use_deterministic_algorithms(True)  # uninitialised tensors are NaN
    yield with_modules, transformers.BertConfig(num_hidden_layers=1, **sizes)
    torch.use_deterministic_algorithms(False)


TOKENS = torch.tensor([[1, 2, 3]])


@pytest.mark.parametrize("learnable", [False, True])
def test_from_pretrained_reads_what_save_pretrained_wrote(bert, tmp_path, learnable):
    kind = bert[0](lambda: modules(learnable))
    saved = kind(bert[1]).eval()
    trained(saved.ours)
    saved.save_pretrained(tmp_path)
    loaded = kind.from_pretrained(tmp_path)
    assert_close(loaded.state_dict(), saved.state_dict(), rtol=0, atol=0)
    assert torch.equal(loaded(TOKENS), saved(TOKENS))
    is_trained = [[p.requires_grad for p in model.parameters()] for model in (loaded, saved)]
    assert is_trained[0] == is_trained[1]


@pytest.mark.parametrize("learnable", [False, True])
def test_new_modules_on_a_pretrained_encoder_are_initialised(bert, tmp_path, learnable):
    bert[0](torch.nn.Identity)(bert[1]).save_pretrained(tmp_path)
    loaded = bert[0](lambda: modules(learnable)).from_pretrained(tmp_path)
    first, second = (modules(learnable).state_dict() for _ in range(2))
    for name, value in loaded.ours.state_dict().items():
        if torch.equal(first[name], second[name]):
            assert_close(value, first[name], msg=name)
        else:  # it is random
            assert 0 < value.abs().max() < 5, name
    assert loaded(TOKENS).isfinite().all()


def test_a_new_head_keeps_the_stored_curvature_and_the_other_weights(bert, tmp_path):
    def without_head():
        found = modules(True)
        del found["HyperbolicHead"]
        found["LorentzLinear"].bias = None
        return found

    saved = bert[0](without_head)(bert[1])
    trained(saved.ours)
    saved.save_pretrained(tmp_path)
    loaded = bert[0](lambda: modules(True)).from_pretrained(tmp_path)
    state = loaded.state_dict()
    assert_close({name: state[name] for name in saved.state_dict()}, dict(saved.state_dict()))
    assert not loaded.ours.LorentzLinear.bias.any()
    assert loaded(TOKENS).isfinite().all()


def test_a_models_own_initialisation_prevails(bert, tmp_path):
    class Model(bert[0](lambda: nn.HyperbolicHead(4, 3))):
        def _init_weights(self, module):
            if isinstance(module, nn.HyperbolicHead):
                torch.nn.init.constant_(module.weight, 0.25)

    bert[0](torch.nn.Identity)(bert[1]).save_pretrained(tmp_path)
    head = Model.from_pretrained(tmp_path).ours
    assert head.weight.eq(0.25).all()
    assert not head.bias.any()


def test_from_pretrained_names_the_option_of_a_clipped_head(bert, tmp_path):
    clipped = bert[0](lambda: nn.HyperbolicHead(4, 3, max_norm=1))
    saved = clipped(bert[1])
    saved.save_pretrained(tmp_path)
    with pytest.raises((RuntimeError, ValueError), match="max_norm=1"):
        bert[0](lambda: nn.HyperbolicHead(4, 3)).from_pretrained(tmp_path)
    assert torch.equal(clipped.from_pretrained(tmp_path).ours.weight, saved.ours.weight)


def test_the_stored_fixed_curvature_prevails(bert, tmp_path):
    bert[0](lambda: Lorentz(-0.7))(bert[1]).save_pretrained(tmp_path)
    assert bert[0](Lorentz).from_pretrained(tmp_path).ours.curvature == -0.7


@pytest.mark.parametrize(
    ("ball", "kind"),
    [(PoincareBall, ManifoldParameter), (geoopt.PoincareBall, geoopt.ManifoldParameter)],
)
def test_loaded_points_stay_on_their_manifold(bert, tmp_path, ball, kind):
    model = bert[0](lambda: Points(ball(), kind))
    saved = trained(model(bert[1]))
    saved.save_pretrained(tmp_path)
    loaded = model.from_pretrained(tmp_path).ours
    assert type(loaded.points) is kind
    assert loaded.points.manifold is loaded.ball
    assert torch.equal(loaded.points, saved.ours.points)


# Copies of a block that has loaded a state with centroids


def block_and_average(**options):
    torch.manual_seed(0)
    block = nn.LorentzTransformerEncoderLayer(8, 2, 16, dropout=0.0, norm_first=True)
    old = {key.replace("sum_weight", "weight"): x.clone() for key, x in block.state_dict().items()}
    average = torch.optim.swa_utils.AveragedModel(block, **options)
    with pytest.warns(UserWarning, match="centroid"):
        block.load_state_dict(old)
    for _ in range(2):
        average.update_parameters(block)
    return block, average


@pytest.mark.parametrize("use_buffers", [False, True])
@pytest.mark.parametrize("then", [lambda m: m, copy.deepcopy, lambda m: m.double().float()])
def test_an_averaged_model_follows_an_old_checkpoint(use_buffers, then):
    block, average = block_and_average(use_buffers=use_buffers)
    average, x = then(average), nn.add_time(torch.randn(2, 5, 8))
    assert_close(average(x), block(x))
    assert list(average.module.state_dict()) == list(block.state_dict())


@pytest.mark.parametrize("copied", [copy.deepcopy, lambda m: pickle.loads(pickle.dumps(m))])
def test_a_copy_of_an_averaged_model_follows_by_itself(copied):
    block = nn.LorentzTransformerEncoderLayer(8, 2, 16)
    first = torch.optim.swa_utils.AveragedModel(block)
    second = copied(first)
    second.update_parameters(block_and_average()[0])
    assert (first.module.residual1.mode, second.module.residual1.mode) == ("sum", "centroid")
    assert (first.n_averaged, second.n_averaged) == (0, 1)


# Each case runs in a fork, so that no earlier block has wrapped the method.
FIRST_BLOCKS = """
import os, pickle, sys, warnings
from torch.optim.swa_utils import AveragedModel
own = AveragedModel.update_parameters
from spiraltorch.torch import nn
assert AveragedModel.update_parameters is own
warnings.simplefilter("ignore")
new, old, state = pickle.load(sys.stdin.buffer)

def made():
    return nn.LorentzTransformerEncoderLayer(8, 2, 16)

def loaded():
    block = made()
    block.load_state_dict(state)
    return block

for first in (made, lambda: pickle.loads(new)):
    for second in (loaded, lambda: pickle.loads(old)):
        if os.fork() == 0:
            average = AveragedModel(first())
            update = average.update_parameters
            update(second())
            os._exit(0 if average.module.residual1.mode == "centroid" else 1)
        assert os.wait()[1] == 0, (first, second)
"""


@pytest.mark.skipif(not hasattr(os, "fork"), reason="it needs fork")
def test_an_average_follows_from_the_first_block_of_a_process_on():
    new, old = nn.LorentzTransformerEncoderLayer(8, 2, 16), block_and_average()[0]
    stored = pickle.dumps((pickle.dumps(new), pickle.dumps(old), dict(old.state_dict())))
    command = [sys.executable, "-c", FIRST_BLOCKS]
    assert subprocess.run(command, input=stored, check=False).returncode == 0


def test_every_buffer_of_a_block_is_in_its_state():
    block = nn.LorentzTransformerEncoderLayer(8, 2, 16)
    assert dict(block.named_buffers()).keys() <= block.state_dict().keys()


def test_a_subclass_of_averaged_model_keeps_its_own_arguments():
    class Delayed(torch.optim.swa_utils.AveragedModel):
        def update_parameters(self, step, model):
            if step > 0:
                super().update_parameters(model)

    average, block = Delayed(nn.LorentzTransformerEncoderLayer(8, 2, 16)), block_and_average()[0]
    for step, mode in enumerate(("sum", "centroid")):
        average.update_parameters(step, block)
        assert average.module.residual1.mode == mode


def copy_by_names(new, trained):
    own = new.state_dict()
    for name, parameter in trained.named_parameters():
        own[name].copy_(parameter.detach())


def update_with(part):
    def recipe(new, trained):
        entries = {key: x for key, x in trained.state_dict().items() if key.startswith(part)}
        new.load_state_dict(new.state_dict() | entries)

    return recipe


def load_an_earlier_state(new, trained):
    """A state holds views, so it follows the later changes of its model."""
    earlier = new.state_dict()
    new.load_state_dict(trained.state_dict())
    new.load_state_dict(earlier)


def edit_the_last_entry(new, _):
    state = new.state_dict()
    state[next(reversed(state))].fill_(-1.0)
    new.load_state_dict(state)


@pytest.mark.parametrize(
    "recipe",
    [copy_by_names, update_with("0"), update_with("2"), load_an_earlier_state, edit_the_last_entry],
)
@pytest.mark.parametrize(
    "make",
    [
        lambda: torch.nn.Linear(1, 1, bias=False),  # shows what PyTorch does
        lambda: Lorentz(learnable=True),
        lambda: geoopt.PoincareBall(learnable=True),
    ],
)
@pytest.mark.filterwarnings("error")
def test_an_edited_state_reaches_a_shared_curvature(make, recipe):
    new, trained = (torch.nn.ModuleList([make()] * 3) for _ in range(2))
    next(trained.parameters()).detach().fill_(-1.0)
    recipe(new, trained)
    assert [p.item() for p in new.parameters()] == [-1.0]
