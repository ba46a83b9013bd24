"""Tapes, traces, biomes and builders when they meet other spaces, copies and edits."""

import copy
import gc
import math
import weakref

import pytest

import spiraltorch as st
from spiraltorch import nn

SESSION = st.SpiralSession("cpu")


def row(*values):
    return st.Tensor([values])


@pytest.mark.parametrize(
    "make",
    [
        lambda: nn.Parameter(row(0.9, 1.1), st.PoincareBall(-0.1)),
        lambda: nn.Parameter(row(math.cosh(1), math.sinh(1)), st.Lorentz()),
        lambda: st.PoincareBall(-0.1).expmap0(row(1, 2)),
    ],
)
def test_a_tape_refuses_points_of_another_space(make):
    with pytest.raises(st.InvalidArgument, match=r"\[apply\] the points belong to"):
        SESSION.hypergrad(1, 2).apply(make())


def test_an_empty_tape_leaves_points_of_its_own_space():
    points = st.PoincareBall().expmap0(row(1, 2))
    before = points.data()
    SESSION.hypergrad(1, 2).apply(points)
    assert points.data() == before


@pytest.mark.parametrize("call", ["resonate", "objective_gradient"])
@pytest.mark.parametrize("outside", ["input", "level", "barycenter"])
def test_each_tensor_outside_the_ball_is_refused(outside, call):
    def tensor(name):
        return st.Tensor([[0.1, 1.2 if name == outside else 0.3]])

    session = st.SpiralSession("cpu", curvature=-4 if outside == "barycenter" else -1)
    trace = session.trace(tensor("input")).deform(row(0.1, 0), row(0.1, 0))
    trace.compared_with(row(0, 0)).with_infinity([tensor("level")])
    trace.with_barycenter(st.z_space_barycenter([row(0.5, 0.5)]))
    with pytest.raises(st.InvalidArgument, match=rf"\[{call}\] the {outside} lies outside"):
        getattr(trace, call)()


def test_a_biome_of_points_is_averaged_as_points():
    projector = nn.ZSpaceProjector(SESSION.topos(), SESSION.encoder())
    point = projector.encode_text("spiral")
    plain, of_points = (st.TensorBiome(SESSION.topos(), points=flag) for flag in (False, True))
    for biome in plain, of_points:
        biome.absorb("text", point)
        assert projector.reimport_biome(biome).data() == pytest.approx(point.data(), abs=1e-6)


def test_a_biome_refuses_points_of_another_curvature():
    point = st.NgramEncoder(8).encode_z_space("green tea")
    plain, of_points = (st.TensorBiome(st.OpenTopos(-0.25), points=flag) for flag in (False, True))
    with pytest.raises(st.InvalidArgument, match=r"\[absorb_weighted\] the points belong to"):
        of_points.absorb("tea", point)
    plain.absorb("tea", point)
    assert plain.canopy().data() == point.data()
    with pytest.raises(st.InvalidArgument, match=r"\[canopy\] the points belong to"):
        plain.canopy("gyro")


def test_a_builder_copies_its_coupling():
    matrix = st.Tensor.ones(2, 2)
    builder = st.SpiralSessionBuilder("cpu").coupling(matrix)
    matrix.fill_(3)
    assert builder.build().coupling.data() == [1] * 4


@pytest.mark.parametrize(
    "edit",
    [
        lambda result: result.update(density=row(0.9, 0.1)),
        lambda result: result["density"].fill_(0.5),
        lambda result: result.update(intermediates=result["intermediates"][:2]),
        lambda result: result.update(intermediates=result["intermediates"][::-1]),
    ],
)
@pytest.mark.parametrize(
    "use",
    [
        lambda result: SESSION.trace(row(0.6, 0.4)).with_barycenter(result),
        lambda result: SESSION.align_hypergrad(SESSION.hypergrad(1, 2), result),
    ],
)
def test_an_edited_barycenter_is_refused(edit, use):
    result = st.z_space_barycenter([row(0.7, 0.3), row(0.2, 0.8)])
    use(result)
    use(copy.deepcopy(result))
    edit(result)
    with pytest.raises(st.InvalidArgument, match="differ from what z_space_barycenter returned"):
        use(result)


class Scaled(nn.Module):
    def forward(self, x):
        return 2 * x


@pytest.mark.parametrize("model_of", [lambda owner: owner, lambda owner: owner.forward])
def test_a_trace_keeps_its_model_alive_but_not_its_cycle(model_of):
    owner = Scaled()
    owner.trace = SESSION.trace(row(1, 2)).compared_with(row(0, 0)).via(model_of(owner))
    branch, reference = copy.copy(owner.trace), weakref.ref(owner)
    del owner
    gc.collect()
    assert branch.resonate().functor_value().data() == [2, 4]
    del branch
    gc.collect()
    assert reference() is None


def test_copies_of_a_trace_are_independent():
    base = SESSION.trace(row(1, 2)).compared_with(row(0, 0)).via(st.Tensor.eye(2) * 5)
    branches = [copy.copy(base).via(st.Tensor.eye(2) * factor) for factor in (2, 3)]
    values = [trace.resonate().functor_value().data() for trace in (base, *branches)]
    assert values == [[5, 10], [10, 20], [15, 30]]
