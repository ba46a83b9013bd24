"""Points keep their manifold between PyTorch and the library."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_versions import real_geoopt  # noqa: E402

import spiraltorch.torch as hyperbolic  # noqa: E402

if TYPE_CHECKING:
    from pathlib import Path


def table_on(manifold: Any) -> Any:
    vectors = torch.tensor([[0.0, 0.5, 0.0], [0.0, 0.0, 0.4]])
    return hyperbolic.ManifoldParameter(manifold.expmap0(vectors), manifold)


@pytest.mark.parametrize("learnable", [False, True])
@pytest.mark.parametrize("model", ["PoincareBall", "Lorentz"])
def test_a_parameter_and_its_state_keep_their_space(
    model: str, learnable: bool, tmp_path: Path
) -> None:
    save_file = pytest.importorskip("safetensors.torch").save_file
    layer = torch.nn.Module()
    layer.manifold = getattr(hyperbolic, model)(-1.0 if learnable else -2.0, learnable=learnable)
    if learnable:
        torch.nn.init.constant_(layer.manifold.log_curvature, 0.7)
    layer.weight = table = table_on(layer.manifold)
    expected = pytest.approx(layer.manifold.dist(table[0], table[1]).item(), rel=1e-5)

    save_file(layer.state_dict(), tmp_path / "state")
    routes: list[Any] = [
        st.search.Index(table),
        st.HierarchyEmbedding.from_points(["0", "1"], table),
        st.HierarchyEmbedding.read_points(tmp_path / "state"),
    ]
    assert [route.nearest("0", 1)[0][1] for route in routes] == [expected] * 3
    if model == "PoincareBall":
        assert st.nn.PoincareEmbedding.from_pretrained(table).distance(0, 1) == expected


@pytest.mark.parametrize("library", ["geoopt", "spiraltorch.torch.geoopt"])
def test_geoopts_parameters_keep_their_curvature(library: str) -> None:
    geoopt = real_geoopt() if library == "geoopt" else hyperbolic.geoopt
    for manifold in (geoopt.PoincareBall(c=4.0), geoopt.Lorentz(k=0.25)):
        points = manifold.expmap0(torch.tensor([[0.0, 0.5, 0.0], [0.0, 0.0, 0.4]]))
        index = st.search.Index(geoopt.ManifoldParameter(points, manifold=manifold))
        assert index.curvature == pytest.approx(-4.0, rel=1e-5)


def test_a_state_of_another_curvature_is_refused() -> None:
    state = hyperbolic.nn.PoincareMLR(3, 2, manifold=hyperbolic.PoincareBall(-2.0)).state_dict()
    hyperbolic.state_from_torch(st.nn.PoincareMLR(3, 2, -2.0), state)
    with pytest.raises(st.InvalidArgument, match="is -2, but the module has the curvature -1"):
        hyperbolic.state_from_torch(st.nn.PoincareMLR(3, 2), state)
