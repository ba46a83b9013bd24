"""Training of points continues as if it had never been interrupted."""

import copy

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.testing import assert_close  # noqa: E402

from spiraltorch.torch import (  # noqa: E402
    Lorentz,
    ManifoldParameter,
    PoincareBall,
    RiemannianAdam,
    RiemannianSGD,
    geoopt,
)

pytestmark = pytest.mark.parametrize("kind", [PoincareBall, Lorentz])


class Points(torch.nn.Module):
    def __init__(self, space, parameter=ManifoldParameter):
        super().__init__()
        torch.manual_seed(0)
        self.space = space
        self.weight = parameter(space.project(torch.randn(6, 3) * 0.1), space)

    def forward(self):
        return (self.space.dist_matrix(self.weight) - 2).square().mean()


def train(model, optimizer, steps=5, scale=1.0):
    for _ in range(steps):
        optimizer.zero_grad()
        (scale * model()).backward()
        optimizer.step()
    return model.weight.detach().clone()


@pytest.mark.parametrize("parameter", [ManifoldParameter, geoopt.ManifoldParameter])
@pytest.mark.parametrize("option", [None, "swap", "overwrite"])
@pytest.mark.parametrize("way", ["copy", "assign", "to_empty", "convert"])
def test_points_keep_their_manifold(kind, parameter, option, way):
    saved, model = (Points(kind(-0.7), parameter) for _ in range(2))
    switch = getattr(torch.__future__, f"set_{option or 'swap'}_module_params_on_conversion")
    switch(option is not None)
    try:
        if way == "to_empty":
            model.to("meta").to_empty(device="cpu")
        elif way == "convert":
            model.double().float()
        model.load_state_dict(copy.deepcopy(saved.state_dict()), assign=way == "assign")
    finally:
        switch(False)
    assert_close(*(train(x, RiemannianSGD(x.parameters(), lr=0.1)) for x in (model, saved)))
    assert type(model.weight) is parameter
    assert model.weight.manifold is model.space


@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16, torch.float32])
@pytest.mark.parametrize(
    ("rule", "options"),
    [
        (RiemannianAdam, {"amsgrad": True}),
        (RiemannianSGD, {"momentum": 0.9}),
        (geoopt.optim.RiemannianAdam, {}),
    ],
)
def test_a_resumed_run_equals_an_uninterrupted_one(kind, dtype, rule, options):
    models = [Points(kind()) for _ in range(2)]
    for model in models:
        model.weight.data = model.weight.data.to(dtype)
    first, second = (rule(model.parameters(), lr=0.05, **options) for model in models)
    train(models[0], first, scale=0.01)
    models[1].load_state_dict(models[0].state_dict())
    second.load_state_dict(copy.deepcopy(first.state_dict()))
    assert torch.equal(train(models[0], first, scale=0.01), train(models[1], second, scale=0.01))
    assert_close(second.state_dict()["state"], first.state_dict()["state"], rtol=0, atol=0)


def test_the_moments_of_a_euclidean_adam_start_from_zero(kind):
    model = Points(kind())
    flat = torch.optim.Adam(model.parameters(), lr=0.01)
    train(model, flat)
    fresh = copy.deepcopy(model)
    optimizer = RiemannianAdam(model.parameters())
    with pytest.warns(st.ModelWarning, match="second moment for each coordinate"):
        optimizer.load_state_dict(flat.state_dict())
    found = train(model, optimizer)
    assert_close(found, train(fresh, RiemannianAdam(fresh.parameters(), lr=0.01)))


@pytest.mark.parametrize("use_buffers", [False, True])
def test_an_average_follows_a_loaded_curvature(kind, use_buffers):
    model = Points(kind())
    average = torch.optim.swa_utils.AveragedModel(model, use_buffers=use_buffers)
    model.load_state_dict(Points(kind(-0.3)).state_dict())
    for _ in range(2):
        average.update_parameters(model)
    assert_close(average(), model())
    assert average.state_dict()["module.space.fixed_curvature"] == -0.3


def test_a_state_with_rows_in_another_order_is_refused(kind):
    def layer(edges):
        embedding = st.HierarchyEmbedding(
            dim=3, epochs=1, manifold="lorentz" if kind is Lorentz else "poincare"
        )
        embedding.fit(st.Hierarchy.from_edges(edges))
        return torch.nn.Sequential(embedding.to_torch())

    edges = [("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal")]
    saved, same, other = layer(edges), layer(edges), layer(edges[::-1])
    state, before = dict(saved.state_dict()), other[0].weight.clone()
    same.load_state_dict(state)
    with pytest.raises(RuntimeError, match="'0.weight' was saved by a layer with other names"):
        other.load_state_dict(state, strict=False)
    assert torch.equal(other[0].weight, before)

    del state["0.names_checksum"]  # as earlier versions stored it
    same.load_state_dict(state)


@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16])
def test_half_precision_leaves_points_and_their_gradients_in_float32(kind, dtype):
    model = Points(kind())
    model.flat = geoopt.ManifoldParameter(torch.ones(2))
    model.plain = torch.nn.Parameter(torch.ones(2))
    model().backward()
    before = model.weight.detach().clone(), model.weight.grad.clone()
    model.to(dtype)
    assert_close((model.weight, model.weight.grad), before, rtol=0, atol=0)
    assert model.flat.dtype is model.plain.dtype is dtype


def test_a_plain_parameter_in_the_place_of_points_gives_a_warning(kind):
    model = Points(kind())
    grown = torch.cat([model.weight, model.weight[:2]]).detach()
    model.weight = ManifoldParameter(grown, model.space)
    model.load_state_dict(model.state_dict(), assign=True)
    plain = torch.nn.Parameter(grown)
    with pytest.warns(st.ModelWarning, match="plain Parameter replaces 'weight'") as caught:
        model.weight = plain
    assert model.weight is plain
    assert [warning.filename for warning in caught] == [__file__]

    model.weight = geoopt.ManifoldParameter(grown)  # Euclidean points lose nothing
    model.weight = plain


def tied_points(kind):
    first, second = Points(kind(-0.7)), Points(kind(-0.7))
    second.weight = first.weight
    return torch.nn.ModuleList([first, second])


@pytest.mark.parametrize("device", ["cpu", "meta"])
def test_assigning_a_state_of_tied_parameters_keeps_points_tied(kind, device):
    saved, model = tied_points(kind), tied_points(kind).to(device)
    model[1].weight = model[0].weight
    plain = torch.nn.Parameter(saved[0].weight.detach().clone())
    model.load_state_dict(saved.state_dict() | {"0.weight": plain, "1.weight": plain}, assign=True)
    assert model[0].weight is model[1].weight
    assert type(plain) is torch.nn.Parameter
    assert_close(*(train(x[1], RiemannianSGD(x.parameters(), lr=0.1)) for x in (model, saved)))


def test_tied_points_are_converted_by_swapping(kind):
    model, expected = tied_points(kind), tied_points(kind).double()
    torch.__future__.set_swap_module_params_on_conversion(True)
    try:
        model.double().cpu()
    finally:
        torch.__future__.set_swap_module_params_on_conversion(False)
    assert model[0].weight is model[1].weight
    assert_close(*(train(x[1], RiemannianSGD(x.parameters(), lr=0.1)) for x in (model, expected)))
