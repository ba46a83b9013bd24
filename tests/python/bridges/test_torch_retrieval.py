"""The tables and cones of a retrieval model keep their meaning in PyTorch and in ONNX."""

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_precisions import in_onnx_runtime  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import PoincareBall, nn, state_to_torch  # noqa: E402


class Ancestors(torch.nn.Module):
    """The energies of some rows' cones for a whole table, which the exporter precomputes."""

    def __init__(self, points, ball):
        super().__init__()
        self.points, self.cones = torch.nn.Parameter(points), nn.EntailmentConeLoss(manifold=ball)

    def forward(self, rows):
        return self.cones.energy(self.points[rows][:, None], self.points)


@needs_compiler
@pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning")
def test_a_point_of_the_ball_lies_in_its_own_cone_in_onnx():
    pytest.importorskip("onnxscript")
    pytest.importorskip("onnxruntime")
    torch.manual_seed(0)
    ball, rows = PoincareBall(-0.7), torch.arange(60)
    directions = torch.nn.functional.normalize(torch.randn(60, 8), dim=-1)
    model = Ancestors(ball.expmap0(directions * torch.linspace(0.2, 1.4, 60)[:, None]), ball).eval()
    sizes = ({0: torch.export.Dim.DYNAMIC},)
    program = torch.onnx.export(model, (rows[:2].clone(),), dynamic_shapes=sizes, verbose=False)
    (found,) = in_onnx_runtime(program.model_proto)((rows,))
    assert not found.diagonal().any()
    torch.testing.assert_close(found, model(rows).detach(), rtol=0, atol=1e-4)


def binary_tree(size):
    return st.Hierarchy.from_edges([(f"n{i}", f"n{(i - 1) // 2}") for i in range(1, size)])


@pytest.mark.parametrize("manifold", ["poincare", "lorentz"])
@pytest.mark.parametrize("curvature", [-1.0, -0.3])
@pytest.mark.parametrize("radius", [3, 13, 20])
def test_to_torch_refuses_exactly_what_it_would_clip(manifold, curvature, radius):
    np = pytest.importorskip("numpy")
    unit = (-curvature) ** -0.5
    point = (
        [np.tanh(radius / 2), 0]
        if manifold == "poincare"
        else [np.cosh(radius), np.sinh(radius), 0]
    )
    origin = [0, 0] if manifold == "poincare" else [1, 0, 0]
    points = np.array([origin, point]) * unit
    embedding = st.HierarchyEmbedding.from_points(["root", "leaf"], points, manifold, curvature)
    if radius > 14.5:
        with pytest.raises(st.InvalidArgument, match="1 of 2 float64 points reach radius 14.5"):
            embedding.to_torch()
    else:
        layer = embedding.to_torch()
        assert layer.manifold.dist(*layer.weight).item() == pytest.approx(radius * unit, rel=0.01)


def test_to_torch_refuses_a_construction_in_float64():
    embedding = binary_tree(64).embed(dim=4, method="construct", dtype="float64")
    with pytest.raises(st.InvalidArgument, match="of 64 float64 points"):
        embedding.to_torch()


def test_a_table_adopts_the_curvature_of_a_native_one():
    ours = binary_tree(7).embed(dim=4, method="construct", curvature=-4.0)
    layer = binary_tree(7).embed(dim=4, method="construct").to_torch()
    state = state_to_torch(ours.to_module())
    layer.load_state_dict(state)
    found = layer.manifold.dist(*layer(layer.rows(["n3", "n6"])))
    assert found.item() == pytest.approx(ours.distance("n3", "n6"), rel=1e-3)
