"""A result records that it holds points, and whole rows keep that mark."""

import copy
import inspect
import re

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

VECTORS = st.Tensor.randn(4, 3, seed=0) * 0.2
BALL, HYPERBOLOID = st.PoincareBall(-0.25), st.Lorentz(-0.25)


def space_of(x):
    """An index of another space names it in its refusal."""
    try:
        st.search.Index(x.detach(), manifold="poincare", curvature=-1e-6)
    except st.InvalidArgument as error:
        found = re.search(r"belong to '(\w+)' with curvature (\S+),", str(error))
        return found[1], float(found[2])
    return None


def through_loader(make):
    return lambda x: next(iter(make(x).shuffle(0).batched(3)))[0]


KEEPING = {
    "detach": st.Tensor.detach,
    "clone": st.Tensor.clone,
    "deepcopy": copy.deepcopy,
    "to": lambda x: x.to("cpu"),
    "slice": lambda x: x[::-2],
    "list": lambda x: x[[2, 0, 0]],
    "mask": lambda x: x[np.array([True, False, True, True])],
    "index_select": lambda x: x.index_select([1]),
    "cat_rows": lambda x: st.Tensor.cat_rows([x, x[:1]]),
    "the same shape": lambda x: x.reshape(-1, 3),
    "a view that is read": lambda x: (x.numpy().sum(), x)[1],
    "a view that is scaled": lambda x: (np.multiply(x.numpy(), 0.5, out=x.numpy()), x)[1],
    "from_tensors": through_loader(lambda x: st.dataset.from_tensors(x, x)),
    "from_vec": through_loader(lambda x: st.dataset.from_vec([(x[i], x[i]) for i in range(4)])),
}


def changed_by(change):
    return lambda x: (change(x), x)[1]


CLEARING = {
    "product": lambda x: x * 1,
    "sum": lambda x: x + 0,
    "columns": lambda x: x[:, :2],
    "reversed columns": lambda x: x[:, ::-1],
    "reshape": lambda x: x.reshape(6, 2),
    "transposition": lambda x: x.T.T,
    "cat_cols": lambda x: st.Tensor.cat_cols([x[:, :1], x[:, 1:]]),
    "cat_rows with others": lambda x: st.Tensor.cat_rows([x, VECTORS]),
    "a batch with others": through_loader(lambda x: st.dataset.from_vec([(x, x), (VECTORS, x)])),
    "index_add": lambda x: x.index_add([0], 0 * x[0]),
    "parameter": lambda x: nn.Parameter(x).detach(),
    "copy_": changed_by(lambda x: x.copy_(x * 0.5)),
    "an element": changed_by(lambda x: x.__setitem__((3, 2), 0.01)),
    "an element of another handle": changed_by(lambda x: x.detach().__setitem__((3, 2), 0.01)),
}


@pytest.mark.parametrize("name", KEEPING | CLEARING)
def test_only_operations_on_whole_rows_keep_the_mark(name):
    result = (KEEPING | CLEARING)[name](BALL.expmap0(VECTORS))
    assert space_of(result) == (("poincare", -0.25) if name in KEEPING else None)


@pytest.mark.parametrize(
    ("name", "space"), [("poincare", st.PoincareBall(-4.0)), ("lorentz", st.Lorentz(-4.0))]
)
@pytest.mark.parametrize("shape", [(1, 3), (1000, 8)])
def test_points_that_an_array_moves_out_of_their_space_lose_the_mark(name, space, shape):
    vectors = st.Tensor.randn(*shape, seed=0).numpy()
    vectors = st.Tensor(0.5 * vectors / np.linalg.norm(vectors, axis=1)[:, None])
    points = space.expmap0(space.lift(vectors) if name == "lorentz" else vectors)
    array = points.numpy()
    assert st.search.Index(points).curvature == -4

    # Twice the coordinates are points of the curvature -1, which is the default.
    array *= 2
    assert st.search.Index(points, manifold=name).curvature == -1


def test_no_other_method_keeps_a_mark():
    found = set()
    for name, method in inspect.getmembers(st.Tensor, callable):
        for arguments in (), (1,), (VECTORS * 0,):
            try:
                result = method(BALL.expmap0(VECTORS), *arguments) if name[0] != "_" else None
            except (TypeError, st.Error):
                continue
            is_finite = isinstance(result, st.Tensor) and np.isfinite(result.numpy()).all()
            if (
                is_finite
                and result.ndim == 2
                and result.cols > 1
                and space_of(result) == ("poincare", -0.25)
            ):
                found.add(name)
    copies = {"clone", "cpu", "detach", "float", "requires_grad_", "squeeze", "flatten"}
    copies |= {"contiguous"}
    assert found == copies


