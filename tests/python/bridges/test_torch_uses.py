"""Every layer, loss and operation in the ways in which training programs use autograd.

The expected values are those of one plain call in float64, which other tests compare with formulas.
"""

import copy
import importlib
import warnings
from unittest import mock

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn.utils import parametrizations, parametrize, prune  # noqa: E402
from torch.optim.swa_utils import AveragedModel  # noqa: E402
from torch.utils import checkpoint  # noqa: E402
from torch_deployment_rows import ROWS, Model, loss_of  # noqa: E402
from torch_layers import LAYERS  # noqa: E402
from torch_nn_cases import Formulas, relative_error  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore:There is a performance drop")


def model_and_inputs(name, dtype=torch.float32):
    torch.manual_seed(0)
    model, inputs = Model(ROWS[name], learnable=True).to(dtype), ROWS[name].inputs_of(3, 6)
    return model, [x.to(dtype).requires_grad_() if x.is_floating_point() else x for x in inputs]


def leaves_of(model, inputs):
    return [x for x in (*inputs, *model.parameters()) if x.requires_grad]


def gradients_of(loss, leaves, **options):
    return list(torch.autograd.grad(loss, leaves, materialize_grads=True, **options))


def plain(model, inputs):
    return gradients_of(loss_of(model(inputs)), leaves_of(model, inputs))


def detached_afterwards(model, inputs, **options):
    """As a recurrent state is, to truncate the next step's backpropagation."""
    operands = [x.clone() for x in model.operands_of(inputs)]
    results = model.part(*operands)
    results = results if isinstance(results, tuple) else (results,)
    loss = loss_of([y.clone() for y in results if y is not None])
    for x in operands:
        x.detach_()
    return gradients_of(loss, leaves_of(model, inputs), **options)


def detached_and_recorded(model, inputs):
    return detached_afterwards(model, inputs, create_graph=True)


def detached_on_the_path_of_a_gpu(model, inputs):
    with Formulas():
        return detached_and_recorded(model, inputs)


def batched(model, inputs):
    """As in a vectorised Jacobian."""
    leaves, factors = leaves_of(model, inputs), torch.tensor([3.0, -2.0])
    options = {"is_grads_batched": True, "allow_unused": True}
    found = torch.autograd.grad(loss_of(model(inputs)), leaves, factors, **options)
    return [0 * x if by is None else by.sum(0) for x, by in zip(leaves, found, strict=True)]


def under_vmap(model, inputs):
    """As in PyTorch's tutorial on Jacobians, where only the backward pass is transformed."""
    leaves, loss = leaves_of(model, inputs), loss_of(model(inputs))

    def gradients(factor):
        found = torch.autograd.grad(loss, leaves, factor, allow_unused=True)
        return [0 * x if grad is None else grad for x, grad in zip(leaves, found, strict=True)]

    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "There is a performance drop")
        found = torch.vmap(gradients)(torch.tensor([3.0, -2.0]))
    return [grad.sum(0) for grad in found]


def called_twice(model, inputs):
    loss = 3 * loss_of(model(inputs)) - 2 * loss_of(model(inputs))
    return gradients_of(loss, leaves_of(model, inputs))


def with_hooks(model, inputs):
    for part in model.modules():
        part.register_forward_hook(lambda *_: None)
    return plain(model, inputs)


def recorded_and_then_plain(model, inputs):
    loss, leaves = loss_of(model(inputs)), leaves_of(model, inputs)
    gradients_of(loss, leaves, create_graph=True)
    return gradients_of(loss, leaves)


def in_a_reentrant_checkpoint(model, inputs):
    def loss(factor, *given):
        return factor * loss_of(model(given))

    one = torch.ones((), requires_grad=True)  # this kind needs an input with a gradient
    checkpoint.checkpoint(loss, one, *inputs, use_reentrant=True).backward()
    return [0 * x if x.grad is None else x.grad for x in leaves_of(model, inputs)]


def in_a_checkpoint_that_keeps_products(model, inputs):
    def contexts():
        products = [torch.ops.aten.mm.default, torch.ops.aten.convolution.default]
        return checkpoint.create_selective_checkpoint_contexts(products)

    if not hasattr(checkpoint, "create_selective_checkpoint_contexts"):
        pytest.skip("this PyTorch has no selective checkpoints")
    results = checkpoint.checkpoint(model, inputs, use_reentrant=False, context_fn=contexts)
    return gradients_of(loss_of(results), leaves_of(model, inputs))


def as_a_replica(model, inputs):
    """As `DataParallel` runs a model on a second GPU. A copy stands in for the transfer."""
    module = importlib.import_module("torch.nn.parallel.replicate")

    def copies(tensors, devices, detach=False):
        return [[(x.detach() if detach else x).clone() for x in tensors] for _ in devices]

    with mock.patch.object(module, "_broadcast_coalesced_reshape", copies):
        replica = module.replicate(model, [0, 1])[1]
    return gradients_of(loss_of(replica(inputs)), leaves_of(model, inputs))


USES = [detached_afterwards, detached_and_recorded, detached_on_the_path_of_a_gpu, batched]
USES += [called_twice, with_hooks, recorded_and_then_plain, as_a_replica, under_vmap]
USES += [in_a_reentrant_checkpoint, in_a_checkpoint_that_keeps_products]

