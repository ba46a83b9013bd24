"""Points keep their manifold from a training loop to an index, a file and the server."""

# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any

import numpy as np
import pytest
from serve_client import get

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.search import Index
from spiraltorch.serve import Server

if TYPE_CHECKING:
    from pathlib import Path

TREE = st.Hierarchy.from_edges([(f"n{i}", f"n{(i - 1) // 3}") for i in range(1, 121)])
POINTS = [[0.45, 0.0], [0.0, 0.4]]
from_points, read_points = st.HierarchyEmbedding.from_points, st.HierarchyEmbedding.read_points


class Model(nn.Module):
    def __init__(self, table: nn.Parameter) -> None:
        super().__init__()
        self.table = table
        self.head = nn.PoincareLinear(2, 3)  # its bias is a point too


def distance_at(curvature: float) -> Any:
    """The distance of the two POINTS in the ball."""
    gaps = (1 + curvature * 0.45**2) * (1 + curvature * 0.4**2)
    half = math.asinh(math.sqrt(-curvature / gaps) * math.hypot(0.45, 0.4))
    return pytest.approx(2 * half / math.sqrt(-curvature), rel=1e-5)


def table_at(curvature: float) -> nn.Parameter:
    return nn.Parameter(st.Tensor(POINTS), st.PoincareBall(curvature))


def first_distance(found: Any) -> Any:
    return found.nearest("0", 1)[0][1]


def trained(space: st.PoincareBall | st.Lorentz) -> nn.Parameter:
    start = 0.05 * st.Tensor.randn(len(TREE), 4, seed=0)
    table = nn.Parameter(
        space.expmap0(space.lift(start) if isinstance(space, st.Lorentz) else start), space
    )
    edges, rng = np.array([edge[:2] for edge in TREE.edges]), np.random.default_rng(0)
    optimizer = optim.RiemannianAdam([table], lr=0.05)
    for _ in range(60):
        candidates = np.c_[edges[:, 1], rng.integers(len(TREE), size=(len(edges), 10))]
        optimizer.zero_grad()
        distances = st.geometry.sampled_dist(table[edges[:, 0]], table, candidates, space)
        nn.CrossEntropy()(-distances, st.Tensor(len(edges), 1)).backward()
        optimizer.step()
    return table


@pytest.mark.parametrize("curvature", [-0.25, -2.0])
@pytest.mark.parametrize("model", [st.PoincareBall, st.Lorentz])
def test_every_route_gives_the_ten_neighbours_of_the_loop(
    model: Any, curvature: float, tmp_path: Path
) -> None:
    space, names = model(curvature), TREE.nodes
    table = trained(space)
    distances = space.dist_matrix(table).detach().numpy()
    nearest = np.argsort(distances, kind="stable")[:, 1:11]
    expected = [[names[j] for j in row] for row in nearest]

    table.save(tmp_path / "table")
    Model(table).save(tmp_path / "model")
    Index(table, names).save(tmp_path / "index")
    read_points(tmp_path / "model", names).save(tmp_path / "embedding")
    embedding = st.HierarchyEmbedding.load(tmp_path / "embedding")
    routes: list[Any] = [
        Index(table, names),
        Index(st.Tensor.load(tmp_path / "table"), names),
        Index.load(tmp_path / "index"),
        Index(embedding.vectors, names),
        Index(embedding.to_poincare(), names),
        Index(embedding.to_lorentz(), names),
        Index(embedding.to_module().weight, names),
        from_points(names, table),
        read_points(tmp_path / "table", names),
        embedding,
    ]
    for route in routes:
        found = [route.nearest(name, 10) for name in names]
        assert [[name for name, _ in row] for row in found] == expected
        assert np.allclose([d for _, d in found[5]], distances[5, nearest[5]], rtol=1e-3)

    TREE.write(tmp_path / "tree.csv")
    with Server(tmp_path / "embedding", tmp_path / "tree.csv", port=0) as server:
        for name, row in list(zip(names, expected, strict=True))[::10]:
            nodes = get(server, "/nearest", node=name, k=10).json["nodes"]
            assert [node["name"] for node in nodes] == row
    for file in ("table", "model"):
        with pytest.raises(st.FormatError, match=r"without the names of their rows.*read_points"):
            Server(tmp_path / file, tmp_path / "tree.csv", port=0)


