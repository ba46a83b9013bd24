"""The bridge without TorchScript and beside a broken geoopt, and the optimisers' advice."""

import contextlib
import math
import subprocess
import sys

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_versions import real_geoopt  # noqa: E402

from spiraltorch.torch import (  # noqa: E402
    Lorentz,
    ManifoldParameter,
    PoincareBall,
    RiemannianAdam,
    RiemannianSGD,
    geoopt,
)


def printed(program):
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_the_import_and_a_model_need_no_name_of_torchscript():
    program = """
import sys, torch, torch.optim.swa_utils
sys.modules["geoopt"] = None
for name in dir(torch.jit):
    if not name.startswith("_") and name != "is_scripting":  # PyTorch's own code calls that one
        delattr(torch.jit, name)
from spiraltorch.torch import PoincareBall, nn
head = nn.HyperbolicHead(4, 3, manifold=PoincareBall())
head.load_state_dict(head.state_dict())
head(head.manifold.mobius_matvec(torch.eye(4), torch.zeros(2, 4))).sum().backward()
print(tuple(head.weight.grad.shape))
"""
    assert printed(program) == ["(3, 4)"]


def test_the_error_of_a_broken_geoopt_is_named_wherever_it_is_needed(tmp_path):
    (tmp_path / "geoopt").mkdir()
    (tmp_path / "geoopt" / "utils.py").touch()
    (tmp_path / "geoopt" / "__init__.py").write_text(
        "from . import utils\nraise AttributeError('no script')", encoding="utf-8"
    )
    program = f"""
import sys, torch
sys.path.insert(0, {str(tmp_path)!r})
import spiraltorch.torch
spiraltorch.torch.geoopt.install()
import geoopt
from geoopt.manifolds.stereographic.math import dist0
x = torch.zeros(2)
for call in "geoopt.Sphere", "geoopt.PoincareBall.__scaling__", "dist0(x, k=torch.ones(()))":
    try:
        eval(call)
    except (AttributeError, NotImplementedError) as error:
        print("cannot be imported (AttributeError: no script)" in str(error))
print(geoopt.PoincareBall().dist(x, x).item())
"""
    assert printed(program) == ["True", "True", "True", "0.0"]


def test_an_installed_geoopt_provides_the_rest_without_torchscript():
    real_geoopt()
    program = """
import torch
vars(torch.jit).pop("script", None)
import spiraltorch.torch
print(hasattr(torch.jit, "script"))
spiraltorch.torch.geoopt.install()
from geoopt import PoincareBall, ProductManifold, Sphere, linalg
space = ProductManifold((PoincareBall(), 2), (Sphere(), 2))
print(space.dist(torch.tensor([0.0, 0, 1, 0]), torch.tensor([0.5, 0, 0, 1])).item())
print(linalg.sym_logm(torch.tensor([[2.0, 0], [0, 3]])).trace().item())
print(torch.jit.script(abs) is abs)
"""
    is_defined, distance, trace, is_unchanged = printed(program)
    assert (is_defined, is_unchanged) == ("False", "True")
    assert float(distance) == pytest.approx(math.hypot(math.log(3), math.pi / 2), rel=1e-4)
    assert float(trace) == pytest.approx(math.log(6), rel=1e-4)


def test_what_geoopt_has_pickled_resumes_without_geoopt(tmp_path):
    peer, path = real_geoopt(), tmp_path / "model.pt"
    spaces = peer.PoincareBall(0.25), peer.Lorentz(2.0)
    start = [space.expmap0(torch.tensor([[0.0, 1.0]])) for space in spaces]
    points = [peer.ManifoldParameter(*pair) for pair in zip(start, spaces, strict=True)]
    constant = peer.ManifoldTensor(start[0].clone(), manifold=spaces[0])
    optimizer = peer.optim.RiemannianAdam(points, lr=0.01)
    sum(x.manifold.dist0(x).sum() for x in points).backward()
    optimizer.step()
    torch.save((points, optimizer, constant), path)

    program = f"""
import sys, torch
sys.modules["geoopt"] = None
import spiraltorch.torch
spiraltorch.torch.geoopt.install()
points, optimizer, constant = torch.load({str(path)!r}, weights_only=False)
sum(x.manifold.dist0(x).sum() for x in points).backward()
optimizer.step()
for x in *points, constant:
    print(x.manifold.dist0(x).item())
"""
    # Each of Adam's steps has the length lr. In the ball, expmap0 doubles a length.
    assert list(map(float, printed(program))) == pytest.approx([1.98, 0.98, 2], abs=1e-3)