# PyTorch's own elementwise operations save these rows' inputs, and refuse a detached one.
MULTIPLYING = {"ChangeCurvature ball", "HyperbolicHead for inference", "Lorentz.inner"}
MULTIPLYING |= {"Lorentz.proju", "geoopt ball", "geoopt hyperboloid", "WrappedNormal"}
MULTIPLYING |= {f"PoincareBall.{name}" for name in ("component_inner", "inner", "norm")}


@pytest.mark.parametrize("use", USES)
@pytest.mark.parametrize("name", ROWS)
def test_gradients_are_those_of_a_plain_call(name, use):
    expected, refusal = plain(*model_and_inputs(name, torch.float64)), None
    try:
        found = use(*model_and_inputs(name))
    except RuntimeError as error:
        refusal = str(error)
    if refusal is not None:
        assert "detached in-place" in refusal
        assert name in MULTIPLYING or use is detached_on_the_path_of_a_gpu
        return
    assert relative_error([x.detach() for x in found], expected) < 1e-4


@pytest.mark.parametrize("name", ROWS)
def test_an_arriving_gradient_may_be_one_expanded_number(name):
    found = []
    for dtype in torch.float32, torch.float64:
        model, inputs = model_and_inputs(name, dtype)
        found.append(gradients_of(model(inputs)[0].sum(), leaves_of(model, inputs)))
    assert relative_error(*found) < 1e-4


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
@pytest.mark.parametrize("create_graph", [False, True])
def test_a_curvature_may_change_between_the_passes(kind, create_graph):
    found = []
    for change in 0.0, -1.0:
        curvature, x = torch.tensor(-0.7, requires_grad=True), torch.eye(3).requires_grad_()
        loss = kind(curvature).dist(x / 2, -x / 3).sum()
        curvature.detach().add_(change)
        found.append(gradients_of(loss, [x, curvature], create_graph=create_graph))
    torch.testing.assert_close(*found)


# Tools that replace a module's parameters and buffers


class Doubled(torch.nn.Module):
    def forward(self, x):
        return 2 * x


def doubled(part, key):
    getattr(part, key).detach().div_(2)
    parametrize.register_parametrization(part, key, Doubled())


def pruned(part, key):
    if not isinstance(part, Lorentz | PoincareBall):  # nothing calls a manifold, or its hooks
        prune.identity(part, key)


def normalised(part, key):
    if getattr(part, key).ndim > 1:
        parametrizations.weight_norm(part, key)


@pytest.mark.parametrize("change", [doubled, pruned, normalised])
@pytest.mark.parametrize("name", [name for name in LAYERS if name != "HyperbolicEmbedding"])
def test_every_parameter_may_be_computed_from_others(name, change):
    """Each of these changes keeps the parameter's value."""
    model, inputs = model_and_inputs(name)
    expected = model(inputs)
    for part in list(model.modules()):
        for key, _ in list(part.named_parameters(recurse=False)):
            change(part, key)
    torch.testing.assert_close(model(inputs), expected, rtol=1e-4, atol=1e-4)


@pytest.mark.parametrize("name", LAYERS)
def test_an_average_of_equal_models_is_that_model(name):
    model, inputs = model_and_inputs(name)
    average = AveragedModel(model)
    for _ in range(2):
        average.update_parameters(model)
    torch.testing.assert_close(average(inputs), model(inputs))


def test_the_unclipped_weight_can_be_pruned_spectrally_normalised_and_tied():
    torch.manual_seed(0)
    head, x = nn.HyperbolicHead(4, 3, max_norm=None), torch.randn(5, 4)
    weight, mask = head.weight.detach(), torch.arange(12).view(3, 4) % 3 != 1
    table = torch.nn.Embedding(3, 4)

    def tied(layer, key):
        setattr(layer, key, table.weight)

    changes = [
        (lambda *target: prune.custom_from_mask(*target, mask), weight * mask),
        (
            lambda *target: parametrizations.spectral_norm(*target, n_power_iterations=300),
            weight / torch.linalg.matrix_norm(weight, 2),
        ),
        (tied, table.weight.detach()),
    ]
    for change, expected in changes:
        changed, assigned = copy.deepcopy(head), copy.deepcopy(head)
        change(changed, "unclipped_weight")
        assigned.weight = torch.nn.Parameter(expected)
        torch.testing.assert_close(changed(x), assigned(x))


@pytest.mark.parametrize("convert", [copy.deepcopy, torch.nn.SyncBatchNorm.convert_sync_batchnorm])
def test_a_loop_that_resets_every_batch_norm_averages_the_batches(convert):
    """Lightning's `StochasticWeightAveraging` does this before its last epoch."""
    torch.manual_seed(0)
    layer, batches = convert(nn.LorentzBatchNorm(4)), nn.add_time(torch.randn(3, 8, 4) + 1)
    expected = nn.LorentzBatchNorm(4)
    torch.optim.swa_utils.update_bn(batches, expected)

    layer(batches[0])
    for part in layer.modules():
        if isinstance(part, torch.nn.modules.batchnorm._BatchNorm):
            part.running_mean = torch.zeros_like(part.running_mean)
            part.running_var = torch.ones_like(part.running_var)
            part.num_batches_tracked *= 0
            part.momentum = None
    for x in batches:
        layer(x)
    torch.testing.assert_close(layer.state_dict(), expected.state_dict())