def test_copies_and_rows_keep_the_manifold_and_computed_tensors_do_not() -> None:
    table = table_at(-4.0)
    kept = [table.detach().clone(), table[:2], table[[0, 1]], Model(table).state_dict()["table"]]
    assert [Index(points).curvature for points in kept] == [-4.0] * 4

    changed = table.detach().clone()
    changed.copy_(2 * changed)
    plain = [changed, 2 * table.detach(), table[:, :1], table.detach().reshape(4, 1)]
    plain += [nn.Parameter(table), nn.Parameter(st.Tensor(POINTS))]
    assert [Index(points).curvature for points in plain] == [-1.0] * 6
    with st.no_grad():
        table.copy_(0.5 * table)
    assert Index(table).curvature == -4.0


@pytest.mark.parametrize(
    "view",
    [np.asarray, np.from_dlpack, st.Tensor.numpy, st.Tensor.detach, lambda x: x.detach().numpy()],
)
def test_a_copy_that_is_rescaled_through_shared_memory_loses_its_space(view: Any) -> None:
    points = table_at(-4.0).detach().clone()
    shared = view(points)
    assert first_distance(Index(points)) == distance_at(-4.0)

    # Twice the coordinates at a quarter of the curvature are twice as far apart.
    if isinstance(shared, st.Tensor):
        shared.copy_(2 * shared)
    else:
        shared *= 2
    for changed in (points, points.clone(), points[[0, 1]]):
        assert first_distance(Index(changed)) / 2 == distance_at(-4.0)


def test_views_of_a_parameter_keep_its_space_while_it_trains() -> None:
    table = table_at(-4.0)
    points = table.detach()
    shared = points.numpy()
    with st.no_grad():
        table.copy_(0.5 * table)
    assert shared[0, 0] == pytest.approx(0.225)
    assert Index(points).curvature == -4.0


@pytest.mark.parametrize("stated", [-1.0, -1, -2.0])
def test_another_curvature_needs_plain_coordinates(stated: float, tmp_path: Path) -> None:
    table = table_at(-4.0)
    table.save(tmp_path / "table")
    for call in (
        lambda: Index(table, curvature=stated),
        lambda: from_points(["0", "1"], table, curvature=stated),
        lambda: read_points(tmp_path / "table", curvature=stated),
    ):
        with pytest.raises(st.InvalidArgument, match="belong to 'poincare' with curvature -4"):
            call()
    assert first_distance(Index(table.detach() * 1, curvature=stated)) == distance_at(stated)
    with pytest.raises(st.InvalidArgument, match="a ball of curvature -4, expected"):
        nn.PoincareEmbedding.from_pretrained(table, stated)
    assert first_distance(Index(table, manifold="poincare", curvature=-4)) == distance_at(-4)


def test_points_of_another_space_are_refused() -> None:
    table, index = table_at(-4.0), Index(POINTS)
    calls = [
        lambda: index.nearest(table),
        lambda: index.within(table[0], 1.0),
        lambda: index.add(table),
        lambda: from_points(["a", "b"], POINTS).nearest(table[0]),
        lambda: from_points(["a", "b"], table, manifold="euclidean"),
        lambda: nn.Parameter(table, st.PoincareBall()),
        lambda: nn.PoincareEmbedding(2, 2).load_state_dict({"poincare_embedding::weight": table}),
        lambda: st.geometry.sampled_dist(table, table, [[0], [1]], st.PoincareBall(-0.123)),
    ]
    for call in calls:
        with pytest.raises(st.InvalidArgument, match="belong to 'poincare' with curvature -4"):
            call()