@pytest.mark.parametrize("kind", [geoopt.optim.RiemannianAdam, geoopt.optim.RiemannianSGD])
def test_a_subclass_of_an_optimiser_finds_what_geoopts_base_has(kind):
    class SignSteps(kind):
        @torch.no_grad()
        def step(self):
            for group in self.param_groups:
                for x in group["params"]:
                    x.copy_(self._default_manifold.retr(x, -group["lr"] * x.grad.sign()))
                self.stabilize_group(group)

    flat = torch.nn.Parameter(torch.ones(1))
    point = geoopt.ManifoldParameter(torch.tensor([0.9]), geoopt.PoincareBall())
    flat.grad, point.grad = torch.ones(1), -torch.ones(1)
    SignSteps([flat, point], lr=0.25).step()
    assert (flat.item(), point.item()) == pytest.approx((0.75, 0.996))  # geoopt's boundary


@pytest.mark.parametrize("kind", [geoopt.optim.RiemannianAdam, geoopt.optim.RiemannianSGD])
def test_steps_call_the_stabilize_group_of_a_subclass(kind):
    class Counting(kind):
        def stabilize_group(self, group):
            group["calls"] = group.get("calls", 0) + 1

    point = geoopt.ManifoldParameter(torch.zeros(1), geoopt.PoincareBall())
    optimizer, point.grad = Counting([point], lr=0.1, stabilize=2), torch.ones(1)
    for _ in range(5):
        optimizer.step()
    assert optimizer.param_groups[0]["calls"] == 2


OPTIMISERS = [
    RiemannianAdam,
    RiemannianSGD,
    geoopt.optim.RiemannianAdam,
    geoopt.optim.RiemannianSGD,
]
SPACES = {
    "a learnable ball": (lambda: PoincareBall(learnable=True), True),
    "a ball of a trained tensor": (
        lambda: PoincareBall(torch.tensor(-1.0, requires_grad=True)),
        True,
    ),
    "geoopt's learnable ball": (lambda: geoopt.PoincareBall(learnable=True), True),
    "a fixed ball": (PoincareBall, False),
    "geoopt's fixed ball": (geoopt.PoincareBall, False),
    "a frozen ball": (lambda: PoincareBall(learnable=True).requires_grad_(False), False),
    "a learnable hyperboloid": (lambda: Lorentz(learnable=True), False),
}


def kappa_of(space):
    return space.c if hasattr(space, "c") else -space.curvature


@pytest.mark.parametrize("kind", OPTIMISERS)
@pytest.mark.parametrize("name", SPACES)
def test_an_optimiser_refuses_to_shrink_a_ball_past_its_points(kind, name):
    make, is_refused = SPACES[name]
    space = make()
    points = ManifoldParameter(space.expmap0(torch.tensor([0.0, 3.0])).detach(), space)
    trained = [*space.parameters(), getattr(space, "given_curvature", None)]
    optimizer = kind([points, *(x for x in trained if x is not None)], lr=0.1)
    (0 * points.sum() - kappa_of(space)).backward()

    refusal = pytest.raises(st.InvalidArgument, match="call expmap0")
    with refusal if is_refused else contextlib.nullcontext():
        optimizer.step()
    assert isinstance(space, Lorentz) or points.square().sum() * kappa_of(space) < 1


@pytest.mark.parametrize("remedy", ["sparse=False", "SparseRiemannianAdam"])
def test_the_remedies_for_a_sparse_gradient_work(remedy):
    other = RiemannianAdam if remedy == "sparse=False" else real_geoopt().optim.SparseRiemannianAdam
    table = ManifoldParameter(torch.zeros(3, 2), PoincareBall())

    def step(kind, is_sparse):
        table.grad = None
        torch.nn.functional.embedding(torch.tensor([1]), table, sparse=is_sparse).sum().backward()
        kind([table], lr=0.1).step()

    with pytest.raises(st.InvalidArgument, match=remedy):
        step(RiemannianAdam, True)
    step(other, remedy != "sparse=False")
    assert (table.detach() < 0).tolist() == [[False] * 2, [True] * 2, [False] * 2]