def operations(space, x):
    """For each operation, its result and whether that has points."""
    v = space.logmap0(x)
    return {
        "project": (space.project(x), True),
        "expmap0": (space.expmap0(v), True),
        "expmap": (space.expmap(x, space.logmap(x, x[::-1])), True),
        "geodesic": (space.geodesic(x, x[::-1], 0.3), True),
        "mobius_add": (space.mobius_add(x, x), True),
        "mobius_scalar": (space.mobius_scalar(0.5, x), True),
        "mobius_matvec": (space.mobius_matvec(st.Tensor.eye(3), x), True),
        "gyromidpoint": (space.gyromidpoint(x), True),
        "frechet_mean": (space.frechet_mean(x), True),
        "logmap0": (v, False),
        "logmap": (space.logmap(x, x[::-1]), False),
        "parallel_transport": (space.parallel_transport(x[:1], x, 0.1 * v), False),
        "egrad2rgrad": (space.egrad2rgrad(x, 0.1 * v), False),
    }


@pytest.mark.parametrize("is_tracked", [False, True])
@pytest.mark.parametrize(("space", "name"), [(BALL, "poincare"), (HYPERBOLOID, "lorentz")])
def test_a_manifolds_points_have_its_space(space, name, is_tracked):
    vectors = st.Tensor(VECTORS.tolist(), requires_grad=is_tracked)
    x = space.expmap0(vectors if space is BALL else space.lift(vectors))
    for operation, (result, has_points) in operations(space, x).items():
        assert space_of(result) == ((name, -0.25) if has_points else None), operation


def test_other_makers_of_points():
    points, encoder = BALL.expmap0(VECTORS), st.NgramEncoder(8, -0.25)
    projector = nn.ZSpaceProjector(st.OpenTopos(-0.25), encoder)
    plan = st.sot.generate_plan(5)
    for result in (
        HYPERBOLOID.to_poincare(HYPERBOLOID.from_poincare(points)),
        st.geometry.group_means(points, [0, 0, 1, 1], BALL),
        st.geometry.WrappedNormal(points, 0.1, BALL).sample(),
        VECTORS.project_to_poincare(-0.25),
        encoder.encode_z_space("tea"),
        encoder.encode_rows(["tea", "pot"]),
        st.LanguageWaveEncoder(-0.25, 0.5).encode_z_space("tea"),
        plan.as_points(-0.25),
        projector.project_spiral(plan),
        projector.project_spiral(plan, 2.0),
    ):
        assert space_of(result) == ("poincare", -0.25)
    assert space_of(BALL.to_lorentz(points)) == ("lorentz", -0.25)

    # Rows that are no points of a fixed space.
    pairs = nn.PoincareEmbedding(3, 2, -0.25)([[0, 1]])
    assert space_of(pairs[0]) == ("poincare", -0.25)
    for result in pairs.flatten(1), nn.LearnableBall(-0.25)(VECTORS), nn.Dropout(0.1)(points):
        assert space_of(result) is None


def test_a_file_keeps_the_space_of_computed_points(tmp_path):
    BALL.expmap0(VECTORS).save(tmp_path / "points")
    VECTORS.save(tmp_path / "vectors")
    assert space_of(st.Tensor.load(tmp_path / "points")) == ("poincare", -0.25)
    assert space_of(st.Tensor.load(tmp_path / "vectors")) is None


def test_an_index_takes_the_curvature_of_computed_points():
    assert st.search.Index(BALL.expmap0(VECTORS)).curvature == -0.25


def test_a_file_of_computed_points_loads_into_any_parameter(tmp_path):
    table, points = nn.Embedding(4, 3), BALL.expmap0(VECTORS)
    st.save_safetensors({"embedding::weight": points}, tmp_path / "file")
    table.load(tmp_path / "file")
    assert table.weight.tolist() == points.tolist()


def test_the_rows_of_a_parameter_join_computed_points_of_its_space():
    points = BALL.expmap0(VECTORS)
    assert space_of(st.Tensor.cat_rows([nn.Parameter(points, BALL), points])) == ("poincare", -0.25)
    assert space_of(st.Tensor.cat_rows([st.PoincareBall().expmap0(VECTORS), points])) is None