def test_a_pretrained_table_keeps_its_ball(tmp_path: Path) -> None:
    ball = st.PoincareBall(-0.25, rim=0.999999)
    nn.PoincareEmbedding.from_pretrained(nn.Parameter(4 * st.Tensor(POINTS), ball)).save(
        tmp_path / "module"
    )
    st.Tensor.load(tmp_path / "module").save(tmp_path / "tensor")
    table = nn.PoincareEmbedding.from_pretrained(st.Tensor.load(tmp_path / "tensor"))
    assert table.ball() == ball
    assert table.distance(0, 1) / 4 == distance_at(-4)

    with pytest.raises(st.InvalidArgument, match=r"Lorentz.*to_poincare"):
        nn.PoincareEmbedding.from_pretrained(nn.Parameter(st.Tensor(2, 3), st.Lorentz()))


def test_a_stored_parameter_keeps_its_manifold(root: Path) -> None:
    file = root / "tests" / "compat" / "hyperboloid" / "parameter.safetensors"
    assert first_distance(Index(st.Tensor.load(file))) == distance_at(-4)


def test_an_embeddings_file_keeps_its_space_whatever_is_stated(tmp_path: Path) -> None:
    from_points(["0", "1"], table_at(-4.0)).save(tmp_path / "embedding")
    with pytest.warns(RuntimeWarning, match="stated space is ignored"):
        assert first_distance(read_points(tmp_path / "embedding", curvature=-1)) == distance_at(-4)


@pytest.mark.parametrize("method", ["export_csv", "export_table", "export_word2vec"])
def test_formats_without_a_curvature_say_so(method: str, tmp_path: Path) -> None:
    with pytest.warns(RuntimeWarning, match="cannot record the curvature -4"):
        getattr(from_points(["0", "1"], table_at(-4.0)), method)(tmp_path / "points")
    assert first_distance(read_points(tmp_path / "points", curvature=-4)) == distance_at(-4)


def test_a_table_beside_a_learnable_curvature_needs_a_stated_one(tmp_path: Path) -> None:
    class Learnt(nn.Module):
        def __init__(self) -> None:
            super().__init__()
            self.ball = nn.LearnableBall(-4.0)
            self.weight = nn.Parameter(st.Tensor(POINTS))

    Learnt().save(tmp_path / "model")
    with pytest.warns(RuntimeWarning, match=r"holds the curvature -4.*state `curvature`"):
        read_points(tmp_path / "model")
    assert first_distance(read_points(tmp_path / "model", curvature=-4)) == distance_at(-4)


def test_a_parameter_keeps_its_space_after_early_stopping() -> None:
    ball, predictions = st.PoincareBall(-4.0), []
    x, y = st.Tensor([[0.1, 0.1], [-0.2, 0.1]]), st.Tensor(2, 1, [1, 0])

    class Prototypes(nn.Module):
        def __init__(self) -> None:
            super().__init__()
            self.table = nn.Parameter(st.Tensor([[0.1, 0.2], [0.2, -0.1]]), ball)

        def forward(self, x: st.Tensor) -> st.Tensor:
            return -ball.dist_matrix(x, self.table)

    class HoldsLastPrediction:
        def on_epoch_end(self, state: Any) -> None:
            with st.set_grad_enabled(True):
                predictions.extend([model(x)] if state.epoch == 2 else [])

    model, loss = Prototypes(), nn.CrossEntropy()
    trainer = st.ModuleTrainer(optimizer=optim.RiemannianAdam(model.parameters(), lr=0.01))
    options: Any = {"callbacks": [HoldsLastPrediction()], "early_stopping": st.EarlyStopping(2)}
    assert len(trainer.fit(model, loss, [(x, y)], 5, [(x, 1 - y)], progress=False, **options)) == 3
    predictions.pop()
    model.table.detach().numpy()
    trainer.train_epoch(model, loss, [(x, y)])
    assert Index(model.table).curvature == -4
