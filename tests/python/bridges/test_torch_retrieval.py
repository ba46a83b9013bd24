"""The tables and cones of a retrieval model keep their meaning in PyTorch and in ONNX."""

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_precisions import in_onnx_runtime  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import PoincareBall, nn  # noqa: E402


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
